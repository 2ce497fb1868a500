/** @module-tag deep */
import * as A from "@automerge/automerge";
import { describe, expect, it } from "vitest";
import * as Y from "yjs";
import { Writer } from "../codec.ts";
import { Random, assertConvergent, createReplicas, syncAll } from "../testing/index.ts";
import type { CrdtType } from "../type.ts";
import { createdObjects } from "./automerge-objects.ts";
import { automergeDoc } from "./automerge.ts";
import { DOCUMENT_DEPTH_MAX as MAX } from "./nesting.ts";
import { applyUpdates } from "./yjs-state.ts";
import { applyYjsUpdate, yjsDoc } from "./yjs.ts";

const TOO_DEEP = /more than 512 levels/;
const times = (length: number): number[] => Array.from({ length }, (_, index) => index);
const nested = (levels: number): unknown => times(levels).reduce<unknown>((inner) => ({ inner }), "leaf");

function pair<State, Value, Mutator extends View, View>(type: CrdtType<State, Value, Mutator, View>) {
  const [a, b] = createReplicas(type, 2);
  if (a === undefined || b === undefined) throw new Error("two replicas were asked for");
  return [a, b] as const;
}

describe.for([true, false])("Yjs with gc %s", (gc) => {
  const type = yjsDoc({ text: "text", map: "map", list: "array" }, { gc });
  const nest = (map: Y.Map<unknown>, levels: number) =>
    times(levels).reduce((outer) => outer.set("a", new Y.Map()), map);

  function updateOf(base: Y.Doc, change: (doc: Y.Doc) => unknown): Uint8Array {
    const doc = new Y.Doc();
    Y.applyUpdate(doc, Y.encodeStateAsUpdate(base));
    doc.transact(() => change(doc));
    return Y.encodeStateAsUpdate(doc, Y.encodeStateVector(base));
  }

  /** A text of client 0 whose left neighbour is itself. Yjs comes to that client last, and throws. */
  function broken(): Uint8Array {
    const writer = new Writer();
    for (const number of [1, 1, 0, 0]) writer.uint(number);
    writer.raw(Uint8Array.of(0x84, 0, 0, 1, 0x78, 0));
    return writer.take();
  }

  function edit(doc: Y.Doc, random: Random): void {
    const [text, map, list] = [doc.getText("text"), doc.getMap("map"), doc.getArray("list")];
    text.insert(random.below(text.length + 1), "abcd", random.below(2) === 0 ? { bold: true } : {});
    text.delete(random.below(text.length - 1), 2);
    map.set(`key${random.below(4)}`, random.below(3) === 0 ? new Y.Doc() : new Y.Map([["text", new Y.Text("inner")]]));
    map.delete(`key${random.below(6)}`);
    list.insert(random.below(list.length + 1), [1, 2, Y.Array.from([3])]);
    list.delete(random.below(list.length - 1), 2);
  }

  it("keeps nothing of an update that fails halfway, and calls no observer", () => {
    const [[a, b], random] = [pair(type), new Random(1)];
    const { doc } = a.state;
    let calls = 0;
    doc.on("update", () => calls++);
    doc.on("subdocs", () => calls++);
    for (const root of doc.share.values()) root.observeDeep(() => calls++);
    const seen = () => [calls, a.value(), Y.encodeSnapshot(Y.snapshot(doc)), doc.getText("text").length];
    for (let round = 0; round < 40; round++) {
      a.mutate(() => edit(doc, random));
      const [good, before] = [updateOf(doc, (other) => edit(other, random)), seen()];
      expect(() => applyUpdates(a.state, [good, broken()], undefined)).toThrow(/Yjs refuses/);
      expect(() => a.mutate(() => applyYjsUpdate(doc, Y.mergeUpdates([good, broken()])))).toThrow(/Yjs refuses/);
      const deep = (): void => {
        edit(doc, random);
        doc.getMap("map").set("key1", nested(MAX + 1));
      };
      expect(() => a.mutate(() => doc.transact(deep))).toThrow(TOO_DEEP);
      expect(seen()).toEqual(before);
      if (round % 2 === 0) a.mutate(() => applyYjsUpdate(doc, good));
      syncAll([a, b]);
      expect(b.value()).toEqual(a.value());
    }
    expect(type.value(type.decode(type.encode(a.state)))).toEqual(a.value());
  });

  it("keeps the earlier edits of a transaction in which an update fails", () => {
    const [a, b] = pair(type);
    const { doc } = a.state;
    const bad = Y.mergeUpdates([updateOf(doc, (other) => other.getMap("map").set("a", 1)), broken()]);
    const change = (): void => {
      doc.getText("text").insert(0, "kept!");
      doc.getText("text").delete(4, 1);
      expect(() => applyYjsUpdate(doc, bad)).toThrow(/Yjs refuses/);
    };
    a.mutate(() => doc.transact(change));
    syncAll([a, b]);
    expect(b.value()).toEqual({ text: "kept", map: {}, list: [] });
  });

  it("counts types and values together, over several updates", () => {
    const [a, b] = pair(type);
    const { doc } = a.state;
    let inner = doc.getMap("map");
    a.mutate(() => void (inner = nest(inner, MAX - 10)));
    a.mutate(() => inner.set("value", nested(10)));
    a.mutate(() => doc.getArray("list").push([nested(MAX)]));
    for (const change of [
      () => inner.set("value", nested(11)),
      () => nest(inner, 11),
      () =>
        inner.set(
          "whole",
          times(8000).reduce((map) => new Y.Map([["a", map]]), new Y.Map<unknown>()),
        ),
      () => doc.getText("text").insertEmbed(0, nested(MAX + 1) as object),
      () => doc.getText("text").insert(0, "x", { format: nested(20_000) }),
    ])
      expect(() => a.mutate(() => void change())).toThrow(TOO_DEEP);
    syncAll([a, b]);
    assertConvergent([a, b]);
  });

  it("drops a deep update that has waited, and takes the one that it waited for", () => {
    const [[a], other] = [pair(type), new Y.Doc()];
    other.getMap("map").set("a", 1);
    const deep = updateOf(other, (doc) => nest(doc.getMap("map"), MAX + 1));
    for (const update of [deep, Y.encodeStateAsUpdate(other)]) a.mutate(({ doc }) => applyYjsUpdate(doc, update));
    expect(a.value().map).toEqual({ a: 1 });
  });

  it("deletes a map in which one entry has several values", () => {
    const [a, b] = pair(type);
    // Client 1 puts a map under `a`, and three nulls under its `a`. It deletes the second.
    const map = [0x27, 1, 3, 0x6d, 0x61, 0x70, 1, 0x61, 1];
    const entry = [0x28, 0, 1, 0, 1, 0x61, 3, 126, 126, 126];
    a.mutate(({ doc }) => applyYjsUpdate(doc, Uint8Array.of(1, 2, 1, 0, ...map, ...entry, 1, 1, 1, 2, 1)));
    a.mutate(({ doc }) => doc.getMap("map").set("a", 1));
    syncAll([a, b]);
    expect(b.value().map).toEqual({ a: 1 });
  });

  it("loads and deletes deeper content that a member has accepted", () => {
    const stored = type.create();
    applyUpdates(stored, [updateOf(stored.doc, (doc) => nest(doc.getMap("map"), 10_000))], undefined);
    const loaded = type.decode(type.encode(stored));
    loaded.doc.getMap("map").set("a", 1);
    applyUpdates(stored, loaded.takeOutbox(), undefined);
    expect(type.value(type.decode(type.encode(stored))).map).toEqual({ a: 1 });
  });
});

