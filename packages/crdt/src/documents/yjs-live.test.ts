/** The live document when what surrounds it goes wrong: other providers, listeners, values that Yjs cannot send. */
import { describe, expect, it } from "vitest";
import * as Y from "yjs";
import { Random, type TestReplica, assertConvergent, createReplicas, syncAll } from "../testing/index.ts";
import type { YjsState } from "./yjs-state.ts";
import { hasWaiting } from "./yjs-update.ts";
import { type YjsMutator, type YjsView, applyYjsUpdate, encodeYjsState, yjsDoc } from "./yjs.ts";

const type = yjsDoc({ text: "text", map: "map", list: "array" });
type Value = ReturnType<typeof type.value>;

function pair(): [
  a: TestReplica<YjsState, Value, YjsMutator, YjsView>,
  b: TestReplica<YjsState, Value, YjsMutator, YjsView>,
] {
  const [a, b] = createReplicas(type, 2);
  if (a === undefined || b === undefined) throw new Error("two replicas were asked for");
  return [a, b];
}

/** The updates of a program elsewhere, one for each step. */
function updatesOf(...steps: readonly ((doc: Y.Doc) => void)[]): Uint8Array[] {
  const doc = new Y.Doc();
  const updates: Uint8Array[] = [];
  doc.on("update", (update: Uint8Array) => updates.push(update));
  for (const step of steps) step(doc);
  return updates;
}

describe("updates out of order", () => {
  const updates = updatesOf(
    (doc) => doc.getText("text").insert(0, "one "),
    (doc) => doc.getText("text").insert(4, "two "),
    (doc) => doc.getText("text").insert(8, "three "),
    (doc) => doc.getText("text").delete(4, 4),
  ) as [Uint8Array, Uint8Array, Uint8Array, Uint8Array];

  it("wait outside the state, in every order in which they may come", () => {
    const orders = [
      [0, 2, 3, 1],
      [3, 2, 1, 0],
      [2, 0, 3, 1],
      [1, 3, 0, 2],
    ] as const;
    for (const order of orders) {
      const [a, b] = pair();
      for (const index of order) {
        Y.applyUpdate(a.state.doc, updates[index], "provider");
        a.settle();
        syncAll([a, b]);
        assertConvergent([a, b]);
        const [late] = pair();
        late.joinFrom(a);
        expect(late.value()).toEqual(a.value());
        expect(type.value(type.decode(type.encode(a.state)))).toEqual(a.value());
      }
      expect(b.value().text).toBe("one three ");
    }
  });

  it("are published here when another replica brings what they waited for", () => {
    const [a, b] = pair();
    Y.applyUpdate(a.state.doc, updates[2]);
    Y.applyUpdate(a.state.doc, updates[3]);
    a.settle();
    b.mutate(({ doc }) => {
      Y.applyUpdate(doc, updates[0]);
      Y.applyUpdate(doc, updates[1]);
    });
    syncAll([a, b]);
    assertConvergent([a, b]);
    expect(b.value().text).toBe("one three ");
  });

  it("are left out of states that were stored with them", () => {
    const [a, b] = pair();
    a.mutate(({ doc }) => doc.getText("text").insert(0, "mine"));
    Y.applyUpdate(a.state.doc, updates[2]);
    Y.applyUpdate(a.state.doc, updates[3]);
    const stored = Uint8Array.of(1, ...Y.encodeStateAsUpdate(a.state.doc));
    expect(type.value(type.decode(stored)).text).toBe("mine");
    // A replica that has what they wait for must not get them from there: no event holds them.
    b.mutate(({ doc }) => {
      Y.applyUpdate(doc, updates[0]);
      Y.applyUpdate(doc, updates[1]);
    });
    type.join(b.state, stored, b.vector, a.vector);
    expect(b.value().text).toMatch(/^(mineone two |one two mine)$/);
    expect(encodeYjsState(a.state.doc).length).toBeLessThan(stored.length - 1);
  });
});

