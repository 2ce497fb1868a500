/**
 * A node that has never had a group assumes epoch 1. Its *first writes* there depend on nothing that a deletion or a restore has
 * dropped, so they can belong to the epoch that its peers are in.
 */
import { VersionVector, unixMs } from "@coppice/crdt";
import type { Run } from "../events/run.ts";
import type { GroupEngine } from "./engine.ts";

export interface FirstWrites {
  /** Undefined if only the state holds all of them. */
  readonly runs: readonly Run[] | undefined;
}

/** The writes of a loaded group that no peer has confirmed, if they are all that it holds and none precedes `fromMs`. */
export function unconfirmedSince(engine: GroupEngine, fromMs: number): FirstWrites | undefined {
  const runs = engine.ownRuns();
  const isAll = runs.reduce((sum, { count }) => sum + count, 0) === engine.vector.total();
  return isAll ? runsSince(runs, fromMs) : undefined;
}

/** Everything that a loaded group holds, unless a write precedes `fromMs`. A state shows only the time of its last write. */
export function contentSince(engine: GroupEngine, fromMs: number): FirstWrites | undefined {
  const runs = engine.runsSince(new VersionVector());
  if (runs !== undefined) return runsSince(runs, fromMs);
  return !engine.hasUnknownType && unixMs(engine.time) >= fromMs ? { runs } : undefined;
}

function runsSince(runs: readonly Run[], fromMs: number): FirstWrites | undefined {
  return runs.every((run) => unixMs(run.timeOf(0)) >= fromMs) ? { runs } : undefined;
}
