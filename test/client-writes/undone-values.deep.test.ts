// An undo that is left out with its step: whose values it would put back, and what a restored device makes of the step.
import { type Stamp, Trial } from "@coppice/crdt";
import {
  type Replica,
  checkValue,
  createUndoManager,
  dwFlag,
  ewFlag,
  lwwMap,
  lwwRegister,
  malformed,
  mvRegister,
  orSet,
  sealedLog,
  struct,
} from "coppice";
import { openTable, transact } from "coppice/collections";
import { createKey, sealed } from "coppice/sealed";
import { expect, it } from "vitest";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { browserGlobals, replaceGlobals } from "./browser.ts";
import { CARDS, type Device, LOG, SERVER, type Site, onSite, rowsOf } from "./site.ts";

const ID = ["values", "v"];
const CONFIRMED = { ack: { replicas: 1 }, timeoutMs: 60_000 };
const KEY = createKey();
const PARTS = struct({ map: lwwMap<string>(), set: orSet<string>(), text: lwwRegister<string>() });

// oxlint-disable-next-line typescript/no-explicit-any -- the cases have different types
type Any = any;
type Write = (mutator: Any) => unknown;

const outcomeOf = (write: PromiseLike<unknown>): Promise<string> =>
  Promise.resolve(write).then(
    () => "yes",
    () => "no",
  );

/** The server refuses the second write to the group. It has no checks for an encrypted one. */
function refuseSecond(site: Site, type: Any): void {
  let refused: string | undefined;
  const refuses = ({ actor, seq }: Stamp): boolean => seq === 2 && (refused ??= actor) === actor;
  class RefusingTrial extends Trial {
    override apply(...given: Parameters<Trial["apply"]>): ReturnType<Trial["apply"]> {
      const outcome = super.apply(...given);
      return refuses(given[1]) ? { ...outcome, misfit: "not wanted" } : outcome;
    }
  }
  const apply: typeof sealedLog.apply = (state, delta, at) => {
    if (refuses(at)) throw malformed("not wanted");
    sealedLog.apply(state, delta, at);
  };
  site.types = [type.encryption ? { ...sealedLog, apply } : type, CARDS.type];
  if (type.encryption || site.access.checks) return;
  site.access = { checks: [{ ...checkValue(ID, type, () => undefined), Trial: RefusingTrial }] };
}

async function offline(site: Site, type: Any, first: Write, open = () => site.open("ann")) {
  refuseSecond(site, type);
  await site.serve();
  site.types = [type, CARDS.type];
  const device = await open();
  const replica: Replica<Any, Any> = await device.node.open(ID, type);
  await replica.mutate(first, CONFIRMED);
  await site.rest();
  await device.node.disconnect("server");
  return { device, replica, before: replica.value() as unknown };
}

async function valueOnServer(site: Site, type: Any): Promise<unknown> {
  const replica: Replica<Any, Any> = await (await site.open("bob")).node.open(ID, type);
  await replica.synced();
  return replica.value();
}

const start: Write = (m) => [m.map.set("a", "first"), m.set.add("a"), m.text.set("first")];
const WRITES: Record<string, Write> = {
  "set a": (m) => m.map.set("a", "refused"),
  "set a again": (m) => m.map.set("a", "step"),
  "set b": (m) => m.map.set("b", "step"),
  "delete a": (m) => m.map.delete("a"),
  clear: (m) => m.map.clear(),
  "add b": (m) => m.set.add("b"),
  "remove b": (m) => m.set.delete("b"),
  "add a": (m) => m.set.add("a"),
  "remove a": (m) => m.set.delete("a"),
  write: (m) => m.text.set("refused"),
  "write again": (m) => m.text.set("step"),
};

