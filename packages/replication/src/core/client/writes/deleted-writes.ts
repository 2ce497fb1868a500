// Keeps the unconfirmed writes of a group that this client deletes, until the server has judged the deletion.
import { VersionVector, fromBase64, toBase64 } from "@coppice/crdt";
import type { Group } from "../../directory/group.ts";
import { eventsOfAll } from "../../events/run-parts.ts";
import type { GroupEngine } from "../../group/engine.ts";
import { stateToKeep } from "../../group/kept-state.ts";
import { setAsideWrite } from "../../group/set-aside-writes.ts";
import { holdsNumber } from "../../group/write-ids.ts";
import { type DeletedState, WHOLE_GROUP, type WriteNotes } from "../../group/write-notes.ts";
import type { SetAsideStates } from "../../lifecycle/set-aside-states.ts";

/** Call before the deletion, so that the note is in its commit. The state is in no list until it is set aside. */
export function keepDeleted(notes: WriteNotes, group: Group, engine: GroupEngine, isShared: boolean): void {
  const writes = eventsOfAll(engine.ownRuns()).map((event) =>
    setAsideWrite(engine.type, event, "the group was deleted or restored"),
  );
  if (writes.length === 0) return;
  const state = stateToKeep(engine);
  const deleted = { ...state, vector: [...state.vector], body: toBase64(state.body), writes, isShared };
  notes.add(group, WHOLE_GROUP + group.epoch, { deleted });
}

/** Sets a kept state aside with the writes that the server is not known to hold. Returns false if there are none. */
export function setAsideDeleted(states: SetAsideStates, deleted: DeletedState, theirs?: VersionVector): boolean {
  const writes = deleted.writes.filter(({ id }) => !holdsNumber(theirs ?? [], Number(id.split(":")[1])));
  if (writes.length === 0) return false;
  states.keep({ ...deleted, vector: new VersionVector(deleted.vector), body: fromBase64(deleted.body) }, writes);
  return true;
}
