// Decides when a channel sends a sign of life, and when it counts as dead.

/** Intervals without a byte from the other side, while one is expected, after which a channel counts as dead. */
const SILENT_INTERVALS_MAX = 3;
/** Intervals without a byte after which a quiet channel asks for one. Proxies and NAT routers often wait only a minute. */
const IDLE_INTERVALS_MAX = 6;

/**
 * Normally both sides send something at least every other interval. On a quiet channel, a side only confirms what it has
 * received, and probes after a long silence. So a failure shows as soon after a write as it does otherwise. This counts
 * intervals, not time: after a pause of the whole process, the first one must not end every channel.
 */
export class KeepAlive {
  /** When the peer was last heard, in Unix milliseconds. A link can outlast that by as long as this machine sleeps. */
  heardAt: number = Date.now();
  /** Both sides must have agreed. */
  isQuiet = false;
  #hasSent = false;
  #owesAnswer = false;
  /** Whole intervals since the last byte, and since the first frame that was sent after it. */
  #silent = -1;
  #unanswered: number | undefined;

  /** Whether the other side should have answered by now. */
  get isOverdue(): boolean {
    return this.#waited > 0;
  }

  get #waited(): number {
    return this.isQuiet ? (this.#unanswered ?? 0) : this.#silent;
  }

  /** `isAnswer`: only a sign of life, which is never answered. */
  sent(isAnswer: boolean): void {
    this.#hasSent = true;
    this.#owesAnswer = false;
    if (!isAnswer) this.#unanswered ??= -1;
  }

  heard(isAnswer: boolean): void {
    this.heardAt = Date.now();
    this.#silent = -1;
    this.#unanswered = undefined;
    this.#owesAnswer ||= !isAnswer;
  }

  /** Called once in each interval; returns what is due. A paused channel reads no probes, so it answers unasked. */
  beat(isPaused: boolean): "alive" | "probe" | "dead" | undefined {
    if (isPaused) this.heard(false);
    const isDue = this.isQuiet ? this.#owesAnswer : !this.#hasSent;
    this.#hasSent = false;
    this.#silent++;
    if (this.#unanswered !== undefined) this.#unanswered++;
    if (this.#waited >= SILENT_INTERVALS_MAX) return "dead";
    if (isDue) return "alive";
    if (this.#silent < IDLE_INTERVALS_MAX || this.#unanswered !== undefined) return undefined;
    this.#unanswered = 0;
    return "probe";
  }
}
