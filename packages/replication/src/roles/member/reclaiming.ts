/**
 * When a member may reclaim the rights of a bounded counter.
 *
 * A member never does so by itself. A copied or restored directory looks like the original after a restart, and both would spend the
 * same rights. The call of `reclaim` declares that there is no such copy; this file checks what a node can know.
 */
import type { Actor } from "@coppice/crdt";
import { type GroupId, encodeGroupId } from "@coppice/storage";
import { isRecounting } from "../../core/group/actor-layout.ts";
import { hasNothingToFetch } from "../../core/membership/backlog.ts";
import type { Votes } from "../../core/membership/votes.ts";
import { ReplicationError } from "../../error.ts";
import type { PeerId } from "../../transport.ts";
import { ownerOf } from "./actor-owners.ts";
import type { NodeServices } from "./node-services.ts";

const NOT_LINKED =
  "which is not connected and may still spend them; start or connect it, and call reclaim or transfer there, " +
  'or make sure that it has stopped, and remove it with "coppice members remove" or forgetMember';

/**
 * False if it takes a roster. Throws `NO_MEMBERSHIP` for rights that another member can spend or reclaim, and while another member may
 * hold writes of the actor that this node lacks.
 */
export function mayReclaim(services: NodeServices, id: GroupId, from: Actor): boolean {
  const { core, options, id: self } = services.role.driver;
  const { known } = services.members.collection;
  const { member, state } = ownerOf(services, from);
  const isOfOther = member !== undefined && member !== self;
  const isLinked = isOfOther && core.peers.has(member);
  const refusal = (reason: string): Error =>
    new ReplicationError("NO_MEMBERSHIP", `the rights of actor ${from} belong to member ${member}, ${reason}`);
  if (isLinked && (state === "running" || state === "inherited"))
    throw refusal(`which is running and may spend them; call ${state === "running" ? "transfer" : "reclaim"} there`);
  if (isOfOther && !isLinked && !known.isRetired(member)) throw refusal(NOT_LINKED);
  const group = core.groups.get(encodeGroupId(id));
  if (group === undefined || options.rosters.has(group.domain) || !known.isComplete || isRecounting(from)) return false;
  if (isLinked) throw refusal("which has restarted; call reclaim there");
  if (member === undefined && (!isAlone(services) || group.vector.get(from) === 0)) return false;
  const { votes } = services.members.membership;
  if (isOfOther && !isAlone(services)) {
    if (votes?.list.voters[0] === undefined) return false;
    const obstacle = obstacleAmong(votes, self);
    if (obstacle !== undefined) throw refusal(`which is gone; ${obstacle}`);
  }
  if (hasAllWrites(services)) return true;
  const message = `${absentMembers(services).join(", ") || "other members"} may hold later writes of actor ${from}; reclaim its rights once this node has caught up with every member`;
  throw new ReplicationError("NO_MEMBERSHIP", message);
}

/**
 * Only the first voter reclaims from a member that is gone, so that two members never take the same rights. It stops when it learns of
 * another list. Its successor is level only after it has fetched what each voter held under the new list, which includes the reclaims.
 * A first voter that was removed meanwhile is still level under its old list, so the others must confirm that list.
 */
function obstacleAmong({ list, isLevel, toldBy }: Votes, self: PeerId): string | undefined {
  const [first, ...others] = list.voters;
  if (first !== self) return `only the first voter may take them, so call reclaim at member ${first}`;
  const awaited = others.filter((id) => toldBy(id)?.stamp !== list.stamp).join(", ");
  if (isLevel && awaited === "") return undefined;
  const lacking = list.lacking().join(", ");
  return lacking === ""
    ? `reclaim them once this node has caught up with ${awaited || "the other voters"}`
    : `too few of the former voters remain, so add ${lacking} again, or repeat the removal with force`;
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
