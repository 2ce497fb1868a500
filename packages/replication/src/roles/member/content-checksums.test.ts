import { gCounter, lwwMap } from "@coppice/crdt";
import { type ScannedSnapshot, createGroupStore } from "@coppice/storage";
import { SimulatedDisk } from "@coppice/storage/testing";
import { expect, it } from "vitest";
import { NodeInternals } from "./node-internals.ts";
import type { Node } from "./node.ts";
import { Ghost, Grove } from "../../node/nodes.test-support.ts";

const GROUPS = 100;

function compare(node: Node, timeoutMs = 60_000): ReturnType<NodeInternals["compareContents"]> {
  return new NodeInternals(node).compareContents({
    timeoutMs,
    signal: new AbortController().signal,
    onProgress: () => {},
  });
}

async function fill(node: Node, domain: string): Promise<void> {
  const replicas = await Promise.all(
    Array.from({ length: GROUPS }, (_, index) => node.open([domain, index], gCounter)),
  );
  for (const [index, replica] of replicas.entries()) replica.mutate((counter) => counter.increment(index + 1));
}

it("finds groups equal that are in memory here and stored there, and loads none", { tags: "deep" }, async () => {
  await using grove = new Grove();
  const storage = new SimulatedDisk().backend();
  const a = await grove.start("a");
  await fill(a, "g");
  await a.delete(["g", 0]);
  // Compressed, and apart from its record.
  (await a.open("large", lwwMap())).mutate((map) => {
    for (let index = 0; index < 3000; index++) map.set(`key ${index}`, Math.sqrt(index));
  });
  await grove.start("b", ["a"], { storage });
  await grove.converged();
  await grove.stop("b");
  const b = await grove.start("b", ["a"], { storage });
  await grove.repaired();
  for (const node of [a, b]) expect(await compare(node)).toEqual({ equal: GROUPS, undecided: [] });
  expect([...b.groups()].filter(({ phase }) => phase !== "stored")).toEqual([]);
});

it("does not take a snapshot for the content of a group that has moved on", async () => {
  await using grove = new Grove();
  const storage = createGroupStore(new SimulatedDisk().backend());
  await fill(await grove.start("a", [], { storage }), "g");
  await grove.stop("a");
  const second = await grove.start("a", [], { storage });
  const pages: (readonly ScannedSnapshot[])[] = [];
  for await (const page of storage.scanSnapshots?.() ?? []) pages.push(page);
  (await second.open(["g", 7], gCounter)).mutate((counter) => counter.increment(1));
  await grove.stop("a");
  storage.scanSnapshots = async function* () {
    yield* pages;
  };
  expect(await compare(await grove.start("a", [], { storage }))).toEqual({ equal: GROUPS - 1, undecided: [["g", 7]] });
});

it("never takes another content of the same events for equal", async () => {
  await using grove = new Grove();
  const faulty = Object.create(gCounter, {
    canonical: {
      value: (...[state, writer]: Parameters<typeof gCounter.canonical>) => {
        if (gCounter.value(state) !== 8) gCounter.canonical(state, writer);
      },
    },
  }) as typeof gCounter;
  const a = await grove.start("a");
  await fill(a, "g");
  await grove.start("b", ["a"]);
  await grove.start("c", ["a"], { types: [faulty] });
  await grove.converged();
  const { equal, undecided } = await compare(a);
  expect(undecided).toContainEqual(["g", 7]);
  expect(undecided.length).toBeLessThan(6);
  expect(equal + undecided.length).toBe(GROUPS);
  expect((await a.verify(["g", 7])).divergent).toEqual(["c"]);
});

it("compares only what both replicate, and decides nothing for a peer that does not answer", async () => {
  await using grove = new Grove();
  const a = await grove.start("a");
  for (const domain of ["g", "h"]) await fill(a, domain);
  const b = await grove.start("b", ["a"], { domains: ["g"] });
  await expect.poll(() => compare(b)).toEqual({ equal: GROUPS, undecided: [] });
  expect(await compare(a)).toEqual({ equal: 2 * GROUPS, undecided: [] });
  const ghost = new Ghost(grove, "ghost");
  await ghost.haunt("a");
  await expect.poll(() => a.members(["g", 1])).toContain("ghost");
  expect(await compare(a, 50)).toMatchObject({ equal: 0 });
  await ghost.leave();
});
