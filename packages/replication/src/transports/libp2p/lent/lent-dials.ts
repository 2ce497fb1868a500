// Connections of a lent node for the transport's dials: an existing one if possible, or else a new one.
import { onAbort } from "@coppice/storage/basics";
import type { Connection, ConnectionGater } from "@libp2p/interface";
import { peerIdFromString } from "@libp2p/peer-id";
import type { Multiaddr } from "@multiformats/multiaddr";
import type { Libp2p } from "libp2p";
import { ReplicationError } from "../../../error.ts";
import { abortQuietly } from "../abort-quietly.ts";
import { peerOf } from "../address.ts";
import type { OnDialEvent } from "../dial-progress.ts";
import type { Gate } from "../host.ts";
import { isRelayed } from "../reach.ts";
import { lentConnection } from "./lent-connection.ts";

/** An existing connection that does not answer within this time is probably dead, as after a change of address. */
const PROBE_MS_MAX = 3_000;
/** No node handles these. Two, because with one a WebRTC stream opens without waiting for the other side. */
const PROBE_PROTOCOLS = ["/coppice/probe/a", "/coppice/probe/b"];

interface DialOptions {
  readonly signal: AbortSignal;
  readonly onProgress: OnDialEvent;
}

/** Not part of libp2p's interface, so another version may lack it. Tests watch that the supported ones have it. */
interface Internals {
  readonly components?: {
    readonly connectionGater?: ConnectionGater;
    readonly transportManager?: { dial(address: Multiaddr, options: DialOptions): Promise<Connection> };
  };
}

/** Coppice closes no connection of a lent node, so a new one for each dial would pile up. */
export class LentDials {
  readonly #node: Libp2p;
  readonly #gate: Gate;
  readonly #stalled = new WeakSet<Connection>();

  constructor(node: Libp2p, gate: Gate) {
    this.#node = node;
    this.#gate = gate;
  }

  async dial(address: Multiaddr, signal: AbortSignal, report?: OnDialEvent): Promise<Connection> {
    signal.throwIfAborted();
    const known = this.#existing(address);
    const isAlive = known !== undefined && (await this.#answers(known, signal));
    const connection = isAlive ? known : await this.#connect(address, signal, report);
    this.#gate.encrypted(address, connection.remotePeer.toString());
    return lentConnection(connection);
  }

  /** The best connection that is at least as direct as the address. */
  #existing(address: Multiaddr): Connection | undefined {
    const [peer, text] = [peerOf(address), address.toString()];
    const usable = this.#node.getConnections().filter((connection) => {
      const { remotePeer, remoteAddr, status } = connection;
      const isSame =
        peer === undefined ? remoteAddr.toString().startsWith(`${text}/p2p/`) : remotePeer.toString() === peer;
      return isSame && status === "open" && !this.#stalled.has(connection);
    });
    const direct = usable.findLast(({ remoteAddr }) => !isRelayed(remoteAddr.toString()));
    if (direct !== undefined || !isRelayed(text)) return direct;
    // A connection with limits is refused later; it counts only for its own relay, as another one may have none.
    return usable.findLast(({ limits, remoteAddr }) => limits === undefined || remoteAddr.toString() === text);
  }

  /** Whether the other side still responds. Its refusal of a protocol is a response. */
  async #answers(connection: Connection, signal: AbortSignal): Promise<boolean> {
    const late = new AbortController();
    const timer = setTimeout(() => late.abort(), PROBE_MS_MAX);
    try {
      const options = { signal: AbortSignal.any([signal, late.signal]), runOnLimitedConnection: true };
      abortQuietly(await connection.newStream(PROBE_PROTOCOLS, options), new Error("the probe was answered"));
      return true;
    } catch (error) {
      signal.throwIfAborted();
      if (late.signal.aborted) this.#stalled.add(connection);
      return error instanceof Error && error.name === "UnsupportedProtocolError";
    } finally {
      clearTimeout(timer);
    }
  }

  /** A peer that refuses this node may hang up between the encryption handshake and the end of the dial. */
  #watchHandshake(address: Multiaddr, report: OnDialEvent | undefined): OnDialEvent {
    const [peer, text] = [peerOf(address), address.toString()];
    // The first handshake of a relayed dial may be with the relay; a WebRTC dial can fail after both.
    let isWithPeer = !text.includes("/p2p-circuit");
    return ({ type }) => {
      report?.({ type });
      if (type === "circuit-relay:read-connect-response") isWithPeer = isRelayed(text);
      const isEncrypted = type === "upgrader:multiplex-outbound-connection";
      if (isEncrypted && isWithPeer && peer !== undefined) this.#gate.encrypted(address, peer);
    };
  }

  /**
   * libp2p's `dial` tries all addresses of a peer in turn, so a silent one would delay the others. Its transport manager dials
   * at once, but leaves the program's gater to the caller.
   */
  async #connect(address: Multiaddr, signal: AbortSignal, report: OnDialEvent | undefined): Promise<Connection> {
    const { connectionGater, transportManager } = (this.#node as Internals).components ?? {};
    const [peer, text] = [peerOf(address), address.toString()];
    const onProgress = this.#watchHandshake(address, report);
    if (transportManager === undefined || connectionGater === undefined || text.startsWith("/dnsaddr/")) {
      return await this.#node.dial(address, { signal, onProgress, force: true });
    }
    if (this.#node.status !== "started") throw new ReplicationError("DIAL_FAILED", "the libp2p node has stopped");
    if (peer !== undefined && (await connectionGater.denyDialPeer?.(peerIdFromString(peer))) === true) {
      throw new ReplicationError("DIAL_FAILED", `the connectionGater of the libp2p node denies dials of ${peer}`);
    }
    if (!(await this.#node.isDialable(address, { signal }))) {
      signal.throwIfAborted();
      const message = `the libp2p node cannot dial ${text}: it has no transport for that address, or its connectionGater denies it`;
      throw new ReplicationError("BAD_ADDRESS", message);
    }
    // A TCP socket stays bound to the signal of its dial, but the connection is the program's from then on.
    const dialling = new AbortController();
    signal.throwIfAborted();
    const stop = onAbort(signal, () => dialling.abort(signal.reason));
    return await transportManager.dial(address, { signal: dialling.signal, onProgress }).finally(stop);
  }
}
