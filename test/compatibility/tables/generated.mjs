// Draws import programs and their files from a seed.
import { z } from "zod";

const [date, number, flag] = [z.coerce.date(), z.coerce.number(), z.coerce.boolean()];
const ofText = (parse, type) => z.preprocess((cell) => (typeof cell === "string" ? parse(cell) : cell), type);

/** Schemas of a field, and the ways in which a column is written. */
const KINDS = [
  {
    schemas: {
      date: z.date(),
      "coerced date": date,
      "date as text": date.transform((day) => day.toISOString()),
      "date as number": date.transform(Number),
      "moved date": date.transform((day) => new Date(Number(day) + 1000)),
      "piped date": z.string().pipe(date),
      "parsed date": ofText((text) => new Date(text), z.date()),
      "date or null": z.date().nullable().catch(null),
    },
    columns: [
      ["01/02/2026", "3/4/2026", "1/1/2026"],
      ["01/02/2026", "1/31/2026", "1/2/2026 10:00"],
      ["01/02/2026", "13/02/2026", "01/02/2026 10:00"],
      ["01.02.2026", "13.02.2026"],
      ["1/2/26", "1/31/26", "5-Jan-26", "Mon 1/5/2026"],
      ["2026-01-31", "2026-01-31 10:00:00", "2026-01-31T10:00:00Z"],
      ["31 Jan 2026", "Jan 2026", "Sat Jan 31 2026 19:00", "Sat, 31 Jan 2026 10:00:00 GMT"],
      [1_769_853_600, 1_769_853_600_000, 73_526_400_000],
      ["5-Jan", "2026-02-30", "30 Feb 2026", "2026", "soon"],
    ],
  },
  {
    schemas: {
      number: z.number(),
      "coerced number": number,
      cents: number.transform((value) => Math.round(value * 100)),
      "number or 0": z.number().catch(0),
      "parsed number": ofText(Number.parseFloat, z.number()),
      "piped number": z.string().pipe(number),
      bigint: z.coerce.bigint(),
    },
    columns: [
      [1, 0, 25, -3],
      ["1.250", "2.5", "1,250"],
      ["1.250", "2,5", "1.234,5"],
      ["0x10", "(5)", "1e3", " 7", "9007199254740993", "many"],
    ],
  },
  {
    schemas: {
      flag: z.boolean(),
      "coerced flag": flag,
      "flag or false": z.boolean().catch(false),
      text: z.string().trim(),
    },
    columns: [
      [true, false],
      ["t", "f", "yes", "no"],
      [0, 1, "x"],
    ],
  },
];

const WRAPPERS = {
  required: (type) => type,
  optional: (type) => type.optional(),
  nullable: (type) => type.nullable(),
  list: (type) => z.array(type),
};

const ROWS = {
  copies: (line) => ({ ...line }),
  drops: ({ note: _note, ...rest }) => rest,
  omits: ({ id, v, note }) => ({ id, v, ...(note && { note }) }),
  clears: ({ id, v, note }) => ({ id, v, note: note || undefined }),
  skips: (line) => (/^\d+$/.test(line.id) ? line : undefined),
};

const OPTIONS = [
  { dateOrder: "dmy" },
  { dateOrder: "mdy" },
  { timeZone: "Europe/Berlin" },
  { epoch: "seconds" },
  { decimal: "," },
  { decimal: "." },
];

/** For these coercions 0.2.0 assumed JavaScript's format. The upgrade notes ask such programs to state it. */
function formatFor(type, wrapper) {
  if (/^(date as|piped date)/.test(type) || (type === "moved date" && wrapper === "list")) return { dateOrder: "mdy" };
  return type === "piped number" || (type === "cents" && wrapper === "list") ? { decimal: "." } : {};
}

function randomOf(seed) {
  let state = Math.imul(seed, 0x9e3779b1);
  const next = () => ((state = Math.imul(state ^ (state >>> 15), 0x2c1b3c6d) + 0x297a2d39) >>> 0) / 2 ** 32;
  return { chance: (share) => next() < share, pick: (list) => list[Math.floor(next() * list.length)] };
}

function csvOf(rows, { chance, pick }) {
  const delimiter = pick([",", ";"]);
  const cellOf = (value) => {
    const text = Array.isArray(value) ? JSON.stringify(value) : String(value ?? "");
    return text.includes(delimiter) || text.includes('"') ? `"${text.replaceAll('"', '""')}"` : text;
  };
  const hasShort = chance(0.15);
  const lines = rows.map((row) => Object.values(row).slice(0, hasShort ? pick([1, 2, 3]) : 3));
  const text = [Object.keys(rows[0]), ...lines].map((cells) => `${cells.map(cellOf).join(delimiter)}\n`).join("");
  return chance(0.1) ? text + pick(["Total", "Total\n", text.slice(0, text.indexOf("\n") + 1)]) : text;
}

/** The keys of the file count from 0. `stored` is in the table before the import. */
export function programOf(seed) {
  const random = randomOf(seed);
  const { chance, pick } = random;
  const { schemas, columns } = pick([KINDS[0], ...KINDS]);
  const [type, wrapper, column] = [pick(Object.keys(schemas)), pick(Object.keys(WRAPPERS)), pick(columns)];
  const last = chance(0.1) ? "remark" : "note";
  const drawn = Array.from({ length: pick([1, 2, 4, 6]) }, () => {
    const cell = chance(0.1) ? pick([null, ""]) : pick(chance(0.15) ? pick(columns) : column);
    return { v: wrapper === "list" ? [cell] : cell, [last]: pick(["new", undefined]) };
  });
  // The first line of a long file fills a batch.
  const rows = [...Array(chance(0.01) ? 999 : 0).fill(drawn[0]), ...drawn].map((row, at) => ({
    id: String(at),
    ...row,
  }));
  const [format, row] = [chance(0.7) ? "csv" : "jsonl", chance(0.4) ? pick(Object.keys(ROWS)) : "none"];
  return {
    name: `${type}, ${wrapper}, row ${row}`,
    schema: z.object({ id: z.string(), v: WRAPPERS[wrapper](schemas[type]), note: z.string().optional() }),
    stored: wrapper === "optional" ? ["0", "1", "other"].map((id) => ({ id, note: "old" })) : [],
    length: rows.length,
    text: format === "csv" ? csvOf(rows, random) : rows.map((each) => JSON.stringify(each)).join("\n"),
    options: {
      format,
      replace: chance(0.5),
      row: ROWS[row],
      // The one function for which the upgrade notes ask programs of 0.2.0 to set an option.
      ...(row === "omits" && { keepOmitted: true }),
      ...(chance(0.3) && pick(OPTIONS)),
      ...formatFor(type, wrapper),
    },
  };
}
