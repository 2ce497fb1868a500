// The relay's side of circuit relay v2: reservations and circuits. ../DECISIONS.md says why it is not the library's.
import { abortable } from "@coppice/storage/basics";
import type { Connection, PrivateKey, Stream } from "@libp2p/interface";
import { multiaddr } from "@multiformats/multiaddr";
import { toString } from "uint8arrays/to-string";
import { unref } from "#platform";
import type { PeerId } from "../../../transport.ts";
import { abortQuietly } from "../abort-quietly.ts";
import { Circuit } from "./circuit.ts";
import {
  type Field,
  Hop,
  HopType,
  Peer,
  Reservation,
  STOP_PROTOCOL,
  Status,
  Stop,
  StopType,
  decodeMessage,
  encodeMessage,
  innerField,
  readBytes,
  readMessage,
  sendMessage,
} from "./hop-message.ts";
import type { RelayRefusal, RelayStatus } from "./relay-status.ts";
import { signVoucher } from "./voucher.ts";

/** For a whole request. */
const REQUEST_MS_MAX = 10_000;
/** How long a dial waits for a device that has not reserved yet, as after a start of that device or of the relay. */
const ARRIVAL_MS_MAX = 3_000;

/** Under which reason each status is counted. */
const REASONS = {
  reservationRefused: "reservations-full",
  resourceLimitExceeded: "circuits-full",
  permissionDenied: "not-allowed",
  connectionFailed: "no-reservation",
  noReservation: "no-reservation",
  malformedMessage: "malformed",
  unexpectedMessage: "malformed",
} as const;

type Failure = keyof typeof REASONS;

export interface HopOptions {
  readonly privateKey: PrivateKey;
  readonly reservationsMax: number;
  readonly reservationMs: number;
  readonly circuitsMax: number;
  readonly circuitsPerPeerMax: number;
  allows(peer: PeerId): boolean;
  addresses(): readonly string[];
  onRefusal(reason: RelayRefusal, peer: PeerId): void;
}

