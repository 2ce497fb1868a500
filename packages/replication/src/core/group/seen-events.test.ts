import { VersionVector, Writer, parseActor } from "@coppice/crdt";
import { expect, test } from "vitest";
import { writeDeletions } from "../wire/deletion-codec.ts";
import { describeSeen, seenPart } from "./seen-events.ts";

const digits = (number: number) => number.toString(16).padStart(16, "0");
const actor = (node: number, run: number) => parseActor(digits(node) + digits(run));
const history = (nodes: number, runs: number) =>
  new VersionVector(Array.from({ length: nodes * runs }, (_, at) => [actor(at % nodes, Math.floor(at / nodes)), 5]));
const wasSeen = (seen: VersionVector, copy: VersionVector, self = 99_999) =>
  seenPart(describeSeen(1, seen), copy, digits(self)).includes(copy);

test.for([
  [2, 8],
  [3, 2000],
  [48, 10],
  [5000, 2],
] as const)("a record of %i nodes with %i runs each is small, and shows one more write", ([nodes, runs]) => {
  const [seen, writer] = [history(nodes, runs), new Writer()];
  writeDeletions(writer, [describeSeen(1, seen)]);
  expect(writer.take().length).toBeLessThan(700);
  expect(wasSeen(seen, seen, 0)).toBe(true);
  for (const more of [actor(0, runs - 1), actor(1, runs), actor(nodes, 0)])
    expect(wasSeen(seen, seen.with(new Map([[more, 6]])))).toBe(false);
  expect(wasSeen(seen, history(nodes, runs - 1))).toBe(nodes <= 48);
});

test.for([4, 100])("a device that was restored and has written again keeps that, after %i runs", (runs) => {
  const forked = (events: number) => history(2, runs - 1).with(new Map([[actor(0, 7777), events]]));
  expect(wasSeen(history(2, runs), forked(1), 0)).toBe(false);
  expect(wasSeen(history(2, runs), forked(5))).toBe(false);
});
