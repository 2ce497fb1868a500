/**
 * Gives Node 20 two globals that libp2p expects: `Promise.withResolvers` (Node 22) and `WebSocket` (Node 22), which
 * `@libp2p/websockets` dials with. Import this before anything of libp2p. Whatever exists already stays.
 *
 * This module is named in `sideEffects` of `package.json`: without that, bundlers leave it out.
 */
import { WebSocket } from "ws";

if (!("withResolvers" in Promise)) {
  Object.defineProperty(Promise, "withResolvers", { value: withResolvers, configurable: true, writable: true });
}
if (!("WebSocket" in globalThis)) {
  Object.defineProperty(globalThis, "WebSocket", { value: webSocketOfNode(), configurable: true, writable: true });
}

/**
 * The WebSocket of `ws`, as browsers have it: messages are told after whoever waited for `open` with a promise has got to
 * listening. `ws` itself tells those that came along with the answer at once, and they would be lost.
 */
function webSocketOfNode(): new (address: string | URL, protocols?: string[]) => WebSocket {
  return class extends WebSocket {
    constructor(address: string | URL, protocols?: string[]) {
      super(address, protocols);
      this.once("open", () => {
        this.pause();
        setImmediate(() => this.resume());
      });
    }
  };
}

interface Resolvers<T> {
  readonly promise: Promise<T>;
  readonly resolve: (value: T | PromiseLike<T>) => void;
  readonly reject: (reason?: unknown) => void;
}

function withResolvers<T>(): Resolvers<T> {
  let resolve: Resolvers<T>["resolve"] | undefined;
  let reject: Resolvers<T>["reject"] | undefined;
  const promise = new Promise<T>((resolveIt, rejectIt) => {
    resolve = resolveIt;
    reject = rejectIt;
  });
  if (resolve === undefined || reject === undefined) throw new TypeError("a promise runs its executor at once");
  return { promise, resolve, reject };
}
