import { expect, test } from "vitest";
import { DueQueue } from "./due-queue.ts";

test("keys come in the order of their times, and not before them", () => {
  const queue = new DueQueue();
  const times = Array.from({ length: 101 }, (_, n) => n);
  for (const n of times) queue.add(String((n * 37) % 101), (n * 37) % 101);
  expect(times.map((now) => [queue.take(now), queue.take(now)])).toEqual(times.map((n) => [String(n), undefined]));
});
