// Keeps the unconfirmed writes of a group that this client deletes, until the server has judged the deletion.
import { VersionVector, fromBase64, toBase64 } from "@coppice/crdt";
import type { Group } from "../../core/directory/group.ts";
import { eventsOfAll } from "../../core/events/run-parts.ts";
import type { GroupEngine } from "../../core/group/engine.ts";
import { stateToKeep } from "../../core/group/kept-state.ts";
import { setAsideWrite } from "./set-aside-writes.ts";
import { hasNumber, holdsNumber } from "../common/write-ids.ts";
import type { WriteNotes } from "./write-notes.ts";
import type { SetAsideStates } from "./set-aside-states.ts";
import { type DeletedState, WHOLE_GROUP, type WriteNote } from "./write-note.ts";
import { GROUP_GONE } from "../common/refusal-reasons.ts";

/**
 * Call before a client or guest deletes a group, and with it the parts that it holds. A move out of it may carry what any other
 * transaction has brought, and no rebase would find that out. So all of them are then tied together.
 *
 * @param owesFormer whether an earlier deletion of the group is unconfirmed
 */
export function endParts(notes: WriteNotes, group: Group, owesFormer: boolean): void {
  const isOpen = ([number, { omit }]: [number, WriteNote]): boolean => omit !== "void" && isOwed(group, number);
  const transactions = [...notes.in(group)].filter(([, { parts }]) => parts);
  const hasMove = transactions.some((each) => each[1].removes && isOpen(each));
  for (const each of transactions) {
    const [number, { isTied, isNeedless, omit }] = each;
    const ties = (hasMove && isOpen(each)) || (!!isTied && owesFormer);
    if (ties || isTied || !(omit ?? isNeedless)) notes.add(group, number, { isNeedless: true, isTied: ties });
  }
}

/** In doubt a write counts as unconfirmed. */
export function isOwed({ engine, hasJournalTail }: Group, number: number): boolean {
  return engine?.ownRuns().some((run) => hasNumber(run, number)) ?? hasJournalTail;
}

/** Call before the deletion, so that the note is in its commit. The state is in no list until it is set aside. */
export function keepDeleted(notes: WriteNotes, group: Group, engine: GroupEngine, isShared: boolean): void {
  const writes = eventsOfAll(engine.ownRuns()).map((event) => setAsideWrite(engine.type, event, GROUP_GONE));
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
