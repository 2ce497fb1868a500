// A table's partition is revoked and granted again.
// @module-tag deep
import { openTable } from "coppice/collections";
import { expect, it } from "vitest";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { browserGlobals, replaceGlobals } from "./browser.ts";
import { CARDS, type Device, SERVER, type Site, onSite, rowsOf } from "./site.ts";

const FORBIDDEN = expect.objectContaining({ code: "FORBIDDEN" });

/** Starts the server. Resolves with a function that grants or revokes the table, and waits until devices have heard. */
async function serve(site: Site, level = "write"): Promise<(isGranted: boolean) => Promise<void>> {
  let rules = { [level]: [["cards"]] };
  site.access = { identify: (id) => ({ id, rules }) };
  await site.serve();
  return async (isGranted) => {
    rules = isGranted ? { [level]: [["cards"]] } : {};
    site.server.node.recheckAccess();
    await sleep(2000);
  };
}

/** Leaves a device that knows the level `none` of the partition `q`, but no longer has the group, and has tried to write to it. */
async function writeToEmptied(site: Site, grant: (isGranted: boolean) => Promise<void>): Promise<Device> {
  await grant(false);
  const first = await site.open("ann");
  first.cards.put({ board: "q", id: "refused" });
  await site.rest();
  const device = await site.open("ann");
  await site.rest();
  expect(device.node.group(["cards", "q"])).toBeUndefined();
  for (const id of ["a", "b"]) expect(() => device.cards.put({ board: "q", id })).toThrow(FORBIDDEN);
  return device;
}

it("a partition that has refused a write takes one after the grant", () =>
  onSite(async (site) => {
    const grant = await serve(site);
    const { cards } = await writeToEmptied(site, grant);
    await grant(true);
    await cards.put({ board: "q", id: "c" });
    await site.rest();
    expect(rowsOf(site.server)).toEqual(["q.c"]);
  }));

it("a refused write leaves no handle that keeps the partition on the device", () =>
  onSite(async (site) => {
    const { node, cards } = await writeToEmptied(site, await serve(site));
    cards.close();
    expect(node.group(["cards", "q"])).toBeUndefined();
  }));

it("an emptied partition is filled again without a failure of its table", () =>
  onSite(async (site) => {
    const grant = await serve(site);
    await site.server.cards.put({ board: "p", id: "x" });
    const device = await site.open("ann");
    await site.rest();
    const revoked = grant(false);
    device.cards.put({ board: "p", id: "refused" });
    await revoked;
    await grant(true);
    expect(rowsOf(device)).toEqual(["p.x"]);
    expect(site.notices.filter((notice) => notice.includes("SUBSCRIBER_FAILED"))).toEqual([]);
  }));

it("tabs that were opened without the permission show an unchanged partition after the grant", async () => {
  const restore = replaceGlobals(browserGlobals());
  try {
    await onSite(async (site) => {
      const grant = await serve(site);
      await site.server.cards.put({ board: "p", id: "x" });
      await site.open("ann");
      await site.rest();
      await grant(false);
      await site.close("ann");
      const tabs = [await site.openTab("ann"), await site.openTab("ann")];
      await site.rest();
      expect(tabs.map(rowsOf)).toEqual([[], []]);
      await grant(true);
      expect(tabs.map(rowsOf)).toEqual([["p.x"], ["p.x"]]);
    });
  } finally {
    restore();
  }
});

it("a tab writes to a partition that a refusal has emptied in another tab", async () => {
  const restore = replaceGlobals(browserGlobals());
  try {
    await onSite(async (site) => {
      const grant = await serve(site);
      const [first, second] = [await site.openTab("ann"), await site.openTab("ann")];
      await site.rest();
      const revoked = grant(false);
      first.cards.put({ board: "q", id: "refused" });
      await revoked;
      second.cards.close();
      const cards = await openTable(second.node, CARDS);
      await grant(true);
      await cards.put({ board: "q", id: "x" });
      await site.rest();
      expect(rowsOf(site.server)).toEqual(["q.x"]);
    });
  } finally {
    restore();
  }
});

it("a reader who may write after a reload can create the partition that was refused", () =>
  onSite(async (site) => {
    let level = "read";
    site.access = { identify: (id) => ({ id, rules: { [level]: [["cards"]] } }) };
    await site.serve();
    (await site.open("ann")).cards.put({ board: "q", id: "refused" });
    await site.rest();
    await site.close("ann");
    level = "write";
    const { cards } = await site.open("ann");
    await site.rest();
    await cards.put({ board: "q", id: "a" });
    await site.rest();
    expect(rowsOf(site.server)).toEqual(["q.a"]);
  }));

