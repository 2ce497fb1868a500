// The transport over a libp2p node that it creates: its options, and that node's start and stop.
import type { ConnectionGater } from "@libp2p/interface";
import type { Multiaddr } from "@multiformats/multiaddr";
import type { Libp2p } from "libp2p";
import { discoverLocally } from "#stack";
import { ReplicationError } from "../../error.ts";
import { checkNames, checkStrings, invalid } from "../../basics/option-checks.ts";
import type { Transport, TransportContext } from "../../transport.ts";
import { abortQuietly } from "./abort-quietly.ts";
import { parseAnnounceAddress, parseDialAddress, parseListenAddress } from "./address.ts";
import type { PeerOptions } from "./admission-types.ts";
import { serveAlias } from "./alias.ts";
import type { Gate, Host } from "./host.ts";
import { type LinkOptions, atLeast, checkPeerOptions } from "./link-options.ts";
import { LinkTransport } from "./link-transport.ts";
import type { LocalDiscovery } from "./local-discovery.ts";
import { parseNetworkKey, swarmKey } from "./network-key.ts";
import { cannotListen, createIdentity, createNode, dialAlone, identitiesAt } from "./node.ts";
import { isRelayed } from "./reach.ts";
import type { RelayClient, RelayClientFactory } from "./relay-client.ts";
import type { Relays } from "./relays-option.ts";
import { SPACE_PROTOCOL, isLinkProtocol } from "./wire.ts";

/** Options of {@link libp2pTransport}. */
export interface Libp2pTransportOptions extends PeerOptions {
  /**
   * The multiaddrs to listen on, such as `/ip4/0.0.0.0/tcp/4001` or `/ip4/0.0.0.0/tcp/4002/ws`. Port 0 selects a free
   * port. Default: none, so the node only dials.
   */
  readonly listen?: readonly string[];
  /**
   * The multiaddrs to advertise instead of those in `listen`, as behind port forwarding, in a container, or for a DNS
   * name. Default: the listening addresses.
   */
  readonly announce?: readonly string[];
  /**
   * A shared secret from `createNetworkKey`, without which no node can connect: 32 bytes, 64 hexadecimal digits, or the
   * content of a swarm key file. The extra encryption costs a quarter of the throughput. Default: none.
   */
  readonly networkKey?: string | Uint8Array;
  /**
   * Relays through which devices that cannot dial each other connect: `relays([address])` of `coppice/relay`. None by default,
   * and the node then dials no address that leads through a relay.
   */
  readonly relays?: Relays;
  /**
   * Whether to discover nodes on the local network by multicast DNS. Admitted nodes are dialled while there are fewer
   * than eight connections. A number sets the query interval in milliseconds, 10 000 otherwise. Default false.
   */
  readonly mdns?: boolean | number;
  /** The maximum number of concurrent connections. Further inbound ones are refused. Default 300. */
  readonly connectionsMax?: number;
  /** Inbound connections a second from one host; more are refused. 100 by default. */
  readonly inboundConnectionsPerSecond?: number;
}

/**
 * Returns a transport over libp2p, with TCP and WebSockets, TLS or Noise, and one stream for each peer. The node's id
 * is its peer id, whose key is stored as the secret `identity`.
 *
 * Throws `BAD_ADDRESS` for an unusable multiaddr, and `INVALID_OPTIONS` for other invalid options. `start` fails with
 * `BAD_ADDRESS` if it cannot listen.
 *
 * @example
 * ```ts
 * import { createNode, memoryStorage } from "coppice";
 * import { libp2pTransport } from "coppice/libp2p";
 *
 * const b = await createNode({ storage: memoryStorage(), transport: libp2pTransport() });
 * const transport = libp2pTransport({ listen: ["/ip4/127.0.0.1/tcp/0"], allow: [b.id] });
 * const a = await createNode({ storage: memoryStorage(), transport });
 * await b.connect(a.addresses()[0] ?? "");
 * console.log(b.peers().length); // 1
 * await Promise.all([a.close(), b.close()]);
 * ```
 */
export function libp2pTransport(options: Libp2pTransportOptions = {}): Transport {
  const checked = checkOptions(options);
  return new LinkTransport(checked, (context, gate) => openHost(checked, context, gate));
}

interface CheckedOptions extends LinkOptions {
  readonly listen: readonly Multiaddr[];
  readonly announce: readonly Multiaddr[];
  readonly networkKey: Uint8Array | undefined;
  readonly relays: RelayClientFactory | undefined;
  /** How often to ask the local network; undefined: never. */
  readonly mdnsMs: number | undefined;
  readonly connectionsMax: number;
  readonly inboundConnectionsPerSecond: number;
}

const MDNS_MS = 10_000;
/** How long a connection may be without a stream of ours. */
const UNUSED_MS_MAX = 20_000;

