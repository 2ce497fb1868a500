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

describe.each<[string, z.ZodType, Lines, Options?]>([
  ["coerced dates", date, uk],
  ["a trusted schema", date, uk, { trustSchema: true }],
  ["mapped lines", date, uk, { row: (line) => line as never }],
  ["dates that become texts", date.transform((day) => day.toISOString()), uk],
  ["strings that are piped to coercion", z.string().pipe(date as never), uk],
  ["another column", date, [["01/03/2026"], ["2026-01-01", "13/03/2026"]]],
  ["short years", date, [["01/03/26"], ["13/03/26"]]],
  ["weekdays", date, [["Sun 01/03/2026"], ["Fri 13/03/2026"]]],
  ["a bad line with the month first", date, [["01/03/2026"], ["03/25/2026", "x"], ["13/03/2026"]]],
  ["lists", z.array(date), [['["01/03/2026"]'], ['["13/03/2026"]']]],
  ["JSON Lines", date, uk, { format: "jsonl" }],
  ["objects", z.object({ at: date }), [[{ at: "01/03/2026" }], [{ at: "13/03/2026" }]], { format: "jsonl" }],
])("a later line has the day first: %s", { tags: "deep" }, (_name, schema, lines, options) => {
  it("a file stores no guess", async () => {
    const [value, bad] = await read(schema, lines, false, options);
    expect(value).toBeUndefined();
    expect(bad).toBeGreaterThanOrEqual(BATCH);
  });

  it("a stream with replace rejects and changes nothing", async () => {
    const error = /^INVALID_FILE .*line 100\d: .*day first, but v .* in line [12] .*dateOrder/;
    expect(await read(schema, lines, true, { ...options, replace: true })).toEqual([
      undefined,
      expect.stringMatching(error),
    ]);
  });
});

describe.each([false, true])("as a stream: %s", { tags: "deep" }, (isStream) => {
  const toUs: Options = { row: ({ id, v }) => ({ id, v: String(v).replace(/(..)\/(..)/, "$2/$1") }) as never };
  it.each<[string, z.ZodType, Lines, unknown[], Options?]>([
    ["nothing decides", date, [["01/03/2026"], ["02/03/2026"]], [january, 0]],
    ["a later line confirms the guess", date, [["01/03/2026"], ["01/13/2026"]], [january, 0]],
    ["a string has the day first", date, [["01/03/2026"], ["02/03/2026", "", "13/03/2026"]], [january, 0]],
    ["a date is impossible", date, [["01/03/2026"], ["99/03/2026"]], [january, 1]],
    [
      "row drops a version",
      date,
      [["01/03/2026"], ["02/03/2026", "", "14.2.10"]],
      [january, 0],
      { row: ({ id, v }) => ({ id, v }) as never },
    ],
    ["the schema parses the dates", parseUk, uk, [march, 0]],
    ["row rewrites the dates", date, uk, [march, 0], toUs],
    ["dates with points have a typo", z.date(), [["01.03.2026"], ["13.03.2026"], ["03.14.2026"]], [march, 1]],
    ["a number has another mark", z.coerce.number(), [["1.250"], ["2,5"]], [1.25, 1]],
  ])("the import goes on if %s", async (_name, schema, lines, result, options) => {
    expect(await read(schema, lines, isStream, options)).toEqual(result);
  });

  it("the import rejects if dates with points begin with the month", async () => {
    const [, error] = await read(z.date(), [["01.03.2026"], ["01.13.2026"]], isStream);
    expect(error).toContain('line 1002: v "01.13.2026" has the month first, but v "01.03.2026" in line 2');
  });

  it("each batch is written before the next is mapped", async () => {
    const calls: number[] = [];
    let mapped = 0;
    await read(date, [["01/03/2026"], ["01/03/2026"]], isStream, {
      row: (line) => (mapped++, line as never),
      onProgress: ({ rows }) => calls.push(rows, mapped),
    });
    expect(calls).toEqual([BATCH, BATCH, BATCH + 1, BATCH + 1]);
  });
});
