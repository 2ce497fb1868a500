// Keeps the rows of a table in groups, and loads them.
import "@coppice/storage/dispose-symbols";
import { CrdtError } from "@coppice/crdt";
import {
  type BaseNode,
  type OpenOptions,
  type Replica,
  ReplicationError,
  type ReplicationErrorCode,
} from "@coppice/replication";
import { type ListDemand, awaitPeers, internalsOf, stateOf } from "@coppice/replication/internal";
import { type GroupId, domainOf, formatGroupId } from "@coppice/storage";
import { abortable, checkAborted, nextTurn, onAbort } from "@coppice/storage/basics";
import type { FindStored } from "./checked-row.ts";
import type { TableDefinition } from "./definition.ts";
import { CollectionError } from "../error.ts";
import {
  type Partition,
  groupIdOf,
  layoutConflict,
  partitionOfGroup,
  partitionOfKey,
  partitionOfRow,
} from "./partitions.ts";
import type { Loading } from "./query.ts";
import type { Range } from "../order/range.ts";
import { keyOf, rowKeyText } from "../order/row-key.ts";
import { TableGroup, openGroups } from "./table-group.ts";
import { readOrStored } from "./read-row.ts";
import type { AnyRow } from "./table-index.ts";
import { type Selection, TableRows } from "./table-rows.ts";

/** The progress of loading a table. */
export interface OpenProgress {
  readonly groups: number;
  readonly of: number;
  readonly rows: number;
}

/** Options of `openTable`. */
export interface OpenTableOptions {
  /** Opens only this partition: a value of the field in `partitionBy`, or a number from `partitionOf`. Default: all. */
  readonly partition?: Partition;
  /**
   * Opens the table as it was at this time, from the node's history (*preview*). Its rows never change, and writes throw `FORBIDDEN`.
   * The call then also rejects as `History.read` does. Default: the present.
   */
  readonly at?: Date | number;
  /** Whether to recreate a table that was dropped. Default false. */
  readonly recreate?: boolean;
  /**
   * Whether to accept an encrypted table although none of its content can be decrypted; see `Node.open`. Default false:
   * `openTable` and `synced` reject with `NO_KEY`.
   */
  readonly allowLocked?: boolean;
  /** Called after each group that was loaded. */
  readonly onProgress?: (progress: OpenProgress) => void;
  /** Aborts the call, which then rejects with the signal's reason. */
  readonly signal?: AbortSignal;
}

/** Groups that are loaded at a time: their reads wait for the disk together. */
const LOADS_MAX = 8;

/**
 * What is open of one table on one node: its groups, and their rows. All handles that opened the same share it.
 */
export class TableStore implements Loading {
  readonly node: BaseNode;
  readonly definition: TableDefinition;
  readonly rows: TableRows;
  readonly partition: Partition | undefined;
  readonly #groups = new Map<Partition | undefined, TableGroup>();
  /** Groups that peers made, and that are being opened. */
  readonly #opening = new Map<Partition | undefined, Promise<void>>();
  /** Partitions that were left out because this user may not read them: how to stop waiting for the permission. */
  readonly #forbidden = new Map<Partition | undefined, () => void>();
  /** Partitions of an encrypted table that were left out for lack of a key. */
  readonly #keyless = new Map<Partition | undefined, CrdtError>();
  /** Partitions that peers made, and that failed to open, as when a key function throws. */
  readonly #failed = new Set<Partition | undefined>();
  /** Partitions that were left out because somebody has created them with another type. */
  readonly #mistyped = new Map<Partition | undefined, unknown>();
  /** False until the keys were checked against the partitions that are known at the start. */
  #allowsLocked = false;
  readonly #closed = new AbortController();
  #letGo = (): void => {};
  #synced: Promise<void> | undefined;
  #isLoading = true;
  readonly #onLoaded = new Set<() => void>();

