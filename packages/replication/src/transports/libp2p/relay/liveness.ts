// Detects a dead connection between a device and a relay. TCP alone would take minutes.
import type { Connection, MessageStream } from "@libp2p/interface";
import { abortQuietly } from "../abort-quietly.ts";

/** What a connection with `@libp2p/yamux` has beyond its interface; the tests of relays depend on it. */
interface YamuxConnection {
  readonly muxer: { readonly maConn: MessageStream; ping(): Promise<number> };
}

/** After so long without a byte or an interval, as after sleep, the other side has probably hung up. */
const SLEEP_MS_MAX = 35_000;

/** The encrypted byte stream below all streams of a connection. */
export function carrierOf(connection: Connection): MessageStream {
  return (connection as Connection & YamuxConnection).muxer.maConn;
}

/** Uses the multiplexer's 12-byte ping. libp2p's connection monitor negotiates a new stream for each of its pings. */
export class Liveness {
  readonly #connection: Connection;
  readonly #idleIntervalsMax: number;
  #silentIntervals = -1;
  #hasPinged = false;
  /** Wall-clock time, because the steady clock may stop during sleep. A clock that jumps costs one reconnect. */
  #awakeAtMs = Date.now();

  /** A ping follows so many intervals without a byte. One interval later, the connection counts as dead. */
  constructor(connection: Connection, idleIntervalsMax: number) {
    this.#connection = connection;
    this.#idleIntervalsMax = idleIntervalsMax;
    // Any byte counts: on a slow line, the answer to a ping waits behind the data of the circuits.
    carrierOf(connection).addEventListener("message", () => {
      this.#silentIntervals = -1;
      this.#hasPinged = false;
      this.#awakeAtMs = Date.now();
    });
  }

  /**
   * Called at a fixed interval. It counts intervals, not time, so that a short pause of this process ends no connection.
   * With `isInDoubt`, one silent interval is enough for a ping.
   */
  beat(isInDoubt: boolean = false): void {
    if (this.#hasPinged || Date.now() - this.#awakeAtMs > SLEEP_MS_MAX) {
      return abortQuietly(this.#connection, new Error("the other side does not respond"));
    }
    this.#awakeAtMs = Date.now();
    if (++this.#silentIntervals < (isInDoubt ? 1 : this.#idleIntervalsMax)) return;
    this.#hasPinged = true;
    (this.#connection as Connection & YamuxConnection).muxer.ping().catch(() => undefined);
  }
}
