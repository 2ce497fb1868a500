// Which messages pass a large one on a link that takes one frame at a time.
import { VersionVector, parseActor } from "@coppice/crdt";
import { expect, test } from "vitest";
import { DEFAULT_LIMITS } from "../limits.ts";
import { NO_POINT } from "../sync/consistency/member-reads.ts";
import { SERVER_HELLO } from "../sync/peer-protocol.ts";
import { Reassembly, unpackFrame } from "../wire/frames.ts";
import { decodeAnyMessage, encodeAnyMessage } from "../wire/member-codec.ts";
import type { Events, Message } from "../wire/messages.ts";
import { Peer } from "./peer.ts";

const ref = (key: string, epoch = 1) => ({ key, type: "map", epoch });
const write = (key: string, bytes = 10): Events => ({
  kind: "events",
  group: ref(key),
  repaired: false,
  wants: "nothing",
  run: new Uint8Array(bytes),
});
const photo = write("photo", 500_000);
const after = { key: "photo", actor: parseActor("1".repeat(32)), seq: 1 };
const deletion: Message = { kind: "vector", group: ref("deleted", 2), intent: "tell", vector: new VersionVector() };
const heartbeat: Message = { kind: "heartbeat", now: 1, hash: 0, hears: undefined };
const bundle = (...keys: string[]): Message => ({ kind: "bundle", parts: keys.map((key) => write(key)) });

function narrowLink(limits = DEFAULT_LIMITS, now?: () => number) {
  const peer = new Peer({ peer: "a", incarnation: "", addresses: [] }, limits);
  const reassembly = new Reassembly(2 ** 24);
  const arrived: string[] = [];
  const receive = (bytes: Uint8Array | undefined): void => {
    const message = bytes && decodeAnyMessage(bytes);
    if (message?.kind === "fragment") receive(reassembly.add(message));
    else if (message !== undefined) arrived.push("group" in message ? message.group.key : message.kind);
  };
  const tick = (...messages: readonly Message[]) => {
    for (const it of messages) peer.post(encodeAnyMessage(it), "group" in it ? it.group.key : undefined);
    peer.flush((_, frame) => {
      unpackFrame(frame).forEach(receive);
      return false;
    }, now);
  };
  const carry = (frames = 200) => {
    for (let n = 0; n < frames; n++) {
      peer.drained();
      tick();
    }
    return arrived.join(" ");
  };
  return { peer, tick, carry };
}

test.for([
  [499, "photo a"],
  [500, "a photo"],
] as const)("between members, a write that has waited for %i ms arrives as in: %s", ([waitedMs, order]) => {
  let now = 0;
  const { tick, carry } = narrowLink(DEFAULT_LIMITS, () => now);
  tick(photo);
  tick(write("a"));
  now = waitedMs;
  expect(carry()).toBe(order);
});

test.for<[string, Message[][], string]>([
  ["another group's write passes", [[photo], [write("a")]], "a photo"],
  ["a control message passes, also in the same tick", [[photo, heartbeat]], "heartbeat photo"],
  ["a write passes several large ones", [[photo], [write("b", 99_000)], [write("a")]], "a photo b"],
  ["a write of the same tick stays, and so does the next", [[photo, write("a")], [write("a")]], "photo a a"],
  ["a transaction stays whole", [[photo], [write("a"), write("photo")], [write("b")]], "b photo a photo"],
  ["a bundle holds back all its groups", [[photo], [bundle("a", "photo")], [write("a")]], "photo bundle a"],
  ["a bundle of other groups passes", [[photo], [bundle("a", "b")]], "bundle photo"],
  ["a write stays behind the one that it names", [[photo], [{ ...write("a"), after }]], "photo a"],
  [
    "a large write does not hold back the group that it names",
    [[{ ...photo, after: { ...after, key: "a" } }], [write("a")]],
    "a photo",
  ],
  ["a deletion keeps its place", [[photo], [deletion], [write("a"), heartbeat]], "heartbeat photo deleted a"],
  ["fences stay", [[photo], [SERVER_HELLO, { ...NO_POINT, key: "fence" }], [write("a")]], "a photo hello point"],
  ["a question about the large group stays", [[photo], [{ ...NO_POINT, key: "photo", id: 1 }]], "photo point"],
  ["a question about another group passes", [[photo], [{ ...NO_POINT, key: "a", id: 1 }]], "point photo"],
])("%s", ([, ticks, order]) => {
  const { peer, tick, carry } = narrowLink();
  for (const messages of ticks) tick(...messages);
  expect(carry()).toBe(order);
  expect([peer.queueBytes, peer.hasRoom]).toEqual([0, true]);
});

test("small writes neither starve a large one nor use up the queue", () => {
  const { tick, carry } = narrowLink({ ...DEFAULT_LIMITS, queueBytesMax: 100_000 });
  tick(photo);
  for (let n = 0; n < 40; n++) {
    tick(write("a", 1000));
    carry(1);
  }
  expect(carry(0)).toContain("photo");
  expect(carry().split(" ")).toHaveLength(41);
});

test("what a credential has passed waits for the answer", () => {
  const { peer, tick, carry } = narrowLink();
  tick(photo);
  tick({ kind: "credential", isReply: false, serial: 2, credentials: ["next"] });
  expect(carry()).toBe("credential");
  peer.queue.awaitsLogin = false;
  expect(carry()).toBe("credential photo");
});
