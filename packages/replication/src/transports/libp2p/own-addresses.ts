import type { PeerId } from "@libp2p/interface";
import type { Multiaddr } from "@multiformats/multiaddr";
import type { Libp2p } from "libp2p";

/** What libp2p hands to its services, as far as it is needed here. */
interface Components {
  readonly peerId: PeerId;
  readonly addressManager: {
    getAddressesWithMetadata(): readonly { readonly multiaddr: Multiaddr; readonly type: string }[];
  };
}

/**
 * Knows where a node can be dialled: what it is to announce, or else every address that it listens on. libp2p's own list
 * lacks public addresses until servers of another protocol have confirmed them, and there are none in our networks.
 */
export class OwnAddresses {
  readonly #components: Components;
  readonly #relays: readonly string[];

  constructor(components: Components, relays: readonly string[] = []) {
    this.#relays = relays;
    this.#components = components;
  }

  list(): readonly string[] {
    const { addressManager, peerId } = this.#components;
    const suffix = `/p2p/${peerId.toString()}`;
    const known = addressManager
      .getAddressesWithMetadata()
      .filter(({ type }) => type === "announce" || type === "transport")
      .map(({ multiaddr }) => multiaddr.toString());
    // First, and also while a relay is down, so that invites and stored addresses stay valid.
    const all = [...this.#relays.map((relay) => `${relay}/p2p-circuit`), ...known];
    return [...new Set(all.map((address) => (address.endsWith(suffix) ? address : address + suffix)))];
  }
}

/** A libp2p node that tells all of its addresses. */
export type AddressedNode = Libp2p<{ readonly ownAddresses: OwnAddresses }>;