it(
  "takes what a provider brings in any order, more than once and across restarts, among edits of its own",
  { tags: "deep" },
  () => {
    const edit = (doc: Y.Doc, random: Random): void => {
      const text = doc.getText("text");
      const start = random.below(text.length + 1);
      const dice = random.float();
      if (dice < 0.2) doc.getMap("map").set(random.pick(["a", "b"]), new Y.Map([["n", random.below(9)]]));
      else if (dice < 0.4) text.delete(start, random.below(text.length - start + 1));
      else if (dice < 0.55) text.format(0, text.length, { bold: random.pick([true, null]) });
      else text.insert(start, random.pick(["x", "yz", "\u{1f440}"]));
    };
    for (let seed = 1; seed <= 25; seed++) {
      const random = new Random(seed);
      const replicas = pair();
      const updates = updatesOf(
        ...Array.from(
          { length: 12 },
          () =>
            (doc: Y.Doc): void =>
              edit(doc, random),
        ),
      );
      for (let step = 0; step < 40; step++) {
        const replica = random.pick(replicas);
        const dice = random.float();
        if (dice < 0.5) Y.applyUpdate(replica.state.doc, random.pick(updates), "provider");
        else if (dice < 0.7) replica.mutate(({ doc }) => edit(doc, random));
        else if (dice < 0.8) replica.reload();
        else if (dice < 0.9) syncAll(replicas);
        else edit(replica.state.doc, random);
        replica.settle();
      }
      for (const update of updates) Y.applyUpdate(replicas[0].state.doc, update, "provider");
      replicas[0].settle();
      syncAll(replicas);
      assertConvergent(replicas);
      const [late] = pair();
      late.joinFrom(replicas[1]);
      expect(late.canonical()).toBe(replicas[0].canonical());
      expect(late.value()).toEqual(replicas[0].value());
      expect(hasWaiting(replicas[0].state.doc)).toBe(false);
    }
  },
);

describe("listeners that throw", () => {
  const events = [
    "beforeAllTransactions",
    "beforeTransaction",
    "beforeObserverCalls",
    "afterTransaction",
    "afterTransactionCleanup",
    "update",
    "updateV2",
    "subdocs",
    "afterAllTransactions",
  ] as const;

  /** Has each way to listen throw, once. */
  function failOnce(doc: Y.Doc, event: string): void {
    let isFirst = true;
    const fail = (): void => {
      if (!isFirst) return;
      isFirst = false;
      throw new Error(`a mistake in ${event}`);
    };
    if (event === "observe") doc.getMap("map").observe(fail);
    else if (event === "observeDeep") doc.getMap("map").observeDeep(fail);
    else doc.on(event as "update", fail);
  }

  const write = (doc: Y.Doc, key: string): void => void doc.getMap("map").set(key, new Y.Doc({ guid: key }));

  it.each([...events, "observe", "observeDeep"])("on %s stop neither the writer nor others", (event) => {
    const [a, b] = pair();
    failOnce(a.state.doc, event);
    let heard = 0;
    a.state.doc.on("update", () => heard++);
    expect(() => write(a.state.doc, "one")).toThrow(`a mistake in ${event}`);
    write(a.state.doc, "two");
    a.mutate(({ doc }) => write(doc, "three"));
    expect(heard).toBe(3);
    syncAll([a, b]);
    assertConvergent([a, b]);
    expect(b.value().map).toEqual({ one: null, two: null, three: null });
  });

  it.each([...events, "observe", "observeDeep"])("on %s are told, and what came from elsewhere stands", (event) => {
    const [a, b] = pair();
    const told: unknown[] = [];
    type.watch?.(
      b.state,
      () => undefined,
      (error) => told.push(error),
    );
    failOnce(b.state.doc, event);
    a.mutate(({ doc }) => write(doc, "one"));
    syncAll([a, b]);
    a.mutate(({ doc }) => write(doc, "two"));
    syncAll([a, b]);
    expect(told).toEqual([new Error(`a mistake in ${event}`)]);
    expect(b.value().map).toEqual({ one: null, two: null });
    failOnce(b.state.doc, event);
    const [update] = updatesOf((doc) => write(doc, "three")) as [Uint8Array];
    b.mutate(({ doc }) => applyYjsUpdate(doc, update, "an editor"));
    expect(told).toHaveLength(2);
    syncAll([a, b]);
    assertConvergent([a, b]);
    expect(a.value().map).toEqual({ one: null, two: null, three: null });
  });

  it("of a document within, which is removed, stop nothing", () => {
    const [a, b] = pair();
    const inner = new Y.Doc({ guid: "inner" });
    a.state.doc.getMap("map").set("page", inner);
    inner.on("destroy", () => {
      throw new Error("a mistake in destroy");
    });
    expect(() => a.state.doc.getMap("map").delete("page")).toThrow("a mistake in destroy");
    a.state.doc.getText("text").insert(0, "on");
    a.settle();
    syncAll([a, b]);
    assertConvergent([a, b]);
    expect(b.value()).toEqual({ text: "on", map: {}, list: [] });
  });

  it("that were ended by destroying the document do not end the group", () => {
    const [a, b] = pair();
    a.state.doc.destroy();
    a.state.doc.getText("text").insert(0, "on");
    a.settle();
    syncAll([a, b]);
    expect(b.value().text).toBe("on");
  });
});