it.for(
  [
    ["set a", "set a again", "no"],
    ["set a", "delete a", "no"],
    ["set a", "clear", "no"],
    ["delete a", "set a again", "no"],
    ["clear", "set a again", "no"],
    ["add b", "remove b", "no"],
    ["remove a", "add a", "no"],
    ["write", "write again", "no"],
    ["set a", "set b", "yes"],
    ["add b", "remove a", "yes"],
  ].flatMap((row) => ["page", "tab", "encrypted page"].map((who) => [...row, who])),
)("after a refused '%s', the promises of '%s' and its undo say %s in a %s", ([bad = "", step = "", counted, who]) =>
  onSite(async (site) => {
    using _ = { [Symbol.dispose]: replaceGlobals(browserGlobals()) };
    const type = who === "encrypted page" ? sealed(PARTS, [KEY]) : PARTS;
    const openTab = async (): Promise<Device> => (await site.openTab("ann"), site.openTab("ann"));
    const { device, replica, before } = await offline(site, type, start, who === "tab" ? openTab : undefined);
    const outcomes = [outcomeOf(replica.mutate(WRITES[bad] as Write, CONFIRMED))];
    await sleep(5);
    const history = createUndoManager(replica);
    outcomes.push(outcomeOf(replica.mutate(WRITES[step] as Write, CONFIRMED)), outcomeOf(history.undo(CONFIRMED)));
    await sleep(5);
    await device.node.connect(SERVER);
    expect(await Promise.all(outcomes)).toEqual(["no", counted, counted]);
    expect(await site.rest()).toBe(true);
    expect(await valueOnServer(site, type)).toEqual(before);
    const listed = (await device.node.listSetAside()).flatMap(({ writes }) => writes);
    expect(listed.length).toBe(counted === "no" ? 3 : 1);
  }),
);

it.for([
  ["bad 2", "no no no no"],
  ["good", "no yes yes yes"],
])("a pair that is left out waits for the later decision about '%s', which it puts back", ([value = "", counted]) =>
  onSite(async (site) => {
    const isBad = (text: string | undefined): boolean => text?.startsWith("bad") === true;
    site.access = { checks: [checkValue(ID, PARTS, ({ after }) => (isBad(after?.text) ? "bad" : undefined))] };
    const { device, replica } = await offline(site, PARTS, start);
    const write = (text: string) => outcomeOf(replica.mutate((m: Any) => m.text.set(text), CONFIRMED));
    const outcomes = [write("bad 1"), write(value)];
    const history = createUndoManager(replica);
    outcomes.push(write("step"), outcomeOf(history.undo(CONFIRMED)));
    await device.node.connect(SERVER);
    expect((await Promise.all(outcomes)).join(" ")).toBe(counted);
  }),
);

const set = (m: Any, text: string): unknown => m.set(text);
const toggle = (m: Any): unknown => (m.get() ? m.disable() : m.enable());
const SINGLE: Record<string, readonly [Any, (m: Any, text: string) => unknown]> = {
  lwwRegister: [lwwRegister(), set],
  mvRegister: [mvRegister(), set],
  ewFlag: [ewFlag, toggle],
  dwFlag: [dwFlag, toggle],
  log: [LOG, (m, text) => m.append(text)],
  "encrypted register": [sealed(lwwRegister(), [KEY]), set],
  "encrypted map": [sealed(lwwMap(), [KEY]), (m, text) => m.set("a", text)],
};

it.for(Object.keys(SINGLE))("a device that is restored to the time before an undo omits the step: %s", (name) =>
  onSite(async (site) => {
    const [type, write] = SINGLE[name] as (typeof SINGLE)[string];
    const { device, replica, before } = await offline(site, type, (m) => write(m, "first"));
    await replica.mutate((m: Any) => write(m, "refused"));
    await sleep(5);
    const history = createUndoManager(replica);
    await replica.mutate((m: Any) => write(m, "step"));
    const backup = await site.backup("ann");
    void history.undo();
    await device.node.connect(SERVER);
    expect(await site.rest()).toBe(true);
    expect(await valueOnServer(site, type)).toEqual(before);
    await site.close("ann");
    site.disks.set("ann", backup);
    const { node } = await site.open("ann");
    await node.open(ID, type);
    expect(await site.rest()).toBe(true);
    expect(await valueOnServer(site, type)).toEqual(before);
    // A flag has only two values, so the list shows that the step was not sent.
    const listed = (await node.listSetAside()).flatMap(({ writes }) => writes);
    expect(listed.length).toBe(2);
  }),
);

