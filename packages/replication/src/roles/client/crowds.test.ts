// @module-tag deep
import { lwwMap } from "@coppice/crdt";
import { afterEach, expect, test, vi } from "vitest";
import { Application } from "./clients.test-support.ts";

const NO_RETRIES = { heartbeatMs: 3_600_000, syncIntervalMs: 3_600_000 };
const ROOM = ["room"];
const type = lwwMap();

afterEach(() => void vi.useRealTimers());

/** Lets so much time pass, and everything happen that needs none. */
async function pass(ms: number): Promise<void> {
  for (const step of [0, ms, 0]) {
    await vi.advanceTimersByTimeAsync(step);
    for (let turn = 0; turn < 20; turn++) await new Promise(setImmediate);
  }
}

/** A server and so many users in one group. Timeouts are virtual from then on. */
async function meet(count: number) {
  const app = new Application();
  const clients = app.network.transport("server-clients");
  const server = await app.start("server", [], { ...NO_RETRIES, types: [type], clients, access: app.access });
  const join = async (user: string) => {
    app.grant(user, ROOM, "write");
    const replica = await (await app.client(user, NO_RETRIES)).open(ROOM, type);
    await replica.synced();
    return replica;
  };
  const [ann, bob] = [await join("ann"), await join("bob")];
  await Promise.all(Array.from({ length: count - 2 }, (_, index) => join(`user${index}`)));
  const heard: number[] = [];
  bob.onBroadcast(([number = 0]) => heard.push(number));
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  await pass(0);
  const send = vi.spyOn(clients, "send");
  return {
    app,
    server,
    ann,
    bob,
    heard,
    distinctFrames: () => new Set(send.mock.calls.map(([, frame]) => frame)).size,
    framesToBob: () => send.mock.calls.filter(([link]) => link.peer === "bob").length,
    async [Symbol.asyncDispose]() {
      vi.useRealTimers();
      await app[Symbol.asyncDispose]();
    },
  };
}

test("in a small group no broadcast waits", async () => {
  await using room = await meet(20);
  room.ann.broadcast(Uint8Array.of(1));
  await pass(0);
  expect(room.heard).toEqual([1]);
});

test("in a crowd, broadcasts and presence share a frame, and keep their order", async () => {
  await using room = await meet(21);
  for (const number of [1, 2, 3]) {
    room.ann.broadcast(Uint8Array.of(number));
    room.ann.presence.set(number);
    await pass(0);
  }
  await pass(10);
  expect([room.heard, [...room.bob.presence.states().values()], room.framesToBob()]).toEqual([[1, 2, 3], [3], 1]);
  expect(room.distinctFrames()).toBe(1);
});

test("a write does not wait, and takes along what does", async () => {
  await using room = await meet(21);
  room.ann.broadcast(Uint8Array.of(1));
  await pass(0);
  void room.ann.mutate((map) => map.set("k", 1));
  for (let step = 0; step < 4; step++) await pass(1);
  expect([room.heard, room.bob.value()]).toEqual([[1], { k: 1 }]);
  await pass(1000);
  expect(room.framesToBob()).toBe(1);
});

test("a cursor shares the frame of the write that it follows", async () => {
  await using room = await meet(2);
  await room.ann.mutate((map) => map.set("k", 0));
  await pass(100);
  const before = room.framesToBob();
  void room.ann.mutate((map) => map.set("k", 1));
  room.ann.presence.set(1);
  room.ann.broadcast(Uint8Array.of(1));
  for (let step = 0; step < 4; step++) await pass(1);
  expect([room.heard, room.bob.value(), room.framesToBob() - before]).toEqual([[1], { k: 1 }, 1]);
});

test("what waits for a client is not sent because of its own presence", async () => {
  await using room = await meet(21);
  room.ann.broadcast(Uint8Array.of(1));
  await pass(0);
  room.bob.presence.set("here");
  await pass(0);
  room.ann.broadcast(Uint8Array.of(2));
  await pass(0);
  await pass(10);
  expect([room.heard, room.framesToBob()]).toEqual([[1, 2], 1]);
});

test("large broadcasts do not gather", async () => {
  await using room = await meet(21);
  room.ann.broadcast(new Uint8Array(20_000).fill(1));
  await pass(0);
  expect(room.heard).toEqual([1]);
});

test("a user who loses access does not get what has waited", async () => {
  await using room = await meet(21);
  let decide: (value?: unknown) => void;
  room.app.beforeDecision = () => new Promise((resolve) => (decide = resolve));
  room.app.grant("bob", ROOM, "none", room.server);
  await pass(0);
  room.ann.broadcast(Uint8Array.of(1));
  await pass(0).then(() => decide());
  await pass(1000);
  expect(room.heard).toEqual([]);
});

test("a server that closes sends what has waited", async () => {
  await using room = await meet(21);
  room.ann.broadcast(Uint8Array.of(1));
  await pass(0);
  await room.server.close();
  await pass(0);
  expect(room.heard).toEqual([1]);
});
