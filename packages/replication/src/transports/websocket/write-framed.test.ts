import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { WebSocket, WebSocketServer } from "ws";
import { writeFramed } from "./write-framed.ts";

async function connect() {
  const server = new WebSocketServer({ host: "127.0.0.1", port: 0, perMessageDeflate: true });
  await once(server, "listening");
  const client = new WebSocket(`ws://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const received: string[] = [];
  client.on("message", (data: Buffer, isBinary) => received.push(`${isBinary} ${data.join()}`));
  const [[socket]] = await Promise.all([once(server, "connection"), once(client, "open")]);
  onTestFinished(() => {
    client.terminate();
    server.close();
  });
  return { socket: socket as WebSocket, received };
}

const bytesOf = (length: number): Uint8Array => Uint8Array.from({ length }, (_, index) => index + length);

test("messages of every form of length arrive, also when they are sent again", async () => {
  const { socket, received } = await connect();
  const messages = [0, 1, 125, 126, 127, 256, 10_000].map(bytesOf);
  const writes = [messages, messages, messages.slice(0, 2), messages.slice(1, 3)];
  for (const each of writes) await expect.poll(() => writeFramed(socket, each)).toBe(true);
  await expect.poll(() => received).toEqual(writes.flat().map((message) => `true ${message.join()}`));
});

test("nothing is written that is large, would overtake a message, or would follow the close", async () => {
  const { socket, received } = await connect();
  expect(writeFramed(socket, [bytesOf(20_000)])).toBe(false);
  expect(writeFramed({ readyState: socket.OPEN, bufferedAmount: 0 }, [bytesOf(1)])).toBe(false);
  // It is being compressed.
  socket.send(bytesOf(2000));
  expect(writeFramed(socket, [bytesOf(1)])).toBe(false);
  await expect.poll(() => received.length).toBe(1);
  socket.close();
  expect(writeFramed(socket, [bytesOf(1)])).toBe(false);
});