async function openHost(options: CheckedOptions, context: TransportContext, gate: Gate): Promise<Host> {
  const { privateKey, alias } = await identitiesAt(options.relays?.addresses ?? [], context);
  const client = options.relays?.createClient({
    notice: (code, message) => context.events.notice(code, message),
    reserved: (relay) => gate.relayIsBack(relay),
  });
  const relays = client && { addresses: options.relays?.addresses ?? [], transport: client.transport };
  const node = await createNode({
    ...options,
    privateKey,
    relays,
    // With rarer heartbeats, only the pings of the multiplexer keep a connection open.
    isQuiet: client !== undefined && options.heartbeatMs <= 10_000,
    // Each circuit is a stream on the connection to its relay.
    ...(client && { streams: { countMax: 256, windowBytes: 1024 * 1024 } }),
    connectionGater: gaterOf(gate, client),
  });
  let local: LocalDiscovery | undefined;
  const fail = (cause: unknown): never => {
    throw cannotListen(options.listen, cause);
  };
  return {
    node,
    networkKey: options.networkKey === undefined ? undefined : swarmKey(options.networkKey),
    relays: relays?.addresses,
    renewIdentity: () => createIdentity(context),
    addresses: () => node.services.ownAddresses.list(),
    async dial(address, signal, onProgress) {
      // A peer with a lent node may report addresses of other transports.
      parseDialAddress(address.toString());
      if (client === undefined && isRelayed(address.toString())) throw needsRelays(address);
      return dialAlone(node, address, signal, onProgress);
    },
    async start() {
      await serveAlias(node, alias);
      await Promise.resolve(node.start()).catch(fail);
      client?.start(node);
    },
    async discover(found) {
      if (options.mdnsMs !== undefined) local = await discoverLocally(node, options.mdnsMs, found).catch(fail);
    },
    beat(isOverdue) {
      client?.beat(isOverdue);
      closeUnused(node, client);
    },
    async stop() {
      client?.stop();
      await local?.stop();
      // Whatever has not closed by now is not worth waiting for; libp2p alone would wait half a second for each.
      for (const connection of node.getConnections()) abortQuietly(connection, new Error("the transport is stopping"));
      await node.stop();
    },
  };
}

function needsRelays(address: Multiaddr): ReplicationError {
  const message = `${address.toString()} leads through a relay; pass \`relays: relays([])\` of coppice/relay to libp2pTransport`;
  return new ReplicationError("BAD_ADDRESS", message);
}

function gaterOf(gate: Gate, client: RelayClient | undefined): ConnectionGater {
  return {
    denyInboundRelayedConnection: (relay) => client?.isRelay(relay.toString()) !== true,
    // libp2p's own gater refuses private addresses in browsers.
    denyDialMultiaddr: () => false,
    denyInboundEncryptedConnection: (peerId) => !gate.letsIn(peerId.toString()),
    denyOutboundEncryptedConnection: (peerId, connection) => {
      gate.encrypted(connection.remoteAddr, peerId.toString());
      return false;
    },
  };
}

/** A connection on which nobody opens a stream occupies a place among `connectionsMax`. */
function closeUnused(node: Libp2p, client: RelayClient | undefined): void {
  for (const connection of node.getConnections()) {
    const isUsed =
      connection.streams.some(({ protocol }) => isLinkProtocol(protocol) || protocol === SPACE_PROTOCOL) ||
      client?.uses(connection) === true;
    // `timeline` is in wall-clock time; a clock that jumps costs a dial at worst.
    const isOld = Date.now() - (connection.timeline.open ?? 0) > UNUSED_MS_MAX;
    if (isOld && !isUsed) abortQuietly(connection, new Error("the connection is not used"));
  }
}

/** Every option, so that a misspelt one is not ignored. */
const OPTIONS: Readonly<Record<keyof Libp2pTransportOptions, true>> = {
  listen: true,
  peers: true,
  allow: true,
  admission: true,
  invitation: true,
  announce: true,
  networkKey: true,
  relays: true,
  mdns: true,
  connectionsMax: true,
  inboundConnectionsPerSecond: true,
  heartbeatMs: true,
};

function checkOptions(options: Libp2pTransportOptions): CheckedOptions {
  checkNames("libp2pTransport", options, OPTIONS);
  const relays = options.relays as RelayClientFactory | undefined;
  if (relays !== undefined && typeof (relays as Partial<RelayClientFactory> | null)?.createClient !== "function") {
    throw invalid("relays must be the result of relays([address]), a function of coppice/relay");
  }
  const peerOptions = checkPeerOptions(options, parseDialAddress);
  const relayed = peerOptions.peers.find((address) => isRelayed(address.toString()));
  if (relays === undefined && relayed !== undefined) throw needsRelays(relayed);
  return {
    ...peerOptions,
    relays,
    listen: checkStrings("listen", options.listen ?? []).map(parseListenAddress),
    announce: checkStrings("announce", options.announce ?? []).map(parseAnnounceAddress),
    networkKey: options.networkKey === undefined ? undefined : parseNetworkKey(options.networkKey),
    mdnsMs: intervalOf(options.mdns ?? false),
    connectionsMax: atLeast(1, "connectionsMax", options.connectionsMax ?? 300),
    inboundConnectionsPerSecond: atLeast(1, "inboundConnectionsPerSecond", options.inboundConnectionsPerSecond ?? 100),
  };
}

function intervalOf(mdns: boolean | number): number | undefined {
  if (typeof mdns === "boolean") return mdns ? MDNS_MS : undefined;
  return atLeast(100, "mdns", mdns);
}
