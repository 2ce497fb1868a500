// A device's side of relays: keeps a reservation at each, and dials through them.
import { abortable, backoffMs } from "@coppice/storage/basics";
import { type CircuitRelayTransportComponents, circuitRelayTransport } from "@libp2p/circuit-relay-v2";
import { type Connection, type Stream, type Transport, serviceDependencies } from "@libp2p/interface";
import { type Multiaddr, multiaddr } from "@multiformats/multiaddr";
import type { Libp2p } from "libp2p";
import { networkName } from "#platform";
import { ReplicationError } from "../../../error.ts";
import { checkStrings } from "../../../basics/option-checks.ts";
import type { PeerId } from "../../../transport.ts";
import { abortQuietly } from "../abort-quietly.ts";
import { parseDialAddress, peerOf } from "../address.ts";
import type { OnDialEvent } from "../dial-progress.ts";
import { dialAlone } from "../node.ts";
import { isRelayed } from "../reach.ts";
import type { RelayClient, RelayClientFactory, RelayEvents } from "../relay-client.ts";
import type { Relays } from "../relays-option.ts";
import { HOP_PROTOCOL, STOP_PROTOCOL } from "./hop-message.ts";
import { Liveness } from "./liveness.ts";
import { reserve } from "./reservation.ts";

const DIAL_MS_MAX = 10_000;
const RETRY_MS_FIRST = 200;
const RETRY_MS_MAX = 4_000;
/** A relay that has refused is unlikely to accept a moment later. */
const RETRY_MS_MAX_AFTER_REFUSAL = 30_000;
/** A reservation that lasted less does not reset the delay between retries. */
const SETTLED_MS = 5_000;
/** Silent heartbeats before a ping: one more than a quiet link waits, whose probe serves both. */
const IDLE_BEATS_MAX = 7;
/** For so many heartbeats after a dial, a pause or a change of network, a silent relay is pinged. */
const DOUBT_BEATS = 2;
/** A longer time between two heartbeats counts as a pause. */
const PAUSE_MS = 12_000;

const HUNG_UP = "the relay closed the connection; it may not allow this node, as with --no-guests";

/** The library reports the relay's answer to a dial only in the message of its error. */
const DIAL_PROBLEMS = [
  ["NO_RESERVATION", "the peer is not connected to that relay: it is offline, or the relay does not allow it"],
  ["CONNECTION_FAILED", "the peer is connected to that relay, but did not accept the connection"],
  ["PERMISSION_DENIED", "the relay does not allow this connection"],
  ["RESOURCE_LIMIT_EXCEEDED", "the relay has reached its limit of circuits"],
] as const;

/**
 * Relays for the option `relays` of `libp2pTransport`. Other devices can dial the node through each of them, and the node can
 * dial through any relay that an address names; for only the latter, pass an empty list. Throws `BAD_ADDRESS`.
 *
 * @param addresses as `coppice relay` prints them, such as `/dns4/r.example/tcp/4001/p2p/12D3KooW…`
 */
export function relays(addresses: readonly string[]): Relays {
  const byId = new Map<PeerId, Multiaddr[]>();
  for (const address of checkStrings("the argument of relays()", addresses).map(parseDialAddress)) {
    const id = peerOf(address);
    if (id === undefined || isRelayed(address.toString())) {
      const message = `${address.toString()} is not the address of a relay: one ends with the relay's id, as in /dns4/r.example/tcp/4001/p2p/12D3KooW…`;
      throw new ReplicationError("BAD_ADDRESS", message);
    }
    byId.set(id, [...(byId.get(id) ?? []), address]);
  }
  const factory: RelayClientFactory = {
    addresses: [...byId.values()].flat().map(String),
    createClient: (events) => new Client(byId, events),
  };
  return factory;
}

function relayOf(relayed: Multiaddr): Multiaddr {
  return multiaddr(relayed.toString().replace(/\/p2p-circuit\/.*/, ""));
}

