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

const slowly = (token: string) => () => sleep(200).then(() => token);

it.for([
  ["offline", { user: "ann", credential: "ann" }],
  ["offline", { credential: "ann" }],
  ["offline", { user: "ann", credential: () => new Promise<string>(() => {}) }],
  ["online", { user: "ann", credential: slowly("ann") }],
] as const)("writes through a signed-out leader that is %s are not the last user's: %o", ([link, options]) =>
  onSite(async (site) => {
    using _ = { [Symbol.dispose]: replaceGlobals(browserGlobals()) };
    const written = await serve(site);
    const visit = async (user: string): Promise<void> => {
      const tab = await site.openTab("device", { user, credential: user });
      await stayOnline(tab);
      await tab.node.close();
    };
    await visit("bob");
    const guest = await site.openTab("device", { credential: [] });
    if (link === "online") await stayOnline(guest);
    const ann = await site.openTab("device", options);
    await ann.cards.put({ board: "p", id: "x" });
    await sleep(1000);
    await ann.node.close();
    await guest.node.close();
    await visit("bob");
    expect(written).toEqual([]);
    await visit("ann");
    expect(written).toEqual(["x by ann"]);
  }),
);

it.for([
  [1, true, "stay"],
  [2, true, "stay"],
  [2, false, "stay"],
  [1, true, "close"],
  [1, false, "close"],
] as const)(
  "a tab with an opaque credential keeps its writes: %i guests, a last user %s, tabs %s",
  ([guests, hasLast, end]) =>
    onSite(async (site) => {
      using _ = { [Symbol.dispose]: replaceGlobals(browserGlobals()) };
      const written = await serve(site);
      const visit = async (credential: string): Promise<void> => {
        await stayOnline(await site.open("device", { credential }));
        await site.close("device");
      };
      if (hasLast) await visit("bob");
      const tabs: Device[] = [];
      while (tabs.length < guests) tabs.push(await site.openTab("device", { credential: [] }));
      if (!hasLast) await tabs[0]?.cards.put({ board: "q", id: "guest" });
      let calls = 0;
      const ann = await site.openTab("device", { credential: () => slowly(`ann@${end === "stay" ? calls++ : 0}`)() });
      await ann.cards.put({ board: "p", id: "x" });
      await sleep(2000);
      if (end === "stay") await stayOnline(ann);
      for (const { node } of [...tabs, ann]) await node.close();
      await visit("bob");
      await stayOnline(await site.open("device", { credential: () => "ann@0" }));
      const guest = hasLast ? [] : [`guest by ${end === "stay" ? "ann" : "bob"}`];
      expect(written.toSorted()).toEqual([...guest, "x by ann"]);
    }),
);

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
    for (const credential of ["bob", "ann"]) await stayOnline(await site.open("device", { credential }));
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

it("writes that the server holds as copies do not displace another user's on a restored device", () =>
  onSite(async (site) => {
    await serve(site);
    const visit = (user: string) => site.open("device", { user, credential: user });
    for (const user of ["bob", "ann"]) await (await visit(user)).cards.put({ board: "p", id: user });
    const backup = await site.backup("device");
    const setAside = async (): Promise<number> => {
      const ann = await visit("ann");
      await stayOnline(ann);
      return (await ann.node.listSetAside()).length;
    };
    expect(await setAside()).toBe(1);
    await site.close("device");
    site.disks.set("device", backup);
    expect(await setAside()).toBe(0);
  }));
