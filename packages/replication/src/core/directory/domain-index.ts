import { lowerBound } from "../../basics/lower-bound.ts";
import { addDigest, equalDigest } from "../group/digest.ts";
import { COMPARED, type GroupRows, type RowFlag, type RowNumber } from "./group-rows.ts";
import type { DomainSum, List } from "../wire/messages.ts";
import { CELL_WORDS, type Difference, SKETCH_CELLS_MAX, Sketch } from "../wire/sketch.ts";
import type { Digest } from "@coppice/storage";

/** The greatest hash of a group. */
export const HASH_MAX: number = 2 ** 32 - 1;
/** Cells of a sketch that is made; one that turns out too short is made anew, eight times as long. */
const SKETCH_CELLS = 1024;
const SKETCH_GROWTH = 8;

/** The rows of an index. */
export interface IndexRows {
  /** Valid until the next change. The index may sort them. */
  readonly all: Uint32Array;
  /** Whether they are in order of their hashes. */
  isSorted?: boolean;
  has(row: RowNumber): boolean;
}

/** The groups of a domain or of a selection that have something to tell, by hash, with the sum of their digests. */
export class DomainIndex {
  declare readonly name: string;
  /** Counts the changes of a domain, see `DomainSums`. Undefined for a selection, which is for one look and not kept up. */
  declare version: number | undefined;
  readonly #rows: GroupRows;
  readonly #members: IndexRows;
  /** The sum of the digests, lane by lane. */
  #first = 0;
  #second = 0;
  /** Made when a peer first differs, then kept up with each change. */
  #sketch: Sketch | undefined;

  constructor(name: string, rows: GroupRows, members: IndexRows) {
    this.name = name;
    this.#rows = rows;
    this.#members = members;
    for (const row of members.all) this.add(row, 1);
  }

  get isSelection(): boolean {
    return this.version === undefined;
  }

  /** Takes a digest of a row into the sum and the sketch, or out of them. */
  add(row: RowNumber, sign: 1 | -1, digest: Digest = this.#rows.digest(row)): void {
    this.#first = (this.#first + sign * digest[0]) >>> 0;
    this.#second = (this.#second + sign * digest[1]) >>> 0;
    this.#sketch?.toggle(this.hashOf(row), digest);
  }

  sum(): DomainSum {
    return { domain: this.name, groups: this.#members.all.length, digest: [this.#first, this.#second] };
  }

  /** Whether a flag is set for any group. */
  some(flag: RowFlag): boolean {
    return this.#members.all.some((row) => this.#rows.has(row, flag));
  }

  /** Sets a flag of all groups. */
  setAll(flag: RowFlag, isSet: boolean): void {
    for (const row of this.#members.all) this.#rows.set(row, flag, isSet);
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
    for (const row of this.#members.all) sketch.toggle(this.hashOf(row), this.#rows.digest(row));
    return (this.#sketch = sketch);
  }

  /** The groups of this domain with a hash: mostly one or none. */
  withHash(hash: number): readonly RowNumber[] {
    return this.#rows.records.withHash(hash).filter((row) => this.#members.has(row));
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
    const firstFrom = (hash: number): number => lowerBound(members, (row) => this.hashOf(row) < hash);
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
    for (const row of this.#members.all) {
      const hash = this.hashOf(row);
      if (hash < from || hash > to || except.has(hash) || busy.has(row)) continue;
      this.#rows.set(row, COMPARED, true);
    }
  }

  /** The rows of all groups, in order of hashes; valid until the next change. */
  sorted(): Uint32Array {
    const members = this.#members.all;
    if (!this.#members.isSorted) members.sort((a, b) => this.hashOf(a) - this.hashOf(b));
    this.#members.isSorted = true;
    return members;
  }

  hashOf(row: RowNumber): number {
    return this.#rows.records.hash(row);
  }

  /** The entries of a list for some of the sorted rows. */
  entries(members: Uint32Array): { readonly hash: number; digest: Digest }[] {
    const entries: { readonly hash: number; digest: Digest }[] = [];
    for (const row of members) {
      const [hash, digest] = [this.hashOf(row), this.#rows.digest(row)];
      const last = entries.at(-1);
      if (last?.hash === hash) last.digest = addDigest(last.digest, digest);
      else entries.push({ hash, digest });
    }
    return entries;
  }
}
