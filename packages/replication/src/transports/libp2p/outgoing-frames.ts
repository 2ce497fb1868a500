// The frames that wait for a channel's stream, and the pieces in which they leave.
import { SendWindow } from "../send-window.ts";
import { CREDIT_BYTES, encodeFrames, type Frame, FrameType, HEADER_BYTES } from "./wire.ts";

/** Bytes that go to libp2p in one piece; larger pieces carry no more and delay the first frame. */
export const BATCH_BYTES: number = 128 * 1024;
/** libp2p ends a program's connection if its ping takes five seconds. These bytes take two at 32 kbit/s. */
const WINDOW_BYTES_MIN = 4 * CREDIT_BYTES;
const WINDOW_BYTES_MAX = 2 * 1024 * 1024;
/** The receiver sees only whole pieces, so a window holds several. */
const PIECES_MIN = 4;
/** The last piece may exceed the window by this part of it. */
const EXCESS_PART = 2 / PIECES_MIN;

/** These frames are about the line, and pass those that wait for the window. */
const SIGNALS: ReadonlySet<FrameType> = new Set([FrameType.probe, FrameType.alive, FrameType.credit]);

export class OutgoingFrames {
  /** Only with a peer that sends credits. */
  window: SendWindow | undefined;
  /** Of the waiting frames, without the signals. */
  bytes = 0;
  #signals: Frame[] = [];
  readonly #frames: Frame[] = [];

  useWindow(): void {
    this.window = new SendWindow(WINDOW_BYTES_MIN, WINDOW_BYTES_MAX);
  }

  /** Whether the waiting frames are enough to fill the window. */
  get fillsWindow(): boolean {
    return this.window !== undefined && this.window.inFlight + this.bytes >= this.window.bytes;
  }

  add(frame: Frame): void {
    if (!SIGNALS.has(frame.type)) {
      this.#frames.push(frame);
      this.bytes += HEADER_BYTES + frame.body.length;
      return;
    }
    // One answer serves many probes, or a peer that sends probes and reads nothing would fill the queue.
    if (frame.body.length > 0 || !this.#signals.some(({ type }) => type === frame.type)) this.#signals.push(frame);
  }

  /** The next bytes for the stream; undefined if nothing may leave. */
  take(ignoresWindow: boolean): Uint8Array | undefined {
    const window = ignoresWindow ? undefined : this.window;
    const batch = this.#signals;
    let room = Math.min(BATCH_BYTES, Math.ceil((window?.bytes ?? Infinity) / PIECES_MIN));
    let whole = 0;
    for (let frame of this.#frames) {
      const isData = frame.type === FrameType.data;
      if (room <= 0 || (isData && window !== undefined && this.#mustWait(window))) break;
      // A frame that is not much larger than a piece is not worth the receiver's copy.
      const isTooLarge = window !== undefined && frame.body.length > EXCESS_PART * window.bytes;
      if (isData && isTooLarge) {
        this.#frames[whole] = { type: FrameType.data, body: frame.body.subarray(room) };
        frame = { type: FrameType.part, body: frame.body.subarray(0, room) };
        this.bytes += HEADER_BYTES;
      } else whole++;
      batch.push(frame);
      room -= HEADER_BYTES + frame.body.length;
      this.bytes -= HEADER_BYTES + frame.body.length;
      if (isData) this.window?.sent(frame.body.length);
    }
    if (batch.length === 0) return undefined;
    this.#signals = [];
    this.#frames.splice(0, whole);
    const bytes = batch.reduce((sum, { body }) => sum + HEADER_BYTES + body.length, 0);
    return encodeFrames(batch, bytes);
  }

  /** A short rest is not worth the round trip of a credit. */
  #mustWait({ isFull, inFlight, bytes }: SendWindow): boolean {
    return isFull && inFlight + this.bytes > (1 + EXCESS_PART) * bytes;
  }

  clear(): void {
    this.#frames.length = this.bytes = 0;
  }
}
