// Names that one server holds at a time: idempotency keys until their receipts are stored, locks, and clients.
import { abortable, backoffMs } from "@coppice/storage/basics";
import type { ClaimAnswer, SharedAppend, SharedClaim } from "@coppice/storage/fleet";
import { bytesToHex, randomBytes, sha256, utf8ToBytes } from "../../basics/bytes.ts";
import { ReplicationError, closed } from "../../error.ts";
import { isLocked } from "./client-claims.ts";
import { type FleetEnvironment, isFatal, pause, unreachable } from "./environment.ts";

/** Another server may take a claim over after this long. The writes that depend on it are then rolled back. */
const CLAIM_MS = 30_000;
/** With 0, the name would be busy for a claim that began before the last append, or after the journal's clock was set back. */
const EXPIRED_MS = -5 * 60_000;
const RECEIPT_MS = 24 * 3_600_000;
/** How long a request waits for another one with the same idempotency key. */
const RECEIPT_WAIT_MS = 2000;
const RETRY_MS_MAX = 100;
const CLOSING_RELEASE_TRIES = 5;

interface Held {
  readonly claim: SharedClaim;
  /** The group whose writes depend on it. */
  readonly key: string;
  /** From when another server may have taken it over, by `performance.now()`. */
  expiresAt: number;
  isLost: boolean;
  /** Called when it is lost. Returns true if this server's own writes do not depend on it. */
  undo?: (() => boolean) | undefined;
  /** Of a receipt whose commit has begun. */
  body?: Uint8Array;
}

/** A receipt in a commit. */
export interface StoredReceipt {
  readonly held: Held;
  /** Whether its write was rolled back. */
  readonly isRefused: () => boolean;
}

export class Claims {
  readonly #environment: FleetEnvironment;
  readonly #lost: (key: string) => void;
  readonly #held = new Set<Held>();
  /** Those of them that another server has taken over. */
  readonly #gone = new Set<Held>();
  /** By name, until their commit begins. */
  readonly #receipts = new Map<string, Held>();
  /** By name, the turn of the last local caller. Callers on one server wait here, not in the database. */
  readonly #turns = new Map<string, Promise<unknown>>();
  /** Appends in progress, which may depend on a lock. */
  readonly #appends = new Set<Promise<unknown>>();
  readonly #releases = new Set<Promise<void>>();
  #isClosing = false;

  /** `lost` is called with the key of a group whose claim another server has taken over. */
  constructor(environment: FleetEnvironment, lost: (key: string) => void) {
    this.#lost = lost;
    this.#environment = environment;
  }

  /** The receipt of a name; undefined once this server has claimed the name. Rejects with `TIMEOUT` while another request has it. */
  async receipt(key: string, name: string): Promise<Uint8Array | undefined> {
    const claim = newClaim("receipt", name);
    const expiresAt = performance.now() + CLAIM_MS;
    const answer = await this.#claim(claim, RECEIPT_WAIT_MS, undefined);
    if (answer === "busy")
      throw new ReplicationError("TIMEOUT", "another request with this idempotency key is in progress; try again");
    if (answer !== "claimed") return answer;
    if (performance.now() >= expiresAt) {
      // Another server may have made the write by now, and this one may have read it.
      void this.#release(claim);
      throw unreachable(this.#environment.journal, "a claim has expired before its answer arrived");
    }
    this.#receipts.set(name, this.#hold(claim, key, expiresAt));
    return undefined;
  }

  #hold(claim: SharedClaim, key: string, expiresAt: number): Held {
    const held = { claim, key, expiresAt, isLost: false };
    this.#held.add(held);
    return held;
  }

  releaseReceipt(name: string): void {
    const held = this.#receipts.get(name);
    this.#receipts.delete(name);
    if (held !== undefined) void this.free(held);
  }

  /** The commit of a receipt begins. Call {@link free} when it has ended. */
  takeReceipt(name: string, body: Uint8Array): Held {
    const held = this.#receipts.get(name);
    if (held === undefined) throw new TypeError("a receipt is kept whose name was not claimed; call find first");
    this.#receipts.delete(name);
    return Object.assign(held, { body });
  }