export class HopService {
  readonly #options: HopOptions;
  /** A reservation ends with its connection. */
  readonly #reservations = new Map<PeerId, { readonly connection: Connection; readonly expiry: NodeJS.Timeout }>();
  readonly #arrivals = new Map<PeerId, Set<() => void>>();
  readonly #circuits = new Set<Circuit>();
  /** Circuits that are open or being opened: in total, and for each peer at either end. */
  #taken = 0;
  readonly #takenBy = new Map<PeerId, number>();
  readonly #refusals: Record<RelayRefusal, number> = {
    "not-allowed": 0,
    "reservations-full": 0,
    "circuits-full": 0,
    "no-reservation": 0,
    malformed: 0,
  };
  #forwardedBytes = 0;
  #grants = 0;

  constructor(options: HopOptions) {
    this.#options = options;
  }

  status(): Omit<RelayStatus, "connections"> {
    return {
      reservations: this.#reservations.size,
      circuits: this.#circuits.size,
      bufferedBytes: [...this.#circuits].reduce((sum, circuit) => sum + circuit.bufferedBytes, 0),
      forwardedBytes: this.#forwardedBytes,
      grants: this.#grants,
      refusals: { ...this.#refusals },
    };
  }

  isInUse(connection: Connection): boolean {
    const peer = connection.remotePeer.toString();
    return this.#reservations.get(peer)?.connection === connection || this.#takenBy.has(peer);
  }

  /** Handles one request. libp2p aborts the stream if this rejects. */
  async serve(stream: Stream, connection: Connection): Promise<void> {
    const signal = AbortSignal.timeout(REQUEST_MS_MAX);
    const { type, id } = parseRequest(await readBytes(stream, signal));
    let failure: Failure | undefined = "malformedMessage";
    if (type === HopType.reserve) failure = await this.#reserve(stream, connection);
    else if (typeof type === "number" && type !== HopType.connect) failure = "unexpectedMessage";
    // The longest peer id has 44 bytes, and the cost of base 58 is quadratic.
    else if (type === HopType.connect && id instanceof Uint8Array && id.length > 0 && id.length <= 64) {
      failure = await this.#connect(stream, connection, toString(id, "base58btc"), signal);
      if (failure === undefined) return;
    }
    if (failure !== undefined) {
      this.refused(REASONS[failure], connection.remotePeer.toString());
      answer(stream, Status[failure]);
    }
    // A target that does not respond has used up the time of the request.
    await stream.close({ signal: AbortSignal.timeout(REQUEST_MS_MAX) });
  }

  refused(reason: RelayRefusal, peer: PeerId): void {
    this.#refusals[reason]++;
    this.#options.onRefusal(reason, peer);
  }

  onClosed(connection: Connection): void {
    const peer = connection.remotePeer.toString();
    const reservation = this.#reservations.get(peer);
    if (reservation?.connection !== connection) return;
    clearTimeout(reservation.expiry);
    this.#reservations.delete(peer);
  }

  async #reserve(stream: Stream, connection: Connection): Promise<Failure | undefined> {
    const { allows, addresses, reservationsMax, reservationMs } = this.#options;
    const peer = connection.remotePeer.toString();
    if (!allows(peer)) return "permissionDenied";
    const expire = Math.floor((Date.now() + reservationMs) / 1000);
    const voucher = await signVoucher(this.#options.privateKey, connection.remotePeer, expire);
    const former = this.#reservations.get(peer);
    if (former === undefined && this.#reservations.size >= reservationsMax) return "reservationRefused";
    const told = addresses().map((address): Field => [Reservation.address, multiaddr(address).bytes]);
    answer(stream, Status.ok, [
      Hop.reservation,
      encodeMessage([Reservation.expire, expire], ...told, [Reservation.voucher, voucher]),
    ]);
    clearTimeout(former?.expiry);
    // The device reserves again when it notices the closed connection.
    const expiry = setTimeout(() => abortQuietly(connection, new Error("the reservation has expired")), reservationMs);
    this.#reservations.set(peer, { connection, expiry: unref(expiry) });
    this.#grants++;
    // The device has moved or restarted. Ending its old circuits makes their other ends dial again at once.
    if (former !== undefined && former.connection !== connection)
      abortQuietly(former.connection, new Error("replaced"));
    for (const wake of this.#arrivals.get(peer) ?? []) wake();
    return undefined;
  }

  async #connect(stream: Stream, from: Connection, target: PeerId, signal: AbortSignal): Promise<Failure | undefined> {
    const { allows, circuitsMax, circuitsPerPeerMax } = this.#options;
    if (!allows(target)) return "noReservation";
    const ends = [from.remotePeer.toString(), target];
    const isFull = ends.some((peer) => (this.#takenBy.get(peer) ?? 0) >= circuitsPerPeerMax);
    if (isFull || this.#taken >= circuitsMax) return "resourceLimitExceeded";
    this.#count(ends, 1);
    let to: Connection | undefined;
    let onward: Stream | undefined;
    try {
      to = this.#reservations.get(target)?.connection ?? (await this.#arrival(target));
      onward = await to.newStream(STOP_PROTOCOL, { signal, maxOutboundStreams: circuitsPerPeerMax });
      const source = encodeMessage([Peer.id, from.remotePeer.toMultihash().bytes]);
      sendMessage(onward, [Stop.type, StopType.connect], [Stop.peer, source]);
      const reply = await readMessage(onward, signal);
      if (reply.get(Stop.type) !== StopType.status || reply.get(Stop.status) !== Status.ok)
        throw new Error("the device refuses");
      answer(stream, Status.ok);
    } catch (cause) {
      this.#count(ends, -1);
      if (onward !== undefined) abortQuietly(onward, new Error("the circuit was not opened", { cause }));
      return to === undefined ? "noReservation" : "connectionFailed";
    }
    const circuit: Circuit = new Circuit(stream, onward, {
      forwarded: (bytes) => void (this.#forwardedBytes += bytes),
      closed: () => {
        this.#circuits.delete(circuit);
        this.#count(ends, -1);
      },
    });
    this.#circuits.add(circuit);
    return undefined;
  }

  /** Resolves to the connection of a device once it reserves. */
  async #arrival(peer: PeerId): Promise<Connection> {
    const waiting = this.#arrivals.get(peer) ?? new Set();
    let wake = (): void => {};
    const arrived = new Promise<void>((resolve) => (wake = resolve));
    this.#arrivals.set(peer, waiting.add(wake));
    await abortable(arrived, AbortSignal.timeout(ARRIVAL_MS_MAX)).catch(() => undefined);
    waiting.delete(wake);
    if (waiting.size === 0) this.#arrivals.delete(peer);
    const connection = this.#reservations.get(peer)?.connection;
    if (connection === undefined) throw new Error("the device has no reservation");
    return connection;
  }

  #count(ends: readonly PeerId[], change: 1 | -1): void {
    this.#taken += change;
    for (const peer of ends) {
      const count = (this.#takenBy.get(peer) ?? 0) + change;
      if (count === 0) this.#takenBy.delete(peer);
      else this.#takenBy.set(peer, count);
    }
  }
}

/** Returns an empty request for bytes that do not parse. */
function parseRequest(bytes: Uint8Array): { type?: unknown; id?: unknown } {
  try {
    const request = decodeMessage(bytes);
    return { type: request.get(Hop.type), id: innerField(request, Hop.peer, Peer.id) };
  } catch {
    return {};
  }
}

function answer(stream: Stream, status: number, ...fields: readonly Field[]): void {
  sendMessage(stream, [Hop.type, HopType.status], ...fields, [Hop.status, status]);
}
