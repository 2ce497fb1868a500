import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { circuitRelayServer } from "@libp2p/circuit-relay-v2";
import { generateKeyPair } from "@libp2p/crypto/keys";
import type { Connection, Stream } from "@libp2p/interface";
import { noise } from "@libp2p/noise";
import { tcp } from "@libp2p/tcp";
import { yamux } from "@libp2p/yamux";
import { multiaddr } from "@multiformats/multiaddr";
import { createLibp2p } from "libp2p";
import { afterEach, describe, expect, test } from "vitest";
import { type TestPeer, linked } from "../../../testing/test-peer.ts";
import { LOOPBACK, noticed, pause } from "../lab.test-support.ts";
import { createNetworkKey } from "../network-key.ts";
import { FrameType, PROTOCOL, encodeFrames, encodeHello } from "../wire.ts";
import * as hop from "./hop-message.ts";
import { RelayLab, carries, notices } from "./relay-lab.test-support.ts";

const { HOP_PROTOCOL, STOP_PROTOCOL, Hop, HopType, Status, Stop, readMessage, sendMessage } = hop;
const MIB = 1024 * 1024;

const lab = new RelayLab();
afterEach(() => lab.close());

const listenAt = (addresses: readonly string[]): string[] => addresses.map((at) => at.replace(/\/p2p\/.*/, ""));

/** A device that is not running: its id, and the secrets to start it with. */
async function identity(): Promise<{ id: string; secrets: Map<string, Uint8Array> }> {
  const secrets = new Map<string, Uint8Array>();
  const peer = await lab.start({ listen: [] }, secrets);
  await peer.transport.stop();
  return { id: peer.id, secrets };
}

/** The library's relay, which has its own protocol code. */
async function stockRelay(applyDefaultLimit: boolean) {
  const node = await createLibp2p({
    privateKey: await generateKeyPair("Ed25519"),
    addresses: { listen: [LOOPBACK] },
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    services: { relay: circuitRelayServer({ reservations: { applyDefaultLimit } }) },
  });
  lab.alsoStop(() => node.stop());
  return { node, addresses: node.getMultiaddrs().map(String) };
}

async function request(connection: Connection, ...fields: hop.Field[]): Promise<{ stream: Stream; status: unknown }> {
  const stream = await connection.newStream(HOP_PROTOCOL);
  sendMessage(stream, ...fields);
  return { stream, status: (await readMessage(stream, AbortSignal.timeout(60_000))).get(Hop.status) };
}

describe("a relay that is down", () => {
  test("delays no start, raises one notice, and is used once it runs; it stores only its key", async () => {
    const data = lab.directory();
    const first = await lab.relay({ data });
    const addresses = first.addresses();
    await first.close();
    const b = await lab.device(addresses);
    const a = await lab.device(addresses, { peers: [b.address] });
    await b.until("a notice", () => noticed(b, "RELAY_FAILED") !== undefined);
    await pause(700);
    await lab.relay({ data, listen: listenAt(addresses) });
    await linked(a, b);
    await carries(a, b);
    expect(notices(b, "RELAY_FAILED")).toEqual([expect.stringContaining("cannot be reached")]);
    expect(readdirSync(data)).toEqual(["relay-identity.key"]);
    expect(statSync(join(data, "relay-identity.key")).mode & 0o777).toBe(0o600);
  });

  test("carries the link again after each restart", async () => {
    const data = lab.directory();
    let relay = await lab.relay({ data });
    const addresses = relay.addresses();
    const [a, b] = await lab.pair(addresses);
    for (let restart = 0; restart < 2; restart++) {
      await relay.close();
      for (const peer of [a, b]) await peer.until("no link", () => peer.links.size === 0);
      relay = await lab.relay({ data, listen: listenAt(addresses) });
      await linked(a, b);
      await carries(b, a);
    }
  });

  test("is replaced by the second one", async () => {
    const [first, second] = [await lab.relay(), await lab.relay()];
    const [a, b] = await lab.pair([...first.addresses(), ...second.addresses()]);
    await first.close();
    for (const peer of [a, b]) await peer.until("a second link", () => peer.count("up") > 1 && peer.links.size > 0);
    await carries(a, b);
    expect(second.status().forwardedBytes).toBeGreaterThan(0);
  });
});

