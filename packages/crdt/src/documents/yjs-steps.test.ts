// @module-tag deep
import * as fc from "fast-check";
import { expect, test } from "vitest";
import * as Y from "yjs";
import type { SteppedDecoder } from "../stepwise/stepwise.ts";
import { applyUpdates } from "./yjs-state.ts";
import { ahead } from "./yjs-update.ts";
import { type YjsState, applyYjsUpdate, yjsDoc } from "./yjs.ts";

function load(decode: SteppedDecoder<YjsState>, update: Uint8Array, stepBytes: number) {
  const loading = decode.load?.(Uint8Array.of(1, ...update), stepBytes);
  if (loading === undefined) throw new Error("the type has no steps");
  for (let steps = 1; ; steps++) {
    const next = loading.next();
    if (next.done === true) return { state: next.value, steps };
  }
}

const EDITS: readonly ((doc: Y.Doc, n: number) => void)[] = [
  (doc, n) => doc.getText("text").insert(n % (doc.getText("text").length + 1), `word ${n}`, { bold: n % 2 === 0 }),
  (doc, n) => doc.getText("text").length > 0 && doc.getText("text").delete(n % doc.getText("text").length, 1),
  (doc, n) => doc.getMap("map").set(`key${n % 3}`, new Y.Array()),
  (doc, n) => (doc.getMap("map").get(`key${n % 3}`) as Y.Array<unknown> | undefined)?.push([n, new Y.Text("inner")]),
  (doc, n) => doc.getMap("map").delete(`key${n % 3}`),
  (doc, n) => doc.getXmlFragment("xml").insert(0, [new Y.XmlElement(`p${n}`)]),
  (doc, n) => doc.getText("text").insertEmbed(0, { image: n }),
  (doc, n) => doc.getArray("list").insert(0, [Uint8Array.of(n), { n }]),
];

const history = fc.array(fc.tuple(fc.nat(2), fc.nat(EDITS.length), fc.nat(99)), { minLength: 20, size: "medium" });

/** The whole document that three authors make. */
function updateOf(edits: readonly (readonly [number, number, number])[], gc: boolean): Uint8Array {
  const docs = [1, 2, 3].map((clientID) => Object.assign(new Y.Doc({ gc }), { clientID }));
  const all = new Y.Doc({ gc });
  for (const [author, kind, n] of edits) {
    const doc = docs[author] as Y.Doc;
    if (kind < EDITS.length) EDITS[kind]?.(doc, n);
    else Y.applyUpdate(doc, Y.encodeStateAsUpdate(docs[n % 3] as Y.Doc));
  }
  for (const doc of docs) Y.applyUpdate(all, Y.encodeStateAsUpdate(doc));
  return Y.encodeStateAsUpdate(all);
}

test.each([true, false])("a document is the same when it is loaded in steps (gc: %s)", async (gc) => {
  const type = yjsDoc(undefined, { gc });
  await fc.assert(
    fc.property(history, fc.integer({ min: 1, max: 300 }), (edits, stepBytes) => {
      const update = updateOf(edits, gc);
      const atOnce = type.decode(Uint8Array.of(1, ...update));
      const { state } = load(type.decode, update, stepBytes);
      // The plain decoder, which takes over for an irregular state, does not set this.
      expect(state.loaded).toEqual(Uint8Array.of(1, ...update));
      expect(type.value(state)).toEqual(type.value(atOnce));
      expect(Y.equalSnapshots(Y.snapshot(state.doc), Y.snapshot(atOnce.doc))).toBe(true);
      expect(Y.encodeStateAsUpdate(state.doc)).toEqual(Y.encodeStateAsUpdate(atOnce.doc));
      expect(state.outbox).toEqual([]);
      state.doc.getMap("map").set("later", 1);
      expect(type.value(type.decode(type.encode(state)))).toEqual(type.value(state));
    }),
    { numRuns: 30 },
  );
});

test("the number of steps grows with the document", () => {
  const doc = new Y.Doc();
  for (let n = 0; n < 1000; n++) doc.getText("text").insert(0, "x");
  expect(load(yjsDoc().decode, Y.encodeStateAsUpdate(doc), 320).steps).toBeGreaterThan(100);
});

test("a state with waiting updates loses them, and a malformed one is refused", () => {
  const [type, doc] = [yjsDoc(), new Y.Doc()];
  const updates: Uint8Array[] = [];
  doc.on("update", (update) => updates.push(update));
  for (const word of ["a", "b", "c"]) doc.getText("text").insert(0, word);
  const gapped = Y.mergeUpdates(updates.filter((_, index) => index !== 1));
  expect(type.value(load(type.decode, gapped, 1).state)).toEqual({ text: "a" });
  expect(() => load(type.decode, gapped.subarray(0, 9), 1)).toThrow(expect.objectContaining({ code: "MALFORMED" }));
});

