import { type CatalogueRow, type Digest, type GroupId, decodeGroupKey, domainOf } from "@coppice/storage";
import type { Selections } from "./selections.ts";
import { equalDigest } from "../group/digest.ts";
import { DomainIndex } from "./domain-index.ts";
import type { DomainSums } from "./domain-sums.ts";
import { Group, type GroupView, emptyMeta } from "./group.ts";
import { COUNTED, DEGRADED, DELETED, GroupRows, type RowNumber, STORED, JOURNAL_TAIL, VACANT } from "./group-rows.ts";
import { KeyOrder } from "./key-order.ts";
import type { RestingGroup } from "./resting-group.ts";

const DOZING_LOOKS = 8192;

/** The tables of a directory; not to be changed by callers. */
export interface DirectoryContents {
  readonly rows: GroupRows;
  readonly awake: ReadonlyMap<string, Group>;
  /** By the number that the rows call a domain. */
  readonly domains: readonly KnownDomain[];
}

interface KnownDomain {
  readonly name: string;
  /** Whether this node replicates it. */
  readonly isReplicated: boolean;
}

/** What is known of the groups of a node, by key. */
export interface Groups {
  readonly size: number;
  /** Rises whenever a group comes to be known, or is known no more. */
  readonly version: number;
  has(key: string): boolean;
  get(key: string): Group | undefined;
  /** Of every group, in no order. */
  keys(): Iterable<string>;
  /** The first key behind `after` that begins with `prefix`. */
  nextKey(prefix: string, after: string): string | undefined;
  /** All such keys, in order. */
  keysAfter(prefix: string, after: string): Iterable<string>;
  /** Read-only views of the groups with those keys. */
  viewsAfter(prefix: string, after: string): Iterable<GroupView>;
  /** A read-only view of a group, which does not wake a resting one. */
  view(key: string): GroupView | undefined;
  /** Every group; each is woken. */
  values(): Iterable<Group>;
  /** Read-only views of every group, which do not wake resting ones. */
  views(): Iterable<GroupView>;
  /** Whether sums have the present content of a group. They lack its latest events until their commit begins. */
  isInSums(group: Group): boolean;
  /** For the functions of `directory-queries.ts`. */
  contents(): DirectoryContents;
}

/**
 * Every group that a node knows, by key and by domain. Most are resting: they are kept as a row, and become
 * a `Group` object (wake) when requested. Unused groups return to rest with the next call of `rest`.
 *
 * There is never more than one object of a group: waking returns the former object if one still exists. So the
 * directory refers to the object of a resting group weakly, and only the row counts.
 */
export class GroupDirectory implements Groups {
  /** Whether this node replicates a domain. */
  declare readonly isInterestedIn: (domain: string) => boolean;
  /** Of a member. A client compares only what it has selected. */
  declare sums: DomainSums | undefined;
  readonly #rows = new GroupRows();
  readonly #records = this.#rows.records;
  readonly #awake = new Map<string, Group>();
  readonly #dozing = new Map<string, WeakRef<Group>>();
  #dozingCursor = /* @__PURE__ */ this.#dozing.entries();
  #dozingLeft = 0;
  /** Rows flagged `VACANT` that are still to be removed. */
  readonly #vacant = new Set<RowNumber>();
  /** Every domain there is a group of, by the number that the rows call it. */
  readonly #domains: KnownDomain[] = [];
  /** That number, by what the keys of the domain begin with. */
  readonly #numbers = new Map<string, number>();
  /** Made when somebody first selects all below an id, or lists in order. */
  #order: KeyOrder | undefined;
  /** The catalogue is sorted, so this many of the first rows need no sorting. The key is that of the last of them. */
  #sortedRows = 0;
  #sortedKey = "";
  /** What the keys of the last added group's domain begin with, and its number. */
  #lastDomain: { readonly start: string; readonly number: number } | undefined;
  #version = 0;

  constructor(isInterestedIn: (domain: string) => boolean) {
    this.isInterestedIn = isInterestedIn;
  }

  get size(): number {
    return this.#rows.size - this.#vacant.size;
  }

  /** How many of the groups are deleted. */
  get tombstones(): number {
    return this.#rows.tombstones;
  }

  get version(): number {
    return this.#version;
  }

  has(key: string): boolean {
    return this.#awake.has(key) || this.#find(key) !== undefined;
  }

  /** Also true for a group that has left, until its row is removed. */
  hasRow(key: string): boolean {
    return this.#records.find(key) !== undefined;
  }

  get(key: string): Group | undefined {
    const awake = this.#awake.get(key);
    if (awake !== undefined) return awake;
    const row = this.#find(key);
    return row === undefined ? undefined : this.#wake(row, key);
  }

  view(key: string): GroupView | undefined {
    const awake = this.#awake.get(key);
    if (awake !== undefined) return awake;
    const row = this.#find(key);
    return row === undefined ? undefined : this.#read(row, key);
  }

