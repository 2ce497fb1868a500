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
import { encodeSuperseded } from "@coppice/storage/fleet";
import { decodeRuns } from "../../core/events/run.ts";
import type { Superseded } from "../../core/lifecycle/commit-pipeline.ts";
import { decodeReceipt } from "../member/receipts.ts";
import { Appender, type Backlog } from "./appender.ts";
import type { Claims } from "./claims.ts";
import type { ClientClaims } from "./client-claims.ts";
import { Compactor } from "./compactor.ts";
import { type FleetEnvironment, isFatal, pause, unreachable } from "./environment.ts";
import type { Followed, Mark } from "./followed.ts";
import type { Follower } from "./follower.ts";
import type { Notes } from "./notes.ts";
import { type Part, entryOf } from "./parts.ts";
import { Rollback } from "./rollback.ts";
import type { Rounds } from "./rounds.ts";
import { splitting } from "./splitting.ts";

/** The kind of the kept records that hold superseded states. */
export const SUPERSEDED = "superseded";
/** A commit costs the database as much as thirty writes in it, so a busy server starts one at most this often. */
const APPEND_INTERVAL_MS = 5;
const RETRY_MS_MAX = 500;

export class Committer {
  readonly compactor: Compactor;
  readonly rollback: Rollback;
  readonly #environment: FleetEnvironment;
  readonly #follower: Follower;
  readonly #rounds: Rounds;
  readonly #notes: Notes;
  readonly #claims: Claims;
  readonly #appender: Appender;
  #nextAppendAt = 0;
  /** Why the current commit keeps failing. */
  #failure: unknown;

  constructor(
    environment: FleetEnvironment,
    follower: Follower,
    rounds: Rounds,
    notes: Notes,
    claims: Claims,
    clients: ClientClaims,
  ) {
    this.#environment = environment;
    this.#follower = follower;
    this.#rounds = rounds;
    this.#notes = notes;
    this.#claims = claims;
    this.rollback = new Rollback(environment, follower, clients);
    this.#appender = new Appender(environment, follower, claims, clients, this.rollback);
    this.compactor = new Compactor(environment);
  }

  /** Throws `STORAGE_FAILED` while a commit is being repeated, or the server is stalled. */
  check(): void {
    const failure = this.#failure ?? this.#environment.health.stall;
    if (failure !== undefined) throw unreachable(this.#environment.journal, failure);
  }

  /**
   * Repeats the commit until it succeeds: the core would pass the events of a failed one on to clients, although no other
   * server could ever read them. It rejects only after this server has ended, and so has no clients.
   */
  async commit(commit: GroupCommit): Promise<void> {
    const { ended, health, ties } = this.#environment;
    if (commit.records === undefined) return await this.#keepReceipts(commit.receipts ?? []);
    try {
      ended.throwIfAborted();
      health.begin("commits");
      await this.#commit(commit);
      health.succeed("commits");
      ties.committed();
    } catch (error) {
      this.#environment.lose(error);
      throw error;
    }
  }

  /** For writes that have changed nothing. Memory does not depend on them, so a failure concerns only their callers. */
  async #keepReceipts(receipts: readonly Receipt[]): Promise<void> {
    const { journal } = this.#environment;
    const stored = receipts.map(({ name, body }) => ({
      held: this.#claims.takeReceipt(name, body),
      isRefused: () => false,
    }));
    try {
      await this.#claims.during(stored, new Set(), (claims) => journal.append({ claims }));
    } catch (error) {
      for (const { held } of stored) void this.#claims.free(held);
      throw unreachable(journal, error);
    }
  }

