// Takes some requests of an HTTP server before its listeners see them.
import type { IncomingMessage } from "node:http";
import type { Server } from "node:net";

/**
 * Offers each event of a name to `take`, and hides it from the listeners if that returns true. A listener would not do:
 * `ws`, `@fastify/websocket` and every framework answer all paths. Returns a function that ends the diversion.
 */
export function divert<Rest extends unknown[]>(
  server: Server,
  name: "request" | "upgrade",
  take: (request: IncomingMessage, ...rest: Rest) => boolean,
): () => void {
  // oxlint-disable-next-line typescript/unbound-method -- it is called with the server
  const former = server.emit;
  let isActive = true;
  const emit = (event: string | symbol, ...args: unknown[]): boolean =>
    (isActive && event === name && take(...(args as [IncomingMessage, ...Rest]))) ||
    (Reflect.apply(former, server, [event, ...args]) as boolean);
  server.emit = emit;
  return () => {
    isActive = false;
    // A later wrapper still calls this one.
    if (server.emit === emit) server.emit = former;
  };
}
