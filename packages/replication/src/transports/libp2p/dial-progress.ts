// Tells a dial over a slow line from one that nobody answers.

/** Gets libp2p's progress events of one dial. */
export type OnDialEvent = (event: { readonly type: string }) => void;

/**
 * The longest round trip that is waited for without evidence of a slow line. It equals the time for which a starting node waits
 * anyway. A proxy or a mobile network accepts a socket at once, so a quick first step is no evidence of a fast line.
 */
const ROUND_TRIP_MS_MAX = 2000;
/** libp2p reports nothing between the choice of an encryption and the end of its handshake. */
const ENCRYPTION_ROUND_TRIPS = 2;
/** A handshake through a relay crosses two lines, so it takes longer than the steps before it. */
const STEP_GROWTH = 3;

/** The steps of one dial: the socket, the relay's handshakes and answer, and the peer's handshakes. */
export class DialProgress {
  /** Whether the peer itself has completed a handshake. */
  hasConnected = false;
  #steppedAt = performance.now();
  #stepMsMax = 0;

  /** Whether something has answered, and the next answer is not overdue. */
  get isAdvancing(): boolean {
    return performance.now() - this.#steppedAt < this.#stepMsMax;
  }

  /** The other events precede the first answer. */
  readonly onEvent: OnDialEvent = ({ type }) => {
    if (/^upgrader:|^circuit-relay:(?!open-connection)/.test(type))
      this.step(type.includes("encrypt") ? ENCRYPTION_ROUND_TRIPS : 1);
  };

  /** @param roundTrips those of the step that begins */
  step(roundTrips: number = 1): void {
    const now = performance.now();
    this.#stepMsMax = Math.max(this.#stepMsMax, roundTrips * ROUND_TRIP_MS_MAX, STEP_GROWTH * (now - this.#steppedAt));
    this.#steppedAt = now;
  }
}
