import { checkOptions } from "../check-options.ts";
import { isKey, type Op, type StorageBackend } from "../backend.ts";
import { claim, type Claimant, unclaim } from "../store/backend-claims.ts";
import { type CheckOptions, type CheckReport, checkStorage, findAll, type Finding, reportOf } from "./check.ts";
import { orDamaged, throwIfAborted } from "../error.ts";
import { encodeGroupId, formatGroupId, parseGroupId } from "../group-id.ts";
import {
  decodeRecord,
  emptyRecord,
  epochOf,
  generationOf,
  type GroupRecord,
  slotOf,
  withDegraded,
} from "../store/formats/group-record.ts";
import { readSlots, scanSlots, wholeRecords } from "../store/record-slots.ts";
import { createGroupStore } from "../store/group-store.ts";
import { Inventory, readInventory } from "../store/inventory.ts";
import { partKeys } from "../store/parts/snapshot-parts.ts";
import { rebuildRecords } from "../store/record-rebuild.ts";
import { StoreEngine } from "../store/store-engine.ts";
import {
  APART_SPACE,
  apartKey,
  journalLog,
  PART_SPACE,
  parseApartKey,
  parseJournalLog,
  quarantineOther,
  RECORD_SPACE,
  recordKey,
  SLOTS,
  TAILS_KEY,
} from "../store/formats/store-keys.ts";
import { LossRecord } from "../store/loss-record.ts";
import { sweepGroup } from "../store/sweep.ts";
import { nextTurn } from "../waiting.ts";

export interface RepairReport {
  /** What was found before. */
  readonly before: CheckReport;
  /** What is found now: what it counts as damaged could not be repaired here. */
  readonly after: CheckReport;
  /** The formatted ids of the groups that lost data and need their peers. */
  readonly degraded: readonly string[];
  /** Those among them that this repair discovered. */
  readonly lost: readonly string[];
}

/**
 * Repairs an open backend as far as possible without peers. It rebuilds records, quarantines corrupt ones, falls back
 * to previous snapshots, and removes the remains of deleted epochs. Groups that lost data are marked as degraded, and
 * their node fetches the rest. Rejects with `LOCKED`, and changes nothing, while a store has the backend open.
 */
export async function repairStorage(backend: StorageBackend, options: CheckOptions = {}): Promise<RepairReport> {
  checkOptions("repairStorage", options, ["onProgress", "signal"]);
  const claimant: Claimant = { isCutOff: false };
  claim(backend, claimant);
  let before: CheckReport;
  let groups: Map<string, Finding[]>;
  let known: ReadonlySet<string>;
  try {
    before = await findAll(backend, options);
    known = await listDegraded(backend, options.signal);
    // An engine that has mended its files may have brought the mark back that it had removed.
    await backend.write([{ op: "del", key: TAILS_KEY }]);
    groups = await moveStrays(backend, before.findings, options.signal);
    const engine = new StoreEngine(backend, new Inventory(backend.inventory));
    for (const group of groups.keys()) await restoreRecord(engine, encodeGroupId(parseGroupId(group)));
    await markDoubtful(backend, options.signal);
    if (await recordLosses(backend, before)) await backend.toldOfRot();
  } finally {
    unclaim(backend);
  }
  const degraded = await repairGroups(backend, groups, options.signal);
  await mendInventory(backend, options.signal);
  await backend.foundLosses();
  const lost = degraded.filter((group) => !known.has(group));
  return { before: reportOf(before), after: await checkStorage(backend, options), degraded, lost };
}

/** A repair brings no writes back, so the node must go on reporting them. */
async function recordLosses(backend: StorageBackend, { findings }: CheckReport): Promise<boolean> {
  const record = new LossRecord(backend);
  await record.open();
  const files = findings.filter(({ kind }) => kind === "engine");
  return await record.add(files.map(({ place, reason }) => ({ id: undefined, reason: `${place}: ${reason}` })));
}

/** Has the inventory name all groups, where it may not. */
async function mendInventory(backend: StorageBackend, signal: AbortSignal | undefined): Promise<void> {
  if ((await readInventory(backend.inventory)).isWhole) return;
  const inventory = new Inventory(backend.inventory);
  await inventory.open();
  await inventory.compare(scanSlots(backend, "", signal));
  await inventory.close();
}

/** The groups, as text, that are known to have lost something. */
async function listDegraded(backend: StorageBackend, signal: AbortSignal | undefined): Promise<ReadonlySet<string>> {
  const known = new Set<string>();
  for await (const { groups } of scanSlots(backend, "", signal)) {
    for (const slots of groups) {
      const { newest } = wholeRecords(slots) ?? {};
      if (newest?.degraded === true) known.add(formatGroupId(newest.id));
    }
  }
  return known;
}

