import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { serviceCapabilities } from "@libp2p/interface";
import type * as Relay from "@libp2p/circuit-relay-v2";
import type * as Noise from "@libp2p/noise";
import type * as Tcp from "@libp2p/tcp";
import type * as Yamux from "@libp2p/yamux";
import type * as Core from "libp2p";
import { LOOPBACK } from "../lab.test-support.ts";

/** Set by test/newest-libp2p/node.deep.test.ts: the folder whose packages replace those of the workspace. */
const folder = process.env["LENT_LIBP2P_FROM"] ?? join(import.meta.dirname, "../../../..");

async function load<Module>(name: string): Promise<Module> {
  return (await import(pathToFileURL(join(folder, "node_modules", name, "dist/src/index.js")).href)) as Module;
}

const { createLibp2p } = await load<typeof Core>("libp2p");
const { tcp } = await load<typeof Tcp>("@libp2p/tcp");
const { noise } = await load<typeof Noise>("@libp2p/noise");
const { yamux } = await load<typeof Yamux>("@libp2p/yamux");
export const { circuitRelayServer, circuitRelayTransport } = await load<typeof Relay>("@libp2p/circuit-relay-v2");

/** The options of a node that is reached through a relay. The library requires identify only to search for relays. */
export function behind(relay: string): Core.Libp2pOptions {
  return {
    addresses: { listen: [`${relay}/p2p-circuit`] },
    transports: [circuitRelayTransport()],
    services: { identify: () => ({ [serviceCapabilities]: ["@libp2p/identify"] }) },
  };
}

/** A node as a program makes it, with libp2p's defaults. */
export function stockNode(options: Core.Libp2pOptions = {}): Promise<Core.Libp2p> {
  return createLibp2p({
    addresses: { listen: [LOOPBACK] },
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    // All nodes of a test come from one host.
    connectionManager: { inboundConnectionThreshold: 100 },
    ...options,
    transports: [tcp(), ...(options.transports ?? [])],
  });
}
