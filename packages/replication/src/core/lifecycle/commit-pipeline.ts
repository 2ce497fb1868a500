// Collects what groups have to store into commits, and lets it leave the node afterwards.
import type {
  EarlierEvents,
  GroupCommit,
  GroupId,
  GroupMeta,
  GroupSnapshot,
  JournalEnd,
  JournalRecord,
} from "@coppice/storage";
import { encodeGroupId } from "@coppice/storage";
import { ReplicationError, closed } from "../../error.ts";
import type { NoticeSubject } from "../notice.ts";
import { type Group, emptyMeta } from "../directory/group.ts";
import type { Issued } from "../group/incarnation.ts";
import type { GroupEngine } from "../group/engine.ts";
import { type Run, encodeRuns } from "../events/run.ts";
import type { FreshRun } from "../group/changes.ts";
import { type StepQueue, type Steps, concatInSteps } from "../steps.ts";
import { needsNoSnapshot, vectorBytes } from "../directory/short-journal.ts";
import { SnapshotRoom } from "./snapshot-room.ts";

/** Once a group's journal has grown to this, and to twice its snapshot, a snapshot is due. */
const JOURNAL_BYTES_MIN = 64 * 1024;
/** Failed commits remembered, for writes that are awaited late. */
const FAILURES_MAX = 1024;
const NOT_KEPT = { isKept: false, end: undefined };

/**
 * When events are stored: with the next snapshot (`snapshot`), in the journal (`log`), or in the journal on stable
 * storage (`sync`).
 */
export type Durability = "snapshot" | "log" | "sync";

/**
 * When events are sent to peers: after their commit, or at the end of the tick in which they were written or received.
 */
export type Publish = "after-commit" | "at-once";

/** A state that is set aside. */
export type Superseded = NonNullable<GroupCommit["superseded"]>[number];

/** What the pipeline is given by the core. */
export interface PipelineEnvironment {
  now(): number;
  readonly steps: StepQueue;
  /** See `Core.durabilityOf`. */
  durabilityOf(group: Group): Durability;
  readonly smallStateBytes: number | undefined;
  /** What to store with a snapshot that is taken now. */
  earlierRuns(engine: GroupEngine): EarlierEvents | undefined;
  /** The arrival time to store with a group's new events, if they need one. */
  arrivalOf(engine: GroupEngine): number | undefined;
  readonly unstoredRuns: ((group: Group, runs: Run[]) => Run[]) | undefined;
  publishesAtOnce(group: Group): boolean;
  /** Whether a client hears of the group. */
  hasClients(group: Group): boolean;
  /** Somebody has begun to wait for a commit. */
  awaited(): void;
  /** Writes atomically, then calls `committed`. */
  commit(commit: GroupCommit, sync: boolean): void;
  /** A group's runs may now leave this node. */
  publish(group: Group, fresh: readonly FreshRun[]): void;
  superseded(state: Superseded): void;
  /** A group's digest may have changed. */
  changed(group: Group): void;
  /** Whether this node is a client, whose vectors confirm nothing. */
  isClient(): boolean;
  /** Counts a group in sums with a digest that no peer can have, or with its true digest again. */
  conceal(group: Group, isConcealed: boolean): void;
  /** Reads where a group's journal ends, then calls `located` or `locateFailed`. */
  locate(group: Group): void;
  notice(code: string, message: string, about?: NoticeSubject): void;
}

/** One group's part of a commit. */
interface Part {
  readonly group: Group;
  readonly engine: GroupEngine | undefined;
  readonly fresh: readonly FreshRun[];
  readonly afterwards: (() => void)[];
  readonly positionBefore: number;
  readonly bytes: number;
  /** Whether it has events that are not stored yet; a periodic snapshot has none. */
  readonly hasNews: boolean;
  readonly snapshot: GroupSnapshot | undefined;
  /** Stored in place of a snapshot. */
  readonly end?: JournalEnd | undefined;
  /** Own runs that go into the journal once more, behind the snapshot: no peer is known to have them. */
  readonly repeated: readonly Run[];
  /** The engine's version when the snapshot was made. */
  readonly version: number;
  /** What the snapshot takes in the storage, once that has told. */
  packedBytes?: number;
}

