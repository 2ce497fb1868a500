// A way to a port on loopback that counts the replies, and can delay the requests.
import { once } from "node:events";
import { type AddressInfo, type Socket, connect, createServer } from "node:net";

export interface Relay extends Disposable {
  /** The given address, with the relay's port. */
  readonly url: string;
  replyBytes: number;
  delayMs: number;
}

export async function openRelay(to: string): Promise<Relay> {
  const sockets = new Set<Socket>();
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ port: Number(new URL(to).port), host: "127.0.0.1", noDelay: true });
    sockets.add(near);
    near.on("data", (bytes) =>
      relay.delayMs === 0 ? far.write(bytes) : setTimeout(() => far.write(bytes), relay.delayMs),
    );
    near.on("error", () => {}).on("close", () => far.destroy());
    far.on("error", () => near.destroy()).on("data", ({ length }) => (relay.replyBytes += length));
    far.pipe(near);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const relay: Relay = {
    url: Object.assign(new URL(to), { port: String((server.address() as AddressInfo).port) }).href,
    replyBytes: 0,
    delayMs: 0,
    [Symbol.dispose]() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
  return relay;
}
