import { expect, test } from "vitest";
import { heap } from "./heap.ts";

test("a recent measurement does not hide what was allocated since", { tags: "deep" }, () => {
  heap.collect();
  const limit = heap.usedBytes() + 2 ** 20;
  const kept = Array.from({ length: 4 * 2 ** 20 }, (_, index) => index);
  expect([heap.usesAtMost(limit), heap.usesAtMost(Infinity), kept.length]).toEqual([false, true, 4 * 2 ** 20]);
});