  constructor(node: BaseNode, definition: TableDefinition, partition: Partition | undefined) {
    this.node = node;
    this.definition = definition;
    this.partition = partition;
    this.rows = new TableRows(definition, (error) =>
      internalsOf(node).notice(
        "SUBSCRIBER_FAILED",
        `a function of the table ${definition.name} threw: ${String(error)}`,
      ),
    );
  }

  get groups(): Iterable<TableGroup> {
    return this.#groups.values();
  }

  /** A partition that was deleted by itself keeps its handle, but is no part of the table. */
  replicas(): Replica<unknown, unknown>[] {
    const all = Array.from(this.groups, ({ replica }) => replica as Replica<unknown, unknown>);
    if (!this.isWhole || !this.definition.isPartitionedByKey) return all;
    return all.filter(({ id }) => this.node.group(id)?.phase !== "deleted");
  }

  /** Whether the table has all of its partitions open, also those that peers make. */
  get isWhole(): boolean {
    return this.partition === undefined;
  }

  /** The only group of the table. Throws `TypeError` if it has several. */
  onlyGroup(member: string): TableGroup {
    const { name, partitions, isPartitionedByKey } = this.definition;
    const group =
      this.isWhole && (partitions !== undefined || isPartitionedByKey) ? undefined : this.#groups.get(this.partition);
    if (group !== undefined) return group;
    throw new TypeError(`${member} belongs to one partition of the table ${name}: open it with the option partition`);
  }

