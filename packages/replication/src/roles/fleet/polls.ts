// Polls the shared journal, and applies the revocations that it reports.
import { nextTurn } from "@coppice/storage/basics";
import type { SharedChanges } from "@coppice/storage/fleet";
import type { FleetEnvironment } from "./environment.ts";
import type { Follower } from "./follower.ts";
import { Tails } from "./tails.ts";

/** After this long without a poll, starting again costs less than reading the feed. */
const CURSOR_MS = 10_000;

/**
 * A write may have been committed after a revocation that the last poll was too early for. So a write reaches users only after
 * a poll that began when this server had it, or that has brought it. A poll that runs beside a round leaves the changed groups to
 * the next round.
 */
export class Polls {
  /** The era and the time of the last poll that has succeeded. */
  era = 0;
  polledAt = 0;
  readonly #environment: FleetEnvironment;
  readonly #follower: Follower;
  readonly #hear: (changes: SharedChanges) => void;
  readonly #listeners = new Map<() => Promise<void> | void, string>();
  /** Listeners whose kind has changed. */
  readonly #due = new Set<() => Promise<void> | void>();
  /** What no round has taken yet. */
  readonly #keys = new Set<string>();
  #tails = new Tails();
  #hasGap = false;
  /** Whether the revocations of all polls so far apply here. */
  #isApplied = false;
  /** Whether a group that permissions depend on has changed since they were read here. */
  #mustReadRequired = false;
  #cursor: string | undefined;
  #last: Promise<void> = Promise.resolve();
  #next: Promise<void> | undefined;

  /** `hear` takes the notes of a poll, and must not throw. */
  constructor(environment: FleetEnvironment, follower: Follower, hear: (changes: SharedChanges) => void) {
    this.#environment = environment;
    this.#follower = follower;
    this.#hear = hear;
  }

  /** Whether this server takes clients or HTTP requests, both of which listen for their credentials. */
  get hasListeners(): boolean {
    return this.#listeners.size > 0;
  }

  /** See `Fleet.onKept`. */
  onKept(kind: string, fn: () => Promise<void> | void): () => void {
    const listener = (): Promise<void> | void => fn();
    this.#listeners.set(listener, kind);
    return () => void (this.#listeners.delete(listener), this.#due.delete(listener));
  }

  /** Resolves once the revocations that were committed before this call apply here. Callers share the next poll. */
  next(): Promise<void> {
    const begin = (): Promise<void> => ((this.#next = undefined), this.#run());
    return (this.#next ??= this.#last = this.#last.then(begin, begin));
  }

  /** Returns the groups that have changed since the last call. */
  take(): Pick<SharedChanges, "keys" | "hasGap"> & { readonly tails: Tails | undefined } {
    const mayUseTails = this.#isApplied && this.era === this.#environment.eras.count;
    const changes = { keys: [...this.#keys], hasGap: this.#hasGap, tails: mayUseTails ? this.#tails : undefined };
    this.#tails = new Tails();
    this.#keys.clear();
    this.#hasGap = false;
    return changes;
  }

  async #run(): Promise<void> {
    await this.#poll();
    if (this.#mustReadRequired) await this.#readRequired();
    this.#isApplied = !this.#mustReadRequired;
  }

  async #readRequired(): Promise<void> {
    this.#mustReadRequired = false;
    try {
      // Users may read these groups, too.
      await this.#follower.readRequired(() => this.#poll());
    } catch (error) {
      this.#mustReadRequired = true;
      throw error;
    }
    await nextTurn();
  }

  async #poll(): Promise<void> {
    const { journal, counts, ended, eras } = this.#environment;
    const { interest, required } = this.#follower;
    const era = eras.count;
    const isRecent = era === this.era && performance.now() - this.polledAt < CURSOR_MS;
    ended.throwIfAborted();
    const changes = await journal.poll(isRecent ? this.#cursor : undefined, interest);
    ended.throwIfAborted();
    const { keys, kinds, notes, hasGap } = changes;
    [this.#cursor, this.era, this.polledAt] = [changes.cursor, era, performance.now()];
    counts.polls++;
    counts.polledAt = this.#environment.now();
    for (const key of keys) this.#keys.add(key);
    this.#tails.add(changes);
    this.#isApplied = false;
    this.#hasGap ||= hasGap;
    this.#mustReadRequired ||= required.size > 0 && (hasGap || keys.some((key) => required.has(key)));
    for (const [listener, kind] of this.#listeners) if (hasGap || kinds.includes(kind)) this.#due.add(listener);
    try {
      // A recheck among the notes must see the new tokens and shares.
      for (const listener of this.#due) {
        await listener();
        this.#due.delete(listener);
      }
    } finally {
      if (!ended.aborted) this.#hear(changes);
    }
    // Callbacks that answer from memory finish their rechecks in this turn.
    if (hasGap || notes.some(({ key }) => key === "")) await nextTurn();
  }
}
