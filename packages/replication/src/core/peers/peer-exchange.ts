import type { Link, PeerId } from "../../transport.ts";
import type { CoreEnvironment } from "./core-environment.ts";
import { encodeAnyMessage } from "../wire/member-codec.ts";
import type { Member, Members } from "../wire/messages.ts";
import type { Neighbours } from "./neighbours.ts";
import type { Peer } from "./peer.ts";

/** With fewer links than this, a node dials every member that it hears of: small clusters become full meshes. */
const LINKS_WANTED = 8;
/** Links wanted to peers of each own domain, whatever the total. */
const LINKS_PER_DOMAIN_WANTED = 3;
/** Peers told of at a time, and addresses and domains told of each: a message stays within a few tens of KB. */
const MEMBERS_MAX = 64;
const ADDRESSES_MAX = 8;
const DOMAINS_MAX = 16;

export interface PeerExchangeEnvironment {
  readonly self: PeerId;
  readonly domains: readonly string[] | undefined;
  /** The members that this node has met. */
  known(): { readonly ids: ReadonlySet<PeerId>; isEphemeral(id: PeerId): boolean };
  /** A number below 1. */
  random(): number;
  /** A member that this node should dial may be reached at these addresses. */
  discovered(addresses: readonly string[], teller: Link): void;
}

/**
 * Peers tell each other which peers they are linked to, so that a node that knows one member finds the others: after
 * the first hello, when a new peer is linked, and periodically, because a message may be lost. A node dials the members
 * that it hears of while it has few links, in total or for one of its domains. The transport decides whether they are
 * admitted.
 *
 * Links to ephemeral members do not count against a lasting member that the node has met: jobs would otherwise keep two daemons
 * apart, which confirm nothing to each other through them.
 */
export class PeerExchange {
  readonly #core: CoreEnvironment;
  readonly #neighbours: Neighbours;
  readonly #environment: PeerExchangeEnvironment;

  constructor(core: CoreEnvironment, neighbours: Neighbours, environment: PeerExchangeEnvironment) {
    this.#core = core;
    this.#neighbours = neighbours;
    this.#environment = environment;
  }

  /** Introduces a peer that has just said hello to the others, and the others to it. */
  greet(peer: Peer): void {
    this.tell(peer);
    for (const other of this.#core.peers.members.values()) if (other !== peer) this.#introduce(other, [peer]);
  }

  /** Tells a peer whom else there is. */
  tell(peer: Peer): void {
    const others = [...this.#core.peers.members.values()].filter((other) => other !== peer);
    // Of many peers a random sample. Newcomers that dial a contiguous range share few neighbours, and `Router` needs those.
    while (others.length > MEMBERS_MAX) others.splice(Math.floor(this.#environment.random() * others.length), 1);
    this.#introduce(peer, others);
  }

  /** Omits what the receiver would ignore: members that it is linked to, and with enough links those without domains. */
  #introduce(receiver: Peer, peers: readonly Peer[]): void {
    if (receiver.hello === undefined) return;
    const links = this.#neighbours.linksOf(receiver, this.#core.now());
    const members = peers
      .flatMap((peer) => (links.has(peer.id) ? [] : (memberOf(peer, receiver) ?? [])))
      .filter(({ peer, domains }) => domains.length > 0 || this.#counted(links, peer).length < LINKS_WANTED);
    if (members.length > 0) receiver.post(encodeAnyMessage({ kind: "members", members }));
  }

  onMembers({ link }: Peer, { members }: Members): void {
    for (const { peer, addresses, domains } of members.slice(0, MEMBERS_MAX)) {
      if (peer === this.#environment.self || this.#core.peers.members.has(peer) || !this.#wants(peer, domains))
        continue;
      // An address counts only if it names the member itself.
      const own = addresses.filter((address) => address.endsWith(`/${peer}`));
      if (own.length > 0) this.#environment.discovered(own.slice(0, ADDRESSES_MAX), link);
    }
  }

  /** The links that may make another one, to `member`, unnecessary. */
  #counted(links: Iterable<PeerId>, member: PeerId): PeerId[] {
    const known = this.#environment.known();
    const isLasting = known.ids.has(member) && !known.isEphemeral(member);
    return [...links].filter((id) => !isLasting || !known.isEphemeral(id));
  }

  #wants(member: PeerId, shared: readonly string[]): boolean {
    const { members } = this.#core.peers;
    const links = this.#counted(members.keys(), member);
    if (links.length < LINKS_WANTED) return true;
    return shared.some((domain) => {
      if (!this.#core.groups.isInterestedIn(domain)) return false;
      const linked = links.filter((id) => members.get(id)?.isInterestedIn(domain));
      return linked.length < LINKS_PER_DOMAIN_WANTED;
    });
  }
}

/** The entry of `peer` in a message to `receiver`; undefined when they share no domain or `peer` has no address. */
function memberOf(peer: Peer, receiver: Peer): Member | undefined {
  const { hello, link } = peer;
  // What only this machine can reach is told on this machine only.
  const isLocal = receiver.link.localAddresses !== undefined;
  const addresses = isLocal ? link.addresses : link.addresses.filter((one) => !link.localAddresses?.includes(one));
  if (hello === undefined || addresses.length === 0) return undefined;
  const shared = sharedDomains(domainsOf(peer), domainsOf(receiver));
  if (shared?.length === 0) return undefined;
  const domains = (shared ?? []).slice(0, DOMAINS_MAX);
  return { peer: peer.id, addresses: addresses.slice(0, ADDRESSES_MAX), domains };
}

/** Whoever replicates single groups has them in any domain. */
function domainsOf(peer: Peer): readonly string[] | undefined {
  return peer.isPartial ? undefined : peer.hello?.domains;
}

/** Undefined stands for all domains. */
function sharedDomains(
  some: readonly string[] | undefined,
  others: readonly string[] | undefined,
): readonly string[] | undefined {
  if (some === undefined || others === undefined) return some ?? others;
  return some.filter((domain) => others.includes(domain));
}
