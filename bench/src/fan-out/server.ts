/** The server of `fan-out.ts`, a node or a bare `ws`: it writes the values that its parent sends, and tells its processor time. */
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { createNode, lwwRegister, memoryStorage } from "coppice";
import { startGateway } from "coppice/http";
import { WebSocketServer } from "ws";

interface Served {
  readonly url: string;
  write(value: string): void;
}

const [kind, token = ""] = process.argv.slice(2);

async function serveNode(): Promise<Served> {
  const type = lwwRegister<string>();
  const node = await createNode({ storage: memoryStorage(), types: [type] });
  const replica = await node.open("watched", type);
  const write = (value: string): void => void replica.mutate((register) => register.set(value));
  write("first");
  const { url } = await startGateway({
    node,
    types: [type],
    tokens: new Map([[token, "read"]]),
    limits: { connectionsPerAddressMax: 10_000 },
  });
  return { url, write };
}

/** The same message, encoded once for all. */
async function serveBare(): Promise<Served> {
  const server = new WebSocketServer({ host: "127.0.0.1", port: 0 });
  server.on("connection", (socket) => socket.once("message", () => socket.send("first")));
  await once(server, "listening");
  const write = (value: string): void => {
    const message = Buffer.from(JSON.stringify({ event: "value", id: "watched", digest: "0123456789abcdef", value }));
    for (const socket of server.clients) socket.send(message, { binary: false });
  };
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, write };
}

const served = await (kind === "bare" ? serveBare() : serveNode());
process.on("message", ({ value }: { readonly value?: string }) => {
  if (value === undefined) process.send?.(process.cpuUsage());
  else served.write(value);
});
process.on("disconnect", () => process.exit());
process.send?.(served.url);
