/**
 * When a member may reclaim the rights of a bounded counter in a domain without a roster.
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
import type { NodeServices } from "./node-services.ts";

/** False if it takes a roster. Throws `NO_MEMBERSHIP` while another member may hold writes of the actor that this node lacks. */
export function mayReclaim({ role, members }: NodeServices, id: GroupId, from: Actor): boolean {
  const { core, options, id: self } = role.driver;
  const { known } = members.collection;
  const group = core.groups.get(encodeGroupId(id));
  if (group === undefined || options.rosters.has(group.domain) || !known.isComplete || isRecounting(from)) return false;
  const isAlone = known.ids.size + core.peers.size === 0;
  // Two members could reclaim the rights of a third at the same time. A lost member may only be cut off.
  const isLost = [...known.standings.values()].some(({ peer, state }) => state !== "left" && isActorOf(from, peer));
  if (!isActorOf(from, self) && (!isAlone || isLost || group.vector.get(from) === 0)) return false;
  const absent = [...known.ids].filter((peer) => !core.peers.has(peer));
  const isCurrent = isAlone
    ? options.transport?.approach !== "dials" || known.former().length > 0
    : absent.length === 0 && hasNothingToFetch(core.peers.values());
  if (isCurrent) return true;
  const message = `${absent.join(", ") || "other members"} may hold later writes of actor ${from}; reclaim its rights once this node has caught up with every member`;
  throw new ReplicationError("NO_MEMBERSHIP", message);
}
