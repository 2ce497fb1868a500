// Reading and writing the single messages of short-lived streams.
import { onAbort } from "@coppice/storage/basics";
import type { Stream } from "@libp2p/interface";
import { concat } from "uint8arrays/concat";
import { abortQuietly } from "./abort-quietly.ts";

const LENGTH_BYTES = 4;
const MESSAGE_BYTES_MAX = 256 * 1024;

/** Prefixes a message with its length, a big-endian uint32. */
export function withLength(bytes: Uint8Array): Uint8Array {
  const length = new Uint8Array(LENGTH_BYTES);
  new DataView(length.buffer).setUint32(0, bytes.length);
  return concat([length, bytes]);
}

/** Collects what a stream brings, and resets a stream that brings too much. */
export class StreamReader {
  #chunks: Uint8Array[] = [];
  #length = 0;
  #isEnded = false;
  #wake: (() => void) | undefined;

  /** Must be created as soon as the stream opens, or bytes are missed. */
  constructor(stream: Stream, bytesMax: number = LENGTH_BYTES + MESSAGE_BYTES_MAX) {
    stream.addEventListener("message", ({ data }) => {
      if (this.#length + data.length > bytesMax) return abortQuietly(stream, new Error("too many bytes"));
      this.#chunks.push(data.subarray());
      this.#length += data.length;
      this.#wake?.();
    });
    for (const end of ["remoteCloseWrite", "close"] as const) {
      stream.addEventListener(end, () => {
        this.#isEnded = true;
        this.#wake?.();
      });
    }
  }

  async read(count: number, signal: AbortSignal): Promise<Uint8Array> {
    if (count > MESSAGE_BYTES_MAX) throw new Error("too many bytes");
    while (this.#length < count) {
      if (this.#isEnded) throw new Error("the stream ended early");
      signal.throwIfAborted();
      const stopListening = onAbort(signal, () => this.#wake?.());
      await new Promise<void>((resolve) => (this.#wake = resolve));
      stopListening();
    }
    const bytes = concat(this.#chunks);
    this.#chunks = [bytes.subarray(count)];
    this.#length -= count;
    return bytes.subarray(0, count);
  }

  /** Reads the result of {@link withLength}. */
  async message(signal: AbortSignal): Promise<Uint8Array> {
    const length = await this.read(LENGTH_BYTES, signal);
    return this.read(new DataView(length.buffer, length.byteOffset).getUint32(0), signal);
  }
}
