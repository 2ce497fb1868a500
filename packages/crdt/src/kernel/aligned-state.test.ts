import { expect, test } from "vitest";
import { alignState } from "./aligned-state.ts";
import { SHAPE_REGISTER, shapeOf } from "./kinds.ts";

const REGISTER = Array.from({ length: 256 }, (_, kind) => shapeOf(kind)).indexOf(SHAPE_REGISTER);
const head = (actors: number[], time: number) => [
  1,
  actors.length,
  ...actors.flatMap((byte) => Array<number>(16).fill(byte)),
  time,
];
/** A map with the key `k`, whose one write has the sequence number 7 and no value. */
const map = (rank: number, time: number) => [1, 1, 107, REGISTER, 1, 2 * rank + 1, 7, time];

// Stored patches copy from these bytes.
test.for([
  ["a further actor and an earlier time", head([1, 2, 3], 8), map(2, 7)],
  ["a head without its actor and time", head([2], 20), map(0, 0)],
] as const)("a state is aligned with %s", ([, model, body]) => {
  const state = Uint8Array.from([...head([2, 3], 10), ...map(1, 5)]);
  expect(alignState(state, Uint8Array.from([...model, 0]))).toEqual({
    head: Uint8Array.from(model),
    body: Uint8Array.from(body),
  });
});
