// The I/O around a core: storage, transport, timers, and the callbacks of programs.
import { type AnyCrdtType, createActor } from "@coppice/crdt";
import {
  type GroupCommit,
  type GroupId,
  type BaseGroupStorage,
  StorageError,
  type StoredGroup,
  decodeGroupKey,
  domainOf,
  encodeGroupId,
  encodeGroupPrefix,
  formatGroupId,
} from "@coppice/storage";
import { randomBytes } from "../bytes.ts";
import { callBack } from "../callbacks.ts";
import type { Level } from "../core/wire/messages.ts";
import { type ClientMemory, ClientRole } from "./clients/client-role.ts";
import { Core } from "../core/core.ts";
import type { CoreEffects } from "../core/core-options.ts";
import type { NoticeSubject } from "../core/notice.ts";
import type { Group, GroupView } from "../core/directory/group.ts";
import { nodeBytes } from "../core/node-name.ts";
import type { Changes, Origin } from "../core/group/changes.ts";
import type { NodeEvents } from "./early-events.ts";
import { ReplicationError, closed } from "../error.ts";
import { statusOf } from "./group-status.ts";
import { SetAside } from "./set-aside.ts";
import { checkMember } from "./rosters.ts";
import { type ResolvedNodeOptions, type Roster, policyOf, rosterOf } from "./node-options.ts";
import { GroupHost, type HostEnvironment, checkLoaded } from "../replica/group-host.ts";
import type { GroupStatus } from "../replica/group-status.ts";
import type { Link, PeerId, Transport } from "../transport.ts";
import { gather, nextTurn, unless } from "../waiting.ts";
import { silentLogger } from "../logger.ts";
import { Watchers, addWatcher } from "./watchers.ts";
import type { NodeServices } from "./node-services.ts";

/** How often the core looks at the clock. */
const TICK_MS = 100;

/** A node without a link to a peer with the same interest counts as alone after this time: `synced` waits no longer. */
const ALONE_AFTER_MS = 2000;
/** How often `synced` looks again. */
const LOOK_AGAIN_MS = 100;

/** Told of one origin's changes of a group. */
export type Watcher = (origin: Origin, keys: ReadonlySet<string>) => void;

/** What to do with what was read of a group. */
interface ReadAnswer {
  done(stored: StoredGroup | undefined): void;
  failed(error: unknown): void;
}

/** A peer came or went. */
export type PeerEvent = "join" | "leave";

/**
 * The I/O around a core: carries out its effects with storage, transport and timers, and calls watchers and waiting
 * callers.
 */
export class Driver implements HostEnvironment {
  readonly core: Core;
  readonly storage: BaseGroupStorage;
  readonly setAside: SetAside;
  /** Of a node that `createNode` has made. */
  services: NodeServices | undefined;
  /** Of a node that is a client. */
  readonly client: ClientRole | undefined;
  readonly #options: ResolvedNodeOptions;
  readonly #self: PeerId;
  readonly #startedAt = performance.now();
  readonly #watchers = new Map<Group, Watchers<Watcher>>();
  /** Told at once of what is written here. */
  readonly #closeWatchers = new Map<Group, Watchers<(keys: ReadonlySet<string>) => void>>();
  readonly #presenceWatchers = new Map<Group, Watchers<() => void>>();
  readonly #broadcastWatchers = new Map<Group, Watchers<(message: Uint8Array, origin: PeerId) => void>>();
  readonly #deletionWatchers = new Map<Group, Watchers<() => void>>();
  readonly #accessWatchers = new Map<Group, Watchers<() => void>>();
  readonly #tickWatchers = new Watchers<() => void>();
  /** How many callers want each prefix that was selected for them. */
  readonly #selectedBelow = new Map<string, number>();
  readonly #peerWatchers = new Watchers<(event: PeerEvent, peer: PeerId) => void>();
  /** The callers that wait for each group to be loaded. */
  readonly #loading = new Map<Group, (() => void)[]>();
  readonly #waiters = new Map<Group, Watchers<() => void>>();
  /** Since the start. */
  readonly traffic: { framesIn: number; framesOut: number; bytesIn: number; bytesOut: number } = {
    framesIn: 0,
    framesOut: 0,
    bytesIn: 0,
    bytesOut: 0,
  };
  /** Notices since the start, by code. */
  readonly noticed: Map<string, number> = new Map();
  loads = 0;
  readonly #stopWatchers = new Set<() => void>();
  #timer: ReturnType<typeof setInterval> | undefined;
  #awaitsTurn = false;
  #isStopped = false;

