import type { LogEntry, LogRange, Op, StorageBackend, WriteOptions } from "../backend.ts";
import { CoalescedReader } from "./coalesced-reader.ts";
import type { Inventory } from "./inventory.ts";
import { JournalIndex } from "./journals/journal-index.ts";
import { JournalTails } from "./journals/journal-tails.ts";

/** Logs are read together with others up to this many entries; an iterator is faster for more. */
export const SHORT_LOG_MAX = 32;

/** A backend as a group store uses it: reads are coalesced, and it is known what journals there are, and whether any has a tail. */
export class StoreEngine {
  readonly backend: StorageBackend;
  readonly journals: JournalIndex;
  readonly tails: JournalTails;
  readonly inventory: Inventory | undefined;
  readonly #reader: CoalescedReader<string, Uint8Array | undefined>;
  readonly logs: CoalescedReader<LogRange, LogEntry[]>;

  constructor(backend: StorageBackend, inventory?: Inventory) {
    this.backend = backend;
    this.journals = new JournalIndex(backend);
    this.tails = new JournalTails(backend);
    this.inventory = inventory;
    this.logs = new CoalescedReader((ranges) => backend.readLogs(ranges));
    this.#reader = new CoalescedReader((keys) => backend.getMany(keys));
  }

  async get(key: string): Promise<Uint8Array | undefined> {
    return (await this.#reader.getMany([key]))[0];
  }

  /** The values in the order of `keys`. */
  getMany(keys: readonly string[]): Promise<(Uint8Array | undefined)[]> {
    return this.#reader.getMany(keys);
  }

  async write(ops: readonly Op[], options?: WriteOptions): Promise<void> {
    const guarded = this.tails.guard(ops);
    try {
      await this.backend.write(guarded.ops, guarded.removes ? { ...options, sync: true } : options);
    } catch (error) {
      this.journals.attempted(ops);
      this.tails.doubt();
      throw error;
    }
    if (guarded.removes) this.tails.removed();
    this.journals.written(ops);
  }
}

/** A log from `first` on as one page, read together with others; undefined unless it is known to have a few entries. */
export function readShortLog(
  { journals, logs }: StoreEngine,
  log: string,
  first: number,
): Promise<LogEntry[][]> | undefined {
  const last = journals.last(log);
  const isShort = last >= first && last - first < SHORT_LOG_MAX;
  return isShort ? logs.getMany([{ log, first, last }]) : undefined;
}
