// A promise says "refused" only when no copy of the write is left that could be sent, even after a crash.
import { saveState } from "coppice";
import { transact } from "coppice/collections";
import type { SimulatedDisk } from "coppice/testing";
import { describe, expect, it } from "vitest";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { slowChannels } from "./browser.ts";
import { CARDS, type Cards, type Device, SERVER, type Site, onSite, rowsOf } from "./site.ts";

const CONFIRMED = { ack: { replicas: 1 }, timeoutMs: 60_000 };

function put(cards: Cards, id: string, title = "good"): Promise<string> {
  return Promise.resolve(transact(() => void cards.put({ board: "p", id, title }), CONFIRMED)).then(
    () => "acknowledged",
    (error: { code: string }) => error.code,
  );
}

/** Starts a server with the row `p.first`. Returns a function that changes the level of Ann. */
async function serve(site: Site): Promise<(level: "none" | "read" | "write") => void> {
  let level = "write";
  site.access = { identify: (id) => ({ id, rules: level === "none" ? {} : { [level]: [["cards"]] } }) };
  await site.serve();
  await site.server.cards.put({ board: "p", id: "first" });
  return (next) => {
    level = next;
    site.server.node.recheckAccess({ user: "ann" });
  };
}

describe.for(["client", "leader tab", "follower tab"])("a %s with a write that is forbidden", (kind) => {
  /** The write is stored, and the device has just connected. */
  async function prepare(site: Site) {
    const setLevel = await serve(site);
    const leader = await (kind === "client" ? site.open("ann") : site.openTab("ann"));
    const writer = kind === "follower tab" ? await site.openTab("ann") : leader;
    await site.rest();
    await leader.node.disconnect("server");
    const outcome = put(writer.cards, "x");
    await sleep(100);
    setLevel("read");
    await leader.node.connect(SERVER);
    const disk = site.disks.get("ann") as SimulatedDisk;
    const close = (): Promise<unknown> => Promise.allSettled([writer.node.close(), leader.node.close()]);
    /** Whether the write counts when the device starts from `copy`, and may write again. */
    const counts = async (copy: SimulatedDisk): Promise<boolean> => {
      disk.faults.fail = undefined;
      await close();
      setLevel("write");
      site.disks.set("ann", copy);
      await site.open("ann");
      await sleep(2000);
      return site.server.cards.has(["p", "x"]);
    };
    return { outcome, disk, close, counts };
  }

  it("does not send it after a power cut that follows the rejection", () =>
    onSite(async (site) => {
      using _ = slowChannels();
      const { outcome, disk, counts } = await prepare(site);
      expect(await outcome).toBe("FORBIDDEN");
      expect(await counts(disk.afterPowerCut())).toBe(false);
    }));

  it("does not report a refusal that it could not store", () =>
    onSite(async (site) => {
      using _ = slowChannels();
      const { outcome, disk, counts } = await prepare(site);
      disk.faults.fail = (operation) => (operation === "write" ? new Error("no room") : undefined);
      expect([await outcome, await counts(disk.clone())]).toEqual(["STORAGE_FAILED", true]);
    }));

  it("rejects with CLOSED if the node is closed while it stores the refusal", () =>
    onSite(async (site) => {
      using _ = slowChannels();
      const { outcome, disk, close, counts } = await prepare(site);
      const write = disk.write.bind(disk);
      let crashed: SimulatedDisk | undefined;
      disk.write = (ops, sync) => {
        if (!crashed && sync && ops.some((op) => "key" in op && op.key.includes("cards"))) {
          crashed = disk.clone();
          void close();
        }
        write(ops, sync);
      };
      expect([await outcome, await counts(crashed as SimulatedDisk)]).toEqual(["CLOSED", true]);
    }));
});

