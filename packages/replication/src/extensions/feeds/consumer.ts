// Competes for the claim of one feed, and delivers while it has it.
import { decodeGroupKey, formatGroupId } from "@coppice/storage";
import { Bucket } from "../../core/peers/peer-meter.ts";
import { ReplicationError, closed } from "../../error.ts";
import type { FeedStatus } from "../../node/feed.ts";
import { Caller, type CallerEnvironment } from "./caller.ts";
import type { FeedEnvironment } from "./capture.ts";
import { Delivery } from "./delivery.ts";
import { Ledger, type Reserve, type Unstored, writeAll } from "./ledger.ts";
import { type FeedState, STATE, USERS, doubtOf, newTag, restartOf } from "./records.ts";
import { reasonOf } from "./sink-failure.ts";
import { LEASE_MS } from "./source.ts";
import { type BacklogStatus, Standby } from "./standby.ts";

const TICK_MS = 1000;
/** Doubts of other servers are rare, and the list may be long. */
const DOUBTS_PER_MS = 1;
const NOTICES_BURST = 5;
/** A server that was out of contact for longer may have missed a whole era. */
const RESTART_MS_MAX = 120_000;

/** The time for which this node has the claim. */
interface Term {
  readonly ledger: Ledger;
  readonly delivery: Delivery;
  readonly caller: Caller;
  readonly end: AbortController;
  readonly reserve: Reserve | undefined;
  /** The highest position before this term. */
  floor?: number;
  claimedAt: number;
  doubtsReadAt: number;
  needsScan: boolean;
  /** When the first scan ended. */
  scannedAt: number | undefined;
  isBusy: boolean;
  /** When the backlog that it has inherited began to wait. */
  readonly since: number;
}

export class Consumer {
  readonly #environment: FeedEnvironment;
  readonly #notices = new Bucket(1 / 10_000, NOTICES_BURST);
  /** Doubts that are not stored yet. */
  readonly #doubts = new Set<string>();
  readonly #standby: Standby | undefined;
  #owner = newTag();
  #term: Term | undefined;
  /** Whether the storage had none of the feed's groups before this node could write or replicate. */
  #wasEmpty = Promise.resolve(false);
  #generation = 0;
  /** The era of that generation, and when this server last reached the storage in it. */
  #contact: { readonly era: string | undefined; readonly at: number } | undefined;
  #formerEra: string | undefined;
  #unstored: Unstored | undefined;
  #position = 0;
  #timer: ReturnType<typeof setInterval> | undefined;
  #isTicking = false;
  /** Whether this node has stored a request to start over, and has not ended its term since. */
  #isRestartDue = false;
  #isStopped = false;
  #delivered = 0;
  #failures = 0;
  /** The last error about a deleted group. Only its repetition is a failure. */
  #overtaken: string | undefined;
  #error: { readonly message: string; readonly at: number } | undefined;

  constructor(environment: FeedEnvironment) {
    this.#environment = environment;
    const { name, source } = environment;
    this.#standby = source.board && new Standby(name, source.board);
  }

  start(): void {
    const { source, sink } = this.#environment;
    // In doubt, stale rows are better than missing ones.
    this.#wasEmpty = source.isEmpty(sink.selection).catch(() => true);
    this.#timer = setInterval(() => void this.#tick(), TICK_MS);
    this.#timer.unref?.();
    void this.#tick();
  }

  /** Does not wait for the handler, whose batch is delivered again. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    clearInterval(this.#timer);
    await this.#resign();
  }

  changed(key: string): void {
    this.#term?.delivery.add(key);
  }

  missed(): void {
    if (this.#term !== undefined) this.#term.needsScan = true;
  }

  /** Stores a request to send every group again. Any server's term finds it, but reports no backlog until then. */
  async startOver(): Promise<void> {
    const { name, source, sink } = this.#environment;
    await source.write([restartOf(name, sink.home)]);
    this.#isRestartDue = this.#term !== undefined;
    void this.#tick();
  }

  status(): FeedStatus {
    return {
      name: this.#environment.name,
      isActive: this.#term?.scannedAt !== undefined && !this.#isEnding(),
      delivered: this.#delivered,
      failures: this.#failures,
      ...this.#backlog(),
    };
  }

