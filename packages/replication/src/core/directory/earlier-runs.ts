// Carries a member's recent runs across a snapshot, so that they survive unloading and a restart.
import { CrdtError, unixMs } from "@coppice/crdt";
import type { EarlierEvents, StoredGroup } from "@coppice/storage";
import { decodeRuns, encodeRuns } from "../events/run.ts";
import { JOURNAL_AGE_MS_MAX, JOURNAL_SHARE } from "./short-journal.ts";
import type { ReplicationServer } from "../group/replication-server.ts";

/** The recent runs to store with a snapshot that is taken now: the newest, within the bounds of size and age. */
export function earlierRuns(server: ReplicationServer, now: number): EarlierEvents | undefined {
  // The store keeps them only for a snapshot that lies apart, and most snapshots are much smaller than that.
  if (server.hasUnknownType || server.stateBytes <= 512) return undefined;
  let room = server.stateBytes * JOURNAL_SHARE;
  const { floor, runs } = server.recent.newest((run) => {
    room -= run.bytes.length;
    return room >= 0 && now - unixMs(run.timeOf(0)) < JOURNAL_AGE_MS_MAX;
  });
  return runs.length === 0 ? undefined : { vector: floor, bytes: encodeRuns(runs) };
}

/** Puts the stored runs before those of the journal, unless some of the latter were dropped already. */
export function restoreEarlierRuns(server: ReplicationServer, { snapshot, earlier }: StoredGroup): void {
  if (earlier === undefined || server.hasUnknownType || snapshot?.vector.includes(server.recent.floor) !== true) return;
  try {
    const runs = [...decodeRuns(earlier.bytes), ...server.recent.filter(() => true)];
    server.recent.reset(earlier.vector);
    for (const run of runs) server.recent.add(run);
    server.trimRecent();
  } catch (error) {
    // Peers get the state instead.
    if (!(error instanceof CrdtError)) throw error;
  }
}
