// Appends the parts of one commit, in as many statements as their size and the failures of single groups require.
import type { Claims, StoredReceipt } from "./claims.ts";
import { type ClientClaims, inLockOrder, isLocked } from "./client-claims.ts";
import { type FleetEnvironment, endEra } from "./environment.ts";
import type { Follower } from "./follower.ts";
import type { Part } from "./parts.ts";
import type { Rollback } from "./rollback.ts";
import { splitting } from "./splitting.ts";

const APPEND_BYTES = 2 * 1024 * 1024;
/** Stands for the work of a group's row. */
const PART_BYTES = 256;
/** A group gets the long wait once, and alone: a waiting statement keeps its other groups locked for all servers. */
const LOCK_MS = 2000;
const BRIEF_LOCK_MS = 250;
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
}

export class Appender {
  readonly #environment: FleetEnvironment;
  readonly #follower: Follower;
  readonly #claims: Claims;
  readonly #clients: ClientClaims;
  readonly #rollback: Rollback;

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
    const { journal, health, eras } = this.#environment;
    const { parts, receipts, heads } = backlog;
    let probes = 0;
    let confirmedIn: number | undefined;
    for (;;) {
      for (const part of parts.values()) if (this.#rollback.hasLostClient(part)) this.#follower.doubt(part.followed);
      const [era, accepted] = [eras.count, heads.size];
      if (this.#follower.suspects.size > 0) await this.#rollback.settle(parts);
      else if (parts.size + receipts.size > 0) {
        await splitting(this.#nextUnits(backlog), {
          attempt: (units, isRepeat) => this.#append(units.flat(), backlog, units.length === 1 && !isRepeat),
          probe: () =>
            journal.append({ lockMs: LOCK_MS }).then(() => ++probes > PROBES_MAX || health.progress("commits")),
          giveUp: (keys, cause, tookMs) => {
            for (const key of keys) receipts.delete(key);
            for (const key of keys) this.#rollback.discard(this.#follower.follow(key), parts, cause, tookMs);
          },
        });
        if (heads.size > accepted) confirmedIn = era;
      } else if (confirmedIn === era) return;
      else {
        // The core passes the events of other servers on after this commit, and confirms them to their authors.
        await journal.confirm?.();
        confirmedIn = era;
      }
    }
  }

  #nextUnits({ parts, receipts }: Backlog): string[][] {
    let bytes = 0;
    return this.#environment.ties.units(new Set([...parts.keys(), ...receipts.keys()])).filter((keys) => {
      const hasRoom = bytes < APPEND_BYTES;
      for (const key of keys) bytes += PART_BYTES + (parts.get(key)?.entry?.length ?? 0);
      return hasRoom;
    });
  }

  /** Leaves the groups in the backlog if something must be rolled back first. */
  async #append(keys: readonly string[], backlog: Backlog, mayWait: boolean): Promise<void> {
    const { journal, counts, eras, health } = this.#environment;
    const parts = keys.flatMap((key) => backlog.parts.get(key) ?? []);
    const clients = this.#rollback.claimsOf(parts);
    if (this.#follower.suspects.size > 0 || clients.some(({ isLost }) => isLost)) return;
    const receipts = keys.flatMap((key) => backlog.receipts.get(key) ?? []);
    const known = new Map(parts.map(({ key, followed }) => [key, followed.head]));
    for (const part of parts) part.sentIn ??= eras.count;
    const isContended = parts.some(({ followed }) => performance.now() - followed.sharedAt < CONTENDED_MS);
    const lockMs = mayWait && parts.every(({ followed }) => followed.failures === 0) ? LOCK_MS : BRIEF_LOCK_MS;
    counts.appends++;
    let heads: ReadonlyMap<string, number>;
    try {
      heads = await this.#claims.during(receipts, known, (own) =>
        journal.append({ parts, claims: [...own, ...inLockOrder(clients)], lockMs, isContended }),
      );
    } catch (error) {
      if (!isLocked(error)) throw error;
      await Promise.all([this.#clients.check(clients), this.#claims.check(new Set(keys))]);
      if (this.#follower.suspects.size > 0 || clients.some(({ isLost }) => isLost)) return;
      throw new Error("a claim was missing, and is taken again", { cause: error });
    }
    if ([...heads].some(([key, head]) => head <= (known.get(key) ?? 0))) throw endEra(this.#environment);
    health.progress("commits");
    for (const part of parts) this.#appended(part, heads.get(part.key));
    for (const [key, head] of heads) backlog.heads.set(key, head);
    for (const key of keys) for (const remaining of [backlog.parts, backlog.receipts]) remaining.delete(key);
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
