// The option `ack` of `putAll`, `replaceAll` and imports, between linked nodes.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { rowMap } from "@coppice/crdt";
import { type MutateOptions, createMemoryNetwork, createNode } from "@coppice/replication";
import { memoryStorage } from "@coppice/storage";
import { describe, expect, it, onTestFinished } from "vitest";
import { type TableOf, checkRows, defineTable, importJsonl, importRows, openTable, unchecked } from "../index.ts";

type Row = { readonly id: string };
type Node = Parameters<typeof openTable>[0];
type Way = (node: Node, table: TableOf<typeof stock>, rows: readonly Row[], options: MutateOptions) => Promise<unknown>;

const stock = defineTable({ name: "stock", key: "id", partitions: 4, schema: unchecked<Row>() });
const rowsOf = (length: number): Row[] => Array.from({ length }, (_, n) => ({ id: `r${n}` }));
const jsonl = (rows: readonly Row[]): string => rows.map((row) => JSON.stringify(row)).join("\n");
const REPLICA = { ack: { replicas: 1 } };
const SOON = { ...REPLICA, timeoutMs: 30 };

const importing =
  (replace: boolean): Way =>
  (_node, table, rows, options) =>
    importRows(table, new Blob([jsonl(rows)]), { format: "jsonl", replace, ...options });

const importDirectory: Way = (node, _table, rows, options) => {
  const directory = mkdtempSync(join(tmpdir(), "coppice-ack-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, "stock.jsonl"), jsonl(rows));
  return importJsonl(directory, { open: () => openTable(node, stock), onBad() {}, ...options });
};

const ADDING: [string, Way][] = [
  ["putAll", (_node, table, rows, options) => table.putAll(rows, options)],
  ["importRows", importing(false)],
];
const REPLACING: [string, Way][] = [
  ["replaceAll", (_node, table, rows, options) => table.replaceAll(rows, options)],
  ["importRows with replace", importing(true)],
  ["importJsonl", importDirectory],
];

async function pair() {
  const network = createMemoryNetwork();
  const start = (name: string) => createNode({ types: [rowMap()], transport: network.transport(name) });
  const [a, b] = [await start("a"), await start("b")];
  onTestFinished(async () => void (await Promise.all([a.close(), b.close()])));
  const [here, there] = [await openTable(a, stock), await openTable(b, stock)];
  return { network, a, here, there, link: () => a.connect("memory:/b") };
}

describe.for([...ADDING, ...REPLACING])("%s", ([, write]) => {
  it("resolves when the peer has every row", async () => {
    const { a, here, there, link } = await pair();
    await link();
    await write(a, here, rowsOf(1200), REPLICA);
    expect(there.size).toBe(1200);
  });

  it("writes all batches without an answer, and then rejects", async () => {
    const { a, here } = await pair();
    await expect(write(a, here, rowsOf(1200), SOON)).rejects.toMatchObject({ code: "TIMEOUT" });
    expect(here.size).toBe(1200);
  });

  it("waits for unchanged rows", async () => {
    const { a, here, there, link } = await pair();
    await here.putAll(rowsOf(10));
    await expect(write(a, here, rowsOf(10), SOON)).rejects.toMatchObject({ code: "TIMEOUT" });
    const written = write(a, here, rowsOf(10), REPLICA).then(() => there.size);
    await link();
    expect(await written).toBe(10);
  });

  it("changes nothing if the level is unavailable", async () => {
    const { a, here } = await pair();
    await expect(write(a, here, rowsOf(10), { ack: "sync" })).rejects.toMatchObject({ code: "ACK_UNAVAILABLE" });
    expect(here.size).toBe(0);
  });

  it("stops waiting on abort", async () => {
    const { a, here } = await pair();
    const controller = new AbortController();
    const written = write(a, here, rowsOf(10), { ...REPLICA, signal: controller.signal });
    await expect.poll(() => here.size).toBe(10);
    controller.abort(new Error("enough"));
    await expect(written).rejects.toThrow("enough");
  });
});

it.for(REPLACING)("%s waits for its deletions", async ([, write]) => {
  const { network, a, here, there, link } = await pair();
  await link();
  await here.putAll(rowsOf(10), REPLICA);
  await write(a, here, rowsOf(5), REPLICA);
  expect(there.size).toBe(5);
  network.partition("a", "b");
  await expect(write(a, here, rowsOf(4), SOON)).rejects.toMatchObject({ code: "TIMEOUT" });
});

it("importJsonl waits for a table that it skips", async () => {
  const { a, here, there, link } = await pair();
  await here.putAll(rowsOf(10));
  const skip = (options: object) => importDirectory(a, here, rowsOf(3), { ...options, overwrite: false } as never);
  await expect(skip(SOON)).rejects.toMatchObject({ code: "TIMEOUT" });
  const written = skip(REPLICA).then(() => there.size);
  await link();
  expect(await written).toBe(10);
});

it.for(ADDING)("%s on a client rejects if the server refuses one batch and accepts the next", async ([, write]) => {
  const network = createMemoryNetwork();
  await using server = await createNode({
    types: [rowMap()],
    storage: memoryStorage(),
    clients: network.transport("server"),
    access: {
      identify: (id) => ({ id }),
      decide: (_user, groups) => groups.map(() => "write"),
      checks: [checkRows(stock, ({ after }) => (after?.id === "r20" ? "not this one" : undefined))],
    },
  });
  await using client = await createNode({ transport: network.transport("client"), credential: "ann" });
  await client.connect("memory:/server");
  const [here, there] = [await openTable(client, stock), await openTable(server, stock)];
  await write(client, here, rowsOf(10), REPLICA);
  expect(there.size).toBe(10);
  await expect(write(client, here, rowsOf(1200), REPLICA)).rejects.toMatchObject({ code: "WRITE_REFUSED" });
  await expect.poll(() => there.has("r1199")).toBe(true);
});
