// Which variations a run includes, and which seeds it tries: see "Turns" in docs/internals/verification.md.
import { createHash } from "node:crypto";

/** A variation is due for `WINDOW` of every `LAP` commits, so runs that are at most `WINDOW` commits apart miss none. */
export const LAP = 250;
export const WINDOW = 50;

// `test.mjs` sets both. Vitest by itself runs all variations, with the seeds of turn 0.
const DEPTH = process.env.COPPICE_TEST_DEPTH;
const TURN = Number(process.env.COPPICE_TEST_TURN ?? 0);

/** The lap of a name at a turn, and whether it is due. Its slot is a hash, so that a new name moves no other. */
export function placeOf(name, turn) {
  const position = turn + (createHash("sha256").update(name).digest().readUInt32BE() % LAP);
  return { lap: Math.floor(position / LAP), isDue: position % LAP < WINDOW };
}

export function isDue(variation) {
  return DEPTH === "deep" ? placeOf(variation, TURN).isDue : DEPTH !== "quick";
}

export function lapOf(name) {
  return placeOf(name, TURN).lap;
}

export function firstSeed() {
  return Number(process.env.SEED ?? 1);
}

export function seeds(count) {
  return Array.from({ length: count }, (_, index) => firstSeed() + index);
}
