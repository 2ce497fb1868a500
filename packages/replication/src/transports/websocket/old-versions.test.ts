// Releases up to 0.3.0 know only the first two subprotocols.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { WebSocket, WebSocketServer } from "ws";
import { TestPeer } from "../../testing/test-peer.ts";
import type { Transport } from "../../transport.ts";
import { webSocketClients } from "./web-socket-clients.ts";
import { webSocketTransport } from "./web-socket-transport.ts";
import { createChallenge } from "./wire.ts";

const INCARNATION = "00000000000000aa";
const OLD = ["coppice.link.1", "coppice.link.2"];

async function start(transport: Transport): Promise<TestPeer> {
  onTestFinished(() => transport.stop());
  return await new TestPeer(transport, new Map(), INCARNATION).start();
}

const codesOf = ({ told }: TestPeer): string[] => told.flatMap((event) => (event.kind === "notice" ? event.code : []));

test("a node tells old clients the remedy, and reports them once", async () => {
  const server = createServer();
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const clients = webSocketClients();
  server.on("upgrade", (request, socket, head) => clients.upgrade(request, socket, head, { hosts: [host] }));
  const node = await start(clients);
  for (const offer of [OLD, OLD.slice(0, 1)])
    expect(String(await once(new WebSocket(`ws://${host}/`, offer), "close"))).toMatch(
      /^4403,VERSION_MISMATCH.*upgrade/,
    );
  expect(codesOf(node)).toEqual(["VERSION_MISMATCH"]);
});

test("a client does not link to an old node, and reports it once", async () => {
  const handleProtocols = (offered: Set<string>): string | false => OLD.find((name) => offered.has(name)) ?? false;
  const server = new WebSocketServer({ host: "127.0.0.1", port: 0, handleProtocols });
  server.on("connection", (socket) => socket.on("error", () => {}).send(createChallenge("node", INCARNATION)));
  onTestFinished(() => server.close());
  await once(server, "listening");
  const url = `ws://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  const client = await start(webSocketTransport([url]));
  for (const _ of [1, 2])
    await expect(client.transport.connect(url)).rejects.toMatchObject({ code: "VERSION_MISMATCH" });
  expect([codesOf(client), client.count("up")]).toEqual([["VERSION_MISMATCH"], 0]);
});
