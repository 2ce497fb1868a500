import { expect, it } from "vitest";
import { SweepPace } from "./sweep-pace.ts";

it.for([
  { groups: 1000, pauseMs: 0, sweeps: 100 },
  { groups: 1000, pauseMs: 1000, sweeps: 10 },
  { groups: 100_000, pauseMs: 1000, sweeps: 2 },
])("$groups groups with a pause of $pauseMs ms are swept $sweeps times in 10 s", ({ groups, pauseMs, sweeps }) => {
  const pace = new SweepPace();
  const ticks = Array.from({ length: 100 }, (_, tick) => 100 * tick);
  expect(ticks.filter((now) => pace.takes(now, groups, pauseMs))).toHaveLength(sweeps);
});