/** Moves aside what is no group's; the findings of each group. */
async function moveStrays(
  backend: StorageBackend,
  findings: readonly Finding[],
  signal: AbortSignal | undefined,
): Promise<Map<string, Finding[]>> {
  const groups = new Map<string, Finding[]>();
  for (const finding of findings) {
    const { group, kind } = finding;
    throwIfAborted(signal);
    if (kind === "superseded" || (kind === "orphan" && group === undefined)) await moveAside(backend, finding);
    else if (group !== undefined && kind !== "quarantined") {
      const others = groups.get(group);
      if (others === undefined) groups.set(group, [finding]);
      else others.push(finding);
    }
  }
  return groups;
}

/** Has a store read everything that was found damaged, which repairs it; the groups that lost something. */
async function repairGroups(
  backend: StorageBackend,
  groups: ReadonlyMap<string, readonly Finding[]>,
  signal: AbortSignal | undefined,
): Promise<string[]> {
  const store = createGroupStore(backend);
  const degraded: string[] = [];
  try {
    await store.open();
    await store.readNode();
    // Looks at both records of every group.
    for await (const _ of store.listGroups({ deleted: true, ...(signal && { signal }) }));
    for (const [group, findings] of groups) {
      await nextTurn();
      throwIfAborted(signal);
      const id = parseGroupId(group);
      await store.load(id);
      await repairGroup(backend, encodeGroupId(id), findings);
      await moveUnusedParts(backend, encodeGroupId(id));
    }
    for await (const rows of store.listGroups(signal && { signal })) {
      for (const row of rows) if (row.degraded) degraded.push(formatGroupId(row.id));
    }
  } finally {
    await store.close();
    // It closes its backend, which the caller has open.
    await backend.open();
  }
  return degraded;
}

/** Gives a group without records one that is made from a body or from the inventory; reading the group does the rest. */
async function restoreRecord(engine: StoreEngine, key: string): Promise<void> {
  const [slots] = await readSlots(engine, [key]);
  if (slots === undefined) return;
  const entry = await engine.inventory?.find(key);
  if (slots.values.some((value) => value !== undefined)) {
    const epochs = SLOTS.map((slot) => {
      const value = slots.values[slot];
      return (value && orDamaged(() => decodeRecord(value, key, slot)))?.epoch ?? 0;
    });
    const known = Math.max(...epochs);
    // Reading the group moves aside what is damaged. An older epoch that has come back is whole.
    if (entry === undefined || known === 0 || known >= entry.epoch) return;
    for (const slot of SLOTS) await moveAside(engine.backend, { place: recordKey(key, slot) });
  }
  const [newest] = await rebuildRecords(engine.backend, key);
  if (newest !== undefined && newest.epoch >= (entry?.epoch ?? 0)) {
    const op: Op = { op: "put", key: recordKey(key, slotOf(newest.generation)), value: newest.bytes };
    return await engine.backend.write([op]);
  }
  if (entry === undefined) return;
  const { bytes: value } = entry;
  await engine.backend.write(SLOTS.map((slot) => ({ op: "put", key: recordKey(key, slot), value })));
}

/** Marks the living groups that may have gone back to older records when the engine mended its files. */
async function markDoubtful(backend: StorageBackend, signal: AbortSignal | undefined): Promise<void> {
  for await (const { groups } of scanSlots(backend, "", signal)) {
    const ops: Op[] = [];
    for (const slots of groups) {
      const { newest } = wholeRecords(slots) ?? {};
      if (newest === undefined || newest.epoch % 2 === 0 || !isDoubtful(backend, newest)) continue;
      const { key, epoch } = newest;
      for (const slot of SLOTS) {
        const value = slots.values[slot];
        if (value !== undefined && epochOf(value) === epoch) {
          ops.push({ op: "put", key: recordKey(key, slot), value: withDegraded(value, key, true) });
        }
      }
    }
    if (ops.length > 0) await backend.write(ops);
  }
}

/** A journal makes up for a record that is gone, and nothing for its own end. */
function isDoubtful(backend: StorageBackend, { key, seq }: GroupRecord): boolean {
  if (backend.mayHaveLost({ log: key })) return true;
  return seq === 0 && [RECORD_SPACE, APART_SPACE].some((space) => backend.mayHaveLost({ key: space + key }));
}

