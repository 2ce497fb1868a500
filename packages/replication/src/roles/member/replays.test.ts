import { gCounter } from "@coppice/crdt";
import { createGroupStore } from "@coppice/storage";
import { nextTurn } from "@coppice/storage/basics";
import { SimulatedDisk } from "@coppice/storage/testing";
import { expect, test, vi } from "vitest";
import { Grove } from "../../node/nodes.test-support.ts";
import type { GroupStatus } from "../../node/replica/group-status.ts";

const GROUPS = 100;

/** A disk with journals whose ends were never recorded. */
async function crashedDisk(grove: Grove) {
  const disk = new SimulatedDisk();
  const storage = createGroupStore(disk.backend());
  const node = await grove.start("filler", [], { storage });
  for (let index = 0; index < GROUPS; index++)
    await (await node.open(["c", index], gCounter)).mutate((c) => c.increment(7));
  vi.spyOn(storage, "commit").mockResolvedValue();
  await grove.stop("filler");
  return disk;
}

test("replays wait for the start, but a caller does not wait for them", async () => {
  await using grove = new Grove();
  let started = (): void => {};
  const replaysAfter = new Promise<void>((resolve) => (started = resolve));
  const node = await grove.start("a", [], { storage: (await crashedDisk(grove)).backend(), replaysAfter });
  const loaded = () => [...node.groups()].filter(({ phase }) => phase !== "loading");
  expect((await node.open(["c", 50], gCounter)).value()).toBe(7);
  expect(loaded()).toHaveLength(1);
  started();
  await expect.poll(() => loaded().filter(({ events }) => events === 1)).toHaveLength(GROUPS);
});

test("a member that closes before its replays loses nothing, and a peer gets every group", async () => {
  await using grove = new Grove();
  const disk = await crashedDisk(grove);
  await grove.start("a", [], { storage: disk.backend(), replaysAfter: new Promise(() => {}) });
  await grove.stop("a");
  await grove.start("a", [], { storage: disk.backend(), replaysAfter: Promise.resolve() });
  const peer = await grove.start("b", ["a"]);
  await peer.caughtUp();
  expect([...peer.groups()].filter(({ events }) => events === 1)).toHaveLength(GROUPS);
});

/** A program's member, with most of its replays still ahead. */
async function restarted(grove: Grove, disk: SimulatedDisk) {
  return await grove.start("a", [], { storage: disk.backend() });
}

const finalIn = (groups: Iterable<GroupStatus>): GroupStatus[] => [...groups].filter(({ events }) => events === 1);

test("a program reads before the replays, and each group is loading until its figures are final", async () => {
  await using grove = new Grove();
  const storage = createGroupStore((await crashedDisk(grove)).backend());
  const load = vi.spyOn(storage, "load");
  const node = await grove.start("a", [], { storage });
  expect(load).not.toHaveBeenCalled();
  expect((await node.open(["c", 99], gCounter)).value()).toBe(7);
  const loading = () => [...node.groups()].filter(({ phase }) => phase === "loading").length;
  expect(loading()).toBeGreaterThan(0);
  for (let turns = 0; turns < 100 * GROUPS && loading() > 0; turns++) {
    expect(finalIn(node.groups())).toHaveLength(GROUPS - loading());
    await nextTurn();
  }
  expect(finalIn(node.groups())).toHaveLength(GROUPS);
});

test("a program's calls are right before the replays", { tags: "deep" }, async () => {
  await using grove = new Grove();
  const node = await restarted(grove, await crashedDisk(grove));
  const [listed, report] = await Promise.all([node.listGroups(), node.recover(), node.sync(), node.caughtUp()]);
  expect(listed).toHaveLength(GROUPS);
  expect(report).toMatchObject({ groups: GROUPS, events: GROUPS, failed: [] });
});

test("a program that writes, deletes and closes before the replays loses nothing", async () => {
  await using grove = new Grove();
  const disk = await crashedDisk(grove);
  const node = await restarted(grove, disk);
  await (await node.open(["c", 99], gCounter)).mutate((counter) => counter.increment());
  await node.delete(["c", 98]);
  await node.snapshot();
  await grove.stop("a");
  await restarted(grove, disk);
  const peer = await grove.start("b", ["a"]);
  await peer.caughtUp();
  expect(finalIn(peer.groups())).toHaveLength(GROUPS - 2);
  expect((await peer.open(["c", 99], gCounter)).value()).toBe(8);
  expect(peer.group(["c", 98])?.phase).toBe("deleted");
});
