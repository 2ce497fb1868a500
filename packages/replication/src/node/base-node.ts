// What a program can do with every node, member or client.
/// <reference lib="esnext.disposable" preserve="true" />
import "@coppice/storage/dispose-symbols";
import type { AnyCrdtType, CrdtType } from "@coppice/crdt";
import { BaseGroupStore, type GroupId, encodeGroupId } from "@coppice/storage";
import type { LoginStatus } from "../core/access/own-credentials.ts";
import type { Driver, PeerEvent } from "./driver.ts";
import { checkFunction } from "../error.ts";
import { type GroupHost, checkLoaded } from "../replica/group-host.ts";
import { OPEN_OPTIONS, type OpenOptions, type ResolvedNodeOptions, checkDomain, checkType } from "./node-options.ts";
import { Pins } from "./pins.ts";
import { Probes } from "./probes.ts";
import { type NodeParts, exposeParts } from "./node-parts.ts";
import { type PeerStatus, lagsOf, peerStatus } from "./node-reports.ts";
import { type StoreFactory, writeRecord } from "./node-storage.ts";
import { type GroupListOptions, listGroups } from "./group-list.ts";
import { type SignalOptions, checkNames, checkSignal, invalid } from "../option-checks.ts";
import type { GroupStatus } from "../replica/group-status.ts";
import { Replica } from "../replica/replica.ts";
import {
  type SupersededContent,
  type SupersededGroup,
  contentOf,
  findSuperseded,
  listSuperseded,
} from "../replica/superseded.ts";
import type { PeerId } from "../transport.ts";
import { unless } from "../waiting.ts";
import type { HolderNode } from "./holder-node.ts";

const NO_OPTIONS: OpenOptions = {};

/** A running node: its groups, its peers, its storage. `createClient` makes one; `createNode` makes a `Node`, which has more. */
export class BaseNode implements AsyncDisposable {
  static readonly createStore: StoreFactory = (backend, options) => new BaseGroupStore(backend, options);
  /** The node's id; with libp2p its peer id. */
  readonly id: PeerId;
  /** 16 hexadecimal digits, fresh for each start. */
  readonly incarnation: string;
  readonly #options: ResolvedNodeOptions;
  readonly #driver: Driver;
  readonly #holder: HolderNode | undefined;
  readonly #pins: Pins;
  readonly #probes: Probes;
  #closing: Promise<void> | undefined;

  constructor(parts: NodeParts) {
    this.id = parts.id;
    this.incarnation = parts.incarnation;
    this.#options = parts.options;
    this.#driver = parts.driver;
    this.#holder = parts.holder;
    this.#pins = new Pins(parts.driver, parts.pins);
    this.#probes = new Probes(parts.driver);
    exposeParts(this, parts);
  }

  /** Where this node can be dialled. */
  addresses(): readonly string[] {
    return this.#holder?.status.addresses ?? this.#options.transport?.addresses() ?? [];
  }

