// Names that one server holds at a time: idempotency keys until their receipts are stored, locks, and clients.
import { type Receipt, encodeGroupId } from "@coppice/storage";
import { abortable, backoffMs } from "@coppice/storage/basics";
import type { ClaimAnswer, SharedAppend, SharedClaim } from "@coppice/storage/fleet";
import { bytesToHex, randomBytes, sha256, utf8ToBytes } from "../bytes.ts";
import { ReplicationError, closed } from "../error.ts";
import { type FleetEnvironment, isFatal, pause, unreachable } from "./environment.ts";

/** Another server may take a claim over after this long. The next append that depends on it then ends this server. */
const CLAIM_MS = 30_000;
/** With 0, the name would be busy for a claim that began before the last append, or after the journal's clock was set back. */
const EXPIRED_MS = -5 * 60_000;
const RECEIPT_MS = 24 * 3_600_000;
/** How long a request waits for another one with the same idempotency key. */
const RECEIPT_WAIT_MS = 2000;
const RETRY_MS_MAX = 100;
const RELEASE_TRIES = 5;

export class Claims {
  readonly #environment: FleetEnvironment;
  readonly #receipts = new Map<string, SharedClaim>();
  readonly #locks = new Set<SharedClaim>();
  /** By name, the turn of the last local caller. Callers on one server wait here, not in the database. */
  readonly #turns = new Map<string, Promise<unknown>>();
  /** Appends in progress, which may depend on a lock. */
  readonly #appends = new Set<Promise<unknown>>();
  /** By owner, for the receipts that are claimed and not yet stored: from when another server may take the claim over. */
  readonly #expiries = new Map<string, number>();
  readonly #releases = new Set<Promise<void>>();

  constructor(environment: FleetEnvironment) {
    this.#environment = environment;
  }

  /** The receipt of a name; undefined once this server has claimed the name. Rejects with `TIMEOUT` while another request has it. */
  async receipt(name: string): Promise<Uint8Array | undefined> {
    const claim = newClaim("receipt", name);
    const expiresAt = performance.now() + CLAIM_MS;
    const answer = await this.#claim(claim, RECEIPT_WAIT_MS, undefined);
    if (answer === "busy")
      throw new ReplicationError("TIMEOUT", "another request with this idempotency key is in progress; try again");
    if (answer !== "claimed") return answer;
    this.#receipts.set(name, claim);
    this.#expiries.set(claim.owner, expiresAt);
    return undefined;
  }

  releaseReceipt(name: string): void {
    const claim = this.#receipts.get(name);
    this.#receipts.delete(name);
    if (claim !== undefined) void this.#release(claim);
  }

  /** See `Fleet.lock`. `committed` resolves once all writes made so far are. */
  async lock(
    name: string,
    signal: AbortSignal | undefined,
    committed: () => Promise<unknown>,
  ): Promise<() => Promise<void>> {
    const claim = newClaim("lock", bytesToHex(sha256(utf8ToBytes(name))).slice(0, 32));
    const former = this.#turns.get(name);
    let pass = (): void => {};
    const turn = Promise.all([former, new Promise<void>((resolve) => (pass = resolve))]).then(() => {
      if (this.#turns.get(name) === turn) this.#turns.delete(name);
    });
    this.#turns.set(name, turn);
    try {
      if (former !== undefined) await abortable(former, signal);
      await this.#claim(claim, Number.POSITIVE_INFINITY, signal);
    } catch (error) {
      pass();
      throw error;
    }
    this.#locks.add(claim);
    return async () => {
      await committed();
      if (!this.#locks.delete(claim)) return;
      await Promise.allSettled(this.#appends);
      await this.#release(claim);
      pass();
    };
  }

  /** Takes a name from whichever server has it. The claim has expired from the start, so that the next server can do the same. */
  async takeOver(kind: string, name: string): Promise<SharedClaim> {
    const claim = { ...newClaim(kind, name), lifetimeMs: EXPIRED_MS };
    if ((await this.#claim(claim, RECEIPT_WAIT_MS, undefined)) === "claimed") return claim;
    throw new ReplicationError("TIMEOUT", `another server holds the ${kind} ${name}; try again`);
  }

  /** Runs an append that stores receipts, with the claims of those and of the locks. Each attempt asks for them again. */
  async during(
    receipts: readonly Receipt[],
    parts: NonNullable<SharedAppend["parts"]>,
    isRefused: (receipt: Receipt) => boolean,
    append: (claims: () => NonNullable<SharedAppend["claims"]>) => Promise<ReadonlyMap<string, number>>,
  ): Promise<ReadonlyMap<string, number>> {
    const keys = new Set(receipts.length === 0 ? [] : parts.map(({ key }) => key));
    const stored = receipts.map(({ id, name, body }) => {
      const claim = this.#receipts.get(name);
      if (claim === undefined) throw new TypeError("a receipt is kept whose name was not claimed; call find first");
      this.#receipts.delete(name);
      const key = encodeGroupId(id);
      return { ...claim, lifetimeMs: RECEIPT_MS, body, part: keys.has(key) ? key : undefined };
    });
    const locks = [...this.#locks];
    const counting = (): typeof stored => stored.filter((_, at) => !isRefused(receipts[at] as Receipt));
    const appending = append(() => [...counting(), ...locks]);
    this.#appends.add(appending);
    try {
      const heads = await appending;
      const kept = new Set(counting().filter(({ part }) => part === undefined || heads.has(part)));
      for (const claim of stored) if (!kept.has(claim)) void this.#release(claim);
      return heads;
    } finally {
      this.#appends.delete(appending);
      for (const { owner } of stored) this.#expiries.delete(owner);
    }
  }

  /**
   * Waits for the appends in progress if a claim may have expired. Another server may have repeated its write, which memory
   * then holds twice. Rejects if that has ended this server.
   */
  async whenCertain(): Promise<void> {
    const [oldest] = this.#expiries.values();
    if (oldest !== undefined && oldest <= performance.now()) await Promise.all(this.#appends);
  }

  /** Frees what this server still holds, so that others need not wait for it to expire. */
  async releaseAll(): Promise<void> {
    for (const claim of [...this.#receipts.values(), ...this.#locks]) void this.#release(claim);
    this.#receipts.clear();
    this.#locks.clear();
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
    this.#expiries.delete(claim.owner);
    const releasing = this.#tryToRelease(claim).finally(() => this.#releases.delete(releasing));
    this.#releases.add(releasing);
    return releasing;
  }

  /** A claim that cannot be released expires. */
  async #tryToRelease(claim: SharedClaim): Promise<void> {
    const { journal, ended } = this.#environment;
    for (let tries = 0; tries < RELEASE_TRIES; tries++) {
      try {
        return await journal.release(claim);
      } catch (error) {
        if (isFatal(error) || ended.aborted) return;
        await pause(backoffMs(tries, 50, 1000), ended);
      }
    }
  }
}

function newClaim(kind: string, name: string): SharedClaim {
  return { kind, name, owner: bytesToHex(randomBytes(12)), lifetimeMs: CLAIM_MS };
}
