import { expect, test } from "vitest";
import { perMinute } from "./user-rates.ts";

test("two credentials of one user count once", () => {
  const take = perMinute({ now: () => 0 }, 2);
  const credentials = [{ user: { id: "ann" } }, { user: { id: "ann" } }];
  expect([1, 1, 1].map((count) => take(credentials, count))).toEqual([true, true, false]);
});

test("a question takes nothing, and what is given back can be taken again", () => {
  const take = perMinute({ now: () => 0 }, 1);
  const answers = [0, 1, 0, -1, 1, 1].map((count) => take([{ user: { id: "ann" } }], count));
  expect(answers).toEqual([true, true, false, true, true, false]);
});
