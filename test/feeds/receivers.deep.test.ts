// Sinks that limit the rate, answer late, restart, or refuse some rows or groups.
import { setTimeout as delay } from "node:timers/promises";
import { memoryFleet } from "@coppice/storage/fleet";
import { type Node, type NodeOptions, createMemoryNetwork, lwwMap } from "coppice";
import { defineTable, openTable, transact } from "coppice/collections";
import { feedStatus, removeFeed } from "coppice/feeds";
import { levelStorage } from "coppice/level";
import { postgresFleet } from "coppice/postgres";
import { createKey, sealed } from "coppice/sealed";
import { describe, expect, test } from "vitest";
import { temporaryDirectory } from "../daemon/daemon.test-support.ts";
import { hasPostgres, postgresUrl } from "../support/postgres-server.ts";
import { Mirror } from "./mirror.test-support.ts";
import { type Card, SHAPE, WAIT, card, cards, database, expectStatus, start } from "./sink.test-support.ts";

/** By default, 14 of them fill a request. */
function board(count: number, length = 1050): Card[] {
  return Array.from({ length: count }, (_, id) => card("a", id, "t".padEnd(length)));
}

async function put(node: Node, rows: readonly Card[], definition = cards): Promise<void> {
  const table = await openTable(node, definition);
  await transact(() => rows.map((row) => table.put(row)));
}

test.runIf(hasPostgres)("a sink equals a fleet although it limits, times out, restarts and refuses a row", async () => {
  const [{ port }, mirror, rows] = [await database(), new Mirror(), board(100)];
  const feeds = [await mirror.feed("webhook", { sweep: true, timeoutMs: 1000 })];
  const first = await start({ fleet: postgresFleet(postgresUrl(port)), feeds });
  await expectStatus(first);
  const second = await start({ fleet: postgresFleet(postgresUrl(port)), feeds });
  let [calls, applyLate] = [0, (): void => {}];
  mirror.gate = () => {
    if (++calls === 3) return new Promise((resolve) => (applyLate = () => resolve(false)));
    if (calls === 7) mirror.close();
    return calls % 4 === 0 && 429;
  };
  await put(second, rows);
  await expectStatus(second, { isActive: false, pending: 1, error: expect.stringContaining("cannot be reached") });
  await mirror.listen();
  await mirror.expectRows(rows);

  await put(second, [card("a", 20, "bad"), card("a", 100), card("b", 1)]);
  await expectStatus(second, { refusedRows: 1, error: expect.stringContaining('row ["a",20]') });
  for (const name of ["a", "lost"]) mirror.addStale(card(name, 999));
  await removeFeed(second, "copy");
  await first.close();
  const table = await openTable(second, cards);
  await table.delete(["a", 0]);
  await mirror.expectRows([...rows.slice(1), card("a", 100), card("b", 1)]);

  await table.put(card("a", 20, "corrected"));
  await expectStatus(second, { isActive: true, pending: 0, refusedRows: 0 });
  applyLate();
  await delay(0);
  await mirror.expectRows(table.rows());
  expect(mirror.removed.toSorted()).toEqual(["a,0", "a,999", "lost,999"]);
});

