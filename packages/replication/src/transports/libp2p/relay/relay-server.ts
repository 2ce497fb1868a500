// A relay: its options, start and stop.
import type { Connection } from "@libp2p/interface";
import { secretsIn, unref } from "#platform";
import type { MetricsRegistry } from "../../../basics/metrics.ts";
import { type OptionNames, checkNames, checkStrings, invalid } from "../../../basics/option-checks.ts";
import type { PeerId } from "../../../transport.ts";
import { abortQuietly } from "../abort-quietly.ts";
import { parseAnnounceAddress, parseListenAddress } from "../address.ts";
import { atLeast, checkAllow } from "../link-options.ts";
import { parseNetworkKey } from "../network-key.ts";
import { cannotListen, createNode, loadIdentity } from "../node.ts";
import type { AddressedNode } from "../own-addresses.ts";
import { addressesForOthers } from "../reach.ts";
import { HOP_PROTOCOL } from "./hop-message.ts";
import { HopService } from "./hop-service.ts";
import { Liveness, carrierOf } from "./liveness.ts";
import { type RelayRefusal, type RelayStatus, exportRelayMetrics } from "./relay-status.ts";

/** Options of {@link startRelay}. One of `allow` and `networkKey` is required. */
export interface RelayOptions {
  /** Multiaddrs to listen on, such as `/ip4/0.0.0.0/tcp/4001`. Pages need one with `/ws`. */
  readonly listen: readonly string[];
  /** Where devices reach the relay, if not where it listens. */
  readonly announce?: readonly string[];
  /** A directory for the relay's key, its only file. Without one, the relay has a new id, and so a new address, at each start. */
  readonly data?: string;
  /** The peer ids that may reserve a place, and so be dialled through the relay. With a `networkKey`, the default is `"any"`. */
  readonly allow?: readonly string[] | "any";
  /** Whether peers that are not in `allow` may dial those that are, as a new device does with an invite. Default true. */
  readonly guests?: boolean;
  /** Only devices with this key can connect. See `libp2pTransport`. */
  readonly networkKey?: string | Uint8Array;
  /** The maximum number of devices that can be dialled. Default 1000. */
  readonly reservationsMax?: number;
  /** How long a reservation lasts unless the device renews it, in milliseconds. Default one hour. */
  readonly reservationMs?: number;
  /** The maximum number of circuits. Default 1000. */
  readonly circuitsMax?: number;
  /** Circuits from and to one device. Default 30. */
  readonly circuitsPerPeerMax?: number;
  /** Called for each request that the relay refuses. */
  readonly onRefusal?: (reason: RelayRefusal, peer: PeerId) => void;
}

/** A running relay. */
export interface Relay {
  readonly id: PeerId;
  /** What devices pass to `relays()`. */
  addresses(): readonly string[];
  /** Returns the current metrics. */
  status(): RelayStatus;
  /** Adds the values of `status` to a metrics registry. */
  exportMetrics(registry: MetricsRegistry): void;
  /** Ends all circuits and listeners. Idempotent. */
  close(): Promise<void>;
}

/** The smallest window of yamux. It bounds what a circuit holds, and its throughput to this much for each round trip. */
const WINDOW_BYTES = 256 * 1024;
const HEARTBEAT_MS = 10_000;
/** Silent heartbeats before a ping. A device pings sooner. */
const IDLE_BEATS_MAX = 4;
/** Heartbeats after which a connection without a reservation or a circuit is closed. */
const UNUSED_BEATS_MAX = 3;
/** Streams for requests, beyond those of the circuits. */
const SPARE_STREAMS = 8;
const DAY_MS = 86_400_000;

const OPTIONS: OptionNames<RelayOptions> = {
  listen: true,
  announce: true,
  data: true,
  allow: true,
  guests: true,
  networkKey: true,
  reservationsMax: true,
  reservationMs: true,
  circuitsMax: true,
  circuitsPerPeerMax: true,
  onRefusal: true,
};

/**
 * Starts a relay, which forwards encrypted connections between devices that cannot dial each other. It is not a member,
 * cannot read the data, and stores only its key. Fails with `INVALID_OPTIONS`, `BAD_ADDRESS` or `STORAGE_FAILED`.
 */
