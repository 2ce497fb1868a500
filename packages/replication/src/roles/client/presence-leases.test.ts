// Presence on the links of clients, with the default intervals on a virtual clock.
import { gCounter } from "@coppice/crdt";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { type Node, servicesOf } from "../member/node.ts";
import { hiddenPresence } from "../../node/hidden-presence.ts";
import type { NodeOptions } from "../../node/node-options.ts";
import { clientsOf } from "../../clients/serving/protocol.ts";
import { Application } from "./clients.test-support.ts";

const ROOM = ["room"];
const USUAL = { heartbeatMs: 1000, syncIntervalMs: 3_600_000 };
const driverOf = (node: Node) => servicesOf(node).role.driver;

beforeEach(() => void vi.useFakeTimers({ toFake: ["setInterval", "clearInterval", "Date"] }));
afterEach(() => void vi.useRealTimers());

async function pass(seconds: number): Promise<void> {
  for (let step = 0; step < 2 * seconds; step++) {
    vi.advanceTimersByTime(500);
    for (let hop = 0; hop < 10; hop++) await new Promise(setImmediate);
  }
}

async function enter(node: Node) {
  const replica = await node.open(ROOM, gCounter);
  replica.presence.set(node.id);
  return { node, replica, sees: () => [...replica.presence.states().values()].map(String).sort() };
}

/** Ann and Bob are clients of a server, which has a member as its peer. */
async function meet(options: NodeOptions = {}) {
  const app = new Application({ halfOpenMs: 3_600_000 });
  const clients = app.network.transport("server-clients");
  const server = await app.start("server", [], { ...USUAL, clients, access: app.access, ...options });
  const member = await enter(await app.start("member", ["server"], USUAL));
  for (const user of ["ann", "bob"]) app.grant(user, ROOM, "write");
  const [ann, bob] = [await enter(await app.client("ann", USUAL)), await enter(await app.client("bob", USUAL))];
  await pass(31);
  const send = vi.spyOn(clients, "send");
  const framesToBob = () => send.mock.calls.filter(([link]) => link.peer === "bob").length;
  return { app, server, member, ann, bob, framesToBob, [Symbol.asyncDispose]: () => app[Symbol.asyncDispose]() };
}

test(
  "idle editors cost only heartbeats, and stay visible even if their timers stand still",
  { tags: "deep" },
  async () => {
    await using room = await meet();
    const [changed, heard] = [vi.fn<() => void>(), vi.fn<() => void>()];
    for (const { replica } of [room.bob, room.member]) replica.presence.subscribe(changed);
    room.bob.replica.onBroadcast(heard);
    hiddenPresence(room.ann.replica).routinely(() => room.ann.replica.broadcast(Uint8Array.of(1)));
    driverOf(room.ann.node).stopClock();
    await pass(90);
    expect([room.framesToBob(), changed.mock.calls.length, heard.mock.calls.length]).toEqual([6, 0, 1]);
    for (const { sees } of [room.bob, room.member]) expect(sees()).toEqual(["ann", "bob", "member"]);
  },
);

test("a busy crowd gets all states only once in 15 seconds", { tags: "deep" }, async () => {
  await using room = await meet();
  for (let user = 0; user < 50; user++) room.member.replica.presence.set("x".repeat(1000), { user: `${user}` });
  await pass(1);
  const bytesToBob = () => clientsOf(driverOf(room.server).core)?.linked.get("bob")?.counts.bytesOut ?? 0;
  const before = bytesToBob();
  for (let second = 0; second < 60; second++) {
    await room.ann.replica.mutate((counter) => counter.increment(1));
    await pass(1);
  }
  expect([Math.floor((bytesToBob() - before) / 50_000), room.bob.sees().length]).toEqual([4, 53]);
});

test.each([
  ["ann", "server-clients", ["bob", "member"], ["bob", "member"]],
  ["bob", "server-clients", ["bob"], ["ann", "member"]],
  ["member", "server", ["ann", "bob"], ["member"]],
])("states go within 30 seconds when the link of %s falls silent", async (from, to, atBob, atMember) => {
  await using room = await meet();
  for (const { replica, node } of [room.ann, room.bob]) replica.presence.set(node.id);
  await pass(0.5);
  room.app.network.partition(from, to);
  await pass(29);
  expect([room.bob.sees(), room.member.sees()]).toEqual([atBob, atMember]);
});

test("states and removals that a full queue drops are sent again", async () => {
  await using room = await meet({ limits: { clientQueueBytesMax: 64 * 1024 } });
  const { presence } = await room.server.open(ROOM, gCounter);
  presence.set("gone");
  await pass(1);
  for (let user = 0; user < 400; user++) presence.set("x".repeat(user < 50 ? 4000 : 1), { user: `${user}` });
  presence.clear();
  await pass(6);
  expect(room.bob.sees()).toHaveLength(403);
});

test("a state above the rate limit is sent again", async () => {
  await using room = await meet();
  for (let move = 100; move < 200; move++) room.ann.replica.presence.set(`${move}`.repeat(1300));
  await pass(7);
  expect(room.bob.sees()[0]?.slice(0, 3)).toBe("199");
});

test(
  "a wave of visitors leaves room for those who stay, and the limit raises one notice",
  { tags: "deep" },
  async () => {
    await using room = await meet();
    const { presence } = room.member.replica;
    for (let user = 0; user < 5000; user++) {
      presence.set(1, { user: `visitor ${user}` });
      presence.clear({ user: `visitor ${user}` });
    }
    for (let user = 0; user < 50; user++) presence.set(1, { user: `${user}` });
    await pass(2);
    expect([room.bob.sees().length, room.app.codes()]).toEqual([53, []]);
    for (let user = 0; user < 600; user++) presence.set(1, { user: `visitor ${user}` });
    await pass(6);
    expect([room.bob.sees().length, room.app.codes()]).toEqual([512, ["LIMIT_EXCEEDED"]]);
  },
);
