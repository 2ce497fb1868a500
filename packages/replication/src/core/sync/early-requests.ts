// Saves a returning member the round trip in which a comparison finds its open groups.
import type { Group } from "../directory/group.ts";
import type { CoreEnvironment } from "../peers/core-environment.ts";
import type { Peer } from "../peers/peer.ts";

/** A request for an unchanged group wastes two version vectors, so more groups are left to the comparison. */
const OPEN_MAX = 16;
/** Bounds the search for the open groups. */
const LOADED_MAX = 1024;

/**
 * The groups to request on a new link without waiting for the comparison. Only the side that has dialled asks, and only on its
 * sole link: a member with other links has missed little. The comparison does not repeat a request that is open.
 */
export function earlyRequests(core: CoreEnvironment, peer: Peer, loaded: ReadonlySet<Group>): Group[] {
  if (peer.link.isDialled !== true || core.peers.members.size > 1 || loaded.size > LOADED_MAX) return [];
  const open = [...loaded].filter((group) => group.handles > 0 && !group.isEmpty && peer.replicates(group));
  return open.length <= OPEN_MAX ? open : [];
}

/** The groups that peers have requested before their first comparison, which would otherwise exchange the same vectors again. */
export class HeardRequests {
  readonly #keys = new WeakMap<Peer, Set<string>>();

  add(peer: Peer, { key }: Group): void {
    if (peer.progress.hasSums) return;
    const keys = this.#keys.get(peer) ?? new Set<string>();
    if (keys.size < OPEN_MAX) this.#keys.set(peer, keys.add(key));
  }

  /** Whether the comparison can skip a group. True at most once. */
  take(peer: Peer, { key }: Group): boolean {
    return !peer.progress.hasSums && this.#keys.get(peer)?.delete(key) === true;
  }
}
