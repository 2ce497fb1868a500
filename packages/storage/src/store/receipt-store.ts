/**
 * Keeps receipts for at least 24 hours. Their keys begin with the day of the commit, so that the expired ones are a range
 * and no index is needed: `r` + uint(days since 1970) + name.
 *
 * | field   | bytes                    |
 * |---------|--------------------------|
 * | version | 1: 1                     |
 * | body    | the rest                 |
 * | seal    | 4: CRC-32, see checksum.ts |
 */
import { type Entry, isKey, type Op, PAGE_ENTRIES_MAX } from "../backend.ts";
import { newerFormat } from "../error.ts";
import { encodeUint } from "../group-id.ts";
import { checkSeal, recordWriter, seal, SEAL_BYTES } from "../checksum.ts";
import { CoalescedReader } from "./coalesced-reader.ts";
import { RECEIPT_SPACE } from "./formats/store-keys.ts";
import { ReceiptFilters } from "./receipt-filters.ts";
import type { Receipt } from "./storage-types.ts";
import type { StoreEngine } from "./store-engine.ts";
import { nextTurn } from "../waiting.ts";

const VERSION = 1;
const DAY_MS = 86_400_000;

/** The entry of a receipt with this key. */
function encodeReceipt({ body }: Receipt, key: string): Entry {
  const writer = recordWriter(1 + body.length + SEAL_BYTES);
  const start = writer.length;
  writer.byte(VERSION);
  writer.raw(body);
  return { key, value: seal(writer, key, start) };
}

/** Reads the receipts of one backend, and removes those that have expired. */
export class ReceiptStore {
  readonly #engine: StoreEngine;
  readonly #write: (ops: readonly Op[]) => Promise<void>;
  readonly #reader: CoalescedReader<string, Uint8Array | undefined>;
  #filters: ReceiptFilters;
  /** Where the receipts that count on that day are. */
  #days: { readonly day: number; readonly prefixes: readonly string[] } | undefined;
  /** Keys below this one were removed, or are being removed. */
  #sweptBelow = "";

  /** @param write writes between two commits; rejects once the store closes */
  constructor(engine: StoreEngine, write: (ops: readonly Op[]) => Promise<void>) {
    this.#engine = engine;
    this.#write = write;
    this.#filters = new ReceiptFilters(engine.backend);
    // The requests of a busy server come in ticks of their own. This way those of a turn share one read.
    this.#reader = new CoalescedReader((keys) => engine.backend.getMany(keys, "absent"), nextTurn);
  }

  entries(receipts: readonly Receipt[], now: number): Entry[] {
    const day = dayPrefix(now);
    for (const { name } of receipts) this.#filters.add(day, name);
    return receipts.map((receipt) => encodeReceipt(receipt, day + receipt.name));
  }

  /** Another process may write to the backend before this store opens again. */
  closing(): void {
    this.#filters = new ReceiptFilters(this.#engine.backend);
  }

  /** See `GroupStorage.readReceipt`. */
  async read(name: string, now: number): Promise<Uint8Array | undefined> {
    const day = Math.floor(now / DAY_MS);
    // Tomorrow, too: the clock may have been set back.
    if (this.#days?.day !== day) this.#days = { day, prefixes: [now - DAY_MS, now, now + DAY_MS].map(dayPrefix) };
    const keys = this.#filters.keysToRead(this.#days.prefixes, name);
    if (keys.length === 0) return undefined;
    const values = await this.#reader.getMany(keys);
    for (const [index, key] of keys.entries()) {
      const value = values[index];
      if (value === undefined) continue;
      const end = checkSeal(value, key);
      if (value[0] === VERSION) return value.subarray(1, end);
      throw newerFormat("a receipt", value[0]);
    }
    return undefined;
  }

  /** Removes the receipts from before yesterday in the background, once a day. */
  sweep(now: number): void {
    const below = dayPrefix(now - DAY_MS);
    if (below === this.#sweptBelow) return;
    this.#sweptBelow = below;
    this.#filters.dropBelow(below);
    // The next call tries again.
    this.#remove(below).catch(() => (this.#sweptBelow = ""));
  }

  /** One short scan for each page: a long one would keep the engine from freeing what is removed. */
  async #remove(below: string): Promise<void> {
    const { backend } = this.#engine;
    const limit = Math.min(PAGE_ENTRIES_MAX, backend.capabilities.atomicOpsMax);
    let after: string | undefined = RECEIPT_SPACE;
    while (after !== undefined) {
      const keys: string[] = [];
      for await (const page of backend.scan({ prefix: RECEIPT_SPACE, after, limit, values: false })) {
        for (const { key } of page) if (key < below && isKey(key)) keys.push(key);
      }
      if (keys.length > 0) await this.#write(keys.map((key) => ({ op: "del", key })));
      after = keys.at(-1);
    }
  }
}

function dayPrefix(time: number): string {
  return RECEIPT_SPACE + encodeUint(Math.max(0, Math.floor(time / DAY_MS)));
}