it.for([-8, 8])("a revoked copy keeps its retained writes when the device's clock jumps by %i days", (jump) =>
  onSite(async (site) => {
    const grant = await serve(site);
    const backup = await site.backup("server");
    let days = 0;
    const { cards } = await site.open("ann", { now: () => Date.now() + days * 86_400_000 });
    await cards.put({ board: "p", id: "a" });
    await site.rest();
    await grant(false);
    cards.close();
    days = jump;
    await sleep(15_000);
    await site.close("ann");
    await grant(true);
    await site.serve(backup);
    await site.open("ann");
    await site.rest();
    expect(rowsOf(site.server)).toEqual(["p.a"]);
  }),
);

/** Deletes the partition `p` after an offline start with a clock that is `days` ahead, and then connects. */
async function deleteOffline(site: Site, days: number): Promise<Device> {
  await site.open("ann");
  await site.rest();
  site.isOffline = true;
  const device = await site.open("ann", { now: () => Date.now() + days * 86_400_000 });
  site.isOffline = false;
  await device.node.delete(["cards", "p"]);
  await device.node.connect(SERVER);
  await site.rest();
  return device;
}

it("a revoked copy leaves although an earlier deletion was made with a clock far ahead", () =>
  onSite(async (site) => {
    // The server's clock advances too. `onSite` restores it.
    const now = Date.now.bind(Date);
    let days = 0;
    Date.now = () => now() + days * 86_400_000;
    const grant = await serve(site, "delete");
    await site.server.cards.put({ board: "p", id: "x" });
    const { node, cards } = await deleteOffline(site, 400);
    await (await openTable(site.server.node, CARDS, { recreate: true })).put({ board: "p", id: "y" });
    await site.rest();
    await grant(false);
    cards.close();
    expect(node.group(["cards", "p"])).toBeDefined();
    days = 8;
    await sleep(5000);
    expect(node.group(["cards", "p"])).toBeUndefined();
  }));

it("a deletion that has waited offline for over a week is retained from its confirmation", () =>
  onSite(async (site) => {
    await serve(site, "delete");
    await site.server.cards.put({ board: "p", id: "x" });
    const backup = await site.backup("server");
    (await deleteOffline(site, -8)).cards.close();
    await site.rest();
    await site.close("ann");
    await site.serve(backup);
    await site.open("ann");
    await site.rest();
    expect(rowsOf(site.server)).toEqual([]);
  }));

it("a re-created partition keeps its retained writes when it is revoked after a kill", () =>
  onSite(async (site) => {
    const grant = await serve(site, "delete");
    await site.server.cards.put({ board: "p", id: "x" });
    const { node, cards } = await site.open("ann");
    await sleep(500);
    const backup = await site.backup("server");
    await node.delete(["cards", "p"]);
    cards.close();
    const again = await openTable(node, CARDS, { recreate: true });
    await sleep(300);
    await again.put({ board: "p", id: "a" });
    await sleep(2500);
    const killed = await site.backup("ann");
    await site.close("ann");
    site.disks.set("ann", killed);
    await grant(false);
    await site.open("ann");
    await sleep(5000);
    await site.close("ann");
    await grant(true);
    await site.serve(backup);
    await site.open("ann");
    await site.rest();
    expect(rowsOf(site.server)).toEqual(["p.a"]);
  }));

it.for(["client", "tab"])("a revoked copy is emptied after seven days while a %s keeps its table open", (kind) =>
  onSite(async (site) => {
    using _ = { [Symbol.dispose]: replaceGlobals(browserGlobals()) };
    const now = Date.now.bind(Date);
    let days = 0;
    Date.now = () => now() + days * 86_400_000;
    const grant = await serve(site);
    await site.server.cards.put({ board: "p", id: "x" });
    if (kind === "tab") await site.openTab("ann");
    const device = await (kind === "tab" ? site.openTab("ann") : site.open("ann"));
    await device.cards.put({ board: "p", id: "y" });
    await site.rest();
    await grant(false);
    const events: unknown[] = [];
    for (days of [6, 8]) {
      await sleep(5000);
      events.push(device.node.group(["cards", "p"])?.events);
    }
    expect(events).toEqual([2, 0]);
    expect(await device.node.listSetAside()).toEqual([]);
    await grant(true);
    await device.cards.put({ board: "p", id: "z" });
    await site.rest();
    expect([device, site.server].map(rowsOf)).toEqual([0, 1].map(() => ["p.x", "p.y", "p.z"]));
  }),
);
