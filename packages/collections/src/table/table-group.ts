import {
  type AnyCrdtType,
  type RowMapMutator,
  type StoredRow,
  type StructFields,
  type StructMutator,
  isEqualValue,
} from "@coppice/crdt";
import {
  type MutateOptions,
  type BaseNode,
  OpenWrite,
  type Origin,
  type ReplicaOf,
  watchKeys,
} from "@coppice/replication";
import { hasUnconfirmed, internalsOf, unchangedWrite } from "@coppice/replication/internal";
import { type GroupId, encodeGroupId } from "@coppice/storage";
import type { RowMap } from "@coppice/crdt";
import { hasMutablePart } from "../copy-of.ts";
import { keyOf } from "../order/row-key.ts";
import type { TableDefinition } from "./definition.ts";
import { LoadRepair } from "./load-repair.ts";
import { notesLoads } from "./load-source.ts";
import { type Partition, partitionOfGroup, partitionOfRow } from "./partitions.ts";
import { readRow } from "./read-row.ts";
import type { AnyRow } from "./table-index.ts";
import type { TableRows } from "./table-rows.ts";

/** From so many changed rows on, empty indexes sort them at once. */
const GATHERED_ABOVE = 1000;

/** What changes the rows of a group. */
export type GroupMutator = RowMapMutator<StoredRow, StructMutator<StructFields>>;

/** The open groups of a node by key: several tables may show the rows of one, and a write moves all of them on. */
const groupsOf = new WeakMap<BaseNode, Map<string, Set<TableGroup>>>();

/** A group by its encoded id, once for each table that has it open. */
export function openGroups(node: BaseNode, key: string): Iterable<TableGroup> {
  return groupsOf.get(node)?.get(key) ?? [];
}

/** The groups of a table that were deleted in this turn: one pass over its rows does for all of them. */
const deletedOf = new WeakMap<TableRows, Map<Partition | undefined, TableGroup>>();

/** One group of a table, with its rows in the table's. */
export class TableGroup {
  readonly node: BaseNode;
  readonly id: GroupId;
  readonly key: string;
  readonly table: TableRows;
  readonly #replica: ReplicaOf<RowMap<StoredRow, StructFields>>;
  readonly #definition: TableDefinition;
  /** Whether this node is a client, or a tab of one. */
  readonly isJudged: boolean;
  /** Whether its rows have a lifetime on this node. A write of an equal row then refreshes it. */
  readonly expires: boolean;
  /** Whether a row that is equal to the shown one can be another object: it is computed, or was written again. */
  readonly #isMade: boolean;
  readonly #all: Set<TableGroup>;
  readonly #onConflict: (group: TableGroup, row: AnyRow, key: string) => void;
  readonly #stopWatching: () => void;
  readonly #repair: LoadRepair | undefined;
  #isTold = true;

