// Turns the core's commits into appends to the shared journal.
import {
  type GroupCommit,
  type GroupSnapshot,
  type Receipt,
  StorageError,
  encodeGroupId,
  formatGroupId,
} from "@coppice/storage";
import { backoffMs } from "@coppice/storage/basics";
import { type SharedAppend, encodeSuperseded } from "@coppice/storage/fleet";
import { decodeRuns } from "../core/events/run.ts";
import type { Superseded } from "../core/lifecycle/commit-pipeline.ts";
import { decodeReceipt } from "../member/receipts.ts";
import type { Claims } from "./claims.ts";
import { type ClientClaims, inLockOrder, isLocked } from "./client-claims.ts";
import { Compactor } from "./compactor.ts";
import { type FleetEnvironment, isFatal, pause, unreachable } from "./environment.ts";
import type { Followed, Mark } from "./followed.ts";
import type { Follower } from "./follower.ts";
import { type Part, entryOf } from "./parts.ts";
import { Rollback } from "./rollback.ts";
import type { Rounds } from "./rounds.ts";

/** The kind of the kept records that hold superseded states. */
export const SUPERSEDED = "superseded";
/** A commit costs the database as much as thirty writes in it, so a busy server starts one at most this often. */
const APPEND_INTERVAL_MS = 5;
const RETRY_MS_MAX = 1000;

export class Committer {
  readonly compactor: Compactor;
  readonly #environment: FleetEnvironment;
  readonly #follower: Follower;
  readonly #rounds: Rounds;
  readonly #claims: Claims;
  readonly #clients: ClientClaims;
  readonly #rollback: Rollback;
  #nextAppendAt = 0;
  /** Why the current commit keeps failing. */
  #failure: unknown;

  constructor(
    environment: FleetEnvironment,
    follower: Follower,
    rounds: Rounds,
    claims: Claims,
    clients: ClientClaims,
  ) {
    this.#environment = environment;
    this.#follower = follower;
    this.#rounds = rounds;
    this.#claims = claims;
    this.#clients = clients;
    this.#rollback = new Rollback(environment, follower, clients);
    this.compactor = new Compactor(environment);
  }

  /** Throws `STORAGE_FAILED` while a commit is being repeated. */
  check(): void {
    if (this.#failure !== undefined) throw unreachable(this.#environment.journal, this.#failure);
  }

  /**
   * Repeats the commit until it succeeds: the core would pass the events of a failed one on to clients, although no other
   * server could ever read them. It rejects only after this server has ended, and so has no clients.
   */
  async commit(commit: GroupCommit): Promise<void> {
    try {
      this.#environment.ended.throwIfAborted();
      await this.#commit(commit);
    } catch (error) {
      this.#environment.lose(error);
      throw error;
    }
  }

  async #commit(commit: GroupCommit): Promise<void> {
    const { core } = this.#environment;
    let parts = this.#partsOf(commit);
    const engines = new Map(parts.map(({ key, engine }) => [key, engine]));
    const snapshots = (commit.snapshots ?? []).map((snapshot) => {
      const followed = this.#follower.follow(encodeGroupId(snapshot.id));
      return { snapshot, followed, mark: followed.atSnapshot ?? followed.mark() };
    });
    const receipts = commit.receipts ?? [];
    let heads: ReadonlyMap<string, number> = new Map();
    if (parts.length + receipts.length > 0) {
      const waitMs = this.#nextAppendAt - performance.now();
      if (waitMs >= 1) await pause(waitMs, this.#environment.ended);
      // A program that awaits each write before the next would only be slowed down.
      this.#nextAppendAt = parts.length > 1 ? performance.now() + APPEND_INTERVAL_MS : 0;
      const isRefused = ({ id, body }: Receipt): boolean => {
        const [engine, { event }] = [engines.get(encodeGroupId(id)), decodeReceipt(body)];
        return engine !== undefined && event !== undefined && core.pipeline.refusalOf?.(engine, [event]) !== undefined;
      };
      heads = await this.#claims.during(receipts, parts, isRefused, async (claims) => {
        for (;;) {
          const accepted = await this.#append(parts, claims());
          if (accepted !== undefined) return accepted;
          parts = await this.#rollback.without(parts, (key) => this.#caughtUp(key));
        }
      });
    }
    const refused = parts.filter((part) => !this.#appended(part, heads.get(part.key)));
    // The read moves their states aside.
    if (refused.length > 0) await Promise.all(refused.map(({ key }) => this.#caughtUp(key)));
    const { superseded } = this.#follower.intake;
    for (const state of commit.superseded ?? []) superseded.add(state);
    for (const { snapshot, followed, mark } of snapshots) {
      const { key } = followed;
      followed.atSnapshot = undefined;
      // A state that was replaced may hold events that were rolled back.
      if (!engines.has(key) || engines.get(key) === core.groups.get(key)?.engine)
        this.#compact(snapshot, followed, mark, heads.get(key));
    }
    if (this.compactor.isFull) await this.compactor.done();
    // A state stays in the set until it is stored, since the commit of a lone receipt may run at the same time.
    for (const state of superseded) await this.#keep(state).then(() => superseded.delete(state));
  }

  /** One part for each group, without the runs that came from the journal. */
  #partsOf({ records = [], created = [], deletions = [] }: GroupCommit): Part[] {
    const { groups } = this.#environment.core;
    const parts = new Map<string, Part>();
    for (const { id, type, epoch } of deletions) {
      const followed = this.#follower.follow(encodeGroupId(id));
      if (epoch > followed.epoch) parts.set(followed.key, { key: followed.key, type, epoch, followed, runs: [] });
    }
    const types = new Map(created.map(({ id, type }) => [encodeGroupId(id), type]));
    for (const { id, epoch, bytes } of records) {
      const followed = this.#follower.follow(encodeGroupId(id));
      const { key } = followed;
      const group = groups.get(key);
      const all = decodeRuns(bytes);
      // A read may have brought some of them while a large snapshot of this commit was encoded.
      const runs = followed.unstored(epoch, all);
      // The state of an epoch that the journal has left was moved aside then.
      if (runs.length === 0 || epoch < followed.epoch || group === undefined) continue;
      const issuer = group.engine?.issued?.actor;
      if (issuer !== undefined) this.#follower.intake.actors.set(issuer, group.epoch);
      const entry = entryOf({ key, epoch }, runs, runs.length === all.length ? bytes : undefined);
      const engine = group.epoch === epoch ? group.engine : undefined;
      parts.set(key, { key, type: types.get(key) ?? group.typeName, epoch, entry, followed, runs, engine });
    }
    return [...parts.values()];
  }

  /** Returns undefined if the claim of a client is lost. The loss of one of the `others` ends this server. */
  async #append(
    parts: readonly Part[],
    others: NonNullable<SharedAppend["claims"]>,
  ): Promise<ReadonlyMap<string, number> | undefined> {
    const clients = this.#rollback.claimsOf(parts);
    if (clients.some(({ isLost }) => isLost)) return undefined;
    const claims = [...others, ...inLockOrder(clients)];
    this.#environment.counts.appends++;
    try {
      return await this.#repeat(() => this.#environment.journal.append({ parts, claims }));
    } catch (error) {
      if (isLocked(error)) await this.#repeat(() => this.#clients.check(clients));
      if (isLocked(error) && clients.some(({ isLost }) => isLost)) return undefined;
      throw error;
    }
  }

