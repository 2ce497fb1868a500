// Tells which member an actor belongs to, and whether its process runs.
import type { Actor } from "@coppice/crdt";
import { inheritanceActor, processName, processOf } from "../../core/group/actor-layout.ts";
import { isActorOf, nodeDigits } from "../../core/node-name.ts";
import type { PeerId } from "../../transport.ts";
import type { NodeServices } from "./node-services.ts";

/** The result of `Node.ownerOf`. */
export interface ActorOwner {
  /** Undefined for a client, and for a member that this node has not heard of. */
  readonly member: PeerId | undefined;
  /**
   * - `running`: of the process of this node, or of a linked member;
   * - `replaced`: of another process, since the member runs a new one;
   * - `inherited`: it holds the rights that leaving members have handed to the member;
   * - `unknown`: the member is not linked, so its process may still run.
   */
  readonly state: "running" | "replaced" | "inherited" | "unknown";
}

export function ownerOf({ role: { driver }, members }: NodeServices, actor: Actor): ActorOwner {
  const { known, votes } = members.membership;
  const named = [
    ...known.standings.keys(),
    ...(votes?.list.voters ?? []),
    ...[...driver.options.rosters.values()].flat(),
  ];
  const candidates = [driver.id, ...driver.core.peers.keys(), ...known.ids, ...known.former(), ...named];
  const member = candidates.find((id) => isActorOf(actor, id));
  if (member === undefined) return { member, state: "unknown" };
  if (actor === inheritanceActor(nodeDigits(member))) return { member, state: "inherited" };
  const incarnation = member === driver.id ? driver.incarnation : driver.core.peers.get(member)?.link.incarnation;
  if (incarnation === undefined) return { member, state: "unknown" };
  return { member, state: processOf(actor) === processName(incarnation) ? "running" : "replaced" };
}
