// One group's part of an append, with what the server must know to change it.
import { type SharedPart, encodeSharedEntry } from "@coppice/storage/fleet";
import { type Run, encodeRuns } from "../../core/events/run.ts";
import type { GroupEngine } from "../../core/group/engine.ts";
import type { Followed } from "./followed.ts";

export interface Part extends SharedPart {
  readonly followed: Followed;
  readonly runs: readonly Run[];
  /** The state to which the runs were applied. */
  readonly engine?: GroupEngine | undefined;
  /** The era of the first attempt to append it. */
  sentIn?: number;
  /** Whether a read has shown that the journal will refuse it. */
  isTooLate?: boolean;
}

/** `bytes` are the encoded runs, if the caller has them. */
export function entryOf(
  place: Pick<SharedPart, "key" | "epoch">,
  runs: readonly Run[],
  bytes: Uint8Array = encodeRuns(runs),
): Uint8Array {
  return encodeSharedEntry(place, { count: runs.reduce((sum, run) => sum + run.count, 0), bytes });
}

export function withRuns(part: Part, runs: readonly Run[]): Part | undefined {
  if (runs.length > 0) return { ...part, runs, entry: entryOf(part, runs) };
  // The part may also stand for the deletion that has preceded its epoch.
  return part.epoch > Math.max(1, part.followed.epoch) ? { ...part, runs, entry: undefined } : undefined;
}

/**
 * The parts of a unit without this server's own runs, if those may follow a run that needs a client's claim. A new era ends
 * that claim. The own runs must then be rewritten, which is safe only if they have never been sent.
 */
export function othersFirst(unit: readonly Part[], needsClaim: (part: Part) => boolean): Part[] | undefined {
  const isOwn = ({ engine }: Part, { actor }: Run): boolean => engine?.incarnation.isOwn(actor) === true;
  if (!unit.some((part) => part.runs.some((run) => isOwn(part, run)) && needsClaim(part))) return undefined;
  const first: Part[] = [];
  for (const part of unit) {
    const { followed, epoch, engine } = part;
    // A deletion belongs to the transaction of its writer.
    if (engine === undefined || epoch !== Math.max(1, followed.epoch)) return undefined;
    const [runs, vector] = [part.runs.filter((run) => !isOwn(part, run)), followed.stored.clone()];
    for (const run of runs) {
      if (vector.covers(run.actor, run.lastSeq)) continue;
      if (!run.canFollow(vector)) return undefined;
      vector.set(run.actor, run.lastSeq);
    }
    if (runs.length > 0) first.push({ ...part, runs, entry: entryOf(part, runs) });
  }
  return first.length > 0 ? first : undefined;
}
