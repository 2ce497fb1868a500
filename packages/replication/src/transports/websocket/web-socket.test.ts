import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { peerIdFromPrivateKey } from "@libp2p/peer-id";
import { generateKeyPair, privateKeyFromProtobuf, privateKeyToProtobuf } from "@libp2p/crypto/keys";
import { describe, expect, it, onTestFinished, test, vi } from "vitest";
import { WebSocket, WebSocketServer } from "ws";
import { TestPeer, linked } from "../../testing/test-peer.ts";
import { transportSuite } from "../../testing/transport-suite.ts";
import { FRAME_BYTES_MAX, type Transport } from "../../transport.ts";
import { loadIdentity } from "../../basics/identity.ts";
import { type WebSocketClientsOptions, webSocketClients } from "./web-socket-clients.ts";
import { webSocketTransport } from "./web-socket-transport.ts";
import { PROTOCOL, createChallenge, createProof } from "./wire.ts";

const INCARNATION = "00000000000000aa";

/** Dials by one end and is dialled at the other, since every node of the suite may do both. */
function bothEnds(port = 0, options: WebSocketClientsOptions = {}): Transport {
  const [dialling, clients] = [webSocketTransport([]), webSocketClients(options)];
  const ends = [dialling, clients];
  const server = createServer();
  const hosts = (): string[] => (server.listening ? [`127.0.0.1:${(server.address() as AddressInfo).port}`] : []);
  server.on("upgrade", (request, socket, head) => clients.upgrade(request, socket, head, { hosts: hosts() }));
  return {
    async start(context, starting) {
      const id = await dialling.start(context, starting);
      expect(await clients.start(context, starting)).toBe(id);
      await once(server.listen(port, "127.0.0.1"), "listening");
      return id;
    },
    addresses: () => hosts().map((host) => `ws://${host}/`),
    send: (link, frame) => dialling.send(link, frame) && clients.send(link, frame),
    pause: (link) => ends.forEach((end) => end.pause(link)),
    resume: (link) => ends.forEach((end) => end.resume(link)),
    connect: (address, connecting) => dialling.connect(address, connecting),
    discovered: () => {},
    disconnect: async (peer) => void (await Promise.all(ends.map((end) => end.disconnect(peer)))),
    async stop() {
      server.close();
      await Promise.all(ends.map((end) => end.stop()));
    },
  };
}

async function start(transport: Transport, secrets = new Map<string, Uint8Array>()): Promise<TestPeer> {
  onTestFinished(() => transport.stop());
  return await new TestPeer(transport, secrets, INCARNATION).start();
}

/** A server that hangs up on everybody. */
async function deadAddress(): Promise<string> {
  const server = createServer().on("connection", (socket) => socket.destroy());
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return `ws://127.0.0.1:${(server.address() as AddressInfo).port}/`;
}

transportSuite({
  describe,
  it,
  isForClients: true,
  create: async () => ({
    transport: (_name, { at }) => bothEnds(at === undefined ? 0 : Number(new URL(at).port)),
    deadAddress: await deadAddress(),
  }),
});

describe("a client", () => {
  test("has the id that libp2p makes of its key, whichever made the key", async () => {
    const key = await generateKeyPair("Ed25519");
    const former = await start(webSocketTransport([]), new Map([["identity", privateKeyToProtobuf(key)]]));
    expect(former.id).toBe(peerIdFromPrivateKey(key).toString());
    const secrets = new Map<string, Uint8Array>();
    const { id } = await start(webSocketTransport([]), secrets);
    expect(peerIdFromPrivateKey(privateKeyFromProtobuf(secrets.get("identity") as Uint8Array)).toString()).toBe(id);
  });

  test("links to the first node that answers, and to the next when that stops", async () => {
    const [a, b] = [await start(bothEnds()), await start(bothEnds())];
    const client = await start(webSocketTransport([await deadAddress(), a.address, b.address]));
    await linked(client, a);
    expect([client.told[0], b.count("up")]).toMatchObject([{ code: "DIAL_FAILED" }, 0]);
    await a.transport.stop();
    await linked(client, b);
  });

  test("leaves its node for another only if it has another address", async () => {
    const [a, b] = [await start(bothEnds()), await start(bothEnds())];
    const [client, single] = [
      await start(webSocketTransport([a.address, b.address])),
      await start(webSocketTransport([a.address])),
    ];
    await Promise.all([linked(client, a), linked(single, a)]);
    expect([client, single].map(({ transport }) => transport.dialAnother?.())).toEqual([true, false]);
    await linked(client, b);
    expect(single.count("down")).toBe(0);
  });

  test("asks a silent node for a sign of life, then leaves it", async () => {
    const heard: string[] = [];
    const silent = new WebSocketServer({ host: "127.0.0.1", port: 0 }).on("connection", (socket) => {
      socket.on("message", (data: Buffer) => heard.push(String(data))).send(createChallenge("silent", INCARNATION));
    });
    onTestFinished(() => silent.close());
    await once(silent, "listening");
    const next = await start(bothEnds());
    const addresses = [`ws://127.0.0.1:${(silent.address() as AddressInfo).port}`, next.address];
    const client = await start(webSocketTransport(addresses, { heartbeatMs: 20 }));
    await linked(client, next);
    expect([client.told[1], heard[1]]).toMatchObject([{ reason: "reset" }, "?"]);
  });

  test("that is paused pushes back on its node", async () => {
    const node = await start(bothEnds());
    const client = await start(webSocketTransport([node.address]));
    await linked(client, node);
    client.transport.pause(client.linkTo(node));
    const answers = [1, 2, 3, 4].map(() => node.transport.send(node.linkTo(client), new Uint8Array(15_000)));
    expect(answers).toEqual([true, true, true, false]);
    client.transport.resume(client.linkTo(node));
    await node.until("drained", () => node.drains.length === 1);
  });

  test("is told when the node does not answer for the host that it dialled", async () => {
    const node = await start(bothEnds());
    const client = await start(webSocketTransport([node.address.replace("127.0.0.1", "localhost")]));
    await client.until("a notice", () => client.count("notice") > 0);
    const notice = { code: "NOT_ADMITTED", message: expect.stringContaining("--allow-host") };
    expect([client.told[1], ...node.told]).toMatchObject([notice, notice]);
  });

  test("names --allow-host when the server responds with 421", async () => {
    const server = createServer((_request, response) => response.writeHead(421).end()).listen(0, "127.0.0.1");
    onTestFinished(() => void server.close());
    await once(server, "listening");
    const { transport } = await start(webSocketTransport([]));
    const { port } = server.address() as AddressInfo;
    await expect(transport.connect(`ws://127.0.0.1:${port}/v1/link`)).rejects.toThrow(/421.*--allow-host/);
  });

  test.each(["ws://api.example/", "ws://127.0.0.1.example/", "api.example", "/v1/link"])("refuses %s", (address) => {
    expect(() => webSocketTransport([address])).toThrow(expect.objectContaining({ code: "BAD_ADDRESS" }));
  });
});

