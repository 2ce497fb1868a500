// Takes the WebSocket upgrades of one path from an HTTP server that others use too.
import type { IncomingMessage } from "node:http";
import type { Server } from "node:net";
import type { Duplex } from "node:stream";
import { checkNames, checkStrings, invalid } from "../option-checks.ts";
import { checkServer, divert, loopbackHosts } from "./shared-server.ts";

/** Options of {@link AttachableClients.attach}. */
export interface AttachOptions {
  /** The path that clients dial. Default `/v1/link`. */
  readonly path?: string;
  /**
   * The hosts that clients dial, as in their URLs: `api.example`, `localhost:3000`. The `Host` header is not trusted. Default:
   * `localhost`, `127.0.0.1` and `[::1]`, with the server's port.
   */
  readonly hosts?: readonly string[];
}

type Upgrade = (request: IncomingMessage, socket: Duplex, head: Buffer, hosts: readonly string[]) => void;

/** Returns a function that removes the listener. */
export function attachPath(server: Server, options: AttachOptions, upgrade: Upgrade): () => void {
  checkNames("attach", options, { path: true, hosts: true });
  const { path = "/v1/link" } = options;
  const hosts = options.hosts === undefined ? undefined : checkStrings("hosts", options.hosts);
  if (typeof path !== "string" || !path.startsWith("/")) throw invalid('path must begin with "/", as in "/v1/link"');
  checkServer("attach", server);
  const stop = divert(server, "upgrade", (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    if (request.url?.split("?", 1)[0] !== path) return false;
    upgrade(request, socket, head, hosts ?? loopbackHosts(request));
    return true;
  });
  // Node.js reports upgrades only to a server with a listener, and then leaves their sockets open.
  const listener = (_: IncomingMessage, socket: Duplex): void => {
    if (server.listenerCount("upgrade") === 1) refuse(socket);
  };
  server.on("upgrade", listener);
  return () => {
    stop();
    server.off("upgrade", listener);
  };
}

function refuse(socket: Duplex): void {
  socket.on("error", () => {}).end("HTTP/1.1 404 Not Found\r\nConnection: close\r\n\r\n", () => socket.destroy());
}
