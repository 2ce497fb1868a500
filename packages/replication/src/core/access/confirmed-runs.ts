// Separates the own events that a client's server has confirmed from those that it has not.
import type { VersionVector } from "@coppice/crdt";
import { prefixOf } from "../events/run-parts.ts";
import type { Run } from "../events/run.ts";
import type { ReplicationServer } from "../group/replication-server.ts";

/** The version vector without the own runs that are not acknowledged. */
export function confirmedVector(engine: ReplicationServer): VersionVector {
  const runs = engine.ownRuns();
  const vector = engine.vector.clone();
  for (const { actor, firstSeq } of runs.toReversed()) vector.set(actor, firstSeq - 1);
  return vector;
}

/** A server has confirmed own runs and lost them: those that are still in memory count as unacknowledged again. */
export function takeBackOwnRuns(engine: ReplicationServer, theirs: VersionVector): readonly Run[] {
  const confirmed = confirmedVector(engine);
  if (theirs.includes(confirmed)) return [];
  const isLost = ({ actor, firstSeq, lastSeq }: Run): boolean =>
    !theirs.covers(actor, lastSeq) && confirmed.covers(actor, firstSeq);
  // Of a divided run, only the first parts may have been confirmed.
  const runs = engine
    .recentOwnRuns()
    .filter(isLost)
    .flatMap((run) => prefixOf(run, confirmed.get(run.actor)) ?? []);
  engine.unacknowledged.putBack(runs);
  return runs;
}
