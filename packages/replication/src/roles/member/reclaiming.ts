/**
 * When a member may reclaim the rights of a bounded counter.
 *
 * A member never does so by itself. A copied or restored directory looks like the original after a restart, and both would spend the
 * same rights. The call of `reclaim` declares that there is no such copy; this file checks what a node can know.
 */
import type { Actor } from "@coppice/crdt";
import { type GroupId, encodeGroupId } from "@coppice/storage";
import { isRecounting } from "../../core/group/actor-layout.ts";
import { isActorOf } from "../../core/node-name.ts";
import { hasNothingToFetch } from "../../core/membership/backlog.ts";
import { ReplicationError } from "../../error.ts";
import type { PeerId } from "../../transport.ts";
import { ownerOf } from "./actor-owners.ts";
import type { NodeServices } from "./node-services.ts";

/**
 * False if it takes a roster. Throws `NO_MEMBERSHIP` for rights that a linked member can spend, and while another member may hold writes
 * of the actor that this node lacks.
 */
export function mayReclaim(services: NodeServices, id: GroupId, from: Actor): boolean {
  checkUnused(services, from);
  const { core, options, id: self } = services.role.driver;
  const { known } = services.members.collection;
  const group = core.groups.get(encodeGroupId(id));
  if (group === undefined || options.rosters.has(group.domain) || !known.isComplete || isRecounting(from)) return false;
  // Two members could reclaim the rights of a third at the same time. A lost member may only be cut off.
  const isLost = [...known.standings.values()].some(({ peer, state }) => state !== "left" && isActorOf(from, peer));
  if (!isActorOf(from, self) && (!isAlone(services) || isLost || group.vector.get(from) === 0)) return false;
  if (hasAllWrites(services)) return true;
  const message = `${absentMembers(services).join(", ") || "other members"} may hold later writes of actor ${from}; reclaim its rights once this node has caught up with every member`;
  throw new ReplicationError("NO_MEMBERSHIP", message);
}

function checkUnused(services: NodeServices, from: Actor): void {
  const { member, state } = ownerOf(services, from);
  if (member === undefined || !services.role.driver.core.peers.has(member)) return;
  if (state !== "running" && state !== "inherited") return;
  const remedy = state === "running" ? "transfer" : "reclaim";
  const message = `the rights of actor ${from} belong to member ${member}, which is running and may spend them; call ${remedy} there`;
  throw new ReplicationError("NO_MEMBERSHIP", message);
}

function isAlone({ role, members }: NodeServices): boolean {
  return members.collection.known.ids.size + role.driver.core.peers.size === 0;
}

export function absentMembers({ role, members }: NodeServices): PeerId[] {
  return [...members.collection.known.ids].filter((peer) => !role.driver.core.peers.has(peer));
}

/** Whether no member has writes that this node lacks, as far as it knows. */
export function hasAllWrites(services: NodeServices): boolean {
  const { core, options } = services.role.driver;
  if (isAlone(services))
    return options.transport?.approach !== "dials" || services.members.collection.known.former().length > 0;
  return absentMembers(services).length === 0 && hasNothingToFetch(core.peers.values());
}
