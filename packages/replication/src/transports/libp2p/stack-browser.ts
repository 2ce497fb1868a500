/** The parts of a libp2p node in a browser. Same names as `stack-node.ts`. */
import { noise } from "@libp2p/noise";
import { webSockets } from "@libp2p/websockets";
import type { Libp2pOptions } from "libp2p";
import { ReplicationError } from "../../error.ts";
import type { LocalDiscovery } from "./local-discovery.ts";

export const transports: NonNullable<Libp2pOptions["transports"]> = [webSockets()];

export const encrypters: NonNullable<Libp2pOptions["connectionEncrypters"]> = [noise()];

/** Fails with `INVALID_OPTIONS`: pages have no multicast. */
export async function discoverLocally(): Promise<LocalDiscovery> {
  throw new ReplicationError("INVALID_OPTIONS", "mdns is not available in a browser: list the peers instead");
}
