// A revocation takes a copy from the device, and access returns. The device's clock may be set back meanwhile.
// @module-tag deep
import { lwwRegister } from "coppice";
import { expect, it } from "vitest";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { browserGlobals, replaceGlobals } from "./browser.ts";
import { type Device, SERVER, type Site, onSite } from "./site.ts";

const ROW = { board: "p", id: "x" };

/** Returns a function that gives the access back. */
async function emptyCopy(site: Site, open: () => Promise<Device>): Promise<readonly [Device, () => void]> {
  let isRevoked = false;
  const revoke = (value: boolean): void => {
    isRevoked = value;
    site.server.node.recheckAccess({ user: "ann" });
  };
  site.access = { identify: (id) => ({ id, rules: isRevoked ? {} : { write: [["cards"]] } }) };
  await site.serve();
  const device = await open();
  await device.cards.put({ ...ROW, title: "first" });
  await site.rest();
  revoke(true);
  // With this write, the whole copy is set aside.
  await device.cards.put({ board: "p", id: "y" });
  await sleep(2000);
  return [device, () => revoke(false)];
}

const MOMENTS = [5, 15, 25, 35, 45, 200];

it.for(
  ["page", "tab"].flatMap((who) => MOMENTS.flatMap((ms) => [false, true].map((deletes) => ({ who, ms, deletes })))),
)(
  "a $who that is cut off $ms ms after access returns writes on the server's rows or not at all; deletes: $deletes",
  ({ who, ms, deletes }) =>
    onSite(async (site) => {
      using _ = { [Symbol.dispose]: replaceGlobals(browserGlobals()) };
      let skewMs = 0;
      const options = { now: () => Date.now() + skewMs };
      const [{ node, cards }, grant] = await emptyCopy(site, async () => {
        if (who === "page") return site.open("ann", options);
        await site.openTab("ann", options);
        return site.openTab("ann", options);
      });
      grant();
      await sleep(ms);
      await node.disconnect("server");
      skewMs = -7_200_000;
      let expected = deletes ? undefined : "second";
      try {
        void cards.put({ ...ROW, title: "second" });
        if (deletes) void cards.delete(["p", "x"]);
      } catch (error) {
        if ((error as { code: string }).code !== "FORBIDDEN" || ms === MOMENTS.at(-1)) throw error;
        expected = "first";
      }
      await node.connect(SERVER);
      expect(await site.rest()).toBe(true);
      expect([site.server.cards, cards].map((each) => each.get(["p", "x"])?.title)).toEqual([expected, expected]);
    }),
);

it.for(["page", "tab"])("a %s that starts offline dates no write before a time that the server has sent", (who) =>
  onSite(async (site) => {
    using _ = { [Symbol.dispose]: replaceGlobals(browserGlobals()) };
    const [id, type] = [["values", "v"], lwwRegister<string>()];
    site.types.push(type);
    await site.serve();
    const stored = await site.server.node.open(id, type);
    await stored.mutate((register) => register.set("first"));
    await sleep(1000);
    await site.open("ann");
    await site.rest();
    await site.close("ann");
    const options = { now: () => Date.now() - 7_200_000 };
    site.isOffline = true;
    if (who === "tab") await site.openTab("ann", options);
    const { node } = await site[who === "tab" ? "openTab" : "open"]("ann", options);
    await (await node.open(id, type)).mutate((register) => register.set("second"));
    await node.connect(SERVER);
    expect(await site.rest()).toBe(true);
    expect(stored.value()).toBe("second");
  }),
);
