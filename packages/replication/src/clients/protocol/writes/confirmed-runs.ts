// Separates the own events that a client's server has confirmed from those that it has not.
import type { Actor, Dot, VersionVector } from "@coppice/crdt";
import type { Group } from "../../../core/directory/group.ts";
import { eventsOf, prefixOf } from "../../../core/events/run-parts.ts";
import type { Run } from "../../../core/events/run.ts";
import type { GroupEngine } from "../../../core/group/engine.ts";
import type { Batch } from "./retained-runs.ts";

/** The version vector without the own runs that are not acknowledged. */
export function confirmedVector(engine: GroupEngine): VersionVector {
  const runs = engine.ownRuns();
  const vector = engine.vector.clone();
  for (const { actor, firstSeq } of runs.toReversed()) vector.set(actor, firstSeq - 1);
  return vector;
}

/**
 * The retained runs that `confirmed` covers and `theirs` does not, the newest first. Of each actor it takes only those that
 * reach its last confirmed event without a gap: a rebase would not notice the events in a gap.
 */
export function lostRuns(
  batches: readonly Batch[],
  confirmed: VersionVector,
  theirs: VersionVector,
): { readonly run: Run; readonly user: string }[] {
  const lost = [];
  const lastSeqs = new Map<Actor, number>();
  for (const { runs = [], user } of batches.toReversed()) {
    for (const run of runs.toReversed()) {
      const { actor, firstSeq, lastSeq } = run;
      const seq = lastSeqs.get(actor) ?? confirmed.get(actor);
      // A run that was sent again is retained twice, and may have been divided.
      if (seq < firstSeq || seq > lastSeq || theirs.covers(actor, seq)) continue;
      lost.push({ run: prefixOf(run, seq) as Run, user });
      lastSeqs.set(actor, firstSeq - 1);
    }
  }
  return lost;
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
