// What only the HTTP server and tools look up in a store: receipts, histories, exports, all snapshots, and the groups that have a journal.
import { PAGE_BYTES } from "../backend.ts";
import { checkOptions } from "../check-options.ts";
import { orDamaged } from "../error.ts";
import { encodeGroupId, type GroupId } from "../group-id.ts";
import type { GroupRecord } from "./formats/group-record.ts";
import { parseJournalLog } from "./formats/store-keys.ts";
import { readHistory } from "./group-history.ts";
import type { readGroup } from "./group-reader.ts";
import { type Present, haveChapters, withChapters } from "./history/chapters.ts";
import { storedGroup, unpacked } from "./load-group.ts";
import { MomentScans } from "./moment/moment-scans.ts";
import { ReceiptStore } from "./receipt-store.ts";
import { readSlots, scanSlots, type SlotValues, wholeRecords } from "./record-slots.ts";
import type { GroupContents, GroupHistory, MomentOptions, ScannedSnapshot, StoredGroup } from "./storage-types.ts";
import type { StoreEngine } from "./store-engine.ts";

export interface LookupsEnvironment {
  readonly engine: StoreEngine;
  /** Runs between two commits. */
  alone<Result>(work: () => Promise<Result>): Promise<Result>;
  checkOpen(): void;
  readAndRepair(key: string, id: GroupId): ReturnType<typeof readGroup>;
  load(id: GroupId): Promise<StoredGroup | undefined>;
  recordOf(slots: SlotValues): Promise<GroupRecord | undefined>;
}

/** Undefined for a group that is unknown or deleted. */
export async function readPresent(store: LookupsEnvironment, id: GroupId): Promise<Present | undefined> {
  store.checkOpen();
  const key = encodeGroupId(id);
  // In one turn: a snapshot in between would cut off what the journal reached back to.
  return await store.alone(async () => {
    const reading = await store.readAndRepair(key, id);
    const newest = reading?.record;
    if (reading === undefined || newest === undefined || newest.epoch % 2 === 0) return undefined;
    const [slots] = await readSlots(store.engine, [key]);
    const history = await readHistory(store.engine, newest, await storedGroup(newest, reading), slots);
    return { history, newest, other: slots && wholeRecords(slots)?.other };
  });
}

export class StoreLookups {
  readonly receipts: ReceiptStore;
  readonly moments: MomentScans;
  readonly #store: LookupsEnvironment;

  constructor(store: LookupsEnvironment) {
    this.#store = store;
    this.moments = new MomentScans(store);
    this.receipts = new ReceiptStore(store.engine, async (ops) => {
      store.checkOpen();
      await store.alone(() => store.engine.write(ops));
    });
  }

  async history(id: GroupId): Promise<GroupHistory | undefined> {
    const present = await readPresent(this.#store, id);
    return present && (await withChapters(this.#store.engine, present.history));
  }

  /** A group with chapters may be far larger than its page was meant to be, so it ends that page. */
  async *scanMoment(options: MomentOptions): AsyncGenerator<readonly GroupContents[]> {
    if (options.withoutChapters === true) return yield* this.moments.scan(options);
    const { engine } = this.#store;
    for await (const page of this.moments.scan(options)) {
      const candidates = page.filter(({ hasHistory, group }) => hasHistory && group.older !== undefined);
      const found = await haveChapters(engine, candidates);
      let from = 0;
      for (const [at, contents] of page.entries()) {
        if (!found.has(contents.key)) continue;
        yield [...page.slice(from, at), { ...contents, group: await withChapters(engine, contents.group) }];
        from = at + 1;
      }
      if (from < page.length) yield page.slice(from);
    }
  }

  async *scanSnapshots(): AsyncGenerator<readonly ScannedSnapshot[]> {
    this.#store.checkOpen();
    for await (const { groups } of scanSlots(this.#store.engine.backend, "", undefined)) {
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
    const groups = await Promise.all(
      rows.map((row) => (row.parts ? this.#store.load(row.id) : unpacked(this.#store.engine, row))),
    );
    return groups.flatMap((group) => (group?.snapshot ? [{ row: group.row, body: group.snapshot.body }] : []));
  }

  async *listJournalled(options: { signal?: AbortSignal } = {}): AsyncGenerator<readonly GroupId[]> {
    checkOptions("listJournalled", options, ["signal"]);
    this.#store.checkOpen();
    for await (const page of this.#store.engine.backend.listLogs(options)) {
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
    const [slots] = await readSlots(this.#store.engine, [group]);
    const record = slots && (await this.#store.recordOf(slots));
    return record?.epoch === epoch && epoch % 2 === 1 && last >= record.seq ? record.id : undefined;
  }
}
