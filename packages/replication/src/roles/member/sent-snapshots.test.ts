// The source of a first copy sends stored snapshots without decoding them.
import { Random } from "@coppice/crdt/testing";
import { createGroupStore } from "@coppice/storage";
import { SimulatedDisk } from "@coppice/storage/testing";
import { expect, test } from "vitest";
import { seeds } from "../../../../../scripts/seeds.mjs";
import { Grove, notes } from "../../node/nodes.test-support.ts";
import { roleOf } from "../../node/base-node.ts";
import type { Node } from "./node.ts";

const COUNT = 12;

async function put(node: Node, index: number, key: string, value: string): Promise<void> {
  using map = await node.open(["g", index], notes, { recreate: true });
  await map.mutate((it) => it.set(key, value));
}

async function valueOf(node: Node, index: number): Promise<unknown> {
  if (node.group(["g", index])?.phase === "deleted") return "deleted";
  using map = await node.open(["g", index], notes);
  return map.value();
}

/** A member of a cluster, restarted from snapshots. `duringRead` runs once a group was read, before the node gets the result. */
async function restartedSource(grove: Grove, texts: readonly string[], duringRead?: (index: number) => Promise<void>) {
  const disk = new SimulatedDisk();
  const writer = await grove.start("source", [], { storage: createGroupStore(disk.backend()) });
  for (const [index, text] of texts.entries()) await put(writer, index, "first", text);
  const former = await grove.start("former", ["source"]);
  await former.caughtUp();
  await former.leave();
  await writer.snapshot();
  await grove.stop("source");
  const storage = createGroupStore(disk.backend());
  const load = storage.load.bind(storage);
  storage.load = async (id, options) => {
    const stored = await load(id, options);
    await duringRead?.(Number(id[1]));
    return stored;
  };
  return await grove.start("source", [], { storage, redialKnownPeers: false });
}

test("the groups arrive, and the source decodes none", async () => {
  await using grove = new Grove();
  const texts = Array.from({ length: COUNT }, (_, index) => "text ".repeat(3 ** index % 100_000));
  const source = await restartedSource(grove, texts);
  const decoded: string[] = [];
  roleOf(source).driver.core.extensions.push({ loaded: ({ key }) => void decoded.push(key) });
  const copy = await grove.start("copy", ["source"]);
  await copy.caughtUp();
  expect(decoded).toEqual([]);
  for (const [index, first] of texts.entries()) expect(await valueOf(copy, index)).toEqual({ first });
});

test("a copy has not caught up while it decodes a large state in steps", async () => {
  await using grove = new Grove();
  const first = "text ".repeat(200_000);
  await restartedSource(grove, [first]);
  const copy = await grove.start("copy", ["source"], { limits: { stepBytesMax: 1024 } });
  await copy.caughtUp();
  expect(await valueOf(copy, 0)).toEqual({ first });
});

test("a group is decoded if something else waits for it during the read", async () => {
  await using grove = new Grove();
  const phases: string[] = [];
  const source: Node = await restartedSource(grove, ["text"], async () => {
    const { core } = roleOf(source).driver;
    for (const group of core.groups.values()) core.load(group, ({ phase }) => void phases.push(phase));
  });
  const copy = await grove.start("copy", ["source"]);
  await copy.caughtUp();
  expect([phases, await valueOf(copy, 0)]).toEqual([["active"], { first: "text" }]);
});

test.each(seeds(4))("writes and deletions during the read reach the copy, seed %i", { tags: "deep" }, async (seed) => {
  await using grove = new Grove();
  const random = new Random(seed);
  // Large random texts fill the queue, so that some snapshots wait for room.
  const textOf = (length: number) => Array.from({ length }, () => random.below(2 ** 30).toString(36)).join("");
  const texts = Array.from({ length: COUNT }, () => textOf(random.pick([1, 500, 100_000])));
  const expected: unknown[] = texts.map((first) => ({ first }));
  const changes = {
    async write(index: number) {
      await put(source, index, "second", "2");
      expected[index] = { first: texts[index], second: "2" };
    },
    async delete(index: number) {
      await source.delete(["g", index]);
      expected[index] = "deleted";
    },
    async recreate(index: number) {
      await source.delete(["g", index]);
      await put(source, index, "third", "3");
      expected[index] = { third: "3" };
    },
    read: async (index: number) => expect(await valueOf(source, index)).toEqual(expected[index]),
    nothing: async () => {},
  };
  const [untouched, calls] = [new Set(texts.keys()), [] as Promise<void>[]];
  const source = await restartedSource(grove, texts, async (read) => {
    // Another group may have been read already, and wait for room.
    const index = random.chance(0.7) ? read : random.below(COUNT);
    if (untouched.delete(index)) calls.push(random.pick(Object.values(changes))(index));
    if (random.chance(0.5)) await new Promise((resolve) => setImmediate(resolve));
  });
  const copy = await grove.start("copy", ["source"]);
  await copy.caughtUp();
  untouched.clear();
  await Promise.all(calls);
  const valuesOf = (node: Node) => Promise.all(texts.map((_, index) => valueOf(node, index).catch(() => "moving")));
  await expect.poll(() => valuesOf(copy)).toEqual(expected);
  expect(await valuesOf(source)).toEqual(expected);
});
