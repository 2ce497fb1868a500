import { Random } from "@coppice/crdt/testing";
import { expect, test, vi } from "vitest";
import { SimulatedDisk } from "../testing/index.ts";
import { createGroupStore } from "./group-store.ts";

const DAY_MS = 86_400_000;
const SEED = Number(process.env["SEED"] ?? 1);

test("a receipt of the last day is found through restarts, other processes, failed scans and steps of the clock", async () => {
  const random = new Random(SEED);
  let now = 100 * DAY_MS;
  const disk = new SimulatedDisk();
  const store = createGroupStore(disk.backend(), { now: () => now });
  const stored = new Map<string, number>();
  const keep = async (into: typeof store, name: string) => {
    await into.commit({ receipts: [{ id: "g", name, body: Uint8Array.of(1) }] });
    stored.set(name, now);
  };
  await store.open();
  for (let step = 0; step < 400; step++) {
    const [action, name] = [random.below(10), `name${random.below(60)}`];
    if (action < 3) await keep(store, name);
    else if (action === 3) now += random.pick([-0.1, 0.1, 0.4]) * DAY_MS;
    else if (action === 4) {
      await store.close();
      await using other = createGroupStore(disk.backend(), { now: () => now });
      await other.open();
      await keep(other, name);
      await other.close();
      await store.open();
      disk.faults.fail = random.chance(0.3) ? () => new Error("EIO") : undefined;
      await store.readReceipt?.("g", name).catch(() => {});
      disk.faults.fail = undefined;
    }
    const ageMs = now - (stored.get(name) ?? -Infinity);
    const isFound = (await store.readReceipt?.("g", name)) !== undefined;
    expect(ageMs === Infinity ? !isFound : isFound || Math.abs(ageMs) > DAY_MS / 2, `step ${step}`).toBe(true);
  }
  await store.close();
});

test("a new name needs no read once the stored ones are known", async () => {
  const backend = new SimulatedDisk().backend();
  await using store = createGroupStore(backend);
  await store.open();
  const reads = vi.spyOn(backend, "getMany");
  const readsOfNewName = async () => (
    reads.mockClear(),
    await store.readReceipt?.("g", "new"),
    reads.mock.calls.length
  );
  expect(await readsOfNewName()).toBe(1);
  await expect.poll(readsOfNewName).toBe(0);
});
