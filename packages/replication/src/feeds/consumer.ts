// Competes for the claim of one feed, and delivers while it has it.
import { decodeGroupKey, encodeGroupId, formatGroupId } from "@coppice/storage";
import { abortable, backoffMs, withTimeout } from "@coppice/storage/basics";
import { Bucket } from "../core/peers/peer-meter.ts";
import { ReplicationError, closed } from "../error.ts";
import type { FeedStatus, FeedVersion } from "../node/feed.ts";
import type { FeedEnvironment } from "./capture.ts";
import { Delivery } from "./delivery.ts";
import { Ledger, type Reserve, writeAll } from "./ledger.ts";
import { USERS, doubtOf, newTag, restartOf } from "./records.ts";
import { LEASE_MS } from "./source.ts";

const TICK_MS = 1000;
/** Doubts of other servers are rare, and the list may be long. */
const DOUBTS_PER_MS = 1;
const NOTICES_BURST = 5;
const PRUNE_RETRY_MS_MAX = 30_000;

/** The time for which this node has the claim. */
interface Term {
  readonly ledger: Ledger;
  readonly delivery: Delivery;
  readonly end: AbortController;
  readonly reserve: Reserve | undefined;
  claimedAt: number;
  doubtsReadAt: number;
  needsScan: boolean;
  /** When the first scan ended. */
  scannedAt: number | undefined;
  isBusy: boolean;
  /** When `prune` may be called next, and how often it has failed. */
  pruneAt: number;
  pruneFailures: number;
}

export class Consumer {
  readonly #environment: FeedEnvironment;
  readonly #notices = new Bucket(1 / 10_000, NOTICES_BURST);
  /** Doubts that are not stored yet. */
  readonly #doubts = new Set<string>();
  #owner = newTag();
  #term: Term | undefined;
  /** Whether the storage had none of the feed's groups before this node could write or replicate. */
  #wasEmpty = Promise.resolve(false);
  #generation = 0;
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
    const now = performance.now();
    const all = this.#term?.delivery.backlog.all;
    let [oldest, failing] = [now, 0];
    for (const { since, failures } of all?.values() ?? []) {
      oldest = Math.min(oldest, since);
      if (failures > 0) failing++;
    }
    const [error, term] = [this.#error, this.#term];
    const isStuck =
      term !== undefined && (!term.ledger.isComplete || term.scannedAt === undefined || term.pruneFailures > 0);
    return {
      name: this.#environment.name,
      isActive: term?.scannedAt !== undefined && !this.#isEnding(),
      pending: all?.size ?? 0,
      failing,
      lagMs: Math.round(now - oldest),
      delivered: this.#delivered,
      failures: this.#failures,
      ...(error && (failing > 0 || isStuck || now - error.at < 2 * TICK_MS) && { error: error.message }),
    };
  }

