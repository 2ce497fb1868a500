/**
 * Where a group store keeps what, in the keys and logs of a backend. `G` is a group key (prefix-free, see group-id.ts),
 * `E` an epoch as uint (see group-id.ts), `S` a slot: `0` or `1`.
 *
 * | key                    | value                                                                               |
 * |------------------------|-------------------------------------------------------------------------------------|
 * | `c` G S                | one of the group's two records (see group-record.ts)                                |
 * | `s` G E S              | the body of that record, when it lies apart                                         |
 * | `p` G E I N            | part N of the large snapshot with the id I, both as uint (see snapshot-parts.ts)    |
 * | `u` G E I              | these parts are to be removed unless a record refers to them (see loose-parts.ts)   |
 * | `e` G                  | what the group is at the end of its journal (see journal-end.ts)                    |
 * | `k` G                  | the last events before its newest snapshot (see earlier-events.ts)                  |
 * | `i` G N                | the summary of chapter N of the group's history (see chapter.ts)                    |
 * | `h` G N I              | piece I of that chapter                                                             |
 * | `x` G                  | epochs below the group's are still to be swept                                      |
 * | `q` G kind E rest `!` C | a damaged record as it was found: kind `c`, `s`, `p` or `j`; C tells contents apart |
 * | `q` `n` key `!` C      | a damaged node record, or a damaged key                                             |
 * | `o` G E                | a superseded state that was kept                                                    |
 * | `m` letter G rest      | a note of a client, a feed or the history (see group-note.ts)                       |
 * | `r` day name           | a receipt (see receipt-store.ts)                                                    |
 * | `na`, `nb`             | node record                                                                         |
 * | `j`                    | no journal goes on behind its group's newest record (see journal-tails.ts)          |
 *
 * Log G E: the journal of an epoch.
 */
import { crc32 } from "#platform";
import type { Op } from "../../backend.ts";
import { StorageError } from "../../error.ts";
import { decodeGroupKey, decodeUint, encodeUint } from "../../group-id.ts";

export const RECORD_SPACE = "c";
export const APART_SPACE = "s";
export const PART_SPACE = "p";
export const LOOSE_SPACE = "u";
export const END_SPACE = "e";
export const EARLIER_SPACE = "k";
export const SWEEP_SPACE = "x";
export const QUARANTINE_SPACE = "q";
export const SUPERSEDED_SPACE = "o";
export const NOTE_SPACE = "m";
export const SUMMARY_SPACE = "i";
export const PIECE_SPACE = "h";
/** The notes of the kind `h`, which say who has written. They expire with the history. */
export const AUTHOR_SPACE = "mh";
/** @internal For the other packages of this project. */
export const RECEIPT_SPACE = "r";
export const NODE_KEYS = ["na", "nb"] as const;
/** @internal For the other packages of this project. */
export const TAILS_KEY = "j";
/** The spaces in which a group key follows the letter. */
export const GROUP_SPACES: readonly string[] = [
  RECORD_SPACE,
  APART_SPACE,
  PART_SPACE,
  LOOSE_SPACE,
  END_SPACE,
  EARLIER_SPACE,
  SWEEP_SPACE,
  QUARANTINE_SPACE,
  SUPERSEDED_SPACE,
  SUMMARY_SPACE,
  PIECE_SPACE,
];
/** The spaces that can hold much of a group. A client retains its confirmed writes in notes of the kind `r`. */
export const BULK_SPACES: readonly string[] = [...GROUP_SPACES, `${NOTE_SPACE}r`, AUTHOR_SPACE];

/** Which of a group's two records. */
export type Slot = 0 | 1;

export const SLOTS: readonly Slot[] = [0, 1];

export function recordKey(group: string, slot: Slot): string {
  return RECORD_SPACE + group + (slot === 0 ? "0" : "1");
}

export function sweepKey(group: string): string {
  return SWEEP_SPACE + group;
}

export function apartKey(group: string, epoch: number, slot: Slot): string {
  return APART_SPACE + group + encodeUint(epoch) + slot;
}

/** The parts of an {@link apartKey}. Throws `CORRUPT`. */
export function parseApartKey(key: string): { group: string; epoch: number; slot: Slot } {
  const { group, epoch, rest } = parseEpoch(key.slice(APART_SPACE.length));
  const slot = SLOTS.find((number) => rest === String(number));
  if (slot !== undefined) return { group, epoch, slot };
  throw new StorageError("CORRUPT", `not the key of a body: ${JSON.stringify(key)}`);
}

/** What the keys of a snapshot's parts, and that of their mark, have behind their first character. */
export function partsName(group: string, epoch: number, id: number): string {
  return group + encodeUint(epoch) + encodeUint(id);
}

export function partKey(name: string, index: number): string {
  return PART_SPACE + name + encodeUint(index);
}

/** The snapshot that a part or a mark belongs to. Throws `CORRUPT`. */
export function parsePartsKey(key: string): { group: string; epoch: number; id: number } {
  const { group, epoch, rest } = parseEpoch(key.slice(PART_SPACE.length));
  return { group, epoch, id: decodeUint(rest, 0).value };
}

export function journalLog(group: string, epoch: number): string {
  return group + encodeUint(epoch);
}

/** A key of its own for every content: a second damaged record in the same place does not replace the first. */
export function quarantineKey(
  group: string,
  kind: "c" | "s" | "p" | "j",
  epoch: number,
  rest: number,
  bytes: Uint8Array,
): string {
  const place = group + kind + encodeUint(epoch) + encodeUint(rest);
  return `${QUARANTINE_SPACE}${place}!${crc32(bytes).toString(16)}`;
}

export function quarantineOther(key: string, bytes: Uint8Array): string {
  return `${QUARANTINE_SPACE}n${key}!${crc32(bytes).toString(16)}`;
}

/** The operations that move a damaged value to a key of the quarantine. */
export function moveAside(key: string, value: Uint8Array, aside: string = quarantineOther(key, value)): Op[] {
  return [
    { op: "put", key: aside, value },
    { op: "del", key },
  ];
}

/** The group and the epoch of a journal, from the name of its log. Throws `CORRUPT`. */
export function parseJournalLog(log: string): { group: string; epoch: number } {
  const { group, epoch, rest } = parseEpoch(log);
  if (rest === "") return { group, epoch };
  throw new StorageError("CORRUPT", `not the name of a journal: ${JSON.stringify(log)}`);
}

/** Splits group key + uint(epoch) + rest. Throws `CORRUPT`. */
function parseEpoch(text: string): { group: string; epoch: number; rest: string } {
  // Numbers have no "!", group keys end with one.
  const group = text.slice(0, text.lastIndexOf("!") + 1);
  decodeGroupKey(group);
  const { value, end } = decodeUint(text, group.length);
  return { group, epoch: value, rest: text.slice(end) };
}
