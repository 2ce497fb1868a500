import type { Digest } from "@coppice/storage";
import { groupHash } from "../group/digest.ts";
import { copyMeta } from "../group/copy-meta.ts";
import type { RestingGroup, RestingRecords, RowNumber } from "./resting-group.ts";

/** Resting groups as objects, for pages. */
export class PlainRecords implements RestingRecords {
  readonly #groups: (RestingGroup | undefined)[] = [];
  readonly #hashes: number[] = [];
  readonly #rows = new Map<number, readonly RowNumber[]>();

  add(row: RowNumber, resting: RestingGroup): void {
    const hash = (this.#hashes[row] = groupHash(resting.key));
    this.#rows.set(hash, [...this.withHash(hash), row]);
    this.replace(row, resting);
  }

  replace(row: RowNumber, resting: RestingGroup): void {
    // A row of the catalogue refers to the bytes of its snapshot, so only its facts are kept.
    this.#groups[row] = { ...resting, meta: copyMeta(resting.meta) };
  }

  read(row: RowNumber, digest: Digest): RestingGroup {
    const resting = this.#groups[row] as RestingGroup;
    return { ...resting, meta: { ...resting.meta, digest } };
  }

  key(row: RowNumber): string {
    return (this.#groups[row] as RestingGroup).key;
  }

  hash(row: RowNumber): number {
    return this.#hashes[row] as number;
  }

  find(key: string): RowNumber | undefined {
    return this.withHash(groupHash(key)).find((row) => this.key(row) === key);
  }

  withHash(hash: number): readonly RowNumber[] {
    return this.#rows.get(hash) ?? [];
  }
}
