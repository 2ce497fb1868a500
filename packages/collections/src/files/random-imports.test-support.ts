// Draws a table, a style in which to write it, and a program that imports the file. It uses no code of the import.
import { Random } from "@coppice/crdt/testing";
import { z } from "zod";
import type { CellReaders, ImportOptions } from "../index.ts";

export type Row = Record<string, unknown>;
type Options = ImportOptions<Row>;
type Kind = "number" | "date" | "text" | "boolean";

/** Few values, so that cells are often ambiguous, and often have the digits of their neighbours. */
const VALUES: Record<Kind, readonly unknown[]> = {
  number: [1202, 1.202, 1202, 1.202, -3.125, 3000, 15, 0, 2.5, 1200.5, 1_200_300],
  date: ["03-04", "04-03", "03-04", "01-02", "05-05", "01-31"].map((day) => new Date(`2026-${day}`)),
  text: ["Nut", "007", "1.5", "2,5", "1.202", "undefined", 'a "b"; c', "x|y|z\nk0|1|2\nk0,1;2", "ä"],
  boolean: [true, false],
};
const SCHEMAS: Record<Kind, readonly z.ZodType[]> = {
  number: [z.number(), z.coerce.number()],
  date: [z.date(), z.coerce.date()],
  text: [z.string()],
  boolean: [z.boolean(), z.coerce.boolean()],
};

interface Style {
  readonly format: "csv" | "jsonl" | "json";
  readonly delimiter: string;
  readonly decimal: "." | ",";
  readonly thousands: string;
  readonly places: number;
  readonly dates: "Y-M-D" | "D/M/Y" | "M/D/Y" | "D.M.Y" | "D N Y" | "seconds";
}

function cellOf(value: unknown, { decimal, thousands, places, dates }: Style): string {
  if (typeof value === "number") {
    const text = value.toLocaleString("en-US", { minimumFractionDigits: places });
    return text.replaceAll(/[.,]/g, (mark) => (mark === "." ? decimal : thousands));
  }
  if (!(value instanceof Date)) return value === undefined ? "" : String(value as string);
  if (dates === "seconds") return String(Number(value) / 1000);
  const [Y, M, D] = value.toISOString().split(/[-T]/);
  const parts: Record<string, string | undefined> = { Y, M, D, N: value.toUTCString().slice(8, 11) };
  return dates.replaceAll(/[YMDN]/g, (name) => parts[name] ?? "");
}

/** What a `row` function does with one column. */
interface Step {
  readonly name: string;
  make(cell: string, column: string, readers: CellReaders): unknown;
  /** The value that the program means to store; by default, that of the cell. */
  meant?(value: unknown): unknown;
  readonly unit?: string;
}

const PASS: Step = { name: "passes on", make: (cell) => cell || undefined };
const orElse = (text: string, meant: unknown): Step => ({
  name: `defaults to ${text}`,
  make: (cell) => cell || text,
  meant: (value) => value ?? meant,
});
const constant = (text: string, meant: unknown): Step => ({ name: `is ${text}`, make: () => text, meant: () => meant });

function stepsOf(kind: Kind, { decimal, thousands, dates }: Style): Step[] {
  const pointed = (cell: string): string => cell.replaceAll(thousands, "").replace(decimal, ".");
  const monthFirst = (cell: string): string => cell.replace(/^(\d+)\D(\d+)\D/, "$2/$1/");
  const steps: Record<Kind, Step[]> = {
    number: [
      { name: "reads", make: (_, column, { number }) => number(column) },
      { name: "reads an amount", unit: " €", make: (cell, column, read) => read.number(column, cell.slice(0, -2)) },
      {
        name: "reads grams",
        make: (_, column, { number }) => (number(column) ?? 0) / 1000,
        meant: (value = 0) => Number(value) / 1000,
      },
      { name: "strips a unit", unit: " €", make: (cell) => cell.slice(0, -2) || undefined },
      { name: "writes a point", make: (cell) => pointed(cell) || undefined },
      orElse("0.00", 0),
      orElse("0,00", 0),
      constant("0.19", 0.19),
    ],
    date: [
      { name: "reads", make: (_, column, { date }) => date(column) },
      orElse("12/31/2099", new Date("2099-12-31")),
      orElse("31/12/2099", new Date("2099-12-31")),
      constant("12/31/2099", new Date("2099-12-31")),
      ...(/^D[./]/.test(dates) ? [{ name: "reorders", make: (cell: string) => monthFirst(cell) || undefined }] : []),
    ],
    text: [],
    boolean: [],
  };
  return [PASS, ...steps[kind]];
}

