// Appends the parts of one commit, in as many statements as their size and the failures of single groups require.
import type { Claims, StoredReceipt } from "./claims.ts";
import { type ClientClaims, inLockOrder, isLocked } from "./client-claims.ts";
import { type FleetEnvironment, endEra } from "./environment.ts";
import type { Follower } from "./follower.ts";
import { type Part, othersFirst, withRuns } from "./parts.ts";
import type { Rollback } from "./rollback.ts";
import { REPEATS, type Splittable, splitting } from "./splitting.ts";

const APPEND_BYTES = 2 * 1024 * 1024;
/** Stands for the work of a group's row. */
const PART_BYTES = 256;
/** How long a commit waits for all its locked groups together. Each waits alone, as a statement keeps its other groups locked. */
const PATIENCE_MS = 1500;
/** For groups that have failed before, or directly follow one that has: their locks have probably lasted as long. */
const SHORT_PATIENCE_MS = 400;
/** The waits of a statement with all groups, of one that only looks for the locked ones, and the bounds for a repeat. */
const LOCK_MS = { whole: 250, part: 10, least: 50, most: 2000 };
/** The search for a failing group counts as progress, but not for ever: all groups may be failing. */
const PROBES_MAX = 6;
/** A group counts as contended for this long after another server has written it. */
const CONTENDED_MS = 5000;

/** What remains of a commit, by group key. */
export interface Backlog {
  readonly parts: Map<string, Part>;
  readonly receipts: Map<string, StoredReceipt[]>;
  /** The positions of the parts that were accepted. */
  readonly heads: Map<string, number>;
  /** The parts with which a group was last sent, and which the journal accepts only together. */
  readonly sent: Map<string, readonly Part[]>;
  /** The groups that were given up. They are read first, because an attempt whose reply was lost may have stored them. */
  readonly failed: Map<string, { readonly cause: Error; readonly heldUpMs: number }>;
  /** Whether suspect groups were settled, which may have added later writes to the commit. */
  wasSettled?: boolean;
}

export class Appender {
  readonly #environment: FleetEnvironment;
  readonly #follower: Follower;
  readonly #claims: Claims;
  readonly #clients: ClientClaims;
  readonly #rollback: Rollback;
  #gaveUpAt = Number.NEGATIVE_INFINITY;

  constructor(
    environment: FleetEnvironment,
    follower: Follower,
    claims: Claims,
    clients: ClientClaims,
    rollback: Rollback,
  ) {
    this.#environment = environment;
    this.#follower = follower;
    this.#claims = claims;
    this.#clients = clients;
    this.#rollback = rollback;
  }

