// @module-tag deep
import { type GroupStorage, createGroupStore, memoryStorage } from "@coppice/storage";
import { expect, onTestFinished, test, vi } from "vitest";
import { VersionVector } from "@coppice/crdt";
import { nextTurn } from "@coppice/storage/basics";
import { DEFAULT_LIMITS, assumedMessageBytesMax } from "../core/limits.ts";
import type { Node } from "../roles/member/node.ts";
import { NodeInternals } from "../roles/member/node-internals.ts";
import { Ghost, Grove, altered, notes } from "./nodes.test-support.ts";

/** With these, a group of 2 000 keys is large. */
const limits = { stepBytesMax: 500, tailBytesMax: 1000 };
const KEYS = 2000;

async function filled(node: Node, value = "value") {
  const replica = await node.open("large", notes);
  await replica.mutate((map) => {
    for (let key = 0; key < KEYS; key++) map.set(`key${key}`, value);
  });
  return replica;
}

/** A storage with a journal that outlives its nodes. */
function lasting(): GroupStorage {
  const backing = createGroupStore(memoryStorage());
  return altered(backing, {
    durability: (id) => ({ ...backing.durability(id), durable: true }),
    close: async () => {},
  });
}

/** Counts the turns of the event loop until `work` is done. */
async function turnsOf(work: Promise<unknown>, each = (_turn: number): unknown => undefined): Promise<number> {
  const done = work.then(() => true);
  let turns = 0;
  while (!(await Promise.race([done, nextTurn()]))) each(turns++);
  return turns;
}

test("a snapshot and a load leave turns for other work, and lose nothing that is written meanwhile", async () => {
  await using grove = new Grove();
  const storage = lasting();
  const first = await grove.start("a", [], { limits, storage });
  const replica = await filled(first);
  const write = (turn: number): unknown => replica.mutate((map) => map.delete(`key${KEYS - 1 - turn}`));
  expect(await turnsOf(first.snapshot(), write)).toBeGreaterThan(50);
  await first.sync();
  expect((await storage.load("large"))?.records).not.toEqual([]);

  const opening = (await grove.start("b", [], { limits, storage })).open("large", notes);
  expect(await turnsOf(opening)).toBeGreaterThan(50);
  expect((await opening).value()).toEqual(replica.value());
});

test("a group that is deleted while it is decoded stays deleted", async () => {
  await using grove = new Grove();
  const storage = lasting();
  await filled(await grove.start("a", [], { limits, storage }));
  await grove.stop("a");
  const node = await grove.start("a", [], { limits, storage });
  const opening = node.open("large", notes).catch((error: unknown) => error);
  await turnsOf(opening, (turn) => turn === 10 && node.delete("large"));
  expect(await opening).toMatchObject({ code: "GROUP_DELETED" });
  expect((await node.open("large", notes, { recreate: true })).value()).toEqual({});
});

test("a state that is longer than the queue reaches a peer with writes of its own, once", async () => {
  await using grove = new Grove();
  const options = { limits: { ...limits, stepBytesMax: 20_000, queueBytesMax: 100_000 } };
  const here = await filled(await grove.start("a", [], options), "x".repeat(2500));
  const b = await grove.start("b", [], options);
  const there = await b.open("large", notes);
  there.mutate((map) => map.set("own", "b"));
  await b.connect("memory:/a");
  await grove.converged(60_000);
  expect(there.read((map) => map.size)).toBe(KEYS + 1);
  expect(there.value()).toEqual(here.value());
  expect(there.status.bytesIn).toBeLessThan(1.1 * 2500 * KEYS);
});

