// What the transport needs of `relays()`. Only types, so that a page without relays loads none of that code.
import type { Connection } from "@libp2p/interface";
import type { Libp2p, Libp2pOptions } from "libp2p";
import type { PeerId } from "../../transport.ts";
import type { Relays } from "./relays-option.ts";

/** What `relays()` returns. */
export interface RelayClientFactory extends Relays {
  createClient(events: RelayEvents): RelayClient;
}

export interface RelayEvents {
  notice(code: string, message: string): void;
  /** A relay that was unreachable has accepted a reservation. */
  reserved(relay: PeerId): void;
}

/** The connections of one node to relays. */
export interface RelayClient {
  /** Dials and accepts `/p2p-circuit` connections. */
  readonly transport: NonNullable<Libp2pOptions["transports"]>[number];
  /** Begins to reserve, without waiting for any relay. */
  start(node: Libp2p): void;
  /** Whether this node reserves a place at that peer. */
  isRelay(peer: PeerId): boolean;
  /** Whether a connection holds a reservation or carries a circuit. */
  uses(connection: Connection): boolean;
  /** See `Host.beat`. */
  beat(isOverdue: boolean): void;
  stop(): void;
}
