// Stands in for libp2p below the real transport: connections with delays, whose streams are those of libp2p itself.
import { internal } from "../../fuzz/internal.ts";
import type { Random } from "../random.ts";

interface Bytes {
  readonly byteLength: number;
  subarray(): Uint8Array;
}

interface Stream extends EventTarget {
  readonly protocol: string;
  abort(reason: Error): void;
  onData(bytes: Uint8Array): void;
  onRemoteReset(): void;
  onRemoteCloseWrite(): void;
}

interface PeerId {
  toString(): string;
}

export interface Gate {
  letsIn(peer: string): boolean;
  encrypted(address: unknown, peer: string): void;
}

type Handler = (stream: Stream, connection: Connection) => unknown;

const utils = await internal<{ AbstractStream: new (init: object) => Stream }>(
  "replication/node_modules/@libp2p/utils/dist/src/index.js",
);
const AbstractStream: new (init: object) => Stream = utils.AbstractStream;
const log = Object.assign(() => {}, { trace() {}, error() {} });

class End extends AbstractStream {
  other: End | undefined;
  readonly #connection: Connection;

  constructor(connection: Connection, protocol: string) {
    super({ id: "", log, protocol });
    this.#connection = connection;
    connection.streams.push(this);
    this.addEventListener("close", () => (connection.streams = connection.streams.filter((one) => one !== this)));
  }

  sendData(data: Bytes): object {
    const bytes = Uint8Array.from(data.subarray());
    this.#connection.host.sent(this.#connection.other.host, bytes);
    this.#connection.carry(() => this.other?.onData(bytes));
    return { sentBytes: data.byteLength, canSendMore: true };
  }

  sendReset(): void {
    this.#connection.carry(() => this.other?.onRemoteReset());
  }

  async sendCloseWrite(): Promise<void> {
    this.#connection.carry(() => this.other?.onRemoteCloseWrite());
  }

  async sendCloseRead(): Promise<void> {}
  sendPause(): void {}
  sendResume(): void {}
}

/** One side of a connection. What it carries arrives in order, and waits while the line is cut. */
class Connection {
  declare other: Connection;
  status = "open";
  streams: End[] = [];
  readonly host: Host;
  readonly remotePeer: PeerId;
  readonly remoteAddr: string;
  readonly openedAt: number = performance.now();
  readonly #delayMs: number;
  readonly #queue: { readonly at: number; readonly arrive: () => void }[] = [];

  constructor(host: Host, remote: Host, delayMs: number) {
    this.host = host;
    this.remotePeer = remote.node.peerId;
    this.remoteAddr = remote.address;
    this.#delayMs = delayMs;
    host.connections.add(this);
  }

