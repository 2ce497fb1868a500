import { once } from "node:events";
import { type IncomingMessage, createServer, request as httpRequest } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { text } from "node:stream/consumers";
import { memoryStorage } from "@coppice/storage";
import { expect, onTestFinished, test } from "vitest";
import { WebSocket, WebSocketServer } from "ws";
import { createNode } from "../../create-node.ts";
import type { AttachOptions } from "./attach.ts";
import { webSocketClients } from "./web-socket-clients.ts";
import { webSocketTransport } from "./web-socket-transport.ts";

async function start(options?: AttachOptions) {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const clients = webSocketClients().attach(server, options);
  const notices: string[] = [];
  const onNotice = ({ message }: { message: string }) => void notices.push(message);
  const node = await createNode({
    storage: memoryStorage(),
    clients,
    access: { identify: (id) => ({ id }) },
    onNotice,
  });
  onTestFinished(() => node.close().then(() => void server.close()));
  return { server, node, notices, origin: `ws://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

async function dial(url: string) {
  const client = await createNode({
    storage: memoryStorage(),
    transport: webSocketTransport([url]),
    credential: "ann",
    onNotice: () => {},
  });
  onTestFinished(() => client.close());
  return client;
}

test("clients link beside another WebSocket, which keeps working", async () => {
  const { server, node, origin } = await start();
  const other = new WebSocketServer({ noServer: true });
  server.on("upgrade", (request, socket, head) => {
    if (request.url === "/hot")
      other.handleUpgrade(request, socket, head, (hot) => hot.on("message", () => hot.send("pong")));
  });
  const hot = new WebSocket(`${origin}/hot`);
  onTestFinished(() => hot.terminate());
  await once(hot, "open");
  await dial(`${origin}/v1/link?v=2`);
  await expect.poll(() => node.clients()).toHaveLength(1);
  hot.send("ping");
  expect(String((await once(hot, "message"))[0])).toBe("pong");
});

test("an upgrade that nobody handles is answered, and a closed node leaves no listener", async () => {
  const { server, node, origin } = await start({ path: "/sync" });
  expect(String((await once(new WebSocket(`${origin}/v1/link`), "error"))[0])).toContain("404");
  await dial(`${origin}/sync`);
  await expect.poll(() => node.clients()).toHaveLength(1);
  await node.close();
  expect(server.listenerCount("upgrade")).toBe(0);
});

test("the option hosts replaces the loopback names", async () => {
  const { node, notices, origin } = await start({ hosts: ["app.example"] });
  await dial(`${origin}/v1/link`);
  await expect.poll(() => notices.join()).toContain("the option hosts");
  expect(node.clients()).toEqual([]);
});

test("what is no server, or no path, is refused with a remedy", () => {
  expect(() => webSocketClients().attach((() => {}) as never)).toThrow("app.listen()");
  expect(() => webSocketClients().attach(createServer(), { path: "sync" })).toThrow('begin with "/"');
});

test("a WebSocket server that answers every path does not see the clients", async () => {
  const { server, node, origin } = await start();
  const other = new WebSocketServer({ server, path: "/chat" }).on("connection", (chat) => chat.send("welcome"));
  onTestFinished(() => other.close());
  const [client, chat] = [await dial(`${origin}/v1/link`), new WebSocket(`${origin}/chat`)];
  onTestFinished(() => chat.terminate());
  expect(String((await once(chat, "message"))[0])).toBe("welcome");
  await expect.poll(() => client.login).toBe("accepted");
  await node.close();
  expect(String((await once(new WebSocket(`${origin}/v1/link`), "error"))[0])).toContain("400");
});

test("a transport whose node has not started leaves the path to a running one", async () => {
  const { server, node, origin } = await start();
  const idle = webSocketClients().attach(server);
  await dial(`${origin}/v1/link`);
  await expect.poll(() => node.clients()).toHaveLength(1);
  expect(String((await once(new WebSocket(`${origin}/other`), "error"))[0])).toContain("404");
  await Promise.all([idle.stop(), node.close()]);
  expect(server.listenerCount("upgrade")).toBe(0);
});

test("a transport stays attached for another attempt to start its node", async () => {
  const { server, origin } = await start();
  const options = {
    storage: memoryStorage(),
    clients: webSocketClients().attach(server, { path: "/b" }),
    access: { identify: (id: string) => ({ id }) },
  };
  await expect(createNode(options, { signal: AbortSignal.abort() })).rejects.toThrow("aborted");
  await using node = await createNode(options);
  await dial(`${origin}/b`);
  await expect.poll(() => node.clients()).toHaveLength(1);
});

test("a request that offers another protocol, as Java's client does, reaches the server's handler", async () => {
  const { server, origin } = await start();
  server.on("request", (request, response) => request.pipe(response));
  const headers = { connection: "upgrade, close", upgrade: "h2c" };
  const posted = httpRequest(origin.replace("ws", "http"), { method: "POST", headers }).end("body");
  const [response] = (await once(posted, "response")) as [IncomingMessage];
  expect([response.statusCode, await text(response)]).toEqual([200, "body"]);
});

test("requests that offer another protocol keep their headers and their connection, also behind an unanswered one", async () => {
  const { server, origin } = await start();
  const seen: unknown[] = [];
  server.on("connection", () => seen.push("connection"));
  server.on("request", ({ url, headers }) => seen.push([url, headers.upgrade]));
  const socket = connect(Number(new URL(origin).port), "127.0.0.1").on("error", () => {});
  onTestFinished(() => void socket.destroy());
  socket.write(
    "GET /a HTTP/1.1\r\nHost: a\r\n\r\nGET /b HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\nUpgrade: h2c\r\n\r\n",
  );
  await expect.poll(() => seen).toEqual(["connection", ["/a", undefined], ["/b", "h2c"]]);
});

test("the request handler still accepts its own WebSockets", async () => {
  const { server, origin } = await start();
  const other = new WebSocketServer({ noServer: true });
  server.on("request", (request) =>
    other.handleUpgrade(request, request.socket, Buffer.alloc(0), (chat) => chat.send("welcome")),
  );
  const [client, chat] = [await dial(`${origin}/v1/link`), new WebSocket(`${origin}/chat`)];
  onTestFinished(() => chat.terminate());
  expect(String((await once(chat, "message"))[0])).toBe("welcome");
  await expect.poll(() => client.login).toBe("accepted");
});