  /** Resolves once the backlog is empty, no group is suspect, and all in the commit is durable. Call it again after a failure. */
  async drain(backlog: Backlog): Promise<void> {
    const { journal, eras } = this.#environment;
    const { parts, receipts, heads } = backlog;
    const work = this.#workOn(backlog);
    let confirmedIn: number | undefined;
    for (;;) {
      for (const part of parts.values()) {
        if (this.#rollback.hasFailedDeletion(part)) this.#follower.doubt(part.followed, true);
        else if (this.#rollback.hasLostClient(part)) this.#follower.doubt(part.followed);
      }
      const [era, accepted] = [eras.count, heads.size];
      if (this.#follower.suspects.size > 0) {
        backlog.wasSettled = true;
        await this.#rollback.settle(parts);
        this.#rollback.acceptSent(backlog.sent);
      } else if (backlog.failed.size > 0) this.#discardFailed(backlog);
      else if (parts.size + receipts.size > 0) {
        await splitting(this.#nextUnits(backlog), work);
        if (heads.size > accepted) confirmedIn = era;
      } else if (confirmedIn === era) return;
      else {
        // The core passes the events of other servers on after this commit, and confirms them to their authors.
        await journal.confirm?.();
        confirmedIn = era;
      }
    }
  }

  #discardFailed({ parts, receipts, failed }: Backlog): void {
    for (const [key, { cause, heldUpMs }] of failed) {
      const followed = this.#follower.follow(key);
      receipts.delete(key);
      // The read may have failed too.
      if (followed.discarded === undefined) this.#rollback.discard(followed, parts, cause, heldUpMs);
    }
    failed.clear();
  }

  #workOn(backlog: Backlog): Splittable<string[]> {
    const { journal, health } = this.#environment;
    const { parts, failed } = backlog;
    const startedAt = performance.now();
    const isAfterFailure = startedAt - this.#gaveUpAt < PATIENCE_MS;
    let [probes, failedAt] = [0, Number.POSITIVE_INFINITY];
    const repeatMs = (keys: readonly string[], suspects: number): number => {
      const groups = keys.flatMap((key) => parts.get(key)?.followed ?? []);
      // While other servers append, a lock is only busy. Those of 0.2.0 queue for it with their whole commits.
      if (groups.length > 0 && groups.every(({ sharedAt }) => sharedAt > failedAt)) return LOCK_MS.most;
      const isShort = isAfterFailure || groups.some(({ failures }) => failures > 0);
      return Math.max(LOCK_MS.least, (isShort ? SHORT_PATIENCE_MS : PATIENCE_MS) / (REPEATS * suspects));
    };
    return {
      attempt: (units, stage) =>
        this.#append(
          units,
          backlog,
          typeof stage === "string" ? LOCK_MS[stage] : repeatMs(units.flat(), stage.suspects),
        ),
      probe: async () => {
        failedAt = Math.min(failedAt, performance.now());
        await journal.append({ lockMs: LOCK_MS.most });
        if (++probes <= PROBES_MAX) health.progress("commits");
      },
      giveUp: (keys, cause, tookMs) => {
        this.#gaveUpAt = performance.now();
        // Locked groups have shared one wait, which each of them could cause again.
        const heldUpMs = Math.max(tookMs, Math.min(PATIENCE_MS, this.#gaveUpAt - startedAt));
        for (const key of keys) {
          failed.set(key, { cause, heldUpMs });
          this.#follower.doubt(this.#follower.follow(key));
        }
      },
    };
  }

  #nextUnits({ parts, receipts }: Backlog): string[][] {
    let bytes = 0;
    return this.#environment.ties.units(new Set([...parts.keys(), ...receipts.keys()])).filter((keys) => {
      const hasRoom = bytes < APPEND_BYTES;
      for (const key of keys) bytes += PART_BYTES + (parts.get(key)?.entry?.length ?? 0);
      return hasRoom;
    });
  }

  /** Leaves the groups in the backlog if something must be rolled back first, or this server's own runs have yet to follow. */
  async #append(units: readonly (readonly string[])[], backlog: Backlog, lockMs: number): Promise<void> {
    const { journal, counts, eras, health } = this.#environment;
    const steps = units.map((unit) => {
      const whole = unit.flatMap((key) => backlog.parts.get(key) ?? []);
      const first = othersFirst(whole, (part) => this.#rollback.claimsOf([part]).length > 0);
      return { parts: first ?? whole, finished: first === undefined ? unit : [] };
    });
    const [parts, finished] = [steps.flatMap((step) => step.parts), steps.flatMap((step) => step.finished)];
    const clients = this.#rollback.claimsOf(parts);
    if (this.#follower.suspects.size > 0 || clients.some(({ isLost }) => isLost)) return;
    const receipts = finished.flatMap((key) => backlog.receipts.get(key) ?? []);
    const known = new Map(parts.map(({ key, followed }) => [key, followed.head]));
    for (const part of parts) part.sentIn ??= eras.count;
    const isContended = parts.some(({ followed }) => performance.now() - followed.sharedAt < CONTENDED_MS);
    const tied = [
      ...new Set(steps.flatMap((step) => noteSent(step.parts, backlog)).concat(this.#rollback.rootsIn(parts))),
    ];
    const required = tied.map(({ key }) => key);
    counts.appends++;
    let heads: ReadonlyMap<string, number>;
    try {
      heads = await this.#claims.during(receipts, known, (own) =>
        journal.append({ parts, required, claims: [...own, ...inLockOrder(clients)], lockMs, isContended }),
      );
    } catch (error) {
      if (!isLocked(error)) throw error;
      await Promise.all([this.#clients.check(clients), this.#claims.check(new Set(units.flat()))]);
      if (this.#follower.suspects.size > 0 || clients.some(({ isLost }) => isLost)) return;
      if (tied.length === 0) throw new Error("a claim was missing, and is taken again", { cause: error });
      for (const { followed } of tied) this.#follower.doubt(followed);
      return;
    }
    if ([...heads].some(([key, head]) => head <= (known.get(key) ?? 0))) throw endEra(this.#environment);
    health.progress("commits");
    for (const part of parts) this.#appended(part, heads.get(part.key));
    for (const [key, head] of heads) backlog.heads.set(key, head);
    for (const key of finished) for (const remaining of [backlog.parts, backlog.receipts]) remaining.delete(key);
    for (const { key, runs } of parts) {
      const whole = backlog.parts.get(key);
      if (whole === undefined) continue;
      const sent = new Set(runs);
      const rest = withRuns(
        whole,
        whole.runs.filter((run) => !sent.has(run)),
      );
      if (rest === undefined) backlog.parts.delete(key);
      else backlog.parts.set(key, rest);
    }
  }

  #appended({ followed, epoch, runs }: Part, head: number | undefined): void {
    if (head === undefined) {
      this.#environment.counts.refused++;
      // The read moves its state aside.
      return this.#follower.doubt(followed);
    }
    followed.saw(epoch, head);
    if (epoch === followed.epoch) followed.store(runs);
    if (followed.read === head - 1) followed.read = head;
    followed.isLastWriter = followed.head === head;
    followed.failures = 0;
    if (followed.read < head) this.#follower.markStale(followed);
  }
}

/** Returns the parts without which the others of a unit must not be stored. A repeated deletion is refused, and does no harm. */
function noteSent(unit: readonly Part[], { sent }: Backlog): readonly Part[] {
  const tied = unit.length > 1 ? unit.filter(({ runs, isTooLate }) => runs.length > 0 && isTooLate !== true) : [];
  for (const { key } of unit) sent.delete(key);
  for (const { key } of tied) sent.set(key, tied);
  return tied;
}
