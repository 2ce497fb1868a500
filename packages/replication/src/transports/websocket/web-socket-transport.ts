// A client's transport: one WebSocket to one of the nodes that it was given, and to the next when that is lost.
import { abortable, backoffMs, checkAborted, onAbort } from "@coppice/storage/basics";
import { ReplicationError } from "../../error.ts";
import { type SignalOptions, checkNames, checkStrings } from "../../basics/option-checks.ts";
import type { Link, PeerId, Transport, TransportContext } from "../../transport.ts";
import { Channel, type Socket, checkFrame, checkHeartbeat } from "./channel.ts";
import { type Receiver, dial } from "./dial.ts";
import { type Identity, loadIdentity } from "../../basics/identity.ts";
import { CLOSED, REFUSED } from "./wire.ts";

/** Options of {@link webSocketTransport}. */
export interface WebSocketTransportOptions {
  /** Allows `ws:` for remote hosts, which exposes the credential and data to the network. Default false. */
  readonly allowInsecure?: boolean;
  /**
   * The heartbeat interval, in milliseconds. The server is pinged after two silent intervals, and disconnected after a
   * third. Default 10 000.
   */
  readonly heartbeatMs?: number;
}

/**
 * Returns a transport that connects a client to a server's `GET /v1/link`, in a browser or Node.js. An address is a URL
 * such as `wss://api.example/v1/link`, or in a browser a path on the page's origin. The addresses are dialled in turn
 * until one responds, and again whenever the connection is lost. `connect` moves the connection to an address, and
 * `disconnect` removes its address.
 *
 * Throws `BAD_ADDRESS` and `INVALID_OPTIONS`.
 *
 * @example
 * ```ts
 * import { createClient, createNode, gCounter, memoryStorage } from "coppice";
 * import { startGateway, webSocketClients } from "coppice/http";
 * import { webSocketTransport } from "coppice/websocket";
 *
 * const [types, clients] = [[gCounter], webSocketClients()];
 * const access = { identify: (id: string) => ({ id, rules: { write: [["likes"]] } }) }; // trusts any name
 * const node = await createNode({ types, storage: memoryStorage(), clients, access });
 * const gateway = await startGateway({ node, types, clients, port: 0 });
 *
 * const transport = webSocketTransport([`${gateway.url.replace("http", "ws")}/v1/link`]);
 * const client = await createClient({ storage: memoryStorage(), transport, credential: "ann" });
 * const likes = await client.open(["likes", "post-1"], gCounter);
 * await likes.mutate((counter) => counter.increment(1), { ack: { replicas: 1 } });
 * console.log(client.login); // accepted
 * await client.close();
 * await gateway.close();
 * await node.close();
 * ```
 */
export function webSocketTransport(addresses: readonly string[], options: WebSocketTransportOptions = {}): Transport {
  checkNames("webSocketTransport", options, { allowInsecure: true, heartbeatMs: true });
  return new WebSocketTransport(checkStrings("the addresses of webSocketTransport", addresses), options);
}

const RETRY_MS_MIN = 200;
/** With the login, writes continue within five seconds of the end of an outage. */
const RETRY_MS_MAX = 4000;
/** A link that ends sooner counts as a failed dial, so that a client whom nodes refuse slows down. */
const STABLE_MS = 15_000;
/** An upload on a shorter link does not count as progress: a proxy may reset each link at the first large frame. */
const UPLOAD_MS_MIN = 1000;
const LOOPBACK = /^((.+\.)?localhost|127(\.\d+){3}|\[::1\])$/;

/** What pages and workers have, and Node.js has not. */
const page = globalThis as Partial<EventTarget> & { readonly location?: { readonly href: string } };

interface Running extends TransportContext {
  readonly identity: Identity;
}

/** A dial, and the link that it leads to. */
interface Attempt {
  readonly url: string;
  readonly abort: AbortController;
  readonly link: Promise<Link>;
}

class WebSocketTransport implements Transport {
  readonly #allowInsecure: boolean;
  readonly #heartbeatMs: number;
  /** The next to dial is first. */
  #urls: Set<string>;
  /** The notices since the last stable link: each is raised once. */
  readonly #noticed = new Set<string>();
  #isStarted = false;
  #isStopped = false;
  #running: Running | undefined;
  #attempt: Attempt | undefined;
  #channel: Channel | undefined;
  #retry: ReturnType<typeof setTimeout> | undefined;
  #failures = 0;

  constructor(addresses: readonly string[], { allowInsecure, heartbeatMs = 10_000 }: WebSocketTransportOptions) {
    this.#allowInsecure = allowInsecure === true;
    this.#heartbeatMs = checkHeartbeat(heartbeatMs);
    this.#urls = new Set(addresses.map((address) => urlOf(address, this.#allowInsecure)));
  }

  /** The tag keeps Vue from wrapping this object in a proxy, which cannot reach private members. */
  get [Symbol.toStringTag](): string {
    return "WebSocketTransport";
  }

