import {
  type IncomingHttpHeaders,
  type IncomingMessage,
  type Server,
  type ServerResponse,
  createServer,
  request,
} from "node:http";
import type { AddressInfo } from "node:net";

export interface ProxiedRequest {
  readonly method: string;
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
}

/**
 * What becomes of a request: passed on, refused with a status, or dropped before or after the server had it. With
 * "accept" it gets the response of a store that has written it.
 */
export type Fate = "pass" | "accept" | "drop" | "drop-answer" | number;

/** An HTTP server on loopback that passes requests to another one, or does to them what a network can do. */
export class ObjectProxy implements AsyncDisposable {
  readonly requests: ProxiedRequest[] = [];
  fate: (request: ProxiedRequest) => Fate = () => "pass";
  readonly #server: Server;

  private constructor(target: URL) {
    this.#server = createServer((incoming, outgoing) => {
      this.#serve(target, incoming, outgoing).catch(() => outgoing.destroy());
    });
  }

  async #serve({ hostname, port }: URL, incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> {
    const { method = "", url: path = "", headers } = incoming;
    this.requests.push({ method, path, headers });
    const fate = this.fate({ method, path, headers });
    const body: Buffer[] = [];
    for await (const chunk of incoming) body.push(chunk as Buffer);
    if (fate === "drop") return void incoming.socket.destroy();
    if (fate === "accept") return void outgoing.writeHead(200, { etag: '"1"', "x-amz-request-id": "1" }).end();
    if (typeof fate === "number") return void outgoing.writeHead(fate).end();
    const passed = request({ hostname, port, method, path, headers }, (answer) => {
      if (fate === "drop-answer") return void incoming.socket.destroy();
      outgoing.writeHead(answer.statusCode ?? 502, answer.headers);
      answer.pipe(outgoing);
    });
    passed.on("error", () => outgoing.destroy());
    passed.end(Buffer.concat(body));
  }

  static async open(target: string): Promise<ObjectProxy> {
    const proxy = new ObjectProxy(new URL(target));
    await new Promise<void>((resolve) => proxy.#server.listen(0, "127.0.0.1", resolve));
    return proxy;
  }

  get address(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }
}
