import { Random } from "@coppice/crdt/testing";
import { describe, expect, it } from "vitest";
import { between } from "./between.ts";

describe("places", () => {
  it("lie between others, wherever people put things", () => {
    const random = new Random(1);
    const places: string[] = [];
    for (let count = 0; count < 2000; count++) {
      const index = random.below(places.length + 1);
      const place = between(places[index - 1], places[index]);
      places.splice(index, 0, place);
    }
    expect([...places].sort()).toEqual(places);
    expect(new Set(places).size).toBe(places.length);
  });

  it("stay short where all is put at one end", () => {
    let [first, last] = [between(), between()].sort() as [string, string];
    for (let count = 0; count < 5000; count++) {
      const [before, after] = [between(null, first), between(last)];
      expect(before < first && last < after).toBe(true);
      [first, last] = [before, after];
    }
    expect(Math.max(first.length, last.length)).toBeLessThan(16);
  });

  it.each(["above", "below"])(
    "stay short and ordered for 100 000 insertions right %s one",
    { tags: "deep" },
    (side) => {
      let before = between();
      let after = between(before);
      let longest = 0;
      for (let count = 0; count < 100_000; count++) {
        const place = between(before, after);
        if (!(before < place && place < after)) throw new Error(`${place} is not between ${before} and ${after}`);
        [before, after] = side === "above" ? [place, after] : [before, place];
        longest = Math.max(longest, place.length);
      }
      expect(longest).toBeLessThan(40);
    },
  );

  it.each([0, 1, 2, 3, 4])("stay ordered in runs that begin anywhere, from any positions: %i", (seed) => {
    const random = new Random(seed);
    const places = ["--0", "0", "0-----1", "1", "Uzzzzzz", "V", "V-U", "yzzzzU", "z", "zzzzzzzzzzzz"];
    for (let run = 0; run < 40; run++) {
      let index = random.below(places.length + 1);
      const stride = random.below(2);
      for (let left = random.below(200); left > 0; left--, index += stride)
        places.splice(index, 0, between(places[index - 1], places[index]));
    }
    expect([...new Set(places)].sort()).toEqual(places);
    expect(Math.max(...places.map(({ length }) => length))).toBeLessThan(200);
  });

  it("go on from the long positions of a stored run", () => {
    const before = between();
    let after = `${before}${"-".repeat(900)}U`;
    for (let count = 0; count < 5000; count++) {
      const place = between(before, after);
      expect(before < place && place < after).toBe(true);
      after = place;
    }
  });

  it("are refused where none fits", () => {
    expect(() => between("V", "V")).toThrow("the first is not less");
    expect(() => between("W", "V")).toThrow("the first is not less");
    expect(() => between("z".repeat(1024))).toThrow(RangeError);
    let [before, after, count] = ["A", "B", 0];
    expect(() => {
      for (; count < 10_000; count++) {
        const place = between(before, after);
        if (!(before < place && place < after)) return;
        [before, after] = count % 2 === 0 ? [place, after] : [before, place];
      }
    }).toThrow("too close");
    expect(count).toBeGreaterThan(2000);
  });

  it("leave room between what two people put in one place", () => {
    const [low, high] = [between(), between(between())];
    const both = [between(low, high), between(low, high)].sort() as [string, string];
    const middle = between(...both);
    expect([low, both[0], middle, both[1], high]).toEqual([low, both[0], middle, both[1], high].sort());
    expect(both[0]).not.toBe(both[1]);
  });

  it("are refused where they are none", () => {
    for (const odd of ["", "a b", "x-", 5]) expect(() => between(odd as string)).toThrow("not a position");
  });
});
