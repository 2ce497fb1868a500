import { firstIndex } from "../first-index.ts";
import type { Cursor } from "./cursor.ts";
import { LOG_APPEND } from "./delta.ts";
import { UNDONE } from "./recorder.ts";
import { writeGiven } from "./register.ts";
import type { ActorTable, LogEntry, LogStore, RegisterDot } from "./store.ts";

/** Whether `a` stands before `b`: by time, actor, seq and index. */
function isBefore(actors: ActorTable, a: LogEntry, b: LogEntry): boolean {
  if (a.time !== b.time) return a.time < b.time;
  if (a.actor !== b.actor) return actors.name(a.actor) < actors.name(b.actor);
  return a.seq === b.seq ? a.index < b.index : a.seq < b.seq;
}

/** Orders entries as a log keeps them. */
export function sortEntries(actors: ActorTable, entries: LogEntry[]): LogEntry[] {
  return entries.sort((a, b) => (isBefore(actors, a, b) ? -1 : 1));
}

/** Adds an entry of the event `seq` of `actor`, after those that it has already: nearly always at or near the end. */
export function insertEntry(log: LogStore, actors: ActorTable, { actor, seq, time, value }: RegisterDot): LogEntry {
  const { entries } = log;
  const probe = { actor, seq, time, index: Number.MAX_SAFE_INTEGER, value: undefined };
  const isLast = entries.length === 0 || !isBefore(actors, probe, entries.at(-1) as LogEntry);
  const at = isLast
    ? entries.length
    : firstIndex(entries.length, (index) => isBefore(actors, probe, entries[index] as LogEntry));
  const last = entries[at - 1];
  const index = last !== undefined && last.actor === actor && last.seq === seq ? last.index + 1 : 0;
  const entry = { actor, seq, time, index, value };
  log.hasUndone ||= isHiding(entry);
  if (at === entries.length) entries.push(entry);
  else entries.splice(at, 0, entry);
  return entry;
}

/** The value of the entry that hides an earlier one of the same actor. */
export function hiding({ seq, index }: LogEntry): string {
  return `${UNDONE} ${seq} ${index}`;
}

export function isHiding({ value }: LogEntry): boolean {
  return typeof value === "string" && value.startsWith(UNDONE);
}

/** What is shown of the entries of a log, as of their number and the last of them. */
const visible = new WeakMap<readonly LogEntry[], { count: number; last: LogEntry | undefined; shown: LogEntry[] }>();

/** The entries without those that were undone. */
export function visibleEntries(log: LogStore | undefined): readonly LogEntry[] {
  if (log?.hasUndone !== true) return log?.entries ?? [];
  const { entries } = log;
  const known = visible.get(entries);
  const { count, shown } =
    known && entries[known.count - 1] === known.last ? known : { count: 0, shown: [] as LogEntry[] };
  for (const entry of entries.slice(count)) {
    if (isHiding(entry)) {
      const index = shown.findLastIndex((other) => other.actor === entry.actor && hiding(other) === entry.value);
      if (index >= 0) shown.splice(index, 1);
    } else {
      shown.push(entry);
    }
  }
  visible.set(entries, { count: entries.length, last: entries.at(-1), shown });
  return shown;
}

/** Appends a value to the log at `cursor`. */
export function appendToLog(cursor: Cursor, value: unknown): void {
  const transaction = cursor.begin();
  const { delta, seq, time } = transaction;
  const { state } = cursor;
  const actor = state.own(transaction);
  const start = delta.length;
  let stored;
  try {
    cursor.writePath(delta);
    delta.byte(LOG_APPEND);
    stored = writeGiven(delta, value);
  } catch (error) {
    delta.reset(start);
    throw error;
  }
  const log = cursor.ensure(transaction) as LogStore;
  const entry = insertEntry(log, state.actors, { actor, seq, time, value: stored });
  transaction.onRollback(() => {
    visible.delete(log.entries);
    log.entries.splice(log.entries.lastIndexOf(entry), 1);
  });
  cursor.end(transaction);
  if (!isHiding(entry)) cursor.recorder?.appended(cursor, stored);
}
