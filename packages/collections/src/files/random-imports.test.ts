// Random tables, written in each style and read through random `row` functions. `SEED` and `IMPORTS` choose the seeds.
import { isDeepStrictEqual } from "node:util";
import { createNode } from "@coppice/replication";
import { expect, it } from "vitest";
import { z } from "zod";
import { seeds } from "../../../../scripts/seeds.mjs";
import { defineTable, importRows, openTable } from "../index.ts";
import { type Row, randomImport } from "./random-imports.test-support.ts";

const QUICK = 40;
const BEFORE: readonly Row[] = [{ id: "k0" }, { id: "kept" }];

const byKey = (rows: Iterable<Row>): Row => Object.fromEntries(Array.from(rows, (row) => [row["id"], row]));

async function check(seed: number): Promise<void> {
  const { schema, chunks, options, meant, outcome, description } = randomImport(seed);
  await using node = await createNode({});
  const table = await openTable(node, defineTable({ name: "items", key: "id", schema }));
  await table.putAll(BEFORE);
  const error = await importRows(table, chunks, options).then(
    () => undefined,
    ({ name, message, code = name }: Error & { code?: string }) => ({ code, message }),
  );
  const stored = byKey(table.rows());
  expect([outcome, error?.code], `${description}${error?.message}`).toBeOneOf([
    ["stored", undefined],
    ["either", undefined],
    ["either", "INVALID_FILE"],
    ["refused", "INVALID_FILE"],
  ]);
  const before = byKey(BEFORE);
  const isChanged = ({ id }: Row): boolean => !isDeepStrictEqual(stored[id as string], before[id as string]);
  // Without `replace`, the rows before a bad line may have been stored.
  const [ifStored, ifRefused] =
    options.replace === true
      ? [meant, BEFORE]
      : [
          [...BEFORE, ...meant],
          [...BEFORE, ...meant.filter(isChanged)],
        ];
  expect(stored, `${description}${error?.message}`).toEqual(byKey(error === undefined ? ifStored : ifRefused));
}

it("a table comes back equal or is refused, and a refused replace changes nothing", async () => {
  for (const seed of seeds(QUICK)) await check(seed);
});

it("so do many tables", { tags: "deep" }, async () => {
  for (const seed of seeds(Number(process.env["IMPORTS"] ?? 500)).slice(QUICK)) await check(seed);
});

// The generator leaves this case out. Releases read a file whose dates all have the month first by the same evidence.
it.fails("a date in a text column does not decide the order of a coerced date", async () => {
  await using node = await createNode({});
  const schema = z.object({ id: z.string(), due: z.coerce.date(), note: z.string() });
  const table = await openTable(node, defineTable({ name: "items", key: "id", schema }));
  const file = new TextEncoder().encode("id,due,note\na,01/02/2026,12/25/2026\n");
  await expect(importRows(table, [file], { format: "csv" })).rejects.toThrow("order of day and month");
});
