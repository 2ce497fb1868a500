import { parseActor } from "@coppice/crdt";
import { type Digest, encodeGroupId } from "@coppice/storage";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { GroupRows, VACANT } from "./group-rows.ts";
import { emptyMeta } from "./group.ts";

function resting(key: string, digest: Digest = [1, 2]) {
  const meta = { ...emptyMeta(key, key, "gcounter", 1), digest };
  return { key, meta, snapshotAt: 0, snapshotBytes: key.length, journalBytes: 0, issued: undefined };
}

describe("removed rows", () => {
  it(
    "finds each group by its key whatever was removed before, and gives the places of those to others",
    { tags: "deep" },
    async () => {
      const steps = fc.array(fc.record({ key: fc.nat(60), isRemoved: fc.boolean() }), { maxLength: 300 });
      await fc.assert(
        fc.property(steps, (taken) => {
          const rows = new GroupRows();
          const model = new Map<string, number>();
          let most = 0;
          for (const { key: number, isRemoved } of taken) {
            const key = `s-${number}`;
            const row = model.get(key);
            if (row === undefined) model.set(key, rows.add(resting(key, [number, 1]), number));
            else if (isRemoved) {
              rows.set(row, VACANT, true);
              rows.remove(row);
              rows.trim();
              model.delete(key);
            } else rows.records.replace(row, resting(key));
            most = Math.max(most, model.size);
            expect(rows.size).toBe(model.size);
          }
          for (let number = 0; number <= 60; number++)
            expect(rows.records.find(`s-${number}`)).toBe(model.get(`s-${number}`));
          for (const [key, row] of model)
            expect([rows.domain(row), rows.digest(row)[0]]).toEqual([+key.slice(2), +key.slice(2)]);
          expect(new Set(rows.taken())).toEqual(new Set(model.values()));
          expect(Math.max(-1, ...model.values())).toBeLessThan(most);
        }),
        { numRuns: 300 },
      );
    },
  );

  it("shrinks after a peak, also if the last group of the peak is the last to leave", () => {
    const rows = new GroupRows();
    const add = (key: string) => rows.add(resting(key), 0);
    const remove = (row: number) => {
      rows.set(row, VACANT, true);
      rows.remove(row);
    };
    for (let number = 0; number < 1000; number++) add(`s-${number}`);
    for (let row = 2; row < 999; row++) remove(row);
    rows.trim();
    expect([add("s-a"), rows.records.find("s-999")]).toEqual([2, 999]);
    remove(999);
    rows.trim();
    expect(rows.records.hash(999)).toBeUndefined();
    expect(["s-0", "s-1", "s-a", "s-999"].map((key) => rows.records.find(key))).toEqual([0, 1, 2, undefined]);
    for (let number = 3; number < 100; number++) expect(add(`s-new-${number}`)).toBe(number);
    expect([rows.size, rows.records.find("s-a"), rows.digest(2)]).toEqual([100, 2, [1, 2]]);
  });
});

describe("the records of rows", () => {
  it("finds each group by its key", () => {
    const rows = new GroupRows();
    const keys = Array.from({ length: 100 }, (_, number) => `s-${number}`);
    const added = keys.map((key) => rows.add(resting(key), 0));
    expect([...keys, "s-other"].map((key) => rows.records.find(key))).toEqual([...added, undefined]);
  });

  it("returns a group as it was when it went to rest, with the digest of its row", () => {
    const rows = new GroupRows();
    const [key, actor] = [encodeGroupId("a"), parseActor("1".repeat(32))];
    const row = rows.add(resting(key), 0);
    const meta = { ...emptyMeta("a", key, "lwwmap", 3), frontier: [actor], time: 77 };
    meta.vector.set(actor, 5);
    const facts = { key, snapshotAt: 9, snapshotBytes: 8, journalBytes: 7, issued: { actor, seq: 5 } };
    rows.records.replace(row, { ...facts, meta });
    meta.vector.set(actor, 6);
    const read = rows.records.read(row, [3, 4]);
    expect(read).toMatchObject(facts);
    const { id, type, epoch, time, digest, vector, frontier } = read.meta;
    expect([id, type, epoch, time, digest, [...vector], frontier]).toEqual([
      "a",
      "lwwmap",
      3,
      77,
      [3, 4],
      [[actor, 5]],
      [actor],
    ]);
  });
});
