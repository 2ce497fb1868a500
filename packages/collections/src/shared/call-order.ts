// Makes the calls on one map or model take effect in the order in which they were made.
import { nextTurn } from "@coppice/storage/basics";
import { type SharedRows, closedError } from "./shared-rows.ts";

/** The steps of an update, which are repeated until `write` succeeds. */
export interface UpdateSteps<Before, Change, Result> {
  read(): Promise<Before>;
  /** The program's function. */
  change(before: Before): Change | Promise<Change>;
  /** Resolves to undefined if the row is no longer `before`. */
  write(before: Before, change: Change): Promise<{ readonly result: Result } | undefined>;
}

/** The calls that wait for one that takes several requests. They start synchronously, so that no new call passes them. */
type Waiting = (() => void)[];

/**
 * The service keeps requests for one key in order, so a call of one request is sent at once. A call of several requests
 * holds its key. The function of an update holds it for one turn of the event loop at most, because it may wait for other calls.
 */
export class CallOrder {
  readonly #rows: SharedRows;
  /** For each key, the calls that wait for its last holder. */
  readonly #held = new Map<string, Waiting>();
  /** The same for all other keys. */
  #allHeld: Waiting | undefined;
  /** Calls that are under way without holding a key. */
  readonly #pending = new Set<Promise<unknown>>();
  #closing: Promise<void> | undefined;

  constructor(rows: SharedRows) {
    this.#rows = rows;
  }

  #checkOpen(): void {
    if (this.#closing !== undefined) throw closedError();
  }

  /** A call of one request. */
  send<Result>(key: string, call: () => Promise<Result>): Promise<Result> {
    this.#checkOpen();
    const waiting = this.#held.get(key) ?? this.#allHeld;
    return waiting === undefined ? call() : new Promise((resolve) => waiting.push(() => resolve(call())));
  }

  /** A write of several requests. */
  async hold<Result>(key: string, call: () => Promise<Result>): Promise<Result> {
    const release = await this.#acquire(key);
    return await call().finally(release);
  }

  /** A write to any number of keys. */
  async holdAll(call: () => Promise<void>): Promise<void> {
    this.#checkOpen();
    const ready = this.#earlierEnded();
    const waiting: Waiting = [];
    this.#held.clear();
    this.#allHeld = waiting;
    try {
      await ready.then(call);
    } finally {
      if (this.#allHeld === waiting) this.#allHeld = undefined;
      for (const start of waiting) start();
    }
  }

  /** Resolves to the function that releases the key; further calls of that function do nothing. */
  #acquire(key: string): Promise<() => void> {
    this.#checkOpen();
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
    let release = await this.#acquire(key);
    try {
      for (;;) {
        const before = await steps.read();
        const returned = steps.change(before);
        if (await outlastsTurn(returned)) {
          release();
          await returned;
          release = await this.#acquire(key);
        }
        const written = await steps.write(before, await returned);
        if (written !== undefined) return written.result;
      }
    } finally {
      release();
    }
  }

  /** A call about many keys that writes none. Later calls do not wait for it, so that their writes still share commits. */
  afterEarlier<Result>(call: () => Promise<Result>): Promise<Result> {
    this.#checkOpen();
    const result = this.#earlierEnded().then(call);
    const end = (): boolean => this.#pending.delete(result);
    this.#pending.add(result);
    result.then(end, end);
    return result;
  }

  /** Starts a scan after the earlier calls. It holds nothing, so the loop may write. */
  async *scan<Row>(rows: AsyncGenerator<Row, void, undefined>): AsyncGenerator<Row, void, undefined> {
    const first = await this.afterEarlier(() => rows.next());
    if (first.done === true) return;
    yield first.value;
    yield* rows;
  }

  /** Idempotent. */
  close(): Promise<void> {
    return (this.#closing ??= Promise.allSettled([...this.#pending, this.#earlierEnded()]).then(() =>
      this.#rows.close(),
    ));
  }

  /** Resolves once the calls made so far have ended, except for updates that wait for their function. */
  async #earlierEnded(): Promise<void> {
    const held = [...this.#held.values(), ...(this.#allHeld === undefined ? [] : [this.#allHeld])];
    if (held.length > 0) await Promise.all(held.map((waiting) => new Promise<void>((start) => waiting.push(start))));
    await this.#rows.answered();
  }
}

/** Whether a value is a promise that is still pending in the next turn of the event loop. Rejects as it does. */
function outlastsTurn(value: unknown): boolean | Promise<boolean> {
  if (typeof (value as Partial<PromiseLike<unknown>> | undefined)?.then !== "function") return false;
  return Promise.race([Promise.resolve(value).then(() => false), nextTurn().then(() => true)]);
}
