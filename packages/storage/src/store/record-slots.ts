import { equals } from "uint8arrays/equals";
import type { StorageBackend } from "../backend.ts";
import { compareAge, epochOf, generationOf, GroupRecord, recordFault, recordSeed } from "./formats/group-record.ts";
import type { StoreEngine } from "./store-engine.ts";
import { RECORD_SPACE, recordKey } from "./formats/store-keys.ts";

/** The values in a group's two slots, as read. */
export interface SlotValues {
  readonly key: string;
  readonly values: readonly [Uint8Array | undefined, Uint8Array | undefined];
}

/** A group's records, both whole. */
export interface WholeRecords {
  readonly newest: GroupRecord;
  /** The other one, when it is of the same epoch. */
  readonly other: Uint8Array | undefined;
  /** What their seals start from, which does as a hash of the group. */
  readonly seed: number;
}

/**
 * The common case with the least work. Undefined when a record is missing or damaged: `readGroup` then finds out what
 * can be done about it.
 */
export function wholeRecords({ key, values }: SlotValues): WholeRecords | undefined {
  const first = values[0];
  const second = values[1];
  if (first === undefined || second === undefined) return undefined;
  const seed = recordSeed(key);
  if (recordFault(first, 0, seed) !== undefined) return undefined;
  // Before its first snapshot, a group has the same record in both slots.
  if (generationOf(first) === 0 && equals(first, second))
    return { newest: new GroupRecord(key, first), other: first, seed };
  if (recordFault(second, 1, seed) !== undefined) return undefined;
  const newest = compareAge(first, second) > 0 ? first : second;
  const other = newest === first ? second : first;
  return {
    newest: new GroupRecord(key, newest),
    other: epochOf(other) === epochOf(newest) ? other : undefined,
    seed,
  };
}

export async function readSlots(engine: StoreEngine, keys: readonly string[]): Promise<SlotValues[]> {
  const places: string[] = [];
  for (const key of keys) places.push(recordKey(key, 0), recordKey(key, 1));
  const values = await engine.getMany(places);
  return keys.map((key, index) => ({ key, values: [values[2 * index], values[2 * index + 1]] }));
}

/** Whether anything is stored of any group. */
export async function hasRecords(backend: StorageBackend): Promise<boolean> {
  for await (const _ of backend.scan({ prefix: RECORD_SPACE, values: false, limit: 1 })) return true;
  return false;
}

/** A page of a scan: the slots of its groups, and the keys that belong to none. */
export interface SlotsPage {
  readonly groups: readonly SlotValues[];
  readonly strays: readonly { readonly key: string; readonly value: Uint8Array }[];
}

/** The slots of all groups whose keys begin with `prefix`, in the order of their keys. */
export async function* scanSlots(
  backend: StorageBackend,
  prefix: string,
  signal: AbortSignal | undefined,
): AsyncGenerator<SlotsPage> {
  /** The group whose slot 0 came last; slot 1 may be on the next page. */
  let open: { readonly key: string; readonly values: [Uint8Array, Uint8Array | undefined] } | undefined;
  for await (const page of backend.scan({ prefix: RECORD_SPACE + prefix, ...(signal && { signal }) })) {
    const groups: SlotValues[] = [];
    const strays: { readonly key: string; readonly value: Uint8Array }[] = [];
    for (const entry of page) {
      const { key, value } = entry;
      const slot = key.charCodeAt(key.length - 1) - 48;
      const former = open;
      if (former !== undefined) groups.push(former);
      open = slot === 0 ? { key: groupOf(key), values: [value, undefined] } : undefined;
      if (slot === 1 && former?.key === key.slice(RECORD_SPACE.length, -1)) former.values[1] = value;
      else if (slot === 1) groups.push({ key: groupOf(key), values: [undefined, value] });
      else if (slot !== 0) strays.push(entry);
    }
    yield { groups, strays };
  }
  if (open !== undefined) yield { groups: [open], strays: [] };
}

function groupOf(key: string): string {
  // A flat copy: V8 compares a slice in its runtime, and keeps the whole string for it.
  const group = key.slice(RECORD_SPACE.length, -1);
  return [group.charAt(0), group.slice(1)].join("");
}
