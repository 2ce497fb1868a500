import { mkdtemp, readFile, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pnCounter } from "@coppice/crdt";
import { type Node, createNode } from "@coppice/replication";
import * as fc from "fast-check";
import { afterAll, beforeAll, expect, it } from "vitest";
import { z } from "zod";
import { defineTable, exportRows, importRows, openTable, unchecked } from "../index.ts";

const person = z.object({
  id: z.string(),
  text: z.string(),
  amount: z.number(),
  big: z.bigint(),
  at: z.date(),
  isNew: z.boolean(),
  list: z.array(z.string()),
  bytes: z.instanceof(Uint8Array),
  optional: z.string().optional(),
  nullable: z.string().nullable(),
  nullish: z.string().nullish(),
  preset: z.number().nullable().default(5),
  coerced: z.coerce.boolean(),
  caught: z.number().catch(0),
});
const people = defineTable({ name: "people", key: "id", schema: person, fields: { visits: pnCounter } });

let node: Node;
let folder: string;
beforeAll(async () => {
  node = await createNode({});
  folder = await mkdtemp(join(tmpdir(), "rows-"));
});
afterAll(async () => {
  await node.close();
  await rm(folder, { recursive: true });
});

const anyText = fc.oneof(
  fc.string({ unit: fc.constantFrom(...Array.from("=+-@'\t\r\n\",;|. a1é\u{feff}\u{1f600}")) }),
  fc.constantFrom("", " ", "id", "text", "NA", "\\N", "007", "1.234", "USB 3.0", "4.1E+12", "true", "sep=;", "{}"),
);
const anyNumber = fc.oneof(
  fc.double({ noNaN: true, noDefaultInfinity: true }),
  fc.integer({ min: -999_999, max: 999_999 }).map((thousandths) => thousandths / 1000),
);
const anyRows = fc.uniqueArray(
  fc.record({
    id: anyText.filter((id) => id !== ""),
    text: anyText,
    amount: anyNumber,
    big: fc.bigInt(),
    at: fc.date({ noInvalidDate: true }),
    isNew: fc.boolean(),
    list: fc.array(anyText),
    bytes: fc.uint8Array(),
    optional: fc.option(anyText, { nil: undefined, freq: 2 }),
    nullable: fc.option(anyText, { freq: 2 }),
    nullish: fc.constantFrom(null, undefined, "", "NA"),
    preset: fc.option(anyNumber, { freq: 2 }),
    coerced: fc.boolean(),
    caught: anyNumber,
  }),
  { selector: ({ id }) => id, maxLength: 6 },
);
const anyOptions = fc.record(
  {
    format: fc.constantFrom("csv", "csv", "csv", "jsonl"),
    delimiter: fc.constantFrom(",", ";", "\t", "|", ", ", "; ", " ", ".", "::"),
    decimal: fc.constantFrom(".", ","),
    nullValue: fc.constantFrom("NA", "\\N"),
  },
  { requiredKeys: ["format"], noNullPrototype: true },
);
const anyRange = fc.record({ reverse: fc.boolean(), limit: fc.nat(6) }, { requiredKeys: [] });
const columns = Object.keys(person.shape) as (keyof typeof person.shape)[];
const anyColumns = fc.option(fc.shuffledSubarray(columns, { minLength: columns.length }), { nil: undefined });

async function checkRoundTrip(numRuns: number): Promise<void> {
  using table = await openTable(node, people);
  const property = fc.property(
    fc.record({ rows: anyRows, options: anyOptions, range: anyRange, order: anyColumns }),
    fc.record({ replace: fc.boolean(), infers: fc.boolean(), chunkBytes: fc.constantFrom(7, 1 << 16) }),
    async ({ rows, options, range, order }, { replace, infers, chunkBytes }) => {
      // An empty cell cannot mean both null and no value.
      const hasNull = options.format === "jsonl" || options.nullValue !== undefined;
      await table.replaceAll(rows.map((row) => (hasNull ? row : { ...row, nullish: row.nullish ?? undefined })));
      const exported = [...table.rows(range)];
      const chunks: Uint8Array[] = [];
      const write = (bytes: Uint8Array): void => {
        for (let at = 0; at < bytes.length; at += chunkBytes) chunks.push(bytes.subarray(at, at + chunkBytes));
      };
      await exportRows(table, new WritableStream({ write }), { ...options, range, ...(order && { columns: order }) });
      table.deleteAll({});
      const { decimal: _decimal, delimiter = ",", ...required } = options;
      const inferred = /^[,;\t|]/.test(delimiter) ? required : { ...required, delimiter };
      const result = await importRows(table, chunks, { ...(infers ? inferred : options), replace });
      expect(result).toEqual({ rows: exported.length, replaced: 0, bad: 0, skipped: 0, ignoredColumns: [] });
      expect(exported.map(({ id }) => table.get(id))).toStrictEqual(exported);
    },
  );
  await fc.assert(property, { numRuns });
}

it("export, then import, is the identity for every option", { tags: "deep" }, () => checkRoundTrip(25));
it("export, then import, is the identity for many tables", { tags: "deep" }, () => checkRoundTrip(600));

it.each([
  ["a single column", {}, Array.from({ length: 30 }, (_, at) => ({ id: at < 29 ? `k${at}` : "z,b;c|d" }))],
  ["a name that begins with a space", { " x": z.string() }, [{ id: "a", " x": "v" }]],
])("export, then import, is the identity for %s", async (name, shape, rows) => {
  using table = await openTable(
    node,
    defineTable({ name: `t${name.length}`, key: "id", schema: z.object({ id: z.string(), ...shape }) }),
  );
  await table.putAll(rows);
  const [path, exported] = [join(folder, "odd.tsv"), [...table.rows()]];
  await exportRows(table, path);
  table.deleteAll({});
  await importRows(table, path);
  expect([...table.rows()]).toEqual(exported);
});

it("keeps texts from being formulas, and numbers numbers", async () => {
  using table = await openTable(
    node,
    defineTable({
      name: "cells",
      key: "id",
      schema: unchecked<{ id: string; amount?: number; note?: string | null }>(),
    }),
  );
  table.put({ id: "=1+1", amount: -5 });
  table.put({ id: "a", note: "+49 30 1234" });
  table.put({ id: "b", note: null });
  const path = join(folder, "cells.csv");
  await exportRows(table, path);
  expect(await readFile(path, "utf8")).toBe("\u{feff}id,amount,note\n'=1+1,-5,\na,,'+49 30 1234\nb,,\n");
  await exportRows(table, path, { range: { gt: "=1+1", limit: 1 }, columns: ["note"] });
  expect(await readFile(path, "utf8")).toBe("\u{feff}note\n'+49 30 1234\n");
});

it("leaves the former file when it is aborted, or fails", async () => {
  using table = await openTable(node, people);
  const path = join(folder, "kept.jsonl");
  await writeFile(path, "former");
  await expect(exportRows(table, path, { signal: AbortSignal.abort(new Error("enough")) })).rejects.toThrow("enough");
  expect(await readFile(path, "utf8")).toBe("former");
  expect((await readdir(folder)).filter((name) => name.endsWith(".part"))).toEqual([]);
  await expect(exportRows(table, join(folder, "none", "a.csv"))).rejects.toMatchObject({ code: "INVALID_FILE" });
  await expect(exportRows(table, join(folder, "a.pdf"))).rejects.toThrow("cannot infer the format");
});
