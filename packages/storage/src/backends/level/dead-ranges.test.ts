import { expect, test } from "vitest";
import { type DeadRange, condense, deadBytes, findWorthwhile, sliceEnd } from "./dead-ranges.ts";

/** A thousand groups of a thousand bytes. */
const KEYS = Array.from({ length: 1000 }, (_, index) => `tsreports!sday-${1000 + index}!!`);
const sizeOf = async (from: string, to: string) => 1000 * KEYS.filter((key) => from <= key && key < to).length;
const dead = (keys: string[]) => keys.map((key): DeadRange => [key, key, 1000]);

test("scattered small deletions are not worth a compaction, but a large one among them is", async () => {
  const scattered = dead(KEYS.filter((_, index) => index % 10 === 0));
  expect(await findWorthwhile(condense(scattered), 15_000, sizeOf)).toBeUndefined();
  const large: DeadRange = [KEYS[505] as string, KEYS[505] as string, 20_000];
  const ranges = condense([...scattered, large]);
  expect([ranges.length <= 64, deadBytes(ranges)]).toEqual([true, 120_000]);
  expect(await findWorthwhile(ranges, 15_000, sizeOf)).toContain(large);
});

test.for([100_000, 500])("slices of %i bytes advance, and hold at most that or one value", async (bytesMax) => {
  for (let [from, count] = ["", 0]; count < 3; count++) {
    const to = await sliceEnd(from, "\u007f", bytesMax, sizeOf);
    expect(await sizeOf(from, to)).toSatisfy(
      (bytes: number) => bytes >= bytesMax / 2 && bytes <= Math.max(bytesMax, 1000),
    );
    from = to;
  }
});