interface Commit {
  readonly ticket: number;
  readonly parts: ReadonlyMap<Group, Part>;
  readonly deletions: readonly GroupMeta[];
  readonly forgotten: readonly GroupId[];
  readonly repaired: readonly Group[];
  readonly synced: readonly GroupId[];
  readonly superseded: readonly GroupSnapshot[];
  readonly afterwards: (() => void)[];
}

interface Waiter {
  readonly resolve: () => void;
  readonly reject: (reason: unknown) => void;
}

/** A caller that waits for everything that was uncommitted at some moment: a commit, and snapshots. */
interface Barrier {
  readonly ticket: number;
  readonly due: Set<Group>;
  readonly callback: () => void;
}

/**
 * Persist before publish: gathers what a tick changed into one commit at a time, and lets events, states and vectors
 * leave the node only after the commit that holds them. What changes meanwhile goes into the next commit (group
 * commit). Where a domain publishes at once its events go ahead; states, vectors and acknowledgements wait as ever.
 *
 * The events of a failed commit are published all the same (fresh incarnations make that safe) and its writes are
 * rejected; from then on `failure` is set, until a commit with snapshots of all groups concerned succeeds. Until then
 * no acknowledgement, vector or state of those groups leaves the node, because a peer would take it as confirmation.
 * Whether a failed commit has reached the disk is not known, so each of its groups is read again first: its journal goes
 * on where it really ends.
 */
export class CommitPipeline {
  readonly #environment: PipelineEnvironment;
  #dirty = new Set<Group>();
  /** Dirty groups without a journal. */
  readonly #unjournalled = new Set<Group>();
  /** Dirty groups with a journal whose new events do not wait for it. */
  readonly #unpublished = new Set<Group>();
  /** Dirty groups whose events have all gone ahead. */
  readonly #published = new Set<Group>();
  /** Groups that have published events since the last commit began. */
  readonly #ahead = new Set<Group>();
  /** See `concealUnstored`; and the commit whose groups it has concealed. */
  readonly #concealed = new Set<Group>();
  #concealedTicket = 0;
  /** While the storage fails: the groups with events that it has not stored. */
  readonly #unstored = new Set<Group>();
  /** By group key, until they are stored. */
  readonly #deleting = new Map<string, GroupMeta>();
  readonly #due = new Set<Group>();
  /** Those of them for which the end of a short journal is enough. */
  readonly #checkpoints = new Set<Group>();
  /** Groups whose last commit failed, until it is known where their journal ends; whether that was asked. */
  readonly #unlocated = new Map<Group, { readonly part: Part; isAsked: boolean }>();
  readonly #deferred = new Map<Group, (() => () => void)[]>();
  readonly #repaired = new Set<Group>();
  #deletions: GroupMeta[] = [];
  #forgotten: GroupId[] = [];
  #synced: GroupId[] = [];
  #superseded: GroupSnapshot[] = [];
  #afterDeletions: (() => void)[] = [];
  /** Large snapshots of the commit that is being assembled, whose bodies are still to be encoded. */
  readonly #unencoded: Steps[] = [];
  #inFlight: Commit | undefined;
  #lastTicket = 0;
  #committedTicket = 0;
  #wantsSync = false;
  readonly #waiters = new Map<number, Waiter[]>();
  readonly #failures = new Map<number, unknown>();
  #barriers: Barrier[] = [];
  #hasEnded = false;
  /** Why the last commit failed; no own writes until one succeeds. */
  failure: unknown;
  /** Set in a fleet. Once the commit of some events is done: why the journal has refused one of them, if it has. */
  refusalOf: ((engine: GroupEngine, events: readonly Issued[]) => Error | undefined) | undefined;

  constructor(environment: PipelineEnvironment) {
    this.#environment = environment;
  }

  /** Throws `STORAGE_FAILED` after a failed commit, until one succeeds. */
  check(): void {
    if (this.failure === undefined) return;
    const message = "the storage refuses writes; local writes fail until it accepts them again";
    throw new ReplicationError("STORAGE_FAILED", message, { cause: this.failure });
  }

