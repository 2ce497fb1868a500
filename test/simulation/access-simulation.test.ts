import { expect, test } from "vitest";
import { AccessWorld } from "./access/world.ts";

function violations(from: number, count: number, hasChecks: boolean = false): unknown[] {
  const seeds = Array.from({ length: count }, (_, index) => from + index);
  return seeds
    .map((seed) => ({ seed, ...new AccessWorld(seed, undefined, hasChecks).run().violation }))
    .filter((found) => "oracle" in found);
}

test("a seed names a whole access world", () => {
  const [first, second]: [string[], string[]] = [[], []];
  for (const lines of [first, second]) new AccessWorld(1, (line) => lines.push(line)).run();
  expect(first.length).toBeGreaterThan(100);
  expect(second).toEqual(first);
});

test("the oracles of access hold on a few seeds", () => {
  expect(violations(1, 10)).toEqual([]);
});

test("a write that is corrected for a clock jump stays after its writer's confirmed one", () => {
  expect(violations(7363, 1)).toEqual([]);
});

test.for([
  ["a deletion that a rebase found without a target still counts after a restore", 4787],
  ["originals that have taken the place of their copies are sent again after a restore", 12575],
  ["a write is still owed if a crash has lost the deletion of its group", 15133],
  ["events that a server has failed to store do not confirm a deletion", 1220],
  ["a write that is set aside for a lost row does not bar the updates of a row that exists", 5026],
  ["another user's writes wait while the server has the originals of the present user's copies", 634],
  ["at the level none, a confirmation covers no write that the client has not named", 14951],
] as const)("%s", ([, seed]) => {
  expect(violations(seed, 1)).toEqual([]);
});

test("the oracles hold with checks that refuse at random", () => {
  expect(violations(1, 4, true)).toEqual([]);
});

test("a write that its author's deletion has discarded is not acknowledged", () => {
  expect(violations(555, 1, true)).toEqual([]);
});

test.for([10_045, 19_225])("a put or deletion counts after a refused deletion and insertion, seed %i", (seed) => {
  expect(violations(seed, 1, true)).toEqual([]);
});

test("a question that waits in a paused link gets the one answer that hides its group", () => {
  expect(violations(19_444, 1, true)).toEqual([]);
});

test(
  "the oracles hold on 150 seeds, and a tenth rebase a write, with a sole server and with two members",
  { tags: "deep" },
  () => {
    const outcomes = Array.from({ length: 150 }, (_, index) => ({
      seed: index + 1,
      ...new AccessWorld(index + 1).run(),
    }));
    expect(outcomes.filter(({ violation }) => violation !== undefined)).toEqual([]);
    for (const isSole of [true, false]) {
      const worlds = outcomes.filter((outcome) => outcome.isSole === isSole);
      expect(worlds.length).toBeGreaterThan(40);
      expect(worlds.filter(({ rebased }) => rebased > 0).length).toBeGreaterThanOrEqual(worlds.length / 10);
    }
  },
);

test.for([5, 105])("the oracles hold with checks on 100 seeds from %i", { tags: "deep" }, (from) => {
  expect(violations(from, 100, true)).toEqual([]);
});

test.for([151, 266, 381, 496])("the oracles of access hold on 115 seeds from %i", { tags: "deep" }, (from) => {
  expect(violations(from, 115)).toEqual([]);
});
