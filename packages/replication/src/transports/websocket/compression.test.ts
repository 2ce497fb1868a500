import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo, Socket } from "node:net";
import { deflateRawSync } from "node:zlib";
import { encodeGroupId } from "@coppice/storage";
import { expect, onTestFinished, test } from "vitest";
import { WebSocketServer } from "ws";
import { packFrames } from "../../core/wire/frames.ts";
import { encodeMessage } from "../../core/wire/message-codec.ts";
import { TestPeer } from "../../testing/test-peer.ts";
import { FRAME_BYTES_MAX, type Link, type Transport } from "../../transport.ts";
import { FrameCompressor } from "./frame-compressor.ts";
import { type WebSocketClientsOptions, webSocketClients } from "./web-socket-clients.ts";
import { webSocketTransport } from "./web-socket-transport.ts";
import { COMPRESSED, createChallenge } from "./wire.ts";

const INCARNATION = "00000000000000aa";
const TEXT = new TextEncoder().encode("a line that repeats\n".repeat(2000));

async function start(transport: Transport): Promise<TestPeer> {
  onTestFinished(() => transport.stop());
  return await new TestPeer(transport, new Map(), INCARNATION).start();
}

async function serve(options: WebSocketClientsOptions = {}) {
  const clients = webSocketClients(options);
  const sockets: Socket[] = [];
  const server = createServer().on("connection", (socket) => sockets.push(socket));
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  server.on("upgrade", (request, socket, head) => {
    clients.upgrade(request, socket, head, { hosts: [host] });
  });
  return { node: await start(clients), url: `ws://${host}/`, sockets };
}

async function linkOf(node: TestPeer, client: TestPeer): Promise<Link> {
  await node.until("a link", () => node.count("up") > 0);
  return node.linkTo(client);
}

test.for([
  { what: "are compressed", options: {}, isCompressed: true },
  { what: "are not compressed with compression: false", options: { compression: false }, isCompressed: false },
])("large frames to a client $what, and keep their order", async ({ options, isCompressed }) => {
  const { node, url, sockets } = await serve(options);
  const client = await start(webSocketTransport([url]));
  const link = await linkOf(node, client);
  const frames = [Uint8Array.of(1), TEXT, TEXT, Uint8Array.of(122), new Uint8Array(randomBytes(2000))];
  for (const frame of frames) node.transport.send(link, frame);
  await client.until("the frames", () => client.frames.length === frames.length);
  expect(client.frames.map(({ bytes }) => bytes.join())).toEqual(frames.map((frame) => frame.join()));
  expect((sockets[0]?.bytesWritten ?? 0) < 4000).toBe(isCompressed);
});

test("a client compresses nothing, because its frames hold credentials", async () => {
  const { node, url, sockets } = await serve();
  const client = await start(webSocketTransport([url]));
  await linkOf(node, client);
  client.transport.send(client.linkTo(node), TEXT);
  await node.until("the frame", () => node.frames.length === 1);
  expect(sockets[0]?.bytesRead).toBeGreaterThan(TEXT.length);
});

test.for([
  { what: "is too large when decompressed", bytes: deflateRawSync(new Uint8Array(FRAME_BYTES_MAX + 1)) },
  { what: "is damaged", bytes: Uint8Array.of(255, 255) },
])("a client ends its link on a compressed frame that $what", async ({ bytes }) => {
  const server = new WebSocketServer({ host: "127.0.0.1", port: 0 }).on("connection", (socket) => {
    socket.send(createChallenge("node", INCARNATION));
    socket.once("message", () => [COMPRESSED, bytes, Uint8Array.of(1)].forEach((message) => socket.send(message)));
  });
  onTestFinished(() => server.close());
  await once(server, "listening");
  const client = await start(webSocketTransport([`ws://127.0.0.1:${(server.address() as AddressInfo).port}/`]));
  await client.until("the end of the link", () => client.count("down") > 0);
  expect(client.frames).toEqual([]);
});

test("a client whose link breaks during a download dials the same node again", async () => {
  const [first, second] = [await serve(), await serve()];
  const client = await start(webSocketTransport([first.url, second.url]));
  first.node.transport.send(await linkOf(first.node, client), TEXT);
  await client.until("the frame", () => client.frames.length === 1);
  first.sockets[0]?.destroy();
  await client.until("the next link", () => client.count("up") === 2);
  expect([first.sockets.length, second.sockets.length]).toEqual([2, 0]);
});

test("a frame is compressed against the long frame before it, and only on its own link", () => {
  const compressor = new FrameCompressor();
  const [first, second] = [compressor.forLink(), compressor.forLink()];
  const noise = randomBytes(8192);
  const frame = Buffer.concat([noise, TEXT.subarray(0, 8192)]);
  first(Buffer.concat([TEXT, noise]));
  expect(first(frame)?.length).toBeLessThan(1000);
  expect(second(frame)?.length).toBeGreaterThan(noise.length);
});

test("compression is skipped for a frame that looks random, and above the limit of one turn", () => {
  const compressor = new FrameCompressor();
  const frameOf = (byte: number): Uint8Array => new Uint8Array(FRAME_BYTES_MAX).fill(byte);
  const compress = compressor.forLink();
  expect(compress(randomBytes(FRAME_BYTES_MAX))).toBeUndefined();
  const results = Array.from({ length: 21 }, (_, byte) => (compress(frameOf(byte)) === undefined ? "-" : "z"));
  expect(results.join("")).toBe(`${"z".repeat(16)}-----`);
});

test("the option compression must be a boolean", () => {
  expect(() => webSocketClients({ compression: "no" as never })).toThrow("compression must be true or false");
});

test.for(["presence", "broadcast"] as const)(
  "a frame that begins with %s is compressed only if it is large",
  (kind) => {
    const bytes = TEXT.subarray(0, 2000);
    const message = (clock: number) =>
      encodeMessage({ kind, key: encodeGroupId(["a"]), origin: "ann", clock, state: bytes, message: bytes });
    const compress = new FrameCompressor().forLink();
    const isCompressed = (count: number) =>
      packFrames(
        Array.from({ length: count }, (_, clock) => message(clock)),
        () => 0,
      ).map((frame) => compress(frame) !== undefined);
    expect([isCompressed(2), isCompressed(6)]).toEqual([[false], [true]]);
  },
);
