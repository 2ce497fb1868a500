// @module-tag deep
// Single decisions that a client or a tab makes when its state is replaced.
import { checkValue, createNode, createUndoManager, lwwMap, pnCounter } from "coppice";
import { sharedTabs } from "coppice/tabs";
import { SimulatedDisk } from "coppice/testing";
import { yjsDoc } from "coppice/yjs";
import { expect, it } from "vitest";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { slowChannels } from "./browser.ts";
import { type Device, LOG, SERVER, type Site, onSite } from "./site.ts";

const ID = ["values", "v"];
const MAP = lwwMap<string>();
const CONFIRMED = { ack: { replicas: 1 }, timeoutMs: 60_000 };

const outcomeOf = (write: PromiseLike<unknown>): Promise<string> =>
  Promise.resolve(write).then(
    () => "acknowledged",
    (error: { code: string }) => error.code,
  );

async function listed(node: Device["node"]): Promise<unknown[]> {
  return (await node.listSetAside()).flatMap(({ writes = [] }) => writes);
}

/** Returns a function that changes the level of all users. */
async function serve(site: Site): Promise<(level: string) => void> {
  let level = "write";
  site.access = { identify: (id) => ({ id, rules: level === "none" ? {} : { [level]: [["cards"], ["values"]] } }) };
  await site.serve();
  return (next) => {
    level = next;
    site.server.node.recheckAccess();
  };
}

it("an undo is set aside if it would put back a refused value, although the server would now accept that", () =>
  onSite(async (site) => {
    using channels = slowChannels();
    let isStrict = true;
    site.types.push(MAP);
    site.access = {
      checks: [checkValue(ID, MAP, ({ after }) => (isStrict && after?.["k"] === "bad" ? "bad" : undefined))],
    };
    await site.serve();
    const leader = await site.openTab("ann");
    const map = await (await site.openTab("ann")).node.open(ID, MAP);
    await site.rest();
    await leader.node.disconnect("server");
    await map.mutate((m) => m.set("k", "bad"));
    const history = createUndoManager(map);
    await map.mutate((m) => m.set("k", "step"));
    await sleep(100);
    channels.hold(1);
    const undo = outcomeOf(history.undo(CONFIRMED));
    await leader.node.connect(SERVER);
    await sleep(1000);
    isStrict = false;
    channels.release();
    expect([await undo, map.value()["k"]]).toEqual(["FORBIDDEN", "step"]);
  }));

it("an undo takes back the accepted increments of its step after two rebases", () =>
  onSite(async (site) => {
    site.types.push(pnCounter);
    site.access = { checks: [checkValue(ID, pnCounter, ({ after }) => ((after ?? 0) >= 100 ? "bad" : undefined))] };
    await site.serve();
    const { node } = await site.open("ann");
    const counter = await node.open(ID, pnCounter);
    await node.disconnect("server");
    const history = createUndoManager(counter, { mergeMs: 60_000 });
    for (const amount of [1, 100, 2, 200]) await counter.mutate((m) => m.increment(amount));
    const undo = outcomeOf(history.undo(CONFIRMED));
    await node.connect(SERVER);
    expect([await undo, counter.value()]).toEqual(["acknowledged", 0]);
  }));

it("a tab sends its forbidden edits once it may write again", () =>
  onSite(async (site) => {
    using _ = slowChannels();
    const type = yjsDoc({ body: "text" });
    site.types.push(type);
    const setLevel = await serve(site);
    const stored = await site.server.node.open(ID, type);
    await stored.mutate(({ doc }) => doc.getText("body").insert(0, "start"));
    const page = await (await site.openTab("ann")).node.open(ID, type);
    await site.rest();
    setLevel("read");
    page.read(({ doc }) => doc.getText("body")).insert(5, " mine");
    await site.rest();
    expect([page.value().body, stored.value().body]).toEqual(["start mine", "start"]);
    setLevel("write");
    await site.rest();
    expect(stored.value().body).toBe("start mine");
  }));

it("a tab's presence ends with the deletion of its group", () =>
  onSite(async (site) => {
    using _ = slowChannels();
    await site.serve();
    const { node } = await site.openTab("ann");
    const log = await node.open(ID, LOG);
    await log.mutate((m) => m.append("first"), CONFIRMED);
    log.presence.set("here");
    expect(log.presence.states().size).toBe(1);
    await site.server.node.delete(ID);
    await site.rest();
    expect((await node.open(ID, LOG, { recreate: true })).presence.states().size).toBe(0);
  }));

it("a member's tab sets a write aside that crosses the deletion of its group", () =>
  onSite(async () => {
    using channels = slowChannels();
    const disk = new SimulatedDisk();
    const openTab = () => createNode({ types: [LOG], storage: disk.backend(), tabs: sharedTabs(), onNotice() {} });
    const [leader, tab] = [await openTab(), await openTab()];
    const log = await tab.open(ID, LOG);
    await log.mutate((m) => m.append("first"));
    channels.hold(1);
    void outcomeOf(log.mutate((m) => m.append("late")));
    await leader.delete(ID);
    await sleep(100);
    channels.release();
    await sleep(100);
    expect(await tab.listSetAside()).toHaveLength(1);
  }));

it("a slow tab does not list a confirmed write that an emptied state lacks", () =>
  onSite(async (site) => {
    using channels = slowChannels();
    const setLevel = await serve(site);
    const [leader, next, tab] = [await site.openTab("ann"), await site.openTab("ann"), await site.openTab("ann")];
    await site.server.cards.put({ board: "p", id: "x", n: 5 });
    await site.rest();
    channels.hold(2);
    void tab.cards.change(["p", "x"], ({ n }) => n.increment(1));
    await sleep(100);
    channels.step();
    await sleep(1000);
    // A forbidden write makes the leader empty the group.
    await leader.node.disconnect("server");
    await leader.cards.put({ board: "p", id: "forbidden" });
    setLevel("none");
    await leader.node.connect(SERVER);
    await sleep(1000);
    await leader.node.disconnect("server");
    setLevel("write");
    // The tab never gets the leader's answer. The next leader does not know the level until it connects.
    channels.drop();
    await site.close("ann 0");
    await sleep(1000);
    await next.node.connect(SERVER);
    await site.rest();
    expect(site.server.cards.get(["p", "x"])?.n).toBe(6);
    expect(await listed(tab.node)).toHaveLength(1);
  }));