function csvOf(lines: readonly Row[], { delimiter }: Style, random: Random): [string, Options] {
  const [quotesAll, end] = [random.chance(0.2), random.pick(["\n", "\r\n", "\r"])];
  const quoted = (cell: unknown): string =>
    quotesAll || /["\n]/.test(String(cell)) || String(cell).includes(delimiter.charAt(0))
      ? `"${String(cell).replaceAll('"', '""')}"`
      : String(cell);
  const columns = Object.keys(lines[0] ?? {});
  const [title, hasHeader] = [random.chance(0.3) ? ["Report", ""] : [], random.chance(0.8)];
  const rows = [...(hasHeader ? [columns] : []), ...lines.map((line) => Object.values(line))];
  const text = [...title, ...rows.map((cells) => cells.map(quoted).join(delimiter))].join(end);
  const options = {
    // Without a header, nothing tells the delimiter from a character that is as frequent.
    ...(!hasHeader && { columns, delimiter }),
    ...((!hasHeader || random.chance(0.3)) && { fromLine: title.length + 1 }),
  };
  return [text + random.pick([end, ""]), options];
}

/** Members beside an array of rows. The failures must make an import reject. */
const BESIDE: readonly Row[] = [{}, { total: 2, next: null }, { ok: true, error: null, errors: [] }, { tags: ["a"] }];
const FAILURES: readonly Row[] = [
  { error: { code: 401 } },
  { errors: [{ id: "k0" }] },
  { success: false },
  { status: 429 },
  { meta: { error_message: "expired" } },
  { categories: [{ id: "k0" }] },
];

function jsonOf(lines: readonly Row[], failure: Row | undefined, random: Random): [string, Options] {
  const indent = random.pick([0, 2]);
  if (failure === undefined && random.chance(0.4)) return [JSON.stringify(lines, undefined, indent), {}];
  const name = random.pick(["data", "items"]);
  const members = random.shuffle([[name, lines], ...Object.entries(failure ?? random.pick(BESIDE))]);
  const text = JSON.stringify(Object.fromEntries(members), undefined, indent);
  return [text, failure === undefined && random.chance(0.3) ? { arrayAt: name } : {}];
}

function styleOf(random: Random): Style {
  const decimal = random.pick([".", ","] as const);
  return {
    format: random.pick(["csv", "csv", "csv", "json", "json", "jsonl"]),
    delimiter: random.pick([",", ";", ";", "\t", "|", ", "]),
    decimal,
    thousands: random.pick(["", " ", ...Array<string>(3).fill(decimal === "." ? "," : ".")]),
    places: random.pick([0, 0, 2]),
    dates: random.pick(["Y-M-D", "D/M/Y", "D/M/Y", "M/D/Y", "D.M.Y", "D N Y", "seconds"]),
  };
}

/** The options that state a style. */
function statedOf({ format, delimiter, decimal, dates }: Style, steps: readonly Step[], all: boolean): Options {
  // The manual says that a point is presumed to be a decimal point there.
  const isPresumed = decimal === "," && (format !== "csv" || delimiter.startsWith(","));
  // The option would also describe the text that `row` writes.
  const isReordered = steps.some(({ name }) => name === "reorders");
  return {
    ...((all || isPresumed) && { decimal }),
    ...(all && !isReordered && { dateOrder: dates === "M/D/Y" ? "mdy" : "dmy" }),
    ...(all && dates === "seconds" && { epoch: "seconds" }),
  };
}

function chunksOf(text: string, random: Random): Uint8Array[] {
  const bytes = random.pick([Buffer.from(text), Buffer.from(`\u{feff}${text}`)]);
  const cut = random.below(bytes.length);
  return [bytes.subarray(0, cut), bytes.subarray(cut)];
}

export interface RandomImport {
  readonly schema: z.ZodType<Row, Row>;
  readonly chunks: readonly Uint8Array[];
  readonly options: Options;
  readonly meant: readonly Row[];
  /** `either` if a cell may be ambiguous. */
  readonly outcome: "stored" | "refused" | "either";
  readonly description: string;
}

export function randomImport(seed: number): RandomImport {
  const random = new Random(seed);
  const style = styleOf(random);
  const [hasRow, isStated, isDamaged] = [random.chance(0.8), random.chance(0.3), random.chance(0.1)];
  const fields = Array.from({ length: 1 + random.below(4) }, (_, at) => {
    const kind = random.pick<Kind>(["number", "number", "number", "date", "date", "text", "boolean"]);
    const column = hasRow && random.chance(0.5) ? `Column ${at}` : `f${at}`;
    return { name: `f${at}`, kind, column, step: hasRow ? random.pick(stepsOf(kind, style)) : PASS };
  });
  const table = Array.from({ length: random.chance(0.005) ? 1010 : random.pick([1, 2, 3, 8]) }, () =>
    fields.map(({ kind }) => (random.chance(0.25) ? undefined : random.pick(VALUES[kind]))),
  );
  const lines = table.map((values, index): Row => {
    const cells = fields.flatMap(({ column, step }, at) => {
      if (values[at] !== undefined) return [[column, cellOf(values[at], style) + (step.unit ?? "")]];
      return style.format === "csv" ? [[column, ""]] : [];
    });
    return { id: `k${index}`, ...Object.fromEntries(cells) };
  });
  const failure = isDamaged && style.format === "json" ? random.pick(FAILURES) : undefined;
  if (isDamaged && failure === undefined) lines.push({ ...lines[0], id: "invalid" });
  const [text, layout] =
    style.format === "jsonl"
      ? [lines.map((line) => JSON.stringify(line)).join("\n"), {}]
      : style.format === "csv"
        ? csvOf(lines, style, random)
        : jsonOf(lines, failure, random);
  const row: Options["row"] = (line, readers) => {
    const made = fields.map(({ name, column, step }) => [
      name,
      step.make((line[column] ?? "") as string, column, readers),
    ]);
    return { id: line["id"], ...Object.fromEntries(made) };
  };
  const steps = fields.map(({ step }) => step);
  const stated = { ...layout, ...statedOf(style, steps, isStated), format: style.format, replace: random.chance(0.6) };
  const shape = Object.fromEntries(fields.map(({ name, kind }) => [name, random.pick(SCHEMAS[kind]).optional()]));
  const isClear = isStated && steps.every(({ name }) => /^(?:reads|passes)/.test(name));
  return {
    schema: z.object({ id: z.string().startsWith("k"), ...shape }),
    chunks: chunksOf(text, random),
    options: { ...stated, ...(hasRow && { row }) },
    meant: table.map((values, index) => ({
      id: `k${index}`,
      ...Object.fromEntries(fields.map(({ name, step }, at) => [name, step.meant?.(values[at]) ?? values[at]])),
    })),
    outcome: isDamaged ? "refused" : isClear ? "stored" : "either",
    description: `seed ${seed}: row ${steps.map(({ name }) => name).join(", ")}; ${JSON.stringify(stated)}\n${text.slice(0, 600)}\n`,
  };
}
