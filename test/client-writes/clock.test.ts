// A device's clock is set back between two heartbeats.
import { expect, it } from "vitest";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { SERVER, onSite } from "./site.ts";

it.for([0, -7_200_000])("a put replaces the user's row that a revocation took from the device; step: %i ms", (stepMs) =>
  onSite(async (site) => {
    let [isRevoked, skewMs] = [false, 0];
    site.access = { identify: (id) => ({ id, rules: isRevoked ? {} : { write: [["cards"]] } }) };
    await site.serve();
    const { node, cards } = await site.open("ann", { now: () => Date.now() + skewMs });
    await cards.put({ board: "p", id: "x", title: "first" });
    await site.rest();
    isRevoked = true;
    site.server.node.recheckAccess({ user: "ann" });
    // With this write, the whole copy is set aside.
    await cards.put({ board: "p", id: "y" });
    await sleep(2000);
    isRevoked = false;
    site.server.node.recheckAccess({ user: "ann" });
    // The level has arrived, but not the state.
    await sleep(15);
    await node.disconnect("server");
    expect(cards.has(["p", "x"])).toBe(false);
    skewMs = stepMs;
    await cards.put({ board: "p", id: "x", title: "second" });
    await node.connect(SERVER);
    expect(await site.rest()).toBe(true);
    expect(site.server.cards.get(["p", "x"])?.title).toBe("second");
  }),
);
