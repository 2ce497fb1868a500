import { formatGroupId, type GroupId, domainOf } from "@coppice/storage";
import { invalid } from "../../basics/option-checks.ts";
import type { GroupView } from "../../core/directory/group.ts";
import { actorsOf } from "../../core/sync/collection/closed-membership.ts";
import { ReplicationError } from "../../error.ts";
import type { PeerId } from "../../transport.ts";
import type { ResolvedNodeOptions } from "../../node/settings.ts";

/** See `Role.checkDomain`. */
export function checkDomain({ domains }: ResolvedNodeOptions, id: GroupId): void {
  if (domains?.includes(domainOf(id)) ?? true) return;
  const known = domains?.map((domain) => JSON.stringify(domain)).join(", ");
  throw invalid(`group ${formatGroupId(id)}: this node replicates the domains ${known} only; add that of the group`);
}

/** The refusal of a write that a node of the roster would take. */
export class OutsideRosterError extends ReplicationError {}

/** Throws `NO_MEMBERSHIP` where a domain has a roster that does not name a node. */
export function checkMember({ rosters }: ResolvedNodeOptions, domain: string, self: PeerId): void {
  if (rosters.size === 0 || rosters.get(domain)?.includes(self) !== false) return;
  const message = `the roster of domain ${JSON.stringify(domain)} does not name this node: name it on every node, before it writes`;
  throw new OutsideRosterError("NO_MEMBERSHIP", message);
}

/** Throws `NO_MEMBERSHIP` if one of `members` has written to a group whose roster does not name it. */
export function checkWriters(
  { rosters }: ResolvedNodeOptions,
  { id, domain, vector }: GroupView,
  members: readonly PeerId[],
): void {
  const roster = rosters.get(domain) ?? [];
  const outsiders = members.filter((peer) => !roster.includes(peer) && actorsOf(vector, [peer]).length > 0);
  if (outsiders.length === 0) return;
  const named = [...new Set(outsiders)].slice(0, 3).join(", ");
  const message = `group ${formatGroupId(id)} holds events of members (${named}) that the roster of domain ${JSON.stringify(domain)} does not name: name every node that has ever written there, or remove those that are gone with "coppice members remove" or forgetMember`;
  throw new ReplicationError("NO_MEMBERSHIP", message);
}
