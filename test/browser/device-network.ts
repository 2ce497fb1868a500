// The network of one browser: a SOCKS5 proxy (RFC 1928) that connects to loopback only and can be switched off.
// WebKitWebDriver has no offline mode, and no browser has one setting that stops all of its background traffic.
import { once } from "node:events";
import { type AddressInfo, type Server, type Socket, connect, createServer } from "node:net";

const NO_AUTHENTICATION = Uint8Array.of(5, 0);
const CONNECTED = Uint8Array.of(5, 0, 0, 1, 0, 0, 0, 0, 0, 0);
const REFUSED = Uint8Array.of(5, 5, 0, 1, 0, 0, 0, 0, 0, 0);
const IPV4 = 1;

export class DeviceNetwork {
  readonly #server: Server = createServer((socket) => this.#accept(socket));
  readonly #sockets = new Set<Socket>();
  #isOffline = false;

  /** Returns the port of the proxy. */
  async listen(): Promise<number> {
    await once(this.#server.listen(0, "127.0.0.1"), "listening");
    return (this.#server.address() as AddressInfo).port;
  }

  setOffline(isOffline: boolean): void {
    this.#isOffline = isOffline;
    if (isOffline) for (const socket of this.#sockets) socket.destroy();
  }

  close(): void {
    this.setOffline(true);
    this.#server.close();
  }

  #accept(browser: Socket): void {
    this.#track(browser);
    // A browser waits for the reply to each of its two short messages, so each arrives as one chunk.
    browser.once("data", () => {
      browser.write(NO_AUTHENTICATION);
      browser.once("data", (request: Buffer) => this.#connect(browser, request));
    });
  }

  #connect(browser: Socket, request: Buffer): void {
    const host = request[3] === IPV4 ? request.subarray(4, -2).join(".") : request.subarray(5, -2).toString();
    if (this.#isOffline || host !== "127.0.0.1") return void browser.end(REFUSED);
    const server = this.#track(connect(request.readUInt16BE(request.length - 2), host));
    server.on("error", () => (server.bytesRead + server.bytesWritten === 0 ? browser.end(REFUSED) : browser.destroy()));
    server.on("connect", () => {
      browser.write(CONNECTED);
      browser.pipe(server).pipe(browser);
    });
    browser.on("close", () => server.end());
  }

  #track(socket: Socket): Socket {
    this.#sockets.add(socket);
    return socket
      .setNoDelay()
      .on("error", () => undefined)
      .on("close", () => this.#sockets.delete(socket));
  }
}
