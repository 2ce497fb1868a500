// The WebSocket of a page. Same names as `socket-node.ts`.
import { inflate } from "@coppice/storage";
import { concatBytes } from "../../basics/bytes.ts";
import { FRAME_BYTES_MAX } from "../../transport.ts";
import type { DialledSocket, MessageListener } from "./dialled-socket.ts";
import { COMPRESSED, dictionaryAfter } from "./wire.ts";

declare const WebSocket: new (
  url: string,
  protocols: string[],
) => DialledSocket & {
  binaryType: string;
  addEventListener(type: "message", listener: (event: { readonly data: ArrayBuffer | string }) => void): void;
};

/** A block of deflate that is not the last and holds 32 768 bytes as they are (RFC 1951, 3.2.4). */
const STORED_BLOCK_HEAD = Uint8Array.of(0, 0, 128, 255, 127);

/** The listener gets frames decompressed. A frame that is damaged or too large ends the socket. */
export function openSocket(url: string, protocols: string[], listener: MessageListener): DialledSocket {
  const socket = new WebSocket(url, protocols);
  // Decompression is asynchronous, so later messages wait here. One frame is decompressed at a time.
  const queue: (Uint8Array | string)[] = [];
  let isBusy = false;
  let dictionary: Uint8Array | undefined;
  const deliver = (): void => {
    if (isBusy) return;
    for (let [next] = queue; next !== undefined && next !== COMPRESSED; [next] = queue) {
      queue.shift();
      if (typeof next === "object") dictionary = dictionaryAfter(next);
      listener(next);
    }
    const [, frame] = queue;
    if (frame === undefined) return;
    isBusy = true;
    inflateFrame(frame as Uint8Array, dictionary).then(
      (plain) => {
        queue.splice(0, 2, plain);
        isBusy = false;
        return deliver();
      },
      () => socket.close(),
    );
  };
  socket.binaryType = "arraybuffer";
  socket.addEventListener("message", ({ data }) => {
    queue.push(typeof data === "string" ? data : new Uint8Array(data));
    deliver();
  });
  return socket;
}

/** `DecompressionStream` takes no dictionary, so the dictionary goes first as a stored block, and is cut off again. */
async function inflateFrame(frame: Uint8Array, dictionary: Uint8Array | undefined): Promise<Uint8Array> {
  const skipped = dictionary?.length ?? 0;
  const input = dictionary === undefined ? frame : concatBytes(STORED_BLOCK_HEAD, dictionary, frame);
  return (await inflate(input, skipped + FRAME_BYTES_MAX)).subarray(skipped);
}