  #find(key: string): RowNumber | undefined {
    const row = this.#records.find(key);
    return row === undefined || this.#rows.has(row, VACANT) ? undefined : row;
  }

  /** The groups whose keys have this hash; mostly one or none. */
  withHash(hash: number): Group[] {
    const rows = this.#records.withHash(hash).filter((row) => !this.#rows.has(row, VACANT));
    return rows.map((row) => this.#wake(row));
  }

  *values(): Generator<Group> {
    for (const row of this.#rows.taken()) yield this.#wake(row);
  }

  *keys(): Generator<string> {
    for (const row of this.#rows.taken()) yield this.#records.key(row);
  }

  *views(): Generator<GroupView> {
    for (const row of this.#rows.taken()) {
      const key = this.#records.key(row);
      yield this.#awake.get(key) ?? this.#read(row, key);
    }
  }

  contents(): DirectoryContents {
    return { rows: this.#rows, awake: this.#awake, domains: this.#domains };
  }

  /** Whether the digests of all these groups are known. */
  knowsDigests(index: DomainIndex | undefined): boolean {
    return this.#rows.journalTails === 0 || index?.some(JOURNAL_TAIL) !== true;
  }

  get hasJournalTails(): boolean {
    return this.#rows.journalTails > 0;
  }

  /** The groups with something to tell that are selected, of those that are wanted, as one index. */
  selected(
    name: string,
    { groups, prefixes }: Pick<Selections, "groups" | "prefixes">,
    isWanted: (key: string, domain: string) => boolean,
    hasTombstones: boolean = false,
  ): DomainIndex {
    const rows = this.#rows;
    const found = new Set<RowNumber>();
    const take = (row: RowNumber, key: string): void => {
      if (!rows.has(row, COUNTED) || rows.has(row, VACANT)) return;
      if (rows.has(row, DELETED) && !hasTombstones) return;
      if (isWanted(key, this.#domainOf(row).name)) found.add(row);
    };
    for (const key of groups) {
      const row = this.#awake.get(key)?.row ?? this.#records.find(key);
      if (row !== undefined) take(row, key);
    }
    for (const prefix of prefixes) for (const row of this.#ordered.below(prefix)) take(row, this.#records.key(row));
    return new DomainIndex(name, rows, { all: Uint32Array.from(found), has: (row) => found.has(row) });
  }

  nextKey(prefix: string, after: string): string | undefined {
    const [key] = this.keysAfter(prefix, after);
    return key;
  }

  keysAfter(prefix: string, after: string): Iterable<string> {
    return this.#ordered.keysAfter(prefix, after);
  }

  viewsAfter(prefix: string, after: string): Iterable<GroupView> {
    return this.#ordered.mapAfter(
      prefix,
      after,
      (row, key) => this.#awake.get(key) ?? (this.#rows.has(row, VACANT) ? undefined : this.#read(row, key)),
    );
  }

  get #ordered(): KeyOrder {
    return (this.#order ??= new KeyOrder(this.#rows.all(), (row) => this.#records.key(row), this.#sortedRows));
  }

  /** The one object of a group that rests; to be used by whoever changes a group that may have gone to rest meanwhile. */
  keepAwake(group: Group): void {
    if (!this.#awake.has(group.key)) this.#wake(group.row, group.key);
  }

  #wake(row: RowNumber, key: string = this.#records.key(row)): Group {
    const awake = this.#awake.get(key);
    if (awake !== undefined) return awake;
    const group = this.#dozing.get(key)?.deref() ?? this.#read(row, key);
    this.#dozing.delete(key);
    this.#awake.set(key, group);
    if (this.#vacant.delete(row)) {
      this.#rows.set(row, VACANT, false);
      this.#version++;
    }
    return group;
  }

  #read(row: RowNumber, key: string): Group {
    const resting = this.#records.read(row, this.#rows.digest(row), key);
    return new Group(this.#rows, row, this.#domainOf(row).name, resting);
  }

  #domainOf(row: RowNumber): KnownDomain {
    return this.#domains[this.#rows.domain(row)] as KnownDomain;
  }

  /** A group found in the catalogue. `hasJournalTail`: its journal holds more than the row and its `journalEnd` say. */
  addStored(catalogued: CatalogueRow, hasJournalTail: boolean): void {
    const { key, snapshotAt, snapshotBytes, epoch, journalEnd } = catalogued;
    const meta = journalEnd ?? catalogued;
    const journalBytes = journalEnd?.journalBytes ?? 0;
    // Without a spread, which costs several times as much: this runs for every stored group.
    const resting = { key, meta, snapshotAt, snapshotBytes, journalBytes, issued: undefined };
    const row = this.#add(resting);
    this.#rows.set(row, STORED, true);
    if (epoch > 1 || journalEnd !== undefined || knowsEvents(catalogued)) this.#count(row, meta.digest);
    if (hasJournalTail && epoch % 2 === 1) this.#rows.set(row, JOURNAL_TAIL, true);
    if (catalogued.degraded) this.#rows.set(row, DEGRADED, true);
  }

  /** A group that was not known so far, with no events. */
  add(id: GroupId, key: string, type: string, epoch: number): Group {
    const vacant = this.#records.find(key);
    const group = vacant === undefined ? this.#added(id, key, type, epoch) : this.#wake(vacant, key);
    if (vacant !== undefined) group.restart(epoch, type);
    this.update(group);
    return group;
  }

  #added(id: GroupId, key: string, type: string, epoch: number): Group {
    const meta = emptyMeta(id, key, type, epoch);
    const resting = { key, meta, snapshotAt: 0, snapshotBytes: 0, journalBytes: 0, issued: undefined };
    const row = this.#add(resting);
    const group = new Group(this.#rows, row, this.#domainOf(row).name, resting);
    this.#awake.set(key, group);
    return group;
  }

  #add(resting: RestingGroup): RowNumber {
    this.#version++;
    const number = this.#numberOf(resting.key);
    const row = this.#rows.add(resting, number);
    if (resting.meta.epoch % 2 === 0) this.#rows.set(row, DELETED, true);
    this.#order?.add(row);
    if (row === this.#sortedRows && resting.key > this.#sortedKey) {
      this.#sortedRows++;
      this.#sortedKey = resting.key;
    }
    return row;
  }

  /** What the rows call the domain of a key. All keys of a domain that is not the default one begin alike. */
  #numberOf(key: string): number {
    if (this.#lastDomain !== undefined && key.startsWith(this.#lastDomain.start)) return this.#lastDomain.number;
    const prefix = key.startsWith("ts") ? key.slice(0, key.indexOf("!", 2)) : "";
    let number = this.#numbers.get(prefix);
    if (number === undefined) {
      const name = domainOf(decodeGroupKey(key));
      const isReplicated = this.isInterestedIn(name);
      number = this.#domains.push({ name, isReplicated }) - 1;
      this.#numbers.set(prefix, number);
      if (isReplicated) this.sums?.add(name, number);
    }
    if (prefix !== "") this.#lastDomain = { start: `${prefix}!`, number };
    return number;
  }

  isInSums(group: Group): boolean {
    return this.#rows.has(group.row, COUNTED) && equalDigest(this.#rows.digest(group.row), group.digest());
  }

  /** Keeps row and domain in step with the group's digest, or gives them another one; returns whether it had changed. */
  update(group: Group, digest: Digest = group.digest()): boolean {
    const { row } = group;
    if (this.#domainOf(row).isReplicated && !this.#rows.has(row, COUNTED)) {
      // A group that says nothing yet is left out.
      if (group.isEmpty && group.epoch === 1) return false;
    } else if (equalDigest(this.#rows.digest(row), digest)) return false;
    this.#count(row, digest);
    return true;
  }

  /**
   * A group that nobody has open, and nobody ever wrote to, or that was forgotten, is known no more. Its row is removed once nothing refers to
   * its object, which would be that of the group if somebody opened it anew before.
   */
  leave(group: Group): void {
    const { key, row } = group;
    this.#version++;
    this.sums?.change(row);
    this.#rows.set(row, COUNTED, false);
    this.#rows.set(row, VACANT, true);
    this.#vacant.add(row);
    this.#awake.delete(key);
    this.#dozing.set(key, new WeakRef(group));
  }

  /** Gives a row a digest, which counts in sums if its domain is replicated. */
  #count(row: RowNumber, digest: Digest): void {
    this.sums?.change(row, digest);
    this.#rows.set(row, COUNTED, this.#domainOf(row).isReplicated);
    this.#rows.setDigest(row, digest);
  }

  /** Looks at the next weak references: some, and one more for each that was added since the last call. */
  #forgetCollected(): void {
    const { size } = this.#dozing;
    for (let left = Math.min(size, DOZING_LOOKS + Math.max(0, size - this.#dozingLeft)); left > 0;) {
      const next = this.#dozingCursor.next();
      if (next.done === true) {
        this.#dozingCursor = this.#dozing.entries();
        continue;
      }
      left--;
      if (next.value[1].deref() === undefined) this.#dozing.delete(next.value[0]);
    }
    this.#dozingLeft = this.#dozing.size;
    // An iterator keeps the tables that its map has had since its last step.
    if (this.#dozingLeft === 0) this.#dozingCursor = this.#dozing.entries();
  }

  /** Lets the groups that nobody uses rest. */
  rest(): void {
    this.#forgetCollected();
    const rows = this.#rows.size;
    for (const row of this.#vacant) {
      if (this.#dozing.has(this.#records.key(row))) continue;
      this.#vacant.delete(row);
      this.#order?.remove(row);
      this.#sortedRows = Math.min(this.#sortedRows, row);
      this.#rows.remove(row);
    }
    if (this.#rows.size < rows) this.#rows.trim();
    for (const group of this.#awake.values()) {
      if (!group.canRest) continue;
      const { key, row } = group;
      this.update(group);
      this.#records.replace(row, group.resting());
      this.#awake.delete(key);
      this.#dozing.set(key, new WeakRef(group));
    }
  }
}

/** Whether a row's vector has an entry; found out without decoding it. */
function knowsEvents(row: CatalogueRow): boolean {
  const { history } = row;
  return history === undefined ? row.vector.size > 0 : history[0] !== 0;
}
