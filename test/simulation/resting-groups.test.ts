// Members join or lose their disks while groups are not loaded, so that sources send stored snapshots without decoding them.
// The ordinary runs are too short and too busy for that.
import { Core } from "@coppice/replication/testing";
import { expect, onTestFinished, test, vi } from "vitest";
import { firstSeed } from "../../scripts/seeds.mjs";
import { type FaultKind, type Plan, drawPlan } from "./plan.ts";
import { World } from "./world.ts";

const SEEDS = Number(process.env["SEEDS"] ?? 20);
const STRETCH = 6;
const KINDS: FaultKind[] = ["wipe", "wipe", "join", "slow-disk", "delete", "snapshot", "restart", "rot", "read-error"];

function restfulPlan(seed: number): Plan {
  const fixed = { idleGraceMs: 20, watches: false, sessions: 0 };
  const plan = drawPlan(seed, { size: "large", kinds: KINDS, fixed, hasLongJournal: false, hasLargeState: false });
  const faults = plan.faults.map((fault) => ({ ...fault, atMs: fault.atMs * STRETCH }));
  return { ...plan, faults, chaosMs: plan.chaosMs * STRETCH, writeEveryMs: 3000 };
}

test("no seed violates an oracle while sources send stored snapshots", { tags: "deep" }, async () => {
  let passed = 0;
  const { loaded } = Core.prototype;
  const spy = vi.spyOn(Core.prototype, "loaded").mockImplementation(function (this: Core, group, stored) {
    const wasLoading = group.phase === "loading";
    loaded.call(this, group, stored);
    if (wasLoading && group.phase === "stored" && group.failure === undefined) passed++;
  });
  onTestFinished(() => spy.mockRestore());
  // Seed 2 passes snapshots, whatever the others do.
  for (const seed of [2, ...Array.from({ length: SEEDS }, (_, index) => 8_000_000 + firstSeed() + index)])
    expect((await new World(restfulPlan(seed)).run()).violation, `seed ${seed}`).toBeUndefined();
  expect(passed).toBeGreaterThan(0);
});