  carry(arrive: () => void): void {
    if (this.status === "open" && this.#queue.push({ at: performance.now() + this.#delayMs, arrive }) === 1)
      setTimeout(() => this.#deliver(), this.#delayMs);
  }

  #deliver(): void {
    const [from, to] = [this.host, this.other.host];
    if (from.network.isCut(from, to)) return void (this.status === "open" && setTimeout(() => this.#deliver(), 1000));
    for (let next = this.#queue[0]; next !== undefined; next = this.#queue[0]) {
      if (next.at > performance.now()) return void setTimeout(() => this.#deliver(), next.at - performance.now());
      if (this.other.status === "open") next.arrive();
      else this.end();
      this.#queue.shift();
    }
  }

  newStream(protocols: string | string[], { signal }: { readonly signal?: AbortSignal } = {}): Promise<Stream> {
    return new Promise((resolve, reject) => {
      const { other } = this;
      const pending = new End(this, "");
      pending.addEventListener("close", () => reject(new Error("the stream was reset")));
      const abort = (): void => (reject(signal?.reason), pending.abort(new Error("aborted")));
      signal?.addEventListener("abort", abort);
      if (this.status !== "open" || signal?.aborted === true) return pending.abort(new Error("closed"));
      this.carry(() => {
        const protocol = [protocols].flat().find((name) => other.host.handlers.has(name));
        const unsupported = Object.assign(new Error("unsupported"), { name: "UnsupportedProtocolError" });
        if (protocol === undefined) return other.carry(() => (reject(unsupported), pending.abort(unsupported)));
        const accepted = new End(other, protocol);
        [pending.other, accepted.other] = [accepted, pending];
        other.carry(() => (signal?.removeEventListener("abort", abort), resolve(Object.assign(pending, { protocol }))));
        const handle = async (): Promise<unknown> => await other.host.handlers.get(protocol)?.(accepted, other);
        handle().catch((error: Error) => accepted.abort(error));
      });
    });
  }

  abort(): void {
    this.carry(() => this.other.end());
    this.end();
  }

  end(): void {
    this.status = "closed";
    this.host.connections.delete(this);
    for (const stream of this.streams) stream.onRemoteReset();
  }
}

export class Network {
  readonly hosts: Map<number, Host> = new Map();
  /** The side of each machine that is cut off. Nothing passes between different sides, and nobody is notified. */
  readonly sides: Map<number, number> = new Map();
  readonly random: Random;
  readonly delayMsMax: number;

  constructor(random: Random) {
    this.random = random;
    this.delayMsMax = random.pick([3, 30, 300]);
  }

  isCut(one: Host, other: Host): boolean {
    return this.sides.get(one.machine) !== this.sides.get(other.machine);
  }
}

export interface HostEnvironment {
  readonly network: Network;
  readonly machine: number;
  readonly peer: string;
  readonly gate: Gate;
  sent(to: Host, bytes: Uint8Array): void;
  renewIdentity(): Promise<void>;
}

/** What `Host` of the transport asks for. */
export class Host {
  readonly connections: Set<Connection> = new Set();
  readonly handlers: Map<string, Handler> = new Map();
  readonly events: EventTarget = new EventTarget();
  readonly node: { readonly peerId: PeerId } & Record<string, unknown>;
  readonly network: Network;
  readonly machine: number;
  readonly address: string;
  readonly sent: HostEnvironment["sent"];
  readonly renewIdentity: () => Promise<void>;
  readonly #gate: Gate;
  #isDead = false;

  constructor(environment: HostEnvironment) {
    const { peer } = environment;
    [this.network, this.machine, this.#gate] = [environment.network, environment.machine, environment.gate];
    [this.sent, this.renewIdentity] = [(to, bytes) => environment.sent(to, bytes), () => environment.renewIdentity()];
    this.address = `/ip4/192.0.2.${this.machine}/tcp/1/p2p/${peer}`;
    this.node = {
      peerId: { toString: () => peer },
      handle: async (protocols: string | string[], handler: Handler) => {
        for (const protocol of [protocols].flat()) this.handlers.set(protocol, handler);
      },
      getConnections: () => [...this.connections],
      addEventListener: (type: string, listener: () => void) => this.events.addEventListener(type, listener),
    };
  }

  addresses(): string[] {
    return [this.address];
  }

  async start(): Promise<void> {
    this.network.hosts.set(this.machine, this);
  }

  async dial(address: { toString(): string }, signal: AbortSignal): Promise<Connection> {
    const { network } = this;
    const delayMs = network.random.between(1, network.delayMsMax);
    await new Promise((resolve) => setTimeout(resolve, 4 * delayMs));
    const remote = network.hosts.get(Number(/192\.0\.2\.(\d+)/.exec(address.toString())?.[1]));
    if (remote !== undefined && network.isCut(this, remote) && !signal.aborted)
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
    signal.throwIfAborted();
    if (this.#isDead || remote?.address !== address.toString()) throw new Error("connect ECONNREFUSED");
    this.#gate.encrypted(address, remote.node.peerId.toString());
    if (!remote.#gate.letsIn(this.node.peerId.toString())) throw new Error("it closed the connection");
    const [here, there] = [new Connection(this, remote, delayMs), new Connection(remote, this, delayMs)];
    [here.other, there.other] = [there, here];
    remote.events.dispatchEvent(new CustomEvent("connection:open", { detail: there }));
    return here;
  }

  /** As the transport's own node does. */
  beat(): void {
    for (const connection of this.connections)
      if (connection.streams.length === 0 && performance.now() - connection.openedAt > 20_000) connection.abort();
  }

  /** After a silent end, a peer finds out when it next sends. */
  async stop(isSilent: boolean = false): Promise<void> {
    this.#isDead = true;
    if (this.network.hosts.get(this.machine) === this) this.network.hosts.delete(this.machine);
    for (const connection of this.connections) connection[isSilent ? "end" : "abort"]();
  }
}
