// Decides whether a group's journal is too short to be worth a snapshot.
import type { Group } from "./group.ts";

/** The share of a group's state up to which its journal is short, and up to which earlier events are kept. */
export const JOURNAL_SHARE: number = 1 / 8;
/** Events hold deleted content. A snapshot replaces a journal of this age, and keeps no older events. */
export const JOURNAL_AGE_MS_MAX: number = 7 * 24 * 3_600_000;
/** A state of up to this size is stored and sent whole: a difference would save too little. */
export const SMALL_STATE_BYTES = 2048;
/** Automerge takes milliseconds to apply a change, so replaying an eighth of a large document would block for seconds. */
const AUTOMERGE_JOURNAL_BYTES_MAX = 16 * 1024;

/** A snapshot holds the version vector, too. Up to this many actors, that is too little to count. */
const UNCOUNTED_ACTORS_MAX = 256;
const VECTOR_ENTRY_BYTES = 17;

/** What a long version vector adds to each snapshot of a group. It can be far larger than the state. */
export function vectorBytes({ vector: { size } }: Group): number {
  return size > UNCOUNTED_ACTORS_MAX ? VECTOR_ENTRY_BYTES * size : 0;
}

/** Whether a loaded group has a journal behind its snapshot that is neither long nor old. */
export function hasShortJournal(group: Group, now: number): boolean {
  const { journalBytes, journalAt, stateBytes } = group;
  const isShort = journalBytes < (stateBytes + vectorBytes(group)) * JOURNAL_SHARE;
  return isShort && (journalBytes === 0 || now - journalAt < JOURNAL_AGE_MS_MAX);
}

/** Whether storing the end of the journal can take the place of a snapshot. */
export function needsNoSnapshot(group: Group, now: number, smallBytes: number = SMALL_STATE_BYTES): boolean {
  const { engine } = group;
  if (engine === undefined || engine.hasPending || engine.degraded || engine.snapshotRequired) return false;
  if (group.typeName === "automerge" && group.journalBytes > AUTOMERGE_JOURNAL_BYTES_MAX) return false;
  const isLarge = Math.min(group.stateBytes, group.snapshotBytes) + vectorBytes(group) > smallBytes;
  return isLarge && engine.unjournalledVersion <= group.snapshotVersion && hasShortJournal(group, now);
}
