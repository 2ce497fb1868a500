// The WebSocket of Node.js: that of `ws`, which has the options that the built-in one lacks. Same names as `socket-browser.ts`.
import { inflateRawSync } from "node:zlib";
import { WebSocket } from "ws";
import { FRAME_BYTES_MAX } from "../../transport.ts";
import type { DialledSocket, MessageListener } from "./dialled-socket.ts";
import { COMPRESSED, dictionaryAfter } from "./wire.ts";

/** For both ends. Without `closeTimeout`, a peer that is gone would keep a closed node's process alive for 30 s. */
export const SOCKET_OPTIONS: { maxPayload: number; perMessageDeflate: false; closeTimeout: number } = {
  maxPayload: FRAME_BYTES_MAX,
  perMessageDeflate: false,
  closeTimeout: 1000,
};

/** The listener gets frames decompressed. A frame that is damaged or too large ends the socket. */
export function openSocket(url: string, protocols: string[], listener: MessageListener): DialledSocket {
  const socket = new WebSocket(url, protocols, SOCKET_OPTIONS);
  // `ws` reports only the status. This listener runs before that of the caller.
  socket.on("error", (error) => {
    if (error.message.endsWith("response: 421"))
      error.message += " (the server does not accept this host; allow it with --allow-host)";
  });
  let [isCompressed, hasFailed] = [false, false];
  let dictionary: Uint8Array | undefined;
  return onMessage(socket, (message) => {
    const plain = isCompressed ? inflate(message, dictionary) : message;
    if (typeof plain === "object") dictionary = dictionaryAfter(plain);
    isCompressed = plain === COMPRESSED;
    hasFailed ||= plain === undefined;
    if (plain === undefined || hasFailed) socket.terminate();
    else if (!isCompressed) listener(plain);
  });
}

function inflate(message: Uint8Array | string, dictionary: Uint8Array | undefined): Uint8Array | undefined {
  try {
    const options = { maxOutputLength: FRAME_BYTES_MAX, ...(dictionary && { dictionary }) };
    const { buffer, byteOffset, length } = inflateRawSync(message, options);
    return new Uint8Array(buffer, byteOffset, length);
  } catch {
    return undefined;
  }
}

/** Without the copy and the event object of the standard interface. Not as a `Buffer`, whose `slice` does not copy. */
export function onMessage(socket: WebSocket, listener: MessageListener): WebSocket {
  return socket.on("message", (data: Buffer, isBinary) =>
    listener(isBinary ? new Uint8Array(data.buffer, data.byteOffset, data.length) : data.toString()),
  );
}
