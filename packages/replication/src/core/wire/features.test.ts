import { expect, test } from "vitest";
import { announcesSole, featureBits, lacksFeatures } from "./features.ts";

/** What 0.6.0 announces as a sole server. It uses an addition only towards a peer that sets its bit. */
const BITS_OF_0_6 = 0xffbf;

test("this version announces all that 0.6.0 does, and two more bits", () => {
  expect(featureBits()).toBe(BITS_OF_0_6 + 2 ** 16 + 2 ** 19);
  expect([true, false].map((isSole) => announcesSole(featureBits(isSole)))).toEqual([true, false]);
});

test.each([
  ["0.4.0", 0x3fbf, true],
  ["0.6.0", BITS_OF_0_6, false],
  ["a server of 0.6.0 that is not sole", BITS_OF_0_6 - 2 ** 8, false],
  ["a later version", 2 ** 50 + featureBits(), false],
])("the announcement of %s (%i) is too old: %s", (_, bits, isOld) => {
  expect(lacksFeatures({ kind: "features", bits })).toBe(isOld);
});