describe("what Yjs sends as something else", () => {
  class Point {
    x = 1;
    readonly move = (): void => undefined;
  }
  const itself: { self?: unknown } = {};
  itself.self = itself;

  it.each([
    ["a character in two halves", "\u{1f440}".slice(0, 1), "\uFFFD"],
    ["halves in plain data", { "\ud83d": ["\udc40"] }, { "\uFFFD": ["\uFFFD"] }],
    ["an integer of 64 bits", { n: -(2n ** 63n) }, { n: -(2n ** 63n) }],
    ["an instance", { at: new Point() }, { at: { x: 1, move: undefined } }],
    ["bytes", { raw: Buffer.from([1, 2]) }, { raw: Uint8Array.of(1, 2) }],
    ["numbers", [-0, Number.NaN, 2 ** 60, 0.1], [-0, Number.NaN, 2 ** 60, 0.1]],
  ])("is the same on all replicas: %s", (_name, given, expected) => {
    const [a, b] = pair();
    a.mutate(({ doc }) => void doc.getMap("map").set("key", given));
    a.mutate(({ doc }) => doc.getArray("list").push([0, given]));
    syncAll([a, b]);
    b.reload();
    for (const replica of [a, b]) {
      expect(replica.value().map).toStrictEqual({ key: expected });
      expect(replica.value().list).toStrictEqual([0, expected]);
    }
  });

  it.each([
    ["a Date", new Date(0), /cannot hold a Date: write its getTime/],
    ["a Date within", { at: [new Date(0)] }, /cannot hold a Date/],
    ["an integer of more than 64 bits", 2n ** 63n, /more than 64 bits/],
    ["a Map", { map: new Map([[1, 2]]) }, /cannot hold a Map/],
    ["a shared type in plain data", { text: new Y.Text("x") }, /cannot hold a \w+ in plain data/],
    ["what contains itself", itself, /contains itself/],
    ["a key that sets a prototype", JSON.parse('{"__proto__": 1}') as object, /__proto__/],
  ])("is refused when it would be lost, and the document goes on: %s", (_name, given, reason) => {
    const [a, b] = pair();
    expect(() => a.mutate(({ doc }) => void doc.getMap("map").set("key", given))).toThrow(reason);
    expect(() => a.state.doc.getMap("map").set("other", new Y.Map([["key", given]]))).toThrow(reason);
    a.mutate(({ doc }) => void doc.getMap("map").set("next", 1));
    syncAll([a, b]);
    assertConvergent([a, b]);
    for (const { value } of [a, b].map((replica) => ({ value: replica.value().map }))) {
      expect(value).toEqual({ key: null, other: { key: null }, next: 1 });
    }
  });

  it("in rich text is its JSON, and nothing that has none keeps the document from being sent", () => {
    const [a, b] = pair();
    a.mutate(({ doc }) => doc.getText("text").insertEmbed(0, { at: new Date(0) }));
    expect(() => a.mutate(({ doc }) => doc.getText("text").insertEmbed(1, { n: 1n }))).toThrow(TypeError);
    expect(() => a.mutate(({ doc }) => doc.getText("text").insert(2, "x", { by: itself }))).toThrow(TypeError);
    syncAll([a, b]);
    assertConvergent([a, b]);
    const [here, there] = [a, b].map(({ state }) => state.doc.getText("text").toDelta() as unknown[]);
    expect(here).toEqual(there);
    expect(here?.[0]).toEqual({ insert: { at: "1970-01-01T00:00:00.000Z" } });
  });

  it("an emoji typed unit by unit, and a key that is half a character", () => {
    const [a, b] = pair();
    for (const [at, unit] of "a\u{1f440}b".split("").entries()) {
      a.mutate(({ doc }) => doc.getText("text").insert(at, unit));
    }
    a.mutate(({ doc }) =>
      doc.transact(() => "\u{1f440}".split("").forEach((unit, at) => doc.getText("text").insert(at, unit))),
    );
    expect(() => a.mutate(({ doc }) => void doc.getMap("map").set("\ud83d", 1))).toThrow("half a character");
    syncAll([a, b]);
    assertConvergent([a, b]);
    for (const replica of [a, b])
      expect(replica.value()).toEqual({ text: "\u{1f440}a\uFFFD\uFFFDb", map: {}, list: [] });
  });

  it("objects of the program stay its own: it may change them, and neither it nor a reader changes the document", () => {
    const [a, b] = pair();
    const mine = { tags: ["x"], bytes: Uint8Array.of(1) };
    const raw = Uint8Array.of(1);
    a.mutate(({ doc }) => void doc.getMap("map").set("key", mine).valueOf());
    a.mutate(({ doc }) => void doc.getMap("map").set("raw", raw));
    const value = a.value().map as { key: typeof mine; raw: Uint8Array };
    mine.tags.push("y");
    raw[0] = 2;
    value.raw[0] = 3;
    (a.state.doc.getMap("map").get("key") as typeof mine).tags.slice(0).push("z");
    expect(() => value.key.tags.push("z")).toThrow(TypeError);
    syncAll([a, b]);
    for (const replica of [a, b]) {
      expect(replica.value().map).toEqual({ key: { tags: ["x"], bytes: Uint8Array.of(1) }, raw: Uint8Array.of(1) });
    }
  });
});

