import { lowerBound } from "../../lower-bound.ts";
import { addDigest, equalDigest } from "../group/digest.ts";
import type { Group } from "./group.ts";
import { COMPARED, COUNTED, type GroupRows, type RowFlag, type RowNumber } from "./group-rows.ts";
import type { DomainSum, List } from "../wire/messages.ts";
import { CELL_WORDS, type Difference, SKETCH_CELLS_MAX, Sketch } from "../wire/sketch.ts";
import type { Digest } from "@coppice/storage";

/** The greatest hash of a group. */
export const HASH_MAX: number = 2 ** 32 - 1;
/** Cells of a sketch that is made; one that turns out too short is made anew, eight times as long. */
const SKETCH_CELLS = 1024;
const SKETCH_GROWTH = 8;

/** What the rows call no domain. */
const NO_DOMAIN = -1;

/** The groups of one domain that have something to tell, by hash, with the sum of their digests kept up to date. */
export class DomainIndex {
  declare readonly name: string;
  /** What the rows call it. */
  declare readonly number: number;
  readonly #rows: GroupRows;
  #members = new Uint32Array(4);
  #size = 0;
  /** Whether the members are in order of their hashes. */
  #isSorted = true;
  /** The sum of the digests, lane by lane. */
  #first = 0;
  #second = 0;
  /** Made when a peer first differs, then kept up with each change. */
  #sketch: Sketch | undefined;
  #version = 0;
  /** The rows of a selection; undefined for a domain. */
  #selected: ReadonlySet<RowNumber> | undefined;

  constructor(name: string, number: number, rows: GroupRows) {
    this.name = name;
    this.number = number;
    this.#rows = rows;
  }

  /** Rows of any domains as they are now: for one look, and not kept up with what changes. */
  static ofSelection(name: string, rows: GroupRows, selected: ReadonlySet<RowNumber>): DomainIndex {
    const index = new DomainIndex(name, NO_DOMAIN, rows);
    index.#selected = selected;
    index.#members = Uint32Array.from(selected);
    index.#size = selected.size;
    index.#isSorted = false;
    for (const row of selected) index.#add(row, 1);
    index.#version = (index.#first ^ index.#second) >>> 0;
    return index;
  }

  get isSelection(): boolean {
    return this.#selected !== undefined;
  }

