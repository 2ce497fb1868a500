// The writes of one row: how old each field is, and how they merge. `row-map.ts` describes the format.
import { liveDots, reveal } from "../kernel/register.ts";
import type { Moment, RegisterDot, RegisterStore } from "../kernel/store.ts";
import { isBytes, isDate } from "../realm.ts";
import type { RebaseContext } from "../rebase/rebaser.ts";
import { isEqualValue } from "../value-equality.ts";
import type { Value } from "../value.ts";

/** A row as it is stored: plain data by field. */
export type StoredRow = { readonly [field: string]: Value };

/** One write of a row: how old its fields are. */
export interface Version {
  readonly row: StoredRow;
  /** Of the fields that `times` does not name. */
  readonly base: number;
  readonly times: ReadonlyMap<string, number>;
}

const NO_TIMES: ReadonlyMap<string, number> = new Map();

export function isRecord(value: unknown): value is StoredRow {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return false;
  return !isDate(value) && !isBytes(value);
}

/** What a write holds of a row; undefined where it is none. */
export function rowOf(value: unknown): StoredRow | undefined {
  if (!Array.isArray(value)) return isRecord(value) ? value : undefined;
  const row: unknown = value[0];
  return isRecord(row) && typeof value[1] === "number" ? row : undefined;
}

/** No field is newer than the write that brought it, whatever a peer says. */
export function versionOf(value: unknown, writtenAt: number): Version | undefined {
  const row = rowOf(value);
  if (row === undefined || row === value) return row && { row, base: writtenAt, times: NO_TIMES };
  const parts = value as readonly unknown[];
  const names = Object.keys(row);
  const times = new Map<string, number>();
  for (let index = 2; index < parts.length; index++) {
    const mark = parts[index];
    const field: unknown = Array.isArray(mark) ? mark[0] : mark;
    const time: unknown = Array.isArray(mark) ? mark[1] : writtenAt;
    const name = typeof field === "number" ? names[field] : field;
    if (typeof name === "string" && typeof time === "number") times.set(name, Math.min(time, writtenAt));
  }
  return { row, base: Math.min(parts[1] as number, writtenAt), times };
}

export function timeOf({ base, times }: Version, field: string): number {
  return times.get(field) ?? base;
}

/** All live writes as one. `dots` come latest first: of equal times the first counts. */
export function merge(dots: readonly RegisterDot[]): Version | undefined {
  const versions = dots.map((dot) => versionOf(reveal(dot.value), dot.time)).filter((version) => version !== undefined);
  const [first, ...rest] = versions;
  if (first === undefined || rest.length === 0) return first;
  const base = Math.max(...versions.map((version) => version.base));
  const fields = new Set(versions.flatMap(({ row, times }) => [...Object.keys(row), ...times.keys()]));
  const row: Record<string, Value> = {};
  const times = new Map<string, number>();
  for (const field of fields) {
    let latest = first;
    for (const version of rest) if (timeOf(version, field) > timeOf(latest, field)) latest = version;
    if (Object.hasOwn(latest.row, field)) setField(row, field, latest.row[field] as Value);
    const time = timeOf(latest, field);
    if (time !== base) times.set(field, time);
  }
  return { row: Object.freeze(row), base, times };
}

/** An assignment would set the prototype where the field is called `__proto__`. */
function setField(record: Record<string, Value>, field: string, value: Value): void {
  if (field !== "__proto__") record[field] = value;
  else Object.defineProperty(record, field, { value, enumerable: true, configurable: true, writable: true });
}

/**
 * A write of a row repeats all its fields, so one that follows a refused write would bring the refused values back. Returns the
 * write with the register's values in their place. If the register holds no row, a write whose other fields all come from
 * refused writes becomes an insertion, which the server checks as a whole; for any other write the result is undefined.
 * It is also undefined for a write that has left out its initial values because the row seemed to exist.
 *
 * A repeated field may also stem from an event that the register's state lacks. A clock correction can move that event and its
 * author's later edits below the repeated time, which must therefore not be kept; see `RebaseContext.earlier`.
 */
export function withoutRefusedFields(
  value: unknown,
  register: RegisterStore | undefined,
  at: Moment,
  { refusedTimes, earlier }: Pick<RebaseContext<unknown>, "refusedTimes" | "earlier">,
): unknown {
  const version = refusedTimes.size > 0 || (earlier && register) ? versionOf(value, at.time) : undefined;
  if (version === undefined) return value;
  const present = register && merge(liveDots(register));
  if (present === undefined && Array.isArray(value) && value[2] === true) return undefined;
  // A later rebase must see that the copy has inserted the row.
  if (version.base >= at.time) return present === undefined ? version.row : value;
  const isOwn = (time: number): boolean => time === at.time || refusedTimes.has(time);
  if (present === undefined && Object.keys(version.row).every((field) => isOwn(timeOf(version, field))))
    return version.row;
  const entries: [string, unknown][] = [];
  const marks: unknown[] = [];
  for (const field of new Set([...Object.keys({ ...version.row, ...present?.row }), ...version.times.keys()])) {
    const time = timeOf(version, field);
    const isRefused = time < at.time && refusedTimes.has(time);
    // A fractional time is that of a default, which this write may have filled in.
    const isDoubtful = earlier && present && time < at.time && Number.isInteger(time) && time > timeOf(present, field);
    const source =
      isRefused || (isDoubtful && (earlier === "copied" || isEqualValue(version.row[field], present.row[field])))
        ? present
        : version;
    const latest = isDoubtful ? Math.floor(timeOf(present, field)) + 1 : at.time - 1;
    if (source === undefined) return undefined;
    if (Object.hasOwn(source.row, field)) entries.push([field, source.row[field]]);
    marks.push(time < at.time ? [field, Math.min(timeOf(source, field), latest)] : field);
  }
  return [Object.fromEntries(entries), version.base, ...marks];
}
