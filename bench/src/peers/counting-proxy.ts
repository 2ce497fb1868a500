import { once } from "node:events";
import { type AddressInfo, type Server, type Socket, connect, createServer } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";

export interface LineOptions {
  readonly roundTripMs?: number;
  /** In each direction, shared by all connections. */
  readonly mbitPerSecond?: number;
}

type Direction = "up" | "down";

const PORT = /(?<=:|\/tcp\/)\d+/;
const SLICE_BYTES = 8192;
/** With this many slices under way the proxy stops reading, so that the sender feels the slow link. */
const SLICES_MAX = 32;
/** Pings and heartbeats are shorter, and do not end a quiet period. */
const CHATTER_BYTES = 60;

function portOf(address: string): number {
  const port = PORT.exec(address)?.[0];
  if (port === undefined) throw new TypeError(`no port in ${address}`);
  return Number(port);
}

/**
 * A TCP proxy on loopback that counts the bytes it delivers. It can delay them, limit their rate and cut connections.
 * Opening a connection takes one round trip. There is no packet loss and no slow start.
 */
export class CountingProxy implements Disposable {
  /** Bytes delivered to the server. */
  up = 0;
  /** Bytes delivered to clients. */
  down = 0;
  connections = 0;
  readonly #roundTripMs: number;
  readonly #bytesPerMs: number;
  readonly #freeAt = { up: 0, down: 0 };
  readonly #sockets = new Set<Socket>();
  readonly #servers: Server[] = [];
  #redirected: number | undefined;
  #busyAt = 0;

  constructor({ roundTripMs = 0, mbitPerSecond = Infinity }: LineOptions = {}) {
    this.#roundTripMs = roundTripMs;
    this.#bytesPerMs = mbitPerSecond * 125;
  }

  /** Both directions together. */
  get bytes(): number {
    return this.up + this.down;
  }

  /** Sets the counts to zero. */
  reset(): void {
    this.up = this.down = this.connections = 0;
  }

  /** The address, with the port of the proxy in it. */
  async before(address: string): Promise<string> {
    const port = portOf(address);
    const server = createServer({ noDelay: true }, (near) => {
      const far = connect({ port: this.#redirected ?? port, host: "127.0.0.1", noDelay: true });
      this.connections++;
      this.#join(near, far, "up", performance.now() + this.#roundTripMs);
      this.#join(far, near, "down", 0);
    });
    this.#servers.push(server);
    await once(server.listen(0, "127.0.0.1", 4096), "listening");
    return address.replace(PORT, String((server.address() as AddressInfo).port));
  }

  /** Leads new connections to the port of this address, as after a restart of the server. */
  redirect(address: string): void {
    this.#redirected = portOf(address);
  }

  /** Destroys all connections, with the bytes that are under way. */
  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
    this.#freeAt.up = this.#freeAt.down = 0;
  }

  /** Resolves when no data has passed for `quietMs`, or after the timeout. */
  async quiet(quietMs = 500, timeoutMs = 90_000): Promise<void> {
    const startMs = performance.now();
    const isQuiet = (): boolean => performance.now() - Math.max(startMs, this.#busyAt) >= quietMs;
    while (!isQuiet() && performance.now() - startMs < timeoutMs) await sleep(10);
  }

  #join(from: Socket, to: Socket, direction: Direction, openAt: number): void {
    // A slice without bytes is the end of the connection.
    const queue: { readonly bytes?: Buffer; readonly at: number }[] = [];
    let timer: NodeJS.Timeout | undefined;
    const deliver = (): void => {
      timer = undefined;
      if (to.destroyed) return void from.destroy();
      for (let next = queue[0]; next !== undefined && next.at <= performance.now(); next = queue[0]) {
        queue.shift();
        if (next.bytes === undefined) return void to.end();
        this[direction] += next.bytes.length;
        if (next.bytes.length > CHATTER_BYTES) this.#busyAt = performance.now();
        to.write(next.bytes);
      }
      if (queue.length < SLICES_MAX) from.resume();
      else from.pause();
      if (queue[0] !== undefined) timer = setTimeout(deliver, Math.max(0, queue[0].at - performance.now()));
    };
    from.on("data", (chunk: Buffer) => {
      for (let offset = 0; offset < chunk.length; offset += SLICE_BYTES) {
        const bytes = chunk.subarray(offset, offset + SLICE_BYTES);
        const startAt = Math.max(this.#freeAt[direction], performance.now());
        this.#freeAt[direction] = startAt + bytes.length / this.#bytesPerMs;
        queue.push({ bytes, at: Math.max(this.#freeAt[direction], openAt) + this.#roundTripMs / 2 });
      }
      clearTimeout(timer);
      deliver();
    });
    // The event `close` follows an error.
    from.on("error", () => undefined);
    from.on("close", () => {
      this.#sockets.delete(from);
      queue.push({ at: 0 });
      if (timer === undefined) deliver();
    });
    this.#sockets.add(from);
  }

  [Symbol.dispose](): void {
    for (const server of this.#servers) server.close();
    this.cut();
  }
}