it.for([
  { board: "p", isFirst: true, isRedone: false },
  { board: "q", isFirst: true, isRedone: false },
  { board: "q", isFirst: false, isRedone: false },
  { board: "q", isFirst: true, isRedone: true },
])("an undo takes back a deletion that has only repeated a refused one: %o", ({ board, isFirst, isRedone }) =>
  onSite(async (site) => {
    await site.serve();
    await site.server.cards.put({ board: "p", id: "x" });
    const { node, cards } = await site.open("ann");
    await site.rest();
    await node.disconnect("server");
    const remove = () => cards.delete(["p", "x"]);
    await transact(() => void [remove(), cards.put({ board: "r", id: "y", title: "bad" })]);
    const history = createUndoManager(cards);
    const writes = [remove, () => cards.put({ board, id: "z" })];
    await transact(() => void (isFirst ? writes : writes.toReversed()).map((write) => write()));
    expect(await history.undo()).toMatchObject({ keys: [[board, "z"]] });
    if (isRedone) await history.redo();
    await node.connect(SERVER);
    expect(await site.rest()).toBe(true);
    expect(rowsOf(site.server)).toEqual([isRedone ? `${board}.z` : "p.x"]);
  }),
);

it("a deletion that only repeats another is no step", () =>
  onSite(async (site) => {
    await site.serve();
    const { node, cards } = await site.open("ann");
    await node.disconnect("server");
    await cards.put({ board: "p", id: "x" });
    const history = createUndoManager(cards);
    await cards.delete(["p", "y"]);
    await transact(() => void cards.delete(["p", "y"]));
    expect(history.canUndo).toBe(false);
  }));

it.for([false, true])("an undo takes back a put that has only repeated a refused one; redone: %s", (isRedone) =>
  onSite(async (site) => {
    await site.serve();
    await site.server.cards.put({ board: "p", id: "x", title: "old" });
    const { node, cards } = await site.open("ann");
    await site.rest();
    await node.disconnect("server");
    const put = () => cards.put({ board: "p", id: "x", title: "new" });
    await transact(() => void [put(), cards.put({ board: "r", id: "y", title: "bad" })]);
    const history = createUndoManager(cards);
    await transact(() => void [put(), cards.put({ board: "q", id: "z" })]);
    await history.undo();
    if (isRedone) await history.redo();
    await node.connect(SERVER);
    expect(await site.rest()).toBe(true);
    expect(site.server.cards.get(["p", "x"])?.title).toBe(isRedone ? "new" : "old");
    expect(site.server.cards.has(["q", "z"])).toBe(isRedone);
    // Two parts each of the refused transaction and, without a redo, of the step and its undo.
    const listed = (await node.listSetAside()).flatMap(({ writes = [] }) => writes);
    expect(listed).toHaveLength(isRedone ? 2 : 6);
  }),
);

it.for([false, true])(
  "the undo of a deletion that found no row does not repeat a later one; offline: %s",
  (isOffline) =>
    onSite(async (site) => {
      const reported = new Set<string>();
      site.access = { onWrite: ({ keys }) => keys.forEach((key) => reported.add(key)) };
      await site.serve();
      const { node, cards } = await site.open("ann");
      const [history, other] = [createUndoManager(cards), await openTable(node, CARDS)];
      await site.rest();
      if (isOffline) await node.disconnect("server");
      other.put({ board: "p", id: "w" });
      await transact(() => void [cards.delete(["p", "x"]), cards.put({ board: "q", id: "z" })]);
      await other.put({ board: "p", id: "x", title: "kept" });
      if (!isOffline) await site.rest();
      other.delete(["p", "x"]);
      const undo = history.undo(CONFIRMED);
      if (isOffline) await node.connect(SERVER);
      await undo;
      expect(await site.rest()).toBe(true);
      expect(rowsOf(site.server)).toEqual(["p.w", "p.x"]);
      expect(["p\0w", "p\0x", "q\0z"]).toEqual(expect.arrayContaining([...reported]));
    }),
);

it("an undo skips a step of which only a deletion that found no row is left", () =>
  onSite(async (site) => {
    await site.serve();
    const { node, cards } = await site.open("ann");
    await node.disconnect("server");
    const [history, other] = [createUndoManager(cards), await openTable(node, CARDS)];
    await cards.put({ board: "p", id: "w" });
    await transact(() => void [cards.delete(["p", "x"]), cards.put({ board: "q", id: "z" })]);
    await other.delete(["q", "z"]);
    expect(await history.undo()).toMatchObject({ keys: [["p", "w"]] });
  }));
