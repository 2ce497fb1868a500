import { writeSecret } from "../../basics/secrets.ts";
import {
  generateKeyPair,
  generateKeyPairFromSeed,
  privateKeyFromProtobuf,
  privateKeyToProtobuf,
} from "@libp2p/crypto/keys";
import type { Connection, ConnectionGater, PrivateKey } from "@libp2p/interface";
import type { Multiaddr } from "@multiformats/multiaddr";
import { createLibp2p, type Libp2p } from "libp2p";
import { encrypters, transports } from "#stack";
import { concatBytes, sha256, utf8ToBytes } from "../../basics/bytes.ts";
import { ReplicationError } from "../../error.ts";
import type { TransportContext } from "../../transport.ts";
import type { OnDialEvent } from "./dial-progress.ts";
import { muxer } from "./muxer.ts";
import { protectorOf } from "./network-protector.ts";
import { type AddressedNode, OwnAddresses } from "./own-addresses.ts";
import type { RelayClient } from "./relay-client.ts";

export interface NodeOptions {
  readonly privateKey: PrivateKey;
  readonly listen: readonly Multiaddr[];
  readonly announce: readonly Multiaddr[];
  readonly connectionsMax: number;
  readonly inboundConnectionsPerSecond: number;
  readonly connectionGater: ConnectionGater;
  /** Only nodes with the same key can talk to each other. */
  readonly networkKey?: Uint8Array | undefined;
  readonly relays?: { readonly addresses: readonly string[]; readonly transport: RelayClient["transport"] } | undefined;
  /** Whether the multiplexer pings only every ten minutes instead of every 30 s. It needs a round-trip time for its windows. */
  readonly isQuiet?: boolean;
  /** The streams of one connection in each direction, and the largest window of each. */
  readonly streams?: { readonly countMax: number; readonly windowBytes: number };
}

export type Secrets = Pick<TransportContext, "readSecret" | "writeSecret">;

/** A libp2p node with every limit set, not started; the defaults of libp2p allow gigabytes a connection. */
export async function createNode(options: NodeOptions): Promise<AddressedNode> {
  const { privateKey, listen, announce, connectionsMax, inboundConnectionsPerSecond, connectionGater } = options;
  const { networkKey, relays } = options;
  const { countMax, windowBytes } = options.streams ?? { countMax: 32, windowBytes: 1024 * 1024 };
  return createLibp2p({
    start: false,
    privateKey,
    addresses: { listen: listen.map(String), announce: announce.map(String) },
    transports: relays === undefined ? transports : [...transports, relays.transport],
    connectionEncrypters: encrypters,
    streamMuxers: [
      muxer({
        ...(options.isQuiet === true && { keepAliveInterval: 600_000 }),
        maxInboundStreams: countMax,
        maxOutboundStreams: countMax,
        streamOptions: {
          maxStreamWindowSize: windowBytes,
          maxReadBufferLength: 2 * windowBytes,
          maxWriteBufferLength: 4 * windowBytes,
        },
      }),
    ],
    connectionManager: {
      maxConnections: connectionsMax,
      maxIncomingPendingConnections: 64,
      inboundConnectionThreshold: inboundConnectionsPerSecond,
      inboundUpgradeTimeout: 10_000,
      reconnectRetries: 0,
    },
    connectionGater,
    // Every dial names its address. The store would sort them by locale, and loading one stalls a link for milliseconds.
    peerStore: { addressFilter: () => false },
    ...(networkKey === undefined ? {} : { connectionProtector: await protectorOf(networkKey) }),
    services: { ownAddresses: (components) => new OwnAddresses(components, relays?.addresses) },
    // The links have a heartbeat of their own, without a stream for each beat.
    connectionMonitor: { enabled: false },
  });
}

/** The error for a failed start of a node. */
export function cannotListen(listen: readonly Multiaddr[], cause: unknown): ReplicationError {
  if (cause instanceof ReplicationError) return cause;
  return new ReplicationError("BAD_ADDRESS", `cannot listen on ${listen.join(", ")}: ${listenTrouble(cause)}`, {
    cause,
  });
}

/** What libp2p says of addresses that it cannot listen on has a stack trace for each. */
function listenTrouble(error: unknown): string {
  const message = error instanceof Error ? error.message : String(error);
  const reasons = new Set(message.match(/(?<=Error: )listen .*/g));
  if (reasons.size === 0) return message;
  const isTaken = message.includes("EADDRINUSE");
  return `${[...reasons].join("; ")}${isTaken ? "; choose another port, or 0 for any free port" : ""}`;
}

/** What a libp2p node has beyond its interface; the tests of dialling depend on it. */
interface NodeInternals {
  readonly components: {
    readonly transportManager: {
      dial(
        address: Multiaddr,
        options: { signal: AbortSignal; onProgress: OnDialEvent | undefined },
      ): Promise<Connection>;
    };
  };
}

/**
 * Opens a new connection to exactly one address. This bypasses libp2p's dial queue, which joins all dials of one peer id
 * and tries their addresses in turn, so that a silent address delays the others and makes them fail with its timeout.
 */
export async function dialAlone(
  node: Libp2p,
  address: Multiaddr,
  signal: AbortSignal,
  onProgress?: OnDialEvent,
): Promise<Connection> {
  signal.throwIfAborted();
  return (node as Libp2p & NodeInternals).components.transportManager.dial(address, { signal, onProgress });
}

/** The node's private key, made on the first start. Fails with `STORAGE_FAILED` if the stored one is unreadable. */
export async function loadIdentity(context: Secrets): Promise<PrivateKey> {
  const stored = await context.readSecret("identity");
  if (stored === undefined) return createIdentity(context);
  try {
    return privateKeyFromProtobuf(stored);
  } catch (cause) {
    const message = "the stored identity is unreadable: restore it from a backup, or remove it to become a new peer";
    throw new ReplicationError("STORAGE_FAILED", message, { cause });
  }
}

/**
 * The key of a transport. A relay keeps one reservation for each peer id, so a transport of clients that shares a relay with
 * the node's other transport needs a second id. Its key is derived, and so is restored and renewed together with the first.
 * `alias` returns the one of the two that is not in use.
 */
export async function identitiesAt(
  relays: readonly string[],
  context: TransportContext,
): Promise<{ readonly privateKey: PrivateKey; readonly alias: () => Promise<PrivateKey> }> {
  const own = await loadIdentity(context);
  const circuits = relays.map((relay) => `/${relay.split("/").at(-1)}/p2p-circuit/p2p/${own.publicKey.toString()}`);
  const isTaken = context.memberAddresses?.some((address) => circuits.some((circuit) => address.endsWith(circuit)));
  const second = (): Promise<PrivateKey> =>
    generateKeyPairFromSeed("Ed25519", sha256(concatBytes(utf8ToBytes("coppice clients 1"), own.raw)));
  return isTaken === true ? { privateKey: await second(), alias: async () => own } : { privateKey: own, alias: second };
}

/** Stores a new private key in place of any former one. */
export async function createIdentity(context: Secrets): Promise<PrivateKey> {
  const fresh = await generateKeyPair("Ed25519");
  await writeSecret(context, "identity", privateKeyToProtobuf(fresh));
  return fresh;
}
