// @module-tag deep
// The undo steps that outlast a rebase.
import { checkValue, createUndoManager, list, lwwMap, pnCounter, struct } from "coppice";
import { openTable } from "coppice/collections";
import { expect, it } from "vitest";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { browserGlobals, replaceGlobals } from "./browser.ts";
import { CARDS, type Cards, SERVER, onSite } from "./site.ts";

const A: [string, string] = ["home", "a"];
const STEPS: readonly ((cards: Cards) => unknown)[] = [
  (cards) => cards.delete(["home", "old"]),
  (cards) => cards.put({ board: "home", id: "a", title: "one", n: 2 }),
  (cards) => cards.update(A, { title: "two" }),
  (cards) => cards.change(A, ({ n }) => n.increment(3)),
  (cards) => cards.move(A, ["work", "a"]),
];
const shown = (cards: Cards): string =>
  [...cards.rows()].map(({ board, id, title, n }) => [board, id, title, n]).join(" ");

it.for(["online", "offline", "in a tab"].flatMap((how) => [0, 3, 5].map((at) => ({ how, at }))))(
  "$how, a refusal after $at steps leaves those of other rows",
  ({ how, at }) =>
    onSite(async (site) => {
      const restore = replaceGlobals(how === "in a tab" ? browserGlobals() : {});
      try {
        await site.serve();
        await site.server.cards.putAll(["old", "other"].map((id) => ({ board: "home", id, title: id, n: 7 })));
        if (how === "in a tab") await site.openTab("ann");
        const { node, cards } = await (how === "in a tab" ? site.openTab("ann") : site.open("ann"));
        await site.rest();
        const manager = createUndoManager(cards);
        const refuse = (table = cards) => table.update(["home", "other"], { title: "bad" });
        if (how === "offline") await node.disconnect("server");
        const states = [shown(cards)];
        for (const step of STEPS.toSpliced(at, 0, refuse)) {
          step(cards);
          if (step !== refuse) states.push(shown(cards).replace("bad", "other"));
          await sleep(500);
        }
        await node.connect(SERVER);
        await site.rest();
        for (const state of states.toReversed().slice(1)) {
          await manager.undo({ ack: { replicas: 1 } });
          expect(shown(site.server.cards)).toBe(state);
        }
        expect(manager.canUndo).toBe(false);
        refuse(await openTable(node, CARDS));
        await site.rest();
        for (const state of states.slice(1)) {
          await manager.redo({ ack: { replicas: 1 } });
          expect(shown(site.server.cards)).toBe(state);
        }
      } finally {
        restore();
      }
    }),
);

it("the steps of a refused row go, and subscribers hear of it", () =>
  onSite(async (site) => {
    await site.serve();
    await site.server.cards.put({ board: "home", id: "a", title: "one" });
    const { cards } = await site.open("ann");
    await site.rest();
    const manager = createUndoManager(cards);
    const told: boolean[] = [];
    manager.subscribe(() => told.push(manager.canUndo));
    cards.update(A, { title: "bad" });
    cards.update(A, { title: "two" });
    await site.rest();
    expect([told, await manager.undo(), cards.get(A)?.title]).toEqual([[true, false], undefined, "two"]);
  }));

it("a replica keeps the steps of other keys", () =>
  onSite(async (site) => {
    const type = struct({ names: lwwMap<object>(), items: list<string>(), sum: pnCounter });
    site.types.push(type);
    site.access = { checks: [checkValue(["values"], type, ({ after }) => (after?.sum ? "no sum" : undefined))] };
    await site.serve();
    const replica = await (await site.open("ann")).node.open(["values", "v"], type);
    const manager = createUndoManager(replica);
    const told: number[] = [];
    manager.subscribe(() => told.push(manager.history().undo.length));
    replica.mutate(({ names }) => names.set("a", { first: 1 }));
    replica.mutate(({ names }) => names.set("a", { second: 2 }));
    replica.mutate(({ items }) => items.push("x"));
    replica.mutate(({ sum }) => sum.increment(1));
    await site.rest();
    expect(told).toEqual([4, 3]);
    const there = await site.server.node.open(["values", "v"], type);
    for (const names of [{ a: { second: 2 } }, { a: { first: 1 } }, {}]) {
      await manager.undo({ ack: { replicas: 1 } });
      expect(there.value()).toEqual({ names, items: [], sum: 0 });
    }
  }));