describe("reservations", () => {
  test("keep one link and a dialable device through three lifetimes", async () => {
    const relay = await lab.relay({ reservationMs: 4_000 });
    const [a, b] = await lab.pair(relay.addresses());
    await pause(12_500);
    await carries(a, b);
    expect([a.count("down"), b.count("down"), b.count("notice")]).toEqual([0, 0, 0]);
    expect(relay.status().grants).toBeGreaterThanOrEqual(8);
    await (await lab.device([])).transport.connect(b.address);
  });

  test("expire without a renewal", async () => {
    const relay = await lab.relay({ reservationMs: 2_000 });
    const connection = await (await lab.intruder()).node.dial(multiaddr(relay.addresses()[0]));
    expect(await request(connection, [Hop.type, HopType.reserve])).toMatchObject({ status: Status.ok });
    await expect.poll(() => relay.status()).toMatchObject({ grants: 1, reservations: 0, connections: 0 });
  });

  test("are refused by a full relay, and end with their connection", async () => {
    const relay = await lab.relay({ reservationsMax: 1 });
    const a = await lab.device(relay.addresses());
    await expect.poll(() => relay.status().reservations).toBe(1);
    const b = await lab.device(relay.addresses());
    await b.until("a notice", () => noticed(b, "RELAY_FAILED")?.includes("it is full") === true);
    await a.transport.stop();
    await expect.poll(() => relay.status()).toMatchObject({ grants: 2, reservations: 1 });
    await (await lab.device([])).transport.connect(b.address);
  });

  test("at a node that is not a relay raise a notice", async () => {
    const device = await lab.device([(await lab.start()).address]);
    await device.until("a notice", () => noticed(device, "RELAY_FAILED")?.includes("is not a relay") === true);
  });
});

describe("admission", () => {
  test("only allowed devices can be dialled, and guests dial only those", async () => {
    const { id, secrets } = await identity();
    const relay = await lab.relay({ allow: [id] });
    const allowed = await lab.device(relay.addresses(), {}, secrets);
    const stranger = await lab.device(relay.addresses());
    await stranger.until("a notice", () => noticed(stranger, "RELAY_FAILED")?.includes(`add ${stranger.id}`) === true);
    await expect(allowed.transport.connect(stranger.address)).rejects.toMatchObject({
      code: "DIAL_FAILED",
      message: expect.stringContaining("not connected to that relay"),
    });
    expect(await stranger.transport.connect(allowed.address)).toMatchObject({ peer: id, isRelayed: true });
  });

  test("without guests, a stranger cannot dial either", async () => {
    const { id, secrets } = await identity();
    const relay = await lab.relay({ allow: [id], guests: false });
    const allowed = await lab.device(relay.addresses(), {}, secrets);
    await expect((await lab.device([])).transport.connect(allowed.address)).rejects.toMatchObject({
      code: "DIAL_FAILED",
    });
    await expect.poll(() => relay.status()).toMatchObject({ reservations: 1, refusals: { "not-allowed": 1 } });
    expect(relay.status().forwardedBytes).toBe(0);
  });

  test("a network key admits those that have it, also over WebSockets", async () => {
    const networkKey = createNetworkKey();
    const relay = await lab.relay({ networkKey, listen: [`${LOOPBACK}/ws`] });
    const [a, b] = await lab.pair(relay.addresses(), { networkKey });
    await carries(a, b);
    const other = await lab.device(relay.addresses(), { networkKey: createNetworkKey() });
    await other.until("a notice", () => noticed(other, "RELAY_FAILED")?.includes("network key") === true);
    expect(relay.status().reservations).toBe(2);
  });

  test("the relay itself gets no link", async () => {
    const relay = await stockRelay(false);
    const device = await lab.device(relay.addresses, { allow: [] });
    await expect.poll(() => relay.node.services.relay.reservations.size).toBe(1);
    const greet = async (connection: Connection): Promise<void> => {
      const body = encodeHello("ffffffffffffffff", []);
      (await connection.newStream(PROTOCOL)).send(encodeFrames([{ type: FrameType.hello, body }], body.length + 4));
    };
    await Promise.allSettled(relay.node.getConnections().map(greet));
    await device.until("a refusal", () => noticed(device, "NOT_ADMITTED") !== undefined);
    expect(device.count("up")).toBe(0);
  });

  test("a transport without the option dials no relayed address", async () => {
    const relay = await lab.relay();
    const [plain, device] = [await lab.start(), await lab.device(relay.addresses())];
    await expect(plain.transport.connect(device.address)).rejects.toMatchObject({ code: "BAD_ADDRESS" });
    expect(relay.status().connections).toBeLessThanOrEqual(1);
  });
});

