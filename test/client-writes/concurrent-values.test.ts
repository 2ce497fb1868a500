// A rebased write replaces only what its original had seen, also if a later write has replaced more.
// @module-tag deep
import { checkValue, lwwMap } from "coppice";
import { expect, it } from "vitest";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { browserGlobals, replaceGlobals } from "./browser.ts";
import { SERVER, onSite, rowsOf } from "./site.ts";

it("a rebased deletion spares a concurrent row that a refused write has replaced", () =>
  onSite(async (site) => {
    await site.serve();
    const { cards } = await site.open("ann");
    await cards.put({ board: "p", id: "x", title: "first" });
    await site.rest();
    // The server's write reaches the client while the client's own are on their way.
    await site.server.cards.put({ board: "p", id: "x", title: "concurrent" });
    await sleep(2);
    void cards.put({ board: "p", id: "y", title: "bad" });
    await sleep(1);
    void cards.delete(["p", "x"]);
    while (!cards.has(["p", "x"])) await sleep(1);
    void cards.put({ board: "p", id: "x", title: "bad" });
    expect(await site.rest()).toBe(true);
    expect(rowsOf(site.server)).toEqual(["p.x"]);
    expect(cards.get(["p", "x"])?.title).toBe("concurrent");
  }));

const MAP = lwwMap<string>();
const ID = ["values", "map"];

it.for([1, 2])("a rebased deletion spares a value that a refused `clear` has removed with %i keys", (count) =>
  onSite(async (site) => {
    site.types.push(MAP);
    site.access = {
      checks: [checkValue(ID, MAP, ({ after }) => (JSON.stringify(after).includes("bad") ? "bad" : undefined))],
    };
    await site.serve();
    const stored = await site.server.node.open(ID, MAP);
    const map = await (await site.open("ann")).node.open(ID, MAP);
    await map.mutate((each) => each.set("x", "first"));
    await site.rest();
    const keys = ["x", "z"].slice(0, count);
    for (const key of keys) void stored.mutate((each) => each.set(key, "concurrent"));
    await sleep(2);
    void map.mutate((each) => each.set("y", "bad"));
    await sleep(1);
    void map.mutate((each) => each.delete("x"));
    while (!keys.every((key) => key in map.value())) await sleep(1);
    void map.mutate((each) => [each.clear(), each.set("y", "bad")]);
    expect(await site.rest()).toBe(true);
    expect(Object.entries(stored.value())).toEqual(keys.map((key) => [key, "concurrent"]));
  }),
);

// Tabs `a` and `b` hear of each other only at a `|`. Tab `a` is the leader.
it.for([
  ["b bad, b delete, a bad", undefined],
  ["a bad, a delete, b bad", undefined],
  ["a bad, |, b delete", undefined],
  ["b bad, |, a delete, b bad", undefined],
  ["b other, a good, a bad, b delete", "good"],
  ["a other, b good, b bad, a delete", "good"],
  ["b bad, a bad, b delete", undefined],
  ["a bad, b bad, a delete", undefined],
  ["b other, a bad, a delete, b bad", undefined],
  ["a other, b bad, b delete, a bad", undefined],
  // The first refusal puts the copies of both tabs in sequence.
  ["a other, b other, a good, a bad, b delete", "good"],
  ["a other, b other, b good, b bad, a delete", "good"],
  ["b other, a good, a other, a bad, b delete", "good"],
  ["a other, b other, a bad, b delete", undefined],
  ["a other, b other, a bad, b bad, b delete", undefined],
  ["a other, b other, a good, |, a bad, b delete", undefined],
  ["a other, b other, a good, a bad, |, b delete", undefined],
] as const)("a rebased deletion removes what its tab had seen: %s", ([course, title]) =>
  onSite(async (site) => {
    const globals = browserGlobals() as { BroadcastChannel: typeof BroadcastChannel };
    const { prototype } = globals.BroadcastChannel;
    const post = Reflect.get(prototype, "postMessage");
    using _ = { [Symbol.dispose]: replaceGlobals(globals) };
    await site.serve();
    await site.server.cards.put({ board: "p", id: "x", title: "first" });
    const [a, b] = [await site.openTab("ann"), await site.openTab("ann")];
    await site.rest();
    await a.node.disconnect("server");
    for (const steps of course.split(", |, ")) {
      const held: (() => void)[] = [];
      prototype.postMessage = function (message) {
        held.push(post.bind(this, structuredClone(message)));
      };
      for (const step of steps.split(", ")) {
        const { cards } = step[0] === "a" ? a : b;
        if (step.endsWith("other")) void cards.put({ board: "p", id: "y", title: "bad" });
        else
          void (step.endsWith("delete")
            ? cards.delete(["p", "x"])
            : cards.put({ board: "p", id: "x", title: step.slice(2) }));
        await sleep(5);
      }
      prototype.postMessage = post;
      for (const send of held) send();
      await sleep(100);
    }
    await a.node.connect(SERVER);
    expect(await site.rest()).toBe(true);
    for (const { cards } of [site.server, a, b]) expect(cards.get(["p", "x"])?.title).toBe(title);
  }),
);
