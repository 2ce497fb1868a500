// Takes the WebSocket upgrades of one path from an HTTP server that others use too.
import type { IncomingMessage } from "node:http";
import type { Server } from "node:net";
import type { Duplex } from "node:stream";
import { checkNames, checkStrings, invalid } from "../../basics/option-checks.ts";
import { declineUpgrades } from "./decline-upgrades.ts";
import { readAgain } from "./read-again.ts";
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

interface Taker {
  isRunning(): boolean;
  upgrade(request: IncomingMessage, socket: Duplex, head: Buffer, hosts: readonly string[]): void;
}

/** The path of each that is attached to a server. */
const attached = new WeakMap<Server, Map<Taker, string>>();

/** Returns a function that removes the listener. */
export function attachPath(server: Server, options: AttachOptions, taker: Taker): () => void {
  checkNames("attach", options, { path: true, hosts: true });
  const { path = "/v1/link" } = options;
  const hosts = options.hosts === undefined ? undefined : checkStrings("hosts", options.hosts);
  if (typeof path !== "string" || !path.startsWith("/")) throw invalid('path must begin with "/", as in "/v1/link"');
  checkServer("attach", server);
  const takers = attached.get(server) ?? new Map<Taker, string>();
  const isForHandler = (request: IncomingMessage): boolean =>
    takers.size > 0 &&
    server.listenerCount("upgrade") === 1 &&
    server.listenerCount("request") > 0 &&
    ![...takers.values()].includes(pathOf(request));
  if (!attached.has(server)) declineUpgrades(server, isForHandler);
  if (takers.size === 0) server.on("upgrade", answerUntaken);
  attached.set(server, takers.set(taker, path));
  const stop = divert(server, "upgrade", (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    if (pathOf(request) !== path) return false;
    // After a hot reload, the second node fails to lock the storage, and the first must keep its clients.
    if (!taker.isRunning() && [...takers].some(([other, own]) => own === path && other.isRunning())) return false;
    taker.upgrade(request, socket, head, hosts ?? loopbackHosts(request));
    return true;
  });
  return () => {
    stop();
    takers.delete(taker);
    if (takers.size === 0) server.off("upgrade", answerUntaken);
  };
}

function pathOf({ url }: IncomingMessage): string {
  return url?.split("?", 1)[0] ?? "";
}

/**
 * Node.js reports upgrades only to a server with a listener. This one answers those that `declineUpgrades` has not passed to a
 * request handler, as on a connection that is older than the attachment.
 */
function answerUntaken(this: Server, request: IncomingMessage, socket: Duplex, head: Buffer): void {
  if (this.listenerCount("upgrade") > 1) return;
  // The response to an earlier request still has the socket, and Node.js throws if a second one takes it.
  if (Reflect.get(socket, "_httpMessage")) socket.destroy();
  else if (request.headers.upgrade?.toLowerCase() !== "websocket") readAgain(this, request, socket, head);
  else socket.on("error", () => {}).end("HTTP/1.1 404 Not Found\r\nConnection: close\r\n\r\n", () => socket.destroy());
}