  /** Whether nothing waits to be committed. */
  get isIdle(): boolean {
    if (this.#inFlight !== undefined || this.#deletions.length + this.#forgotten.length > 0) return false;
    return this.#dirty.size === 0 && this.#due.size === 0 && this.#repaired.size === 0;
  }

  /** The commit that a write made now will be part of. */
  ticket(sync: boolean): number {
    if (sync) this.#wantsSync = true;
    return this.#lastTicket + 1;
  }

  /** The commit after which all that a group holds now is stored, or with `sync` on stable storage; 0 if it is already. */
  ticketOf({ id, key, engine }: Group, sync: boolean): number {
    if (engine === undefined) return 0;
    // A group that was created again is empty only once its deletion is stored.
    if (!engine.isSynced && (sync || this.#deleting.has(key))) {
      engine.isSynced = true;
      engine.ticket = this.ticket(true);
      this.#synced.push(id);
    }
    return engine.ticket > this.#committedTicket ? engine.ticket : 0;
  }

  /** Calls back once the commit of that number is done. */
  whenCommitted(ticket: number, resolve: () => void, reject: (reason: unknown) => void): void {
    const failure = this.#failures.get(ticket);
    if (failure !== undefined) return reject(failure);
    if (ticket <= this.#committedTicket) return resolve();
    if (this.#hasEnded) return reject(closed());
    const waiters = this.#waiters.get(ticket);
    if (waiters === undefined) this.#waiters.set(ticket, [{ resolve, reject }]);
    else waiters.push({ resolve, reject });
    this.#environment.awaited();
  }

  /**
   * Calls back once all that waits to be committed now is, whatever comes meanwhile, or a commit has failed; after a
   * failure it is tried once more.
   */
  whenSettled(callback: () => void): void {
    if (this.isIdle) return callback();
    // The next commit takes everything but the snapshots that are too many for one.
    this.#barriers.push({ ticket: this.#lastTicket + 1, due: new Set(this.#due), callback });
    this.#environment.awaited();
    this.retry();
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** No further commit follows: rejects everything that still waits for one. */
  end(): void {
    this.#hasEnded = true;
    for (const waiters of this.#waiters.values()) for (const { reject } of waiters) reject(closed());
    this.#waiters.clear();
  }

  /** Without the code of its type a group has no snapshot that could hold its events. */
  #keepsJournal(group: Group): boolean {
    return this.#environment.durabilityOf(group) !== "snapshot" || group.engine?.hasUnknownType === true;
  }

  dirty(group: Group): void {
    const { engine } = group;
    if (engine !== undefined) {
      engine.ticket = this.#lastTicket + 1;
      engine.isSynced = false;
    }
    this.#dirty.add(group);
    this.#published.delete(group);
    if (this.failure !== undefined) this.#unstored.add(group);
    if (!this.#keepsJournal(group)) this.#unjournalled.add(group);
    else if (this.#environment.publishesAtOnce(group)) this.#unpublished.add(group);
  }

  /** Whether all that has changed is published, and nobody here waits for its commit. */
  get canWait(): boolean {
    const isAwaited = this.#wantsSync || this.#waiters.size + this.#barriers.length > 0;
    return !isAwaited && this.#published.size > 0 && this.#published.size === this.#dirty.size;
  }

  /** Publishes the events that need not wait for their commit; returns whether any group had changed that has such. */
  publishAtOnce(): boolean {
    // Their digests are brought up to date by `flush`, when the events have left.
    this.#unjournalled.forEach((group) => {
      if (this.#keepsJournal(group)) return;
      const fresh = group.engine?.takeFresh() ?? [];
      if (fresh.length > 0) this.#environment.publish(group, fresh);
    });
    if (this.#unpublished.size === 0) return this.#unjournalled.size > 0;
    for (const group of this.#unpublished) {
      // After a crash a client could be alone with an event of this node, and may send only its own.
      const mustWait = ({ source }: FreshRun): boolean => source === undefined && this.#environment.hasClients(group);
      const fresh = group.engine?.takeUnpublished(mustWait) ?? [];
      this.#unpublished.delete(group);
      if (fresh.length === 0) continue;
      this.#published.add(group);
      this.#ahead.add(group);
      this.#environment.publish(group, fresh);
    }
    return true;
  }

  /**
   * Call before a sum is used. Makes each group whose events have left memory, but are not stored, differ from every peer's:
   * an equal sum would confirm those events, and a sum without them would hide them from a client that has just linked.
   */
  concealUnstored(): void {
    if (this.#environment.isClient()) return;
    for (const group of this.#ahead) this.#conceal(group);
    this.#ahead.clear();
    if (this.#inFlight === undefined || this.#inFlight.ticket === this.#concealedTicket) return;
    this.#concealedTicket = this.#inFlight.ticket;
    for (const { group, engine, hasNews } of this.#inFlight.parts.values())
      if (hasNews && group.engine === engine) this.#conceal(group);
  }

  #conceal(group: Group): void {
    this.#concealed.add(group);
    this.#environment.conceal(group, true);
  }

  /** Whether a failure of the storage keeps this node from answering about a group. */
  withholds(group: Group): boolean {
    if (this.failure === undefined || this.#environment.isClient()) return false;
    return this.#deleting.has(group.key) || (this.#unstored.has(group) && this.#keepsJournal(group));
  }

  /** A snapshot of the group goes into one of the next commits. */
  snapshotDue(group: Group): void {
    this.#due.add(group);
    this.#checkpoints.delete(group);
  }

  /** The same, or the end of its journal if that is short. */
  checkpointDue(group: Group): void {
    if (!this.#due.has(group)) this.#checkpoints.add(group);
    this.#due.add(group);
  }

  /** Whether the commit under way holds a snapshot of the group. */
  isSnapshotting(group: Group): boolean {
    return this.#inFlight?.parts.get(group)?.snapshot !== undefined;
  }

  /** What was lost of the group in storage has come back from peers: goes into the next commit. */
  repaired(group: Group): void {
    this.#repaired.add(group);
  }

  /** Whether everything in the group's engine is stored, so that it can be loaded again as it is. */
  holds(group: Group): boolean {
    if (this.#dirty.has(group) || this.#due.has(group) || this.failure !== undefined) return false;
    if (this.#inFlight?.parts.has(group)) return false;
    // A group without events need not be stored.
    if (!group.isStored) return group.vector.size === 0;
    if (this.#keepsJournal(group)) return true;
    return group.engine?.version === group.snapshotVersion;
  }

  /** The group is gone or starts anew: nothing of it waits any more. */
  forget(group: Group): void {
    this.#dirty.delete(group);
    this.#unjournalled.delete(group);
    this.#published.delete(group);
    this.#ahead.delete(group);
    this.#concealed.delete(group);
    this.#unstored.delete(group);
    this.#notDue(group);
    this.#repaired.delete(group);
    this.#deferred.delete(group);
    this.#unlocated.delete(group);
  }

  /** A state to keep, of an epoch that is superseded: it goes into the next commit, before what supersedes it. */
  supersede(state: Superseded): void {
    this.#superseded.push(state);
    this.#environment.superseded(state);
    this.#wantsSync = true;
  }

  delete(meta: GroupMeta, afterwards: () => void): void {
    this.#deletions.push(meta);
    this.#deleting.set(encodeGroupId(meta.id), meta);
    this.#afterDeletions.push(afterwards);
    this.#wantsSync = true;
  }

  /** Removes all that is stored of a group, without a tombstone. */
  remove(group: Group, afterwards: () => void): void {
    const { id } = group;
    // A message that waits for the commit under way may hold a write or a deletion that was refused meanwhile.
    this.#inFlight?.parts.get(group)?.afterwards.splice(0);
    this.#forgotten.push(id);
    this.#deleting.delete(group.key);
    this.#deletions = this.#deletions.filter((meta) => encodeGroupId(meta.id) !== encodeGroupId(id));
    this.#afterDeletions.push(afterwards);
    this.#wantsSync = true;
  }

  /** Drops the messages about a group that wait for the commit under way, which will not store its events. */
  withdraw(group: Group): void {
    this.#inFlight?.parts.get(group)?.afterwards.splice(0);
  }

  /** Whether the next commit begins by removing a group. */
  #isForgotten(key: string): boolean {
    return this.#forgotten.some((id) => encodeGroupId(id) === key);
  }

  /** Calls back once the deletions made so far are on stable storage. */
  whenDeleted(callback: () => void): void {
    if (this.#deletions.length > 0) this.#afterDeletions.push(callback);
    else if (this.#inFlight !== undefined && this.#inFlight.deletions.length > 0)
      this.#inFlight.afterwards.push(callback);
    else callback();
  }

  /**
   * Runs `prepare`, which reads the group, at a moment when all that the group holds is in one commit, and what it
   * returns, which sends, once that commit has succeeded. If it fails, nothing is sent: the peer repeats its request.
   */
  respond(group: Group, prepare: () => () => void): void {
    if (this.failure !== undefined) return this.withholds(group) ? undefined : prepare()();
    if (this.#deleting.has(group.key)) return this.whenDeleted(() => this.respond(group, prepare));
    if (!this.#keepsJournal(group)) return prepare()();
    if (this.#dirty.has(group)) {
      const waiting = this.#deferred.get(group) ?? [];
      waiting.push(prepare);
      this.#deferred.set(group, waiting);
      return;
    }
    const part = this.#inFlight?.parts.get(group);
    if (part === undefined) return prepare()();
    part.afterwards.push(prepare());
  }

  /** Assembles and starts the next commit, if there is something to write and none is under way. */
  flush(): void {
    this.#publishUnjournalled();
    if (this.isIdle && !this.#wantsSync && this.#barriers.length === 0) return;
    if (this.#inFlight === undefined && this.failure === undefined) return this.#start();
    // The group that a new try waited for may be gone.
    if (this.#barriers.length > 0) this.retry();
  }

  /** Tries again after a failure. */
  retry(): void {
    if (this.failure === undefined || this.#inFlight !== undefined) return;
    if (this.#unlocated.size === 0) return this.#start();
    for (const [group, unlocated] of this.#unlocated) {
      if (unlocated.isAsked) continue;
      unlocated.isAsked = true;
      this.#environment.locate(group);
    }
  }

  /** Where the group's journal ends. The last answer lets the next commit begin. */
  located(group: Group, position: number): void {
    const unlocated = this.#unlocated.get(group);
    // The group was deleted or created anew meanwhile.
    if (unlocated === undefined) return;
    this.#unlocated.delete(group);
    const { engine, fresh, positionBefore } = unlocated.part;
    if (engine !== undefined) {
      engine.position = this.#isForgotten(group.key) ? 0 : position;
      // Without its type's code there is no snapshot that would hold them.
      if (engine.hasUnknownType && position <= positionBefore) engine.putBack(fresh);
    }
    this.retry();
  }

  /** It cannot be read now: the next `retry` asks again. */
  locateFailed(group: Group): void {
    const unlocated = this.#unlocated.get(group);
    if (unlocated === undefined) return;
    unlocated.isAsked = false;
    this.#passBarriers(() => true);
  }

  /** Groups without a journal need not wait for the storage. */
  #publishUnjournalled(): void {
    for (const group of this.#unjournalled) {
      this.#unjournalled.delete(group);
      if (!this.#keepsJournal(group) && this.#dirty.delete(group)) this.#part(group, false);
    }
  }

  #start(): void {
    // A commit may begin in the middle of a tick: later events must not overtake those in it.
    this.publishAtOnce();
    const parts = new Map<Group, Part>();
    const dirty = this.#dirty;
    this.#dirty = new Set();
    // Clearing allocates a new table, even for an empty set.
    for (const set of [this.#unjournalled, this.#published, this.#ahead]) if (set.size > 0) set.clear();
    const room = new SnapshotRoom();
    const hasRoom = (): boolean => room.isLeft && this.#unencoded.length === 0;
    for (const group of dirty) {
      const part = this.#part(group, this.#due.has(group) && hasRoom());
      room.take(part.snapshot);
      if ((part.snapshot ?? part.end) === undefined && part.bytes === 0) this.#finish(part);
      else parts.set(group, part);
    }
    for (const group of this.#due) {
      if (!hasRoom()) break;
      // Its journal has just become long.
      if (parts.has(group)) continue;
      const part = this.#part(group, true);
      room.take(part.snapshot);
      if ((part.snapshot ?? part.end) !== undefined) parts.set(group, part);
    }
    if (parts.size + this.#deletions.length + this.#repaired.size === 0 && !this.#wantsSync) {
      // What had failed was superseded meanwhile.
      this.#recovered();
      // A group may have changed without anything to store, and a write may wait for that.
      for (const { resolve } of this.#takeWaiters(++this.#lastTicket)) resolve();
      return this.#passBarriers(() => true);
    }
    const deletions = this.#deletions;
    const forgotten = this.#forgotten;
    const repaired = [...this.#repaired];
    const afterwards = this.#afterDeletions;
    this.#deletions = [];
    this.#forgotten = [];
    this.#afterDeletions = [];
    if (repaired.length > 0) this.#repaired.clear();
    const superseded = this.#superseded;
    this.#superseded = [];
    const synced = this.#synced;
    this.#synced = [];
    const ticket = ++this.#lastTicket;
    this.#inFlight = { ticket, parts, deletions, forgotten, repaired, synced, superseded, afterwards };
    const isSynced =
      this.#wantsSync || [...parts.keys()].some((group) => this.#environment.durabilityOf(group) === "sync");
    this.#wantsSync = false;
    this.#commit(parts, this.#contents(this.#inFlight), isSynced);
  }

  /** Hands a commit to the storage, once its snapshots are encoded. */
  #commit(parts: Commit["parts"], contents: GroupCommit, sync: boolean): void {
    // No spread: V8 would give each commit a shape of its own, and slow down all code that reads commits.
    const write = (): void =>
      this.#environment.commit(Object.assign(contents, { snapshots: snapshotsOf(parts) }), sync);
    if (this.#unencoded.length === 0) return write();
    // Every later write waits for this commit.
    this.#environment.steps.add(inSequence(this.#unencoded.splice(0), write), "first");
  }

  /** The state as of now. The body of a large one is filled in before the commit goes to the storage. */
  #snapshot(engine: GroupEngine): GroupSnapshot | undefined {
    const { isLarge, position } = engine;
    const snapshot = isLarge
      ? { ...engine.meta(), journalPosition: position, body: new Uint8Array() }
      : engine.snapshot();
    if (snapshot === undefined) return undefined;
    if (isLarge) this.#unencoded.push(fillBody(snapshot, engine.encodeInSteps()));
    const earlier = this.#environment.earlierRuns(engine);
    return earlier === undefined ? snapshot : Object.assign(snapshot, { earlier });
  }

  /** Takes what a group has for the journal; `takesSnapshot` asks for a snapshot too. */
  #part(group: Group, takesSnapshot: boolean): Part {
    const isCheckpoint = takesSnapshot && this.#checkpoints.has(group);
    if (takesSnapshot) this.#notDue(group);
    const engine = group.engine;
    if (engine === undefined) {
      return {
        group,
        engine,
        fresh: [],
        afterwards: [],
        positionBefore: 0,
        bytes: 0,
        hasNews: false,
        snapshot: undefined,
        repeated: [],
        version: 0,
      };
    }
    const fresh = engine.takeFresh();
    engine.settle();
    // A retry changes nothing, and leaves the group concealed.
    if (this.failure === undefined || fresh.length > 0 || !this.#concealed.has(group)) this.#environment.changed(group);
    const positionBefore = engine.position;
    const { version } = engine;
    if (!this.#keepsJournal(group)) {
      if (fresh.length > 0) this.#environment.publish(group, fresh);
      const snapshot = takesSnapshot ? this.#snapshot(engine) : undefined;
      const nothing = { fresh: [], afterwards: [], bytes: 0, hasNews: false, repeated: [] };
      return { group, engine, positionBefore, snapshot, version, ...nothing };
    }
    let bytes = 0;
    for (const { run } of fresh) {
      bytes += run.bytes.length;
      engine.position += run.count;
    }
    if (bytes > 0) group.appendedAt ??= this.#environment.now();
    if (group.journalBytes === 0) group.journalAt = group.appendedAt ?? 0;
    group.journalBytes += bytes;
    const hasNews = this.failure === undefined ? bytes > 0 || engine.snapshotRequired : this.#unstored.has(group);
    const { isKept, end } = isCheckpoint ? this.#checkpoint(group, engine) : NOT_KEPT;
    const snapshot = (takesSnapshot && !isKept) || engine.snapshotRequired ? this.#snapshot(engine) : undefined;
    const isLong =
      group.journalBytes > JOURNAL_BYTES_MIN && group.journalBytes > 2 * (group.stateBytes + vectorBytes(group));
    // Without the type's code no snapshot can shorten the journal.
    if (isLong && snapshot === undefined && !engine.hasUnknownType) this.#due.add(group);
    if (snapshot !== undefined) engine.snapshotRequired = false;
    const repeated = snapshot === undefined || engine.hasUnknownType ? [] : [...engine.unacknowledged.runs];
    for (const { count } of repeated) engine.position += count;
    const afterwards = (this.#deferred.get(group) ?? []).map((prepare) => prepare());
    this.#deferred.delete(group);
    return { group, engine, fresh, afterwards, positionBefore, bytes, hasNews, snapshot, end, repeated, version };
  }

  /** Whether a checkpoint keeps the group's journal, and the end to store then. An end confirms all own runs before it. */
  #checkpoint(group: Group, engine: GroupEngine): { readonly isKept: boolean; readonly end?: JournalEnd } {
    const isConfirmed = engine.unacknowledged.isEmpty;
    if (!needsNoSnapshot(group, this.#environment.now(), this.#environment.smallStateBytes) || engine.hasUnknownType)
      return { isKept: !isConfirmed && engine.version === group.snapshotVersion };
    if (!isConfirmed) return { isKept: true };
    return { isKept: true, end: { ...engine.meta(), position: engine.position, journalBytes: group.journalBytes } };
  }

  /** All of a commit but its snapshots. */
  #contents(commit: Commit): GroupCommit {
    const created: GroupMeta[] = [];
    const records: JournalRecord[] = [];
    const ends: JournalEnd[] = [];
    for (const { group, engine, fresh, positionBefore, bytes, snapshot, end, repeated } of commit.parts.values()) {
      const arrivedAt = engine && this.#environment.arrivalOf(engine);
      if (end !== undefined) ends.push(end);
      if (bytes > 0 || repeated.length > 0) {
        if (!group.isStored) created.push(emptyMeta(group.id, group.key, group.typeName, group.epoch));
      }
      if (bytes > 0) {
        const all = fresh.map(({ run }) => run);
        const runs = this.#environment.unstoredRuns?.(group, all) ?? all;
        if (runs.length > 0) records.push(recordOf(group, positionBefore, runs, arrivedAt));
      }
      if (snapshot !== undefined && repeated.length > 0) {
        records.push(recordOf(group, snapshot.journalPosition, repeated, arrivedAt));
      }
    }
    const { deletions, superseded, forgotten, synced } = commit;
    const repaired = commit.repaired.map(({ id }) => id);
    const contents = { created, records, repaired, deletions, superseded };
    if (ends.length > 0) Object.assign(contents, { ends });
    if (synced.length > 0) Object.assign(contents, { synced });
    return forgotten.length > 0 ? { ...contents, forgotten } : contents;
  }

  /** The commit under way is done, or has failed. */
  committed(failure?: unknown): void {
    const commit = this.#inFlight;
    if (commit === undefined) return;
    this.#inFlight = undefined;
    if (failure === undefined) this.#succeeded(commit);
    else this.#failed(commit, failure);
    for (const part of commit.parts.values()) this.#finish(part);
    const waiters = this.#takeWaiters(commit.ticket);
    if (failure !== undefined) {
      for (const { reject } of waiters) reject(failure);
      return this.#passBarriers(() => true);
    }
    for (const { resolve } of waiters) resolve();
    for (const callback of commit.afterwards) callback();
    this.#passBarriers(({ ticket, due }) => ticket <= commit.ticket && due.size === 0);
    this.flush();
  }

  /** The commit of that number is over. */
  #takeWaiters(ticket: number): Waiter[] {
    this.#committedTicket = ticket;
    const waiters = this.#waiters.get(ticket) ?? [];
    this.#waiters.delete(ticket);
    return waiters;
  }

  #recovered(): void {
    if (this.failure !== undefined) this.#environment.notice("STORAGE_RECOVERED", "the storage accepts writes again");
    this.failure = undefined;
    if (this.#unstored.size > 0) this.#unstored.clear();
    for (const group of this.#concealed) {
      if (this.#dirty.has(group)) continue;
      this.#concealed.delete(group);
      this.#environment.conceal(group, false);
    }
  }

  #succeeded(commit: Commit): void {
    this.#recovered();
    for (const meta of commit.deletions) {
      const key = encodeGroupId(meta.id);
      if (this.#deleting.get(key) === meta) this.#deleting.delete(key);
    }
    for (const { group, engine, snapshot, end, repeated, version, packedBytes } of commit.parts.values()) {
      if (group.engine !== engine) continue;
      group.isStored = true;
      if (end !== undefined) group.checkpointVersion = version;
      if (snapshot === undefined) continue;
      // Runs that are repeated behind the snapshot count as unconfirmed until the next checkpoint.
      group.checkpointVersion = repeated.length > 0 ? -1 : version;
      group.appendedAt = undefined;
      group.snapshotAt = this.#environment.now();
      group.snapshotVersion = version;
      group.snapshotBytes = packedBytes ?? snapshot.body.length;
      group.stateBytes = snapshot.body.length;
      group.journalBytes = 0;
    }
  }

  #failed(commit: Commit, failure: unknown): void {
    // Commits are retried: the same failure is notified once.
    const isNew = String(failure) !== String(this.failure);
    if (this.failure === undefined) for (const group of this.#dirty) this.#unstored.add(group);
    this.failure = failure;
    this.#failures.set(commit.ticket, failure);
    if (this.#failures.size > FAILURES_MAX) this.#failures.delete(this.#failures.keys().next().value ?? 0);
    if (isNew) {
      const message = `a commit failed; local writes are refused until one succeeds: ${String(failure)}`;
      this.#environment.notice("STORAGE_FAILED", message);
    }
    for (const part of commit.parts.values()) {
      const { group, engine, snapshot, hasNews } = part;
      if (hasNews && !this.#environment.isClient()) part.afterwards.length = 0;
      if (engine === undefined || group.engine !== engine) continue;
      engine.snapshotRequired = true;
      if (snapshot !== undefined) this.#due.add(group);
      const isStored = !hasNews && !this.#unstored.has(group);
      this.dirty(group);
      if (isStored) this.#unstored.delete(group);
      if (hasNews && !this.#environment.isClient()) this.#conceal(group);
      this.#unlocated.set(group, { part, isAsked: false });
    }
    this.#wantsSync = true;
    this.#superseded.unshift(...commit.superseded);
    this.#deletions.unshift(...commit.deletions.filter(({ id }) => !this.#isForgotten(encodeGroupId(id))));
    this.#forgotten.unshift(...commit.forgotten);
    this.#synced.unshift(...commit.synced);
    for (const group of commit.repaired) this.#repaired.add(group);
    this.#afterDeletions.unshift(...commit.afterwards);
  }

  #finish(part: Part): void {
    // Events of an epoch that has ended meanwhile must not be published into the next.
    const isCurrent = part.group.engine === part.engine;
    if (isCurrent && part.fresh.some(isUnpublished)) {
      this.#environment.publish(part.group, part.fresh.filter(isUnpublished));
    }
    for (const send of part.afterwards) send();
  }

  /** The group's snapshot is taken, or not wanted any more. */
  #notDue(group: Group): void {
    this.#due.delete(group);
    if (this.#checkpoints.size > 0) this.#checkpoints.delete(group);
    for (const { due } of this.#barriers) due.delete(group);
  }

  #passBarriers(isPassed: (barrier: Barrier) => boolean): void {
    if (this.#barriers.length === 0) return;
    const passed = this.#barriers.filter(isPassed);
    this.#barriers = this.#barriers.filter((barrier) => !passed.includes(barrier));
    for (const { callback } of passed) callback();
  }
}

function snapshotsOf(parts: Commit["parts"]): GroupSnapshot[] {
  const snapshots: GroupSnapshot[] = [];
  for (const part of parts.values()) {
    const onPacked = (bytes: number): void => void (part.packedBytes = bytes);
    if (part.snapshot !== undefined) snapshots.push({ onPacked, ...part.snapshot });
  }
  return snapshots;
}

function* inSequence(works: readonly Steps[], then: () => void): Steps {
  for (const work of works) yield* work;
  then();
}

function* fillBody(snapshot: { body: Uint8Array }, encoding: Steps<Uint8Array[]>): Steps {
  snapshot.body = yield* concatInSteps(yield* encoding);
}

function isUnpublished({ isPublished }: FreshRun): boolean {
  return isPublished === undefined;
}

function recordOf({ id, epoch }: Group, position: number, runs: readonly Run[], arrivedAt?: number): JournalRecord {
  const count = runs.reduce((sum, run) => sum + run.count, 0);
  const record = { id, epoch, position, count, bytes: encodeRuns(runs) };
  return arrivedAt === undefined ? record : { ...record, arrivedAt };
}
