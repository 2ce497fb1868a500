// One group's part of an append, with what the server must know to change it.
import { type SharedPart, encodeSharedEntry } from "@coppice/storage/fleet";
import { type Run, encodeRuns } from "../core/events/run.ts";
import type { GroupEngine } from "../core/group/engine.ts";
import type { Followed } from "./followed.ts";

export interface Part extends SharedPart {
  readonly followed: Followed;
  readonly runs: readonly Run[];
  /** The state to which the runs were applied. */
  readonly engine?: GroupEngine | undefined;
  /** The era of the first attempt to append it. */
  sentIn?: number;
}

/** `bytes` are the encoded runs, if the caller has them. */
export function entryOf(
  place: Pick<SharedPart, "key" | "epoch">,
  runs: readonly Run[],
  bytes: Uint8Array = encodeRuns(runs),
): Uint8Array {
  return encodeSharedEntry(place, { count: runs.reduce((sum, run) => sum + run.count, 0), bytes });
}
