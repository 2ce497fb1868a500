import type { Digest, GroupMeta } from "@coppice/storage";
import type { Issued } from "../group/incarnation.ts";

/** A group's row: the same for as long as there is an object of the group. */
export type RowNumber = number;

/** A group without its state. */
export interface RestingGroup {
  readonly key: string;
  /** With the vector and the frontier as the catalogue encodes them, where that is known. */
  readonly meta: GroupMeta & { readonly history?: Uint8Array };
  /** See the fields of the same names of `Group`. */
  readonly snapshotAt: number;
  readonly snapshotBytes: number;
  readonly journalBytes: number;
  readonly issued: Issued | undefined;
}

/** The resting group of each row. Node.js packs them; a page, which knows few groups, keeps objects. */
export interface RestingRecords {
  /** The row must be unused, and at most one above the highest in use so far. */
  add(row: RowNumber, resting: RestingGroup): void;
  /** The key must stay the same. */
  replace(row: RowNumber, resting: RestingGroup): void;
  /** A page removes no rows. */
  remove?(row: RowNumber): void;
  /** Frees the memory of the rows from `size` on, which are all removed. */
  trim?(size: number): void;
  read(row: RowNumber, digest: Digest): RestingGroup;
  key(row: RowNumber): string;
  hash(row: RowNumber): number;
  find(key: string): RowNumber | undefined;
  /** The rows of groups whose keys have this hash; mostly one or none. */
  withHash(hash: number): readonly RowNumber[];
}
