import { gCounter } from "@coppice/crdt";
import { createGroupStore } from "@coppice/storage";
import { SimulatedDisk } from "@coppice/storage/testing";
import { expect, test, vi } from "vitest";
import { Grove } from "../node/nodes.test-support.ts";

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
  const loaded = () => [...node.groups()].filter(({ phase }) => phase !== "stored");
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
