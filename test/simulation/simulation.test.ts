import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { describe, expect, test } from "vitest";
import { firstSeed } from "../../scripts/seeds.mjs";
import { IS_QUICK } from "../support/depth.ts";
import { ACTIONS, exhaust } from "./exhaustive.ts";
import { FAULT_KINDS, PROFILES, drawPlan } from "./plan.ts";
import { World } from "./world.ts";

/** Seeds from a place of their own, so that they are not those that were run while the simulation was written. */
const FROM = 7_000_000 + firstSeed();

const SEEDS = IS_QUICK ? 1 : 4;

describe("the simulation", () => {
  test("the same seed gives the same run", async () => {
    for (const seed of [1, 2, 3]) {
      const first = await new World(drawPlan(seed)).run();
      const second = await new World(drawPlan(seed)).run();
      expect(second.traceHash).toBe(first.traceHash);
      expect(second.steps).toBe(first.steps);
    }
  });

  test("different seeds give different runs", async () => {
    const hashes = new Set<string>();
    for (const seed of [4, 5, 6]) hashes.add((await new World(drawPlan(seed)).run()).traceHash);
    expect(hashes.size).toBe(3);
  });

  test("keeping the trace does not change the run", async () => {
    const kept = await new World(drawPlan(7), { trace: true }).run();
    expect(kept.lines.length).toBeGreaterThan(0);
    expect((await new World(drawPlan(7)).run()).traceHash).toBe(kept.traceHash);
  });

  test("plans draw every kind of fault", () => {
    const drawn = new Set<string>();
    for (let seed = 0; seed < 500; seed++) for (const { kind } of drawPlan(seed).faults) drawn.add(kind);
    expect([...drawn].sort()).toEqual([...FAULT_KINDS, "restore"].sort());
  });

  // A queue smaller than an answer; a read that failed; two nodes that asked each other without end.
  test.each([800_411, 800_717, 801_127, 901_324])(
    "seed %i, which failed once, does not fail again",
    { tags: "deep" },
    async (seed) => {
      // As they were drawn then.
      const kinds = FAULT_KINDS.filter((kind) => kind !== "rollback-group");
      const plan = drawPlan(seed, { size: "large", hasDocuments: false, kinds, fixed: { sessions: 0 } });
      expect((await new World(plan).run()).violation).toBeUndefined();
    },
  );

  test("a question that was lost is asked again, whatever else is answered", { tags: "deep" }, async () => {
    expect((await new World(drawPlan(157_001_132)).run()).violation).toBeUndefined();
  });

  test.each([
    ["a deletion passes through a member that selects groups", 1_231_011_364],
    ["a member without the code of a type stores an empty epoch", 1_331_014_407],
    ["a response of many runs keeps to the limit of the queue", 1_331_015_031],
    ["commits resume although damage has taken a group's records during an outage", 1_331_018_962],
    ["a stored end does not describe a journal that was shortened and has grown again", 1_431_008_320],
  ])("%s", { tags: "deep" }, async (_, seed) => {
    expect((await new World(drawPlan(seed)).run()).violation).toBeUndefined();
  });

  test.each(Object.keys(PROFILES))("no seed of profile %s violates an oracle", async (profile) => {
    for (let seed = FROM; seed < FROM + SEEDS; seed++) {
      const { violation } = await new World(drawPlan(seed, { kinds: PROFILES[profile] })).run();
      expect(violation, `seed ${seed}`).toBeUndefined();
    }
  });

  test("with the default durability, no kill or power cut loses an acknowledged write", async () => {
    for (let seed = FROM; seed < FROM + 3 * SEEDS; seed++) {
      const { violation } = await new World(drawPlan(seed, { hasDefaults: true, kinds: PROFILES["process"] })).run();
      expect(violation, `seed ${seed}`).toBeUndefined();
    }
  });

  test("no seed with lists and undo violates an oracle", { tags: "deep" }, async () => {
    for (let seed = FROM; seed < FROM + 3 * SEEDS; seed++) {
      const { violation } = await new World(drawPlan(seed, { hasLists: true })).run();
      expect(violation, `seed ${seed}`).toBeUndefined();
    }
  });

  test("programs that read for sessions and from members get to read", { tags: "deep" }, async () => {
    let reads = 0;
    for (let seed = 1; seed <= 5; seed++) {
      const outcome = await new World(drawPlan(seed, { size: "large", fixed: { sessions: 3 } })).run();
      expect(outcome.violation).toBeUndefined();
      reads += outcome.reads;
    }
    expect(reads).toBeGreaterThan(50);
  });

  test("workers of a campaign that is stopped end without a word", { tags: "deep" }, () => {
    const cwd = fileURLToPath(new URL("../dist/simulation", import.meta.url));
    const script =
      'import("./campaign.js").then(async ({ runSeeds }) => { for await (const _ of runSeeds(1, 1000, 2, {})) break; });';
    const { status, stderr } = spawnSync(process.execPath, ["-e", script], { cwd, encoding: "utf8" });
    expect({ status, stderr }).toEqual({ status: 0, stderr: "" });
  });

  test("every single action survives a crash at every step of the disk", async () => {
    let crashPoints = 0;
    let sequences = 0;
    for await (const tried of exhaust(1)) {
      expect({ after: tried.actions, violations: tried.violations }).toEqual({ after: tried.actions, violations: [] });
      crashPoints += tried.crashPoints;
      sequences++;
    }
    expect(sequences).toBe(ACTIONS.length);
    expect(crashPoints).toBeGreaterThan(20);
  });
});
