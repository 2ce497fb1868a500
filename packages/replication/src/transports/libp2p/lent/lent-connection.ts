// A view of a connection that belongs to the program.
import type { Connection, Stream } from "@libp2p/interface";
import { abortQuietly } from "../abort-quietly.ts";

/** As on a node that Coppice creates. yamux's default is 16 MiB, four times the read buffer of its streams. */
const WINDOW_BYTES_MAX = 1024 * 1024;
/** WebRTC streams have no back-pressure, so a paused link must buffer what keeps arriving. */
const READ_BUFFER_BYTES_MAX = 32 * 1024 * 1024;

/**
 * The transport aborts a connection whenever it is done with a peer. In this view, `abort` ends only the streams that were
 * opened through it, and `incoming`; the program's streams and the connection stay open.
 */
export function lentConnection(connection: Connection, incoming?: Stream): Connection {
  const streams: Stream[] = [];
  const adopt = (stream: Stream): Stream => {
    stream.maxReadBufferLength = READ_BUFFER_BYTES_MAX;
    if ("maxStreamWindowSize" in stream) stream.maxStreamWindowSize = WINDOW_BYTES_MAX;
    streams.push(stream);
    return stream;
  };
  if (incoming !== undefined) adopt(incoming);
  const { remotePeer, remoteAddr, direction } = connection;
  const view: Pick<Connection, "remotePeer" | "remoteAddr" | "direction" | "streams" | "newStream" | "abort"> = {
    remotePeer,
    remoteAddr,
    direction,
    streams,
    newStream: async (protocols, options) => adopt(await connection.newStream(protocols, options)),
    abort(reason) {
      for (const stream of streams) abortQuietly(stream, reason);
    },
  };
  // Not a proxy: a member that is left out here, such as `close`, must not reach the program's connection.
  return { ...view, ...(connection.limits && { limits: connection.limits }) } as Connection;
}
