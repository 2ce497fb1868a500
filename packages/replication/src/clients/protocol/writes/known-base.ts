// Spares a backlog the download of the whole state for each of its refusals.
import type { VersionVector } from "@coppice/crdt";
import { eventsOf } from "../../../core/events/run-parts.ts";
import type { Run } from "../../../core/events/run.ts";
import { CausalPast } from "../../../core/group/causal-past.ts";
import { ZERO_DIGEST } from "../../../core/group/digest.ts";
import type { GroupEngine } from "../../../core/group/engine.ts";
import type { State } from "../../../core/wire/messages.ts";

/** The server's state at the last rebase, and the own runs that were put on it. */
export interface KnownBase {
  readonly state: State;
  readonly runs: readonly Run[];
}

/** Computes the server's state at a later vector; undefined if some of the events since are not in memory. */
export function stateAt({ type, recent }: GroupEngine, base: KnownBase, vector: VersionVector): State | undefined {
  const rebased = base.state.vector.clone();
  for (const { actor, lastSeq } of base.runs) rebased.set(actor, lastSeq);
  const later = recent.since(rebased);
  if (later === undefined || !vector.includes(base.state.vector)) return undefined;
  const [state, past] = [type.decode(base.state.body) as unknown, new CausalPast(ZERO_DIGEST)];
  let { time } = base.state;
  past.load(base.state.vector, base.state.frontier);
  for (const run of [...base.runs, ...later]) {
    for (const event of eventsOf(run)) {
      const { actor, seq, dependencies } = event;
      if (!vector.covers(actor, seq) || past.known(actor) !== seq - 1 || !past.covers(dependencies)) continue;
      type.apply(state, event.delta, event);
      past.followEvent(actor, seq, dependencies);
      time = Math.max(time, event.time);
    }
  }
  if (!past.vector.includes(vector)) return undefined;
  return { ...base.state, vector, frontier: past.frontier, time, body: type.encode(state) };
}
