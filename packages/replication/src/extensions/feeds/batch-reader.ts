// Reads as many groups of a batch as fit into one call. None of them stays open.
import type { Backlog, Pending } from "./backlog.ts";
import { type Captured, type FeedEnvironment, capture, whileOpen } from "./capture.ts";
import type { Ledger } from "./ledger.ts";

/** The groups that are loaded at a time. Those beyond what a call takes would be loaded in vain. */
const [LOADS_MIN, LOADS_MAX] = [4, 100];
/** While attempts hold this much of groups that exceed a call, further such groups wait. */
const LARGE_BYTES_MAX = 8 << 20;
const LARGE_WAIT_MS = 200;

interface ReaderEnvironment extends FeedEnvironment {
  readonly ledger: Ledger;
  readonly ended: AbortSignal;
}

export interface Reading {
  readonly read: Map<Pending, Captured>;
  readonly errors: Map<Pending, unknown>;
  /** The room that the groups leave in the call. */
  room: number;
  isFull: boolean;
  largeBytes: number;
}

export class BatchReader {
  readonly #environment: ReaderEnvironment;
  readonly #backlog: Backlog;
  /** Follows the number of groups that have fitted into recent calls. */
  #loads = LOADS_MIN;
  #largeBytes = 0;

  constructor(environment: ReaderEnvironment, backlog: Backlog) {
    this.#environment = environment;
    this.#backlog = backlog;
  }

  /** Returns the groups that do not fit to the backlog. Call {@link release} when the attempt has ended. */
  async read(batch: readonly Pending[]): Promise<Reading> {
    const { sink, driver, ended } = this.#environment;
    const reading: Reading = { read: new Map(), errors: new Map(), room: sink.bytesMax, isFull: false, largeBytes: 0 };
    const dropped = new Set<Pending>();
    const readOne = async (pending: Pending): Promise<void> => {
      if (reading.isFull || ended.aborted || this.#defers(pending)) return;
      try {
        if (!(await whileOpen(this.#environment, pending.key, ended, () => this.#add(reading, pending))))
          dropped.add(pending);
      } catch (error) {
        reading.errors.set(pending, error);
      }
    };
    const loaded = new Set(batch.filter(({ key }) => driver.core.groups.get(key)?.phase === "active"));
    const stored = batch.filter((pending) => !loaded.has(pending)).values();
    const work = async (): Promise<void> => {
      for (const pending of stored) await readOne(pending);
    };
    await Promise.all([...Array.from(loaded, readOne), ...Array.from({ length: this.#loads }, work)]);
    this.#loads = Math.min(LOADS_MAX, Math.max(reading.read.size, reading.isFull ? LOADS_MIN : this.#loads));
    for (const pending of batch) {
      if (dropped.has(pending)) this.#backlog.done(pending);
      else if (!reading.read.has(pending) && !reading.errors.has(pending)) {
        // Groups that are read faster must not crowd it out again.
        pending.isAlone ||= pending === batch[0];
        this.#backlog.putBack(pending, true);
      }
    }
    return reading;
  }

  release({ largeBytes }: Reading): void {
    this.#largeBytes -= largeBytes;
  }

  #add(reading: Reading, pending: Pending): void {
    if (reading.isFull) return;
    const { ledger, sink, driver } = this.#environment;
    const captured = capture(this.#environment, ledger, pending);
    pending.isLarge = captured.bytes > sink.bytesMax;
    if (this.#defers(pending)) return;
    const isAlone = pending.isLarge || captured.isUnfinished;
    reading.isFull = isAlone || captured.bytes > reading.room;
    if (reading.isFull && reading.read.size > 0) return void (pending.isAlone = isAlone);
    reading.read.set(pending, captured);
    reading.room -= captured.bytes;
    if (!pending.isLarge) return;
    const { stateBytes = 0, journalBytes = 0 } = driver.core.groups.get(pending.key) ?? {};
    reading.largeBytes = Math.max(captured.bytes, stateBytes + journalBytes);
    this.#largeBytes += reading.largeBytes;
  }

  #defers(pending: Pending): boolean {
    if (pending.isLarge !== true || this.#largeBytes < LARGE_BYTES_MAX) return false;
    pending.retryAt = performance.now() + LARGE_WAIT_MS;
    return true;
  }
}
