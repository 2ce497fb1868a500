import { once } from "node:events";
import { type AddressInfo, type Socket, createServer } from "node:net";
import type { Client } from "pg";
import { expect, onTestFinished, test } from "vitest";
import { cancelStatement } from "./cancel.ts";

test("a slow receiver of a cancel request is left to end the connection", { tags: "deep" }, async () => {
  const server = createServer({ allowHalfOpen: true }).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const client = {
    host: "127.0.0.1",
    port,
    processID: 1,
    secretKey: 2,
    connection: { stream: {} },
  } as unknown as Client;
  const cancelled = cancelStatement(client);
  const [socket] = (await once(server, "connection")) as [Socket];
  onTestFinished(() => void socket.destroy());
  const [request] = (await once(socket, "data")) as [Buffer];
  await cancelled;
  // The end of the first connection would arrive before a second one.
  const second = cancelStatement(client);
  const [other] = (await once(server, "connection")) as [Socket];
  await once(other, "data");
  other.end();
  await second;
  expect([request.toString("hex"), socket.readableEnded]).toEqual(["0000001004d2162e0000000100000002", false]);
});
