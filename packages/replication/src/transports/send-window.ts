// Limits the bytes that a transport has in flight to what its line carries in a moment.

/** The delay that the bytes in flight may add to a round trip: a part of it, and a fixed time. */
const DELAY_PART = 1 / 4;
const DELAY_MS = 200;
/** The growth in one round trip. A throttled line often passes its first bytes at full speed. */
const GROWTH_MAX = 2.5;
/** After this time without traffic, the device may be on another network. */
const IDLE_MS = 2000;

/** A moment of sending, whose credit measures the line. */
interface Sample {
  /** The bytes sent so far, and the part of them that was in flight. */
  readonly sent: number;
  readonly inFlight: number;
  readonly at: number;
}

/**
 * Bytes are *in flight* from their sending until the receiver credits them. Socket buffers and modems take megabytes, which
 * are minutes on a slow line, and nothing can pass what they hold. With a window, the backlog stays in the node's own queue.
 *
 * The receiver's `Credits` must begin below `bytesMin`.
 */
export class SendWindow {
  /** How many bytes may be in flight. */
  bytes: number;
  inFlight = 0;
  #bytesMin: number;
  readonly #bytesMax: number;
  readonly #now: () => number;
  readonly #samples: Sample[] = [];
  #sent = 0;
  #sampledSent = 0;
  #activeAt = 0;
  #roundTripMs = Infinity;

  constructor(bytesMin: number, bytesMax: number, now: () => number = steadyNow) {
    this.bytes = this.#bytesMin = bytesMin;
    this.#bytesMax = bytesMax;
    this.#now = now;
  }

  get isFull(): boolean {
    return this.inFlight >= this.bytes;
  }

  sent(bytes: number): void {
    this.#sent += bytes;
    this.inFlight += bytes;
    if (this.#sent - this.#sampledSent < this.#bytesMin / 4) return;
    const at = this.#now();
    if (at - this.#activeAt > IDLE_MS && this.inFlight - bytes < this.#bytesMin) {
      this.bytes = this.#bytesMin;
      this.#roundTripMs = Infinity;
    }
    this.#activeAt = at;
    this.#sampledSent = this.#sent;
    this.#samples.push({ sent: this.#sent, inFlight: this.inFlight, at });
  }

  /** The caller has checked that so many bytes are in flight. */
  credit(bytes: number): void {
    this.inFlight -= bytes;
    let sample: Sample | undefined;
    while ((this.#samples[0]?.sent ?? Infinity) <= this.#sent - this.inFlight) sample = this.#samples.shift();
    if (sample === undefined) return;
    this.#activeAt = this.#now();
    const tookMs = this.#activeAt - sample.at;
    this.#roundTripMs = Math.min(this.#roundTripMs, tookMs);
    const factor = Math.min(GROWTH_MAX, ((1 + DELAY_PART) * this.#roundTripMs + DELAY_MS) / tookMs);
    const fitting = Math.min(this.#bytesMin + Math.floor(factor * sample.inFlight), this.#bytesMax);
    // A prompt credit for a few bytes does not show that the line would carry no more.
    this.bytes = factor < GROWTH_MAX ? fitting : Math.max(this.bytes, fitting);
  }

  /** Keeps the window at its largest from now on. A link that is about to end has no time to wait for credits. */
  open(): void {
    this.bytes = this.#bytesMin = this.#bytesMax;
  }
}

function steadyNow(): number {
  return performance.now();
}
