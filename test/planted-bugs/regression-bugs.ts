// Reversals of fixes for failures that few access worlds reach. `access-simulation.test.ts` runs the seed of each with and without it.
import type { PlantedBug } from "./bugs.ts";

const REPLICATION = "replication/dist";
const REBASE = "crdt/dist/rebase";

const regression = (bug: PlantedBug): PlantedBug => ({
  ...bug,
  name: `access: regression: ${bug.name}`,
  isOfAccess: true,
});

/** Their seeds are in `seeds.json`. When one loses its case, replace the bug by a scripted test. */
export const REGRESSION_BUGS: readonly PlantedBug[] = [
  {
    name: "a write that its author's deletion has discarded is acknowledged",
    file: `${REPLICATION}/clients/protocol/writes/awaited-writes.js`,
    find: "isEnded && this.#core.notes.hasTies(group)",
    replace: "isEnded",
    test: {
      file: "test/client-writes/refused-deletions.test.ts",
      name: "a write that its author's deletion has discarded is not acknowledged",
    },
  },
  {
    name: "a refused deletion and insertion bar a deletion",
    file: `${REBASE}/barring-rules.js`,
    find: 'effect === "delete" ?',
    replace: 'effect === "delete" && !differences.changed.has(key) ?',
    test: {
      file: "packages/crdt/src/rebase/omissions.test.ts",
      name: "a deletion counts after a refused deletion and insertion of its row",
    },
  },
  {
    name: "the mark of a document that follows an unmarked write cannot be stored",
    file: `${REPLICATION}/clients/rebase/write-sequence.js`,
    find: '.replace("-", "_")',
    replace: "",
    oracle: "exception",
  },
  {
    name: "a resumable message keeps naming a predecessor that the server has dropped",
    file: `${REPLICATION}/clients/protocol/writes/sender.js`,
    find: "uploads.resumable.forget(run);",
    replace: "if (isEarly) uploads.resumable.forget(run);",
    oracle: "delivery",
  },
].map(regression);