describe("a hostile client", () => {
  /** A socket that has its challenge, and the right proof for it. */
  async function challenged(address: string) {
    const socket = new WebSocket(address, PROTOCOL);
    onTestFinished(() => socket.terminate());
    const closed = new Promise<number>((resolve) => socket.on("error", () => {}).on("close", resolve));
    const [challenge] = (await once(socket, "message")) as [Buffer];
    const identity = await loadIdentity({ readSecret: async () => undefined, writeSecret: async () => {} });
    return { socket, closed, proof: await createProof(challenge, identity, INCARNATION, new URL(address).host) };
  }

  test.each<[string, (own: Uint8Array, other: Uint8Array) => Uint8Array]>([
    ["the proof of another challenge", (_own, other) => other],
    ["another's key", (own, other) => Buffer.concat([own.subarray(0, 64), other.subarray(64)])],
    ["a key that is no point", (own) => own.fill(0xff, 64, 96)],
    ["another incarnation", (own) => own.fill(1, 96, 104)],
    ["half a proof", (own) => own.subarray(0, 50)],
  ])("gets no link with %s, and no second try", async (_name, forge) => {
    const node = await start(bothEnds());
    const [own, other] = [await challenged(node.address), await challenged(node.address)];
    own.socket.send(forge(own.proof.slice(), other.proof));
    own.socket.send(own.proof);
    expect([await own.closed, node.told]).toEqual([4403, []]);
  });

  test.each<[string, (Uint8Array | string)[]]>([
    ["a frame that is too large", [new Uint8Array(FRAME_BYTES_MAX + 1)]],
    ["a credit for what was never sent", ["1"]],
    ["a text that is no credit", ["-1"]],
    ["frames beyond the window", Array.from({ length: 17 }, () => new Uint8Array(FRAME_BYTES_MAX))],
  ])("loses its link for %s", async (_name, messages) => {
    const node = await start(bothEnds());
    const { socket, proof } = await challenged(node.address);
    socket.send(proof);
    await node.until("the link", () => node.links.size === 1);
    for (const link of node.links.values()) node.transport.pause(link);
    for (const message of messages) socket.send(message);
    await node.until("its end", () => node.links.size === 0);
    expect([node.told.at(-1), node.frames]).toMatchObject([{ reason: "reset" }, []]);
  });

  test("loses its link when it credits frames without reading them", async () => {
    const node = await start(bothEnds());
    const { socket, proof } = await challenged(node.address);
    socket.send(proof);
    socket.pause();
    await node.until("the link", () => node.links.size === 1);
    const frame = new Uint8Array(FRAME_BYTES_MAX);
    for (let round = 0; round < 100 && node.links.size > 0; round++) {
      for (const link of node.links.values()) while (node.transport.send(link, frame));
      socket.send(String(4 * FRAME_BYTES_MAX));
      await node.until("an answer", () => node.drains.length > round || node.links.size === 0);
    }
    expect(node.links.size).toBe(0);
  });

  test("cannot keep others out with a thousand idle sockets", { tags: "deep" }, async () => {
    const node = await start(bothEnds());
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
    onTestFinished(() => void vi.useRealTimers());
    const oldest = await challenged(node.address);
    for (let count = 1; count < 1000; count++) await once(new WebSocket(node.address, PROTOCOL), "message");
    expect((await once(new WebSocket(node.address, PROTOCOL), "close"))[0]).toBe(1013);
    vi.advanceTimersByTime(2000);
    await linked(await start(webSocketTransport([node.address])), node);
    expect(await oldest.closed).toBe(1006);
  });

  test("is dropped when it is silent, after the proof or before", async () => {
    const node = await start(bothEnds(0, { heartbeatMs: 10 }));
    const after = await challenged(node.address);
    after.socket.send(after.proof);
    expect(await after.closed).toBe(1006);
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    onTestFinished(() => void vi.useRealTimers());
    const before = await challenged(node.address);
    vi.advanceTimersByTime(10_000);
    expect(await before.closed).toBe(1006);
  });
});
