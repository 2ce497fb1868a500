// Reads as many groups of a batch as fit into one call. Only a few groups are loaded at a time, and none stays open.
import type { Backlog, Pending } from "./backlog.ts";
import { type Captured, type FeedEnvironment, capture, whileOpen } from "./capture.ts";
import type { Ledger } from "./ledger.ts";

/** Across all attempts of a feed. */
const LOADS_MAX = 4;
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
  readonly #waiting: (() => void)[] = [];
  #loads = 0;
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
    // Each worker queues for one load at a time, so that a new change does not wait for a whole batch.
    const work = async (): Promise<void> => {
      for (const pending of stored) if (!reading.isFull) await this.#inTurn(() => readOne(pending));
    };
    await Promise.all([...Array.from(loaded, readOne), ...Array.from({ length: LOADS_MAX }, work)]);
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

  async #inTurn(load: () => Promise<void>): Promise<void> {
    if (this.#loads++ >= LOADS_MAX) await new Promise<void>((resolve) => this.#waiting.push(resolve));
    await load();
    this.#loads--;
    this.#waiting.shift()?.();
  }
}