  async #commit(commit: GroupCommit): Promise<void> {
    const backlog = this.#backlogOf(commit);
    const { size } = backlog.parts;
    const receipts = [...backlog.receipts.values()].flat();
    const snapshots = (commit.snapshots ?? []).map((snapshot) => {
      const followed = this.#follower.follow(encodeGroupId(snapshot.id));
      return { snapshot, followed, revision: followed.revision, mark: followed.atSnapshot ?? followed.mark() };
    });
    if (size > 0) {
      const waitMs = this.#nextAppendAt - performance.now();
      if (waitMs >= 1) await pause(waitMs, this.#environment.ended);
      // A program that awaits each write before the next would only be slowed down.
      this.#nextAppendAt = size > 1 ? performance.now() + APPEND_INTERVAL_MS : 0;
    }
    const revocations = size > 0 ? this.#environment.pollForCommit() : undefined;
    // A write must not overtake the recheck that was requested before it.
    if (size > 0) await this.#repeat(() => this.#notes.sendRechecks());
    await this.#repeat(() => this.#appender.drain(backlog));
    // The core passes the writes on to clients when the commit ends.
    await revocations;
    if (size > 0 && backlog.wasSettled === true) await this.#environment.pollForCommit();
    if (this.#follower.suspects.size > 0) await this.#repeat(() => this.#appender.drain(backlog));
    if (size > 0) this.#rounds.resume();
    for (const { held } of receipts) void this.#claims.free(held);
    const { superseded } = this.#follower.intake;
    for (const state of commit.superseded ?? []) superseded.add(state);
    for (const { snapshot, followed, revision, mark } of snapshots) {
      followed.atSnapshot = undefined;
      // The snapshot may hold events that were rolled back.
      if (followed.revision === revision) this.#compact(snapshot, followed, mark, backlog.heads.get(followed.key));
    }
    if (this.compactor.isFull) await this.compactor.done();
    for (const state of superseded) await this.#keep(state).then(() => superseded.delete(state));
  }

  #backlogOf(commit: GroupCommit): Backlog {
    const { ties } = this.#environment;
    const backlog: Backlog = {
      parts: this.#partsOf(commit),
      receipts: new Map(),
      heads: new Map(),
      sent: new Map(),
      failed: new Map(),
    };
    for (const { name, body } of commit.receipts ?? []) {
      const held = this.#claims.takeReceipt(name, body);
      const { event } = decodeReceipt(body);
      const engine =
        ties.endedOf(held.key).find(({ epoch }) => epoch === event?.epoch) ?? backlog.parts.get(held.key)?.engine;
      const isRefused = (): boolean =>
        held.isLost || (engine && event && this.#follower.intake.refusalOf(engine, [event])) !== undefined;
      const receipts = backlog.receipts.get(held.key) ?? [];
      receipts.push({ held, isRefused });
      backlog.receipts.set(held.key, receipts);
    }
    return backlog;
  }

  /** One part for each group, without the runs that came from the journal. */
  #partsOf({ records = [], created = [], deletions = [] }: GroupCommit): Map<string, Part> {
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
      if (issuer !== undefined) this.#follower.intake.wroteAs(issuer, group.epoch);
      const entry = entryOf({ key, epoch }, runs, runs.length === all.length ? bytes : undefined);
      const engine = group.epoch === epoch ? group.engine : undefined;
      parts.set(key, { key, type: types.get(key) ?? group.typeName, epoch, entry, followed, runs, engine });
    }
    return parts;
  }

  #keep(state: Superseded): Promise<void> {
    const { journal, health } = this.#environment;
    const { key: name, value: body } = encodeSuperseded(state, this.#environment.now());
    const lost = `a set-aside state of group ${formatGroupId(state.id)} cannot be stored`;
    return this.#repeat(() =>
      splitting([state], {
        attempt: () => journal.keep({ kind: SUPERSEDED, name, body }).then(() => health.progress("commits")),
        probe: () => journal.removeKept(SUPERSEDED, "none"),
        giveUp: (_, cause) =>
          this.#environment.notice("STORAGE_FAILED", `${lost}: ${cause.message}`, { group: state.id }),
      }),
    );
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
