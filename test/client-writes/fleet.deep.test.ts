// Transactions of clients that change servers while appends are stalled, in a fleet in memory and on PostgreSQL.
import { chmodSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { StorageError } from "@coppice/storage";
import { type MemoryFleet, type SharedJournal, memoryFleet } from "@coppice/storage/fleet";
import { createMemoryNetwork, createNode } from "coppice";
import { checkRows, openTable, transact } from "coppice/collections";
import { postgresFleet } from "coppice/postgres";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { seeds } from "../../scripts/seeds.mjs";
import { type PostgresServer, hasPostgres, postgresUrl, startPostgres } from "../support/postgres-server.ts";
import { ITEMS, type Items } from "./table.ts";

const SERVERS = ["a", "b", "c"];
const PARTITIONS = ["p", "q"];
const QUICK = { heartbeatMs: 50, syncIntervalMs: 100 };
const STEPS = 60;

/** Holds back the appends of a server: before they reach the journal, or afterwards, when their reply is lost. */
class Stall {
  #held: { readonly isAfter: boolean; readonly over: Promise<void> } | undefined;
  #end = (): void => {};
  /** Appends that have failed because a claim was lost. */
  fenced = 0;

  begin(isAfter: boolean): void {
    this.#held ??= { isAfter, over: new Promise((resolve) => (this.#end = resolve)) };
  }

  end(): void {
    this.#held = undefined;
    this.#end();
  }

  wrap(journal: SharedJournal): SharedJournal {
    const append = journal.append.bind(journal);
    journal.append = async (what) => {
      if ((what.parts?.length ?? 0) === 0) return await append(what);
      const held = this.#held;
      if (held?.isAfter === false) await held.over;
      const heads = await append(what).catch((error: unknown) => {
        this.fenced++;
        throw error;
      });
      if (held?.isAfter !== true) return heads;
      await held.over;
      throw new StorageError("IO", "the reply was lost");
    };
    return journal;
  }
}

/** Adds to a counter and a log in both partitions. Only the server `a` accepts the title `banned`. */
function write(items: Items, entry: string, isBanned: boolean, options: Parameters<typeof transact>[1]) {
  return transact(() => {
    for (const partition of PARTITIONS) {
      void items.change([partition, "row"], ({ n, log }) => {
        n.increment(1);
        log.append(entry);
      });
      void items.put({ partition, id: isBanned ? entry : "last", title: isBanned ? "banned" : entry, price: 0 });
    }
  }, options);
}

async function startFleet(journal: () => SharedJournal, closers: (() => Promise<void>)[]) {
  const network = createMemoryNetwork();
  const start = async (name: string) => {
    const stall = new Stall();
    const check = checkRows(ITEMS, ({ after }) => (name !== "a" && after?.title === "banned" ? "banned" : undefined));
    const node = await createNode({
      ...QUICK,
      fleet: stall.wrap(journal()),
      fleetPollMs: 2,
      clients: network.transport(name),
      access: { identify: (id) => ({ id, rules: { write: [[]] } }), checks: [check] },
    });
    closers.push(() => (stall.end(), node.close()));
    return { node, stall, items: await openTable(node, ITEMS) };
  };
  const connect = async (name: string) => {
    const node = await createNode({ ...QUICK, transport: network.transport(name), credential: name });
    closers.push(() => node.close());
    const move = async (to: string): Promise<void> => {
      const others = SERVERS.filter((server) => server !== to);
      for (const server of others) network.partition(name, server);
      network.heal(name, to);
      for (const server of others) await node.disconnect(server);
      await node.connect(`memory:/${to}`);
    };
    await move("a");
    const items = await openTable(node, ITEMS);
    await expect.poll(() => items.size).toBe(2);
    return { move, items };
  };
  const servers = await Promise.all(SERVERS.map(start));
  for (const partition of PARTITIONS) await servers[0]?.items.put({ partition, id: "row", title: "", price: 0 });
  await expect.poll(() => servers.map(({ items }) => items.size)).toEqual([2, 2, 2]);
  return { start, servers, clients: await Promise.all(["ann", "bob", "cat"].map(connect)) };
}

/** Returns how many appends were fenced. */
async function run(journal: () => SharedJournal, seed: number): Promise<number> {
  const closers: (() => Promise<void>)[] = [];
  await using _ = { [Symbol.asyncDispose]: async () => void (await Promise.all(closers.map((close) => close()))) };
  const { start, servers, clients } = await startFleet(journal, closers);
  // A server's `put` would be rejected if a client inserted this row and then withdrew it; see the second test.
  for (const partition of PARTITIONS) await servers[0]?.items.put({ partition, id: "last", title: "", price: 0 });
  await expect.poll(() => [...servers, ...clients].every(({ items }) => items.size === 4)).toBe(true);
  let state = Math.imul(seed, 2_654_435_761);
  const random = (): number => (state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0) / 2 ** 32;
  const pick = <Item>(items: readonly Item[]): Item => items[Math.floor(random() * items.length)] as Item;
  const [counted, failed, writes]: [string[], string[], Promise<unknown>[]] = [[], [], []];
  for (let step = 0; step < STEPS; step++) {
    const [choice, entry] = [random(), `w${step}`];
    const note = (written: PromiseLike<unknown>, isBanned: boolean): void => {
      const refused = (error: unknown): void => void (isBanned || failed.push(`${entry}: ${String(error)}`));
      writes.push(Promise.resolve(written).then(() => counted.push(entry), refused));
    };
    const isBanned = choice < 0.15;
    if (choice < 0.45)
      note(write(pick(clients).items, entry, isBanned, { ack: { replicas: 1 }, timeoutMs: 60_000 }), isBanned);
    else if (choice < 0.6) note(write(pick(servers).items, entry, false, {}), false);
    else if (choice < 0.8) await pick(clients).move(pick(SERVERS));
    else if (choice < 0.9) pick(servers).stall.begin(random() < 0.25);
    else if (choice < 0.97) pick(servers).stall.end();
    else void pick(servers).node.snapshot();
    await delay(random() * 12);
  }
  for (const { stall } of servers) stall.end();
  await Promise.all(writes);
  expect(failed).toEqual([]);
  for (const { node } of servers) await node.sync();
  const all = [await start("fresh"), ...servers, ...clients].map(({ items }) => items);
  const rows = () => all.flatMap((items) => PARTITIONS.map((partition) => items.get([partition, "row"])));
  const expected = rows().map(() => [counted.length, counted.toSorted()]);
  await expect.poll(() => rows().map((row) => [row?.n, row?.log.toSorted()])).toEqual(expected);
  const contentOf = (items: Items): string =>
    JSON.stringify([items.size, ...PARTITIONS.flatMap((each) => ["row", "last"].map((id) => items.get([each, id])))]);
  await expect.poll(() => new Set(all.map(contentOf)).size).toBe(1);
  return servers.reduce((sum, { stall }) => sum + stall.fenced, 0);
}

test("in memory, a transaction counts once in both groups exactly if its promise says so", async () => {
  let fenced = 0;
  for (const seed of seeds(8)) {
    const fleet = memoryFleet();
    fenced += await run(() => fleet.journal(), seed).catch((cause: unknown) => {
      throw new Error(`seed ${seed}`, { cause });
    });
  }
  expect(fenced).toBeGreaterThan(0);
});

test("a server's change to a row that a client has withdrawn is rejected and kept", async () => {
  const [fleet, closers]: [MemoryFleet, (() => Promise<void>)[]] = [memoryFleet(), []];
  await using _ = { [Symbol.asyncDispose]: async () => void (await Promise.all(closers.map((close) => close()))) };
  const { servers, clients } = await startFleet(() => fleet.journal(), closers);
  const [[a], [ann]] = [servers, clients];
  if (a === undefined || ann === undefined) throw new TypeError("the fleet is empty");
  a.stall.begin(false);
  const refused = write(ann.items, "new", true, { ack: { replicas: 1 }, timeoutMs: 60_000 });
  await expect.poll(() => a.items.size).toBe(4);
  const own = ["row", "new"].map((id) => a.items.change(["p", id], ({ n }) => n.increment(10)));
  const outcomes = Promise.allSettled([refused, ...own]);
  await ann.move("b");
  await expect(refused).rejects.toMatchObject({ code: "WRITE_REFUSED" });
  a.stall.end();
  expect((await outcomes).slice(1)).toMatchObject([{ status: "fulfilled" }, { reason: { code: "STORAGE_FAILED" } }]);
  const shown = () => [a, ann].map(({ items }) => [items.size, items.get(["p", "row"])?.n, items.get(["q", "row"])?.n]);
  await expect.poll(shown).toEqual([
    [2, 10, 0],
    [2, 10, 0],
  ]);
  expect(await a.node.listSetAside()).toHaveLength(1);
});

describe.skipIf(!hasPostgres)("on PostgreSQL", () => {
  let [work, database]: [string, PostgresServer | undefined] = ["", undefined];

  beforeAll(async () => {
    chmodSync((work = mkdtempSync(join(tmpdir(), "coppice-fences-"))), 0o755);
    database = await startPostgres(work);
  });

  afterAll(async () => {
    await database?.stop("immediate");
    rmSync(work, { recursive: true, force: true, maxRetries: 5 });
  });

  test("the same holds, without a deadlock", async () => {
    const url = postgresUrl(database?.port ?? 0);
    let fenced = 0;
    for (const seed of seeds(6)) fenced += await run(() => postgresFleet(url, { schema: `s${seed}` }), seed);
    expect(fenced).toBeGreaterThan(0);
    expect(await database?.sql("SELECT sum(deadlocks) FROM pg_stat_database")).toBe("0");
  });
});
