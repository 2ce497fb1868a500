// Takes out of memory, and out of a commit, what the journal has lost or must not get.
import { VersionVector } from "@coppice/crdt";
import { decodeGroupKey, formatGroupId } from "@coppice/storage";
import { type Group, refOf } from "../../core/directory/group.ts";
import { Run } from "../../core/events/run.ts";
import type { GroupEngine } from "../../core/group/engine.ts";
import { membersOf } from "../../core/member-protocol.ts";
import type { GroupRef } from "../../core/wire/messages.ts";
import { ReplicationError } from "../../error.ts";
import type { ClientClaims, LinkClaim } from "./client-claims.ts";
import { type Decoded, eventsIn } from "./decoded.ts";
import { type FleetEnvironment, pause } from "./environment.ts";
import type { Followed } from "./followed.ts";
import type { Follower } from "./follower.ts";
import { SOURCE } from "./intake.ts";
import { type Part, withRuns } from "./parts.ts";
import { Reissue } from "./reissue.ts";

const RESTORING_MS = 10;
const REASONS = {
  lost: "the database has lost it, or a write that it followed",
  claim: "another server has taken over an idempotency key or a lock of that group, or of its transaction",
  client:
    "another server has deleted that group, or it followed an unconfirmed write of a client that had to connect again",
};

/** A suspect group beside its journal. */
interface Comparison {
  readonly followed: Followed;
  readonly group: Group;
  readonly whole: Decoded | undefined;
  /** The epoch and type in which the group continues. */
  readonly ref: GroupRef;
  /** Whether the journal lacks something that it had. */
  readonly hasLost: boolean;
  readonly error: Error;
}

/** Runs only within a commit, between two appends. Only then are all uncommitted runs at hand. */
export class Rollback {
  /** Why this server's own writes were last left out. */
  lastRejection: Error | undefined;
  readonly #environment: FleetEnvironment;
  readonly #follower: Follower;
  readonly #clients: ClientClaims;

  constructor(environment: FleetEnvironment, follower: Follower, clients: ClientClaims) {
    this.#environment = environment;
    this.#follower = follower;
    this.#clients = clients;
    follower.intake.onTooLate = (engine, stored) => this.#endTransactions(engine, stored);
  }

  /** The transactions of events that came too late must not count in their other groups either. */
  #endTransactions(engine: GroupEngine, stored: VersionVector): void {
    if (!this.#environment.ties.has(engine.key)) return;
    this.#loseAuthors(engine, stored);
    this.#rejectTied(engine.key, stored);
  }

  #loseAuthors({ vector }: GroupEngine, stored: VersionVector): void {
    for (const held of vector.aheadOf(stored).map((actor) => this.#clients.of(actor)))
      if (held !== undefined) this.#clients.lose(held);
  }

  /** A deletion is rolled back. The uncommitted writes that it has erased do not return, so they must fail. */
  #refuseErased(followed: Followed, error: Error, refused: GroupEngine | undefined): void {
    for (const engine of this.#environment.ties.endedOf(followed.key)) {
      if (engine.epoch < followed.epoch) continue;
      const stored = storedIn(followed, engine.epoch);
      this.#loseAuthors(engine, stored);
      if (engine !== refused) this.#refuse(engine, stored, error);
    }
  }

  #rejectTied(key: string, stored: VersionVector): void {
    const follower = this.#follower;
    for (const other of this.#environment.ties.brokenBy(key, stored)) follower.doubt(follower.follow(other), true);
  }

  /**
   * Takes the parts with which each group was last sent. If the journal has an own run of one, it has accepted all of them,
   * although a deletion may have left no trace of the others.
   */
  acceptSent(sent: ReadonlyMap<string, readonly Part[]>): void {
    for (const unit of new Set(sent.values())) {
      if (!unit.some((part) => sent.get(part.key) === unit && hasStoredOwn(part))) continue;
      for (const { engine, runs } of unit) if (engine !== undefined) this.#follower.intake.accept(engine, runs);
    }
  }