  constructor(
    options: ResolvedNodeOptions,
    storage: BaseGroupStorage,
    id: PeerId,
    selections?: readonly string[],
    memory?: ClientMemory,
  ) {
    this.#options = options;
    this.#self = id;
    this.storage = storage;
    const node = nodeBytes(id);
    const processActor = createActor(node, randomBytes(8));
    this.setAside = new SetAside(storage);
    this.client =
      options.credential === undefined ? undefined : memory && new ClientRole(this, options.credential, memory);
    this.core = new Core({
      client: this.client,
      self: id,
      effects: this.#effects(),
      now: options.now,
      random: Math.random,
      actor: (fresh) => (fresh ? createActor(node, randomBytes(8)) : processActor),
      rosters: options.rosters,
      checkMembership: (group) => void rosterOf(options, domainOf(group), id),
      types: options.types,
      domains: options.domains,
      selections,
      durability: (group, key) => {
        if (!storage.durability(group).durable) return "snapshot";
        return policyOf(options, domainOf(group), key).durability ?? "log";
      },
      publishesAtOnce: (domain, key) => policyOf(options, domain, key).publish === "at-once",
      limits: options.limits,
      sentBytesMax: () => this.sentBytesMax(),
      syncIntervalMs: options.syncIntervalMs,
      heartbeatMs: options.heartbeatMs,
      snapshotIntervalMs: (domain, key) => policyOf(options, domain, key).snapshotIntervalMs,
      groupSyncIntervalMs:
        options.groupPolicies.size === 0 ? undefined : (domain, key) => policyOf(options, domain, key).syncIntervalMs,
      idleGraceMs: options.idleGraceMs,
    });
  }

  /** See `CoreOptions.sentBytesMax`. */
  protected sentBytesMax(): number {
    return Number.POSITIVE_INFINITY;
  }

