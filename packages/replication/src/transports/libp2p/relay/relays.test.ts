import { afterEach, expect, test } from "vitest";
import { LOOPBACK } from "../lab.test-support.ts";
import { type Libp2pTransportOptions, libp2pTransport } from "../libp2p-transport.ts";
import { decodeMessage, encodeMessage } from "./hop-message.ts";
import { RelayLab, carries } from "./relay-lab.test-support.ts";
import { type RelayOptions, startRelay } from "./relay-server.ts";
import { relays } from "./relays.ts";

const ID = "12D3KooWGzh3UkLxWKbQkYbW2VQqyYhWYbFVXnNZ4cVVaUAQLCGc";
const RELAY = `/ip4/127.0.0.1/tcp/1/p2p/${ID}`;

const lab = new RelayLab();
afterEach(() => lab.close());

test("two devices link through a relay, and directly once they learn a direct address", async () => {
  const relay = await lab.relay();
  const [a, b] = await lab.pair(relay.addresses(), { listen: [LOOPBACK] });
  const [relayed = "", direct = ""] = b.transport.addresses();
  expect(relayed).toBe(`${relay.addresses()[0]}/p2p-circuit/p2p/${b.id}`);
  // A relayed peer is not on this machine, so it is not told loopback addresses.
  expect(a.linkTo(b)).toEqual({
    peer: b.id,
    incarnation: b.incarnation,
    addresses: [relayed],
    isDialled: true,
    isRelayed: true,
  });
  await carries(a, b);

  a.transport.discovered([direct], "peers");
  for (const peer of [a, b]) await peer.until("a second link", () => peer.count("up") === 2);
  expect([a.linkTo(b).isRelayed, b.linkTo(a).isRelayed]).toEqual([undefined, undefined]);
  await expect.poll(() => relay.status().circuits).toBe(0);
  const { forwardedBytes } = relay.status();
  await carries(b, a);
  expect(relay.status()).toMatchObject({ forwardedBytes, reservations: 2 });
});

test.each<[object, string]>([
  [{ listen: [LOOPBACK] }, "needs to know whom it serves"],
  [{ listen: [], allow: "any" }, "needs an address in listen"],
  [{ listen: [LOOPBACK], allow: ["alice"] }, "is not a peer id"],
  [{ listen: [LOOPBACK], allow: "any", guests: "no" }, "guests must be a boolean"],
  [{ listen: [LOOPBACK], allow: "any", circuitsMax: 0 }, "circuitsMax"],
  [{ listen: [LOOPBACK], allow: "any", reservationMs: 2 ** 31 }, "more than a week"],
  [{ listen: [LOOPBACK], alow: "any" }, "has no option alow"],
])("startRelay refuses %j", async (options, message) => {
  await expect(startRelay(options as RelayOptions)).rejects.toMatchObject({
    code: "INVALID_OPTIONS",
    message: expect.stringContaining(message),
  });
});

test("unusable relay addresses and options are refused at once", () => {
  const relayed = `${RELAY}/p2p-circuit/p2p/${ID}`;
  for (const address of ["/ip4/127.0.0.1/tcp/1", relayed, "r.example:4001"]) {
    expect(() => relays([address])).toThrow(expect.objectContaining({ code: "BAD_ADDRESS" }));
  }
  expect(() => libp2pTransport({ relays: [RELAY] } as unknown as Libp2pTransportOptions)).toThrow("result of relays(");
  expect(() => libp2pTransport({ peers: [relayed] })).toThrow("pass `relays: relays([])`");
  for (const address of [
    `${RELAY}/p2p-circuit`,
    `/ip4/127.0.0.1/tcp/1/p2p-circuit/p2p/${ID}`,
    `${relayed}/p2p-circuit/p2p/${ID}`,
  ]) {
    expect(() => libp2pTransport({ relays: relays([]), peers: [address] })).toThrow("one relay and the peer");
  }
});

test("hop messages are protocol buffers, and truncated ones are refused", () => {
  const bytes = encodeMessage([1, 2], [3, Uint8Array.of(7)], [5, 204]);
  expect([...bytes]).toEqual([0x08, 2, 0x1a, 1, 7, 0x28, 0xcc, 1]);
  expect(decodeMessage(bytes).get(5)).toBe(204);
  for (const length of [1, 3, 4, 6, 7]) expect(() => decodeMessage(bytes.subarray(0, length))).toThrow(/./);
});