  /**
   * Opens a group: loads it when it is stored here, asks the linked peers about it when it is not, and creates it
   * when nobody knows it. Its value may lack what peers have until `replica.synced()` resolves. A group that nobody has
   * ever written to is known only for as long as it is open.
   *
   * Rejects with `CLOSED`; `INVALID_GROUP_ID` (`StorageError`); `INVALID_OPTIONS` for a group of a domain that this node
   * does not replicate (`domains`); `TYPE_CONFLICT` when the group has another type;
   * `GROUP_DELETED` unless `recreate`; `GROUP_DEGRADED` when what is stored cannot be read; `STORAGE_FAILED` when the
   * storage did not answer; `LIMIT_EXCEEDED`; `FORBIDDEN` for a client that is known not to have the right.
   */
  open<Value, Mutator extends View, View>(
    id: GroupId,
    // oxlint-disable-next-line typescript/no-explicit-any -- the state is the type's own business
    type: CrdtType<any, Value, Mutator, View>,
    options: OpenOptions = NO_OPTIONS,
  ): Promise<Replica<Value, Mutator, View>> {
    // Not async: with thousands of groups that wait, each suspended function shows in time and memory.
    try {
      this.#driver.checkOpen();
      if (options !== NO_OPTIONS) checkNames("open", options, OPEN_OPTIONS);
      checkType(type);
      const key = encodeGroupId(id);
      checkDomain(this.#options, id);
      return (
        this.#holder?.open(id, type, options, (own) => this.#open<Value, Mutator, View>(id, key, type, own)) ??
        this.#open(id, key, type, options)
      );
    } catch (error) {
      return Promise.reject(error);
    }
  }

  async #open<Value, Mutator extends View, View>(
    id: GroupId,
    key: string,
    type: AnyCrdtType,
    { recreate = false, signal }: OpenOptions,
  ): Promise<Replica<Value, Mutator, View>> {
    const driver = this.#driver;
    const { core, client } = driver;
    const release = core.serverLink?.hold(key);
    let host: GroupHost | undefined;
    try {
      // The content may come with the answer to the probe.
      core.register(type);
      const needsProbe = !core.groups.has(key) || this.#pins.isTombstone(key);
      const isUnknownToAll = needsProbe && (await this.#probe(key, type.name, signal));
      const needed = recreate && core.groups.get(key)?.phase === "deleted" ? "delete" : "read";
      if (client?.lacks(key, needed) === true) await client.require(id, key, needed, signal);
      driver.checkOpen();
      const former = core.groups.get(key);
      if (recreate && former?.phase === "deleted") driver.checkMember(former);
      const group = core.open(id, type, recreate, key);
      if (former === undefined) driver.services?.noteLookalike(id);
      host = driver.host(group, type);
      core.table.load(group, undefined, true);
      while (group.isLoading) await driver.nextMove(group, signal, true);
      driver.checkOpen();
      checkLoaded(group);
      if (isUnknownToAll && former === undefined && group.isEmpty) group.isCompared = true;
      return new Replica(type, host);
    } catch (error) {
      host?.release();
      throw error;
    } finally {
      release?.();
    }
  }

  #probe(key: string, typeName: string, signal: AbortSignal | undefined): Promise<boolean> {
    return this.#pins.opening(key, () => this.#probes.isUnknownToAll(key, typeName, signal));
  }

