// Restored states arrive by group. In between, only half of a transaction would stay, and a moved row would be lost or doubled.
import { ReplicationError } from "../../error.ts";
import type { Group } from "../directory/group.ts";
import type { CoreEnvironment } from "../peers/core-environment.ts";
import type { Peer } from "../peers/peer.ts";
import type { Requests } from "./requests.ts";

/** Long enough for a reconnection or restart. A peer may never return, and a member must be able to write without it. */
const LOST_LINK_MS = 30_000;

export class AwaitedRestores {
  readonly #core: CoreEnvironment;
  readonly #requests: Requests;
  /** Peers whose link ended before their restored states had arrived, and when. */
  readonly #lost = new Map<Peer, number>();

  constructor(core: CoreEnvironment, requests: Requests) {
    this.#core = core;
    this.#requests = requests;
  }

  left(peer: Peer): void {
    if (peer.requests.restored.size > 0) this.#lost.set(peer, this.#core.now());
  }

  tick(now: number): void {
    for (const [peer, at] of this.#lost) if (now - at >= LOST_LINK_MS) this.#lost.delete(peer);
  }

  /** Throws `RESTORE_PENDING` if a restore is about to replace some of these groups, but not all. */
  check(keys: readonly string[]): void {
    const awaited = keys.filter((key) => this.#awaits(this.#core.groups.get(key))).length;
    if (awaited > 0 && awaited < keys.length)
      throw new ReplicationError(
        "RESTORE_PENDING",
        "a restored state is on its way for part of the transaction: retry",
      );
  }

  #awaits(group: Group | undefined): boolean {
    if (group === undefined) return false;
    const isAhead = ({ requests }: Peer): boolean => (requests.restored.get(group.key)?.group.epoch ?? 0) > group.epoch;
    const source = this.#core.peers.of(group).find(isAhead);
    // The answer ends the wait, also if the peer has lost that state.
    if (source !== undefined) this.#requests.offered(source, group);
    return source !== undefined || [...this.#lost.keys()].some(isAhead);
  }
}