/** Runs `write` after building the update. Returns the number of steps, and whether the built document was taken. */
function build(update: Uint8Array, stepBytes: number, write: () => void) {
  let isMoved = false;
  const decode: SteppedDecoder<YjsState> = yjsDoc().decode;
  const steps = decode.build?.(update, stepBytes, () => {
    const isBuilt = ahead.built?.outlineOf(update) !== undefined;
    write();
    isMoved = isBuilt && ahead.built?.outlineOf(update) === undefined;
  });
  return { steps: [...(steps ?? [])].length, isMoved };
}

/** Applies an update to an open document, and returns all that a program can see of that. */
function observe(gc: boolean, apply: (state: YjsState, touched: Set<string>) => void) {
  const type = yjsDoc({ text: "text", map: "map", list: "array", xml: "xml" }, { gc });
  const state = type.create();
  const { doc } = state;
  doc.clientID = 9;
  const [seen, touched, follower] = [[] as string[], new Set<string>(), new Y.Doc({ gc })];
  doc.getText("text").observe(({ delta }) => seen.push(JSON.stringify(delta)));
  doc.getArray("list").observe(({ delta }) => seen.push(JSON.stringify(delta)));
  doc.getMap("map").observe(({ keys }) => seen.push(...[...keys].map(([key, { action }]) => key + action)));
  doc.on("update", (update) => Y.applyUpdate(follower, update));
  apply(state, touched);
  // Nested types belong to this document.
  for (const list of doc.getMap<Y.Array<number>>("map").values()) list.push([0]);
  expect(Y.equalSnapshots(Y.snapshot(follower), Y.snapshot(doc))).toBe(true);
  const [value, stored] = [type.value(state), type.value(type.decode(type.encode(state)))];
  const clocks = Y.decodeSnapshot(Y.encodeSnapshot(Y.snapshot(doc)));
  return { value, stored, clocks, seen: seen.sort(), touched, warning: state.droppedHistory };
}

test.each([true, false])("an update has the same effects when it is built in steps (gc: %s)", async (gc) => {
  await fc.assert(
    fc.property(history, fc.boolean(), fc.integer({ min: 1, max: 300 }), (edits, isCollected, stepBytes) => {
      const update = updateOf(edits, isCollected);
      const later = new Y.Doc();
      later.clientID = 4;
      Y.applyUpdate(later, update);
      later.getText("text").insert(0, "ab");
      later.getText("text").delete(1, 2);
      const next = Y.encodeStateAsUpdate(later, Y.encodeStateVectorFromUpdate(update));
      for (const apply of [
        (state: YjsState, touched: Set<string>) => applyUpdates(state, [update.slice()], touched),
        (state: YjsState, touched: Set<string>) => applyUpdates(state, [update.slice(), next], touched),
        ({ doc }: YjsState) => void applyYjsUpdate(doc, update, "editor"),
      ]) {
        const inSteps = observe(gc, (...to) => expect(build(update, stepBytes, () => apply(...to)).isMoved).toBe(true));
        expect(inSteps).toEqual(observe(gc, apply));
      }
    }),
    { numRuns: 30 },
  );
});

test("an update is decoded and built in many steps, and applied as usual if the document has content by then", () => {
  const source = new Y.Doc();
  for (let n = 0; n < 1000; n++) source.getText("text").insert(0, "x");
  const [update, { doc }] = [Y.encodeStateAsUpdate(source), yjsDoc().create()];
  doc.getText("text").insert(0, "y");
  const { steps, isMoved } = build(update, 320, () => applyYjsUpdate(doc, update));
  expect(steps).toBeGreaterThan(200);
  expect([isMoved, doc.getText("text").length]).toEqual([false, 1001]);
});

test("an irregular update is not built, and is still written", () => {
  const doc = new Y.Doc();
  doc.clientID = 1;
  const updates: Uint8Array[] = [];
  doc.on("update", (update) => updates.push(update));
  for (const word of ["a", "b", "c"]) doc.getText("text").insert(0, word);
  const [first, second, third] = updates as [Uint8Array, Uint8Array, Uint8Array];
  const repeated = Uint8Array.of(2, ...first.subarray(1, -1), ...second.subarray(1));
  doc.getMap("map").set("inner", new Y.Doc());
  const irregular = [
    Y.mergeUpdates([first, third]),
    second,
    first.subarray(0, 9),
    repeated,
    Y.encodeStateAsUpdate(doc),
  ];
  const built: unknown[] = [];
  for (const update of irregular) build(update, 1, () => built.push(ahead.built));
  expect(built).toEqual(irregular.map(() => undefined));
});
