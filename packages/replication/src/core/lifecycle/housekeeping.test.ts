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
