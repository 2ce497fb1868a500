// Frames small messages once for all sockets that get them. `ws` frames for each, and hands over header and body apart.

/** Of all messages of one write. Larger ones are not worth a copy. */
const BYTES_MAX = 16 * 1024;
/** RFC 6455, 5.2: a final binary frame; and the length that announces one of 16 bits. */
const BINARY = 0x82;
const LONG = 126;
const OPEN = 1;

/** The server's end of a WebSocket. The private fields are those of `ws`; Bun replaces that module, and lacks them. */
export interface AcceptedSocket {
  readonly readyState: number;
  readonly bufferedAmount: number;
  readonly _socket?: { write(bytes: Uint8Array): unknown };
  readonly _sender?: unknown;
}

let last: { readonly messages: readonly Uint8Array[]; readonly bytes: Uint8Array } | undefined;

/**
 * Sends binary messages, which must not change afterwards, uncompressed and in one write. Returns false, and sends nothing,
 * if they are large or could overtake something: then use `send` of the socket.
 */
export function writeFramed(socket: AcceptedSocket, messages: readonly Uint8Array[]): boolean {
  const { _socket: stream, _sender: sender } = socket;
  if (!stream || !sender || socket.readyState !== OPEN || socket.bufferedAmount > 0) return false;
  const known = last?.messages;
  if (
    last === undefined ||
    known?.length !== messages.length ||
    messages.some((message, at) => message !== known[at])
  ) {
    const length = messages.reduce((sum, message) => sum + message.length + (message.length < LONG ? 2 : 4), 0);
    if (length > BYTES_MAX) return false;
    last = { messages, bytes: framed(messages, length) };
  }
  stream.write(last.bytes);
  return true;
}

function framed(messages: readonly Uint8Array[], length: number): Uint8Array {
  const bytes = Buffer.allocUnsafe(length);
  let at = 0;
  for (const message of messages) {
    bytes[at++] = BINARY;
    bytes[at++] = Math.min(message.length, LONG);
    if (message.length >= LONG) at = bytes.writeUInt16BE(message.length, at);
    bytes.set(message, at);
    at += message.length;
  }
  return bytes;
}
