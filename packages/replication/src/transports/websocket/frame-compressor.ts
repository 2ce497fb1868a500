// Compresses the frames that a node sends to its clients. For Node.js only.
import { looksRandom } from "@coppice/storage/basics";
import { deflateRawSync } from "node:zlib";
import { dictionaryAfter } from "./wire.ts";

/** Smaller frames, such as keystrokes, gain little and would be delayed. */
const FRAME_BYTES_MIN = 1024;
/** The same for frames that begin with presence or a broadcast. A crowd gets many, and those of its senders all differ. */
const GATHERED_BYTES_MIN = 8 * 1024;
/** These two kinds of messages, as the second byte of a frame names them. */
const GATHERED_KINDS = new Set<number | undefined>([13, 18]);
/** Level 6 saves another 3 percent of the bytes, for half as much CPU time again. */
const LEVEL = 3;
/** A frame is sent compressed only if that saves at least this part of it. */
const SAVING_MIN = 1 / 8;
/** Bytes compressed in one turn of the event loop, which takes up to about 100 ms. Further frames are sent as they are. */
const TURN_BYTES_MAX = 4 * 1024 * 1024;

/** Returns the compressed frame, or undefined to send the frame as it is. */
export type Compress = (frame: Uint8Array) => Uint8Array | undefined;

interface Compressed {
  readonly frame: Uint8Array;
  readonly dictionary: Uint8Array | undefined;
  readonly bytes: Uint8Array | undefined;
}

/** Compresses each frame in one call, so that a link holds no memory of zlib. */
export class FrameCompressor {
  #turnBytes = 0;
  /** A write goes to all clients of its group in one turn, and is compressed once. */
  #last: Compressed | undefined;

  /** The function must see every frame of its link. */
  forLink(): Compress {
    let next: Uint8Array | undefined;
    return (frame) => {
      const dictionary = next;
      next = dictionaryAfter(frame);
      if (frame.length < (GATHERED_KINDS.has(frame[1]) ? GATHERED_BYTES_MIN : FRAME_BYTES_MIN)) return undefined;
      if (isSame(frame, this.#last?.frame) && isSame(dictionary, this.#last?.dictionary)) return this.#last?.bytes;
      if (this.#turnBytes >= TURN_BYTES_MAX || looksRandom(frame)) return undefined;
      return this.#compress(frame, dictionary);
    };
  }

  #compress(frame: Uint8Array, dictionary: Uint8Array | undefined): Uint8Array | undefined {
    if (this.#turnBytes === 0) setImmediate(this.#endTurn);
    this.#turnBytes += frame.length;
    const deflated = deflateRawSync(frame, { level: LEVEL, ...(dictionary && { dictionary }) });
    const bytes = deflated.length <= (1 - SAVING_MIN) * frame.length ? deflated : undefined;
    this.#last = { frame, dictionary, bytes };
    return bytes;
  }

  readonly #endTurn = (): void => {
    this.#turnBytes = 0;
    this.#last = undefined;
  };
}

function isSame(a: Uint8Array | undefined, b: Uint8Array | undefined): boolean {
  return a === undefined || b === undefined ? a === b : Buffer.compare(a, b) === 0;
}
