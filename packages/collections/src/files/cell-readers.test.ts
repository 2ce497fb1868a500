import { createNode } from "@coppice/replication";
import { expect, it } from "vitest";
import { z } from "zod";
import { type ImportOptions, defineTable, importRows, openTable } from "../index.ts";

const schema = z.looseObject({ id: z.string(), v: z.unknown().optional(), w: z.number().optional() });
type Options = ImportOptions<z.input<typeof schema>>;
type Row = NonNullable<Options["row"]>;

const number: Row = ({ id }, read) => ({ id: String(id), v: read.number("x") });
const date: Row = ({ id }, read) => ({ id: String(id), v: read.date("x") });

/** The rows after the last of some files, and the reasons for the bad lines. */
async function load(texts: readonly string[], options: Options): Promise<{ rows: object[]; bad: string[] }> {
  await using node = await createNode({});
  const table = await openTable(node, defineTable({ name: "items", key: "id", schema }));
  const bad: string[] = [];
  for (const text of texts)
    await importRows(table, new Blob([text]), { format: "csv", onBad: ({ reason }) => bad.push(reason), ...options });
  return { rows: [...table.rows()], bad };
}

it.each<[string, Options, unknown[]]>([
  ["id;x\na;1.202\nb;2,5\nc; \n", { row: number }, [1202, 2.5, undefined]],
  ["id,x\na,1.202\nb,NA\n", { row: number, nullValue: "NA" }, [1.202, undefined]],
  ['{"id":"a","x":1.202}\n{"id":"b"}', { row: number, format: "jsonl", decimal: "," }, [1.202, undefined]],
  ["id;x\na;03/04/2026\nb;13/04/2026\n", { row: date }, [new Date("2026-04-03"), new Date("2026-04-13")]],
  ['[{"id":"a","x":60}]', { row: date, format: "json", epoch: "seconds" }, [new Date(60_000)]],
  [
    "id;x\na;€ 1.202\nb;€ 2,5\n",
    { row: ({ id, x }, read) => ({ id: String(id), v: read.number("x", String(x).slice(2)) }) },
    [1202, 2.5],
  ],
  [
    "id;x;time\na;03.04.2026;10:00\n",
    { row: ({ x, time }, read) => ({ id: "a", v: read.date("x", [x, time].join(" ")) }), timeZone: "+02:00" },
    [new Date("2026-04-03T08:00Z")],
  ],
])("a reader follows the options, or the column: %j", async (text, options, values) => {
  const { rows, bad } = await load([text], options);
  expect([rows.map((row) => (row as { v?: unknown }).v), bad]).toEqual([values, []]);
});

it.each<[string, Row, string]>([
  ["id;x;version\na;1.202;1.5\n", number, "set the option decimal"],
  ['id,x,y\na,1.202,"2,5"\n', number, "set the option decimal"],
  ["id;x\na;many\n", number, 'x "many" is not a number'],
  ["id;X\na;1\n", number, 'has no column "x"; the option row gets the columns "id", "X"'],
  ["id;x\na;03/04/2026\n", date, "set the option dateOrder"],
  ["id;x\na;30.02.2026\n", date, "is not a date"],
])("a reader makes the line bad: %j", async (text, row, reason) => {
  expect(await load([text], { row })).toEqual({ rows: [], bad: [expect.stringContaining(reason)] });
});

it("a column that is read shows the format of cells that are passed on", async () => {
  const row: Options["row"] = ({ y }, read) => ({ id: "a", v: read.number("x"), w: y as number });
  expect((await load(["id;x;y\na;2,5;1.202\n"], { row })).rows).toEqual([{ id: "a", v: 2.5, w: 1202 }]);
});

it("a later batch that contradicts the format is bad", async () => {
  const { bad } = await load([`id;x\n${"a;1.202\n".repeat(999)}a;2,5\na;2.5\n`], { row: number });
  expect(bad).toEqual([expect.stringContaining("another decimal mark")]);
});

it.each([1, 20])("replace removes %i fields that row omits because a reader finds no value", async (count) => {
  const names = Array.from({ length: count }, (_, at) => `f${at}`);
  const row: Options["row"] = (_, read) => {
    const values = names.map((name) => [name, read.number(name)]).filter(([, value]) => value !== undefined);
    return { id: "a", ...Object.fromEntries(values) };
  };
  const files = ["2,5", ""].map((cell) => `id;${names.join(";")}\na${`;${cell}`.repeat(count)}\n`);
  expect(await load(files, { row, decimal: ",", replace: true })).toEqual({ rows: [{ id: "a" }], bad: [] });
});

it("a copy of the place has no readers", async () => {
  const { rows } = await load(["id\na\n"], { row: (_, place) => ({ id: "a", ...place }) });
  expect(rows).toEqual([{ id: "a", file: "the file", line: 2 }]);
});
