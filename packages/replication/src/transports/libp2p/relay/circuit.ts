// Copies bytes between two streams, with back-pressure.
import type { Stream } from "@libp2p/interface";
import { unref } from "#platform";
import { abortQuietly } from "../abort-quietly.ts";

/** How long one side may take to finish after the other has ended. */
const LINGER_MS = 5_000;

export interface CircuitEvents {
  forwarded(bytes: number): void;
  closed(): void;
}

/**
 * A circuit holds about two stream windows in each direction: one that waits to be sent, and one that the paused source was
 * still allowed to send.
 */
export class Circuit {
  readonly #streams: readonly [Stream, Stream];
  readonly #events: CircuitEvents;
  #linger: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(one: Stream, other: Stream, events: CircuitEvents) {
    this.#streams = [one, other];
    this.#events = events;
    this.#forward(one, other);
    this.#forward(other, one);
  }

  get bufferedBytes(): number {
    return this.#streams.reduce((sum, stream) => sum + stream.readBufferLength + stream.writeBufferLength, 0);
  }

  #forward(from: Stream, to: Stream): void {
    // In a microtask: yamux ignores a pause from within `resume`, and `drain` comes before the write buffer is sent.
    const regulate = (): void =>
      queueMicrotask(() =>
        this.#guarded(() => {
          const isFull = to.writeBufferLength > 0;
          if (isFull && from.readStatus === "readable") from.pause();
          else if (!isFull && from.readStatus === "paused") from.resume();
        }),
      );
    from.addEventListener("message", ({ data }) => {
      this.#events.forwarded(data.byteLength);
      this.#guarded(() => to.send(data) || regulate());
    });
    to.addEventListener("drain", regulate);
    to.addEventListener("idle", () => from.readStatus === "paused" && regulate());
    const finish = (): void => {
      if (this.#isClosed) return;
      this.#linger ??= unref(setTimeout(() => this.#close(), LINGER_MS));
      to.close().catch(() => this.#close());
    };
    from.addEventListener("end", finish);
    from.addEventListener("close", ({ error }) => {
      if (error !== undefined || to.status !== "open") this.#close();
      else this.#linger ??= unref(setTimeout(() => this.#close(), LINGER_MS));
    });
    if (from.readableEnded) finish();
  }

  /** libp2p throws when a stream has closed meanwhile; within an event listener, that would end the process. */
  #guarded(action: () => unknown): void {
    try {
      action();
    } catch {
      this.#close();
    }
  }

  #close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    clearTimeout(this.#linger);
    for (const stream of this.#streams) abortQuietly(stream, new Error("the circuit has ended"));
    this.#events.closed();
  }
}
