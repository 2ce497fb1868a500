import { formatGroupId } from "@coppice/storage";
import type { GroupView } from "../core/directory/group.ts";
import { outsidersIn } from "../core/sync/closed-membership.ts";
import { ReplicationError } from "../error.ts";
import type { PeerId } from "../transport.ts";
import type { ResolvedNodeOptions } from "../node/settings.ts";

/** Throws `NO_MEMBERSHIP` where a domain has a roster that does not name a node. */
export function checkMember({ rosters }: ResolvedNodeOptions, domain: string, self: PeerId): void {
  if (rosters.size === 0 || rosters.get(domain)?.includes(self) !== false) return;
  const message = `the roster of domain ${JSON.stringify(domain)} does not name this node: name it on every node, before it writes`;
  throw new ReplicationError("NO_MEMBERSHIP", message);
}

/** Throws `NO_MEMBERSHIP` for a group that somebody has written to whom its roster does not name. */
export function checkWriters({ rosters }: ResolvedNodeOptions, { id, domain, vector }: GroupView): void {
  const outsiders = outsidersIn(vector, rosters.get(domain) ?? []);
  if (outsiders.length === 0) return;
  const named = outsiders.slice(0, 3).join(", ");
  const message = `group ${formatGroupId(id)} holds events of writers (${named}) that the roster of domain ${JSON.stringify(domain)} does not name: name every node that has ever written there`;
  throw new ReplicationError("NO_MEMBERSHIP", message);
}
