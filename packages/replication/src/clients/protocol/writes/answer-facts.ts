// What a server's state or vector tells about a client's copy of the group.
import type { Actor, VersionVector } from "@coppice/crdt";
import type { Group } from "../../../core/directory/group.ts";
import type { Peer } from "../../../core/peers/peer.ts";
import type { GroupRef, State, Vector } from "../../../core/wire/messages.ts";
import { successorPrefix } from "../../common/actor-numbering.ts";
import { HeldWrites, actorsWith } from "../../common/write-ids.ts";
import type { Plan } from "./group-writes.ts";
import type { Facts } from "./next-step.ts";

/** Whether the server's group is this one, or it has none and would create this one. */
export function isSameGroup(group: Group, { epoch, type }: GroupRef): boolean {
  return epoch === 0 ? group.epoch === 1 : epoch === group.epoch && type === group.typeName;
}

export function kindOf(answer: State | Vector, server: Peer, group: Group, plan: Plan | undefined): Facts["answer"] {
  const { group: ref, vector } = answer;
  if (answer.kind === "state" ? !answer.whole : vector.size > 0 && ref.epoch % 2 === 1) return "partial";
  if (plan === undefined) return isSameGroup(group, ref) && vector.includes(group.vector) ? "current" : "stale";
  const { fence } = plan;
  return fence?.server === server && (ref.epoch > fence.epoch || vector.includes(fence.vector)) ? "current" : "stale";
}

/**
 * Whether a member that was cut off has supplied own events of which this client holds copies. Those of other nodes do not count: their
 * author could forge such a pair, and have it deleted with this user's rights.
 */
export function hasOriginals({ engine, vector }: Group, theirs: VersionVector): boolean {
  const held = new HeldWrites(vector);
  const hasReturned = (actor: Actor): unknown =>
    engine?.incarnation.isOwn(actor) && held.findOther(actor, vector.get(actor) + 1, theirs.get(actor));
  return !engine?.isDocument && theirs.aheadOf(vector).some(hasReturned);
}

/**
 * The actors of unconfirmed writes that a copy of this store has rebased with a release up to 0.2.0. Those copies have no ids. A
 * document's changes apply once anyway.
 */
export function rebasedActors({ engine }: Group, theirs: VersionVector): Set<Actor> {
  const actors = new Set<Actor>();
  if (engine?.isDocument === false) for (const { actor } of engine.ownRuns()) actors.add(actor);
  for (const actor of actors) if (actorsWith(theirs, successorPrefix(actor)).length === 0) actors.delete(actor);
  return actors;
}
