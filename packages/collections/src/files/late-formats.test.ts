// Files whose first batch of lines has only ambiguous dates.
import { createNode } from "@coppice/replication";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { type ImportOptions, defineTable, importRows, openTable } from "../index.ts";

type Options = ImportOptions<never>;
type Lines = readonly (readonly unknown[])[];

const BATCH = 1000;
const date = z.coerce.date();
const [march, january] = [new Date("2026-03-01"), new Date("2026-01-03")];
const uk: Lines = [["01/03/2026"], ["13/03/2026"]];
const parseUk = z.string().transform((text) => new Date(text.split("/").toReversed().join("-")));

/** The field `v` of the first row, and the number of bad lines or the error, for a file whose first line fills a batch. */
async function read(v: z.ZodType, [first, ...later]: Lines, isStream: boolean, options?: Options): Promise<unknown[]> {
  await using node = await createNode({});
  const schema = z.object({ id: z.string(), v, other: v.optional(), note: z.string().optional() });
  const table = await openTable(node, defineTable({ name: "items", key: "id", schema }));
  const isCsv = options?.format !== "jsonl";
  const lines = [...Array.from({ length: BATCH }, () => first), ...later].map(([cell, other, note] = [], id) =>
    isCsv ? [id, cell, other, note].join(";") : JSON.stringify({ id: String(id), v: cell, other }),
  );
  const bytes = Buffer.from(`${isCsv ? "id;v;other;note\n" : ""}${lines.join("\n")}\n`);
  const terms = { format: "csv", onBad: () => {}, ...options } as const;
  const end = await importRows(table, isStream ? [bytes] : new Blob([bytes]), terms).then(
    ({ bad }) => bad,
    (error: Error & { code: string }) => `${error.code} ${error.message}`,
  );
  return [table.get("0")?.v, end];
}

describe.each([false, true])("as a stream: %s", { tags: "deep" }, (isStream) => {
  it.each<[string, z.ZodType, Lines, unknown[], Options?]>([
    ["a later line has the day first", date, uk, [undefined, BATCH]],
    ["a later line has the month first", date, [["01/03/2026"], ["01/13/2026"]], [undefined, BATCH]],
    ["a later line of JSON has the day first", date, uk, [undefined, BATCH], { format: "jsonl" }],
    ["an option states the order", date, uk, [january, 1], { dateOrder: "mdy" }],
    ["the schema is trusted", date, uk, [new Date(2026, 0, 3), 0], { trustSchema: true }],
    ["the schema transforms the dates", date.transform(Number), uk, [undefined, BATCH]],
    ["the schema parses the dates", parseUk, uk, [march, 0]],
    ["dates with points have a typo", z.date(), [["01.03.2026"], ["13.03.2026"], ["03.14.2026"]], [march, 1]],
    ["a number has another mark", z.coerce.number(), [["1.250"], ["2,5"]], [undefined, BATCH]],
  ])("the first row and the bad lines if %s", async (_name, schema, lines, result, options) => {
    expect(await read(schema, lines, isStream, options)).toEqual(result);
  });

  it("each batch is written before the next is mapped", async () => {
    const calls: number[] = [];
    let mapped = 0;
    await read(date, [["01/03/2026"], ["01/03/2026"]], isStream, {
      dateOrder: "mdy",
      row: (line) => (mapped++, line as never),
      onProgress: ({ rows }) => calls.push(rows, mapped),
    });
    expect(calls).toEqual([BATCH, BATCH, BATCH + 1, BATCH + 1]);
  });
});