test("requests that are repeated while a state is encoded do not bring it again", async () => {
  await using grove = new Grove();
  const { key, type, epoch } = (await filled(await grove.start("a", [], { limits }))).status;
  const ghost = new Ghost(grove, "ghost");
  await ghost.haunt("a");
  const request = { kind: "vector", group: { key, type, epoch }, intent: "ask", vector: new VersionVector() } as const;
  ghost.say(request, request);
  await expect.poll(() => ghost.heard("vector").filter(({ intent }) => intent === "answer")).toHaveLength(2);
  expect(ghost.heard("state")).toHaveLength(1);
  // As if that one was lost. The hello answers the fence behind it.
  ghost.say({ kind: "hello", protocol: 1, heard: true, domains: undefined }, request);
  await expect.poll(() => ghost.heard("state")).toHaveLength(2);
  await ghost.leave();
});

test("a peer is sent no more than it takes, and stays linked", async () => {
  await using grove = new Grove();
  await filled(await grove.start("a", [], { limits: { tailBytesMax: 1000 } }), "x".repeat(200));
  await grove.start("b", ["a"], { limits: { messageBytesMax: 300_000 } });
  await expect.poll(() => grove.notices[0]?.message).toContain("above 300000 (messageBytesMax, here or at b)");
  expect(grove.notices.map(({ code }) => code)).not.toContain("MALFORMED_FRAME");
  expect(assumedMessageBytesMax(DEFAULT_LIMITS)).toBe(64 * 1024 * 1024);
});

test("a write during the encoding of a snapshot has its receipt in its own commit", async () => {
  await using grove = new Grove();
  const storage = lasting();
  const commit = vi.fn<GroupStorage["commit"]>((...given) => storage.commit(...given));
  const node = await grove.start("a", [], { limits, storage: altered(storage, { commit }) });
  const replica = await filled(node);
  commit.mockClear();
  await turnsOf(node.snapshot(), (turn) => {
    if (turn !== 10) return;
    replica.mutate((map) => map.set("late", "write"));
    new NodeInternals(node).receipts.keep("large", "key", "answer");
  });
  await node.sync();
  const withReceipt = commit.mock.calls.filter(([{ receipts = [] }]) => receipts.length > 0);
  expect(withReceipt.map(([{ records }]) => records?.length)).toEqual([1]);
});

test("a snapshot goes on in a hidden page, whose timers hardly run", async () => {
  await using grove = new Grove();
  const node = await grove.start("a", [], { limits, storage: lasting() });
  await filled(node);
  const timer = vi.fn<typeof setTimeout>(setTimeout);
  vi.stubGlobal("setImmediate", undefined).stubGlobal("setTimeout", timer);
  onTestFinished(() => void vi.unstubAllGlobals());
  await node.snapshot();
  vi.unstubAllGlobals();
  expect(timer.mock.calls.filter(([, delayMs]) => delayMs === undefined)).toHaveLength(0);
});

test("a short state that builds on one that is still being decoded is joined after it", async () => {
  await using grove = new Grove();
  const options = { limits: { ...limits, stepBytesMax: 60_000 } };
  const replica = await filled(await grove.start("a", [], options), "x".repeat(70));
  const { key, type, epoch } = replica.status;
  const [reader, sender] = [new Ghost(grove, "reader"), new Ghost(grove, "sender")];
  await reader.haunt("a");
  for (const count of [1, 2]) {
    for (const letter of "yz") await replica.mutate((map) => map.set(letter + count, letter.repeat(2000)));
    const vector = reader.heard("state")[0]?.vector ?? new VersionVector();
    reader.say({ kind: "vector", group: { key, type, epoch }, intent: "ask", vector });
    await expect.poll(() => reader.heard("state")).toHaveLength(count);
  }
  const there = await (await grove.start("b", [], options)).open("large", notes);
  await sender.haunt("b");
  sender.say(...reader.heard("state"));
  await expect.poll(() => there.read((map) => map.size)).toBeGreaterThan(0);
  expect(grove.notices.map(({ code }) => code)).not.toContain("MALFORMED_FRAME");
  expect(there.value()).toEqual(replica.value());
  await Promise.all([reader.leave(), sender.leave()]);
});
