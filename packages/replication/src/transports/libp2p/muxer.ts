// The yamux multiplexer, made safe against a connection that closes at any moment.
import type { StreamMuxerFactory } from "@libp2p/interface";
import { type YamuxMuxerInit, yamux } from "@libp2p/yamux";

/** What a multiplexer of `@libp2p/yamux` has beyond its interface; muxer.test.ts depends on it. */
interface YamuxMuxer {
  sendFrame: (header: unknown, data?: unknown) => boolean;
}

/**
 * Drops control frames (window updates, pings, resets) once the connection cannot carry them. Yamux throws instead, also where
 * no caller can catch it: it announces a new stream in a microtask, so closing a connection right after `newStream` would end
 * the process. Sending data still throws, to the caller of `send`.
 */
export function muxer(init: YamuxMuxerInit): () => StreamMuxerFactory {
  return () => {
    const factory = yamux(init)();
    const create = factory.createStreamMuxer.bind(factory);
    factory.createStreamMuxer = (carrier) => {
      const created = create(carrier);
      const internals = created as unknown as YamuxMuxer;
      const sendFrame = internals.sendFrame.bind(internals);
      internals.sendFrame = (header, data) => {
        try {
          return sendFrame(header, data);
        } catch (error) {
          if (data !== undefined) throw error;
          return false;
        }
      };
      return created;
    };
    return factory;
  };
}
