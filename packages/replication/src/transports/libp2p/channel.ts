import type { Connection, Stream, StreamMessageEvent } from "@libp2p/interface";
import { Writer } from "@coppice/crdt";
import { abortable } from "@coppice/storage/basics";
import { soon } from "#platform";
import { Credits } from "../credits.ts";
import { FRAME_BYTES_MAX } from "../../transport.ts";
import { abortQuietly } from "./abort-quietly.ts";
import { onBulkBytes } from "./carrier.ts";
import { KeepAlive } from "./keep-alive.ts";
import { BATCH_BYTES, OutgoingFrames } from "./outgoing-frames.ts";
import {
  CREDIT_BYTES,
  decodeCredit,
  encodeCredit,
  FrameReader,
  FrameType,
  HEADER_BYTES,
  isLinkProtocol,
  WireError,
  type Frame,
} from "./wire.ts";

/** A frame of this size is mostly followed by others, with which it can share a piece. */
const BULK_BYTES = 32 * 1024;
/** Above this many bytes waiting here `send` answers false; `drained` comes at the lower mark. */
const QUEUE_BYTES_HIGH = 1024 * 1024;
const QUEUE_BYTES_LOW = 256 * 1024;
/** How long frames are delivered in one turn of the event loop, before other tasks run. */
const TURN_MS_MAX = 10;
/** How long a graceful end may take before the connection is torn down. */
const CLOSE_MS_MAX = 250;

/** What a channel tells its owner; nothing comes after `ended`. */
export interface ChannelEvents {
  data(body: Uint8Array): void;
  /** All frames that arrived together have been delivered. */
  delivered(): void;
  /** Any frame that is not data. */
  control(type: FrameType, body: Uint8Array): void;
  /** A part of a data frame has arrived. */
  arriving?(): void;
  /** See `TransportEvents.credited`. */
  credited?(pendingBytes: number): void;
  drained(): void;
  /** The stream has ended, or the other side broke the format, which `problem` says. */
  ended(problem: Error | undefined): void;
}

const NOTHING = new Uint8Array(0);

/**
 * Frames on one libp2p stream: batched on the way out, cut on the way in, with back-pressure both ways. What
 * waits leaves as one piece, because libp2p pays per piece and not per byte.
 */
export class Channel {
  readonly keepAlive: KeepAlive = new KeepAlive();
  readonly #stream: Stream;
  readonly #connection: Connection;
  readonly #events: ChannelEvents;
  readonly #reader = new FrameReader();
  readonly #outgoing = new OutgoingFrames();
  /** The parts of the next data frame that have arrived. */
  #parts: Writer | undefined;
  #credits: Credits | undefined;
  #flushScheduled = false;
  /** libp2p takes no more until its `drain` event. */
  #blocked = false;
  #senderWaits = false;
  #paused = false;
  #streamPaused = false;
  #delivering = false;
  /** When the delivery of frames began in this turn; undefined before the first. */
  #turnStartedAt: number | undefined;
  /** The time for this turn is used up: the rest waits for the next one. */
  #isTurnOver = false;
  #ended = false;
  #otherSideEnded: (() => void) | undefined;

