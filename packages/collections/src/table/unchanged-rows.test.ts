// Bulk writes of rows that the table has already.
import { pnCounter } from "@coppice/crdt";
import { createMemoryNetwork, createNode } from "@coppice/replication";
import { nextTurn } from "@coppice/storage/basics";
import { memoryStorage } from "@coppice/storage";
import { describe, expect, it, onTestFinished } from "vitest";
import { z } from "zod";
import { defineTable, importRows, openTable, unchecked } from "../index.ts";

type Row = { readonly id: string; readonly [field: string]: unknown };
type Table = Awaited<ReturnType<typeof openRaw>>;
type Way = (table: Table, rows: readonly Row[]) => Promise<unknown>;

const openRaw = (node: Parameters<typeof openTable>[0]) =>
  openTable(node, defineTable({ name: "rows", key: "id", schema: unchecked<Row>() }));

const jsonl = (rows: readonly Row[]): Blob => new Blob([rows.map((row) => JSON.stringify(row)).join("\n")]);
const csv = (rows: readonly Row[]): Blob =>
  new Blob([[Object.keys(rows[0] ?? {}), ...rows.map((row) => Object.values(row))].join("\n")]);

const WAYS: [string, Way][] = [
  ["replaceAll", (table, rows) => table.replaceAll(rows)],
  ["a JSONL import", (table, rows) => importRows(table, jsonl(rows), { format: "jsonl" })],
  ["a JSONL import with replace", (table, rows) => importRows(table, jsonl(rows), { format: "jsonl", replace: true })],
  ["a CSV import", (table, rows) => importRows(table, csv(rows), { format: "csv" })],
  ["a CSV import with replace", (table, rows) => importRows(table, csv(rows), { format: "csv", replace: true })],
];

async function beside(options: object) {
  const notices: string[] = [];
  const node = await createNode({ onNotice: ({ code }) => void notices.push(code) });
  onTestFinished(() => node.close());
  const raw = await openRaw(node);
  await raw.put({ id: "a", eur: 1 });
  const definition = defineTable({ name: "rows", key: "id", schema: unchecked<Row>(), ...options });
  return { node, raw, notices, table: await openTable(node, definition) };
}

describe.for(WAYS)("%s of an unchanged row", ([, write]) => {
  const id = z.string();

  it("does not store the results of read", async () => {
    const read = ({ eur, ...rest }: Row): Row => ({ cents: Number(eur) * 100, ...rest });
    const { raw, table } = await beside({ schema: z.object({ id, cents: z.number() }), read });
    await write(table, [...table.rows()]);
    raw.update("a", { eur: 2 });
    expect(table.get("a")).toEqual({ id: "a", cents: 200 });
  });

  it("does not store a default", async () => {
    const { raw, table } = await beside({ schema: z.object({ id, eur: z.number(), plan: id.default("free") }) });
    await write(table, [...table.rows()]);
    expect(raw.get("a")).toEqual({ id: "a", eur: 1 });
    await write(table, [{ id: "a", eur: 2 }]);
    expect(raw.get("a")).toEqual({ id: "a", eur: 2, plan: "free" });
  });

  it("does not stop older versions, unlike putAll", async () => {
    const { raw, table } = await beside({ schema: z.object({ id, eur: z.number() }), version: 2, writableFrom: 2 });
    await write(table, [...table.rows()]);
    raw.update("a", { eur: 2 });
    await table.putAll(table.rows());
    expect(() => raw.update("a", { eur: 3 })).toThrow(expect.objectContaining({ code: "UNSUPPORTED_VERSION" }));
  });

  it("reports an ignored value of a merged field", async () => {
    const { table, notices } = await beside({ schema: z.object({ id, eur: z.number() }), fields: { n: pnCounter } });
    await write(table, [{ id: "a", eur: 1, n: 5 }]);
    await nextTurn();
    expect([table.get("a"), notices]).toEqual([{ id: "a", eur: 1, n: 0 }, ["FIELD_IGNORED"]]);
  });
});

describe.for([...WAYS, ["putAll", (table, rows) => table.putAll(rows)] satisfies [string, Way]])(
  "%s on a client",
  ([, write]) => {
    it.for([{}, { n: pnCounter }])("needs no permission for a partition that does not change", async (fields) => {
      const schema = z.object({ board: z.string(), id: z.string(), text: z.string() });
      const cards = defineTable({ name: "cards", key: ["board", "id"], partitionBy: "board", schema, fields });
      const network = createMemoryNetwork();
      await using server = await createNode({
        types: [cards.type],
        storage: memoryStorage(),
        clients: network.transport("server"),
        access: { identify: (id) => ({ id, rules: { write: [["cards", "mine"]], read: [["cards", "shared"]] } }) },
      });
      const rows = (mine: string, shared: string) => [
        { board: "mine", id: "a", text: mine },
        { board: "shared", id: "a", text: shared },
      ];
      const there = await openTable(server, cards);
      await there.putAll(rows("old", "old"));
      await using client = await createNode({ transport: network.transport("client"), credential: "ann" });
      await client.connect("memory:/server");
      const table = (await openTable(client, cards)) as unknown as Table;
      await table.synced();

      await write(table, rows("new", "old"));
      await expect.poll(() => [...there.rows()]).toMatchObject(rows("new", "old"));
      await expect(write(table, rows("newer", "new"))).rejects.toMatchObject({ code: "FORBIDDEN" });
      expect([...table.rows()]).toMatchObject(rows("new", "old"));
    });
  },
);
