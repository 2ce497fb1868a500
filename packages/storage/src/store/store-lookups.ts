// What only the HTTP server and tools look up in a store: receipts, histories, and the groups that have a journal.
import { checkOptions } from "../check-options.ts";
import { orDamaged } from "../error.ts";
import { encodeGroupId, type GroupId } from "../group-id.ts";
import type { GroupRecord } from "./formats/group-record.ts";
import { parseJournalLog } from "./formats/store-keys.ts";
import { readHistory } from "./group-history.ts";
import type { readGroup } from "./group-reader.ts";
import { storedGroup } from "./load-group.ts";
import { ReceiptStore } from "./receipt-store.ts";
import { readSlots, type SlotValues } from "./record-slots.ts";
import type { GroupHistory } from "./storage-types.ts";
import type { StoreEngine } from "./store-engine.ts";

export interface LookupsEnvironment {
  readonly engine: StoreEngine;
  /** Runs between two commits. */
  alone<Result>(work: () => Promise<Result>): Promise<Result>;
  checkOpen(): void;
  readAndRepair(key: string, id: GroupId): ReturnType<typeof readGroup>;
  recordOf(slots: SlotValues): Promise<GroupRecord | undefined>;
}

export class StoreLookups {
  readonly receipts: ReceiptStore;
  readonly #store: LookupsEnvironment;

  constructor(store: LookupsEnvironment) {
    this.#store = store;
    this.receipts = new ReceiptStore(store.engine, async (ops) => {
      store.checkOpen();
      await store.alone(() => store.engine.write(ops));
    });
  }

  async history(id: GroupId): Promise<GroupHistory | undefined> {
    this.#store.checkOpen();
    const key = encodeGroupId(id);
    // In one turn: a snapshot in between would cut off what the journal reached back to.
    return await this.#store.alone(async () => {
      const reading = await this.#store.readAndRepair(key, id);
      const record = reading?.record;
      if (reading === undefined || record === undefined || record.epoch % 2 === 0) return undefined;
      return await readHistory(this.#store.engine, record, await storedGroup(record, reading));
    });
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
