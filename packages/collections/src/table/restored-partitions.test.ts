// A member moves a row between partitions while their restored states arrive one by one.
import { setTimeout } from "node:timers/promises";
import { createMemoryNetwork, createNode, digestOf } from "@coppice/replication";
import { createGroupStore, exportGroups, importGroups, memoryStorage } from "@coppice/storage";
import { expect, onTestFinished, test, vi } from "vitest";
import { defineTable, importRows, openTable, transact, unchecked } from "../index.ts";

const schema = unchecked<{ list: string; id: string }>();
const cards = defineTable({ name: "cards", key: ["list", "id"], partitionBy: "list", schema });
const PENDING = expect.objectContaining({ code: "RESTORE_PENDING" }) as Error;
const until = (condition: () => boolean) => vi.waitUntil(condition, { timeout: 60_000, interval: 5 });

/** The writer has the restored partition x, and has just heard of the restored y. */
async function halfRestored() {
  const network = createMemoryNetwork({ faults: { delayMs: [10, 10] } });
  let skipped = 0;
  const start = async (name: string, storage: ReturnType<typeof createGroupStore>) => {
    const options = { types: [cards.type], storage, now: () => Date.now() + skipped, onNotice: () => {} };
    const node = await createNode({ ...options, transport: network.transport(name) });
    onTestFinished(() => node.close());
    return node;
  };
  const store = createGroupStore(memoryStorage());
  const node = await start("writer", store);
  const table = await openTable(node, cards);
  await table.putAll(["x", "y"].map((list) => ({ list, id: list })));
  await node.snapshot();

  let now = Date.UTC(2026, 0);
  const restore = async (list: string) => {
    const backend = memoryStorage();
    const target = createGroupStore(backend);
    await target.open();
    const backup = exportGroups(store, { prefix: ["cards", list] });
    await importGroups(target, backup, { renew: { digest: digestOf }, now: () => (now += 10_000) });
    await target.close();
    await table.put({ list, id: "mistake" });
    return start(list, createGroupStore(backend));
  };
  const [first, second] = [await restore("x"), await restore("y")];
  await first.connect("memory:/writer");
  await until(() => !table.has(["x", "mistake"]));

  const move = (id: string, from: string, list: string): void =>
    void transact(() => {
      table.delete([from, id]);
      table.put({ list, id });
    });
  // Only an announcement can cause a refusal from here on.
  skipped += 30_000;
  const isRefused = (): boolean => {
    try {
      // It changes nothing, but relies on the absence of a row that the restored y may have.
      move("x", "y", "x");
      return false;
    } catch (error) {
      if ((error as { code?: string }).code !== "RESTORE_PENDING") throw error;
      return true;
    }
  };
  void second.connect("memory:/writer").catch(() => {});
  while (!isRefused() && table.has(["y", "mistake"])) await setTimeout(1);
  const rows = () => Array.from(table.rows(), ({ list, id }) => `${list}:${id}`);
  const cut = async (): Promise<void> => {
    network.partition("y", "writer");
    network.reset("y", "writer");
    await until(() => node.peers().every(({ id }) => id !== second.id));
  };
  const reconnect = (): Promise<unknown> => (network.heal(), second.connect("memory:/writer"));
  return { node, table, move, isRefused, rows, cut, reconnect, skip: (ms: number) => (skipped += ms) };
}

test("a move is refused in both directions until the second state arrives", async () => {
  const { table, move, rows, skip } = await halfRestored();
  expect(() => move("x", "x", "y")).toThrow(PENDING);
  expect(() => move("y", "y", "x")).toThrow(PENDING);
  expect(() => move("y", "y", "new")).toThrow(PENDING);
  expect(rows()).toEqual(["x:x", "y:mistake", "y:y"]);
  move("x", "x", "new");
  await until(() => !table.has(["y", "mistake"]));
  skip(30_000);
  move("x", "new", "y");
  expect(rows()).toEqual(["y:x", "y:y"]);
});

test("the refusal outlasts a short loss of the link", async () => {
  const { table, move, rows, cut, reconnect, skip } = await halfRestored();
  await cut();
  expect(() => move("x", "x", "y")).toThrow(PENDING);
  await reconnect();
  await until(() => !table.has(["y", "mistake"]));
  // The second restore has a later epoch, so it might still replace x.
  skip(30_000);
  move("x", "x", "y");
  expect(rows()).toEqual(["y:x", "y:y"]);
});

test("the refusal ends if the restored node does not return", async () => {
  const { move, isRefused, rows, cut, skip } = await halfRestored();
  await cut();
  expect(isRefused()).toBe(true);
  skip(30_000);
  await until(() => !isRefused());
  move("x", "x", "y");
  expect(rows()).toEqual(["y:mistake", "y:x", "y:y"]);
});

type Cards = Awaited<ReturnType<typeof halfRestored>>["table"];
const NEW = ["x", "y"].map((list) => ({ list, id: "new" }));
const ADDED = ["x:new", "x:x", "y:new", "y:y"];
const REPLACED = ["x:new", "y:new"];
const IMPORTED = { rows: 2, replaced: 0, bad: 0, skipped: 0, ignoredColumns: [] };

function importNew(table: Cards, options: { signal?: AbortSignal; replace?: boolean }): Promise<unknown> {
  const text = NEW.map((row) => `${JSON.stringify(row)}\n`).join("");
  return importRows(table, new Blob([text]), { format: "jsonl", ...options });
}

const CALLS: [string, (table: Cards, options: { signal?: AbortSignal }) => Promise<unknown>, unknown, string[]][] = [
  ["putAll", (table, options) => table.putAll(NEW, options), 2, ADDED],
  ["replaceAll", (table, options) => table.replaceAll(NEW, options), undefined, REPLACED],
  ["importRows", importNew, IMPORTED, ADDED],
  ["importRows with replace", (table, options) => importNew(table, { ...options, replace: true }), IMPORTED, REPLACED],
];

test.each(CALLS)("%s waits for the restore, and all of its rows stay", async (_, call, result, expected) => {
  const { table, rows, cut, reconnect, skip } = await halfRestored();
  await cut();
  const writing = call(table, {});
  await reconnect();
  await until(() => !table.has(["y", "mistake"]));
  expect(rows()).toEqual(["x:x", "y:y"]);
  skip(30_000);
  expect(await writing).toEqual(result);
  expect(rows()).toEqual(expected);
});

test.each(["signal", "table", "node"] as const)("the wait for a restore ends with the %s", async (what) => {
  const { node, table, cut } = await halfRestored();
  await cut();
  const controller = new AbortController();
  const outcomes = Promise.allSettled(CALLS.map(([, call]) => call(table, { signal: controller.signal })));
  await setTimeout(10);
  if (what === "signal") controller.abort({ code: "CLOSED" });
  else await { node, table }[what].close();
  expect(await outcomes).toMatchObject(CALLS.map(() => ({ reason: { code: "CLOSED" } })));
});

test("a putAll within one partition does not wait for the restore", async () => {
  const { table, cut } = await halfRestored();
  await cut();
  const writing = table.putAll(NEW.slice(0, 1));
  expect(table.has(["x", "new"])).toBe(true);
  await writing;
});
