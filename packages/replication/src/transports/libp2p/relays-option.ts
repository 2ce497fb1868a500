// Apart from relay-client.ts, so that the public declarations need no types of libp2p.

/** The result of `relays()` of `coppice/relay`, for the option `relays` of `libp2pTransport`. */
export interface Relays {
  /** The multiaddrs of the relays at which a node reserves a place. */
  readonly addresses: readonly string[];
}
