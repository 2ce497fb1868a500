import { VersionVector } from "@coppice/crdt";
import { expect, test } from "vitest";
import { resolveOptions } from "../../node/node-options.ts";
import type { Group } from "../directory/group.ts";
import type { CoreEnvironment } from "./core-environment.ts";
import { PeerDifferences } from "./peer-differences.ts";
import { Peer } from "./peer.ts";
import { TransferWatch } from "./transfer-watch.ts";

const FRAGMENT = 2048;

function linked(): Peer {
  const peer = new Peer({ peer: "a", incarnation: "1", addresses: [] }, resolveOptions({}).limits);
  peer.fragmentBytes = FRAGMENT;
  return peer;
}

/** Sends one frame at a time. Returns how many of them have counted. */
function carry(watch: TransferWatch, peer: Peer, frames: number): number {
  return Array.from({ length: frames }).filter(() => {
    peer.drained();
    peer.flush(() => false);
    return watch.hasAdvanced([peer]);
  }).length;
}

test("small messages and a line that stands still do not count", () => {
  const [watch, peer] = [new TransferWatch(() => true), linked()];
  peer.post(new Uint8Array(20));
  expect(carry(watch, peer, 1)).toBe(0);
  peer.post(new Uint8Array(10 * FRAGMENT));
  expect([carry(watch, peer, 2), watch.hasAdvanced([peer])]).toEqual([2, false]);
});

test.for(["one link", "new links"])("a message that is repeated on %s counts three times", (how) => {
  const [watch, first] = [new TransferWatch(() => true), linked()];
  const counted = Array.from({ length: 5 }, () => {
    const peer = how === "one link" ? first : linked();
    peer.post(new Uint8Array(10 * FRAGMENT));
    return carry(watch, peer, 10);
  });
  expect(counted).toEqual([9, 8, 8, 0, 0]);
});

test("a message that is resumed counts on any number of links", () => {
  const [watch, message] = [new TransferWatch(() => true), new Uint8Array(30 * FRAGMENT)];
  for (let index = 0; index < 20; index += 2) {
    const peer = linked();
    peer.queue.starts = new WeakMap([[message, { id: 1, index }]]);
    peer.post(message);
    expect(carry(watch, peer, 3)).toBeGreaterThanOrEqual(2);
  }
});

test("a backlog of many messages counts to its end", () => {
  const [watch, peer] = [new TransferWatch(() => true), linked()];
  for (let count = 0; count < 10; count++) peer.post(new Uint8Array(3 * FRAGMENT));
  expect(carry(watch, peer, 30)).toBe(29);
});

test("credits count for what the transport holds, and not for endless traffic", () => {
  const [watch, peer] = [new TransferWatch(() => true), linked()];
  const counted = [1000, 100_000, 100_000, 100_000, 100_000].map((bytes) => {
    peer.post(new Uint8Array(bytes));
    peer.flush(() => true);
    return [0.75, 0.5, 0.25, 0].filter((part) => (peer.credited(part * bytes), watch.hasAdvanced([peer]))).length;
  });
  expect(counted).toEqual([0, 3, 2, 2, 0]);
});

test("a group that differs is reported as STUCK only once its transfer stands still", () => {
  const [peer, notices] = [linked(), [] as string[]];
  const core = {
    peers: { members: new Map([[peer.id, peer]]) },
    now: () => 0,
    notice: (code: string) => notices.push(code),
  };
  const differences = new PeerDifferences(core as unknown as CoreEnvironment);
  const group = { id: "g", key: "g", epoch: 1, vector: new VersionVector() } as Group;
  peer.post(new Uint8Array(30 * FRAGMENT));
  for (let round = 0; round < 20; round++) {
    peer.drained();
    peer.flush(() => false);
    differences.differs(peer, group);
  }
  expect(notices).toEqual([]);
  for (let round = 0; round < 5; round++) differences.differs(peer, group);
  expect(notices).toEqual(["STUCK"]);
});
