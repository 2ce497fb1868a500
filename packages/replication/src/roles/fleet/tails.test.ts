import type { SharedGroup } from "@coppice/storage/fleet";
import { expect, test } from "vitest";
import { Tails } from "./tails.ts";

/** Each list has the positions that one poll has brought of the group `x`; an empty one stands for a change without a tail. */
function polled(...polls: number[][]): Tails {
  const all = new Tails();
  for (const positions of polls) {
    const [entries, head] = [positions.map((at) => Uint8Array.of(at)), Math.max(...positions)];
    const tail: SharedGroup = { key: "x", type: "map", epoch: 1, head, base: 0, cut: 0, snapshot: undefined, entries };
    all.add({ cursor: "", keys: ["x"], notes: [], kinds: [], hasGap: false, tails: entries.length > 0 ? [tail] : [] });
  }
  return all;
}

const read = (tails: Tails, after: number, head = after) =>
  tails.read([{ key: "x", after, head }])?.[0]?.entries.map(([at]) => at);

test("the tails of several polls are joined, also where they overlap", () => {
  expect(read(polled([2, 3], [4], [4, 5]), 2)).toEqual([3, 4, 5]);
});

test("tails answer no read that they cover only in part", () => {
  expect(read(polled([3], [5]), 2)).toBeUndefined();
  expect(read(polled([3], []), 2)).toBeUndefined();
  expect(read(polled([3]), 2, 4)).toBeUndefined();
  expect(read(polled([1]), -1)).toBeUndefined();
  expect(polled([3]).read(["x", "y"].map((key) => ({ key, after: 2, head: 2 })))).toBeUndefined();
});
