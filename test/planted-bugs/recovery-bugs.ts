// Faults in what tabs, clients and the servers of a fleet do with unconfirmed writes when one of them does not count.
import type { NamedTest, PlantedBug } from "./bugs.ts";

const bug = (name: string, file: string, find: string, replace: string, test: NamedTest): PlantedBug => ({
  name: `recovery: ${name}`,
  file: `replication/dist/${file}.js`,
  find,
  replace,
  test,
});
const byTest = (file: string, name: string): NamedTest => ({ file: `test/client-writes/${file}.test.ts`, name });

export const RECOVERY_BUGS: readonly PlantedBug[] = [
  bug(
    "tab: writes are rebased after a final refusal",
    "roles/tabs/reset",
    "this.#barsRebase(each, seen)",
    "false",
    byTest("tab-races.deep", "a tab that has missed the level read keeps what was forbidden from the server"),
  ),
  bug(
    "tab: a client's write that no leader has taken is not set aside",
    "roles/tabs/reset",
    "this.givenUp.length > 0",
    "false",
    byTest("tab-races.deep", "a tab's write that crosses the deletion of its group is refused and listed"),
  ),
  bug(
    "rebase: a write that depends on an omitted one is copied",
    "clients/rebase/rebase",
    "context.omissions?.bars(event, note) ||",
    "(context.omissions?.bars(event, note) && false) ||",
    byTest("refused-moves", "sets [ 'q2>p2', 'p2>q2' ] aside after the refused [ 'p1>q2' ]"),
  ),
  bug(
    "bundle: a deletion does not fail with a move out of its group",
    "clients/protocol/writes/bundles",
    'if (fates.includes("fails"))',
    "if (false)",
    byTest("deletions.deep", "p>q x bad, -p leaves p.x p.y r.w; restart: false"),
  ),
  bug(
    "order: a server takes a write although it has dropped the one before it",
    "clients/serving/gate",
    "if (follows && !isFailing)",
    "if (true)",
    byTest("order", "a write behind a refused one is not overtaken while it is rebased"),
  ),
  bug(
    "order: a reload forgets the places of writes",
    "node/driver",
    "this.provisional.sequence.take(note);",
    ";",
    byTest("order", "a script leaves the same data if it is offline, with one page"),
  ),
  bug(
    "rollback: a state with rejected own writes is not kept",
    "roles/fleet/rollback",
    "hasOwn || (hasLost",
    "(hasLost",
    byTest("fleet.deep", "a server's change to a row that a client has withdrawn is rejected and kept"),
  ),
];