function isCircuit({ protocol }: Stream): boolean {
  return protocol === HOP_PROTOCOL || protocol === STOP_PROTOCOL;
}

class Client implements RelayClient {
  readonly #configured: ReadonlyMap<PeerId, readonly Multiaddr[]>;
  readonly #events: RelayEvents;
  /** One connection for each relay: the library dials through the oldest. */
  readonly #connected = new Map<PeerId, { readonly connection: Connection; readonly liveness: Liveness }>();
  /** Running dials of relays, by address. */
  readonly #dials = new Map<string, Promise<Connection>>();
  /** The dials of peers that wait for one of those, and share its progress. */
  readonly #waiting = new Set<{ readonly id: PeerId; readonly onProgress: OnDialEvent | undefined }>();
  /** What `stop` calls to end the running dials and delays. */
  readonly #cancels = new Set<() => void>();
  #node: Libp2p | undefined;
  #network = networkName();
  #beatAtMs = Date.now();
  #doubtBeats = 0;

  constructor(configured: ReadonlyMap<PeerId, readonly Multiaddr[]>, events: RelayEvents) {
    this.#configured = configured;
    this.#events = events;
  }

  readonly transport = (components: CircuitRelayTransportComponents): Transport => {
    const transport = circuitRelayTransport()(components);
    // The library needs identify only to search for relays, and listens only to reserve. Its listener does not reserve again
    // after a lost connection, and would reserve at any peer that opens a circuit.
    Object.defineProperty(transport, serviceDependencies, { value: [] });
    transport.listenFilter = () => [];
    const dial = transport.dial.bind(transport);
    transport.dial = async (address, options) => {
      this.#doubtBeats = DOUBT_BEATS;
      const relay = relayOf(address);
      const id = peerOf(relay) ?? "";
      const waiter = { id, onProgress: options.onProgress as OnDialEvent | undefined };
      this.#waiting.add(waiter);
      const reached = this.#reach(id, [relay, ...(this.#configured.get(id) ?? [])]);
      const connection = await abortable(reached, options.signal).finally(() => this.#waiting.delete(waiter));
      return dial(address, options).catch((cause: Error) => {
        const problem = DIAL_PROBLEMS.find(([status]) => cause.message.includes(status))?.[1];
        if (problem === undefined && connection.status !== "open") throw new Error(HUNG_UP, { cause });
        throw problem === undefined ? cause : new Error(problem, { cause });
      });
    };
    return transport;
  };

  start(node: Libp2p): void {
    this.#node = node;
    for (const [id, addresses] of this.#configured) void this.#keep(id, addresses, node.peerId.toString());
  }

  isRelay(peer: PeerId): boolean {
    return this.#configured.has(peer);
  }

  uses({ remotePeer, streams }: Connection): boolean {
    if (this.isRelay(remotePeer.toString())) return true;
    return streams.some(isCircuit) && this.#connected.has(remotePeer.toString());
  }

  beat(isOverdue: boolean): void {
    const [network, now] = [networkName(), Date.now()];
    if (network !== this.#network || now - this.#beatAtMs > PAUSE_MS) this.#doubtBeats = DOUBT_BEATS;
    [this.#network, this.#beatAtMs] = [network, now];
    const isInDoubt = this.#doubtBeats-- > 0 || isOverdue;
    for (const { liveness } of this.#connected.values()) liveness.beat(isInDoubt);
  }

  stop(): void {
    this.#node = undefined;
    for (const cancel of this.#cancels) cancel();
  }

  get #isRunning(): boolean {
    return this.#node !== undefined;
  }

  /** Holds a reservation until `stop`. Raises one notice for each kind of trouble, until the relay works again. */
  async #keep(id: PeerId, addresses: readonly Multiaddr[], self: PeerId): Promise<void> {
    let retries = 0;
    let noticed: string | undefined;
    while (this.#isRunning) {
      let reservedAtMs = Infinity;
      let retryMsMax = RETRY_MS_MAX;
      try {
        const connection = await this.#reach(id, addresses);
        do {
          const renewalMs = await reserve(connection, self);
          if (reservedAtMs === Infinity) this.#events.reserved(id);
          reservedAtMs = Math.min(reservedAtMs, performance.now());
          noticed = undefined;
          await this.#delay(renewalMs, connection);
        } while (this.#isRunning && connection.status === "open");
      } catch (error) {
        const isRefusal = error instanceof ReplicationError;
        if (isRefusal) retryMsMax = RETRY_MS_MAX_AFTER_REFUSAL;
        const kind = isRefusal ? error.message : "unreachable";
        if (this.#isRunning && kind !== noticed) this.#notice(addresses, error);
        noticed = kind;
      }
      if (performance.now() - reservedAtMs > SETTLED_MS) retries = 0;
      await this.#delay(backoffMs(retries++, RETRY_MS_FIRST, retryMsMax));
    }
  }

  #notice(addresses: readonly Multiaddr[], error: unknown): void {
    const isRefusal = error instanceof ReplicationError;
    if (isRefusal && error.code === "RELAY_LIMITED") return this.#events.notice("RELAY_LIMITED", error.message);
    const advice = "check that it runs, that it allows this node, and that both have the same network key or none";
    const problem = isRefusal ? error.message : `${error instanceof Error ? error.message : String(error)}; ${advice}`;
    this.#events.notice("RELAY_FAILED", `no reservation at the relay ${addresses.join(", ")}: ${problem}`);
  }

  /** Ends early at `stop`, or when the connection closes. */
  #delay(ms: number, connection?: Connection): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        clearTimeout(timer);
        this.#cancels.delete(end);
        connection?.removeEventListener("close", end);
        resolve();
      };
      const timer = setTimeout(end, ms);
      this.#cancels.add(end);
      connection?.addEventListener("close", end);
      if (!this.#isRunning || (connection !== undefined && connection.status !== "open")) end();
    });
  }

  /** The connection to a relay, by whichever of its addresses answers first. */
  async #reach(id: PeerId, addresses: readonly Multiaddr[]): Promise<Connection> {
    const known = this.#connected.get(id)?.connection;
    if (known !== undefined) return known;
    const dials = addresses.map((address) => {
      const key = address.toString();
      const dial = this.#dials.get(key) ?? this.#dial(id, address).finally(() => this.#dials.delete(key));
      this.#dials.set(key, dial);
      return dial;
    });
    return Promise.any(dials).catch(({ errors: [cause] }: AggregateError) => {
      // All that a browser tells a page about a WebSocket is an event.
      const problem = cause instanceof Error && !cause.message.includes("[object ") ? cause.message : "no connection";
      throw new Error(`the relay cannot be reached (${problem})`, { cause });
    });
  }

  async #dial(id: PeerId, address: Multiaddr): Promise<Connection> {
    if (this.#node === undefined) throw new Error("the transport is not running");
    const attempt = new AbortController();
    const cancel = (): void => attempt.abort(new Error("the dial timed out"));
    const timer = setTimeout(cancel, DIAL_MS_MAX);
    this.#cancels.add(cancel);
    const onProgress: OnDialEvent = (event) => {
      for (const waiter of this.#waiting) if (waiter.id === id) waiter.onProgress?.(event);
    };
    const connection = await dialAlone(this.#node, address, attempt.signal, onProgress).finally(() => {
      clearTimeout(timer);
      this.#cancels.delete(cancel);
    });
    const known = this.#connected.get(id)?.connection;
    if (known !== undefined) {
      abortQuietly(connection, new Error("another address has answered first"));
      return known;
    }
    if (connection.status !== "open") throw new Error(HUNG_UP);
    this.#connected.set(id, { connection, liveness: new Liveness(connection, IDLE_BEATS_MAX) });
    connection.addEventListener("close", () => this.#connected.delete(id), { once: true });
    return connection;
  }
}