describe("a tab's write that crosses the news of a replaced state", () => {
  /** The leader sets a write of its own aside, and may write again before the tabs hear of each other. */
  async function cross(site: Site, write: (tab: Device) => Promise<string>) {
    using channels = slowChannels();
    const setLevel = await serve(site);
    const leader = await site.openTab("ann");
    const tab = await site.openTab("ann");
    await site.rest();
    await leader.node.disconnect("server");
    channels.hold(1);
    void put(leader.cards, "early");
    await sleep(100);
    setLevel("read");
    await leader.node.connect(SERVER);
    await sleep(1000);
    const outcome = write(tab);
    setLevel("write");
    await sleep(1000);
    channels.release();
    await site.rest();
    await tab.cards.put({ board: "p", id: "next" });
    expect(await site.rest()).toBe(true);
    expect(rowsOf(tab)).toEqual(rowsOf(site.server));
    const listed = (await tab.node.listSetAside()).flatMap(({ writes = [] }) => writes.flatMap(({ keys }) => keys));
    return { outcome: await outcome, rows: rowsOf(site.server), listed };
  }

  it("is not sent by the leader after the tab has set it aside", () =>
    onSite(async (site) => {
      expect(await cross(site, ({ cards }) => put(cards, "late"))).toMatchObject({
        outcome: "FORBIDDEN",
        rows: ["p.first", "p.next"],
        listed: ["p\0early", "p\0late"],
      });
    }));

  it("takes the other parts of its transaction with it", () =>
    onSite(async (site) => {
      const both = ({ cards }: Device): Promise<string> =>
        Promise.resolve(
          transact(
            () => void [cards.put({ board: "p", id: "late" }), cards.put({ board: "q", id: "late" })],
            CONFIRMED,
          ),
        ).then(
          () => "acknowledged",
          (error: { code: string }) => error.code,
        );
      expect(await cross(site, both)).toMatchObject({ outcome: "FORBIDDEN", rows: ["p.first", "p.next"] });
    }));

  it.for([1, 2, 3])("is acknowledged as stored only when the leader has its copy, after %i replacements", (rounds) =>
    onSite(async (site) => {
      using channels = slowChannels();
      await serve(site);
      const leader = await site.openTab("ann");
      const { node, cards } = await site.openTab("ann");
      await site.rest();
      channels.hold(1);
      expect(await put(leader.cards, "early", "bad")).toBe("WRITE_REFUSED");
      const write = cards.put({ board: "p", id: "late" }).then(() => (site.disks.get("ann") as SimulatedDisk).clone());
      for (let round = 1; round < rounds; round++) {
        // The call of the tab arrives, and then its answer. The copy is on its way when the state is replaced again.
        for (let message = 0; message < 2; message++) {
          await sleep(50);
          channels.release();
          channels.hold(1);
        }
        expect(await put(leader.cards, `early${round}`, "bad")).toBe("WRITE_REFUSED");
      }
      await leader.node.disconnect("server");
      for (let message = 0; message < 4; message++) {
        await sleep(50);
        channels.release();
        channels.hold(1);
      }
      channels.release();
      const crashed = await write;
      await Promise.all([node.close(), leader.node.close()]);
      site.disks.set("ann", crashed);
      site.isOffline = true;
      expect(rowsOf(await site.open("ann"))).toEqual(["p.first", "p.late"]);
    }),
  );
});

