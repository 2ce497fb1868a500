// Pauses all requests of a feed while its sink is limited, overloaded, gone or unreachable.
import { backoffMs, pause } from "@coppice/storage/basics";
import { type FailureKind, SinkFailure } from "./sink-failure.ts";

const PAUSES_MS: Partial<Record<FailureKind, readonly [first: number, longest: number]>> = {
  limited: [1000, 60_000],
  gone: [20_000, 900_000],
  unreachable: [100, 10_000],
  // Short, because one row may be the cause.
  overloaded: [500, 2000],
};
/** After a pause, one request goes first. The others wait this long for its answer. */
const TRIAL_MS = 1000;

export class Throttle {
  readonly #ended: AbortSignal;
  #quietUntil = 0;
  #slowedAt = -Infinity;
  /** The kind of the last pause, and how many of that kind have preceded it. Undefined once a request has got through. */
  #streak: { readonly kind: FailureKind; readonly count: number } | undefined;
  #queue: Promise<unknown> = Promise.resolve();

  constructor(ended: AbortSignal) {
    this.#ended = ended;
  }

  /** Requests begin in the order of the calls. */
  run<Answer>(request: () => Promise<Answer>): Promise<Answer> {
    const turn = this.#queue.then(() => this.#wait());
    const answer = turn.then(() => this.#observe(request));
    const settled = answer.catch(() => {});
    this.#queue = turn.then(() => this.#streak && Promise.race([settled, pause(TRIAL_MS, this.#ended)]));
    return answer;
  }

  async #wait(): Promise<void> {
    while (performance.now() < this.#quietUntil && !this.#ended.aborted)
      await pause(this.#quietUntil - performance.now(), this.#ended);
  }

  async #observe<Answer>(request: () => Promise<Answer>): Promise<Answer> {
    this.#ended.throwIfAborted();
    const startedAt = performance.now();
    try {
      return await request();
    } catch (error) {
      if (error instanceof SinkFailure) this.#slow(error, startedAt);
      throw error;
    } finally {
      if (startedAt > this.#slowedAt) this.#streak = undefined;
    }
  }

  #slow({ kind, waitMs }: SinkFailure, startedAt: number): void {
    const pauses = PAUSES_MS[kind];
    if (pauses === undefined) return;
    // Requests that were on their way together count once.
    const count = this.#streak?.kind === kind ? this.#streak.count + Number(startedAt > this.#slowedAt) : 0;
    this.#streak = { kind, count };
    this.#slowedAt = performance.now();
    this.#quietUntil = Math.max(this.#quietUntil, this.#slowedAt + (waitMs || backoffMs(count, ...pauses)));
  }
}
