import { expect, test } from "vitest";
import { REFUSALS_MAX, RefusalLog, USER_REFUSALS_MAX } from "./refusal-log.ts";

test("a repeated refusal is counted, and moves to the front", () => {
  const log = new RefusalLog();
  for (const [at, reason] of ["full", "wrong", "full"].entries()) log.add(at, "ann", ["a", 1], reason);
  expect(log.list()).toEqual([
    { at: 2, user: "ann", group: ["a", 1], reason: "full", count: 2 },
    { at: 1, user: "ann", group: ["a", 1], reason: "wrong", count: 1 },
  ]);
});

test("the log is bounded, and one user cannot push out the others", () => {
  const log = new RefusalLog();
  log.add(0, "ann", "a", "wrong");
  for (let at = 0; at < 2 * REFUSALS_MAX; at++) log.add(at, "bob", ["b", at], "wrong");
  expect([log.list().length, log.list().at(-1)?.user]).toEqual([USER_REFUSALS_MAX + 1, "ann"]);
  for (let at = 0; at < REFUSALS_MAX; at++) log.add(at, `user ${at}`, "a", "wrong");
  expect([log.list().length, log.list().at(-1)?.user]).toEqual([REFUSALS_MAX, "user 0"]);
});
