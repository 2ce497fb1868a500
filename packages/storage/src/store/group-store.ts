// Adds to the base store what members and tools need: scans of all contents, history, receipts and the inventory.
import { HAS_SIDE_TEXTS } from "#platform";
import { checkOptions } from "../check-options.ts";
import { isStorageBackend, PAGE_BYTES, type StorageBackend } from "../backend.ts";
import { orDamaged, StorageError } from "../error.ts";
import { decodeGroupKey, encodeGroupId, type GroupId } from "../group-id.ts";
import { type GroupRecord, recordSeed } from "./formats/group-record.ts";
import { readSlots, scanSlots, type SlotValues, wholeRecords } from "./record-slots.ts";
import { readHistory } from "./group-history.ts";
import { encodeEarlier, expireEarlier, readEarlier } from "./journals/earlier-events.ts";
import { type MaybeLater, packCommit, type PackedCommit } from "./pack-commit.ts";
import type {
  CatalogueRow,
  GroupCommit,
  GroupHistory,
  GroupStorage,
  NodeRecord,
  ScannedSnapshot,
  StoredGroup,
} from "./storage-types.ts";
import { checkStoreOptions, type GroupStoreOptions } from "./group-store-options.ts";
import { ReceiptStore } from "./receipt-store.ts";
import { parseJournalLog } from "./formats/store-keys.ts";
import { type Found, settled, storedGroup, tombstone, unpacked, wholeGroup } from "./load-group.ts";
import { BaseGroupStore } from "./base-group-store.ts";
import { Inventory } from "./inventory.ts";

const DAY_MS = 24 * 3_600_000;
/** How often a pause in reading is looked for, and how many times at most. */
const PAUSE_MS = 50;
const PAUSES_MAX = 200;

/**
 * Returns a store for all groups of a node in one backend. Throws `INVALID_OPTIONS` or `INVALID_ADAPTER`. `open` fails
 * with `LOCKED` while another store has the backend open.
 *
 * `commit` throws `TypeError` for records that do not continue the stored journal, and omits those of a superseded
 * epoch. Concurrent commits share one write and one sync.
 */
export function createGroupStore(backend: StorageBackend, options: GroupStoreOptions = {}): GroupStorage {
  if (!isStorageBackend(backend)) {
    throw new StorageError("INVALID_ADAPTER", "createGroupStore needs a storage backend");
  }
  checkStoreOptions("createGroupStore", options, []);
  return new GroupStore(backend, options);
}

class GroupStore extends BaseGroupStore implements GroupStorage {
  readonly #inventory: Inventory | undefined;
  readonly #receipts: ReceiptStore;
  /** Ends the comparison with the inventory. */
  #stopComparing = new AbortController();
  #comparing: Promise<void> | undefined;
  #expiring: Promise<void> | undefined;
  #expiredAt = Number.NEGATIVE_INFINITY;

