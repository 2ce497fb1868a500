// The addresses of a member's peers, which its record keeps for the next run.
import type { Link, PeerId } from "../../transport.ts";

/** Addresses of peers kept for the next run. */
const STORED_MAX = 100;

/** Peers whose addresses are remembered, linked or not. */
const ADDRESSED_MAX = 1000;

/** Marks a stored address that this node has dialled and that its peer does not announce. */
const DIALLED = "dialled:";

/** The stored addresses as a transport takes them. */
export function toDial(stored: readonly string[]): string[] {
  return stored.map((address) => (address.startsWith(DIALLED) ? address.slice(DIALLED.length) : address));
}

/** The peers of the stored addresses that end with an id. */
export function announcedPeers(stored: readonly string[]): PeerId[] {
  return stored.flatMap((address) =>
    address.startsWith(DIALLED) ? [] : (/(?<!\/)\/([^/]+)$/.exec(address)?.[1] ?? []),
  );
}

export class KnownPeers {
  /** Where the peers seen in this run said last that they can be dialled; latest first. */
  readonly #addresses = new Map<PeerId, readonly string[]>();

  note({ peer, addresses, dialledAt }: Link): void {
    const earlier = this.#addresses.get(peer)?.filter((address) => address.startsWith(DIALLED)) ?? [];
    this.#addresses.delete(peer);
    this.#addresses.set(peer, [...(dialledAt === undefined ? earlier : [DIALLED + dialledAt]), ...addresses]);
    if (this.#addresses.size <= ADDRESSED_MAX) return;
    const [oldest] = this.#addresses.keys();
    if (oldest !== undefined) this.#addresses.delete(oldest);
  }

  /** Addresses worth dialling in the next run, latest first; of `former` those of peers not seen in this one. */
  toStore(former: readonly string[], isGone: (peer: PeerId) => boolean): string[] {
    const seen = [...this.#addresses].toReversed();
    const unseen = former.filter((address) => !seen.some(([peer]) => address.endsWith(`/${peer}`)));
    const dialled = former.filter((address) => address.startsWith(DIALLED));
    // An address that has worked is replaced only by another that works: this time the peer may have dialled this node.
    const current = seen.flatMap(([peer, addresses]) =>
      addresses[0]?.startsWith(DIALLED) === true
        ? addresses
        : [...dialled.filter((address) => address.endsWith(`/${peer}`)), ...addresses],
    );
    const isUseful = (address: string): boolean => !isGone(address.slice(address.lastIndexOf("/") + 1));
    return [...current, ...unseen].filter(isUseful).slice(0, STORED_MAX);
  }
}