describe("a slow tab whose leader changes", () => {
  async function prepare(site: Site) {
    const setLevel = await serve(site);
    await site.server.cards.put({ board: "q", id: "first" });
    const [leader, next, tab] = [await site.openTab("ann"), await site.openTab("ann"), await site.openTab("ann")];
    await site.rest();
    await leader.node.disconnect("server");
    const change = async (): Promise<void> => {
      await leader.node.close();
      await next.node.connect(SERVER);
      await sleep(1000);
    };
    return { setLevel, leader, next, tab, change };
  }

  it.for(["none", "read"] as const)("does not bring back a row that was forbidden at the level %s", (level) =>
    onSite(async (site) => {
      using channels = slowChannels();
      const { setLevel, leader, tab, change } = await prepare(site);
      const insertion = put(tab.cards, "x");
      await sleep(100);
      channels.hold(2);
      void tab.cards.update(["p", "x"], { title: "changed" });
      setLevel(level);
      await leader.node.connect(SERVER);
      await sleep(1000);
      setLevel("write");
      await sleep(1000);
      // The leader ends before its news of the lost permission has left.
      channels.hold(2);
      channels.release();
      await change();
      await sleep(5000);
      const listed = (await tab.node.listSetAside()).flatMap(({ writes = [] }) => writes.flatMap(({ keys }) => keys));
      expect([await insertion, rowsOf(site.server), listed]).toEqual([
        "FORBIDDEN",
        ["p.first", "q.first"],
        ["p\0x", "p\0x"],
      ]);
    }),
  );

  async function listed({ node }: Device): Promise<string[]> {
    return (await node.listSetAside()).flatMap(({ writes = [] }) => writes.flatMap(({ keys }) => keys));
  }

  it.for(["read", "none"] as const)("lists the write that no leader has taken, at the level %s", (level) =>
    onSite(async (site) => {
      using channels = slowChannels();
      const { setLevel, leader, tab, change } = await prepare(site);
      await leader.cards.put({ board: "p", id: "early" });
      await sleep(100);
      channels.hold(2);
      const outcome = put(tab.cards, "late");
      setLevel(level);
      await change();
      channels.release();
      expect([await outcome, await listed(tab)]).toEqual(["FORBIDDEN", ["p\0early", "p\0late"]]);
    }),
  );

  it.for([true, false])("does not list a write again that the former leader has taken, counting: %s", (counts) =>
    onSite(async (site) => {
      using channels = slowChannels();
      const { setLevel, leader, tab, change } = await prepare(site);
      await leader.cards.put({ board: "p", id: "early" });
      await sleep(100);
      channels.hold(2);
      void tab.cards.put({ board: "p", id: "late" });
      await sleep(100);
      channels.step();
      await sleep(100);
      // The leader ends before it has answered.
      channels.hold(2);
      if (!counts) setLevel("none");
      await change();
      setLevel("none");
      await sleep(1000);
      channels.release();
      await sleep(1000);
      expect(site.server.cards.has(["p", "late"])).toBe(counts);
      expect(await listed(tab)).toEqual(counts ? [] : ["p\0early", "p\0late"]);
    }),
  );

  it.for([
    { what: "counts", counts: true, aside: [] },
    { what: "counts in a group that is emptied later", counts: true, aside: ["p\0owed"] },
    { what: "is set aside", counts: false, aside: ["p\0early", "p\0late"] },
  ])("learns from the store after two changes that its write $what", ({ counts, aside }) =>
    onSite(async (site) => {
      using channels = slowChannels();
      const { setLevel, leader, next, tab, change } = await prepare(site);
      await leader.cards.put({ board: "p", id: "early" });
      await sleep(100);
      channels.hold(2);
      const outcome = put(tab.cards, "late");
      // The question about the write arrives, and then the write. No leader's answer does.
      for (let message = 0; message < 2; message++, channels.step()) await sleep(100);
      await sleep(100);
      if (!counts) setLevel("none");
      await change();
      await next.node.disconnect("server");
      if (aside.includes("p\0owed")) await next.cards.put({ board: "p", id: "owed" });
      setLevel("none");
      await next.node.connect(SERVER);
      await sleep(1000);
      await next.node.close();
      channels.hold(2);
      await sleep(1000);
      channels.release();
      await tab.node.connect(SERVER);
      expect([await outcome, site.server.cards.has(["p", "late"])]).toEqual([
        counts ? "acknowledged" : "FORBIDDEN",
        counts,
      ]);
      await sleep(1000);
      expect(await listed(tab)).toEqual(aside);
    }),
  );

  it.for([true, false])("keeps a write whose rebase is not stored, and the leader closes: %s", (closes) =>
    onSite(async (site) => {
      using _ = slowChannels();
      const { leader, next, tab } = await prepare(site);
      const { faults } = site.disks.get("ann") as SimulatedDisk;
      await leader.cards.put({ board: "p", id: "early", title: "bad" });
      await sleep(100);
      await leader.node.connect(SERVER);
      // The server has refused the first write, and its state is on its way.
      await sleep(45);
      faults.fail = (operation) => (operation === "write" ? new Error("no room") : undefined);
      const outcome = put(tab.cards, "late");
      await sleep(1000);
      await expect(tab.node.open(["cards", "p"], CARDS.type).then((replica) => replica.synced())).rejects.toMatchObject(
        { code: "STORAGE_FAILED" },
      );
      if (closes) await leader.node.close().catch(() => {});
      faults.fail = undefined;
      await sleep(1000);
      await next.node.connect(SERVER);
      expect([await outcome, await listed(tab)]).toEqual(["acknowledged", ["p\0early"]]);
      expect(rowsOf(site.server)).toEqual(["p.first", "p.late", "q.first"]);
    }),
  );

  it("has no part of a transaction sent alone", () =>
    onSite(async (site) => {
      using channels = slowChannels();
      const { tab, change } = await prepare(site);
      channels.hold(2);
      void transact(() => {
        void tab.cards.put({ board: "p", id: "x", title: "bad" });
        void tab.cards.put({ board: "q", id: "x" });
      });
      await change();
      for (let message = 0; message < 20; message++, await sleep(100)) channels.step();
      channels.release();
      await sleep(1000);
      expect([rowsOf(site.server), (await listed(tab)).sort()]).toEqual([
        ["p.first", "q.first"],
        ["p\0x", "q\0x"],
      ]);
    }));
});

describe("writes that only their tabs hold when the permission is revoked", () => {
  /** Each of two followers writes a row. They hear of the revocation in the same millisecond, when the channels are released. */
  async function revoke(site: Site, channels: ReturnType<typeof slowChannels>): Promise<[Device, Device]> {
    const setLevel = await serve(site);
    const leader = await site.openTab("ann");
    const tabs: [Device, Device] = [await site.openTab("ann"), await site.openTab("ann")];
    await leader.node.disconnect("server");
    await leader.cards.put({ board: "p", id: "early" });
    await sleep(100);
    setLevel("read");
    await leader.node.connect(SERVER);
    channels.hold();
    for (const [index, { cards }] of tabs.entries()) void cards.put({ board: "p", id: `late${index}` });
    await sleep(1000);
    return tabs;
  }

  it("are all listed", () =>
    onSite(async (site) => {
      using channels = slowChannels();
      const [{ node }] = await revoke(site, channels);
      channels.release();
      await site.rest();
      const listed = (await node.listSetAside()).flatMap(({ writes = [] }) => writes.flatMap(({ keys }) => keys));
      expect(listed.sort()).toEqual(["p\0early", "p\0late0", "p\0late1"]);
    }));

  it("are saving until the leader has stored the state that is set aside", () =>
    onSite(async (site) => {
      using channels = slowChannels();
      const [tab] = await revoke(site, channels);
      channels.release();
      channels.hold();
      await sleep(100);
      expect([rowsOf(tab), saveState(tab.node).getSnapshot().status]).toEqual([["p.first"], "saving"]);
      channels.release();
      expect(await site.rest()).toBe(true);
    }));
});