  async start(context: TransportContext, { signal }: SignalOptions = {}): Promise<PeerId> {
    checkAborted(signal);
    if (this.#isStarted || this.#isStopped) throw new TypeError("a transport can be started only once");
    this.#isStarted = true;
    const identity = await loadIdentity(context);
    checkAborted(signal);
    if (this.#isStopped) throw notRunning();
    this.#running = { ...context, identity };
    page.addEventListener?.("online", this.#dialNext);
    page.addEventListener?.("offline", this.#reset);
    this.#dialNext();
    return identity.id;
  }

  readonly #dialNext = (): void => {
    const [url] = this.#urls;
    if (this.#running !== undefined && this.#attempt === undefined && url !== undefined) this.#dial(url, this.#running);
  };

  readonly #reset = (): void => this.#channel?.end("reset");

  #dial(url: string, running: Running): Attempt {
    if (this.#urls.delete(url)) this.#urls.add(url);
    const abort = new AbortController();
    const linked = (link: Link, socket: Socket): Receiver => this.#linked(url, link, socket, running);
    const attempt = { url, abort, link: dial(url, { ...running, signal: abort.signal, linked }) };
    this.#attempt = attempt;
    attempt.link.catch((error: Error) => {
      if (this.#attempt !== attempt) return;
      this.#dialLater();
      const isOld = error instanceof ReplicationError && error.code === "VERSION_MISMATCH";
      if (this.#urls.has(url)) this.#notice(isOld ? error.code : "DIAL_FAILED", error.message);
    });
    return attempt;
  }

  #linked(url: string, link: Link, socket: Socket, { events }: Running): Receiver {
    const since = performance.now();
    const heartbeat = setInterval(() => channel.beat(), this.#heartbeatMs);
    const channel = new Channel(link, socket, events, (_, reason) => {
      clearInterval(heartbeat);
      this.#channel = undefined;
      const isUploading = channel.isUploading && performance.now() - since >= UPLOAD_MS_MIN;
      // A large message continues without a pause, and at the node that has kept it.
      if (reason === "reset" && (channel.isDownloading || isUploading) && this.#urls.has(url)) {
        this.#failures = 0;
        this.#urls = new Set([url, ...this.#urls]);
      } else if (performance.now() - since >= STABLE_MS) {
        this.#failures = 0;
        this.#noticed.clear();
      }
      this.#dialLater();
    });
    this.#urls.add(url);
    this.#channel = channel;
    events.linkUp(link);
    return {
      message: (message) => channel.receive(message),
      closed: (code, reason) => {
        if (code !== REFUSED) return channel.end(code === CLOSED ? "closed" : "reset");
        this.#notice("NOT_ADMITTED", `${url} refused the link: ${reason}`);
        channel.end("rejected");
      },
    };
  }

  /** The delay doubles with each round of all addresses. */
  #dialLater(): void {
    this.#attempt = undefined;
    clearTimeout(this.#retry);
    if (this.#isStopped || this.#urls.size === 0) return;
    const rounds = Math.floor(this.#failures++ / this.#urls.size);
    this.#retry = setTimeout(this.#dialNext, backoffMs(rounds, RETRY_MS_MIN, RETRY_MS_MAX));
  }

  #notice(code: string, message: string): void {
    if (this.#noticed.has(message)) return;
    this.#noticed.add(message);
    this.#running?.events.notice(code, message);
  }

  async connect(address: string, { signal }: SignalOptions = {}): Promise<Link> {
    checkAborted(signal);
    const url = urlOf(address, this.#allowInsecure);
    const running = this.#running;
    if (running === undefined) throw notRunning();
    if (this.#attempt?.url === url) return await abortable(this.#attempt.link, signal);
    this.#attempt?.abort.abort(new ReplicationError("DIAL_FAILED", `${url} is dialled instead`));
    this.#channel?.end("closed");
    const attempt = this.#dial(url, running);
    return await attempt.link.finally(onAbort(signal, () => attempt.abort.abort(signal?.reason)));
  }

  async disconnect(peer: PeerId): Promise<void> {
    if (this.#attempt === undefined || this.#channel?.link.peer !== peer) return;
    this.#urls.delete(this.#attempt.url);
    this.#channel.end("closed");
  }

  dialAnother(): boolean {
    if (this.#urls.size < 2) return false;
    this.#channel?.end("closed");
    this.#dialNext();
    return true;
  }

  send(link: Link, frame: Uint8Array): boolean {
    checkFrame(frame);
    return this.#channel?.link !== link || this.#channel.send(frame);
  }

  pause(link: Link): void {
    if (this.#channel?.link === link) this.#channel.pause();
  }

  resume(link: Link): void {
    if (this.#channel?.link === link) this.#channel.resume();
  }

  addresses(): readonly string[] {
    return [];
  }

  /** A client shows its credential only at the addresses that it was given. */
  discovered(): void {}

  async stop(): Promise<void> {
    this.#channel?.openWindow();
    this.#isStopped = true;
    this.#running = undefined;
    clearTimeout(this.#retry);
    page.removeEventListener?.("online", this.#dialNext);
    page.removeEventListener?.("offline", this.#reset);
    this.#attempt?.abort.abort(notRunning());
    this.#channel?.end("stopped");
  }
}

function notRunning(): ReplicationError {
  return new ReplicationError("CLOSED", "the transport is not running");
}

function urlOf(address: string, allowInsecure: boolean): string {
  const bad = (why: string): Error => new ReplicationError("BAD_ADDRESS", `${JSON.stringify(address)} ${why}`);
  const base = address.startsWith("/") ? page.location?.href : undefined;
  const url = URL.canParse(address, base) ? new URL(address, base) : undefined;
  if (url === undefined || !/^(ws|http)s?:$/.test(url.protocol) || url.hash !== "") {
    throw bad("is not an address such as wss://api.example/v1/link");
  }
  if (["ws:", "http:"].includes(url.protocol) && !LOOPBACK.test(url.hostname) && !allowInsecure) {
    throw bad("would expose the credential to the network: use wss:, or the option allowInsecure");
  }
  return url.href.replace(/^http/, "ws");
}