  constructor(
    node: BaseNode,
    replica: ReplicaOf<RowMap<StoredRow, StructFields>>,
    table: TableRows,
    onConflict: (group: TableGroup, row: AnyRow, key: string) => void,
  ) {
    this.node = node;
    this.id = replica.id;
    this.key = encodeGroupId(replica.id);
    this.table = table;
    this.#replica = replica;
    this.#definition = table.definition;
    this.isJudged = hasUnconfirmed(replica) !== undefined;
    this.expires = replica.type.name === "rowmap" && internalsOf(node).expires(this.id);
    this.#isMade =
      this.isJudged ||
      this.expires ||
      this.#definition.read !== undefined ||
      Object.keys(this.#definition.fields).length > 0;
    this.#onConflict = onConflict;
    // This throws for a group that cannot be read, so it comes before anything that `close` would have to undo.
    replica.onDelete(() => this.#deleted());
    this.#repair = notesLoads({ node, definition: this.#definition }) ? new LoadRepair(this) : undefined;
    const groups = groupsOf.get(node) ?? new Map<string, Set<TableGroup>>();
    groupsOf.set(node, groups);
    this.#all = groups.get(this.key) ?? new Set();
    groups.set(this.key, this.#all.add(this));
    this.#stopWatching = watchKeys(replica, (origin, keys) => this.#changed(keys, origin));
    let wasHidden = false;
    replica.onAccess((level) => {
      if (wasHidden || level === "none") this.#deleted();
      wasHidden = level === "none";
    });
    this.#load("remote");
  }

  get replica(): ReplicaOf<RowMap<StoredRow, StructFields>> {
    return this.#replica;
  }

  /** The highest version of the schema that has written to the group; undefined if a wrapped type does not tell. */
  get schemaVersion(): number | undefined {
    return this.#replica.read((view) => view.schemaVersion?.());
  }

  /** Whether a server may still refuse a write. A write that seems to change nothing is then not skipped. */
  get hasUnconfirmed(): boolean {
    return this.isJudged && this.#isReadable() && hasUnconfirmed(this.#replica) === true;
  }

  /** How many events of the group this node has. */
  get events(): number {
    return this.node.group(this.id)?.events ?? 0;
  }

  /** Shows every row that the group has. */
  #load(origin: Origin): void {
    const rows = this.#replica.read((view) => view.entries());
    for (const [key, stored] of rows) {
      this.table.set(key, this.#make(stored, key), origin);
      this.#repair?.check(key);
    }
  }

  /** The group was deleted, and perhaps created anew; or a client has lost the right to read it, or has it back. */
  #deleted(): void {
    const { table } = this;
    const groups = deletedOf.get(table) ?? new Map<Partition | undefined, TableGroup>();
    if (groups.size === 0) queueMicrotask(() => TableGroup.#reload(table, groups));
    deletedOf.set(table, groups.set(partitionOfGroup(this.#definition, this.id)?.partition, this));
  }

  static #reload(table: TableRows, groups: ReadonlyMap<Partition | undefined, TableGroup>): void {
    deletedOf.delete(table);
    for (const [key, row] of table.rows) {
      if (groups.has(partitionOfRow(table.definition, key, row))) table.set(key, undefined, "remote");
    }
    for (const group of groups.values()) if (group.#isReadable()) group.#load("remote");
    table.tell();
  }

  #isReadable(): boolean {
    try {
      return this.#replica.read(() => true);
    } catch {
      return false;
    }
  }

  #changed(keys: ReadonlySet<string>, origin: Origin): void {
    // After a permission is granted again, the content arrives before the level changes.
    if (this.#replica.access === "none") return this.#deleted();
    if (keys.size > GATHERED_ABOVE) this.table.gather();
    for (const key of keys) {
      this.refresh(key, origin);
      this.#repair?.check(key);
    }
    this.#tellLater();
  }

  /** What peers sent in one turn is in all tables before anybody is told of it. */
  #tellLater(): void {
    if (!this.#isTold || !this.table.hasNews) return;
    this.#isTold = false;
    // In Node.js `queueMicrotask` takes several times as long.
    void Promise.resolve().then(() => {
      this.#isTold = true;
      this.table.tell();
    });
  }

  /** A row as it is stored, before `read`. Programs must not get it, because they could change its dates in place. */
  stored(key: string): StoredRow | undefined {
    return this.#replica.read((view) => view.get(key));
  }

  /** Shows a row as the group has it now, and returns it. */
  refresh(key: string, origin: Origin, stored: StoredRow | undefined = this.stored(key)): AnyRow | undefined {
    const row = this.#make(stored, key);
    const isNew = this.table.set(key, row, origin) !== row && row !== undefined;
    if (isNew && origin === "remote" && this.#definition.unique.size > 0) this.#onConflict(this, row, key);
    return row;
  }

  /**
   * The row that a program reads: the one that is shown, where it is the same.
   *
   * @param restores whether to replace a row that the program has changed in place; until it writes the row, it may
   *   still be about to store that change
   */
  #make(stored: StoredRow | undefined, key: string, restores = false): AnyRow | undefined {
    const row = stored === undefined || this.#definition.read === undefined ? stored : this.#readStored(stored);
    if (row === undefined) return undefined;
    const isMutable = this.#definition.isCopiedByReaders !== true && hasMutablePart(row);
    if (!isMutable && !this.#isMade) return row;
    const shown = this.table.rows.get(key);
    const before = this.table.intact(shown);
    if (isEqualValue(before, row)) return restores ? before : shown;
    return isMutable ? this.table.lend(row) : row;
  }

  /** As `readOrStored`, with a notice where `read` throws. */
  #readStored(stored: StoredRow): AnyRow {
    try {
      return readRow(this.#definition, stored);
    } catch (error) {
      const row = `${JSON.stringify(keyOf(this.#definition, stored))} of the table ${this.#definition.name}`;
      const message = `read threw for the row ${row}, which is returned as it is stored: ${String(error)}`;
      internalsOf(this.node).notice("SUBSCRIBER_FAILED", message, this.id);
      return stored;
    }
  }

  /** Shows a row that was just written here, in every table that has the group; nobody is told yet. Returns the former row. */
  moveOn(key: string, row: AnyRow | undefined): AnyRow | undefined {
    const before = this.table.set(key, row, "local");
    if (this.#all.size > 1) for (const group of this.#all) if (group !== this) group.refresh(key, "local");
    return before;
  }

  /** Shows rows that were taken back in the other tables that have the group. */
  refreshOthers(keys: Iterable<string>): void {
    if (this.#all.size === 1) return;
    for (const key of keys) for (const group of this.#all) if (group !== this) group.refresh(key, "local");
  }

  /** The row as it reads now, also while it is being written. */
  show(mutator: GroupMutator, key: string): AnyRow | undefined {
    return this.#make(mutator.get(key), key, true);
  }

  /** Tells whoever follows a table that has the group. */
  tell(): void {
    for (const group of this.#all) group.table.tell();
  }

  /** @param type whose mutators write, if not those of the table's type */
  begin(options: MutateOptions | undefined, type: AnyCrdtType | undefined): OpenWrite<GroupMutator> {
    return new OpenWrite(this.#replica, options, type);
  }

  /** Throws for bad options. The result makes the acknowledgement of a write that has changed nothing here. */
  unchanged(options?: MutateOptions): () => Promise<unknown> | undefined {
    return unchangedWrite(this.#replica, options);
  }

  close(): void {
    this.#all.delete(this);
    if (this.#all.size === 0) groupsOf.get(this.node)?.delete(this.key);
    this.#stopWatching();
    this.#replica.close();
  }
}

export function byGroup<Item>(items: Iterable<Item>, groupOf: (item: Item) => TableGroup): Map<TableGroup, Item[]> {
  const lists = new Map<TableGroup, Item[]>();
  for (const item of items) {
    const group = groupOf(item);
    if (lists.get(group)?.push(item) === undefined) lists.set(group, [item]);
  }
  return lists;
}
