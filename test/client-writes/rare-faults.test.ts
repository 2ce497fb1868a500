// Sequences of faults that the access worlds hardly ever produce.
// @module-tag deep
import { saveState } from "coppice";
import type { SimulatedDisk } from "coppice/testing";
import { expect, it } from "vitest";
import { expectKnownLimit } from "../harness/known-limit.ts";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { LOG, SERVER, onSite, rowsOf } from "./site.ts";

const ID = ["values", "log"];

it("a write that is corrected for a clock jump stays after the writes just before it", () =>
  onSite(async (site) => {
    let skewMs = 0;
    await site.serve();
    const there = await site.server.node.open(ID, LOG);
    const { node } = await site.open("ann", { now: () => Date.now() + skewMs });
    const here = await node.open(ID, LOG);
    await site.rest();
    await here.mutate((log) => log.append("confirmed"), { ack: { replicas: 1 } });
    await node.disconnect("server");
    void there.mutate((log) => log.append("unseen"));
    // Less than the delay of the link, which the measured jump includes.
    await sleep(2);
    skewMs = 48 * 3_600_000;
    await here.mutate((log) => log.append("corrected"));
    await sleep(5000);
    await node.connect(SERVER);
    expect(await site.rest()).toBe(true);
    expect(there.value()).toEqual(["confirmed", "unseen", "corrected"]);
  }));

it("originals that have taken the place of their copies are sent again after a restore", () =>
  onSite(async (site) => {
    site.isSole = false;
    await site.serve();
    await site.server.cards.put({ board: "p", id: "a" });
    const withoutBase = await site.backup("server");
    await site.server.cards.put({ board: "p", id: "base" });
    const withBase = await site.backup("server");
    const ann = await site.open("ann");
    await site.rest();
    const cutWhen = async (isDue: () => boolean): Promise<void> => {
      for (let left = 30_000; left > 0 && !isDue(); left--) await sleep(1);
      expect(isDue()).toBe(true);
      site.network.partition("ann", "server");
      site.network.reset("ann", "server");
    };
    const restore = async (backup: SimulatedDisk): Promise<void> => {
      await site.serve(backup);
      site.network.heal();
      await ann.node.connect(SERVER);
    };

    // Neither the original nor its rebased copy is acknowledged.
    void ann.cards.put({ board: "p", id: "own" });
    await cutWhen(() => rowsOf(site.server).includes("p.own"));
    const withOriginal = await site.backup("server");
    await restore(withoutBase);
    await cutWhen(() => !rowsOf(ann).includes("p.base"));
    for (const backup of [withOriginal, withBase]) {
      await restore(backup);
      expect([await site.rest(), rowsOf(site.server)]).toEqual([true, ["p.a", "p.base", "p.own"]]);
    }
  }));

it("events that a server has failed to store do not confirm a deletion", () =>
  onSite(async (site) => {
    // Without a journal, the server pushes events before any commit.
    site.policies = { values: { durability: "snapshot" } };
    await site.serve();
    await (await site.server.node.open(ID, LOG)).mutate((log) => log.append("old"));
    const { node } = await site.open("ann");
    await node.open(ID, LOG);
    await site.rest();
    const { faults } = site.disks.get("server") as SimulatedDisk;
    faults.fail = (operation) => (operation === "write" ? new Error("EIO") : undefined);
    await node.delete(ID);
    // The server deletes the group too, and writes before it knows that its disk fails.
    void site.server.node.delete(ID).catch(() => {});
    const again = await site.server.node.open(ID, LOG, { recreate: true });
    void again.mutate((log) => log.append("new")).catch(() => {});
    await sleep(2000);
    expect(saveState(node).getSnapshot().status).not.toBe("saved on the server");
    faults.fail = undefined;
    expect(await site.rest()).toBe(true);
  }));

// The server returns the second write as part of a state, so the client does not retain it, and cannot send the first one alone.
it("known limit: a write before one that its client has sent and not stored is set aside after a restore", () =>
  onSite(async (site) => {
    await site.serve();
    await site.server.cards.put({ board: "p", id: "a" });
    const withoutWrites = await site.backup("server");
    const { cards } = await site.open("ann");
    await cards.put({ board: "p", id: "stored" });
    await site.rest();
    const atCrash = await site.backup("ann");
    await cards.put({ board: "p", id: "only sent" });
    await site.rest();
    await site.close("ann");
    site.disks.set("ann", atCrash);
    const ann = await site.open("ann");
    await site.rest();

    await site.serve(withoutWrites);
    await ann.node.connect(SERVER);
    await sleep(60_000);
    const place = rowsOf(site.server).includes("p.stored")
      ? "server"
      : (await ann.node.listSetAside()).length > 0 && "set aside";
    expectKnownLimit(place, { right: "server", today: "set aside" });
  }));