describe("Automerge", () => {
  type Content = { value?: unknown; list: unknown[] };

  it("refuses a deep value before the library descends into it", () => {
    const [a, b] = pair(automergeDoc<Content>());
    a.mutate((doc) => doc.change((draft) => (draft.list = [nested(MAX - 1)])));
    for (const change of [
      (draft: Content) => (draft.value = nested(3000)),
      (draft: Content) => draft.list.push(nested(MAX)),
      (draft: Content) => (draft.list[0] = nested(MAX)),
    ])
      expect(() => a.mutate((doc) => doc.change(change))).toThrow(TOO_DEEP);
    a.mutate((doc) => doc.change((draft) => (draft.value = 1)));
    b.mutate((doc) => doc.applyChanges(A.getAllChanges(a.state.doc)));
    expect(b.value()).toEqual({ list: [nested(MAX - 1)], value: 1 });
  });

  it("finds the same new objects in a change as the library", () => {
    const first = A.from<Content>({ list: [1, [], { text: "x".repeat(5000) }, new A.Counter(1)] });
    const doc = A.change(A.clone(first), { message: "more", time: -70 }, (draft) => {
      draft.list.splice(0, 1, {}, {}, {}, [[2]]);
      draft.value = nested(3);
    });
    for (const change of A.getAllChanges(A.load(A.save(A.emptyChange(doc))))) {
      const { ops, startOp, actor } = A.decodeChange(change);
      const expected = ops.flatMap(({ action, obj }, index) =>
        action.startsWith("make")
          ? [{ id: `${startOp + index}@${actor}`, parent: obj, isText: action === "makeText" }]
          : [],
      );
      expect([...createdObjects(change)]).toEqual(expected);
    }
  });
});
