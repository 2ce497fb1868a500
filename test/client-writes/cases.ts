// All sequences of writes, each with every subset that the server refuses.
import { type State, WRITES, type Write, isPossible, shownStates } from "./model.ts";

export interface Case {
  /** The writes, and the positions of the refused ones: `add,undo/0`, `put,add,undo/02`, or `add/` for none. */
  readonly name: string;
  readonly writes: readonly Write[];
  readonly refused: readonly number[];
}

/** The cases with one to `length` writes, the shortest first. */
export function casesUpTo(length: number): Case[] {
  const cases: Case[] = [];
  let sequences: Write[][] = [[]];
  for (let count = 1; count <= length; count++) {
    sequences = sequences.flatMap(continuations);
    cases.push(...sequences.flatMap(withRefusals));
  }
  return cases;
}

function continuations(writes: readonly Write[]): Write[][] {
  const shown = shownStates(writes).at(-1) as State;
  return WRITES.filter((write) => isPossible(write, shown, writes.at(-1))).map((write) => [...writes, write]);
}

function withRefusals(writes: readonly Write[]): Case[] {
  return Array.from({ length: 2 ** writes.length }, (_, bits) => {
    const refused = [...writes.keys()].filter((index) => (bits >> index) & 1);
    return { name: `${writes.join()}/${refused.join("")}`, writes, refused };
  });
}
