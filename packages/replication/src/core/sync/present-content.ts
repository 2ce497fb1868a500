/**
 * What answers a request. A member gets the events that it lacks. A client gets only present content: its server cannot know whether
 * the user was allowed to read a value before that was removed.
 *
 * | the events that a client lacks     | it gets                                                   |
 * |------------------------------------|-----------------------------------------------------------|
 * | hold nothing that was removed      | the events                                                |
 * | do, and it has a part of the group | a patch, or the state if its version or the type has none |
 * | do, and it has nothing             | the state                                                 |
 * | are no longer in memory            | the state                                                 |
 */
import { VersionVector, patcherOf, presentState } from "@coppice/crdt";
import { type RunEvent, eventsOf } from "../events/run-parts.ts";
import type { Run } from "../events/run.ts";
import type { GroupEngine } from "../group/engine.ts";
import { isRestoredEpoch } from "../group/restored-epoch.ts";
import type { WaitingRequest } from "../peers/peer-responses.ts";
import type { Peer } from "../peers/peer.ts";
import type { State } from "../wire/messages.ts";
import { sketchVector } from "../wire/vector-sketch.ts";

/** More runs than this take several frames, between which a peer would show an early part of a restored group. */
export const RESTORED_RUN_BYTES_MAX: number = 8 * 1024;
/** The sketch of a patch's vector suffices for about half as many actors of which the client has more than its server. */
const PATCH_CELLS = 32;

/** The runs that a peer lacks, and whether it gets a patch in their place. */
export interface Missed {
  readonly runs: readonly Run[];
  readonly needsPatch?: true;
}

/** The end of a run may still wait for other events. */
function* appliedIn({ vector }: GroupEngine, runs: readonly Run[]): Generator<RunEvent> {
  for (const run of runs) for (const event of eventsOf(run)) if (vector.covers(event.actor, event.seq)) yield event;
}

/** Undefined if the request takes a state. */
export function missedBy(peer: Peer, engine: GroupEngine, { vector, needsState }: WaitingRequest): Missed | undefined {
  const { type, state } = engine;
  const isRestore = vector.size === 0 && isRestoredEpoch(engine.epoch) && !engine.hasUnknownType;
  if (needsState === true || (isRestore && engine.recentBytes > RESTORED_RUN_BYTES_MAX)) return undefined;
  const runs = type.hasReplaced?.(state, vector) ? undefined : engine.runsSince(vector);
  const patcher = peer.isClientLink && runs?.length ? patcherOf(type, state) : undefined;
  if (runs === undefined || patcher?.showsRemoved(state, appliedIn(engine, runs)) !== true) return runs && { runs };
  return patcher.patch && peer.takesPatches && vector.size > 0 ? { runs, needsPatch: true } : undefined;
}

/** What to encode for a peer that gets the state. */
export function stateOf(peer: Peer, { type, state }: GroupEngine, known: VersionVector): unknown {
  return peer.isClientLink ? presentState(type, state, known) : state;
}

/** The patch that stands for the runs which a client at `known` lacks. */
export function patchFor(
  engine: GroupEngine,
  runs: readonly Run[],
  known: VersionVector,
): Omit<State, "kind" | "group"> {
  const { type, state } = engine;
  const events = [...appliedIn(engine, runs)].filter(({ actor, seq }) => !known.covers(actor, seq));
  const body = patcherOf(type, state)?.patch?.(state, events, known) as Uint8Array;
  const { vector, frontier, time } = engine.meta();
  const firsts = new VersionVector(runs.map(({ actor }) => [actor, known.get(actor) + 1]));
  const named = [...new Set([...runs.map(({ actor }) => actor), ...frontier])];
  // Each visit of a page adds an actor, so the vector may be far longer than the patch.
  const isLong = vector.size > named.length + 2 * PATCH_CELLS;
  const listed = isLong ? new VersionVector(named.map((actor) => [actor, vector.get(actor)])) : vector;
  const table = isLong ? sketchVector(vector, PATCH_CELLS) : new Uint32Array();
  return { vector: listed, frontier, time, whole: false, body, patch: { firsts, table } };
}
