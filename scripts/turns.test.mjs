import { execFileSync } from "node:child_process";
import { expect, test } from "vitest";
import { LAP, WINDOW, placeOf } from "./turns.mjs";

const NAMES = Array.from({ length: 200 }, (_, index) => `variation ${index}`);

test.for([7, 31, WINDOW])("runs that are %i commits apart reach every variation in each of its laps", (gap) => {
  const turns = Array.from({ length: Math.ceil((4 * LAP) / gap) }, (_, index) => index * gap);
  for (const name of NAMES) {
    const due = turns.map((turn) => placeOf(name, turn)).filter(({ isDue }) => isDue);
    expect(due.map(({ lap }) => lap)).toEqual(expect.arrayContaining([1, 2, 3]));
  }
});

test("turn 0 is in the first lap of every name, so a quick run always has the same seeds", () => {
  expect(NAMES.filter((name) => placeOf(name, 0).lap !== 0)).toEqual([]);
});

test("a quick run has no variation, a deep one those of its turn, and a full one all", () => {
  const script = `import("./turns.mjs").then(({ isDue }) => console.log(JSON.stringify(process.argv.slice(1).filter(isDue))))`;
  const dueAt = (depth) => {
    const env = { ...process.env, COPPICE_TEST_DEPTH: depth, COPPICE_TEST_TURN: "1234" };
    return JSON.parse(execFileSync(process.execPath, ["-e", script, ...NAMES], { cwd: import.meta.dirname, env }));
  };
  const due = NAMES.filter((name) => placeOf(name, 1234).isDue);
  expect(due.length / NAMES.length).toBeCloseTo(WINDOW / LAP, 1);
  expect(["quick", "deep", "full"].map(dueAt)).toEqual([[], due, NAMES]);
});
