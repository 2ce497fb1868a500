// Faults in the data types and in rebasing, which the tests of `packages/crdt` must notice.
import type { NamedTest, PlantedBug } from "./bugs.ts";

const bug = (name: string, file: string, find: string, replace: string, test: NamedTest): PlantedBug => ({
  name: `crdt: ${name}`,
  file: `crdt/dist/${file}.js`,
  find,
  replace,
  test,
});
const byTest = (file: string, name: string): NamedTest => ({ file: `packages/crdt/src/${file}.test.ts`, name });
const byLaw = (law: string): NamedTest => byTest("spine", `lwwmap keeps the laws ${law}`);

export const CRDT_BUGS: readonly PlantedBug[] = [
  // The laws of `crdtSuite`, and the exhaustive search
  bug(
    "a removal takes concurrent writes too",
    "kernel/removal",
    "dot.seq > (vector.get(dot.actor) ?? 0)",
    "!vector.has(dot.actor)",
    byLaw("the value is what the history says, after every step"),
  ),
  bug(
    "canonical bytes follow the order of arrival",
    "kernel/canonical",
    "alive.sort(",
    "[...alive].sort(",
    byLaw("equal version vectors mean equal values and equal canonical bytes"),
  ),
  bug(
    "a join brings back what they removed",
    "kernel/join",
    "dot.seq > this.#theirs[dot.actor] ||",
    "true ||",
    byLaw("join is commutative, associative and idempotent"),
  ),
  bug(
    "a smaller state leaves out one too many",
    "kernel/state-codec",
    "(this.#known[actor] ?? 0) >= seq",
    "(this.#known[actor] ?? 0) >= seq - 1",
    byLaw("a state joined equals its events applied; since a vector too"),
  ),
  bug(
    "a removal cancels all of a run",
    "kernel/removal",
    "cancelRow(row, start, last, total,",
    "cancelRow(row, start, row.last, row.total,",
    byTest("exhaustive", "every history of two replicas and 5 steps of a counter in a map"),
  ),
  // Types with a model of their own
  bug(
    "a tree loses a node under a removed one",
    "types/tree-places",
    "this.#refuse(place, [id]);",
    "return;",
    byTest("types/tree", "histories in which placements are passed over read as the oracle says"),
  ),
  bug(
    "a row shows the older write of a field",
    "types/row-version",
    "timeOf(version, field) > timeOf(latest, field)",
    "timeOf(version, field) < timeOf(latest, field)",
    byTest("types/row-map", "rows merge field by field, also those that one side did not know"),
  ),
  bug(
    "a dotted vector counts a gap as known",
    "dotted-version-vector",
    " || (seq > 1 && !this.#past.covers(actor, seq - 1))",
    "",
    byTest("dotted-version-vector", "DottedVersionVector compares as the sets of events that it stands for"),
  ),
  bug(
    "Yjs ignores a whole state",
    "documents/yjs",
    "function joinState(state, body, touched) {",
    "function joinState(state, body, touched) { return;",
    byTest(
      "documents/document-sync",
      "through a shell that loses, reorders, restarts and truncates a Yjs document is the one that Yjs syncs itself, deletions included",
    ),
  ),
  // Rules that no model covers
  bug(
    "garbage goes before all know",
    "kernel/collect",
    "stable.covers(actors.name(row.remover), row.removerSeq)",
    "true",
    byTest("kernel/collect", "collecting dead rows waits until every replica knows the removal"),
  ),
  bug(
    "a value is kept as the program holds it",
    "kernel/register",
    "const copy = frozenCopy(value, VALUE_DEPTH_MAX);",
    "const copy = value;",
    byTest("types/nesting", "limits and mistakes keeps users' objects apart from the state"),
  ),
  bug(
    "a schema lets older writers in",
    "types/schema-stamp",
    "found.writableFrom > version",
    "found.version < 0",
    byTest(
      "types/schema-map",
      "programs of several schema versions on one map the version that wrote is known, and may close the map to older writers",
    ),
  ),
  bug(
    "a rebased put duplicates a moved row",
    "rebase/barring-rules",
    "putsReservedKey(key, write, differences)",
    "false",
    byTest("rebase/omissions", "a write is set aside if it puts a row under a reserved key"),
  ),
  bug(
    "a rebased deletion removes a concurrent update",
    "rebase/overwrites",
    "!alive.has(actor + seq) && ",
    "",
    byTest("rebase/rewrite", "a rebased deletion leaves a concurrent update"),
  ),
];