/** What loading a group does not look at: the body of its older generation, and what no record refers to. */
async function repairGroup(backend: StorageBackend, key: string, findings: readonly Finding[]): Promise<void> {
  const engine = new StoreEngine(backend, new Inventory(backend.inventory));
  const [slots] = await readSlots(engine, [key]);
  const records = slots && wholeRecords(slots);
  // Reading the group has made both records whole, or moved both aside.
  if (records === undefined) return await moveOrphans(backend, key, () => true);
  const { newest, other, seed } = records;
  const older = findings.find(({ kind, epoch, generation }) => {
    return kind === "snapshot" && epoch === newest.epoch && other && generation === generationOf(other);
  });
  if (older !== undefined && other !== undefined) {
    const empty = emptyRecord(seed, newest, { seq: newest.seq, isDegraded: newest.degraded });
    await moveAside(backend, older, [{ op: "put", key: recordKey(key, slotOf(generationOf(other))), value: empty }]);
  } else if (findings.some((finding) => isBefore(finding, newest))) {
    // The journal does not lead from the older generation to the newest any more.
    const empty = emptyRecord(seed, newest, { seq: newest.seq, isDegraded: newest.degraded });
    const place = other && recordKey(key, slotOf(generationOf(other)));
    if (place !== undefined) await moveAside(backend, { place }, [{ op: "put", key: place, value: empty }]);
    await moveLog(backend, journalLog(key, newest.epoch), 0, newest.seq);
  }
  // Epochs of groups that live are odd.
  await moveOrphans(backend, key, (epoch) => epoch > newest.epoch || epoch % 2 === 0);
  await moveUnused(backend, key, newest.epoch);
  await sweepGroup(engine, key);
}

/** Whether a journal is damaged before a record, or lacks something there. */
function isBefore({ kind, epoch, seq = 0, bytes }: Finding, record: GroupRecord): boolean {
  if (kind !== "journal" || epoch !== record.epoch) return false;
  return seq < record.seq || (seq === record.seq && bytes === 0);
}

/** Moves aside bodies and journals of a group, of epochs that it never had. */
async function moveOrphans(backend: StorageBackend, key: string, isOrphan: (epoch: number) => boolean): Promise<void> {
  for await (const page of backend.scan({ prefix: APART_SPACE + key, values: false })) {
    for (const { key: place } of page) {
      const parts = orDamaged(() => parseApartKey(place));
      if (parts !== undefined && isOrphan(parts.epoch)) await moveAside(backend, { place });
    }
  }
  for await (const page of backend.listLogs({ prefix: key })) {
    for (const { log, first } of page) {
      const parts = orDamaged(() => parseJournalLog(log));
      if (parts !== undefined && isOrphan(parts.epoch)) await moveLog(backend, log, first);
    }
  }
}

/** Moves aside the bodies of a group's epoch to which none of its records refers any more. */
async function moveUnused(backend: StorageBackend, key: string, epoch: number): Promise<void> {
  for (const slot of SLOTS) {
    const bytes = await backend.get(recordKey(key, slot));
    const record = bytes && orDamaged(() => decodeRecord(bytes, key, slot));
    const isUsed = record?.epoch === epoch && record.isApart && slotOf(record.generation) === slot;
    if (!isUsed) await moveAside(backend, { place: apartKey(key, epoch, slot) });
  }
}

/** The same for the parts of snapshots. */
async function moveUnusedParts(backend: StorageBackend, key: string): Promise<void> {
  const used = new Set<string>();
  for (const slot of SLOTS) {
    const bytes = await backend.get(recordKey(key, slot));
    const record = bytes && orDamaged(() => decodeRecord(bytes, key, slot));
    if (record?.parts !== undefined) for (const place of partKeys(record, record.parts)) used.add(place);
  }
  for await (const page of backend.scan({ prefix: PART_SPACE + key, values: false })) {
    for (const { key: place } of page) if (!used.has(place)) await moveAside(backend, { place });
  }
}

/** Moves the value of a key, or a whole log, into quarantine. Rot can make a key that no caller can name: that stays. */
async function moveAside(
  backend: StorageBackend,
  { place, seq }: Pick<Finding, "place" | "seq">,
  more: readonly Op[] = [],
): Promise<void> {
  if (seq !== undefined) return await moveLog(backend, place.slice(0, place.lastIndexOf(" ")), seq);
  const value = isKey(place) ? await backend.get(place) : undefined;
  const ops: Op[] = [...more];
  if (value !== undefined) {
    ops.unshift({ op: "put", key: quarantineOther(place, value), value }, { op: "del", key: place });
  }
  if (ops.length > 0) await backend.write(ops, { sync: true });
}

async function moveLog(backend: StorageBackend, log: string, from: number, upto?: number): Promise<void> {
  if (!isKey(log)) return;
  for await (const all of backend.readLog(log, from)) {
    const page = upto === undefined ? all : all.filter(({ seq }) => seq < upto);
    if (page.length === 0) return;
    const ops = page.map(({ seq, value }): Op => {
      return { op: "put", key: quarantineOther(`${log}!${seq}`, value), value };
    });
    const [first, last] = [page[0]?.seq ?? 0, page.at(-1)?.seq ?? 0];
    await backend.write([...ops, { op: "truncate", log, from: first, upto: last + 1 }], { sync: true });
  }
}