  #backlog(): BacklogStatus {
    const [now, error, term] = [performance.now(), this.#error, this.#term];
    const all = term?.delivery.backlog.all;
    let [oldest, failing, refusedRows] = [now, 0, 0];
    for (const { since, isFailing, rest } of all?.values() ?? []) {
      oldest = Math.min(oldest, since);
      if (isFailing) failing++;
      refusedRows += rest?.refused.length ?? 0;
    }
    const isStuck =
      term !== undefined &&
      (!term.ledger.isComplete || term.scannedAt === undefined || term.delivery.pruner.failures > 0);
    return {
      pending: all?.size ?? 0,
      failing,
      refusedRows,
      lagMs: Math.round(now - oldest),
      ...(term?.scannedAt === undefined && this.#standby?.status()),
      ...(error && (failing > 0 || isStuck || now - error.at < 2 * TICK_MS) && { error: error.message }),
    };
  }

  async #tick(): Promise<void> {
    if (this.#isTicking) return;
    this.#isTicking = true;
    try {
      await this.#claim();
      const term = this.#term;
      if (term?.isBusy === false) void this.#maintain(term);
      if (term?.scannedAt !== undefined) await this.#report(term);
    } catch (error) {
      this.#failed(error);
    } finally {
      this.#isTicking = false;
    }
  }

  async #claim(): Promise<void> {
    const { name, source, sink } = this.#environment;
    const { generation } = source;
    if (this.#generation !== generation) {
      await this.#resign();
      await this.#enterEra(generation);
      this.#generation = generation;
    }
    // The next term starts over, when no call of this one can be acknowledged any more.
    if (this.#isEnding()) await this.#resign();
    await this.#storeDoubts();
    const mayClaim = this.#term !== undefined || this.#standby === undefined || (await this.#standby.watch());
    const [startedAt, owner] = [performance.now(), this.#owner];
    if (this.#isStopped || !mayClaim) return;
    const isClaimed = await source.claim(name, owner, sink.selection);
    if (this.#isStopped) return await source.release(name, owner);
    if (this.#generation !== source.generation) return;
    if (isClaimed || this.#term === undefined) this.#contact = { era: source.eraOf(sink), at: startedAt };
    // After an expiry, another server may have had a whole term in between.
    if (!isClaimed || (this.#term !== undefined && !this.#isClaimed(this.#term))) return await this.#resign();
    this.#term ??= this.#begin();
    this.#term.claimedAt = startedAt;
  }

  /** Requests a start-over, unless the records are those of the era from which this server has seen a clean restart. */
  async #enterEra(generation: number): Promise<void> {
    const { name, source, sink } = this.#environment;
    const states = await source.list<FeedState>(name, STATE);
    const [era, { era: former, at = 0 } = {}] = [source.eraOf(sink), this.#contact];
    const isRestart =
      generation === this.#generation + 1 &&
      source.isCleanRestart?.(former, era) === true &&
      states.some(({ body }) => (body.era === era ? body.formerEra : body.era) === former);
    this.#formerEra = isRestart && performance.now() - at < RESTART_MS_MAX ? former : undefined;
    // The stored era does not always tell: a backup may be older than the feed, and a machine's snapshot keeps the era.
    if (!isRestart) await source.write([restartOf(name, sink.home)]);
    this.#contact = { era, at: performance.now() };
  }

  async #report({ caller }: Term): Promise<void> {
    if ((await this.#standby?.report(this.#backlog(), caller.failingSince)) !== true) return;
    const { name, driver } = this.#environment;
    const message = `this server hands the feed ${name} over to another, because all its calls to the sink fail`;
    driver.options.logger.warn({ event: "feed-handed-over", feed: name }, message);
    await this.#resign();
  }

  #isEnding(): boolean {
    return this.#term?.ledger.isComplete === true && (this.#isRestartDue || this.#term.ledger.restarts.size > 0);
  }

  #isClaimed({ claimedAt }: Term): boolean {
    return this.#environment.source.isExclusive || performance.now() - claimedAt < LEASE_MS;
  }

  async #storeDoubts(): Promise<void> {
    const { name, source } = this.#environment;
    const keys = [...this.#doubts];
    this.#doubts.clear();
    try {
      await writeAll(
        source,
        keys.map((key) => doubtOf(name, key)),
      );
    } catch (error) {
      for (const key of keys) this.#doubts.add(key);
      throw error;
    }
  }

  #begin(): Term {
    const { name, source, sink } = this.#environment;
    const [end, { generation }] = [new AbortController(), source];
    const environment: CallerEnvironment = {
      ...this.#environment,
      ended: end.signal,
      isClaimed: () => generation === source.generation && this.#isClaimed(term),
      failed: (error, key) => generation === source.generation && this.#failed(error, key),
      doubt: (keys) => keys.forEach((key) => this.#doubts.add(key)),
    };
    const caller = new Caller(environment);
    const reserve = sink.reserve && ((position: number): Promise<number> => caller.reserve(position));
    const ledger = new Ledger(name, sink, source, this.#owner, reserve);
    const succeeded = (changes: number): void => {
      this.#delivered += changes;
      this.#standby?.succeeded();
    };
    const delivery = new Delivery({ ...environment, ledger, caller, succeeded });
    const progress = { claimedAt: 0, doubtsReadAt: 0, needsScan: true, scannedAt: undefined, isBusy: false };
    const since = performance.now() - (this.#standby?.status().lagMs ?? 0);
    const term: Term = { ledger, delivery, caller, end, reserve, since, ...progress };
    return term;
  }

  async #resign(): Promise<void> {
    const [term, owner] = [this.#term, this.#owner];
    if (term === undefined) return;
    [this.#term, this.#owner, this.#isRestartDue] = [undefined, newTag(), false];
    this.#position = Math.max(this.#position, term.ledger.position);
    term.end.abort(this.#isStopped ? closed() : new Error("this server no longer delivers the feed"));
    // Otherwise the last deliveries are repeated.
    await term.ledger.flush().catch(() => {});
    if (term.ledger.isComplete) this.#unstored = term.ledger.unstored;
    const { name, source } = this.#environment;
    // Otherwise the claim expires.
    await source.release(name, owner).catch(() => {});
  }

  /** Runs beside the renewals, because it may take longer than a claim lasts. */
  async #maintain(term: Term): Promise<void> {
    const { ledger, delivery } = term;
    term.isBusy = true;
    try {
      await ledger.flush();
      await delivery.fold();
      if (!ledger.isComplete) await this.#load(term);
      if (term.needsScan) await this.#scan(term);
      if (term.scannedAt !== undefined) void delivery.pruner.run(term.scannedAt);
      if (performance.now() - term.doubtsReadAt < ledger.doubts.size / DOUBTS_PER_MS) return;
      for (const key of await ledger.readDoubts()) delivery.add(key, true);
      term.doubtsReadAt = performance.now();
    } catch (error) {
      if (!term.end.signal.aborted) this.#failed(error);
    } finally {
      term.isBusy = false;
    }
  }

  async #load(term: Term): Promise<void> {
    const { ledger, delivery, caller, end, reserve } = term;
    const { name, source, driver, sink } = this.#environment;
    for (const { key } of await source.list(name, USERS)) delivery.add(key, true, term.since);
    let isRestored: boolean;
    try {
      // Asked once, so that a sink that takes one request at a time gets to the reservation.
      term.floor ??= Math.max(this.#position, (await reserve?.(0)) ?? 0);
      const [held, wasEmpty] = [await caller.versions(), await this.#wasEmpty];
      isRestored = await ledger.load({
        floor: term.floor,
        held,
        wasEmpty,
        formerEra: this.#formerEra,
        unstored: this.#unstored,
      });
    } catch (error) {
      // The status shows the backlog while the sink is down.
      if (term.needsScan && !end.signal.aborted) await ledger.readDelivered().then(() => this.#scan(term));
      throw error;
    }
    caller.failingSince = undefined;
    [term.needsScan, term.scannedAt] = [true, undefined];
    end.signal.throwIfAborted();
    if (isRestored) {
      const rest =
        (sink.prune ?? sink.versions) === undefined
          ? "; without versions, or reserve and a prune, groups that have vanished stay in its sink"
          : "";
      const message = `the feed ${name} sends every group again, because its storage may have been restored${rest}`;
      driver.options.logger.warn({ event: "feed-starts-over", feed: name }, message);
    }
    delivery.wake();
  }

  async #scan(term: Term): Promise<void> {
    const { source, sink } = this.#environment;
    const { ledger, delivery } = term;
    const vanished = new Set(ledger.delivered.keys());
    const isFirst = term.scannedAt === undefined;
    const add = (key: string): void => {
      if (isFirst) delivery.add(key, true, term.since);
      else delivery.add(key, delivery.backlog.all.has(key));
    };
    term.needsScan = false;
    try {
      await source.scan(sink.selection, ledger.delivered, (key, isSame) => {
        vanished.delete(key);
        if (!isSame) add(key);
      });
    } catch (error) {
      term.needsScan = true;
      throw error;
    }
    for (const key of vanished) add(key);
    // These come last, because the sink probably has them.
    if (isFirst) for (const key of ledger.doubts.keys()) add(key);
    term.scannedAt ??= performance.now();
  }

  #failed(error: unknown, key?: string): void {
    if (this.#isStopped) return;
    const { name, driver } = this.#environment;
    const group = key === undefined ? undefined : decodeGroupKey(key);
    const reason = reasonOf(error);
    // The handler has opened a group that was just deleted. The next call delivers that deletion.
    const isOvertaken =
      error instanceof ReplicationError && error.code === "GROUP_DELETED" && reason !== this.#overtaken;
    if (isOvertaken) return void (this.#overtaken = reason);
    const message = group === undefined ? reason : `group ${formatGroupId(group)}: ${reason}`;
    this.#failures++;
    this.#error = { message, at: performance.now() };
    if (this.#notices.take(1, performance.now()))
      driver.notice("FEED_FAILED", `the feed ${name} will try again: ${message}`, group === undefined ? {} : { group });
  }
}
