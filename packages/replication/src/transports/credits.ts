// The receiver's side of a `SendWindow`: decides when to credit the bytes that have arrived.

/** A credit that is due waits at most this long for more bytes. */
const DELAY_MS = 25;
const PORTION_BYTES_MAX = 128 * 1024;

/**
 * A credit costs both sides as much as a small write. So while credits follow each other quickly, each covers half as much again
 * as the last. The sender's window grows faster than that.
 */
export class Credits {
  readonly #bytesMin: number;
  readonly #send: (bytes: number) => boolean;
  #owed = 0;
  #portion = 0;
  #sentAt = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** @param send returns false if the credit must wait for a later `review` */
  constructor(bytesMin: number, send: (bytes: number) => boolean) {
    this.#bytesMin = bytesMin;
    this.#send = send;
  }

  add(bytes: number): void {
    this.#owed += bytes;
  }

  /** Call after the bytes that have arrived together. */
  review(): void {
    if (this.#owed < this.#bytesMin) return;
    // The clock decides too, because the timers of a hidden page hardly run.
    if (this.#owed >= this.#portion || performance.now() - this.#sentAt >= DELAY_MS) this.sendNow();
    else this.#timer ??= setTimeout(() => this.sendNow(), DELAY_MS);
  }

  sendNow(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    if (!this.#send(this.#owed)) return;
    this.#portion = Math.min(1.5 * this.#owed, PORTION_BYTES_MAX);
    this.#sentAt = performance.now();
    this.#owed = 0;
  }
}
