// @module-tag deep
// What unsent and refused writes cost on a device, and when they keep it from signing out.
import { createHash } from "node:crypto";
import { checkEntries, checkStorage, createClient, eraseClient, lwwMap, memoryStorage } from "coppice";
import { openTable } from "coppice/collections";
import { SimulatedDisk } from "coppice/testing";
import { expect, it } from "vitest";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { CARDS, SERVER, onSite } from "./site.ts";

const noise = (seed: number, outputLength: number): Buffer =>
  createHash("shake256", { outputLength }).update(String(seed)).digest();

function writtenTo({ history }: SimulatedDisk): number {
  return history.flatMap(({ ops }) => ops).reduce((sum, op) => sum + ("value" in op ? op.value.length : 0), 0);
}

it.for(["a guest", "an offline client"])("%s stores each write once", (who) =>
  onSite(async (site) => {
    const [disk, type] = [new SimulatedDisk(), lwwMap<Uint8Array>()];
    site.disks.set("ann", disk);
    site.types.push(type);
    site.isOffline = true;
    const start = async () =>
      who === "a guest" ? await createClient({ storage: disk.backend() }) : (await site.open("ann")).node;
    for (let save = 0; save < 60;) {
      await using node = await start();
      const replica = await node.open(["values", "v"], type);
      do await replica.mutate((map) => map.set("draft", new Uint8Array(noise(save, 10_000))));
      while (++save % 20 > 0);
      await sleep(70_000);
    }
    expect(writtenTo(disk)).toBeGreaterThan(600_000);
    expect(writtenTo(disk)).toBeLessThan(700_000);
    let node = await start();
    if (who !== "a guest") {
      await site.serve();
      await node.connect(SERVER);
      await site.rest();
      node = site.server.node;
    }
    expect((await node.open(["values", "v"], type)).value()["draft"]).toEqual(new Uint8Array(noise(59, 10_000)));
  }),
);

it.for(["good", "bad"])(
  "a guest drops the intermediate values of a draft, and sends the last after a %s row",
  (title) =>
    onSite(async (site) => {
      const [disk, type] = [new SimulatedDisk(), lwwMap<string>()];
      site.disks.set("ann", disk);
      site.types.push(type);
      const text = (save: number): string => noise(save, 5000).toString("hex");
      site.access = {
        checks: [checkEntries(["values"], type, ({ after }) => ((after ?? "bad") === "bad" ? "bad" : undefined))],
      };
      let id = "";
      for (let save = 0; save < 300;) {
        await using guest = await createClient({ storage: disk.backend() });
        id = guest.id;
        const [cards, values] = [await openTable(guest, CARDS), await guest.open(["values", "v"], type)];
        if (save === 0) await cards.put({ board: "home", id: "other", title });
        if (save === 0) await values.mutate((map) => map.set("other", title));
        await values.mutate((map) => map.set("start", "kept"));
        await cards.put({ board: "home", id: `start ${save}` });
        do {
          if (save === 70) await cards.delete(["home", "draft"]);
          await values.mutate((map) => map.set(`draft ${save % 2}`, text(save)));
          if (cards.has(["home", "draft"])) await cards.update(["home", "draft"], { title: text(save) });
          else await cards.put({ board: "home", id: "draft", title: text(save), n: 5 });
        } while (++save % 150 > 0);
      }
      const backend = disk.backend();
      await backend.open();
      expect((await checkStorage(backend)).bytes).toBeLessThan(3_000_000);
      await backend.close();
      await site.serve();
      const { node, cards } = await site.open("ann", { transport: site.network.transport(id) });
      await site.rest();
      for (const table of [cards, site.server.cards]) {
        expect(table.get(["home", "draft"])).toMatchObject({ title: text(299), n: 5 });
        expect(["other", "start 0", "start 150"].map((row) => table.has(["home", row]))).toEqual([
          title === "good",
          true,
          true,
        ]);
      }
      const values = await site.server.node.open(["values", "v"], type);
      expect(values.value()).toEqual({
        ...(title === "good" && { other: title }),
        start: "kept",
        "draft 0": text(298),
        "draft 1": text(299),
      });
      expect((await node.listSetAside()).flatMap(({ writes }) => writes)).toHaveLength(title === "good" ? 0 : 2);
    }),
);