  /** What the core asks for, done. */
  #effects(): CoreEffects {
    return {
      send: (link, frame) => {
        this.traffic.framesOut++;
        this.traffic.bytesOut += frame.length;
        return this.transport().send(link, frame);
      },
      pause: (link) => this.transport().pause(link),
      resume: (link) => this.transport().resume(link),
      drop: (peer) =>
        void this.transport()
          .disconnect(peer)
          .catch(() => {}),
      checksums: (peer, message) => this.services?.checksums.onMessage(peer, message),
      wake: (isLong) => {
        if (isLong) void this.#endTickLater();
        // Node.js makes an `AsyncResource` for each `queueMicrotask`.
        else void Promise.resolve().then(() => this.#endTick());
      },
      // Not in a page: the timers of a hidden one wait for a second or more.
      ...(typeof setImmediate === "function" && { rest: (then) => void setTimeout(then, 1) }),
      load: (group) =>
        void this.#read(group, {
          done: (stored) => this.core.loaded(group, stored),
          failed: (error) => this.core.loadFailed(group, error),
        }),
      locate: (group) =>
        void this.#read(group, {
          done: (stored) => this.core.located(group, stored),
          failed: () => this.core.locateFailed(group),
        }),
      commit: (commit, sync) => void this.#commit(commit, sync),
      superseded: (state) => this.setAside.add(state),
      changed: (group, changes) => this.#tell(group, changes),
      written: (group, keys) => {
        for (const watcher of this.#closeWatchers.get(group) ?? []) this.#guard(group, () => watcher(keys));
      },
      presenceChanged: (group) => {
        for (const watcher of this.#presenceWatchers.get(group) ?? []) this.#guard(group, watcher);
      },
      broadcast: (group, message, origin) => {
        for (const watcher of this.#broadcastWatchers.get(group) ?? [])
          this.#guard(group, () => watcher(message, origin));
      },
      moved: (group) => {
        this.#loading.get(group)?.forEach(call);
        this.#loading.delete(group);
        this.#waiters.get(group)?.forEach(call);
        this.#deletionWatchers.get(group)?.forEach(call);
      },
      levelChanged: (group) =>
        queueMicrotask(() => {
          for (const watcher of this.#accessWatchers.get(group) ?? []) this.#guard(group, watcher);
        }),
      rechecked: (user, prefix) => this.services?.access.rechecked(user, prefix),
      discovered: (addresses, teller) => {
        if (this.#options.peerExchange) this.transport().discovered(addresses, "peers", teller);
      },
      notice: (code, message, about) => this.notice(code, message, about),
    };
  }

  #endTick(): void {
    this.core.endTick();
    this.tellTick();
  }

  /** Calls back whenever anything may have changed: after each tick of the core, and after each commit. */
  watchTicks(watcher: () => void): () => void {
    return this.#tickWatchers.add(watcher);
  }

  tellTick(): void {
    if (this.#tickWatchers.size === 0 || this.#isStopped) return;
    for (const watcher of this.#tickWatchers) this.guard("a watcher of the node", watcher);
  }

  /** A new handle of a group. */
  host(group: Group, type: AnyCrdtType): GroupHost {
    return new GroupHost(group, type, this.core, this);
  }

  get isFetchingGroups(): boolean {
    return [...this.core.peers.values()].some(({ requests }) => requests.listed.size > 0 || requests.wanted.size > 0);
  }

  /** Holds all below an id, until every caller has called the function that it got. */
  selectBelow(id: GroupId): () => void {
    const prefix = encodeGroupPrefix(id);
    const count = (step: number): void => {
      const callers = (this.#selectedBelow.get(prefix) ?? 0) + step;
      if (callers > 0) this.#selectedBelow.set(prefix, callers);
      else if (this.#selectedBelow.delete(prefix)) this.core.selection.delete(prefix);
    };
    this.core.selection.add(prefix);
    count(1);
    return () => count(-1);
  }

  /** Once in a turn, however often the core has asked: each time it does a step of its long work. */
  async #endTickLater(): Promise<void> {
    if (this.#awaitsTurn) return;
    this.#awaitsTurn = true;
    await nextTurn();
    this.#awaitsTurn = false;
    this.#endTick();
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  /** Throws `CLOSED`. */
  checkOpen(): void {
    if (this.#isStopped) throw closed();
  }

  /** Starts the clock. */
  start(): void {
    this.#timer = setInterval(() => this.core.tick(), TICK_MS);
    this.#timer.unref?.();
  }

  stopClock(): void {
    clearInterval(this.#timer);
  }

  /** From here on everything that waits for a group fails with `CLOSED`, and edits of documents are ignored. */
  stop(): void {
    this.#isStopped = true;
    for (const group of this.core.active) group.server?.dispose();
    for (const resolve of [...this.#loading.values()].flat()) resolve();
    for (const checks of this.#waiters.values()) for (const check of checks) check();
    for (const stop of this.#stopWatchers) stop();
  }

  /** Calls back when the node closes; returns how to stop that. */
  onStop(fn: () => void): () => void {
    this.#stopWatchers.add(fn);
    return () => void this.#stopWatchers.delete(fn);
  }

  /**
   * Reads the catalogue; then the node can serve. Groups with a journal tail and degraded groups are loaded next, in
   * the background.
   */
  async list(signal: AbortSignal | undefined): Promise<void> {
    const first: string[] = [];
    const options = { deleted: true, journalled: true, ...(signal !== undefined && { signal }) };
    for await (const rows of this.storage.listGroups(options)) {
      for (const row of rows) {
        this.core.addStored(row, row.isJournalled === true);
        if (row.isJournalled || row.degraded) first.push(row.key);
      }
    }
    for (const key of first) {
      const group = this.core.groups.get(key);
      if (group?.phase === "stored") this.core.table.load(group);
    }
  }

  async #commit(commit: GroupCommit, sync: boolean): Promise<void> {
    const startedAt = performance.now();
    let failure: unknown;
    try {
      await (this.services?.receipts.commit(commit, sync) ?? this.storage.commit(commit, { sync }));
    } catch (error) {
      failure = error ?? new Error("the commit failed");
    }
    this.services?.recordCommit(commit, performance.now() - startedAt);
    this.core.committed(failure);
    this.tellTick();
  }

  /** Reads what is stored of a group, and tells the core. */
  async #read(group: Group, { done, failed }: ReadAnswer): Promise<void> {
    try {
      this.loads++;
      const startedAt = performance.now();
      const stored = await this.storage.load(group.id);
      const ms = performance.now() - startedAt;
      this.services?.recordLoad(ms);
      const { logger } = this.#options;
      if (logger !== silentLogger)
        logger.debug({ event: "group-loaded", group: formatGroupId(group.id), ms }, "a group was loaded");
      done(stored);
    } catch (error) {
      // The storage is closing: nobody waits for the group any more.
      const isClosed = error instanceof StorageError && error.code === "NOT_OPEN";
      if (!this.#isStopped || !isClosed) failed(error);
    }
  }

  transport(): Transport {
    const { transport } = this.#options;
    if (transport === undefined) {
      throw new ReplicationError("INVALID_OPTIONS", "this node was made without a transport");
    }
    return transport;
  }

  /** What the events of transport and storage lead to. */
  events(): NodeEvents {
    return {
      linkUp: (link: Link) => {
        if (this.client === undefined) this.services?.noteAddresses(link);
        const isNew = !this.core.peers.has(link.peer);
        this.core.linkUp(link);
        if (isNew && this.core.peers.has(link.peer)) this.tellPeers("join", link.peer);
      },
      linkDown: (link: Link) => {
        const wasLinked = this.core.peers.has(link.peer);
        this.core.linkDown(link);
        if (wasLinked && !this.core.peers.has(link.peer)) this.tellPeers("leave", link.peer);
      },
      frame: (link, bytes) => {
        this.traffic.framesIn++;
        this.traffic.bytesIn += bytes.length;
        this.core.frame(link, bytes);
      },
      delivered: () => this.core.endTick(),
      drained: (link) => this.core.drained(link),
      notice: (code, message, peer) => this.notice(code, message, peer === undefined ? {} : { peer }),
      damaged: ({ id, record, action, reason }) => {
        const what = id === undefined ? "the storage" : `group ${formatGroupId(id)}`;
        const one = record === "engine" ? "a file of the engine" : `a ${record} record`;
        const message = `${what}: ${one} was ${action}: ${reason}`;
        this.notice("STORAGE_DAMAGED", message, id === undefined ? {} : { group: id });
      },
    };
  }

  /** Tells the operator, and the log. */
  notice(code: string, message: string, about: NoticeSubject = {}): void {
    const { logger, onNotice } = this.#options;
    this.noticed.set(code, (this.noticed.get(code) ?? 0) + 1);
    const group = about.group === undefined ? {} : { group: formatGroupId(about.group) };
    const peer = about.peer === undefined ? {} : { peer: about.peer };
    logger[isGoodNews(code) ? "info" : "warn"]({ code, ...group, ...peer }, message);
    callBack(
      () => onNotice({ code, message, ...about }),
      (error) => logger.error({ event: "listener-failed", code }, `onNotice threw: ${String(error)}`),
    );
  }

  #tell(group: Group, changes: Changes): void {
    changes.forEach((keys, origin) =>
      this.#watchers.get(group)?.forEach((watcher) => this.#guard(group, () => watcher(origin, keys))),
    );
  }

  /** Runs a program's callback; what it throws becomes a notice. */
  guard(who: string, fn: () => void): void {
    callBack(fn, (error) => this.notice("SUBSCRIBER_FAILED", `${who} threw: ${String(error)}`));
  }

  #guard(group: Group, fn: () => void): void {
    callBack(fn, (error) => {
      this.notice("SUBSCRIBER_FAILED", `a subscriber of ${formatGroupId(group.id)} threw: ${String(error)}`, {
        group: group.id,
      });
    });
  }

  tellPeers(event: PeerEvent, peer: PeerId): void {
    this.#options.logger.info(
      { event: `peer-${event}`, peer },
      event === "join" ? `linked to ${peer}` : `the link to ${peer} is gone`,
    );
    for (const watcher of this.#peerWatchers) {
      this.guard("a watcher of peers", () => watcher(event, peer));
    }
  }

  watch(group: Group, watcher: Watcher): () => void {
    const stop = addWatcher(this.#watchers, group, watcher);
    const count = (): void => {
      group.watchers = this.#watchers.get(group)?.size ?? 0;
    };
    count();
    return () => {
      stop();
      count();
    };
  }

  /** Calls back with the keys of each write of this node before it returns. */
  watchWrites(group: Group, watcher: (keys: ReadonlySet<string>) => void): () => void {
    const stop = addWatcher(this.#closeWatchers, group, watcher);
    group.isWatchedClosely = true;
    return () => {
      stop();
      group.isWatchedClosely = this.#closeWatchers.has(group);
    };
  }

  watchPresence(group: Group, watcher: () => void): () => void {
    return addWatcher(this.#presenceWatchers, group, watcher);
  }

  watchBroadcasts(group: Group, watcher: (message: Uint8Array, origin: PeerId) => void): () => void {
    return addWatcher(this.#broadcastWatchers, group, watcher);
  }

  watchAccess(group: Group, watcher: (level: Level) => void): () => void {
    let told = this.core.levels.get(group.key);
    return addWatcher(this.#accessWatchers, group, () => {
      const level = this.core.levels.get(group.key);
      return level === undefined || level === told ? undefined : watcher((told = level));
    });
  }

  /** Each deletion is told once, and after what led to it; one that a peer has already undone is, too. */
  watchDeletion(group: Group, watcher: () => void): () => void {
    let told = deletionsOf(group);
    let isWatched = true;
    const stop = addWatcher(this.#deletionWatchers, group, () => {
      // A deletion that a server has refused is taken back.
      const isNew = deletionsOf(group) > told;
      told = deletionsOf(group);
      if (!isNew) return;
      queueMicrotask(() => {
        if (isWatched) this.#guard(group, watcher);
      });
    });
    return () => {
      isWatched = false;
      stop();
    };
  }

  /** Calls back with the groups that have changed, those of a turn together. */
  watchGroups(watcher: (groups: readonly GroupId[]) => void, ignores?: (key: string) => boolean): () => void {
    const { listeners } = this.core.changes;
    const keys = new Set<string>();
    const tell = (): void => {
      const groups = [...keys].map(decodeGroupKey);
      keys.clear();
      if (listeners.has(note)) this.guard("a watcher of groups", () => watcher(groups));
    };
    const note = (key: string): void => {
      if (ignores?.(key) === true) return;
      if (keys.size === 0) queueMicrotask(tell);
      keys.add(key);
    };
    listeners.add(note);
    return () => void listeners.delete(note);
  }

  watchPeers(watcher: (event: PeerEvent, peer: PeerId) => void): () => void {
    return this.#peerWatchers.add(watcher);
  }

  startTimer(delayMs: number, run: () => void): () => void {
    const timer = setTimeout(run, delayMs);
    return () => clearTimeout(timer);
  }

  storageOf(group: Group): { readonly sync: boolean; readonly buffered?: boolean } {
    return this.storage.durability(group.id);
  }

  roster({ domain }: Group): Roster {
    return rosterOf(this.#options, domain, this.#self);
  }

  checkMember({ domain }: Group): void {
    checkMember(this.#options, domain, this.#self);
  }

  async synced(group: Group, signal: AbortSignal | undefined): Promise<void> {
    if (this.#options.transport === undefined) return;
    while (!group.isCompared && !this.#isAlone(group)) {
      if (this.#isStopped) throw closed();
      this.client?.checkServed(group);
      this.core.prioritize(group);
      await this.until(group, () => group.isCompared, signal, LOOK_AGAIN_MS);
    }
  }

  /** Whether no peer that might have the group is linked, some time after the start. */
  #isAlone(group: Group): boolean {
    if (performance.now() - this.#startedAt < ALONE_AFTER_MS || this.client?.dialler.isMoving === true) return false;
    const peers = [...this.core.peers.values()];
    return !peers.some((peer) => peer.hello === undefined || peer.replicates(group));
  }

  /** Waits until a condition on a group holds, with `timeoutMs` no longer than that. Rejects with `CLOSED`. */
  until(group: Group, holds: () => boolean, signal: AbortSignal | undefined, timeoutMs?: number): Promise<void> {
    if (holds()) return Promise.resolve();
    if (this.#isStopped) return Promise.reject(closed());
    return new Promise((resolve, reject) => {
      const timer = timeoutMs === undefined ? undefined : setTimeout(() => end(resolve), timeoutMs);
      const end = (then: () => void): void => {
        clearTimeout(timer);
        remove();
        signal?.removeEventListener("abort", abort);
        then();
      };
      const abort = (): void => end(() => reject(signal?.reason));
      const remove = addWatcher(this.#waiters, group, () => {
        if (this.#isStopped) end(() => reject(closed()));
        else if (holds()) end(resolve);
      });
      if (signal?.aborted) abort();
      else signal?.addEventListener("abort", abort, { once: true });
    });
  }

  /** Loads a group. Rejects with `GROUP_DELETED`, `GROUP_DEGRADED`, `STORAGE_FAILED`, `CLOSED`. */
  async activate(group: Group, signal: AbortSignal | undefined, isAwaited = true): Promise<void> {
    this.core.table.load(group, undefined, isAwaited);
    while (group.isLoading) {
      await this.nextMove(group, signal, isAwaited);
      this.checkOpen();
    }
    checkLoaded(group);
  }

  /** Resolves when the phase of a group that is to be loaded may have changed. Throws `CLOSED`. */
  nextMove(group: Group, signal: AbortSignal | undefined, isAwaited: boolean): Promise<void> {
    this.checkOpen();
    const moved = new Promise<void>((resolve) => {
      const others = this.#loading.get(group);
      if (others === undefined) this.#loading.set(group, [resolve]);
      else others.push(resolve);
    });
    // It was unloaded again before the caller went on.
    if (group.phase === "stored") this.core.table.load(group, undefined, isAwaited);
    return signal === undefined ? moved : unless(moved, signal);
  }

  /** What peers say until the time is up. */
  async gather<Result>(
    { timeoutMs, signal }: { timeoutMs: number; signal: AbortSignal | undefined },
    begin: (done: (result: Result) => void) => () => void,
  ): Promise<Result> {
    const result = await gather({ timeoutMs, signal, onStop: (fn) => this.onStop(fn) }, begin);
    signal?.throwIfAborted();
    this.checkOpen();
    return result;
  }

  /** How a group stands here. */
  status(group: GroupView): GroupStatus {
    return statusOf(this.core, group);
  }

  /** Waits until everything written so far is committed. Rejects with `STORAGE_FAILED`. */
  async settled(): Promise<void> {
    await this.committed();
    this.core.pipeline.check();
  }

  /** The storage, with all that was told of so far, unless it takes nothing. */
  async committed(): Promise<BaseGroupStorage> {
    // This may be called from within a watcher: the current change is completed first.
    await Promise.resolve();
    this.core.flush();
    await new Promise<void>((resolve) => this.core.pipeline.whenSettled(resolve));
    return this.storage;
  }

  /** Waits for what is still to be committed; nothing is after it. */
  async finished(): Promise<void> {
    await this.committed();
    this.core.pipeline.end();
  }

  /** A group that is known here. Throws `UNKNOWN_GROUP`. */
  known(id: GroupId): Group {
    return this.core.groups.get(encodeGroupId(id)) ?? unknown(id);
  }

  /** The same by its key, to look at. Throws `UNKNOWN_GROUP`. */
  view(key: string): GroupView {
    return this.core.groups.view(key) ?? unknown(decodeGroupKey(key));
  }
}

function call(fn: () => void): void {
  fn();
}

/** Notices that something is well again. */
function isGoodNews(code: string): boolean {
  return code === "STORAGE_RECOVERED" || code === "UNSTUCK";
}

function unknown(id: GroupId): never {
  throw new ReplicationError("UNKNOWN_GROUP", `no group ${formatGroupId(id)} is known here`);
}

/** How often a group was deleted: epochs are odd while it lives, even once it is deleted. */
function deletionsOf({ epoch }: Group): number {
  return epoch >> 1;
}
