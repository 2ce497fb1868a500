// The relay and its client against nodes that speak circuit relay v2 byte by byte.
import { publicKeyFromProtobuf } from "@libp2p/crypto/keys";
import { noise } from "@libp2p/noise";
import { tcp } from "@libp2p/tcp";
import { yamux } from "@libp2p/yamux";
import { multiaddr } from "@multiformats/multiaddr";
import { type Libp2p, createLibp2p } from "libp2p";
import { afterEach, expect, test } from "vitest";
import { LOOPBACK } from "../lab.test-support.ts";
import { HOP_PROTOCOL, type Message, STOP_PROTOCOL, decodeMessage, innerField, readMessage } from "./hop-message.ts";
import { RelayLab } from "./relay-lab.test-support.ts";
import { reserve } from "./reservation.ts";

const lab = new RelayLab();
afterEach(() => lab.close());

const { signal } = new AbortController();
const LARGEST = [...Array<number>(9).fill(255), 1];
/** Field 15 in each wire type. The group contains a field 1. */
const UNKNOWN = [120, ...LARGEST, 121, ...new Uint8Array(8), 122, 129, 0, 7, 123, 8, 9, 124, 125, 0, 0, 0, 0];

async function answering(protocol: string, bytes: number[]): Promise<Libp2p> {
  const stack = { transports: [tcp()], connectionEncrypters: [noise()], streamMuxers: [yamux()] };
  const node = await createLibp2p({ addresses: { listen: [LOOPBACK] }, ...stack });
  lab.alsoStop(async () => node.stop());
  await node.handle(protocol, async (stream) => {
    await readMessage(stream, signal);
    stream.send(Uint8Array.of(bytes.length, ...bytes));
  });
  return node;
}

test("the relay skips unknown fields, signs a voucher, and answers each failure with its status", async () => {
  const relay = await lab.relay();
  const node = await answering(STOP_PROTOCOL, [8, 1, 32, 203, 1]);
  const ask = async (bytes: number[]): Promise<Message> => {
    const stream = await node.dialProtocol(multiaddr(relay.addresses()[0]), HOP_PROTOCOL);
    stream.send(Uint8Array.of(bytes.length, ...bytes));
    return readMessage(stream, signal);
  };
  const envelope = decodeMessage(innerField(await ask([8, 0, ...UNKNOWN]), 3, 3) as Uint8Array);
  const [key, payload] = [publicKeyFromProtobuf(envelope.get(1) as Uint8Array), envelope.get(3) as Uint8Array];
  const signed = Uint8Array.of(17, ...Buffer.from("libp2p-relay-rsvp"), 2, 3, 2, payload.length, ...payload);
  expect([key.toString(), await key.verify(signed, envelope.get(5) as Uint8Array)]).toEqual([relay.id, true]);
  const id = node.peerId.toMultihash().bytes;
  const statuses: unknown[] = [];
  for (const request of [
    [8, 1, 18, id.length + 2, 10, id.length, ...id],
    [8, 2],
    [8, 1],
    [8],
    [8, 0, 123],
    [8, 1, 18, 1, 10],
    [18, ...LARGEST],
  ])
    statuses.push((await ask(request)).get(5));
  expect(statuses).toEqual([203, 401, 400, 400, 400, 400, 400]);
});

test.for<[number[], string]>([
  [[8, 0, 16, 0, ...UNKNOWN], "reserved"],
  [[8, 0, 16, ...LARGEST], "RELAY_LIMITED"],
  [[8, 1], "RELAY_LIMITED"],
])("a device refuses only limits above 0: %#", async ([limit, outcome]) => {
  const relay = await answering(HOP_PROTOCOL, [8, 2, 34, limit.length, ...limit, 40, 100, ...UNKNOWN]);
  const connection = await (await answering(STOP_PROTOCOL, [])).dial(relay.getMultiaddrs());
  expect(
    await reserve(connection, "").then(
      () => "reserved",
      ({ code }: { code: string }) => code,
    ),
  ).toBe(outcome);
});