describe.each(["handler", "webhook"])("a %s", (kind) => {
  test.each([true, false])("of a member gets the rows around refused ones; sweep %s", async (sweep) => {
    const [mirror, network, rows] = [new Mirror(), createMemoryNetwork(), board(10)];
    const node = await start({ transport: network.transport("a"), feeds: [await mirror.feed(kind, { sweep })] });
    const peer = await start({ transport: network.transport("b") });
    await peer.connect("memory:/a");
    await put(peer, [card("a", -1, "bad"), ...rows]);
    await mirror.expectRows(rows);
    await put(peer, [card("a", 3, "bad"), card("a", 10)]);
    await expectStatus(node, {
      pending: 1,
      failing: 1,
      refusedRows: 2,
      error: expect.stringMatching(/(\["a",(-1|3)\].*){2}/),
    });
    mirror.addStale(card("a", 99));
    await removeFeed(node, "copy");
    await expect.poll(() => mirror.pruned, WAIT).toBeGreaterThan(0);
    await mirror.expectRows([...rows, card("a", 10), ...(sweep ? [] : [card("a", 99)])]);
    const table = await openTable(peer, cards);
    await transact(() => [table.delete(["a", -1]), table.put(card("a", 3, "good"))]);
    await mirror.expectRows(table.rows());
    await expectStatus(node);
    expect(mirror.removed).toEqual(["a,99"]);
  });

  test("gets refused rows together that it accepts only together", async () => {
    const mirror = new Mirror();
    const bad = kind === "webhook" ? [card("a", 2, "bad")] : [];
    const node = await start({ feeds: [await mirror.feed(kind)] });
    const before = [card("a", 1, "x"), card("a", 3, "y")];
    await put(node, before);
    await mirror.expectRows(before);
    let isLocked = true;
    mirror.gate = (pieces) => {
      const moved = pieces.flatMap(({ entries }) => entries).filter(({ value }) => value?.title.length === 1);
      return (isLocked ? moved.length > 0 : moved.length === 1) && 400;
    };
    await put(node, [card("a", 1, "y"), ...bad, card("a", 3, "x")]);
    await expectStatus(node, { refusedRows: 2 + bad.length });
    isLocked = false;
    await mirror.expectRows([card("a", 1, "y"), card("a", 3, "x")]);
    await expectStatus(node, { refusedRows: bad.length });
  });

  test.each([1, 2])("gets %s refused rows of each of two groups together, beside a bad group", async (count) => {
    const mirror = new Mirror();
    const node = await start({ feeds: [await mirror.feed(kind)] });
    const seats = (name: string, title: string) => Array.from({ length: count }, (_, id) => card(name, id, title));
    const [before, after] = [
      [...seats("a", "x"), ...seats("c", "y")],
      [...seats("a", "y"), ...seats("c", "x")],
    ];
    await put(node, [...before, card("b", 1, "good")]);
    await expectStatus(node);
    let isLocked = true;
    mirror.gate = (pieces) => {
      const moved = pieces.flatMap(({ entries }) => entries).filter(({ value }) => value?.title.length === 1);
      const isExchanged = after.every((row) => mirror.rows.get(`${row.board},${row.id}`)?.card.title === row.title);
      return moved.length > 0 && !isExchanged && (isLocked || moved.length < after.length) && 400;
    };
    await put(node, [...after, card("b", 1, "bad")]);
    await expectStatus(node, { pending: 3, failing: 3 });
    isLocked = false;
    await mirror.expectRows([...after, card("b", 1, "good")]);
    await expectStatus(node, { pending: 1, failing: 1 });
  });

  test("gets a refused row once it accepts it, and encrypted keys are not stored", async () => {
    const [mirror, fleet, keys] = [new Mirror(), memoryFleet(), [createKey()]];
    const table = defineTable({ ...SHAPE, wrap: (type) => sealed(type, keys) });
    mirror.gate = (pieces) => pieces.some(({ entries }) => entries.some(({ key }) => key[1] === 1)) && 500;
    const node = await start({ fleet: fleet.journal(), feeds: [await mirror.feed(kind, { table })] });
    await put(node, board(3), table);
    await expectStatus(node, { refusedRows: 1, error: expect.stringContaining("a row: ") });
    const journal = fleet.journal();
    await journal.open();
    const stored = async (): Promise<string[]> =>
      (await journal.listKept("feed", { prefix: "copy/d", limit: 9 })).map(({ body }) => Buffer.from(body).toString());
    await expect.poll(stored, WAIT).toEqual(['{"version":"","head":-1}']);
    mirror.gate = () => false;
    await mirror.expectRows(board(3));
  });

  test("is pruned around failing groups, which keep their rows", async () => {
    const [mirror, rows, sweep] = [new Mirror(), [card("a", 1), card("b", 1), card("c", 1)], kind === "webhook"];
    const node = await start({ feeds: [await mirror.feed(kind, { sweep })] });
    await put(node, rows);
    await mirror.expectRows(rows);
    await expectStatus(node);
    // Only a sink with `sweep` can keep a group of which it rejects even an empty change.
    mirror.gate = (pieces) => pieces.some(({ group }) => group[1] === (sweep ? "b" : "new")) && 400;
    await put(node, [card("a", 1, "bad"), ...(sweep ? [] : [card("new", 1)])]);
    await (await node.open(["cards", "stray"], lwwMap<number>())).mutate((map) => map.set("n", 1));
    mirror.addStale(card("lost", 1));
    await removeFeed(node, "copy");
    await mirror.expectRows(rows);
    expect(mirror.removed).toEqual(["lost,1"]);
  });
});