  constructor(stream: Stream, connection: Connection, events: ChannelEvents) {
    this.#stream = stream;
    this.#connection = connection;
    this.#events = events;
    onBulkBytes(connection, stream, () => this.keepAlive.heard(false));
    stream.addEventListener("message", (event) => this.#onMessage(event));
    stream.addEventListener("drain", () => this.#onDrain());
    stream.addEventListener("idle", () => this.#onDrain());
    stream.addEventListener("remoteCloseWrite", () => this.#onOtherSideEnded());
    stream.addEventListener("close", () => this.#onOtherSideEnded());
  }

  /** Both sides send credits. Call before any data. */
  useCredits(): void {
    this.#outgoing.useWindow();
    this.#credits = new Credits(CREDIT_BYTES, (bytes) => this.#sendCredit(bytes));
  }

  /** Takes what the node has held back for the window, because the channel is about to be closed. */
  openWindow(): void {
    this.#outgoing.window?.open();
    this.#goOn();
    this.#events.delivered();
  }

  /** False when the window is full, or the queue is above its mark; `drained` follows. */
  send(type: FrameType, body: Uint8Array = NOTHING): boolean {
    if (this.#ended) return true;
    const outgoing = this.#outgoing;
    outgoing.add({ type, body });
    // The user's frame holds a whole tick already; waiting for more would only delay it.
    // MEMBERS is queued before a link is reported, and a failed write must not end the link at that point.
    if (type === FrameType.data && (body.length < BULK_BYTES || outgoing.bytes >= BATCH_BYTES)) this.#flush();
    else this.#scheduleFlush();
    if (outgoing.bytes > QUEUE_BYTES_HIGH || this.#awaitsCredit) this.#senderWaits = true;
    return !this.#senderWaits;
  }

  /** A paused channel reads no credits, so only libp2p's window limits it. */
  get #awaitsCredit(): boolean {
    return this.#outgoing.fillsWindow && !this.#paused;
  }

  /** Holds data back; libp2p's window then fills, and the other side's `send` answers false. */
  pause(): void {
    this.#paused = true;
    // Not at once: a receiver that pauses and resumes within a frame's handling should not cost a message each.
    queueMicrotask(() => {
      if (!this.#paused) return;
      this.#holdStream();
      this.#goOn();
    });
  }

  resume(): void {
    if (!this.#paused) return;
    this.#paused = false;
    soon(() => {
      if (this.#ended || this.#paused) return;
      this.#deliver();
      this.#resumeStream();
    });
  }

  /**
   * Called at a fixed interval: sends a keep-alive, and ends the channel when nothing has arrived for several
   * intervals.
   */
  beat(): void {
    const due = this.keepAlive.beat(this.#paused);
    if (due === "dead") this.abort(new Error("the peer timed out"));
    else if (due !== undefined) this.send(FrameType[due]);
  }

  /**
   * Sends what is queued, waits a moment for the other side to end the stream, then ends the connection. Without
   * the wait the last frames would be lost: closing an encrypted connection drops what is still on its way out.
   * Tells the owner nothing.
   */
  async close(): Promise<void> {
    if (this.#ended) return;
    this.#flush(true);
    this.#ended = true;
    const signal = AbortSignal.timeout(CLOSE_MS_MAX);
    const over = new Promise<void>((resolve) => {
      this.#otherSideEnded = resolve;
      signal.addEventListener("abort", () => resolve());
      if (this.#stream.remoteWriteStatus === "closed") resolve();
    });
    try {
      // Nothing is read any more, and unread data would delay the end of the stream.
      await this.#stream.closeRead({ signal });
      await this.#sendRest(signal);
      await this.#stream.close({ signal });
      await over;
    } catch {
      // Timed out or closed already: the connection is ended in both cases.
    }
    this.#tearDown(new Error("closed"));
  }

  /** Sends what was still queued at the close, because libp2p took no more at that moment. */
  async #sendRest(signal: AbortSignal): Promise<void> {
    const stream = this.#stream;
    for (let batch = this.#outgoing.take(true); batch !== undefined; batch = this.#outgoing.take(true)) {
      if (stream.writeBufferLength > 0)
        await abortable(new Promise((resolve) => stream.addEventListener("idle", resolve, { once: true })), signal);
      stream.send(batch);
    }
  }

  /** Ends the channel at once; the owner hears of it with `problem`. */
  abort(problem: Error): void {
    if (this.#ended) return;
    this.#end(problem);
    this.#tearDown(problem);
  }

  /** Ends the channel at once; tells the owner nothing. */
  drop(): void {
    this.#ended = true;
    this.#tearDown(new Error("dropped"));
  }

  #tearDown(problem: Error): void {
    abortQuietly(this.#stream, problem);
    if (this.#isAlone()) abortQuietly(this.#connection, problem);
  }

  /** Whether the connection carries no other stream of ours: two dials to one peer may share it. */
  #isAlone(): boolean {
    return !this.#connection.streams.some(
      (other) => other !== this.#stream && isLinkProtocol(other.protocol) && other.status === "open",
    );
  }

  #onOtherSideEnded(): void {
    this.#otherSideEnded?.();
    while (this.#isTurnOver && !this.#paused && !this.#ended) this.#nextTurn();
    this.#end(undefined);
  }

  #end(problem: Error | undefined): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#outgoing.clear();
    this.#events.ended(problem);
    if (problem === undefined) this.#tearDown(new Error("the other side has ended the stream"));
  }

  #onMessage({ data }: StreamMessageEvent): void {
    // A part of a frame needs an answer, too: on a slow line, a frame takes many intervals.
    this.keepAlive.heard(isAnswer(data));
    if (data instanceof Uint8Array) this.#reader.push(data);
    else for (const chunk of data) this.#reader.push(chunk);
    this.#deliver();
  }

  #deliver(): void {
    if (this.#delivering) return;
    this.#delivering = true;
    let hasData = false;
    try {
      while (!this.#paused && !this.#ended && !this.#isTurnOver) {
        const frame = this.#reader.next();
        if (frame === undefined) break;
        this.#beginTurn();
        hasData ||= frame.type === FrameType.data;
        this.#take(frame);
        this.#checkTurn();
      }
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      this.abort(error);
    } finally {
      this.#delivering = false;
    }
    this.#credits?.review();
    if (hasData) this.#events.delivered();
  }

  #take({ type, body }: Frame): void {
    const { window } = this.#outgoing;
    if (type === FrameType.data) return this.#events.data(this.#join(body, true));
    if (type !== FrameType.part && type !== FrameType.credit) return this.#events.control(type, body);
    if (window === undefined) throw new WireError(`a frame of type ${type} that was not agreed on`);
    if (type === FrameType.part) {
      this.#join(body, false);
      return this.#events.arriving?.();
    }
    window.credit(decodeCredit(body, window.inFlight));
    this.#events.credited?.(window.inFlight + this.#outgoing.bytes);
    this.#scheduleFlush();
  }

  /** Returns all bytes of the frame that have arrived. */
  #join(body: Uint8Array, isLast: boolean): Uint8Array {
    this.#credits?.add(body.length);
    if (isLast && this.#parts === undefined) return body;
    const parts = this.#parts ?? new Writer(BULK_BYTES);
    if (parts.length + body.length > FRAME_BYTES_MAX) throw new WireError("the parts of a frame are over its limit");
    parts.raw(body);
    this.#parts = isLast ? undefined : parts;
    return parts.peek();
  }

  /** While libp2p takes nothing, the credits add up. A peer that reads nothing would otherwise fill the queue. */
  #sendCredit(bytes: number): boolean {
    if (!this.#blocked) this.send(FrameType.credit, encodeCredit(bytes));
    return !this.#blocked;
  }

  #beginTurn(): void {
    if (this.#turnStartedAt !== undefined) return;
    this.#turnStartedAt = performance.now();
    soon(() => this.#nextTurn());
  }

  #checkTurn(): void {
    if (performance.now() - (this.#turnStartedAt ?? 0) < TURN_MS_MAX) return;
    this.#isTurnOver = true;
    // yamux ignores a pause from within `resume`, which may have delivered this frame, and keeps granting windows.
    queueMicrotask(() => {
      if (this.#isTurnOver) this.#holdStream();
    });
  }

  #nextTurn(): void {
    this.#turnStartedAt = undefined;
    if (!this.#isTurnOver) return;
    this.#isTurnOver = false;
    this.#deliver();
    this.#resumeStream();
  }

  #holdStream(): void {
    if (this.#streamPaused || this.#stream.readStatus !== "readable") return;
    this.#streamPaused = true;
    this.#stream.pause();
  }

  #resumeStream(): void {
    if (!this.#streamPaused || this.#paused || this.#isTurnOver || this.#ended) return;
    this.#streamPaused = false;
    if (this.#stream.readStatus !== "paused") return;
    try {
      this.#stream.resume();
    } catch {
      // Resuming delivers the held frames at once, and handling them may have ended the channel.
    }
  }

  #scheduleFlush(): void {
    if (this.#flushScheduled || this.#blocked) return;
    this.#flushScheduled = true;
    queueMicrotask(() => {
      this.#flushScheduled = false;
      this.#goOn();
    });
  }

  #flush(ignoresWindow: boolean = this.#paused): void {
    while (!this.#blocked && !this.#ended) {
      const batch = this.#outgoing.take(ignoresWindow);
      if (batch === undefined) return;
      this.keepAlive.sent(isAnswer(batch));
      try {
        if (!this.#stream.send(batch)) this.#blocked = true;
      } catch (error) {
        this.abort(error instanceof Error ? error : new Error("sending failed", { cause: error }));
      }
    }
  }

  #onDrain(): void {
    // Not at once: both events come while libp2p is sending, and what it is given then it accepts beyond its own limit,
    // and resets the stream.
    if (this.#blocked) queueMicrotask(() => this.#goOn());
  }

  #goOn(): void {
    // `drain` may come while libp2p still holds most of what it was given; more on top would break its limit, too.
    if (this.#blocked && this.#stream.writeBufferLength > 0) return;
    this.#blocked = false;
    this.#credits?.review();
    this.#flush();
    if (!this.#senderWaits || this.#ended || this.#outgoing.bytes > QUEUE_BYTES_LOW || this.#awaitsCredit) return;
    this.#senderWaits = false;
    this.#events.drained();
  }
}

/** Whether a piece is only a sign of life. */
function isAnswer(piece: StreamMessageEvent["data"]): boolean {
  return piece.byteLength === HEADER_BYTES && piece.subarray()[0] === FrameType.alive;
}
