// Separates the own events that a client's server has confirmed from those that it has not.
import type { Dot, VersionVector } from "@coppice/crdt";
import type { Group } from "../../directory/group.ts";
import { eventsOf, prefixOf } from "../../events/run-parts.ts";
import type { Run } from "../../events/run.ts";
import type { GroupEngine } from "../../group/engine.ts";

/** The version vector without the own runs that are not acknowledged. */
export function confirmedVector(engine: GroupEngine): VersionVector {
  const runs = engine.ownRuns();
  const vector = engine.vector.clone();
  for (const { actor, firstSeq } of runs.toReversed()) vector.set(actor, firstSeq - 1);
  return vector;
}

/** A server has confirmed own runs and lost them: those that are still in memory count as unacknowledged again. */
export function takeBackOwnRuns(engine: GroupEngine, theirs: VersionVector): readonly Run[] {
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

/** Whether an unconfirmed own write follows a confirmed event that `theirs` lacks. */
export function followsMissing({ engine }: Group, theirs: VersionVector): boolean {
  if (engine === undefined) return false;
  const confirmed = confirmedVector(engine);
  if (theirs.includes(confirmed)) return false;
  const isMissing = ({ actor, seq }: Dot): boolean => confirmed.covers(actor, seq) && !theirs.covers(actor, seq);
  for (const run of engine.ownRuns())
    for (const { actor, seq, dependencies } of eventsOf(run))
      if (isMissing({ actor, seq: seq - 1 }) || dependencies.some(isMissing)) return true;
  return false;
}
