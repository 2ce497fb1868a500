// @module-tag deep
// Two tabs put transactions into two partitions in opposite orders.
import { transact } from "coppice/collections";
import { expect, it } from "vitest";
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

// After an earlier refusal, the two transactions lie in opposite orders in the two partitions, and further apart than the window.
it.for([false, true])(
  "no part of a refused transaction counts; its tab has missed a refusal: %s",
  async (hasMissed) => {
    expect(await rowsOfRefusedTransaction(hasMissed)).toEqual([]);
  },
);
