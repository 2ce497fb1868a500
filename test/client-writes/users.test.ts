// @module-tag deep
// Whose writes a storage holds when guests, users and refused credentials take turns.
import { checkRows } from "coppice/collections";
import { expect, it } from "vitest";
import { sleep, within } from "../simulation/fleet/virtual-time.ts";
import { browserGlobals, replaceGlobals } from "./browser.ts";
import { CARDS, type Device, SERVER, type Site, onSite } from "./site.ts";

/** Starts the server, and returns a list that gets each accepted row with its user. */
async function serve(site: Site): Promise<string[]> {
  const written: string[] = [];
  site.isOffline = true;
  site.access = {
    identify: (token) =>
      token === "typo" ? undefined : { id: token.replace(/@.*/, ""), rules: { write: [["cards"]] } },
    checks: [checkRows(CARDS, ({ user, after }) => void written.push(`${after?.id} by ${user.id}`))],
  };
  await site.serve();
  return written;
}

/** A takeover forgets `connect`. */
async function stayOnline({ node }: Device): Promise<void> {
  for (let tries = 0; tries < 10; tries++, await sleep(300))
    if (node.peers().length === 0) await within(500, node.connect(SERVER));
}

it("a guest's writes follow a tab whose credential changes at each call", () =>
  onSite(async (site) => {
    using _ = { [Symbol.dispose]: replaceGlobals(browserGlobals()) };
    const written = await serve(site);
    await (await site.openTab("device", { credential: [] })).cards.put({ board: "p", id: "x" });
    let calls = 0;
    await stayOnline(await site.openTab("device", { credential: () => `ann@${calls++}` }));
    expect(written).toEqual(["x by ann"]);
  }));

it("two guests give way in turn while offline", () =>
  onSite(async (site) => {
    using _ = { [Symbol.dispose]: replaceGlobals(browserGlobals()) };
    const written = await serve(site);
    const tabs: Device[] = [];
    for (const credential of [[], [], "ann"]) tabs.push(await site.openTab("device", { credential }));
    await sleep(1000);
    await tabs[2]?.cards.put({ board: "p", id: "x" });
    for (const { node } of tabs) await node.close();
    await expect(site.open("device", { user: "bob", credential: "bob" })).rejects.toMatchObject({
      code: "INVALID_OPTIONS",
    });
    await stayOnline(await site.open("device", { credential: "ann" }));
    expect(written).toEqual(["x by ann"]);
  }));

it("a guest's tab that becomes the leader again gives way again", () =>
  onSite(async (site) => {
    using _ = { [Symbol.dispose]: replaceGlobals(browserGlobals()) };
    const written = await serve(site);
    await site.openTab("device", { credential: [] });
    const first = await site.openTab("device", { credential: "ann" });
    await stayOnline(first);
    const second = await site.openTab("device", { credential: "ann" });
    await first.node.close();
    await second.cards.put({ board: "p", id: "x" });
    await stayOnline(second);
    expect(written).toEqual(["x by ann"]);
  }));

it("a guest's writes outlast a credential that no server has answered", () =>
  onSite(async (site) => {
    const written = await serve(site);
    await (await site.open("device", { credential: [] })).cards.put({ board: "p", id: "x" });
    await site.open("device", { credential: "ann@1" });
    await stayOnline(await site.open("device", { credential: "ann@2" }));
    expect(written).toEqual(["x by ann"]);
  }));

it.for(["typo", () => "typo"])(
  "a guest's writes outlast a sign-up with a credential that is refused: %o",
  (credential) =>
    onSite(async (site) => {
      const written = await serve(site);
      await (await site.open("device", { credential: [] })).cards.put({ board: "p", id: "x" });
      await stayOnline(await site.open("device", { credential }));
      await stayOnline(await site.open("device", { credential: "ann" }));
      expect(written).toEqual(["x by ann"]);
    }),
);
