// Shares a program's HTTP server with its own listeners. The types are structural, since pages import this entry point too.
import { invalid } from "../../basics/option-checks.ts";

interface Server {
  emit: (event: string | symbol, ...args: unknown[]) => boolean;
  address(): unknown;
}

/**
 * Offers each event of a name to `take`, and hides it from the listeners if that returns true. A listener would not do:
 * `ws`, `@fastify/websocket` and every framework answer all paths. Returns a function that ends the diversion.
 */
export function divert<Args extends unknown[]>(
  server: Server,
  name: "request" | "upgrade",
  take: (...args: Args) => boolean,
): () => void {
  const former = server.emit;
  let isActive = true;
  const emit = (event: string | symbol, ...args: unknown[]): boolean =>
    (isActive && event === name && take(...(args as Args))) ||
    (Reflect.apply(former, server, [event, ...args]) as boolean);
  server.emit = emit;
  return () => {
    isActive = false;
    // A later wrapper still calls this one.
    if (server.emit === emit) server.emit = former;
  };
}

/** An Express application has `listen` and `on` too, but emits no requests. Throws `INVALID_OPTIONS`. */
export function checkServer(caller: string, server: Server): void {
  if (typeof server?.address !== "function")
    throw invalid(`${caller} needs an HTTP server: the result of Express's app.listen(), or Fastify's app.server`);
}

/** The names by which a browser on this machine reaches the server that has got a request. */
export function loopbackHosts({ socket }: { readonly socket: { readonly localPort?: number | undefined } }): string[] {
  const scheme = "encrypted" in socket ? "wss" : "ws";
  // A URL omits the default port, as the client's does.
  return ["localhost", "127.0.0.1", "[::1]"].map(
    (name) => new URL(`${scheme}://${name}:${socket.localPort ?? 0}`).host,
  );
}
