// Converts between the values of a `SharedJournal` and the arguments and rows of the functions in its schema.
import { Reader, Writer } from "@coppice/crdt";
import type { SharedAppend, SharedGroup, SharedNote, SharedRow } from "../shared-journal.ts";
import type { Rows } from "./database.ts";

/** The arguments `starts` and `lengths`, and the bytes. `pg` sends one buffer as it is, but an array of them in hexadecimal. */
export function slices(items: readonly (Uint8Array | undefined)[]): [number[], (number | undefined)[], Buffer] {
  let next = 1;
  const starts = items.map((item) => {
    const start = next;
    next += item?.length ?? 0;
    return start;
  });
  return [starts, items.map((item) => item?.length), Buffer.concat(items.filter((item) => item !== undefined))];
}

export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** A plain array, whose `slice` copies. */
export function asBytes(value: unknown): Uint8Array {
  const { buffer, byteOffset, length } = value as Buffer;
  return new Uint8Array(buffer, byteOffset, length);
}

/** An array literal, in less time than `pg` needs. Strings must be printable ASCII, which JSON escapes as PostgreSQL does. */
export function arrayOf(items: readonly (string | number | boolean)[]): string {
  return `{${JSON.stringify(items).slice(1, -1)}}`;
}

export function wordsOf(value: unknown): string[] {
  return typeof value === "string" && value !== "" ? value.split(" ") : [];
}

/** The notes of several commits can be concatenated. */
export function encodeNotes(notes: readonly SharedNote[]): Buffer | undefined {
  if (notes.length === 0) return undefined;
  const writer = new Writer(notes.reduce((sum, { key, body }) => sum + key.length + body.length + 8, 0));
  for (const { key, body } of notes) {
    writer.string(key);
    writer.bytes(body);
  }
  return asBuffer(writer.take());
}

export function decodeNotes(value: unknown): SharedNote[] {
  const notes: SharedNote[] = [];
  if (value === null) return notes;
  for (const reader = new Reader(asBytes(value)); reader.left > 0;) {
    notes.push({ key: reader.string(), body: reader.bytes() });
  }
  return notes;
}

export function encodeClaims(claims: NonNullable<SharedAppend["claims"]>): string | undefined {
  const rows = claims.map(({ kind, name, owner, lifetimeMs, body, part }) => {
    return { kind, name, owner, part, ms: lifetimeMs, body: body && asBuffer(body).toString("base64") };
  });
  return rows.length === 0 ? undefined : JSON.stringify(rows);
}

export function rowOf(row: readonly unknown[]): SharedRow {
  return { key: row[0], type: row[1], epoch: row[2], head: row[3], base: row[4], cut: row[5] } as SharedRow;
}

/** The last field of the result of `poll_tails`. */
export function decodeTails(json: unknown, isDurable: (xid: number) => boolean): SharedGroup[] {
  if (typeof json !== "string") return [];
  return (JSON.parse(json) as Rows).map((row) => {
    const entries = (row[7] as string[]).map((entry) => asBytes(Buffer.from(entry, "base64")));
    // The append in the same statement is durable by now.
    const isUnconfirmed = row[6] !== null && !isDurable(Number(row[6]));
    return Object.assign(rowOf(row), { snapshot: undefined, entries, isUnconfirmed });
  });
}

/** `read` returns one row for each part of a snapshot and for each entry, or one for a group that has neither. */
export function groupsOf(rows: Rows, isDurable: (xid: number) => boolean): SharedGroup[] {
  const groups = new Map<
    unknown,
    { -readonly [Name in keyof SharedGroup]: SharedGroup[Name] } & { entries: Uint8Array[] }
  >();
  const snapshots = new Map<unknown, { meta?: Uint8Array; parts: Buffer[] }>();
  for (const row of rows) {
    let group = groups.get(row[0]);
    if (group === undefined) {
      // No spread, which would cost more than all the rest of this function.
      const { key, type, epoch, head, base, cut } = rowOf(row);
      groups.set(key, (group = { key, type, epoch, head, base, cut, snapshot: undefined, entries: [] }));
      if (row[10] === false) group.isDeferred = true;
      else if (row[9] !== undefined && !isDurable(Number(row[9]))) group.isUnconfirmed = true;
    }
    const [isEntry, meta, bytes] = [row[6], row[7], row[8]];
    if (isEntry === true) group.entries.push(asBytes(bytes));
    if (isEntry !== false) continue;
    const snapshot = snapshots.get(group.key) ?? { parts: [] };
    snapshots.set(group.key, snapshot);
    snapshot.parts.push(bytes as Buffer);
    if (meta !== null) snapshot.meta = asBytes(meta);
  }
  for (const [key, { meta, parts }] of snapshots) {
    const group = groups.get(key);
    if (group !== undefined && meta !== undefined)
      group.snapshot = { meta, body: asBytes(parts.length === 1 ? parts[0] : Buffer.concat(parts)) };
  }
  return [...groups.values()];
}
