import { VersionVector, createActor } from "@coppice/crdt";
import { describe, expect, it } from "vitest";
import { increments } from "../../node/nodes.test-support.ts";
import { RecentRuns, contradicts, newest } from "./recent-runs.ts";

const actor = createActor(new Uint8Array(8), new Uint8Array(8).fill(7));

describe("the tail of a group", () => {
  it("counts what its runs take in memory beside their bytes", () => {
    const tail = new RecentRuns(new VersionVector());
    const runs = Array.from({ length: 5 }, (_, index) => increments(actor, index + 1, 1));
    for (const run of runs) tail.add(run);
    tail.trim(200);
    expect(tail.bytes).toBe(runs.slice(2).reduce((sum, { bytes }) => sum + bytes.length + 32, 0));
    expect(tail.since(new VersionVector([[actor, 2]]))).toEqual(runs.slice(2));
    expect(tail.since(new VersionVector([[actor, 1]]))).toBeUndefined();
    tail.reset(new VersionVector([[actor, 5]]));
    expect(tail.bytes).toBe(0);
  });

  it("returns its newest runs with the version vector before them, and tests no older run", () => {
    const other = createActor(new Uint8Array(8), new Uint8Array(8).fill(9));
    const tail = new RecentRuns(new VersionVector([[other, 4]]));
    const runs = [increments(actor, 1, 2), increments(other, 5, 1), increments(actor, 3, 300), increments(other, 6, 1)];
    for (const run of [...runs, increments(actor, 303, 1)]) tail.add(run);
    let tested = 0;
    const last = newest(tail, () => ++tested <= 2);
    expect(tested).toBe(3);
    expect(last.runs).toEqual([runs[3], increments(actor, 303, 1)]);
    expect([last.floor.get(actor), last.floor.get(other)]).toEqual([302, 5]);
    expect([tail.floor.get(actor), tail.floor.get(other)]).toEqual([0, 4]);
    expect(newest(tail, () => true).floor).toEqual(tail.floor);
  });

  it("gives back runs as they were, small and large, and knows them again", () => {
    const tail = new RecentRuns(new VersionVector());
    const runs = [increments(actor, 1, 1), increments(actor, 2, 300), increments(actor, 302, 2)];
    for (const run of runs) tail.add(run);
    const since = tail.since(new VersionVector()) ?? [];
    expect(since.map(({ bytes }) => bytes)).toEqual(runs.map(({ bytes }) => bytes));
    expect(tail.bytes).toBe(runs.reduce((sum, { bytes, count }) => sum + bytes.length + (count > 99 ? 300 : 32), 0));
    for (const run of runs) expect(contradicts(tail, run)).toBe(false);
    expect(contradicts(tail, increments(actor, 1, 1, [], 2))).toBe(true);
    expect(contradicts(tail, increments(actor, 2, 300, [], 2))).toBe(true);
    expect(contradicts(tail, increments(actor, 301, 3, [], 2))).toBe(false);
  });
});
