// @module-tag deep
// Scripts that end in a wrong result. `late-values.test.ts` has another one.
import { lwwMap } from "coppice";
import { transact } from "coppice/collections";
import { expect, it } from "vitest";
import { expectKnownLimit } from "../harness/known-limit.ts";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { slowChannels } from "./browser.ts";
import { type Cards, SERVER, onSite, rowsOf } from "./site.ts";

/** A tab makes a transaction over two partitions, of which the server refuses one part. Returns its rows on the server. */
function rowsOfRefusedTransaction(hasEarlierRefusal: boolean): Promise<string[]> {
  return onSite(async (site) => {
    using channels = slowChannels();
    await site.serve();
    for (const board of ["p", "q"]) await site.server.cards.put({ board, id: "first" });
    const [leader, busy] = [await site.openTab("ann"), await site.openTab("ann")];
    expect(await site.rest()).toBe(true);
    const pair = (cards: Cards, id: string, title: string) =>
      transact(() => void [cards.put({ board: "p", id }), cards.put({ board: "q", id, title })]);

    channels.holdMessagesTo(1);
    if (hasEarlierRefusal) await leader.cards.put({ board: "q", id: "slip", title: site.refused });
    await sleep(500);
    await leader.node.disconnect("server");
    pair(busy.cards, "refused", site.refused).catch(() => {});
    await sleep(500);
    expect([rowsOf(leader).includes("p.refused"), rowsOf(busy).includes("q.slip")]).toEqual([true, false]);
    await pair(leader.cards, "accepted", "good");
    for (let count = 0; count < 250; count++) await leader.cards.put({ board: "q", id: `filler ${count}` });
    channels.release();
    await sleep(500);
    expect(rowsOf(leader)).toEqual(expect.arrayContaining(["p.refused", "q.refused"]));
    await leader.node.connect(SERVER);
    await sleep(30_000);
    expect(rowsOf(site.server)).toContain("q.filler 249");
    return rowsOf(site.server).filter((row) => row.endsWith(".refused"));
  });
}

it("no part of a refused transaction counts", async () => {
  expect(await rowsOfRefusedTransaction(false)).toEqual([]);
});

// The two transactions then lie in opposite orders in the two partitions. The client takes them for too large, and sends each part alone.
it("known limit: a part of a refused transaction counts if its tab has not heard of an earlier refusal", async () => {
  expectKnownLimit(await rowsOfRefusedTransaction(true), { right: [], today: ["p.refused"] });
});

/** Bob writes offline to a group that he may not read, in a storage that Ann has used. Returns how many states are set aside. */
function statesSetAside(hasUnsentDeletion: boolean): Promise<number> {
  const [id, type] = [["values"], lwwMap<number>()];
  return onSite(async (site) => {
    site.types.push(type);
    site.access = {
      identify: (user) => ({ id: user, rules: { delete: user === "ann" ? [["cards"], id] : [["cards"]] } }),
    };
    await site.serve();
    const ann = await site.open("device", { user: "ann", credential: "ann" });
    await (await ann.node.open(id, type)).mutate((map) => map.set("ann", 1), { ack: { replicas: 1 } });
    await ann.node.disconnect("server");
    if (hasUnsentDeletion) await ann.node.delete(id);

    site.isOffline = true;
    const bob = await site.open("device", { user: "bob", credential: "bob" });
    await (await bob.node.open(id, type, { recreate: true })).mutate((map) => map.set("bob", 1));
    await bob.node.connect(SERVER);
    await sleep(120_000);
    expect((await site.server.node.open(id, type)).value()).toEqual({ ann: 1 });
    return (await bob.node.listSetAside()).length;
  });
}

it("a forbidden write in a shared storage is set aside", async () => {
  expect(await statesSetAside(false)).toBe(1);
});

it("known limit: a forbidden write waits for another user's unsent deletion instead of being set aside", async () => {
  expectKnownLimit(await statesSetAside(true), { right: 1, today: 0 });
});
