import { expect, it } from "vitest";
import { DEFAULT_LIMITS } from "../limits.ts";
import { FRAGMENT_BYTES } from "../wire/frames.ts";
import { Peer, takesList } from "./peer.ts";

it("a peer that takes nothing makes a node hold a bounded queue, whatever is queued for it", () => {
  const peer = new Peer(
    { peer: "slow", incarnation: "0123456789abcdef", addresses: [] },
    { ...DEFAULT_LIMITS, queueBytesMax: 10_000 },
  );
  const message = new Uint8Array(1000);
  // The transport takes one frame, and no more.
  peer.post(message);
  peer.flush(() => false);
  for (let index = 0; index < 100; index++) peer.post(message, `key${index}`);
  expect(peer.queueBytes).toBe(10_000);
  expect(peer.postIfRoom(message)).toBe(false);
  for (let index = 0; index < 100; index++) peer.post(message);
  expect(peer.queueBytes).toBe(20_000);
  peer.drained();
  expect(peer.flush(() => true)).toHaveLength(90);
});

it("a group that is written to faster than a link carries leaves room for the others", () => {
  const peer = new Peer({ peer: "slow", incarnation: "0123456789abcdef", addresses: [] }, DEFAULT_LIMITS);
  const message = new Uint8Array(100_000);
  const post = (key: string): void => {
    for (let index = 0; index < 10; index++) peer.post(message, key);
  };
  // While the transport takes all, whatever one tick brings goes out.
  post("busy");
  expect(peer.queueBytes).toBe(1_000_000);
  peer.flush(() => false);
  // One message makes the backlog long, and two more are the group's share.
  post("busy");
  expect(peer.queueBytes).toBe(300_000);
  post("other");
  expect(peer.queueBytes).toBe(500_000);
  peer.drained();
  expect(peer.flush(() => true)).toEqual(["busy", "other"]);
  post("busy");
  expect(peer.queueBytes).toBe(1_000_000);
});

it("a list that is asked for again and again is queued once, until it has left", () => {
  const peer = new Peer({ peer: "a", incarnation: "", addresses: [] }, DEFAULT_LIMITS);
  expect([takesList(peer, "d"), takesList(peer, "d"), takesList(peer, "e")]).toEqual([true, false, true]);
  peer.post(new Uint8Array(10));
  peer.flush(() => false);
  expect(takesList(peer, "d")).toBe(true);
  peer.post(new Uint8Array(10));
  peer.flush(() => true);
  expect(takesList(peer, "d")).toBe(false);
});

it("a large message goes to the transport only as fast as that takes it", () => {
  const peer = new Peer({ peer: "a", incarnation: "", addresses: [] }, DEFAULT_LIMITS);
  let frames = 0;
  peer.post(new Uint8Array(2_000_000), "key");
  peer.flush(() => ++frames < 2);
  expect(frames).toBe(2);
  peer.drained();
  peer.flush(() => ++frames > 0);
  expect(frames).toBe(Math.ceil(2_000_000 / FRAGMENT_BYTES));
});

it("the message that ends a response is queued behind a state that exceeds the queue's limit", () => {
  const peer = new Peer({ peer: "a", incarnation: "", addresses: [] }, { ...DEFAULT_LIMITS, queueBytesMax: 1000 });
  peer.answer(new Uint8Array(5000), "key");
  peer.reply(new Uint8Array(10), "key");
  expect(peer.queueBytes).toBe(5010);
});