  /**
   * The claims on which parts depend. A run that the journal has needs none. Nor does the edit of a document that is open
   * or edited here, which cannot take it back. A new era spares all documents: an edit applies once however often it arrives.
   */
  claimsOf(parts: readonly Part[]): LinkClaim[] {
    const claims = new Set<LinkClaim>();
    for (const part of parts) {
      const { followed, epoch, runs, engine } = part;
      for (const condition of this.#environment.ties.conditionsOf(part)) {
        const held = "node" in condition ? this.#clients.ofNode(condition.node) : undefined;
        if (held !== undefined) claims.add(held);
      }
      const isDocument = engine?.isDocument === true;
      const isOpen = (this.#environment.core.groups.get(part.key)?.handles ?? 0) > 0;
      if (isDocument && (isOpen || hasOwnBeyond(engine, storedIn(followed, epoch)))) continue;
      for (const { actor } of followed.unstored(epoch, runs)) {
        const held = this.#clients.of(actor);
        if (held !== undefined && !(isDocument && held.hasEraEnded)) claims.add(held);
      }
    }
    return [...claims];
  }

  hasLostClient(part: Part): boolean {
    return this.claimsOf([part]).some(({ isLost }) => isLost);
  }

  /** Whether a part has a deletion that must be rolled back, because what it is tied to does not count. */
  hasFailedDeletion(part: Part): boolean {
    const { core, ties } = this.#environment;
    return ties.conditionsOf(part).some((condition) => {
      if ("node" in condition) return this.#clients.ofNode(condition.node)?.isLost === true;
      const { key, epoch } = condition.root;
      if ((core.groups.get(key)?.epoch ?? epoch) < epoch) return true;
      const root = this.#follower.get(key);
      // A root that could not be compared with the journal may have lost its deletion.
      if (condition.wasStored) return root?.discarded !== undefined;
      // If another server has created the root again, the subdocument may belong to the new one.
      return (root?.epoch ?? epoch) > epoch;
    });
  }

  /** The parts that delete the roots of others. Only their acceptance proves that those subdocuments belong to them. */
  rootsIn(parts: readonly Part[]): Part[] {
    const conditions = parts.flatMap((part) => this.#environment.ties.conditionsOf(part));
    const roots = new Map(conditions.flatMap((each) => ("root" in each ? [[each.root.key, each.root.epoch]] : [])));
    return parts.filter(({ key, followed }) => followed.epoch < (roots.get(key) ?? 0));
  }

  /** Compares suspect groups with the journal, and corrects them and their `parts`. Some may remain for the next call. */
  async settle(parts: Map<string, Part>): Promise<void> {
    const follower = this.#follower;
    const due = [...follower.suspects].filter((followed) => !follower.isRestoring(followed));
    if (due.length === 0)
      return await pause(RESTORING_MS, this.#environment.ended).then(() => this.#environment.ended.throwIfAborted());
    await follower.reader.read(due, {
      by: "commits",
      fail: (followed, cause, tookMs) => this.discard(followed, parts, cause, tookMs),
      take: (followed, whole) => {
        if (whole?.damage !== undefined && followed.needsOlder) return this.discard(followed, parts, whole.damage, 0);
        if (whole?.damage !== undefined) return void (followed.needsOlder = true);
        const { rejectsOwn } = followed;
        const part = this.#settle(followed, whole, parts.get(followed.key));
        if (part === undefined || (rejectsOwn && this.hasFailedDeletion(part))) parts.delete(followed.key);
        else parts.set(followed.key, { ...part, isTooLate: whole !== undefined && refuses(whole.row, part) });
        follower.trust(followed);
      },
    });
  }

  /** The database cannot read or write this group. Its uncommitted writes are rejected, so that those of all others continue. */
  discard(followed: Followed, parts: Map<string, Part>, cause: Error, tookMs: number): void {
    const { key } = followed;
    const { table } = this.#environment.core;
    const group = table.groups.get(key);
    const error = this.#follower.fail(followed, cause, tookMs);
    const runs = [...(parts.get(key)?.runs ?? []), ...laterRuns(group?.engine)];
    // Their bundles may have parts in other groups.
    for (const held of runs.map(({ actor }) => this.#clients.of(actor)))
      if (held !== undefined) this.#clients.lose(held);
    for (const engine of new Set([parts.get(key)?.engine, group?.engine]))
      if (engine !== undefined) this.#refuse(engine, storedIn(followed, engine.epoch), error);
    this.#refuseErased(followed, error, parts.get(key)?.engine);
    parts.delete(key);
    followed.discarded ??= { shown: group?.watchers === 0 ? undefined : group?.engine?.snapshot() };
    followed.forgetPositions();
    this.#follower.dismiss(followed);
    if (group === undefined) return;
    const { id, typeName, epoch } = group;
    table.forget(group, () => {});
    table.groups.add(id, key, typeName, Math.min(epoch, Math.max(1, followed.epoch))).isStored = true;
  }

  /** Returns what remains of the group's part. */
  #settle(followed: Followed, whole: Decoded | undefined, part: Part | undefined): Part | undefined {
    const { intake } = this.#follower;
    const comparison = this.#compare(followed, whole);
    const missing = comparison && this.#missingEdits(comparison);
    if (comparison !== undefined && missing === undefined && this.#mustRebuild(comparison, part))
      return this.#rebuild(comparison, part);
    if (whole === undefined) intake.takeNothing(followed);
    else intake.take(followed, whole);
    if (comparison === undefined) return part && this.#independent(part, rejection(part.key, REASONS.lost));
    const { ref, group, error } = comparison;
    if (missing !== undefined) return withRuns({ ...part, ...ref, followed, runs: [], engine: group.engine }, missing);
    return part === undefined || (part.epoch === ref.epoch && part.type === ref.type)
      ? part
      : this.#independent(part, error);
  }

  /** Also makes `followed` describe the journal as it is now. Undefined for a group that is not in the directory. */
  #compare(followed: Followed, whole: Decoded | undefined): Comparison | undefined {
    const { key, epoch: known, rejectsOwn } = followed;
    const group = this.#environment.core.groups.get(key);
    const [epoch, vector] = [whole?.row.epoch ?? 0, eventsIn(whole)];
    const held = group?.epoch === known && group.engine === undefined ? group.vector : followed.stored;
    const isShorter = epoch < known || (epoch === known && !vector.includes(held));
    followed.forgetPositions();
    if (epoch <= known || (epoch === group?.epoch && whole?.row.type === group.typeName))
      [followed.epoch, followed.stored] = [epoch, vector];
    if (group === undefined) return undefined;
    const isDeleting = group.epoch - (group.epoch % 2) > known;
    const staysAhead = group.epoch > epoch && (isDeleting ? !rejectsOwn : !isShorter);
    const ref = staysAhead ? refOf(group) : { key, type: whole?.row.type ?? group.typeName, epoch: Math.max(1, epoch) };
    const error = rejection(key, REASONS[isShorter ? "lost" : rejectsOwn ? "claim" : "client"]);
    return { followed, group, whole, ref, hasLost: isShorter && !staysAhead, error };
  }

  /** A live document cannot take edits back, and its editors would send them again. So those that were lost are appended again. */
  #missingEdits({ followed, group: { engine }, ref, hasLost }: Comparison): Run[] | undefined {
    const continues = hasLost && !followed.rejectsOwn && engine?.isDocument === true && isOf(engine, ref);
    return continues ? engine.runsSince(storedIn(followed, ref.epoch)) : undefined;
  }

  #mustRebuild({ followed, group, ref, hasLost }: Comparison, part: Part | undefined): boolean {
    const { engine } = group;
    if (hasLost || followed.discarded !== undefined || ref.epoch < group.epoch) return true;
    if (engine === undefined || !isOf(engine, ref)) return false;
    if (followed.rejectsOwn && hasOwnBeyond(engine, storedIn(followed, ref.epoch))) return true;
    // The journal often has the events of a lost client by now: it has sent them to its new server.
    return part?.epoch === ref.epoch && this.hasLostClient(part);
  }

  /** For a part whose state is not in memory any more: keeps the runs that need nothing that is lost. */
  #independent(part: Part, error: Error): Part | undefined {
    const { key, epoch, followed, runs, engine } = part;
    const vector = storedIn(followed, epoch);
    const kept = runs.filter((run) => {
      if (vector.covers(run.actor, run.lastSeq)) return true;
      if ((this.#clients.of(run.actor)?.isLost ?? followed.rejectsOwn) || !run.canFollow(vector)) return false;
      vector.set(run.actor, run.lastSeq);
      return true;
    });
    if (kept.length === runs.length) return part;
    const group = this.#environment.core.groups.get(key);
    if (group !== undefined) this.#environment.core.pipeline.withdraw(group);
    if (engine !== undefined) {
      this.#follower.intake.refuse(engine, { stored: vector, error });
      this.#endTransactions(engine, vector);
    }
    return withRuns(part, kept);
  }

  /**
   * Builds the group from the journal, and applies the uncommitted runs again that may still count. Returns those of the part.
   * The rest goes into the next commit, as do the other groups of its transactions.
   */
  #rebuild({ followed, group, whole, ref, hasLost, error }: Comparison, part: Part | undefined): Part | undefined {
    const former = group.engine;
    const later = laterRuns(former);
    this.#environment.counts.rollbacks++;
    this.#follower.intake.reload(followed, group, ref, whole);
    const { engine } = group;
    if (former === undefined || engine === undefined || !isOf(former, ref)) {
      for (const each of new Set([former, part?.engine]))
        if (each !== undefined) this.#refuse(each, storedIn(followed, each.epoch), error, hasLost);
      this.#refuseErased(followed, error, part?.engine);
      return undefined;
    }
    const reissue = new Reissue(former, engine);
    reissue.hasRejected = followed.rejectsOwn;
    const apply = ({ bytes }: Run, mayRewrite: boolean): Run[] => {
      // A run remembers that it was recorded, so the new state gets a copy.
      const run = Run.decode(bytes);
      if (former.incarnation.isOwn(run.actor)) return reissue.take(run, mayRewrite);
      if (engine.vector.covers(run.actor, run.lastSeq) || this.#receive(group, engine, run)) return [run];
      reissue.omit(run);
      return [];
    };
    // Other servers may have read what was sent in a former era, and an id must not get a second content.
    const wasShown = (part?.sentIn ?? Number.POSITIVE_INFINITY) < this.#environment.eras.count;
    const kept = part?.epoch === ref.epoch ? part.runs.flatMap((run) => apply(run, !wasShown)) : undefined;
    for (const run of later) apply(run, true);
    const { issued } = former;
    if (issued !== undefined && engine.issued === undefined && engine.vector.get(issued.actor) === issued.seq)
      engine.incarnation.resume(issued, engine.vector);
    this.#refuse(former, engine.vector.clone(), error, hasLost, engine);
    return part && (kept === undefined ? this.#independent(part, error) : withRuns(part, kept));
  }

  /** Of the events of a replaced state, only those `stored` count. It is kept if no client is sure to have the others. */
  #refuse(engine: GroupEngine, stored: VersionVector, error: Error, hasLost = false, successor?: GroupEngine): void {
    const follower = this.#follower;
    const hasOwn = hasOwnBeyond(engine, stored);
    follower.intake.refuse(engine, { stored, error, ...(successor && { successor }) });
    if (hasOwn || (hasLost && !stored.includes(engine.vector)))
      follower.intake.keep(
        engine,
        hasLost ? "had writes that the database has lost" : "had writes of this server that do not count",
      );
    if (!hasOwn) return;
    this.lastRejection = error;
    follower.intake.retireActors();
    this.#rejectTied(engine.key, stored);
  }

  /** A client has seen only committed events, so its run follows none that is left out. */
  #receive(group: Group, engine: GroupEngine, run: Run): boolean {
    const held = this.#clients.of(run.actor);
    if (held === undefined || held.isLost) return false;
    if (!run.canFollow(engine.vector)) {
      // The other parts of its bundle must go, too.
      this.#clients.lose(held);
      return false;
    }
    engine.receive(run, held.link.peer, false);
    // The acknowledgement that was prepared has gone with the former state.
    const client = this.#clients.clientOf(held);
    if (client !== undefined) membersOf(this.#environment.core)?.confirmations.answer(client, group, run, true);
    return true;
  }
}

function isOf(engine: GroupEngine, { epoch, type }: GroupRef): boolean {
  return engine.epoch === epoch && engine.typeName === type;
}

function refuses({ epoch, type }: GroupRef, part: Part): boolean {
  return epoch > part.epoch || (epoch === part.epoch && type !== part.type);
}

function hasStoredOwn({ followed, epoch, engine, runs }: Part): boolean {
  const stored = storedIn(followed, epoch);
  return runs.some(({ actor, lastSeq }) => engine?.incarnation.isOwn(actor) === true && stored.covers(actor, lastSeq));
}

function storedIn(followed: Followed, epoch: number): VersionVector {
  return followed.epoch === epoch ? followed.stored.clone() : new VersionVector();
}

function hasOwnBeyond(engine: GroupEngine, stored: VersionVector): boolean {
  return engine.vector.aheadOf(stored).some((actor) => engine.incarnation.isOwn(actor));
}

/** Takes the runs that have reached this server since the commit began. */
function laterRuns(engine: GroupEngine | undefined): Run[] {
  return engine?.takeFresh().flatMap(({ run, source }) => (source === SOURCE ? [] : [run])) ?? [];
}

function rejection(key: string, why: string): Error {
  const what = `the write to group ${formatGroupId(decodeGroupKey(key))} does not count`;
  return new ReplicationError("STORAGE_FAILED", `${what}, because ${why}; try again`);
}