it.for(["oldest", "newest"])(
  "refused keystrokes share one copy of the table, also if the %s is removed first",
  (first) =>
    onSite(async (site) => {
      await site.serve();
      const rows = Array.from({ length: 200 }, (_, id) => ({
        board: "home",
        id: String(id),
        title: noise(id, 50).toString("hex"),
      }));
      await site.server.cards.putAll(rows);
      const { cards } = await site.open("ann");
      await site.rest();
      for (const id of ["1", "2", "3", "4"]) {
        cards.update(["home", id], { title: "bad" });
        await site.rest();
      }
      const { node } = await site.open("ann");
      const states = await node.listSetAside();
      expect(states.map(({ type, bytes }) => `${type} ${bytes < 2000}`)).toEqual([
        "rowmap false",
        "rowmap true",
        "rowmap true",
        "rowmap true",
      ]);
      for (const state of first === "oldest" ? states : states.toReversed()) {
        const { id, epoch, serial } = state;
        const { value } = (await node.readSetAside(id, epoch, serial)) ?? {};
        const expected = rows.map(({ title }, index) => (index === states.indexOf(state) + 1 ? "bad" : title));
        expect(
          Object.values(value as typeof rows)
            .map(({ title }) => title)
            .sort(),
        ).toEqual(expected.sort());
        await node.removeSetAside(id, epoch, serial);
      }
      expect(await node.listSetAside()).toEqual([]);
      const ofBase = site.disks
        .get("ann")
        ?.history.flatMap(({ ops }) => ops)
        .filter((op) => "key" in op && op.key.startsWith("mb"));
      expect(ofBase?.at(-1)?.op).toBe("del");
    }),
);

it("a refused write keeps a client from being erased until its field is corrected", () =>
  onSite(async (site) => {
    await site.serve();
    await site.server.cards.put({ board: "home", id: "a", title: "one" });
    const { node, cards } = await site.open("ann", { storage: memoryStorage() });
    await site.rest();
    for (const changes of [{ title: "bad" }, { title: "bad" }, { other: 1 } as object]) {
      cards.update(["home", "a"], changes);
      await site.rest();
      await expect(eraseClient(node)).rejects.toMatchObject({ code: "NOT_REPLICATED" });
    }
    cards.update(["home", "a"], { title: "two" });
    await site.rest();
    expect((await node.listSetAside()).flatMap(({ writes }) => writes)).toMatchObject([
      { isCorrected: true },
      { isCorrected: true },
    ]);
    await eraseClient(node);
  }));

it("a refused keystroke costs about its own size among short rows of several visits", { tags: "deep" }, () =>
  onSite(async (site) => {
    await site.serve();
    for (let visit = 0; visit < 5; visit++) {
      const { cards } = await site.open("ann");
      await cards.putAll(Array.from({ length: 100 }, (_, at) => ({ board: "home", id: `${at}.${visit}`, n: at })));
      await site.rest();
    }
    const { node, cards } = await site.open("ann");
    for (let at = 0; at < 12; at++) {
      cards.update(["home", `${at}.0`], { title: "bad" });
      await site.rest();
    }
    const [, ...later] = await node.listSetAside();
    expect(later.map(({ bytes }) => bytes < 500)).toEqual(Array(11).fill(true));
    for (const [index, { id, epoch, serial }] of later.entries()) {
      const rows = Object.entries((await node.readSetAside(id, epoch, serial))?.value as object);
      const refused = rows.filter((row) => JSON.stringify(row).includes("bad"));
      expect([rows.length, JSON.stringify(refused)]).toEqual([500, expect.stringContaining(`${index + 1}.0`)]);
    }
  }),
);
