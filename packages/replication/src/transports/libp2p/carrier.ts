// Shows the progress of a connection below its streams.
import type { Connection, MessageStream, Stream, StreamMessageEvent } from "@libp2p/interface";

/** Fewer bytes may be a ping of the multiplexer, which says nothing about a stream. */
const BULK_BYTES_MIN = 1024;

/**
 * Calls back when a connection receives a part of something large, until the stream is closed. yamux reports only whole
 * frames, and a frame may have 256 KiB. Nothing is reported for a program's own connection.
 */
export function onBulkBytes(connection: Connection, stream: Stream, then: () => void): void {
  const carrier = (connection as { readonly muxer?: { readonly maConn?: MessageStream } }).muxer?.maConn;
  const listener = ({ data }: StreamMessageEvent): void => {
    if (data.byteLength >= BULK_BYTES_MIN) then();
  };
  carrier?.addEventListener("message", listener);
  stream.addEventListener("close", () => carrier?.removeEventListener("message", listener));
}
