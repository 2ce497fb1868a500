// Makes the calls on one map or model take effect in the order in which they were made.
import { nextTurn } from "@coppice/storage/basics";
import { type SharedRows, closedError } from "./shared-rows.ts";

/** What a write replaces in a row: some fields, or all of it. */
export type Replaced = readonly string[] | "all";

/** The steps of an update, which are repeated until `write` succeeds. */
export interface UpdateSteps<Before, Change, Result> {
  read(): Promise<Before>;
  /** The program's function. */
  change(before: Before): Change | Promise<Change>;
  /**
   * Resolves to undefined if the row is no longer `before`.
   *
   * @param replaced what later calls have written meanwhile, and must stay
   */
  write(before: Before, change: Change, replaced: Replaced): Promise<{ readonly result: Result } | undefined>;
}

interface Update {
  replaced: Replaced;
  hasCalledBack: boolean;
  ended?: Promise<unknown>;
}

/** The calls that wait for one that takes several requests. They start synchronously, so that no new call passes them. */
type Waiting = (() => void)[];

/**
 * The service keeps requests for one key in order, so a call of one request is sent at once. A call of several requests
 * holds its key. The function of an update holds it for one turn of the event loop at most, because it may wait for other calls.
 */
export class CallOrder {
  readonly #rows: SharedRows;
  /** Of each key, those who wait for the last call that holds it. */
  readonly #held = new Map<string, Waiting>();
  /** The same for all other keys. */
  #allHeld: Waiting | undefined;
  readonly #updates = new Map<string, Set<Update>>();
  /** Calls that are under way without holding a key. */
  readonly #pending = new Set<Promise<unknown>>();
  #callbacks = 0;
  #closing: Promise<void> | undefined;

  constructor(rows: SharedRows) {
    this.#rows = rows;
  }

  /** The function of an update that `close` waits for may still make calls. */
  #checkOpen(): void {
    if (this.#closing !== undefined && this.#callbacks === 0) throw closedError();
  }

  /** A call of one request. */
  send<Result>(key: string, call: () => Promise<Result>): Promise<Result> {
    this.#checkOpen();
    const waiting = this.#held.get(key) ?? this.#allHeld;
    return waiting === undefined ? call() : new Promise((resolve) => waiting.push(() => resolve(call())));
  }

  /** A call of one request that replaces or deletes a row. */
  replace<Result>(key: string, call: () => Promise<Result>): Promise<Result> {
    return this.#updates.has(key) ? this.hold(key, "all", call) : this.send(key, call);
  }

  /** A write of several requests. */
  async hold<Result>(key: string, replaced: Replaced, call: () => Promise<Result>): Promise<Result> {
    this.#checkOpen();
    const earlier = [...(this.#updates.get(key) ?? [])];
    const release = await this.#acquire(key);
    try {
      const result = await call();
      for (const update of earlier) {
        update.replaced = replaced === "all" || update.replaced === "all" ? "all" : [...update.replaced, ...replaced];
      }
      return result;
    } finally {
      release();
    }
  }

  /** A write to any number of keys. It resolves to a test for the keys that it has replaced or deleted. */
  async holdAll(call: () => Promise<(key: string) => boolean>): Promise<void> {
    this.#checkOpen();
    const earlier = [...this.#updates].map(([key, updates]) => [key, [...updates]] as const);
    const ready = this.#earlierEnded();
    const waiting: Waiting = [];
    this.#held.clear();
    this.#allHeld = waiting;
    try {
      await ready;
      const covers = await call();
      for (const [key, updates] of earlier) if (covers(key)) for (const update of updates) update.replaced = "all";
    } finally {
      if (this.#allHeld === waiting) this.#allHeld = undefined;
      for (const start of waiting) start();
    }
  }

  /** Resolves to the function that releases the key; further calls of that function do nothing. */
  #acquire(key: string): Promise<() => void> {
    const before = this.#held.get(key) ?? this.#allHeld;
    const waiting: Waiting = [];
    this.#held.set(key, waiting);
    const release = (): void => {
      if (this.#held.get(key) === waiting) this.#held.delete(key);
      for (const start of waiting.splice(0)) start();
    };
    return new Promise((resolve) => (before === undefined ? resolve(release) : before.push(() => resolve(release))));
  }

  async update<Before, Change, Result>(key: string, steps: UpdateSteps<Before, Change, Result>): Promise<Result> {
    this.#checkOpen();
    const update: Update = { replaced: [], hasCalledBack: false };
    const updates = this.#updates.get(key) ?? new Set();
    this.#updates.set(key, updates.add(update));
    try {
      return (await (update.ended = this.#track(this.#attempts(key, update, steps)))) as Result;
    } finally {
      updates.delete(update);
      if (updates.size === 0) this.#updates.delete(key);
    }
  }

  async #attempts<Before, Change, Result>(
    key: string,
    update: Update,
    steps: UpdateSteps<Before, Change, Result>,
  ): Promise<Result> {
    let release = await this.#acquire(key);
    try {
      for (;;) {
        const before = await steps.read();
        let change: Change;
        let [isRunning, isReleased] = [true, false];
        update.hasCalledBack = true;
        this.#callbacks++;
        try {
          const returned = steps.change(before);
          if (typeof (returned as Partial<PromiseLike<Change>> | undefined)?.then === "function") {
            void nextTurn().then(() => {
              if (!isRunning) return;
              isReleased = true;
              release();
            });
          }
          change = await returned;
        } finally {
          isRunning = false;
          this.#callbacks--;
        }
        if (isReleased) release = await this.#acquire(key);
        const written = await steps.write(before, change, update.replaced);
        if (written !== undefined) return written.result;
      }
    } finally {
      release();
    }
  }

  /** A read of many keys. Later calls do not wait for it, so that their writes still share commits. */
  afterEarlier<Result>(call: () => Promise<Result>): Promise<Result> {
    this.#checkOpen();
    return this.#track(this.#earlierEnded().then(call));
  }

  /** Starts a scan after the earlier calls. It holds nothing, so the loop may write. */
  async *scan<Row>(rows: AsyncGenerator<Row, void, undefined>): AsyncGenerator<Row, void, undefined> {
    const first = await this.afterEarlier(() => rows.next());
    if (first.done === true) return;
    yield first.value;
    yield* rows;
  }

  async sync(table: string): Promise<void> {
    this.#checkOpen();
    // A function that has been called may be the caller, and would wait for itself.
    const updates = [...this.#updates.values()].flatMap((ofKey) => [...ofKey].filter((one) => !one.hasCalledBack));
    const earlier = Promise.allSettled([this.#earlierEnded(), ...updates.map(({ ended }) => ended)]);
    await this.#track(earlier.then(() => this.#rows.call(table, "sync", [])));
  }

  /** Idempotent. */
  close(): Promise<void> {
    return (this.#closing ??= this.#close());
  }

  async #close(): Promise<void> {
    while (this.#pending.size > 0) await Promise.allSettled(this.#pending);
    await this.#earlierEnded();
    await this.#rows.close();
  }

  #track<Result>(call: Promise<Result>): Promise<Result> {
    const end = (): boolean => this.#pending.delete(call);
    this.#pending.add(call);
    call.then(end, end);
    return call;
  }

  /** Resolves once the calls made so far have ended, except for updates that wait for their function. */
  async #earlierEnded(): Promise<void> {
    const held = [...this.#held.values(), ...(this.#allHeld === undefined ? [] : [this.#allHeld])];
    if (held.length > 0) await Promise.all(held.map((waiting) => new Promise<void>((start) => waiting.push(start))));
    await this.#rows.answered();
  }
}
