// The transport over a libp2p node of the program. Loads no libp2p node, transport or encryption of its own.
import type { Libp2p } from "libp2p";
import { type OptionNames, checkNames, invalid } from "../../../basics/option-checks.ts";
import type { Transport } from "../../../transport.ts";
import { abortQuietly } from "../abort-quietly.ts";
import { parseAnyAddress } from "../address.ts";
import type { PeerOptions } from "../admission-types.ts";
import type { Gate, Host, HostNode } from "../host.ts";
import { checkPeerOptions } from "../link-options.ts";
import { LinkTransport } from "../link-transport.ts";
import { PROTOCOL, isLinkProtocol } from "../wire.ts";
import { lentConnection } from "./lent-connection.ts";
import { LentDials } from "./lent-dials.ts";

/** The result of `createLibp2p` of libp2p 3. Not libp2p's own type, which differs between its minor versions. */
export interface Libp2pNode {
  readonly peerId: { toString(): string };
  readonly status: string;
  /** Returns the node's addresses. */
  getMultiaddrs(): readonly { toString(): string }[];
  /** Registers a protocol handler. */
  handle(...args: never[]): Promise<void>;
}

/** Options of {@link overLibp2p}. */
export type OverLibp2pOptions = PeerOptions;

const OPTIONS: OptionNames<OverLibp2pOptions> = {
  peers: true,
  allow: true,
  admission: true,
  invitation: true,
  heartbeatMs: true,
};

/**
 * Links over a started libp2p node of the program, which keeps its identity, listeners and connections. Coppice adds its
 * protocols, checks admission on every incoming stream, and removes its protocols and streams when its node closes.
 *
 * Throws `BAD_ADDRESS` or `INVALID_OPTIONS` for bad options. `start` fails with `INVALID_OPTIONS` if the libp2p node is not
 * started or already carries a Coppice node.
 */
export function overLibp2p(libp2p: Libp2pNode, options: OverLibp2pOptions = {}): Transport {
  if (typeof (libp2p as Partial<Libp2pNode> | undefined)?.handle !== "function") {
    throw invalid("overLibp2p takes a libp2p node: the result of `await createLibp2p(…)`");
  }
  checkNames("overLibp2p", options, OPTIONS);
  const checked = checkPeerOptions(options, parseAnyAddress);
  return new LinkTransport(checked, async (_context, gate) => lentHost(libp2p as Libp2p, gate));
}

function lentHost(libp2p: Libp2p, gate: Gate): Host {
  if (libp2p.status !== "started") throw invalid(`the libp2p node is ${libp2p.status}; start it before createNode`);
  if (libp2p.getProtocols().includes(PROTOCOL)) {
    throw invalid("the libp2p node already carries a Coppice node; close that one first");
  }
  const handled: string[] = [];
  const dials = new LentDials(libp2p, gate);
  const node: HostNode = {
    peerId: libp2p.peerId,
    async handle(protocols, handler, options) {
      // There is no gater of ours: any peer of the program, and any relay, can open a stream.
      await libp2p.handle(
        protocols,
        (stream, connection) =>
          gate.letsIn(connection.remotePeer.toString())
            ? handler(stream, lentConnection(connection, stream))
            : abortQuietly(stream, new Error("the peer is not admitted")),
        options,
      );
      handled.push(...[protocols].flat());
    },
    getConnections: () =>
      libp2p
        .getConnections()
        .filter(({ streams }) => streams.some(({ protocol, status }) => isLinkProtocol(protocol) && status === "open"))
        .map((connection) => lentConnection(connection)),
    // The transport listens only to end the connections of guests, and these belong to the program.
    addEventListener: () => undefined,
  };
  return {
    node,
    isLent: true,
    addresses: () => libp2p.getMultiaddrs().map(String),
    dial: (address, signal, onProgress) => dials.dial(address, signal, onProgress),
    start: async () => undefined,
    async stop() {
      // The handlers are gone at once. What can fail is the update of the peer store, if the program has closed it.
      await libp2p.unhandle(handled).catch(() => undefined);
      for (const stream of libp2p.getConnections().flatMap(({ streams }) => streams)) {
        if (handled.includes(stream.protocol)) abortQuietly(stream, new Error("the transport is stopping"));
      }
    },
  };
}
