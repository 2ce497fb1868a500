// Carries a member's recent runs across a snapshot, so that they survive unloading and a restart.
import { CrdtError, unixMs } from "@coppice/crdt";
import type { EarlierEvents, StoredGroup } from "@coppice/storage";
import { decodeRuns, encodeRuns } from "../events/run.ts";
import { JOURNAL_AGE_MS_MAX, JOURNAL_SHARE } from "./short-journal.ts";
import type { GroupEngine } from "../group/engine.ts";
import { newest } from "../group/recent-runs.ts";

/** The recent runs to store with a snapshot that is taken now: the newest, within the bounds of size and age. */
export function earlierRuns(engine: GroupEngine, now: number): EarlierEvents | undefined {
  // The store keeps them only for a snapshot that lies apart, and most snapshots are much smaller than that.
  if (engine.hasUnknownType || engine.bytes <= 512) return undefined;
  let room = engine.bytes * JOURNAL_SHARE;
  const { floor, runs } = newest(engine.recent, (run) => {
    room -= run.bytes.length;
    return room >= 0 && now - unixMs(run.timeOf(0)) < JOURNAL_AGE_MS_MAX;
  });
  return runs.length === 0 ? undefined : { vector: floor, bytes: encodeRuns(runs) };
}

/** Puts the stored runs before those of the journal, unless some of the latter were dropped already. */
export function restoreEarlierRuns(engine: GroupEngine, { snapshot, earlier }: StoredGroup): void {
  if (earlier === undefined || engine.hasUnknownType || snapshot?.vector.includes(engine.recent.floor) !== true) return;
  try {
    const runs = [...decodeRuns(earlier.bytes), ...engine.recent.filter(() => true)];
    engine.recent.reset(earlier.vector);
    for (const run of runs) engine.recent.add(run);
    engine.trimRecent();
  } catch (error) {
    // Peers get the state instead.
    if (!(error instanceof CrdtError)) throw error;
  }
}