describe("libp2p's own relay", () => {
  test("carries a link when its limits are off", async () => {
    const relay = await stockRelay(false);
    const [a, b] = [await lab.device([]), await lab.device(relay.addresses)];
    await expect.poll(() => relay.node.services.relay.reservations.size).toBe(1);
    await a.transport.connect(b.address);
    await linked(a, b);
    await carries(a, b);
  });

  test("is refused with its default limits, for links and for invites", async () => {
    const relay = await stockRelay(true);
    const b = await lab.device(relay.addresses);
    await b.until("a notice", () => noticed(b, "RELAY_LIMITED") !== undefined);
    const a = await lab.device([]);
    await expect(a.transport.connect(b.address)).rejects.toMatchObject({ code: "RELAY_LIMITED" });
    const invitation = { addresses: [b.address], invite: Uint8Array.of(1) };
    await expect(lab.device([], { invitation })).rejects.toMatchObject({ code: "RELAY_LIMITED" });
    expect([a.count("up"), b.count("up")]).toEqual([0, 0]);
  });
});

describe("circuits", () => {
  test("are limited for each peer and in total, and freed when they end", async () => {
    const relay = await lab.relay({ circuitsPerPeerMax: 1, circuitsMax: 2 });
    const full = { message: expect.stringContaining("limit of circuits") };
    const [a, b] = await lab.pair(relay.addresses());
    const c = await lab.device(relay.addresses());
    await expect(c.transport.connect(b.address)).rejects.toMatchObject(full);
    await lab.pair(relay.addresses());
    const d = await lab.device(relay.addresses());
    await expect(c.transport.connect(d.address)).rejects.toMatchObject(full);
    await a.transport.stop();
    await expect.poll(() => relay.status().circuits).toBe(1);
    await c.transport.connect(b.address);
  });

  test("hold less than 1 MiB for a reader that stalls, delay no other circuit, and lose nothing", async () => {
    const relay = await lab.relay();
    const [reader, writer] = [await lab.intruder(), await lab.intruder()];
    let stalled: Stream | undefined;
    await reader.node.handle(STOP_PROTOCOL, async (stream) => {
      await readMessage(stream, AbortSignal.timeout(60_000));
      sendMessage(stream, [Stop.type, 1], [Stop.status, Status.ok]);
      stream.pause();
      stalled = stream;
    });
    const address = multiaddr(relay.addresses()[0]);
    await request(await reader.node.dial(address), [Hop.type, HopType.reserve]);
    const target = hop.encodeMessage([hop.Peer.id, reader.node.peerId.toMultihash().bytes]);
    const { stream } = await request(await writer.node.dial(address), [Hop.type, HopType.connect], [Hop.peer, target]);
    let [sent, received, mostBuffered] = [0, 0, 0];
    const fill = (): void => {
      for (; sent < 16 * MIB && stream.writeBufferLength === 0; sent += MIB / 16) stream.send(new Uint8Array(MIB / 16));
      mostBuffered = Math.max(mostBuffered, relay.status().bufferedBytes);
    };
    const timer = setInterval(fill, 1);
    lab.alsoStop(() => clearInterval(timer));
    await expect.poll(() => mostBuffered).toBeGreaterThan(0);
    await carries(...(await lab.pair(relay.addresses())));
    await pause(300);
    expect(sent).toBeLessThan(2 * MIB);

    stalled?.addEventListener("message", ({ data }) => (received += data.byteLength));
    stalled?.resume();
    await expect.poll(() => received).toBe(16 * MIB);
    expect(mostBuffered).toBeLessThan(MIB);
  });

  test.each([LOOPBACK, `${LOOPBACK}/ws`])("carry floods in both directions at once, at %s", async (listen) => {
    const [a, b] = await lab.pair((await lab.relay({ listen: [listen] })).addresses());
    const frame = new Uint8Array(200_000);
    const flood = async (from: TestPeer, to: TestPeer): Promise<void> => {
      const link = from.linkTo(to);
      for (let index = 0; index < 40; index++) {
        const drains = from.drains.length;
        if (!from.transport.send(link, frame)) await from.until("drained", () => from.drains.length > drains);
      }
      await to.until("all frames", () => to.frames.length === 40);
    };
    await Promise.all([flood(a, b), flood(b, a)]);
    expect([a.count("down"), b.count("down")]).toEqual([0, 0]);
  });

  test("are not opened by a malformed request, and the relay goes on", async () => {
    const relay = await lab.relay();
    const connection = await (await lab.intruder()).node.dial(multiaddr(relay.addresses()[0]));
    for (const type of [HopType.connect, HopType.status, 99]) {
      const status = type === HopType.connect ? Status.malformedMessage : Status.unexpectedMessage;
      expect(await request(connection, [Hop.type, type])).toMatchObject({ status });
    }
    expect(await request(connection, [Hop.type, HopType.connect], [Hop.peer, Uint8Array.of(255)])).toMatchObject({
      status: Status.malformedMessage,
    });
    await expect(request(connection, [Hop.peer, new Uint8Array(20_000)])).rejects.toThrow(/./);
    await carries(...(await lab.pair(relay.addresses())));
  });
});