export async function startRelay(options: RelayOptions): Promise<Relay> {
  const { listen, announce, networkKey, allows, limits } = checkOptions(options);
  const streamsMax = limits.circuitsPerPeerMax + SPARE_STREAMS;
  const privateKey = await loadIdentity(secretsIn(options.data));
  const node = await createNode({
    privateKey,
    listen,
    announce,
    networkKey,
    connectionsMax: limits.reservationsMax + limits.circuitsMax + 100,
    isQuiet: true,
    inboundConnectionsPerSecond: 100,
    streams: { countMax: streamsMax, windowBytes: WINDOW_BYTES },
    connectionGater: {
      denyInboundEncryptedConnection(peer) {
        const isRefused = options.guests === false && !allows(peer.toString());
        if (isRefused) service.refused("not-allowed", peer.toString());
        return isRefused;
      },
    },
  });
  const addresses = (): readonly string[] => node.services.ownAddresses.list();
  const service: HopService = new HopService({
    ...limits,
    privateKey,
    allows,
    addresses: () => addressesForOthers(addresses()),
    onRefusal: (reason, peer) => options.onRefusal?.(reason, peer),
  });
  await node.handle(HOP_PROTOCOL, (stream, from) => service.serve(stream, from), { maxInboundStreams: streamsMax });
  const heartbeat = watchConnections(node, service, streamsMax * 4 * WINDOW_BYTES);
  let closing: Promise<void> | undefined;
  const close = async (): Promise<void> => {
    clearInterval(heartbeat);
    for (const connection of node.getConnections()) abortQuietly(connection, new Error("the relay stops"));
    await node.stop();
  };
  try {
    await node.start();
  } catch (error) {
    await close();
    throw cannotListen(listen, error);
  }
  const status = (): RelayStatus => ({ connections: node.getConnections().length, ...service.status() });
  return {
    id: node.peerId.toString(),
    addresses,
    status,
    exportMetrics: (registry) => exportRelayMetrics(registry, status),
    close: () => (closing ??= close()),
  };
}

/** Closes dead and unused connections, and frees what is kept about them. Returns the timer. */
function watchConnections(node: AddressedNode, service: HopService, queueBytesMax: number): NodeJS.Timeout {
  const watched = new Map<Connection, { readonly liveness: Liveness; unusedBeats: number }>();
  node.addEventListener("connection:open", ({ detail: connection }) => {
    // A device that keeps granting windows and never reads its socket gets past the back-pressure of the streams.
    carrierOf(connection).maxWriteBufferLength = queueBytesMax;
    watched.set(connection, { liveness: new Liveness(connection, IDLE_BEATS_MAX), unusedBeats: 0 });
  });
  node.addEventListener("connection:close", ({ detail: connection }) => {
    watched.delete(connection);
    service.onClosed(connection);
  });
  // libp2p keeps a record of each peer that has ever opened a stream.
  node.addEventListener("peer:disconnect", ({ detail }) => void node.peerStore.delete(detail).catch(() => undefined));
  const beat = (): void => {
    for (const [connection, state] of watched) {
      state.unusedBeats = service.isInUse(connection) ? 0 : state.unusedBeats + 1;
      if (state.unusedBeats >= UNUSED_BEATS_MAX) abortQuietly(connection, new Error("the connection is not used"));
      else state.liveness.beat();
    }
  };
  return unref(setInterval(beat, HEARTBEAT_MS));
}

function checkOptions(options: RelayOptions) {
  checkNames("startRelay", options, OPTIONS);
  const listen = checkStrings("listen", options.listen).map(parseListenAddress);
  if (listen.length === 0) throw invalid("a relay needs an address in listen, such as /ip4/0.0.0.0/tcp/4001");
  if (options.allow === undefined && options.networkKey === undefined) {
    throw invalid('a relay needs to know whom it serves: pass allow (peer ids, or "any") or networkKey');
  }
  for (const [name, type] of [
    ["data", "string"],
    ["guests", "boolean"],
    ["onRefusal", "function"],
  ] as const) {
    if (options[name] !== undefined && typeof options[name] !== type) throw invalid(`${name} must be a ${type}`);
  }
  const allow = checkAllow(options.allow ?? "any");
  const reservationMs = atLeast(2_000, "reservationMs", options.reservationMs ?? 3_600_000);
  if (reservationMs > 7 * DAY_MS) throw invalid(`reservationMs: ${reservationMs} is more than a week`);
  return {
    listen,
    announce: checkStrings("announce", options.announce ?? []).map(parseAnnounceAddress),
    networkKey: options.networkKey === undefined ? undefined : parseNetworkKey(options.networkKey),
    allows: (peer: PeerId): boolean => allow === "any" || allow.has(peer),
    limits: {
      reservationMs,
      reservationsMax: atLeast(1, "reservationsMax", options.reservationsMax ?? 1_000),
      circuitsMax: atLeast(1, "circuitsMax", options.circuitsMax ?? 1_000),
      circuitsPerPeerMax: atLeast(1, "circuitsPerPeerMax", options.circuitsPerPeerMax ?? 30),
    },
  };
}
