// Apart from the directory, because only members compare whole domains, and a page need not load this.
import type { Digest } from "@coppice/storage";
import { DomainIndex, type IndexRows } from "./domain-index.ts";
import type { GroupDirectory } from "./group-directory.ts";
import { COUNTED, type GroupRows, type RowNumber } from "./group-rows.ts";

/** The index of each domain that a member replicates, kept up with every change of a directory. */
export class DomainSums {
  readonly indexes: Map<string, DomainIndex> = new Map();
  readonly #rows: GroupRows;
  /** By the number that the rows call a domain. */
  readonly #domains: Domain[] = [];

  /** The directory must still be empty. */
  constructor(groups: GroupDirectory) {
    this.#rows = groups.contents().rows;
  }

  /** The first group of a replicated domain is being added. */
  add(name: string, number: number): void {
    const domain = (this.#domains[number] = new Domain(name, number, this.#rows));
    this.indexes.set(name, domain.index);
  }

  /** A row is about to count with another digest, or with none. */
  change(row: RowNumber, digest?: Digest): void {
    this.#domains[this.#rows.domain(row)]?.change(row, digest);
  }
}

/** The rows of one domain that have something to tell. */
class Domain implements IndexRows {
  readonly index: DomainIndex;
  isSorted = true;
  readonly #number: number;
  readonly #rows: GroupRows;
  #members = new Uint32Array(4);
  #size = 0;
  #version = 0;

  constructor(name: string, number: number, rows: GroupRows) {
    this.#number = number;
    this.#rows = rows;
    this.index = new DomainIndex(name, rows, this);
    this.index.version = 0;
  }

  get all(): Uint32Array {
    return this.#members.subarray(0, this.#size);
  }

  has(row: RowNumber): boolean {
    return this.#rows.has(row, COUNTED) && this.#rows.domain(row) === this.#number;
  }

  change(row: RowNumber, digest: Digest | undefined): void {
    const wasCounted = this.has(row);
    if (!wasCounted && digest === undefined) return;
    if (wasCounted) this.index.add(row, -1);
    else this.#insert(row);
    if (digest === undefined) this.#remove(row);
    else this.index.add(row, 1, digest);
    this.index.version = ++this.#version;
  }

  #insert(row: RowNumber): void {
    if (this.#size === this.#members.length) {
      const members = new Uint32Array(Math.ceil(1.5 * this.#size));
      members.set(this.#members);
      this.#members = members;
    }
    const last = this.#size === 0 ? -1 : this.index.hashOf(this.#members[this.#size - 1] as number);
    if (this.index.hashOf(row) < last) this.isSorted = false;
    this.#members[this.#size++] = row;
  }

  #remove(row: RowNumber): void {
    const at = this.#members.indexOf(row);
    this.#members.copyWithin(at, at + 1, this.#size--);
  }
}

/** Differs after every change of a digest in an index. That of a selection, which is made again each time, follows from its sum. */
export function versionOf(index: DomainIndex): number {
  const [first, second] = index.sum().digest;
  return index.version ?? (first ^ second) >>> 0;
}
