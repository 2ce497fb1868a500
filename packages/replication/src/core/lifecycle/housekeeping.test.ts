import { expect, it } from "vitest";
import { DEFAULT_LIMITS } from "../limits.ts";
import { Housekeeping, type HousekeepingEnvironment } from "./housekeeping.ts";

it.for([
  { groups: 10, sweeps: 100 },
  { groups: 1000, sweeps: 10 },
  { groups: 5000, sweeps: 10 },
])("in 10 seconds, $groups loaded groups are searched for due snapshots $sweeps times", ({ groups, sweeps }) => {
  let [now, looks] = [0, 0];
  const active = new Set(Array.from({ length: groups }, () => ({})));
  const housekeeping = new Housekeeping(
    { now: () => now, limits: DEFAULT_LIMITS, idleGraceMs: 0, snapshotIntervalMs: () => void looks++ },
    { table: { active } } as unknown as HousekeepingEnvironment,
  );
  for (; now < 10_000; now += 100) housekeeping.snapshotsDue();
  expect(looks).toBe(groups * sweeps);
});

/** Returns a function that adds new groups of peers, and then counts the loaded ones. */
function receiver(clock = { now: 0 }) {
  const [arrivals, loaded] = [new Set<object>(), new Set<object>()];
  const housekeeping = new Housekeeping(
    { now: () => clock.now, limits: DEFAULT_LIMITS, idleGraceMs: 60_000, snapshotIntervalMs: () => undefined },
    {
      table: { arrivals, unload: (group: object) => arrivals.delete(group) && loaded.delete(group) },
      pipeline: { holds: (group: object) => !("isUnstored" in group) },
      isBusy: () => false,
      counts: { unloads: 0 },
    } as unknown as HousekeepingEnvironment,
  );
  return (count: number, facts: object = {}): number => {
    for (let index = 0; index < count; index++) {
      const group = { bytes: 100, vector: { total: () => 2 }, engine: { unacknowledged: { isEmpty: true } }, ...facts };
      for (const set of [arrivals, loaded]) set.add(group);
    }
    housekeeping.unloadArrivals();
    return loaded.size;
  };
}

it("unloads new groups of peers during a flood, unless they are open or not stored yet", () => {
  const clock = { now: 0 };
  const loadedAfter = receiver(clock);
  loadedAfter(1, { handles: 1 });
  loadedAfter(1, { isUnstored: true });
  expect([loadedAfter(4000), loadedAfter(500), loadedAfter(500)]).toEqual([4002, 2, 2]);
  clock.now += 10_000;
  expect(loadedAfter(500)).toBe(502);
});

it("takes fewer large groups for a flood, but never a handful", () => {
  const loadedAfter = receiver();
  expect([loadedAfter(80, { bytes: 100_000 }), loadedAfter(10, { bytes: 100_000 })]).toEqual([80, 0]);
  expect(receiver()(30, { bytes: 10_000_000 })).toBe(30);
  expect(receiver()(2000, { bytes: 20_000, vector: { total: () => 1 } })).toBe(2000);
  expect(receiver()(100, { bytes: 100_000, vector: { total: () => 1 } })).toBe(0);
});
