// A row that was deleted before a restore stays deleted when its other author returns, whatever the rebases have omitted.
import { expect, it } from "vitest";
import { seeds } from "../../scripts/seeds.mjs";
import { drawSteps, runCourse } from "./restore-course.ts";
import { onSite } from "./site.ts";

const RETURNS = ["ann", "bob"];

it.for([
  ["an undone update", "bob update x, ann update x, ann undo, ann delete x"],
  ["an undone deletion", "bob update x, ann delete x, ann undo, ann delete x"],
  ["an undone insertion", "bob update y, ann delete y, ann update y, ann undo"],
  ["an undone update of the late author", "bob update x, ann update y, ann undo, bob update x, bob undo, ann delete x"],
  ["an increment that is set aside", "bob move x, ann add x, ann delete x"],
  ["an undone update and a new insertion", "bob update y, ann update y, ann undo, ann delete y, bob update y"],
  ["an undone insertion of another row", "ann delete x, bob add y, ann update x, ann undo, ann delete y, bob update y"],
  ["an undone deletion and a new insertion", "bob update y, ann delete y, ann undo, bob delete y, bob update y"],
  ["an undone deletion of his own", "bob delete x, bob undo, bob delete x, ann update x, ann move x, ann undo"],
  ["a rebased increment and a new insertion", "bob update y, ann update y, bob add y, ann delete y, bob update y"],
] as const)("a deletion keeps its effect beside %s", ([, steps]) =>
  onSite(async (site) => {
    const { before, after, shown } = await runCourse(site, steps.split(", "), RETURNS);
    expect([after, ...shown]).toEqual([before, before, before]);
  }),
);

it.for([
  ["is undone", "bob add x, ann delete x, ann undo"],
  [
    "is undone, of a row inserted after his own",
    "bob update x, bob undo, bob delete x, ann update x, ann delete x, ann undo",
  ],
  ["is undone, of a lost row", "bob update y, bob add y, ann delete y, ann undo, ann update x"],
] as const)("the late author does not repeat a deletion that %s", ([, steps]) =>
  onSite(async (site) => {
    const { before, after } = await runCourse(site, steps.split(", "), RETURNS);
    expect(after).toEqual(before);
  }),
);

it("nor the deletion of a move that is set aside", () =>
  onSite(async (site) => {
    const { after, listed } = await runCourse(site, ["bob update y", "ann move y", "ann update x"], RETURNS);
    expect([after["y"], listed]).toEqual([["p 0 1 [0] [0]"], ["y"]]);
  }));

it.for(["ann move y, ann move y, ann undo", "ann move y, ann undo, ann redo"])(
  "an update inserts no row whose move is set aside: %s",
  (steps) =>
    onSite(async (site) => {
      const { after } = await runCourse(site, ["bob update y", ...steps.split(", "), "ann update y"], RETURNS);
      expect(after["y"]).toEqual(["p 0 1 [0] [0]"]);
    }),
);

it("all ends as before the restore, unless a write is listed, on 50 seeds", async () => {
  let unlisted = 0;
  for (const seed of seeds(50)) {
    const steps = drawSteps(seed, 6);
    const { before, after, shown, listed } = await onSite((site) => runCourse(site, steps, RETURNS));
    const expected = listed.length === 0 ? before : after;
    expect({ steps, rows: [after, ...shown] }).toEqual({ steps, rows: [expected, expected, expected] });
    if (listed.length === 0) unlisted++;
  }
  expect(unlisted).toBeGreaterThan(25);
});
