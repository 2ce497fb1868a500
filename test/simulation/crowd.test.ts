import { gCounter } from "@coppice/crdt";
import { describe, expect, test } from "vitest";
import { HAS_VARIATIONS } from "../support/depth.ts";
import { Crowd, type Member } from "./crowd.ts";

/** Gossip takes a few hops of at most 5 ms; a repair waits for a heartbeat or a comparison. */
const GOSSIP_MS = 100;

/** A ring in which each other pair is linked with the given probability. The counter is 1 everywhere. */
async function mesh(seed: number, count: number, density: number): Promise<Crowd> {
  const crowd = new Crowd(seed, { peerExchange: false });
  const { members, random } = crowd;
  for (let index = 0; index < count; index++) {
    const member = await crowd.add({});
    for (const [place, other] of members.slice(0, -1).entries()) {
      const isInRing = place === index - 1 || (place === 0 && index === count - 1);
      if (random.chance(density) || isInRing) crowd.link(member, other);
    }
  }
  return settle(crowd);
}

function settle(crowd: Crowd): Crowd {
  crowd.run(2000);
  crowd.increment(crowd.random.pick(crowd.members));
  crowd.run(1000);
  return crowd;
}

/** Writes at each member in turn, checks that gossip alone delivers each write, and returns the most frames of one. */
function writeAt(crowd: Crowd, writers: readonly Member[], value: number): number {
  const frames = writers.map((writer, index) => {
    const pushes = crowd.pushesOf(() => crowd.increment(writer));
    expect(crowd.allHave(value + index + 1)).toBe(true);
    return pushes;
  });
  return Math.max(...frames);
}

function byLinks({ members }: Crowd): Member[] {
  return members.toSorted((a, b) => b.core.peers.size - a.core.peers.size || (a.name < b.name ? -1 : 1));
}

describe("a mesh that is not full", () => {
  test(
    "carries a write, presence and a broadcast in under three frames for each member",
    { tags: "deep" },
    async () => {
      const crowd = await mesh(1, 20, 0.75);
      const { members } = crowd;
      const [sender] = byLinks(crowd).slice(-1) as [Member];
      expect(writeAt(crowd, members.slice(0, 5), 1)).toBeLessThan(3 * 20);
      expect(crowd.pushesOf(() => sender.core.presence.set(sender.group, Uint8Array.of(1)))).toBeLessThan(3 * 20);
      expect(members.filter(({ core, group }) => !core.presence.states(group).has(sender.name))).toEqual([]);
      expect(crowd.pushesOf(() => sender.core.broadcasts.send(sender.group, Uint8Array.of(1)))).toBeLessThan(3 * 20);
      expect(members.map(({ broadcasts }) => broadcasts)).toEqual(members.map((member) => Number(member !== sender)));
      expect(crowd.idleBytesPerSecond(10)).toBeLessThan(400);
    },
  );

  test("carries presence of a group without events through the members that have it open", async () => {
    const crowd = await mesh(2, 16, 0.75);
    const users = byLinks(crowd).slice(4);
    const groups = users.map(({ core }) => core.open(["crowd", "empty"], gCounter, false));
    users.forEach(({ core }, index) => core.presence.set(groups[index] ?? fail(), Uint8Array.of(1)));
    crowd.run(GOSSIP_MS);
    expect(users.map(({ core }, index) => core.presence.states(groups[index] ?? fail()).size)).toEqual(
      users.map(() => 12),
    );
  });

  test("delivers by gossip alone in meshes of any density", { tags: "deep" }, async () => {
    for (let seed = 1; seed <= 3; seed++) {
      const crowd = await mesh(seed, 24, 0.15 + 0.25 * seed);
      writeAt(crowd, crowd.members, 1);
    }
  });

  test(
    "delivers by gossip alone right after the best linked member has failed silently",
    { tags: "deep" },
    async () => {
      const crowd = await mesh(3, 24, 0.7);
      crowd.crash(byLinks(crowd)[0] ?? fail(), true);
      writeAt(crowd, crowd.members, 1);
    },
  );

  test("has a write acknowledged by all peers of the writer in one round trip", { tags: "deep" }, async () => {
    const crowd = await mesh(4, 24, 0.7);
    const writer = crowd.random.pick(crowd.members);
    let isDone = false;
    crowd.increment(writer);
    const level = { replicas: writer.core.peers.size, durable: false, among: undefined };
    writer.core.expectAcks(writer.group, level, () => (isDone = true));
    expect(crowd.runUntil(() => isDone, 15)).toBeLessThan(Infinity);
  });

  test.each([1, 2])(
    "converges after loss, a partition and churn, and relays little again (seed %i)",
    { tags: "deep" },
    async (seed) => {
      const crowd = await mesh(seed, 24, 0.75);
      const { members, network, random } = crowd;
      const writers = members.slice(0, 12);
      network.setFaults({ loss: 0.2, duplication: 0.1, reordering: 0.2 });
      for (const a of members.slice(0, 6)) for (const b of members.slice(6)) network.partition(a.name, b.name);
      for (let round = 0; round < 20; round++) {
        crowd.increment(random.pick(writers));
        if (round % 5 === 0) {
          crowd.crash(random.pick(members.slice(12)), random.chance(0.5));
          const member = await crowd.add();
          for (const other of members.slice(0, -1)) if (random.chance(0.75)) crowd.link(member, other);
        }
        crowd.run(400);
      }
      network.setFaults({ loss: 0, duplication: 0, reordering: 0 });
      network.heal();
      expect(crowd.runUntil(() => crowd.allHave(21), 10_000)).toBeLessThan(Infinity);
      crowd.run(10_000);
      expect(writeAt(crowd, writers, 21)).toBeLessThan(4 * 24);
    },
  );
});

test("a member requests the names of a peer's links again when their change was lost", async () => {
  const crowd = await mesh(1, 2, 1);
  const [a, b] = crowd.members as [Member, Member];
  crowd.network.setFaults({ loss: 1 }, a.name, b.name);
  const c = await crowd.add();
  crowd.link(c, a);
  crowd.run(1500);
  const known = (): string[] => {
    const { core } = b;
    return [...(core.members?.neighbours.linksOf(core.peers.get(a.name) ?? fail(), crowd.now) ?? [])];
  };
  expect(known()).not.toContain(c.name);
  crowd.network.setFaults({ loss: 0 }, a.name, b.name);
  crowd.run(2500);
  expect(known()).toEqual([b.name, c.name]);
});

test(
  "100 members take at most 300 frames for a write, and each sends under 1 kB/s when idle",
  { skip: !HAS_VARIATIONS },
  async () => {
    const crowd = new Crowd(1);
    await crowd.grow(100);
    settle(crowd);
    expect(
      writeAt(
        crowd,
        crowd.members.filter((_, index) => index % 11 === 0),
        1,
      ),
    ).toBeLessThanOrEqual(300);
    expect(crowd.idleBytesPerSecond(10)).toBeLessThan(1000);
  },
);

function fail(): never {
  throw new Error("missing");
}