describe("documents within a document", () => {
  it("read as null wherever they stand, and editing goes on", () => {
    const all = yjsDoc();
    const [a, b] = createReplicas(all, 2);
    if (a === undefined || b === undefined) throw new Error("two replicas were asked for");
    a.mutate(({ doc }) => {
      doc.getMap("tree").set("folder", new Y.Map([["page", new Y.Doc()]]));
      doc.getArray("list").push([1, new Y.Doc(), [2]]);
      doc.getMap("tree").set("list", Y.Array.from([new Y.Doc() as never]));
    });
    syncAll([a, b]);
    const expected = { list: [1, null, [2]], tree: { folder: { page: null }, list: [null] } };
    for (const replica of [a, b]) expect(replica.value()).toEqual(expected);
    const inner = (a.state.doc.getMap("tree").get("folder") as Y.Map<Y.Doc>).get("page");
    inner?.getText("body").insert(0, "goes on");
    a.mutate(({ doc }) => doc.getMap("tree").delete("list"));
    syncAll([a, b]);
    expect(b.value()).toEqual({ list: [1, null, [2]], tree: { folder: { page: null } } });
  });
});

it("client identifiers have 32 bits, and are none that the document knows", () => {
  const [a, b] = pair();
  const ids = Array.from({ length: 20 }, () => {
    a.reload();
    a.mutate(({ doc }) => doc.getText("text").insert(0, "x"));
    return a.state.doc.clientID;
  });
  expect(new Set(ids).size).toBe(20);
  expect(Math.max(...ids)).toBeLessThan(2 ** 32);
  // Another replica writes under the same one.
  b.state.doc.clientID = a.state.doc.clientID + 1;
  const known = b.state.doc.clientID;
  a.state.doc.clientID = known;
  a.mutate(({ doc }) => doc.getText("text").insert(0, "y"));
  syncAll([a, b]);
  expect(b.state.doc.clientID).not.toBe(known);
  expect(b.state.doc.store.clients.has(b.state.doc.clientID)).toBe(false);
});
