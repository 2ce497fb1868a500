// What joining and leaving promise.
import { decodeGroupKey } from "@coppice/storage";
import type { Violation } from "../fleet/ledger.ts";
import type { Holdings } from "../oracles/guarantees.ts";
import { type Site, addAll, lacking } from "./site.ts";

/** What a peer had committed when a link began. */
interface Meeting {
  readonly held: Holdings;
  readonly powerCuts: number;
  readonly wasMember: boolean;
}

/** A node that was no member yet withdraws a deletion of data that it has never seen; see `outside-deletions.ts`. */
function stillHeld({ node }: Site, { held, wasMember }: Meeting): Holdings {
  if (wasMember) return held;
  return new Map([...held].filter(([key, { epoch }]) => (node?.group(decodeGroupKey(key))?.epoch ?? epoch) >= epoch));
}

export class MembershipOracles {
  violation: Violation | undefined;
  /** What the founder had on stable storage before anybody joined. Every source has it, or is to get it. */
  readonly foundation: Holdings = new Map();
  /** What members have acknowledged that then left. */
  readonly bequeathed: Holdings = new Map();
  readonly #meetings = new Map<Site, Map<Site, { readonly first: Meeting; readonly last: Meeting }>>();

  violate(oracle: string, message: string): void {
    this.violation ??= { oracle, message: `at ${performance.now().toFixed(0)} ms, ${message}` };
  }

  linked(site: Site, peer: Site): void {
    const meetings = this.#meetings.get(site) ?? new Map<Site, { first: Meeting; last: Meeting }>();
    const last = { held: new Map(peer.stored), powerCuts: peer.powerCuts, wasMember: peer.node?.phase === "member" };
    this.#meetings.set(site, meetings.set(peer, { first: meetings.get(peer)?.first ?? last, last }));
  }

  /** A member that has finished copying has what its source had at their first link. Of several sources, one may have gone. */
  copied(site: Site): void {
    if (site.isFounder) return;
    const lacks = [...(this.#meetings.get(site) ?? [])].map(([peer, { first }]) =>
      peer.powerCuts > first.powerCuts ? undefined : site.lacks(stillHeld(peer, first)),
    );
    const lost = site.lacks(this.foundation) ?? (lacks.includes(undefined) ? undefined : lacks[0]);
    if (lost !== undefined) this.violate("first copy", `${site.name} is a member without ${lost}`);
  }

  /** A member has answered a question about what exists. No world deletes a group of the foundation. */
  answered(site: Site, how: string, holds: (key: string) => boolean): void {
    const key = [...this.foundation.keys()].find((each) => !holds(each));
    if (key !== undefined) this.violate("invented absence", `${site.name} denies ${key} in ${how}`);
  }

  /** `caughtUp` has found that nothing is missing of the peers that are linked now. */
  caughtUp(site: Site, linked: readonly string[]): void {
    for (const [peer, { last }] of this.#meetings.get(site) ?? []) {
      const lost = linked.includes(peer.name) && !peer.hadFullDisk ? site.lacks(stillHeld(peer, last)) : undefined;
      if (lost !== undefined) this.violate("caught up", `${site.name} lacks of ${peer.name} ${lost}`);
    }
  }

  /** What a member acknowledged before it drained or left is on the stable storage of the members that stay. */
  handedOver(site: Site, acknowledged: Holdings, staying: readonly Site[]): void {
    const held: Holdings = new Map();
    for (const other of staying) addAll(held, other.everSynced);
    const lost = lacking(acknowledged, held);
    if (lost !== undefined) this.violate("handover", `only ${site.name} has ${lost}`);
  }
}
