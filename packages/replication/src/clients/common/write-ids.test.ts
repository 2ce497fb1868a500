import { type Actor, VersionVector, parseActor } from "@coppice/crdt";
import { expect, test } from "vitest";
import { isRecounting } from "../../core/group/actor-layout.ts";
import { copyActor } from "./actor-numbering.ts";
import { undonePairs } from "../rebase/undone-pairs.ts";
import { HeldWrites, hasCopies, holdsWrite, writeNumber } from "./write-ids.ts";

const actor = (digits: string, node = "a"): Actor => parseActor(node.repeat(16) + digits);
const FRESH = actor("000000000000c011");

test.for(["c011e00000001000", "0000fffffffffffd"])("a copy of a write of %s has the same id", (digits) => {
  const origin = actor(digits);
  const copy = copyActor(FRESH, writeNumber({ actor: origin, seq: 4 }));
  const vector = new VersionVector([
    [origin, 2],
    [copy, 2],
  ]);
  expect(isRecounting(copy)).toBe(false);
  expect([1, 2, 3, 4, 5, 6].filter((seq) => holdsWrite(vector, { actor: origin, seq }))).toEqual([1, 2, 4, 5]);
  expect(new HeldWrites(vector).find({ actor: origin, seq: 5 })).toEqual({ actor: copy, seq: 2 });
  expect(holdsWrite(vector, { actor: actor(digits, "b"), seq: 4 })).toBe(false);
  // A device that was restored to its third write finds that a rebase has omitted it.
  expect([2, 3, 4].map((seq) => hasCopies(vector, new VersionVector([[origin, seq]])))).toEqual([false, true, true]);
});

test("a long vector shows a copy that was added after an earlier search", () => {
  const origin = actor("c011e00000001000");
  const others = Array.from({ length: 2000 }, (_, index) => actor(index.toString(16).padStart(16, "0"), "b"));
  const vector = new VersionVector(others.map((other) => [other, 1]));
  expect(holdsWrite(vector, { actor: origin, seq: 1 })).toBe(false);
  vector.set(copyActor(FRESH, writeNumber({ actor: origin, seq: 1 })), 1);
  expect(holdsWrite(vector, { actor: origin, seq: 1 })).toBe(true);
});

/** `w` is a write, `x` a refused one, `s` one that may have been sent, and digits undo the events at those positions. */
test.for([
  ["w 1", "1 2"],
  ["w w 2 1", "1 2 3 4"],
  ["w w 12", "1 2 3"],
  ["w 1 2", "2=1 3=1"],
  ["w 1 2 3", "1 2 3=2 4=2"],
  ["w w 1", ""],
  ["w x 1", "1 3"],
  ["x 1", ""],
  ["w x 2 1", "1 4"],
  ["w x 12", ""],
  ["s 1", ""],
] as const)("of %s, a rebase omits %j as undone", ([backlog, expected]) => {
  const origin = actor("c011e00000001000");
  const events = backlog.split(" ").map((kind, index) => ({ actor: origin, seq: index + 1, kind }));
  const omitted = undonePairs(events, {
    undoes: ({ kind }) => kind.match(/\d/g)?.map((digit) => ({ actor: origin, seq: Number(digit) })),
    mayPair: () => true,
    isOmitted: ({ kind }) => kind === "x",
    mayOmit: ({ kind }) => kind !== "s",
  });
  const named = [...omitted].map(([{ seq }, shared]) => (shared === undefined ? `${seq}` : `${seq}=${shared.seq}`));
  expect(named.sort().join(" ")).toBe(expected);
});