test.each(["node", "fleet"])("a %s continues within a group after a restart", async (kind) => {
  const [mirror, fleet, path] = [new Mirror(), memoryFleet(), await temporaryDirectory()];
  const place = (): NodeOptions => (kind === "node" ? { storage: levelStorage(path) } : { fleet: fleet.journal() });
  const feeds = [await mirror.feed("webhook")];
  mirror.gate = () => mirror.written.length > 20 && 429;
  const first = await start({ ...place(), feeds });
  await put(first, board(60));
  await expectStatus(first, { failing: 1 });
  await first.close();
  const next = await start({ ...place(), feeds });
  await expectStatus(next, { failing: 1 });
  mirror.gate = () => false;
  await mirror.expectRows(board(60));
  expect(mirror.written).toHaveLength(60);
});

test.each([
  ["429", 429, 2],
  ["410", 410, 2],
  ["500", 500, 1],
  ["silence", 0, 2],
])("a request keeps its id after %s", async (_, status, groups) => {
  const [mirror, rows] = [new Mirror(), [card("a", 1), card("b", 1)].slice(0, groups)];
  mirror.gate = () => mirror.ids.length < (status ? 6 : 2) && (status || new Promise(() => {}));
  const node = await start({ feeds: [await mirror.feed("webhook", status ? {} : { timeoutMs: 2000 })] });
  await expectStatus(node);
  await put(node, rows);
  await mirror.expectRows(rows);
  expect(new Set(mirror.ids.slice(0, status ? 6 : 2)).size).toBe(1);
});

test.each([
  ["other groups", Array.from({ length: 400 }, (_, at) => card(`b${at}`, 1))],
  ["its own group", board(1400)],
])("a new change goes before the resend of %s", async (_, rows) => {
  const mirror = new Mirror();
  const node = await start({ feeds: [await mirror.feed("webhook", { sweep: true, batchSize: 10 })] });
  await put(node, rows);
  await mirror.expectRows(rows);
  await expectStatus(node);
  mirror.written.length = 0;
  const written = new Promise((resolve) => {
    let writing: Promise<void> | undefined;
    mirror.gate = async () => {
      resolve(await (writing ??= put(node, [card("a", 9999)])));
      return !mirror.rows.has("a,9999") && (await delay(100, false as const));
    };
  });
  await Promise.all([removeFeed(node, "copy"), written]);
  await expectStatus(node);
  expect(mirror.written.slice(0, rows.length / 2)).toContain("a,9999");
  expect([mirror.written.length, mirror.removed]).toEqual([rows.length + 1, []]);
});

test("a batch is bounded by bytes, and no more groups are read at a time than fit into it", async () => {
  const [mirror, fleet, calls, reads] = [new Mirror(), memoryFleet(), [] as number[], [] as number[]];
  const writer = await start({ fleet: fleet.journal() });
  for (let at = 0; at < 30; at++) await put(writer, [card(`b${at}`, 1, "t".repeat(200_000))]);
  const journal = fleet.journal();
  const read = journal.read.bind(journal);
  journal.read = (wanted, bytesMax) => (reads.push(wanted.length), read(wanted, bytesMax));
  mirror.gate = (pieces) => (calls.push(pieces.length), false);
  const node = await start({ fleet: journal, feeds: [await mirror.feed("handler")] });
  await expectStatus(node);
  expect(feedStatus(node)[0]?.delivered).toBe(30);
  expect(Math.max(...calls)).toBeLessThanOrEqual(10);
  expect(Math.max(...reads)).toBeLessThanOrEqual(10);
});
