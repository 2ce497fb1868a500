import { Random } from "@coppice/crdt/testing";
import { deflateRawSync } from "node:zlib";
import { expect, test } from "vitest";
import { seeds } from "../../../scripts/seeds.mjs";
import { looksRandom } from "./looks-random.ts";

const lengthOf = (random: Random): number => Math.round(1024 * 2 ** (8 * random.float()));
const repeated = (piece: Uint8Array, length: number) => Buffer.alloc(length, piece);

/** Each makes content of a length that a compressor can shorten. */
const PATTERNS: readonly ((random: Random, length: number) => Uint8Array)[] = [
  (_random, length) => new Uint8Array(length),
  (_random, length) => Uint8Array.from({ length }, (_, at) => at % 256),
  (random, length) => Buffer.from(Buffer.from(random.bytes(length)).toString("hex")).subarray(0, length),
  (random, length) => repeated(random.bytes(1 + random.below(Math.min(length / 2, 20_000))), length),
  (random, length) => {
    const ids = Array.from({ length: 1 + random.below(Math.min(length / 200, 500)) }, () => random.bytes(32));
    return Buffer.concat(Array.from({ length: length / 32 + 1 }, () => random.pick(ids))).subarray(0, length);
  },
];

test.each(seeds(20))("only what deflate cannot shorten by a quarter looks random, seed %i", (seed) => {
  const random = new Random(seed);
  for (const pattern of PATTERNS) {
    const length = lengthOf(random);
    const part = Math.round(length * (0.4 + 0.6 * random.float()));
    const before = random.below(length - part + 1);
    const body = Buffer.concat([random.bytes(before), pattern(random, part), random.bytes(length - part - before)]);
    expect(looksRandom(body) && deflateRawSync(body).length / length < 0.75, `${length} bytes`).toBe(false);
  }
  expect(looksRandom(random.bytes(lengthOf(random) + 1).subarray(1))).toBe(true);
});

test("a photo that a body holds twice is left to the compressor, also beyond the window of deflate", () => {
  expect(looksRandom(repeated(new Random(1).bytes(700_001), 1_400_002))).toBe(false);
});
