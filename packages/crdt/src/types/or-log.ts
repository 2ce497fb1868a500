import { type HybridTime, unixMs } from "../clock.ts";
import { type Derivation, derive, markChanged } from "../derived/derived.ts";
import { frozenItems } from "../derived/same-items.ts";
import type { Cursor } from "../kernel/cursor.ts";
import { NO_ITEMS } from "../kernel/kept-reads.ts";
import type { NestableType } from "../kernel/kernel-type.ts";
import { KIND_ORLOG } from "../kernel/kinds.ts";
import { appendToLog, visibleEntries } from "../kernel/log.ts";
import { reveal } from "../kernel/register.ts";
import type { LogEntry, LogStore, Store } from "../kernel/store.ts";
import { rewriteAppend, traceOfLog } from "../rebase/appends.ts";
import type { Storable, Value } from "../value.ts";
import { kernelType } from "./on-kernel.ts";

/** An entry of a log, with the time of its event. */
export interface OrLogEntry<T> {
  readonly value: T;
  readonly time: HybridTime;
  /** `time` as a wall-clock time. */
  readonly unixMs: number;
}

/** Reads a log. Positions count from 0, and shift when a concurrent entry of an earlier time arrives. */
export interface OrLogView<T> {
  readonly length: number;
  /** The value at a position; from the end when negative. */
  at(position: number): T | undefined;
  /** Values from `start` up to, but not including, `end`: as `Array.prototype.slice`. */
  range(start?: number, end?: number): readonly T[];
  /** The last `count` values, the oldest first. */
  tail(count: number): readonly T[];
  /** Entries with their times, as `range`. */
  entries(start?: number, end?: number): readonly OrLogEntry<T>[];
}

/** Changes a log. */
export interface OrLogMutator<T> extends OrLogView<T> {
  /** Appends values. Throws `LIMIT_EXCEEDED`, or a `TypeError` with the path of a part that is not a {@link Value}. */
  append(...values: readonly T[]): void;
}

class OrLogCursor<T> implements OrLogMutator<T> {
  readonly #cursor: Cursor;

  constructor(cursor: Cursor) {
    this.#cursor = cursor;
  }

  get length(): number {
    return this.#entries().length;
  }

  at(position: number): T | undefined {
    return reveal(this.#entries().at(position)?.value) as T | undefined;
  }

  range(start?: number, end?: number): readonly T[] {
    return this.#entries()
      .slice(start, end)
      .map((entry) => reveal(entry.value) as T);
  }

  tail(count: number): readonly T[] {
    if (!Number.isSafeInteger(count) || count < 0) throw new TypeError(`not a number of entries: ${String(count)}`);
    return count === 0 ? [] : this.range(-count);
  }

  entries(start?: number, end?: number): readonly OrLogEntry<T>[] {
    return this.#entries()
      .slice(start, end)
      .map(({ value, time }) => ({ value: reveal(value) as T, time, unixMs: unixMs(time) }));
  }

  append(...values: readonly T[]): void {
    for (const value of values) appendToLog(this.#cursor, value);
  }

  #entries(): readonly LogEntry[] {
    return visibleEntries(this.#cursor.find() as LogStore | undefined);
  }
}

interface LogValue {
  readonly entries: LogEntry[];
  values: readonly unknown[];
}

/** Only the entries from the first difference on are read again. Most changes are at the end. */
function updated(held: LogValue, log: LogStore): LogValue {
  const [entries, known] = [visibleEntries(log), held.entries];
  let same = 0;
  while (same < known.length && entries[same] === known[same]) same++;
  if (same === entries.length && same === known.length) return held;
  const added = entries.slice(same);
  known.length = same;
  for (const entry of added) known.push(entry);
  const unchanged = same === held.values.length ? held.values : [...held.values].slice(0, same);
  held.values = Object.freeze([...unchanged, ...added.map(({ value }) => reveal(value))]);
  return held;
}

const LOG_VALUE: Derivation<LogStore, LogValue> = {
  build(log, former) {
    const entries = [...visibleEntries(log)];
    const values = entries.map(({ value }) => reveal(value));
    return { entries, values: frozenItems<unknown>(values, former?.values) };
  },
  update: updated,
};

function readLog(store: Store | undefined): readonly unknown[] {
  if (store === undefined) return NO_ITEMS;
  // A log has no keys that its writes could mark. Comparing the entries costs about as much as copying them.
  markChanged(store as LogStore, "");
  return derive(store as LogStore, LOG_VALUE).values;
}

const dynamic: NestableType<readonly unknown[], OrLogMutator<unknown>, OrLogView<unknown>> = kernelType(
  "orlog",
  { kind: KIND_ORLOG, bind: (cursor) => new OrLogCursor(cursor), read: readLog },
  ["append", "at", "range", "tail"],
  { rewriter: () => rewriteAppend, traceOf: traceOfLog },
);

/**
 * Returns the type of an append-only log. Entries have the same order on every replica: by time, actor, sequence number
 * and position in the event. Appends never conflict, and each follows all entries that its writer had seen.
 */
export function orLog<T extends Value | Storable<T> = Value>(): NestableType<
  readonly T[],
  OrLogMutator<T>,
  OrLogView<T>
> {
  return dynamic as unknown as NestableType<readonly T[], OrLogMutator<T>, OrLogView<T>>;
}
