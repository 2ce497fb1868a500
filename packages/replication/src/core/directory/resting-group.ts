import type { GroupMeta } from "@coppice/storage";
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
