// Reads what an export holds of a group, without writing. Groups that are read together share their calls of the engine.
import { PAGE_BYTES } from "../../backend.ts";
import { orDamaged } from "../../error.ts";
import { decodeGroupKey } from "../../group-id.ts";
import { journalLog } from "../formats/store-keys.ts";
import { presentOf, readHistory } from "../group-history.ts";
import { readGroup } from "../group-reader.ts";
import { isAlive, smallGroup, storedGroup, wholeGroup } from "../load-group.ts";
import { type SlotValues, type WholeRecords, wholeRecords } from "../record-slots.ts";
import type { GroupContents, StoredGroup } from "../storage-types.ts";
import { type StoreEngine, readShortLog } from "../store-engine.ts";
import { stateOf } from "../write-state.ts";

/** The most groups that are read together. The size of a journal is unknown until it is read. */
const BATCH_GROUPS = 500;

export interface CheckedSlots {
  readonly slots: SlotValues;
  readonly whole: WholeRecords | undefined;
}

export interface ContentsReading {
  /** Undefined if nothing of the group is readable. */
  readonly contents: GroupContents | undefined;
  readonly isDamaged: boolean;
}

/** Divides groups into batches that are small enough to be in memory together. */
export function* inBatches(groups: readonly SlotValues[]): Generator<readonly CheckedSlots[]> {
  let batch: CheckedSlots[] = [];
  let bytes = 0;
  for (const slots of groups) {
    const whole = wholeRecords(slots);
    batch.push({ slots, whole });
    bytes += whole?.newest.snapshotBytes ?? 0;
    if (bytes < PAGE_BYTES && batch.length < BATCH_GROUPS) continue;
    yield batch;
    [batch, bytes] = [[], 0];
  }
  if (batch.length > 0) yield batch;
}

/** The journals must be known. */
export async function readContents(
  engine: StoreEngine,
  { slots, whole }: CheckedSlots,
  withHistory: boolean,
): Promise<ContentsReading> {
  const { key } = slots;
  let record = whole?.newest;
  let stored = whole && (await (wholeGroup(engine, whole.newest) ?? withShortJournal(engine, whole)));
  if (record === undefined || stored === undefined) {
    const id = orDamaged(() => decodeGroupKey(key));
    const reading = id === undefined ? undefined : await readGroup(engine, key, id, { snapshot: true, slots });
    if (reading?.record === undefined) return { contents: undefined, isDamaged: reading !== undefined };
    record = reading.record;
    stored = await storedGroup(record, reading);
  }
  const hasHistory = withHistory && isAlive(stored);
  const group = hasHistory ? await readHistory(engine, record, stored, slots) : presentOf(stored);
  return { contents: { key, group, hasHistory }, isDamaged: stored.damage.length > 0 };
}

/** Spares most groups the second check of their records in `readGroup`. Undefined for a large or damaged one. */
async function withShortJournal(
  engine: StoreEngine,
  { newest, other }: WholeRecords,
): Promise<StoredGroup | undefined> {
  if (newest.isApart) return undefined;
  const log = journalLog(newest.key, newest.epoch);
  const [tail] = (await readShortLog(engine, log, newest.seq)) ?? [];
  return tail && smallGroup(newest.id, newest, stateOf(newest, other), log, tail);
}
