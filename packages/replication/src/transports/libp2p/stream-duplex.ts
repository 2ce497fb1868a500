// A libp2p stream as a Node.js stream, for TLS where there is no TCP socket.
import type { MessageStream } from "@libp2p/interface";
import { Duplex } from "node:stream";
import { callbackify } from "node:util";

/**
 * Keeps reading while a write waits. The adapter of `@libp2p/tls` does not, so two sides that both send more than a relay holds
 * would wait for each other.
 */
export function duplexOf(stream: MessageStream): Duplex {
  let isPaused = false;
  let written: (() => void) | undefined;
  const duplex = new Duplex({
    read() {
      if (!isPaused) return;
      isPaused = false;
      attempt(() => stream.resume());
    },
    writev(chunks, done) {
      attempt(() => {
        const bytes = chunks.map(({ chunk }) => chunk as Buffer);
        if (stream.send(bytes.length === 1 && bytes[0] !== undefined ? bytes[0] : Buffer.concat(bytes))) done();
        else written = done;
      });
    },
    final: (done) => callbackify(() => stream.close())(done),
  });
  /** libp2p throws when the stream has closed meanwhile. */
  function attempt(action: () => void): void {
    try {
      action();
    } catch (error) {
      duplex.destroy(error as Error);
    }
  }
  stream.addEventListener("message", ({ data }) => {
    if (duplex.push(data.subarray()) || isPaused) return;
    isPaused = true;
    attempt(() => stream.pause());
  });
  stream.addEventListener("drain", () => {
    const done = written;
    written = undefined;
    // The stream sends its own buffer in an earlier microtask.
    if (done !== undefined) queueMicrotask(done);
  });
  stream.addEventListener("close", ({ error }) => duplex.destroy(error));
  return duplex;
}