  /** Returns whether the part was accepted. */
  #appended({ followed, epoch, runs }: Part, head: number | undefined): boolean {
    if (head === undefined) this.#environment.counts.refused++;
    else {
      followed.saw(epoch, head);
      if (epoch === followed.epoch) followed.store(runs);
      if (followed.read === head - 1) followed.read = head;
      followed.isLastWriter = followed.head === head;
    }
    if (head === undefined || followed.read < head) this.#follower.markStale(followed);
    this.#rounds.resume();
    return head !== undefined;
  }

  #caughtUp(selection: string): Promise<void> {
    return this.#repeat(
      () => new Promise<void>((resolve, reject) => this.#rounds.wait({ selection, resolve, reject })),
    );
  }

  #keep(state: Superseded): Promise<boolean> {
    const { key: name, value: body } = encodeSuperseded(state, this.#environment.now());
    return this.#repeat(() => this.#environment.journal.keep({ kind: SUPERSEDED, name, body }));
  }

  /** `mark` is how far the journal was read without a hole when the snapshot was taken; `head` is that of this commit. */
  #compact(snapshot: GroupSnapshot, followed: Followed, mark: Mark, head: number | undefined): void {
    const group = this.#environment.core.groups.get(followed.key);
    if (snapshot.epoch !== followed.epoch || snapshot.epoch !== group?.epoch || snapshot.type !== group.typeName)
      return;
    if (!followed.stored.includes(snapshot.vector)) {
      const message = `group ${formatGroupId(snapshot.id)} holds events that cannot be appended to the journal`;
      throw new StorageError("CORRUPT", message);
    }
    const position = head === mark.position + 1 ? head : mark.position;
    if (!followed.isDamaged && snapshot.vector.includes(mark.vector)) this.compactor.add(followed, snapshot, position);
  }

  async #repeat<Result>(call: () => Promise<Result>): Promise<Result> {
    const { ended, counts } = this.#environment;
    for (let retries = 0; ; retries++, counts.retries++) {
      ended.throwIfAborted();
      try {
        const result = await call();
        if (this.#failure !== undefined)
          this.#environment.notice("STORAGE_RECOVERED", "the fleet's database accepts writes again");
        this.#failure = undefined;
        return result;
      } catch (error) {
        if (isFatal(error) || ended.aborted) throw error;
        // The first failure is often a connection that was closed while it was idle.
        if (retries === 0) continue;
        if (this.#failure === undefined)
          this.#environment.notice(
            "STORAGE_FAILED",
            `a commit is repeated, and new writes are refused, until it succeeds: ${String(error)}`,
          );
        this.#failure = error;
        await pause(backoffMs(retries, 10, RETRY_MS_MAX), ended);
      }
    }
  }
}
