// The response to a batch: one line of JSON for each result, sent in the turn of the event loop in which it is known.
import { ReplicationError } from "@coppice/replication";
import { abortable } from "@coppice/storage/basics";
import type { FastifyReply } from "fastify";
import { oncePerTurn } from "../server/once-per-turn.ts";
import { StallTimer } from "../server/stall-timer.ts";

export const LINES_TYPE = "application/x-ndjson";
/** Above this, no further result is built. Otherwise a short request could ask for a thousand copies of a large value at once. */
const HELD_BYTES_MAX = 8 << 20;

/** What a result waits for. The stages count separately, so that writes that wait for a peer hold up no read and no other group. */
export type Stage = `unacknowledged in ${string}` | "unsent";

export class ResultLines {
  readonly #reply: FastifyReply;
  readonly #stalled: StallTimer;
  readonly #flushSoon = oncePerTurn(() => this.#flush());
  /** The callbacks of the lines that have not left yet. */
  readonly #unsent = new Set<() => void>();
  #queued: (() => void)[] = [];
  #lines: string[] = [];
  #missing: number;
  readonly #heldBytes = new Map<Stage, number>();
  #waiting: (() => void)[] = [];

  /** Takes the response over, and ends it after `count` lines. A reader that takes nothing for `stalledMs` is disconnected. */
  constructor(reply: FastifyReply, count: number, stalledMs: number) {
    const { socket } = reply.request.raw;
    this.#reply = reply.hijack();
    this.#missing = count;
    this.#stalled = new StallTimer(socket, stalledMs, () => socket.destroy());
    // A pipelined response is not told when its connection ends.
    const closed = (): void => this.#release(this.#unsent);
    socket.once("close", closed);
    reply.raw.once("finish", () => socket.off("close", closed));
    if (count === 0) this.#flush();
  }

  /** Counts the memory of a result from when it is built. A negative number gives it back. */
  hold(stage: Stage, bytes: number): void {
    this.#heldBytes.set(stage, this.#held(stage) + bytes);
  }

  #held(stage: Stage): number {
    return this.#heldBytes.get(stage) ?? 0;
  }

  /** See `Exchange.whenRoom`. Fails with `CLOSED` if the caller has left. */
  whenRoom<Result>(stage: Stage, build: () => Result, signal?: AbortSignal): Result | Promise<Awaited<Result>> {
    if (this.isClosed) throw new ReplicationError("CLOSED", "the caller disconnected");
    if (Math.max(this.#held("unsent"), this.#held(stage)) <= HELD_BYTES_MAX) return build();
    const released = new Promise<void>((resolve) => this.#waiting.push(resolve));
    return abortable(released, signal).then(() => this.whenRoom(stage, build, signal)) as Promise<Awaited<Result>>;
  }

  /** Calls `sent` when the line has left, or never will. */
  add(line: string, sent: () => void): void {
    this.#lines.push(`${line}\n`);
    this.#missing--;
    this.#unsent.add(sent);
    this.#queued.push(sent);
    this.#flushSoon();
  }

  get isClosed(): boolean {
    return this.#reply.request.raw.socket.destroyed;
  }

  #flush(): void {
    const { raw } = this.#reply;
    // On a slow line, a large value would delay the small ones behind it.
    const [text, queued] = [this.#lines.sort((a, b) => a.length - b.length).join(""), this.#queued];
    this.#lines = [];
    this.#queued = [];
    if (this.isClosed) return this.#release(queued);
    if (!raw.headersSent) {
      const headers = this.#reply.getHeaders() as Record<string, string>;
      raw.writeHead(200, { ...headers, "content-type": LINES_TYPE, "x-accel-buffering": "no" });
    }
    this.#stalled.start();
    if (this.#missing === 0) raw.end(text, () => this.#release(queued));
    else raw.write(text, () => this.#release(queued));
  }

  #release(lines: Iterable<() => void>): void {
    for (const sent of lines) if (this.#unsent.delete(sent)) sent();
    this.#stalled.stop();
    if (this.#unsent.size > 0) this.#stalled.start();
    for (const wake of this.#waiting.splice(0)) wake();
  }
}