  /** Does nothing for a receipt that was stored. */
  async free(held: Held): Promise<void> {
    this.#gone.delete(held);
    if (this.#held.delete(held)) await this.#release(held.claim);
  }

  /** See `Fleet.lock`. `keys` must be sorted. `committed` resolves once all writes made so far are. */
  async lock(
    keys: readonly string[],
    signal: AbortSignal | undefined,
    committed: () => Promise<unknown>,
    lifetimeMs: number = CLAIM_MS,
    undo?: () => boolean,
  ): Promise<() => Promise<void>> {
    const expiresAt = performance.now() + lifetimeMs;
    const former = Promise.all(keys.flatMap((key) => this.#turns.get(key) ?? []));
    let pass = (): void => {};
    const turn = Promise.all([former, new Promise<void>((resolve) => (pass = resolve))]).then(() => {
      for (const key of keys) if (this.#turns.get(key) === turn) this.#turns.delete(key);
    });
    for (const key of keys) this.#turns.set(key, turn);
    const locks: Held[] = [];
    const take = async (key: string, waitMs: number): Promise<Held | undefined> => {
      const claim = { ...newClaim("lock", bytesToHex(sha256(utf8ToBytes(key))).slice(0, 32)), lifetimeMs };
      if ((await this.#claim(claim, waitMs, signal)) === "busy") return undefined;
      const held = Object.assign(this.#hold(claim, key, expiresAt), { undo });
      locks.push(held);
      return held;
    };
    try {
      await abortable(former, signal);
      await this.#takeInOrder(keys, take);
    } catch (error) {
      void this.#unlock(locks).then(pass);
      throw error;
    }
    return () =>
      committed()
        .then(() => this.#unlock(locks))
        .then(pass);
  }

  /**
   * Tries all locks at once, which the journal can do in one statement. To avoid a deadlock, a server waits for a busy lock only
   * while it holds no later one.
   */
  async #takeInOrder(
    keys: readonly string[],
    take: (key: string, waitMs: number) => Promise<Held | undefined>,
  ): Promise<void> {
    for (let left = keys; left.length > 0;) {
      const attempts = left.map((key) => take(key, 0));
      // After a failure, the caller must know every lock that was taken.
      await Promise.allSettled(attempts);
      const taken = await Promise.all(attempts);
      const at = taken.indexOf(undefined);
      const busy = left[at];
      if (busy === undefined) return;
      await this.#unlock(taken.slice(at).filter((held) => held !== undefined));
      await take(busy, Number.POSITIVE_INFINITY);
      left = left.slice(at + 1);
    }
  }

  async #unlock(locks: readonly Held[]): Promise<void> {
    for (const held of locks) this.#gone.delete(held);
    const own = locks.filter((held) => this.#held.delete(held));
    if (own.length > 0) await Promise.allSettled(this.#appends);
    await Promise.all(own.map(({ claim }) => this.#release(claim)));
  }

  /** Takes a name from whichever server has it. The claim has expired from the start, so that the next server can do the same. */
  async takeOver(kind: string, name: string): Promise<SharedClaim> {
    const claim = { ...newClaim(kind, name), lifetimeMs: EXPIRED_MS };
    if ((await this.#claim(claim, RECEIPT_WAIT_MS, undefined)) === "claimed") return claim;
    throw new ReplicationError("TIMEOUT", `another server holds the ${kind} ${name}; try again`);
  }

  /** Runs an append that stores receipts and has parts of some groups, with the claims on which those depend. */
  async during(
    receipts: readonly StoredReceipt[],
    parts: Pick<ReadonlySet<string>, "has">,
    append: (claims: NonNullable<SharedAppend["claims"]>) => Promise<ReadonlyMap<string, number>>,
  ): Promise<ReadonlyMap<string, number>> {
    const counting = receipts.filter(({ isRefused }) => !isRefused()).map(({ held }) => held);
    const locks = [...this.#held].filter(
      ({ claim, key, isLost }) => claim.kind === "lock" && !isLost && parts.has(key),
    );
    const appending = append([
      ...counting.map(({ claim, key, body }) => ({
        ...claim,
        lifetimeMs: RECEIPT_MS,
        body,
        part: parts.has(key) ? key : undefined,
      })),
      ...locks.map(({ claim }) => claim),
    ]);
    this.#appends.add(appending);
    const heads = await appending.finally(() => this.#appends.delete(appending));
    for (const held of counting) if (!parts.has(held.key) || heads.has(held.key)) this.#held.delete(held);
    return heads;
  }

  /** Whether a request that has lost its claim may still write to a group. */
  hasLost(key: string): boolean {
    return this.#gone.size > 0 && [...this.#gone].some((held) => held.key === key);
  }

  /** The database may have lost the claims. */
  expireAll(): void {
    for (const held of this.#held) held.expiresAt = Number.NEGATIVE_INFINITY;
  }

  /** As {@link check}, for the claims that another server can have taken over. */
  async checkExpired(isWanted: (key: string) => boolean): Promise<void> {
    const expired = [...this.#held].filter(({ key, expiresAt }) => expiresAt <= performance.now() && isWanted(key));
    await Promise.all(expired.map((held) => this.#renew(held)));
  }

  /** Renews the claims of some groups, and reports those that are lost. An append does not tell which claim has failed it. */
  async check(keys: ReadonlySet<string>): Promise<void> {
    await Promise.all([...this.#held].filter(({ key }) => keys.has(key)).map((held) => this.#renew(held)));
  }

  async #renew(held: Held): Promise<void> {
    if (held.isLost) return;
    const expiresAt = performance.now() + held.claim.lifetimeMs;
    const isOwn = await this.#isOwn(held);
    // Its request has ended meanwhile, and the question may have claimed the name again.
    if (!this.#held.has(held)) return held.claim.kind === "lock" ? undefined : void this.#release(held.claim);
    if (isOwn) return void (held.expiresAt = expiresAt);
    held.isLost = true;
    if (held.undo?.() === true) return;
    this.#gone.add(held);
    this.#lost(held.key);
  }

  /** A free idempotency key can be taken again, since nobody has used it. A free lock may have been used. */
  async #isOwn(held: Held): Promise<boolean> {
    const { journal } = this.#environment;
    if (held.claim.kind === "lock") {
      return await journal.append({ claims: [held.claim] }).then(
        () => true,
        (error: unknown) => (isLocked(error) ? false : Promise.reject(error)),
      );
    }
    const answer = await journal.claim(held.claim);
    if (typeof answer === "string") return answer === "claimed";
    // Only the reply to this server's append was lost.
    return answer.length === held.body?.length && held.body.every((byte, at) => byte === answer[at]);
  }

  /** Frees what this server still holds, so that others need not wait for it to expire. */
  async releaseAll(): Promise<void> {
    this.#isClosing = true;
    for (const held of this.#held) void this.free(held);
    this.#receipts.clear();
    await Promise.all(this.#releases);
  }

  async #claim(claim: SharedClaim, waitMs: number, signal: AbortSignal | undefined): Promise<ClaimAnswer> {
    const { journal, ended } = this.#environment;
    const deadline = performance.now() + waitMs;
    for (let tries = 0, failures = 0; ; tries++) {
      signal?.throwIfAborted();
      if (ended.aborted) throw closed();
      try {
        const answer = await journal.claim(claim);
        if (answer !== "busy" || performance.now() >= deadline) return answer;
      } catch (error) {
        if (isFatal(error)) this.#environment.lose(error);
        if (++failures === 1) continue;
        // Only the answer may have been lost.
        void this.#release(claim);
        throw unreachable(journal, error);
      }
      await pause(backoffMs(tries, 4, RETRY_MS_MAX), ended);
    }
  }

  #release(claim: SharedClaim): Promise<void> {
    const releasing = this.#tryToRelease(claim).finally(() => this.#releases.delete(releasing));
    this.#releases.add(releasing);
    return releasing;
  }

  /** Tries until the claim has expired, or it would block its name long after a short outage. */
  async #tryToRelease(claim: SharedClaim): Promise<void> {
    const { journal, ended, health } = this.#environment;
    const expiresAt = performance.now() + CLAIM_MS;
    for (let tries = 0; this.#isClosing ? tries < CLOSING_RELEASE_TRIES : performance.now() < expiresAt; tries++) {
      try {
        // Each request in an outage leaves a release, so they wait for the rounds instead of all dialling the database.
        if (health.stall === undefined || tries === 0) return await journal.release(claim);
      } catch (error) {
        if (isFatal(error)) return;
      }
      await pause(backoffMs(tries, 50, 1000), ended);
      if (ended.aborted) return;
    }
  }
}

function newClaim(kind: string, name: string): SharedClaim {
  return { kind, name, owner: bytesToHex(randomBytes(12)), lifetimeMs: CLAIM_MS };
}