  /** Opens the groups that belong to it, until it is closed. Rejects as `Node.open` does. */
  async open({ recreate = false, allowLocked = false, onProgress }: OpenTableOptions): Promise<void> {
    // A node may hold nothing but what is open: of a whole table that is also what peers will make.
    if (this.isWhole && this.definition.isPartitionedByKey) {
      // Groups may arrive before the first one is opened.
      internalsOf(this.node).register(this.definition.type);
      this.#letGo = internalsOf(this.node).selectBelow([this.definition.name]);
      await internalsOf(this.node).findBelow([this.definition.name], this.#closed.signal);
    }
    this.#followKeys();
    const options: OpenOptions = { recreate, allowLocked, signal: this.#closed.signal };
    const partitions = this.#partitions(recreate);
    const waiting = partitions.values();
    let groups = 0;
    this.rows.gather();
    const work = async (): Promise<void> => {
      for (const partition of waiting) {
        await this.#addIfReadable(partition, options);
        this.rows.endRun();
        onProgress?.({ groups: ++groups, of: partitions.length, rows: this.rows.rows.size });
        // Each takes some milliseconds: what else there is to do comes in between.
        await nextTurn();
      }
    };
    await Promise.all(Array.from({ length: Math.min(LOADS_MAX, partitions.length) }, work));
    // A user who may read no part of a table with a fixed number of partitions may not read the table.
    if (this.#forbidden.size === this.definition.partitions) this.#missing(0);
    await this.#addLocked(options);
    // Then the declaration is at fault, not a stray group.
    if (this.#mistyped.size > 1 && this.#groups.size === 0) this.#missing(partitions[0]);
    await this.rows.order();
  }

  /** If the keys decrypt other partitions, one that a device with a wrong key has begun must not block the table. */
  async #addLocked(options: OpenOptions): Promise<void> {
    await this.opened();
    this.#allowsLocked = true;
    if (options.allowLocked !== true) this.checkKeys();
    for (const partition of new Set(this.#keyless.keys())) {
      await this.#addIfReadable(partition, { ...options, allowLocked: true });
      this.rows.endRun();
    }
  }

  /** Opens the partitions that were left out when their key arrives. Open ones follow their ring by themselves. */
  #followKeys(): void {
    const watchers = this.definition.type.encryption?.keyWatchers;
    if (watchers === undefined) return;
    // An attempt in progress may have asked for the keys too early.
    const retry = (): void =>
      void this.opened().then(() =>
        this.#leftOut().forEach((partition) => this.follow(groupIdOf(this.definition, partition))),
      );
    const stop = (): void => {
      watchers.delete(retry);
      stopListening();
    };
    const stopListening = internalsOf(this.node).onClose(stop);
    watchers.add(retry);
    onAbort(this.#closed.signal, stop);
  }

  /** The partitions that a key or another attempt may open. */
  #leftOut(): (Partition | undefined)[] {
    const partitions = new Set([...this.#keyless.keys(), ...this.#failed]);
    return [...partitions].filter((partition) => this.#isMissing(groupIdOf(this.definition, partition)));
  }

  /** The writes of the partitions that were left out. Each counts at least once, because a client may not have fetched it. */
  countLeftOut(): number {
    const eventsOf = (partition: Partition | undefined): number =>
      Math.max(1, this.node.group(groupIdOf(this.definition, partition))?.events ?? 0);
    return this.#leftOut().reduce<number>((sum, partition) => sum + eventsOf(partition), 0);
  }

  /** The writes of the partitions that have arrived, and have been neither opened nor left out so far. */
  countUnopened(): number {
    const tried = new Set([...this.#leftOut(), ...this.#mistyped.keys()]);
    return this.#partitions(false)
      .filter((partition) => !tried.has(partition))
      .map((partition) => groupIdOf(this.definition, partition))
      .reduce((sum, id) => sum + (this.#isMissing(id) ? (this.node.group(id)?.events ?? 0) : 0), 0);
  }

  /** Tries the partitions that were left out again. Rejects if one stays out, unless it only lacks a key and that is allowed. */
  async openLeftOut(allowsKeyless: boolean | undefined, signal: AbortSignal | undefined): Promise<void> {
    await abortable(this.opened(), signal);
    for (const partition of this.#leftOut()) {
      const opening = this.#addIfReadable(partition, { allowLocked: true, signal: this.#closed.signal });
      await abortable(
        opening.then(() => this.rows.tell()),
        signal,
      );
    }
    const keyless = this.#keylessError();
    if (keyless !== undefined && allowsKeyless !== true) throw keyless;
  }

  /** Why a partition was left out for lack of a key; undefined if none was. */
  #keylessError(): CrdtError | undefined {
    return [...this.#keyless].find(([partition]) => this.#isMissing(groupIdOf(this.definition, partition)))?.[1];
  }

  /** Throws `NO_KEY` if the table has encrypted content and its keys decrypt none of it. */
  checkKeys(): void {
    const { name, type } = this.definition;
    type.encryption?.checkReadable(`table ${name}`, this.replicas(), stateOf, this.#keylessError());
  }

  #partitions(deleted: boolean): readonly (Partition | undefined)[] {
    const { definition, partition } = this;
    if (partition !== undefined) return [partition];
    if (definition.partitions !== undefined) return Array.from({ length: definition.partitions }, (_, index) => index);
    if (!definition.isPartitionedByKey) return [undefined];
    const known = [...this.node.groups({ prefix: [definition.name], deleted })].map(({ id }) =>
      partitionOfGroup(definition, id),
    );
    return known.flatMap((found) => (found === undefined ? [] : [found.partition]));
  }

  async #add(partition: Partition | undefined, options: OpenOptions): Promise<void> {
    const replica = await this.node.open(groupIdOf(this.definition, partition), this.definition.type, options);
    if (this.#closed.signal.aborted || this.#groups.has(partition)) return replica.close();
    this.#attach(partition, replica);
  }

  /** A table with several partitions opens without those that this user has lost, or that were deleted one by one. */
  async #addIfReadable(partition: Partition | undefined, options: OpenOptions): Promise<void> {
    try {
      await this.#add(partition, options);
    } catch (error) {
      if (!this.isWhole || partition === undefined) throw error;
      if (hasCode(error, "FORBIDDEN")) this.#awaitPermission(partition);
      else if (error instanceof CrdtError && error.code === "NO_KEY") this.#keyless.set(partition, error);
      else if (hasCode(error, "TYPE_CONFLICT")) {
        if (!this.#mistyped.has(partition)) internalsOf(this.node).notice("TYPE_CONFLICT", (error as Error).message);
        this.#mistyped.set(partition, error);
      } else if (!hasCode(error, "GROUP_DELETED") || !this.definition.isPartitionedByKey) throw error;
    }
  }

  #awaitPermission(partition: Partition): void {
    if (this.#forbidden.has(partition) || this.#closed.signal.aborted) return;
    const id = groupIdOf(this.definition, partition);
    // An attempt in progress may have been refused already.
    const retry = (): void => void Promise.resolve(this.#opening.get(partition)).then(() => this.follow(id));
    this.#forbidden.set(partition, internalsOf(this.node).watchLevel(id, retry));
  }

  #attach(partition: Partition | undefined, replica: TableGroup["replica"]): TableGroup {
    let group: TableGroup;
    try {
      group = new TableGroup(this.node, replica, this.rows, tellConflict);
    } catch (error) {
      // An open handle would keep a revoked group on the device.
      replica.close();
      if (this.isWhole && partition !== undefined && hasCode(error, "FORBIDDEN")) this.#awaitPermission(partition);
      throw error;
    }
    this.#forbidden.get(partition)?.();
    this.#forbidden.delete(partition);
    this.#keyless.delete(partition);
    this.#failed.delete(partition);
    this.#groups.set(partition, group);
    return group;
  }

  /** Waits for the groups that are being opened. */
  opened(): Promise<unknown> {
    return Promise.all(this.#opening.values());
  }

  /** Opens a group that a peer has made. */
  follow(id: GroupId): void {
    const found = partitionOfGroup(this.definition, id);
    if (found === undefined || this.#groups.has(found.partition) || this.#opening.has(found.partition)) return;
    const { partition } = found;
    const opening = this.#addIfReadable(partition, { allowLocked: this.#allowsLocked })
      .then(() => this.rows.tell())
      .catch((error: unknown) => {
        if (this.#closed.signal.aborted || hasCode(error, "GROUP_DELETED")) return;
        this.#failed.add(partition);
        const message = `the group ${formatGroupId(id)} of the table ${this.definition.name} was not opened: ${String(error)}`;
        internalsOf(this.node).notice("GROUP_DEGRADED", message, id);
      })
      .finally(() => this.#opening.delete(partition));
    this.#opening.set(partition, opening);
  }

  /** Opens the groups of an encrypted table once more, which gives them the keys that its type has now. */
  async renewKeys(): Promise<void> {
    const renew = (partition: Partition | undefined): Promise<void> =>
      this.#addIfReadable(partition, { allowLocked: true }).catch((error: unknown) => {
        if (!hasCode(error, "GROUP_DELETED") && !hasCode(error, "FORBIDDEN")) throw error;
      });
    await Promise.all([...this.#groups.keys(), ...this.#keyless.keys()].map(renew));
    this.rows.tell();
  }

  /** Begins anew what was dropped. */
  async recreate(signal: AbortSignal | undefined): Promise<void> {
    const options = { recreate: true, ...(signal !== undefined && { signal }) };
    for (const partition of this.#partitions(true)) await this.#addIfReadable(partition, options);
  }

  /** The open group that has a key. */
  groupIfOpen(text: string, key: unknown): TableGroup | undefined {
    return this.#groups.get(partitionOfKey(this.definition, text, key));
  }

  readonly findStored: FindStored = (row) => {
    const text = rowKeyText(this.definition, row);
    return this.#groups.get(partitionOfRow(this.definition, text, row))?.stored(text);
  };

  readonly versionOf = (row: AnyRow): number | undefined =>
    this.#groups.get(partitionOfRow(this.definition, rowKeyText(this.definition, row), row))?.schemaVersion;

  /** The open group of a row; one that nobody knows yet begins to be. Throws `NOT_LOADED`. */
  groupOfRow(text: string, row: AnyRow): TableGroup {
    const partition = partitionOfRow(this.definition, text, row);
    return this.#groups.get(partition) ?? this.#begin(partition);
  }

  #begin(partition: Partition | undefined): TableGroup {
    if (!this.isWhole || this.#forbidden.has(partition)) return this.#missing(partition);
    const replica = internalsOf(this.node).openUnknown(groupIdOf(this.definition, partition), this.definition.type);
    if (replica === undefined) return this.#missing(partition);
    return this.#attach(partition, replica);
  }

  #missing(partition: Partition | undefined): never {
    const cause = this.#keyless.get(partition) ?? this.#mistyped.get(partition);
    if (cause !== undefined) throw cause as Error;
    const place = formatGroupId(groupIdOf(this.definition, partition));
    if (this.#forbidden.has(partition)) {
      throw new ReplicationError("FORBIDDEN", `this user may not read group ${place}: the level is "none"`);
    }
    if (this.isWhole && this.node.group(groupIdOf(this.definition, partition))?.phase === "deleted") {
      const message = `the group ${place} was dropped: open the table with recreate: true to write to it again`;
      throw new ReplicationError("GROUP_DELETED", message);
    }
    const remedy = this.isWhole ? "it is being loaded" : "open the table with that partition, or without any";
    throw new CollectionError("NOT_LOADED", `the group ${place} is not open in this table: ${remedy}`);
  }

  /** Whether a key may be asked for: one of a partition that nobody has made is in none. Throws `NOT_LOADED`. */
  checkLoaded(text: string, key: unknown): void {
    const partition = partitionOfKey(this.definition, text, key);
    if (this.#groups.has(partition)) return;
    if (!this.isWhole || this.#opening.has(partition)) this.#missing(partition);
  }

  /** What a range takes. Throws `INVALID_RANGE`, and `NOT_LOADED` where it names a partition that is not open. */
  select(range: Range<AnyRow>): Selection {
    const selection = this.rows.select(range);
    const named = this.isWhole ? undefined : this.#namedBy(range);
    return named === undefined || named === this.partition ? selection : this.#missing(named);
  }

  /** The open groups that may have rows of a range. */
  groupsOf(range: Range<AnyRow>): Iterable<TableGroup> {
    const named = this.#namedBy(range);
    if (named === undefined) return this.groups;
    const group = this.#groups.get(named);
    return group === undefined ? [] : [group];
  }

  /** The partition to which a range is confined. */
  #namedBy({ by, eq }: Range<AnyRow>): Partition | undefined {
    if (!this.definition.isPartitionedByKey || by !== undefined) return undefined;
    return (Array.isArray(eq) ? eq[0] : eq) as Partition | undefined;
  }

  /**
   * Resolves once all groups were compared with a peer, or there is none. The result is false if a client has no copy of the table, or
   * of a partition that it has named. Rejects with `CLOSED`, and on abort.
   */
  async synced(signal: AbortSignal | undefined, demand?: ListDemand): Promise<boolean> {
    checkAborted(signal);
    const copies: boolean[] = [];
    if (this.isWhole && this.definition.isPartitionedByKey) {
      const [internals, below] = [internalsOf(this.node), [this.definition.name]];
      await internals.knowBelow(below, signal, demand);
      // The node reports a group only when its content arrives, and that of a large one is still on its way.
      for (const id of internals.idsBelow(below)) if (this.#isMissing(id)) this.follow(id);
    }
    await this.opened();
    // They are compared together, so that the first one has waited for nearly all.
    for (const [partition, { replica }] of this.#groups) {
      try {
        copies.push(await awaitPeers(replica, signal));
      } catch (error) {
        const isLost = hasCode(error, "FORBIDDEN") && replica.access === "none";
        const isGone = hasCode(error, "GROUP_DELETED") && this.definition.isPartitionedByKey;
        if (!this.isWhole || partition === undefined || !(isLost || isGone)) throw error;
      }
    }
    if (!this.isWhole) return !copies.includes(false);
    // An empty partition is not stored, so one that has rows stands for the table.
    return copies.length > 0 ? copies.includes(true) : (this.node.login ?? "accepted") === "accepted";
  }

  #isMissing(id: GroupId): boolean {
    const found = partitionOfGroup(this.definition, id);
    if (found === undefined || this.#groups.has(found.partition) || this.#forbidden.has(found.partition)) return false;
    const group = this.node.group(id);
    // A client forgets a deleted group. It knows a numbered partition only once it has opened it.
    return group === undefined ? !this.definition.isPartitionedByKey : group.phase !== "deleted";
  }

  get isLoading(): boolean {
    if (this.#isLoading && this.#synced === undefined) {
      this.#synced = this.synced(this.#closed.signal)
        // What cannot be compared will not be by waiting either.
        .catch(() => undefined)
        .then(() => {
          this.#isLoading = false;
          for (const fn of this.#onLoaded) fn();
        });
    }
    return this.#isLoading;
  }

  onLoaded(fn: () => void): () => void {
    const once = (): void => fn();
    if (this.isLoading) this.#onLoaded.add(once);
    return () => void this.#onLoaded.delete(once);
  }

  close(): void {
    this.#closed.abort(new CollectionError("CLOSED", `the table ${this.definition.name} is closed`));
    this.#letGo();
    for (const stop of this.#forbidden.values()) stop();
    for (const group of this.#groups.values()) group.close();
  }
}

/** Whether an error is a `ReplicationError` with this code. */
export function hasCode(error: unknown, code: ReplicationErrorCode): boolean {
  return error instanceof ReplicationError && error.code === code;
}

/** Two rows that share a unique value were written where neither was seen. */
function tellConflict(group: TableGroup, row: AnyRow, key: string): void {
  const { definition, indexes, rows } = group.table;
  for (const name of definition.unique) {
    for (const other of indexes.get(name)?.sharing(row, key) ?? []) {
      const keys = [row, rows.get(other) ?? {}].map((each) => JSON.stringify(keyOf(definition, each)));
      const message = `rows ${keys.join(" and ")} of the table ${definition.name} share a value of the unique index ${name}; see conflicts()`;
      return internalsOf(group.node).notice("NOT_UNIQUE", message, group.id);
    }
  }
}

/** What a node has open of tables. */
class NodeTables {
  readonly #node: BaseNode;
  readonly #stores = new Map<TableDefinition, Map<Partition | undefined, SharedStore>>();
  /** Of each domain that was looked at: a table that lies in it. */
  readonly #layouts = new Map<string, TableDefinition>();
  /** The stores that follow what peers make. */
  readonly #whole = new Set<TableStore>();
  readonly #told = new Set<string>();

  constructor(node: BaseNode) {
    this.#node = node;
    internalsOf(node).setPreview((id, changesAs, restores) => {
      for (const [definition, stores] of this.#stores) {
        const place =
          definition.name === domainOf(id) && !definition.type.encryption && partitionOfGroup(definition, id);
        for (const { store } of place ? stores.values() : []) {
          if (!place || (!store.isWhole && store.partition !== place.partition)) continue;
          for (const [key, row] of changesAs(definition.type, definition.version?.version)) {
            const shown = store.rows.set(
              key,
              row === undefined ? row : readOrStored(definition, row as AnyRow),
              "remote",
            );
            restores.push(() => store.rows.set(key, shown, "remote"));
          }
        }
      }
    });
  }

  /** The store of a table, opened if need be; `release` lets go of it. */
  async open(definition: TableDefinition, options: OpenTableOptions): Promise<SharedStore> {
    const { partition, recreate = false, signal } = options;
    if (partition !== undefined) groupIdOf(definition, partition);
    this.#checkLayout(definition);
    const stores = this.#stores.get(definition) ?? new Map<Partition | undefined, SharedStore>();
    this.#stores.set(definition, stores);
    let shared = stores.get(partition);
    if (shared === undefined) {
      const store = new TableStore(this.#node, definition, partition);
      shared = { store, handles: 0, ready: store.open(options) };
      stores.set(partition, shared);
      if (store.isWhole && definition.isPartitionedByKey) this.#whole.add(store);
    } else if (recreate) {
      await shared.ready;
      await shared.store.recreate(signal);
    }
    const isFurther = shared.handles++ > 0;
    try {
      await abortable(shared.ready, signal);
      if (isFurther && definition.type.encryption) await abortable(shared.store.renewKeys(), signal);
      // Another handle may have opened the store with `allowLocked`, or before its content arrived.
      if (options.allowLocked !== true) shared.store.checkKeys();
    } catch (error) {
      this.release(shared);
      throw error;
    }
    return shared;
  }

  release(shared: SharedStore): void {
    if (--shared.handles > 0) return;
    const { definition, partition } = shared.store;
    const stores = this.#stores.get(definition);
    if (stores?.get(partition) === shared) stores.delete(partition);
    this.#whole.delete(shared.store);
    shared.store.close();
  }

  /** Throws `LAYOUT_CONFLICT` when only rows of another layout are here. A stray group causes the notice. */
  #checkLayout(definition: TableDefinition): void {
    const { name } = definition;
    if (this.#layouts.get(name) === definition) return;
    const ids = [...internalsOf(this.#node).idsBelow([name])];
    const fits = (id: GroupId): boolean => partitionOfGroup(definition, id) !== undefined;
    for (const id of ids) {
      if (fits(id) || !this.#hasEvents(id)) continue;
      const isLayout = id.length < 3 || typeof id[1] === "number";
      if (isLayout && !ids.some((own) => fits(own) && this.#hasEvents(own))) throw layoutConflict(definition, id);
      this.#tellLayout(definition, id);
    }
    if (this.#layouts.size === 0) {
      internalsOf(this.#node).watchGroups(
        (ids) => this.#changed(ids),
        (key) => this.#isOpen(key),
      );
    }
    this.#layouts.set(name, definition);
  }

  /** Whether a group fits its table's layout, and is open in every table that has to follow it. */
  #isOpen(key: string): boolean {
    const open = [...openGroups(this.#node, key)];
    const definition = open[0]?.table.definition;
    if (definition === undefined || this.#layouts.get(definition.name) !== definition) return false;
    for (const store of this.#whole) {
      if (store.definition.name === definition.name && !open.some(({ table }) => table === store.rows)) return false;
    }
    return true;
  }

  #changed(ids: readonly GroupId[]): void {
    for (const id of ids) {
      const definition = this.#layouts.get(domainOf(id));
      if (definition === undefined) continue;
      if (partitionOfGroup(definition, id) === undefined) this.#tellLayout(definition, id);
      else for (const store of this.#whole) if (store.definition.name === definition.name) store.follow(id);
    }
  }

  #hasEvents(id: GroupId): boolean {
    const group = this.#node.group(id);
    return group !== undefined && group.phase !== "deleted" && group.events > 0;
  }

  #tellLayout(definition: TableDefinition, id: GroupId): void {
    if (this.#told.has(definition.name) || !this.#hasEvents(id)) return;
    this.#told.add(definition.name);
    internalsOf(this.#node).notice("LAYOUT_CONFLICT", layoutConflict(definition, id).message, id);
  }
}

/** A store with all handles on it. */
export interface SharedStore {
  readonly store: TableStore;
  handles: number;
  readonly ready: Promise<void>;
}

const tablesOf = new WeakMap<BaseNode, NodeTables>();

/** What a node has open of tables. */
export function nodeTables(node: BaseNode): NodeTables {
  let tables = tablesOf.get(node);
  if (tables === undefined) tablesOf.set(node, (tables = new NodeTables(node)));
  return tables;
}
