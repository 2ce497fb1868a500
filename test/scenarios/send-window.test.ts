// The window of the real transports: little enters a line that does not move, and nothing stays behind at the end.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { createNode, lwwMap, memoryStorage } from "coppice";
import { webSocketClients } from "coppice/http";
import { libp2pTransport } from "coppice/libp2p";
import { webSocketTransport } from "coppice/websocket";
import { describe, expect, onTestFinished, test } from "vitest";
import { LoopbackProxy } from "../support/loopback-proxy.ts";

const map = lwwMap<Uint8Array>();
const common = { types: [map], peerExchange: false };

async function members() {
  const transport = libp2pTransport({ listen: ["/ip4/127.0.0.1/tcp/0"], allow: "any" });
  const host = await createNode({ storage: memoryStorage(), ...common, transport });
  const proxy = await LoopbackProxy.open(0, Number(host.addresses()[0]?.split("/")[4]));
  const device = await createNode({ storage: memoryStorage(), ...common, transport: libp2pTransport({ listen: [] }) });
  await device.connect(`/ip4/127.0.0.1/tcp/${proxy.port}/p2p/${host.id}`);
  return { host, device, proxy };
}

async function clientAndServer() {
  const http = createServer();
  await once(http.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void http.close());
  const proxy = await LoopbackProxy.open(0, (http.address() as AddressInfo).port);
  const clients = webSocketClients().attach(http, { hosts: [`127.0.0.1:${proxy.port}`] });
  const access = { identify: (id: string) => ({ id, rules: { write: [["photos"]] } }) };
  const host = await createNode({ storage: memoryStorage(), ...common, clients, access });
  const transport = webSocketTransport([`ws://127.0.0.1:${proxy.port}/v1/link`]);
  return {
    host,
    proxy,
    device: await createNode({ types: [map], storage: memoryStorage(), credential: "ann", transport }),
  };
}

describe.for([
  ["libp2p", members],
  ["a WebSocket", clientAndServer],
] as const)("over %s", { tags: "deep" }, ([, link]) => {
  async function setUp() {
    const { host, device, proxy } = await link();
    onTestFinished(async () => void (await Promise.all([host.close(), device.close(), proxy.close()])));
    const [here, there] = [await device.open(["photos"], map), await host.open(["photos"], map)];
    await here.mutate((it) => it.set("first", Uint8Array.of(1)), { ack: { replicas: 1 }, timeoutMs: 60_000 });
    const put = (replica: typeof here, key: string, bytes: number) =>
      replica.mutate((it) => it.set(key, new Uint8Array(randomBytes(bytes))));
    return { device, proxy, here, there, put, sent: () => device.peers()[0]?.bytesOut ?? 0 };
  }

  test("two large writes wait at their nodes while the line stands still, and then cross", async () => {
    const { proxy, here, there, put, sent } = await setUp();
    proxy.cut();
    await Promise.all([put(here, "up", 900_000), put(there, "down", 900_000)]);
    await expect.poll(sent).toBeGreaterThan(30_000);
    expect(sent()).toBeLessThan(100_000);
    proxy.heal();
    await expect.poll(() => [here, there].map((replica) => replica.read((it) => it.size))).toEqual([3, 3]);
    expect(Buffer.from(there.value()["up"] ?? []).equals(here.value()["up"] as Uint8Array)).toBe(true);
  });

  test("a node that closes sends what has waited for the window", async () => {
    const { device, here, there, put } = await setUp();
    await put(here, "last", 120_000);
    await device.close();
    await expect.poll(() => there.read((it) => it.has("last"))).toBe(true);
  });
});