  constructor(backend: StorageBackend, options: GroupStoreOptions) {
    const inventory = HAS_SIDE_TEXTS ? new Inventory(backend.inventory) : undefined;
    super(backend, options, inventory);
    this.#inventory = inventory;
    this.#receipts = new ReceiptStore(this.engine, async (ops) => {
      this.checkOpen();
      await this.queue.alone(() => this.engine.write(ops));
    });
  }

  protected override pack(commit: GroupCommit): MaybeLater<PackedCommit> {
    this.#expire();
    const now = this.now();
    const packing = packCommit(commit, this.codec, now, this.#receipts.entries(commit.receipts ?? [], now));
    if (commit.receipts !== undefined) this.#receipts.sweep(now);
    const { snapshots } = commit;
    if (snapshots?.some(({ earlier }) => earlier !== undefined) !== true) return packing;
    const records = Promise.all(snapshots.map((snapshot) => encodeEarlier(snapshot, this.codec)));
    return Promise.all([packing, records]).then(([packed, earlier]) => {
      for (const [index, snapshot] of packed.snapshots.entries()) {
        if (snapshot.apart !== undefined) snapshot.earlier = earlier[index];
      }
      return packed;
    });
  }

  protected override async withNotes(record: GroupRecord, stored: StoredGroup): Promise<StoredGroup> {
    const { snapshot } = stored;
    const [group, earlier] = await Promise.all([
      super.withNotes(record, stored),
      snapshot && readEarlier(this.engine, snapshot),
    ]);
    return earlier === undefined ? group : { ...group, earlier };
  }

  override async sync(): Promise<void> {
    this.checkOpen();
    const end = await this.queue.alone(async () => this.#inventory?.end);
    await this.backend.sync();
    await this.#inventory?.synced(end);
  }

  /** A node writes its record at each start and stop, so this also covers a store without commits. */
  override async writeNode(record: NodeRecord): Promise<void> {
    await super.writeNode(record);
    this.#expire();
  }

  /** Removes expired earlier events in the background, once a day. */
  #expire(): void {
    const now = this.now();
    if (Math.abs(now - this.#expiredAt) < DAY_MS) return;
    this.#expiredAt = now;
    // After a failure, the next day or start tries again.
    this.#expiring = expireEarlier(this.engine, now, (work) => this.queue.alone(work)).catch(() => undefined);
  }

  async history(id: GroupId): Promise<GroupHistory | undefined> {
    this.checkOpen();
    const key = encodeGroupId(id);
    // In one turn: a snapshot in between would cut off what the journal reached back to.
    return await this.queue.alone(async () => {
      const reading = await this.readAndRepair(key, id, true);
      const record = reading?.record;
      if (reading === undefined || record === undefined || record.epoch % 2 === 0) return undefined;
      return await readHistory(this.engine, record, await storedGroup(record, reading));
    });
  }

  async row(id: GroupId): Promise<CatalogueRow | undefined> {
    this.checkOpen();
    const key = encodeGroupId(id);
    if (this.states.isAbsent(recordSeed(key))) return undefined;
    const [slots] = await readSlots(this.engine, [key]);
    return slots && (await this.recordOf(slots));
  }

  async *loadGroups(
    options: { prefix?: GroupId; deleted?: boolean; signal?: AbortSignal } = {},
  ): AsyncGenerator<readonly StoredGroup[]> {
    checkOptions("loadGroups", options, ["prefix", "deleted", "signal"]);
    this.checkOpen();
    await this.engine.journals.ready();
    const before = this.queue.quiet;
    for await (const page of this.scan(options)) {
      let found: Found[] = [];
      let bytes = 0;
      for (const slots of page) {
        // What was written since the scan began may be in the journal, of which the scan shows nothing.
        const record = this.isQuietSince(before) ? wholeRecords(slots)?.newest : undefined;
        const group = record && wholeGroup(this.engine, record);
        const isThere = group !== undefined && !(group instanceof Promise);
        found.push(isThere ? group : this.#loadSlots(slots, group, options));
        bytes += record?.snapshotBytes ?? 0;
        if (bytes < PAGE_BYTES) continue;
        yield* settled(found, options.deleted === true);
        found = [];
        bytes = 0;
      }
      yield* settled(found, options.deleted === true);
    }
  }

  async #loadSlots(
    slots: SlotValues,
    whole: Promise<StoredGroup | undefined> | undefined,
    options: { signal?: AbortSignal },
  ): Promise<StoredGroup | undefined> {
    const group = await whole;
    if (group !== undefined) return group;
    const { id } = (await this.recordOf(slots)) ?? {};
    if (id === undefined) return undefined;
    const loaded = await this.load(id, options.signal === undefined ? {} : { signal: options.signal });
    const row = loaded?.row ?? (await this.row(id));
    return loaded ?? (row && row.epoch % 2 === 0 ? tombstone(row) : undefined);
  }

  async *scanSnapshots(): AsyncGenerator<readonly ScannedSnapshot[]> {
    this.checkOpen();
    for await (const { groups } of scanSlots(this.backend, "", undefined)) {
      const found: ScannedSnapshot[] = [];
      const packed: GroupRecord[] = [];
      let bytes = 0;
      for (const slots of groups) {
        const row = wholeRecords(slots)?.newest;
        if (row === undefined || row.generation === 0) continue;
        const body = row.body();
        if (body?.codec === 0) found.push({ row, body: body.bytes });
        else packed.push(row);
        bytes += row.snapshotBytes;
        if (bytes < PAGE_BYTES) continue;
        yield await this.#unpack(packed.splice(0));
        bytes = 0;
      }
      yield [...found, ...(await this.#unpack(packed))];
    }
  }

  async #unpack(rows: readonly GroupRecord[]): Promise<ScannedSnapshot[]> {
    const groups = await Promise.all(rows.map((row) => (row.parts ? this.load(row.id) : unpacked(this.engine, row))));
    return groups.flatMap((group) => (group?.snapshot ? [{ row: group.row, body: group.snapshot.body }] : []));
  }

  async *listJournalled(options: { signal?: AbortSignal } = {}): AsyncGenerator<readonly GroupId[]> {
    checkOptions("listJournalled", options, ["signal"]);
    this.checkOpen();
    for await (const page of this.backend.listLogs(options)) {
      const ids = await Promise.all(page.map(({ log, last }) => this.#journalled(log, last)));
      const found = ids.filter((id) => id !== undefined);
      if (found.length > 0) yield found;
    }
  }

  /** The id of the group that a journal belongs to, when it goes on behind the newest snapshot. */
  async #journalled(log: string, last: number): Promise<GroupId | undefined> {
    const parts = orDamaged(() => parseJournalLog(log));
    if (parts === undefined) return undefined;
    const { group, epoch } = parts;
    const [slots] = await readSlots(this.engine, [group]);
    const record = slots && (await this.recordOf(slots));
    return record?.epoch === epoch && epoch % 2 === 1 && last >= record.seq ? record.id : undefined;
  }

  async readReceipt(_id: GroupId, name: string): Promise<Uint8Array | undefined> {
    this.checkOpen();
    return await this.#receipts.read(name, this.now());
  }

  /** Tells of groups that are gone, when not as many are stored as there should be. Nobody waits for that. */
  protected override listed(groups: number, sum: number): void {
    const inventory = this.#inventory;
    if (this.#comparing !== undefined || inventory?.differs(groups) !== true) return;
    this.#stopComparing = new AbortController();
    this.#comparing = this.#findLost(inventory, groups, sum, this.#stopComparing.signal).catch(() => undefined);
  }

  async #findLost(inventory: Inventory, groups: number, sum: number, signal: AbortSignal): Promise<void> {
    const { end } = inventory;
    await this.backend.sync();
    // The groups that are needed after a start are read first.
    for (let left = PAUSES_MAX; left > 0 && this.reads.isBusy && !signal.aborted; left--) {
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    }
    if (await inventory.confirm(groups, sum, end)) return;
    for (const { key } of await inventory.compare(scanSlots(this.backend, "", signal))) {
      const id = orDamaged(() => decodeGroupKey(key));
      const reason = "nothing is left of it but its name in the inventory";
      this.onDamage({ id, record: "catalogue", action: "quarantined", reason });
    }
  }

  protected override async closing(): Promise<void> {
    this.#stopComparing.abort();
    await this.#comparing;
    await this.#expiring;
    this.#expiredAt = Number.NEGATIVE_INFINITY;
  }
}
