// Tells a dial over a slow line from one that nobody answers.

/** Gets libp2p's progress events of one dial. */
export type OnDialEvent = (event: { readonly type: string }) => void;

/** The time for a step on a fast line. It equals the time for which a starting node waits anyway. */
const STEP_MS_MIN = 2000;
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
    if (/^upgrader:|^circuit-relay:(?!open-connection)/.test(type)) this.step();
  };

  step(): void {
    const now = performance.now();
    this.#stepMsMax = Math.max(this.#stepMsMax, STEP_MS_MIN, STEP_GROWTH * (now - this.#steppedAt));
    this.#steppedAt = now;
  }
}
