// What a member needs to catch up on a link that it has dialled, on the virtual clock.
import { gCounter } from "@coppice/crdt";
import { expect, test } from "vitest";
import { Crowd } from "./crowd.ts";

const ONE_WAY_MS = 50;
const QUIET = { syncIntervalMs: 1e6, heartbeatMs: 1e6 };

/** Without `isDialled`, only the comparison finds the missed write. Round trips count from the moment that the link is up. */
async function reconnect(order: string, isDialled: boolean, furtherGroups = 0) {
  const crowd = new Crowd(1, { faults: { delayMs: [ONE_WAY_MS, ONE_WAY_MS] }, peerExchange: false });
  const [one, other] = [await crowd.add(QUIET), await crowd.add(QUIET)];
  const [leaf, hub] = one.name < other.name === (order === "lower") ? [one, other] : [other, one];
  const linkUp = leaf.core.linkUp.bind(leaf.core);
  let linkedAt = 0;
  for (const { group } of [leaf, hub]) group.handles++;
  leaf.core.linkUp = (link) => {
    linkedAt = crowd.now;
    linkUp(Object.assign(link, { isDialled }));
  };
  for (let index = 0; index < furtherGroups; index++) {
    const group = leaf.core.open(["crowd", index], gCounter, false);
    group.handles++;
    leaf.core.load(group, () => crowd.increment({ ...leaf, group }));
  }
  crowd.increment(hub);
  crowd.link(leaf, hub);
  crowd.run(2000);
  void leaf.transport.disconnect(hub.name);
  crowd.run(2000);
  crowd.increment(hub);
  crowd.run(100);
  crowd.traffic.bytes = 0;
  crowd.link(leaf, hub);
  crowd.runUntil(() => crowd.allHave(2), 2000);
  const roundTrips = Math.round((crowd.now - linkedAt) / ONE_WAY_MS) / 2;
  crowd.run(2000);
  return { roundTrips, bytes: crowd.traffic.bytes };
}

test.each(["lower", "higher"])("a member with the %s id saves a round trip, for no more bytes", async (order) => {
  const [early, compared] = [await reconnect(order, true), await reconnect(order, false)];
  expect(early.roundTrips).toBeLessThanOrEqual(Math.min(1.5, compared.roundTrips - 1));
  expect(early.bytes).toBeLessThanOrEqual(compared.bytes);
});

test("a member with many open groups only compares", async () => {
  expect(await reconnect("lower", true, 50)).toEqual(await reconnect("lower", false, 50));
});