  /** The groups known here, from memory, without those that were deleted, unless `options` say otherwise. */
  *groups(options: GroupListOptions = {}): Generator<GroupStatus> {
    for (const group of listGroups(this.#driver.core.groups, options)) yield this.#driver.status(group);
  }

  /**
   * Calls `fn` with the groups that have changed, whoever changed them, those of a turn together: also with those that
   * were created, deleted, or have come from a peer. Returns how to stop. See `Node.changedSince` for what went before.
   */
  onChange(fn: (groups: readonly GroupId[]) => void): () => void {
    checkFunction(fn, "onChange");
    return this.#driver.watchGroups(fn);
  }

  /** One group's status, if it is known here. */
  group(id: GroupId): GroupStatus | undefined {
    const group = this.#driver.core.groups.get(encodeGroupId(id));
    return group === undefined ? undefined : this.#driver.status(group);
  }

  /**
   * States that were moved aside (notice `MOVED_ASIDE`): a peer deleted the group, or deleted and created it anew, while
   * this node held own writes that no peer is known to have. On a client also those with writes that were refused
   * or could not be rebased (notice `WRITE_REFUSED`), each with a `serial`. They stay, and count in the save state's
   * `setAside`, until they are removed.
   */
  async superseded(): Promise<readonly SupersededGroup[]> {
    this.#driver.checkOpen();
    return await listSuperseded(await this.#driver.committed());
  }

  /** A state that was moved aside, with its content; undefined when there is none. Default `serial`: the newest. */
  async readSuperseded(id: GroupId, epoch: number, serial?: number): Promise<SupersededContent | undefined> {
    this.#driver.checkOpen();
    const state = await findSuperseded(await this.#driver.committed(), id, epoch, serial);
    return state && contentOf(state, this.#driver.core.type(state.type));
  }

  /** Removes a state that was moved aside, for good; whether there was one. */
  async removeSuperseded(id: GroupId, epoch: number, serial?: number): Promise<boolean> {
    this.#driver.checkOpen();
    const storage = await this.#driver.committed();
    const found = serial ?? (await findSuperseded(storage, id, epoch, serial))?.serial;
    const wasThere = await storage.removeSuperseded(id, epoch, found);
    await this.#driver.setAside.remove(id, epoch, found);
    this.#driver.tellTick();
    return wasThere;
  }

  /**
   * Deletes a group on every node: it does not come back, neither by a restart nor by a peer that was away. Resolves
   * once that is on this node's stable storage. Idempotent; a group that is not known here needs no deletion. Rejects with
   * `NO_MEMBERSHIP`, `STORAGE_FAILED`, `CLOSED`; on abort with the signal's reason, which does not take the deletion back.
   *
   * A client needs the level `delete` (`FORBIDDEN`), and its server for a group that it does not hold (`UNKNOWN_GROUP`).
   */
  async delete(id: GroupId, options: SignalOptions = {}): Promise<void> {
    this.#driver.checkOpen();
    if (this.#holder !== undefined) return await this.#holder.call("delete", id, options);
    const signal = checkSignal("delete", options);
    const { client, core } = this.#driver;
    if (client === undefined) return await this.#delete(id, signal);
    const key = encodeGroupId(id);
    const release = core.serverLink?.hold(key);
    try {
      // Asked for as a type that it cannot have, the server names the right one, and sends no content.
      const isNowhere = !core.groups.has(key) && (await this.#probes.isUnknownToAll(key, "-", signal));
      await client.require(id, key, "delete", signal);
      if (!isNowhere || core.groups.has(key)) await this.#delete(this.#driver.known(id).id, signal);
    } finally {
      release?.();
    }
  }

  async #delete(id: GroupId, signal: AbortSignal | undefined): Promise<void> {
    this.#driver.core.checkWritable();
    const group = this.#driver.core.groups.get(encodeGroupId(id));
    if (group !== undefined) this.#driver.checkMember(group);
    signal?.throwIfAborted();
    if (group === undefined) return;
    const deleted = new Promise<void>((resolve) => this.#driver.core.delete(group, resolve));
    await unless(deleted, signal, (fn) => this.#driver.onStop(fn));
  }

  /**
   * Holds a group and all below it, also while none of them is open, and after a restart; for nodes with the option
   * `replicate`. Resolves once that is stored; what peers have of them follows. Rejects with `INVALID_OPTIONS`, `CLOSED`.
   */
  async pin(id: GroupId): Promise<void> {
    this.#driver.checkOpen();
    if (this.#holder !== undefined) return await this.#holder.call("pin", id);
    await this.#pins.pin(id);
  }

  /** Takes back {@link pin} of the same id. The local copies stay until they are forgotten. */
  async unpin(id: GroupId): Promise<void> {
    this.#driver.checkOpen();
    if (this.#holder !== undefined) return await this.#holder.call("unpin", id);
    await this.#pins.unpin(id);
  }

  /**
   * Removes this node's copy of a group, and nothing else: it comes back when it is opened. For nodes with the option
   * `replicate`. Rejects with `NOT_REPLICATED` while it has own writes that no peer is known to have; `INVALID_OPTIONS`
   * while it is open or pinned; `UNKNOWN_GROUP`, `GROUP_DEGRADED`, `CLOSED`.
   */
  async forget(id: GroupId): Promise<void> {
    this.#driver.checkOpen();
    if (this.#holder !== undefined) return await this.#holder.call("forget", id);
    const group = this.#driver.known(id);
    // Its journal may hold own writes.
    if (group.phase !== "deleted") await this.#driver.activate(group, undefined);
    await this.#pins.forget(group);
  }

  /**
   * Snapshots a group, or every loaded group that changed, and waits until that is stored. Rejects with `UNKNOWN_GROUP`,
   * `STORAGE_FAILED`, `CLOSED`; on abort with the signal's reason.
   */
  async snapshot(id?: GroupId, options: SignalOptions = {}): Promise<void> {
    this.#driver.checkOpen();
    if (this.#holder !== undefined) return await this.#holder.snapshot(id, options);
    const signal = checkSignal("snapshot", options);
    const groups = id === undefined ? this.#driver.core.active : [this.#driver.known(id)];
    for (const group of groups) this.#driver.core.requestSnapshot(group);
    await unless(this.#driver.settled(), signal);
  }

  /** A barrier: everything written so far is on stable storage. Rejects as {@link snapshot} does. */
  async sync(options: SignalOptions = {}): Promise<void> {
    this.#driver.checkOpen();
    const signal = checkSignal("sync", options);
    await unless(this.#driver.settled(), signal);
    await unless(this.#driver.storage.sync(), signal);
  }

  /** The linked peers. */
  peers(): readonly PeerStatus[] {
    if (this.#holder !== undefined) return this.#holder.status.peers;
    const lags = lagsOf(this.#driver.core);
    return [...this.#driver.core.peers.values()].map((peer) => peerStatus(peer, lags));
  }

  /** How a client stands with its server: only while `accepted` does anything pass. Undefined for a member. */
  get login(): LoginStatus | undefined {
    return this.#holder?.status.login ?? this.#driver.core.serverLink?.credentials.status;
  }

  /** Calls `fn` when {@link login} has changed; returns how to stop. */
  onLogin(fn: (status: LoginStatus) => void): () => void {
    checkFunction(fn, "onLogin");
    return (this.#holder ?? this.#driver.client)?.loginWatchers.add(fn) ?? (() => {});
  }

  /** Calls the option `credential` now, as after a login, and presents what it gives. Throws `INVALID_OPTIONS`, `CLOSED`. */
  renewCredential(): void {
    this.#driver.checkOpen();
    if (this.login === undefined) throw invalid("renewCredential is for nodes with the option credential");
    this.#holder?.renewCredential();
    this.#driver.core.serverLink?.renewCredential();
  }

  /** Calls `fn` whenever a peer is linked or its link is lost; returns how to stop. */
  onPeer(fn: (event: PeerEvent, peer: PeerId) => void): () => void {
    checkFunction(fn, "onPeer");
    return this.#driver.watchPeers(fn);
  }

  /**
   * Dials a peer and keeps the link up from then on; resolves with its id once linked. See `Transport.connect`. A client
   * has one link at a time: it keeps further addresses for when that is lost, and resolves with the server that it has.
   */
  async connect(address: string, options: SignalOptions = {}): Promise<PeerId> {
    this.#driver.checkOpen();
    if (this.#holder !== undefined) return await this.#holder.call("connect", address, options);
    checkSignal("connect", options);
    if (this.#driver.client !== undefined) return await this.#driver.client.dialler.connect(address, options);
    const link = await this.#driver.transport().connect(address, options);
    return link.peer;
  }

  /** Ends the link to a peer or a client, and stops redialling it. */
  async disconnect(peer: PeerId): Promise<void> {
    this.#driver.checkOpen();
    if (this.#holder !== undefined) return await this.#holder.call("disconnect", peer);
    const { core, client } = this.#driver;
    if (core.clients?.linked.has(peer) === true) return core.clients.drop(peer);
    client?.dialler.clear();
    await this.#driver.transport().disconnect(peer);
  }

  /**
   * Snapshots what changed, leaves the peers, and closes the storage; idempotent. Rejects when the storage failed: what
   * it did not take is in peers only.
   */
  close(): Promise<void> {
    return (this.#closing ??= this.#close());
  }

  async #close(): Promise<void> {
    this.#driver.stopClock();
    this.#driver.core.presence.leave();
    let clean = false;
    try {
      await this.snapshot();
      clean = true;
    } finally {
      this.#driver.stop();
      try {
        await Promise.all([this.#options.clients?.stop(), this.#options.transport?.stop()]);
        await this.#driver.client?.save();
        await this.#driver.finished();
        await writeRecord(this.#driver, this.id, clean);
      } finally {
        await this.#driver.storage.close();
      }
      this.#options.logger.debug({ event: "node-stopped", node: this.id }, `node ${this.id} has stopped`);
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