  async #tick(): Promise<void> {
    if (this.#isTicking) return;
    this.#isTicking = true;
    try {
      await this.#claim();
      if (this.#term?.isBusy === false) void this.#maintain(this.#term);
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
      // The stored era does not always tell: a backup may be older than the feed, and a machine's snapshot keeps the era.
      await source.write([restartOf(name, sink.home)]);
      this.#generation = generation;
    }
    // The next term starts over, when no call of this one can be acknowledged any more.
    if (this.#isEnding()) await this.#resign();
    await this.#storeDoubts();
    const [startedAt, owner] = [performance.now(), this.#owner];
    if (this.#isStopped) return;
    const isClaimed = await source.claim(name, owner, sink.selection);
    if (this.#isStopped) return await source.release(name, owner);
    if (this.#generation !== source.generation) return;
    // After an expiry, another server may have had a whole term in between.
    if (!isClaimed || (this.#term !== undefined && !this.#isClaimed(this.#term))) return await this.#resign();
    this.#term ??= this.#begin();
    this.#term.claimedAt = startedAt;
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
    const reserve = sink.reserve && ((position: number): Promise<number> => this.#reserve(position, end.signal));
    const ledger = new Ledger(name, sink, source, this.#owner, reserve);
    const delivery = new Delivery({
      ...this.#environment,
      ledger,
      ended: end.signal,
      isClaimed: () => generation === source.generation && this.#isClaimed(term),
      succeeded: (changes) => void (this.#delivered += changes),
      failed: (error, key) => generation === source.generation && this.#failed(error, key),
      doubt: (keys) => keys.forEach((key) => this.#doubts.add(key)),
    });
    const progress = { claimedAt: 0, doubtsReadAt: 0, needsScan: true, scannedAt: undefined, isBusy: false };
    const term: Term = { ledger, delivery, end, reserve, ...progress, pruneAt: 0, pruneFailures: 0 };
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
      void this.#prune(term);
      if (performance.now() - term.doubtsReadAt < ledger.doubts.size / DOUBTS_PER_MS) return;
      for (const key of await ledger.readDoubts()) delivery.add(key);
      term.doubtsReadAt = performance.now();
    } catch (error) {
      if (!term.end.signal.aborted) this.#failed(error);
    } finally {
      term.isBusy = false;
    }
  }

  async #load(term: Term): Promise<void> {
    const { ledger, delivery, end, reserve } = term;
    const { name, source, driver, sink } = this.#environment;
    for (const { key } of await source.list(name, USERS)) delivery.add(key);
    let floor: number, held: FeedVersion[] | undefined;
    try {
      floor = Math.max(this.#position, (await reserve?.(0)) ?? 0);
      held = await this.#versions(end.signal);
    } catch (error) {
      // The status shows the backlog while the sink is down.
      if (term.needsScan && !end.signal.aborted) await ledger.readDelivered().then(() => this.#scan(term));
      throw error;
    }
    const isRestored = await ledger.load(floor, held, await this.#wasEmpty);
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
    for (const key of ledger.doubts.keys()) delivery.add(key);
    delivery.wake();
  }

  #ask<Answer>(
    option: string,
    limitMs: number,
    ended: AbortSignal,
    call: (signal: AbortSignal) => Answer | Promise<Answer>,
  ): Promise<Answer> {
    const late = (): Error =>
      new Error(`${option} gave no answer within ${this.#environment.sink.timeoutMs} ms (timeoutMs)`);
    return withTimeout(limitMs, late, [ended], (signal) => abortable(Promise.resolve(call(signal)), signal));
  }

  async #reserve(position: number, ended: AbortSignal): Promise<number> {
    const { reserve, timeoutMs } = this.#environment.sink;
    const highest = await this.#ask("reserve", timeoutMs, ended, (signal) => reserve?.(position, signal));
    if (typeof highest === "number" && Number.isSafeInteger(highest) && highest >= position) return highest;
    const answer = typeof highest === "number" ? highest : `a value of type ${typeof highest}`;
    throw new TypeError(
      `reserve must return the sink's highest position, a safe integer of at least ${position}, not ${answer}`,
    );
  }

  async #versions(ended: AbortSignal): Promise<FeedVersion[] | undefined> {
    const { versions, timeoutMs, selection } = this.#environment.sink;
    if (versions === undefined) return undefined;
    const held = [...(await this.#ask("versions", timeoutMs, ended, versions))];
    if (held.some(({ version, position }) => typeof version !== "string" || !Number.isSafeInteger(position)))
      throw new TypeError(
        "versions must return { group, version, position } as they were delivered; position is a number",
      );
    return held.filter(({ group }) => encodeGroupId(group).startsWith(selection));
  }

  async #scan(term: Term): Promise<void> {
    const { source, sink } = this.#environment;
    const { ledger, delivery } = term;
    const vanished = new Set(ledger.delivered.keys());
    term.needsScan = false;
    try {
      await source.scan(sink.selection, ledger.delivered, (key, isSame) => {
        vanished.delete(key);
        if (!isSame) delivery.add(key);
      });
    } catch (error) {
      term.needsScan = true;
      throw error;
    }
    for (const key of vanished) delivery.add(key);
    term.scannedAt ??= performance.now();
  }

  /** Waits for every group that the first scan has found, so that the sink never lacks one that exists. */
  async #prune(term: Term): Promise<void> {
    const { ledger, delivery, end, scannedAt } = term;
    const { staleBelow } = ledger;
    if (staleBelow === undefined || scannedAt === undefined || performance.now() < term.pruneAt) return;
    for (const { since } of delivery.backlog.all.values()) if (since <= scannedAt) return;
    const { prune, callMs } = this.#environment.sink;
    term.pruneAt = Infinity;
    try {
      await this.#ask("prune", callMs, end.signal, (signal) => prune?.(staleBelow, signal));
      await ledger.pruned();
      term.pruneFailures = 0;
    } catch (error) {
      term.pruneAt = performance.now() + backoffMs(term.pruneFailures++, TICK_MS, PRUNE_RETRY_MS_MAX);
      if (!end.signal.aborted) this.#failed(error);
    }
  }

  #failed(error: unknown, key?: string): void {
    if (this.#isStopped) return;
    const { name, driver } = this.#environment;
    const group = key === undefined ? undefined : decodeGroupKey(key);
    const reason = error instanceof Error ? error.message : String(error);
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
