import { type AddressInfo, type Server, type Socket, connect, createServer } from "node:net";

/** A port, or a function that chooses one for each connection. Without a port, the connection is closed. */
export type ProxyTarget = number | (() => number | undefined);

/** A TCP port that leads to another, until the way is cut: then it is silent, as a dead cable is, or resets. */
export class LoopbackProxy implements AsyncDisposable {
  readonly #server: Server;
  readonly #target: ProxyTarget;
  readonly #sockets = new Set<Socket>();
  #isCut = false;
  #dropsReplies = false;
  #replyBytesMax = Infinity;

  private constructor(server: Server, target: ProxyTarget) {
    this.#server = server;
    this.#target = target;
    server.on("connection", (socket) => this.#accept(socket));
  }

  /** @param port where it listens, 0 for any @param target where it leads; both on the loopback interface */
  static async open(port: number, target: ProxyTarget): Promise<LoopbackProxy> {
    const server = createServer();
    const proxy = new LoopbackProxy(server, target);
    await new Promise<void>((resolve, reject) => {
      server.once("error", reject);
      server.listen(port, "127.0.0.1", resolve);
    });
    return proxy;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  #accept(incoming: Socket): void {
    const port = typeof this.#target === "number" ? this.#target : this.#target();
    if (port === undefined) return void incoming.destroy();
    const outgoing = connect(port, "127.0.0.1");
    for (const [socket, other] of [
      [incoming, outgoing],
      [outgoing, incoming],
    ] as const) {
      this.#sockets.add(socket);
      socket.on("data", (bytes: Buffer) => {
        if (this.#dropsReplies && socket === outgoing) return;
        const allowed = socket === outgoing ? Math.max(0, this.#replyBytesMax - other.bytesWritten) : Infinity;
        if (bytes.length > allowed) socket.pause().unshift(bytes.subarray(allowed));
        if (!other.write(bytes.subarray(0, allowed))) socket.pause();
      });
      socket.on("drain", () => {
        if (!this.#isCut) other.resume();
      });
      socket.on("error", () => undefined);
      socket.on("end", () => other.end());
      socket.on("close", () => {
        this.#sockets.delete(socket);
        other.destroy();
      });
    }
    if (this.#isCut) for (const socket of [incoming, outgoing]) socket.pause();
  }

  /** Nothing passes any more, and nobody is told. */
  cut(): void {
    this.#isCut = true;
    for (const socket of this.#sockets) socket.pause();
  }

  /** Requests arrive, but what the target sends is lost. Reset the connections before healing. */
  dropReplies(): void {
    this.#dropsReplies = true;
  }

  /** On each connection, what the target sends beyond so many bytes waits until `heal`. */
  holdRepliesAfter(bytes: number): void {
    this.#replyBytesMax = bytes;
  }

  /** Ends all connections at once. */
  reset(): void {
    for (const socket of this.#sockets) socket.resetAndDestroy();
  }

  heal(): void {
    this.#isCut = false;
    this.#dropsReplies = false;
    this.#replyBytesMax = Infinity;
    for (const socket of this.#sockets) socket.resume();
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
