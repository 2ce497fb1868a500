// Keeps the unconfirmed writes of a group that this client deletes, until the server has judged the deletion.
import { VersionVector, fromBase64, toBase64 } from "@coppice/crdt";
import type { Group } from "../../directory/group.ts";
import { eventsOfAll } from "../../events/run-parts.ts";
import type { GroupEngine } from "../../group/engine.ts";
import { stateToKeep } from "../../group/kept-state.ts";
import { setAsideWrite } from "../../group/set-aside-writes.ts";
import { holdsNumber } from "../../group/write-ids.ts";
import { WHOLE_GROUP, type WriteNotes } from "../../group/write-notes.ts";
import type { SetAsideStates } from "../../lifecycle/set-aside-states.ts";

/** Call before the deletion, so that the note is in its commit. The state is in no list until it is set aside. */
export function keepDeleted(notes: WriteNotes, group: Group, engine: GroupEngine): void {
  const writes = eventsOfAll(engine.ownRuns()).map((event) =>
    setAsideWrite(engine.type, event, "the deletion of its group does not count"),
  );
  if (writes.length === 0) return;
  const state = stateToKeep(engine);
  const deleted = { ...state, vector: [...state.vector], body: toBase64(state.body), writes };
  notes.add(group, WHOLE_GROUP + group.epoch, { deleted });
}

/**
 * A deletion is rolled back. Sets aside the kept states with writes that the server lacks, and returns whether there are any.
 *
 * @param epoch the server's. The deletions of earlier epochs count.
 * @param theirs what the server is known to hold
 */
export function setAsideDeleted(
  notes: WriteNotes,
  states: SetAsideStates,
  group: Group,
  epoch: number,
  theirs: VersionVector | undefined,
): boolean {
  let hasWrites = false;
  for (const [number, { deleted }] of notes.in(group)) {
    if (!deleted || deleted.epoch < epoch) continue;
    notes.add(group, number, { deleted: undefined });
    const writes = deleted.writes.filter(({ id }) => !holdsNumber(theirs ?? [], Number(id.split(":")[1])));
    if (writes.length === 0) continue;
    states.keep({ ...deleted, vector: new VersionVector(deleted.vector), body: fromBase64(deleted.body) }, writes);
    hasWrites = true;
  }
  return hasWrites;
}
