// Faults in what readers derive from a state, which the comparisons with a fresh read must notice.
import type { PlantedBug } from "./bugs.ts";

const VALUES = { file: "packages/crdt/src/derived/derived.test.ts", name: "derived values do so for more seeds" };
const PLACES = { file: "packages/crdt/src/types/tree-places.test.ts", name: "so they are for more seeds" };

const bug = (name: string, file: string, find: string, replace: string, test = VALUES): PlantedBug => ({
  name: `derived: ${name}`,
  file: `crdt/dist/${file}.js`,
  find,
  replace,
  test,
});

export const DERIVED_BUGS: readonly PlantedBug[] = [
  bug("the rollback of an increment marks nothing", "kernel/cursor", "transaction.onRollback(markKey, map, key);", ""),
  bug("a join misses a key that goes unseen", "kernel/join", " || map.size !== size", ""),
  bug("changed bytes are not noticed", "derived/loans", "return sum;", "return length;"),
  bug("a move keeps an outdated refusal", "types/tree-places", "places.push(other);", ";", PLACES),
];
