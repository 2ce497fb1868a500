// A rebased write replaces only what its original had seen, also if a later write has replaced more.
import { expect, it } from "vitest";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { onSite, rowsOf } from "./site.ts";

it("a rebased deletion spares a concurrent row that a refused write has replaced", () =>
  onSite(async (site) => {
    await site.serve();
    const { cards } = await site.open("ann");
    await cards.put({ board: "p", id: "x", title: "first" });
    await site.rest();
    // The server's write reaches the client while the client's own are on their way.
    await site.server.cards.put({ board: "p", id: "x", title: "concurrent" });
    await sleep(2);
    void cards.put({ board: "p", id: "y", title: "bad" });
    await sleep(1);
    void cards.delete(["p", "x"]);
    while (!cards.has(["p", "x"])) await sleep(1);
    void cards.put({ board: "p", id: "x", title: "bad" });
    expect(await site.rest()).toBe(true);
    expect(rowsOf(site.server)).toEqual(["p.x"]);
    expect(cards.get(["p", "x"])?.title).toBe("concurrent");
  }));