  /** Whether a row is one of these. */
  has(row: RowNumber): boolean {
    if (this.#selected !== undefined) return this.#selected.has(row);
    return this.#rows.has(row, COUNTED) && this.#rows.domain(row) === this.number;
  }

  /**
   * Takes the group, with this digest, into the sum; returns whether that changed. A group that says nothing yet
   * is left out.
   */
  update(group: Group, digest: Digest): boolean {
    const isSilent = group.isEmpty && group.epoch === 1;
    if (isSilent && !this.#rows.has(group.row, COUNTED)) return false;
    return this.count(group.row, digest);
  }

  /** Takes a row into the sum, with this digest; returns whether that changed. */
  count(row: RowNumber, digest: Digest): boolean {
    const rows = this.#rows;
    if (rows.has(row, COUNTED)) {
      if (equalDigest(rows.digest(row), digest)) return false;
      this.#add(row, -1);
    } else {
      rows.set(row, COUNTED, true);
      this.#insert(row, rows.records.hash(row));
    }
    rows.setDigest(row, digest);
    this.#add(row, 1, digest);
    this.#version++;
    return true;
  }

  #add(row: RowNumber, sign: 1 | -1, digest: Digest = this.#rows.digest(row)): void {
    this.#first = (this.#first + sign * digest[0]) >>> 0;
    this.#second = (this.#second + sign * digest[1]) >>> 0;
    this.#sketch?.toggle(this.#rows.records.hash(row), digest);
  }

  /** Takes a row out of the sum. */
  leave(row: RowNumber): void {
    if (!this.has(row)) return;
    this.#rows.set(row, COUNTED, false);
    this.#add(row, -1);
    const at = this.#members.indexOf(row);
    this.#members.copyWithin(at, at + 1, this.#size--);
    this.#version++;
  }

  #insert(row: RowNumber, hash: number): void {
    if (this.#size === this.#members.length) {
      const members = new Uint32Array(Math.ceil(1.5 * this.#size));
      members.set(this.#members);
      this.#members = members;
    }
    const last = this.#size === 0 ? -1 : this.#rows.records.hash(this.#members[this.#size - 1] as number);
    if (hash < last) this.#isSorted = false;
    this.#members[this.#size++] = row;
  }

  /** Differs after every change of a digest. */
  get version(): number {
    return this.#version;
  }

  sum(): DomainSum {
    return { domain: this.name, groups: this.#size, digest: [this.#first, this.#second] };
  }

  /** Whether a flag is set for any group. */
  some(flag: RowFlag): boolean {
    return this.#members.subarray(0, this.#size).some((row) => this.#rows.has(row, flag));
  }

  /** Sets a flag of all groups. */
  setAll(flag: RowFlag, isSet: boolean): void {
    for (let at = 0; at < this.#size; at++) this.#rows.set(this.#members[at] as number, flag, isSet);
  }

  /** The groups that differ from those behind a peer's cells; undefined when the cells are too few. */
  differing(cells: Uint32Array): Difference | undefined {
    return this.sketchOf(cells.length / CELL_WORDS).difference(cells, (hash) =>
      this.withHash(hash).map((row) => this.#rows.digest(row)),
    );
  }

  /** How many of a peer's cells will likely do, when these were too few. */
  enough(cells: Uint32Array): number {
    return this.sketchOf(cells.length / CELL_WORDS).enough(cells);
  }

  /** The sketch, of `length` cells at least. */
  sketchOf(length: number): Sketch {
    if (this.#sketch !== undefined && this.#sketch.length >= length) return this.#sketch;
    let cells = SKETCH_CELLS;
    while (cells < length) cells *= SKETCH_GROWTH;
    const sketch = new Sketch(Math.min(cells, SKETCH_CELLS_MAX));
    for (const row of this.#members.subarray(0, this.#size))
      sketch.toggle(this.#rows.records.hash(row), this.#rows.digest(row));
    return (this.#sketch = sketch);
  }

  /** The groups of this domain with a hash: mostly one or none. */
  withHash(hash: number): readonly RowNumber[] {
    return this.#rows.records.withHash(hash).filter((row) => this.has(row));
  }

  /**
   * Compares a peer's page with what is here: which groups differ, those unknown here among them. What says nothing yet,
   * such as a group that was just opened, is in no list, so it may be one of the unknown.
   */
  compare(list: List): Difference {
    const hashes = new Set<number>();
    const onlyHere = new Set<number>();
    const theirs = new Map(list.entries.map(({ hash, digest }) => [hash, digest]));
    const members = this.sorted();
    const firstFrom = (hash: number): number => lowerBound(members, (row) => this.#rows.records.hash(row) < hash);
    for (const { hash, digest } of this.entries(members.subarray(firstFrom(list.from), firstFrom(list.to + 1)))) {
      const other = theirs.get(hash);
      if (!theirs.delete(hash)) onlyHere.add(hash);
      if (other === undefined || !equalDigest(other, digest)) hashes.add(hash);
    }
    for (const hash of theirs.keys()) hashes.add(hash);
    return { hashes, onlyHere };
  }

  /** Something of the rows with hashes `from` to `to`, except some, was compared: nothing is missing here. */
  compared(except: ReadonlySet<number>, busy: ReadonlySet<RowNumber>, from: number, to: number): void {
    const rows = this.#rows;
    for (let at = 0; at < this.#size; at++) {
      const row = this.#members[at] as number;
      const hash = rows.records.hash(row);
      if (hash < from || hash > to || except.has(hash) || busy.has(row)) continue;
      rows.set(row, COMPARED, true);
    }
  }

  /** The rows of all groups, in order of hashes; valid until the next change. */
  sorted(): Uint32Array {
    const members = this.#members.subarray(0, this.#size);
    if (!this.#isSorted) members.sort((a, b) => this.#rows.records.hash(a) - this.#rows.records.hash(b));
    this.#isSorted = true;
    return members;
  }

  hashAt(members: Uint32Array, at: number): number {
    return this.#rows.records.hash(members[at] as number);
  }

  /** The entries of a list for some of the sorted rows. */
  entries(members: Uint32Array): { readonly hash: number; digest: Digest }[] {
    const entries: { readonly hash: number; digest: Digest }[] = [];
    for (const row of members) {
      const [hash, digest] = [this.#rows.records.hash(row), this.#rows.digest(row)];
      const last = entries.at(-1);
      if (last?.hash === hash) last.digest = addDigest(last.digest, digest);
      else entries.push({ hash, digest });
    }
    return entries;
  }
}
