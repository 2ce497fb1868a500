import { type Reader, Writer } from "@coppice/crdt";
import type { Digest } from "@coppice/storage";
import { equals } from "uint8arrays/equals";
import { groupHash } from "../group/digest.ts";
import { ByteArena } from "./byte-arena.ts";
import { copied, roomFor } from "./columns.ts";
import { RestingCodec, isRecordOf } from "./resting-codec.ts";
import type { RestingGroup, RowNumber } from "./resting-group.ts";

/** How full the table of hashes gets before it doubles. */
const LOAD_MAX = 0.8;

/**
 * Resting groups as bytes in an arena. No object for each group: that would cost some 100 bytes before anything is in it.
 * Rows are found by key or by hash in an open-addressed table.
 */
export class PackedRecords {
  readonly #codec = new RestingCodec();
  /** Including removed rows, whose records are empty. */
  #size = 0;
  #hashes = new Uint32Array(16);
  #references = new Uint32Array(16);
  /** Row + 1 at the place that the hash names, or the first free one after it; 0 is free. */
  #table = new Uint32Array(32);
  #arena = new ByteArena();

  /** The row must be unused, and at most one above the highest in use so far. */
  add(row: RowNumber, resting: RestingGroup): void {
    if (row === this.#hashes.length) this.#resize();
    this.#size = Math.max(this.#size, row + 1);
    this.#hashes[row] = groupHash(resting.key);
    this.#references[row] = this.#arena.add(this.#codec.encode(resting));
    if (this.#size > LOAD_MAX * this.#table.length) this.#rehash(2 * this.#table.length);
    this.#enter(row);
  }

  /** The key must stay the same. */
  replace(row: RowNumber, resting: RestingGroup): void {
    this.#write(row, this.#codec.encode(resting));
  }

  remove(row: RowNumber): void {
    this.#leave(row);
    this.#write(row, new Writer());
  }

  /** Frees the memory of the rows from `size` on, which are all removed. */
  trim(size: number): void {
    this.#size = size;
    this.#resize();
    this.#rehash(2 ** Math.ceil(Math.log2(this.#hashes.length / LOAD_MAX)));
    this.#repack();
  }

  /** @param key that of the row, if the caller has it */
  read(row: RowNumber, digest: Digest, key?: string): RestingGroup {
    return this.#codec.decode(this.#reader(row), digest, key);
  }

  key(row: RowNumber): string {
    return this.#reader(row).string();
  }

  hash(row: RowNumber): number {
    return this.#hashes[row] as number;
  }

  find(key: string): RowNumber | undefined {
    return this.withHash(groupHash(key)).find((row) => isRecordOf(this.#reader(row), key));
  }

  /** The rows of groups whose keys have this hash; mostly one or none. */
  withHash(hash: number): readonly RowNumber[] {
    const rows: RowNumber[] = [];
    const mask = this.#table.length - 1;
    for (let at = hash & mask; this.#table[at] !== 0; at = (at + 1) & mask) {
      const row = (this.#table[at] as number) - 1;
      if (this.#hashes[row] === hash) rows.push(row);
    }
    return rows;
  }

  #reader(row: RowNumber): Reader {
    return this.#arena.reader(this.#references[row] as number);
  }

  /** Not to be changed, nor kept. */
  #record(row: RowNumber): Uint8Array {
    return this.#arena.at(this.#references[row] as number);
  }

  #write(row: RowNumber, record: Writer): void {
    const former = this.#record(row);
    if (equals(former, record.peek())) return;
    this.#arena.drop(former);
    this.#references[row] = this.#arena.add(record);
    if (this.#arena.isWasteful) this.#repack();
  }

  #repack(): void {
    const arena = new ByteArena();
    const each = new Writer();
    for (let other = 0; other < this.#size; other++) {
      each.reset();
      each.raw(this.#record(other));
      this.#references[other] = arena.add(each);
    }
    this.#arena = arena;
  }

  #resize(): void {
    const length = roomFor(this.#size);
    this.#hashes = copied(this.#hashes, new Uint32Array(length));
    this.#references = copied(this.#references, new Uint32Array(length));
  }

  #rehash(length: number): void {
    const former = this.#table;
    this.#table = new Uint32Array(length);
    former.forEach((entry) => entry === 0 || this.#enter(entry - 1));
  }

  #enter(row: RowNumber): void {
    const mask = this.#table.length - 1;
    let at = this.hash(row) & mask;
    while (this.#table[at] !== 0) at = (at + 1) & mask;
    this.#table[at] = row + 1;
  }

  /** Takes a row out of the table, and moves up those behind it that would not be found behind a free place. */
  #leave(row: RowNumber): void {
    const table = this.#table;
    const mask = table.length - 1;
    let gap = this.hash(row) & mask;
    while (table[gap] !== row + 1) gap = (gap + 1) & mask;
    for (let at = (gap + 1) & mask; table[at] !== 0; at = (at + 1) & mask) {
      const place = this.hash((table[at] as number) - 1) & mask;
      if (((at - place) & mask) < ((at - gap) & mask)) continue;
      table[gap] = table[at] as number;
      gap = at;
    }
    table[gap] = 0;
  }
}
