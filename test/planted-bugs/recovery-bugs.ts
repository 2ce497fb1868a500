// Faults in what tabs, clients and the servers of a fleet do with unconfirmed writes when one of them does not count.
import type { PlantedBug } from "./bugs.ts";

type Detector = Pick<PlantedBug, "test" | "isOfFleet">;

const bugsIn =
  (area: string, file: string) =>
  (name: string, find: string, replace: string, detector: Detector): PlantedBug => ({
    name: `recovery: ${area}: ${name}`,
    file: `replication/dist/${file}.js`,
    find,
    replace,
    ...detector,
  });
const tab = bugsIn("tab", "tabs/group-copy");
const reset = bugsIn("tab", "tabs/reset");
const rebase = bugsIn("rebase", "client/rebase/rebase");
const replacement = bugsIn("replacement", "client/protocol/writes/replacements");
const bundle = bugsIn("bundle", "client/protocol/writes/bundles");
const rollback = bugsIn("rollback", "fleet/rollback");

const byTest = (file: string, name: string): Detector => ({
  test: { file: `test/client-writes/${file}.test.ts`, name },
});
const BY_FLEET: Detector = { isOfFleet: true };

export const RECOVERY_BUGS: readonly PlantedBug[] = [
  reset(
    "the leader's omission does not replace a tab's own note",
    "if (note.time || !",
    "if (!",
    byTest("tab-races.deep", "badOther badPair | retitle add"),
  ),
  reset(
    "writes that the leader has listed for an ended epoch are listed again",
    "taken.merge(new VersionVector(listed));",
    ";",
    byTest("tab-races.deep", "a new leader does not leave writes open whose group was deleted: missed"),
  ),
  reset(
    "the rebase does not see what the leader has judged",
    "seen.set(writeNumber(event), event);",
    ";",
    byTest("tab-races.deep", "badAdd | add undo"),
  ),
  reset(
    "writes are rebased after a final refusal",
    "this.#barsRebase(each, seen)",
    "false",
    byTest("tab-races.deep", "a tab that has missed the level read keeps what was forbidden from the server"),
  ),
  reset(
    "a client's write that no leader has taken is not set aside",
    "this.givenUp.length > 0",
    "false",
    byTest("tab-races.deep", "a tab's write that crosses the deletion of its group is refused and listed"),
  ),
  reset(
    "a member's unstored write is not set aside",
    "return hasUnstored;",
    "return false;",
    byTest("replaced-states", "a member's tab sets a write aside that crosses the deletion of its group"),
  ),
  reset(
    "the omissions of a tab's own rebase are not noted",
    "[...this.rebase.omitted, ...this.rebase.notes]",
    "this.rebase.notes",
    byTest("tab-races.deep", "badOther | step undo"),
  ),
  tab(
    "presence outlives its epoch",
    "this.#ownPresence.clear();",
    ";",
    byTest("replaced-states", "a tab's presence ends with the deletion of its group"),
  ),
  tab(
    "a document drops its forbidden edits",
    "keepsEdits,",
    "keepsEdits: false,",
    byTest("replaced-states", "a tab sends its forbidden edits once it may write again"),
  ),
  tab(
    "a state that is set aside counts as stored at once",
    "void this.#awaitState();",
    ";",
    byTest(
      "final-refusals.deep",
      "writes that only their tabs hold when the permission is revoked are saving until the leader has stored the state that is set aside",
    ),
  ),
  tab(
    "the promise of a write that is given up stays open",
    "isGivenUp ||",
    "",
    byTest("tab-races.deep", "a tab's write that crosses the deletion of its group is refused and listed"),
  ),
  rebase(
    "a write that depends on an omitted one is copied",
    "context.omissions?.bars(event, note) ||",
    "(context.omissions?.bars(event, note) && false) ||",
    byTest("refused-moves", "sets [ 'q2>p2', 'p2>q2' ] aside after the refused [ 'p1>q2' ]"),
  ),
  rebase(
    "an oversized value takes the text around it along",
    "&& this.#request.isTooLarge?.(event) !== true",
    "",
    byTest(
      "documents.deep",
      "a value above the limit, in 'yjs', with tabs: false is set aside alone, and leaves the editor's document",
    ),
  ),
  rebase(
    "a part of a refused transaction counts as done",
    "{ omit: note.omit,",
    '{ omit: "void",',
    byTest("refused-moves", "sets [ 'q2>p2', 'p2>q2' ] aside after the refused [ 'p1>q2' ]"),
  ),
  rebase(
    "a tab does not list a redo that fails with its write",
    "failsInTab ?",
    "false ?",
    byTest("tab-races.deep", "bad | undo redo"),
  ),
  rebase(
    "an undo puts a refused value back",
    "this.#restoresSetAside(event)",
    "false",
    byTest(
      "replaced-states",
      "an undo is set aside if it would put back a refused value, although the server would now accept that",
    ),
  ),
  rebase(
    "an outdated write is kept as it is",
    "!context.outdated?.size &&",
    "",
    byTest("late-authors.deep", "'ewFlag' has its former value after 'bob ann cat' have returned; encrypted: false"),
  ),
  rebase(
    "a second rebase does not know of a refund",
    "isRefunded: true",
    "isRefunded: false",
    byTest("replaced-states", "an undo takes back the accepted increments of its step after two rebases"),
  ),
  rebase(
    "a restored device does not infer a refusal",
    "wasOmitted && !isBarred",
    "false && !isBarred",
    byTest("restores.deep", "an update corrects the refused update of a lost row; device restored: true"),
  ),
  replacement(
    "giving up a copy is not noted as final",
    "{ isFinal, reason:",
    "{ isFinal: false, reason:",
    byTest("tab-races.deep", "a tab that has missed the level read keeps what was forbidden from the server"),
  ),
  replacement(
    "an emptied state leaves no note of its confirmed writes",
    "this.noteConfirmed(group, omitted);",
    ";",
    byTest("replaced-states", "a slow tab does not list a confirmed write that an emptied state lacks"),
  ),
  replacement(
    "void writes that fail with another are not listed",
    "...this.#failedWith(group, dropped, omitted)",
    "",
    byTest("tab-races.deep", "each write whose promise rejects is listed once: bad undo redo"),
  ),
  replacement(
    "a refused deletion is not rolled back in the notes",
    "owes && rebase === undefined",
    "false",
    byTest("refused-deletions", "a move that has arrived before a refused deletion is acknowledged"),
  ),
  bundle(
    "a deletion does not fail with a move out of its group",
    'if (fates.includes("fails"))',
    "if (false)",
    byTest("deletions.deep", "'p>q x bad, -p' leaves 'p.x p.y r.w'; restart: false"),
  ),
  bundle(
    "a deletion travels ahead of the moves out of its group",
    "this.#takesAlong(group);",
    "false;",
    byTest("deletions.deep", "'p>q x bad, -p' leaves 'p.x p.y r.w'; restart: false"),
  ),
  bundle(
    "parts that fit into one message travel alone",
    "bytes <= server.sentBytesMax",
    "false",
    byTest("refused-moves", "sets [ 'q2>p2', 'p2>q2' ] aside after the refused [ 'p1>q2' ]"),
  ),
  bundle(
    "a part does not wait for the deletion of another part's group",
    "if (!isDeleting ||",
    "if (true ||",
    byTest("refused-deletions", "a transaction does not count in part if the server takes long to refuse the deletion"),
  ),
  rollback(
    "a client's write needs no claim",
    "!(isDocument && held.hasEraEnded)",
    "isDocument && !held.hasEraEnded",
    byTest("fleet.deep", "a server's change to a row that a client has withdrawn is rejected and kept"),
  ),
  rollback(
    "writes that arrive during the commit are not applied again",
    "apply(run, true);",
    ";",
    byTest("fleet.deep", "a server's change to a row that a client has withdrawn is rejected and kept"),
  ),
  rollback(
    "a state with rejected own writes is not kept",
    "hasOwn || (hasLost",
    "(hasLost",
    byTest("fleet.deep", "a server's change to a row that a client has withdrawn is rejected and kept"),
  ),
  rollback(
    "a group is not rebuilt after the journal has lost events",
    "if (hasLost || followed.discarded",
    "if (followed.discarded",
    BY_FLEET,
  ),
  rollback(
    "own writes are applied again although their claim is lost",
    "reissue.hasRejected = followed.rejectsOwn;",
    "",
    BY_FLEET,
  ),
];
