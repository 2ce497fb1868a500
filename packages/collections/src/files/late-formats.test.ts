// Files whose first batch of lines has only ambiguous cells. Each is a stream that can be read once.
import { createNode } from "@coppice/replication";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { type ImportOptions, defineTable, importRows, openTable } from "../index.ts";

type Options = ImportOptions<never>;

const BATCH = 1000;
const date = z.coerce.date();
const [march, january] = [new Date("2026-03-01"), new Date("2026-01-03")];

/** The field `v` of the first row, and the number of bad lines, for a file whose first line fills a batch. */
async function read(v: z.ZodType, [first, ...later]: readonly unknown[][], options: Options): Promise<unknown[]> {
  await using node = await createNode({});
  const schema = z.object({ id: z.string(), v, other: v.optional() });
  const table = await openTable(node, defineTable({ name: "items", key: "id", schema }));
  function* stream(): Generator<Uint8Array> {
    if (options.format === "csv") yield Buffer.from("id;v;other\n");
    for (const [id, cells = []] of [...Array.from({ length: BATCH }, () => first), ...later].entries()) {
      const json = JSON.stringify({ id: String(id), v: cells[0], other: cells[1] });
      yield Buffer.from(`${options.format === "csv" ? [id, cells[0], cells[1]].join(";") : json}\n`);
    }
  }
  const { bad } = await importRows(table, stream(), { ...options, onBad: () => {} });
  return [table.get("0")?.v, bad];
}

describe.each([false, true])("with replace: %s", { tags: "deep" }, (replace) => {
  it.each<[string, z.ZodType, unknown[][], unknown, Options?]>([
    ["the day first", date, [["01/03/2026"], ["02/03/2026"], ["13/03/2026"]], march],
    ["the same for a trusted schema", date, [["01/03/2026"], ["13/03/2026"]], march, { trustSchema: true }],
    ["the same without coercion", z.date(), [["01/03/2026"], ["13/03/2026"]], march],
    ["the month first with points", z.date(), [["01.03.2026"], ["01.13.2026"]], january],
    ["nothing", date, [["01/03/2026"], ["02/03/2026"]], january],
    ["the order in another column", date, [["01/03/2026"], ["2026-01-01", "13/03/2026"]], march],
    ["another order than a second column", date, [["01/03/2026", "01/13/2026"], ["13/03/2026"]], march],
    ["a decimal comma", z.coerce.number(), [["1.250"], ["2.500"], ["1.250,50"]], 1250],
  ])("later lines of CSV show %s", async (_name, schema, lines, value, options) => {
    expect(await read(schema, lines, { format: "csv", replace, ...options })).toEqual([value, 0]);
  });

  it.each<[string, "csv" | "jsonl", z.ZodType, unknown[][]]>([
    ["short years", "csv", date, [["01/03/26"], ["13/03/26"]]],
    ["weekdays", "csv", date, [["Sun 01/03/2026"], ["Fri 13/03/2026"]]],
    ["strings that are piped to coercion", "csv", z.string().pipe(date as never), [["01/03/2026"], ["13/03/2026"]]],
    ["lists", "csv", z.array(date), [["{01/03/2026}"], ["{13/03/2026}"]]],
    ["lists of numbers", "csv", z.array(z.coerce.number()), [['["1.250"]'], ['["2,5"]']]],
    ["dates", "jsonl", date, [["01/03/2026"], ["13/03/2026"]]],
    ["a second field", "jsonl", date, [["01/03/2026"], ["2026-01-01", "13/03/2026"]]],
    ["nested dates", "jsonl", z.object({ at: date }), [[{ at: "01/03/2026" }], [{ at: "13/03/2026" }]]],
    ["numbers", "jsonl", z.number(), [["1.250"], ["2,5"]]],
  ])("a guess that a later line contradicts is not stored: %s in %s", async (_name, format, schema, lines) => {
    const [value, bad] = await read(schema, lines, { format, replace });
    expect(value).toBeUndefined();
    expect(bad).toBeGreaterThanOrEqual(BATCH);
  });
});

it.each<[string, z.ZodType, string, Options?]>([
  ["strings", z.string(), "01/03/2026"],
  ["dates that show their order", date, "13/03/2026"],
  ["dates whose order is given", date, "01/03/2026", { dateOrder: "dmy" }],
])("lines do not wait for the end of the file: %s", async (_name, schema, cell, options) => {
  const written: number[] = [];
  await read(schema, [[cell], [cell]], { format: "csv", ...options, onProgress: ({ rows }) => written.push(rows) });
  expect(written).toEqual([BATCH, BATCH + 1]);
});
