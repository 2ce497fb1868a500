import fc from "fast-check";
import { expect, test } from "vitest";
import * as Y from "yjs";
import type { SteppedDecoder } from "../stepwise/stepwise.ts";
import { type YjsState, yjsDoc } from "./yjs.ts";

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
];

test.each([true, false])("a document is the same when it is loaded in steps (gc: %s)", (gc) => {
  const type = yjsDoc(undefined, { gc });
  const history = fc.array(fc.tuple(fc.nat(2), fc.nat(EDITS.length), fc.nat(99)), { minLength: 20, size: "medium" });
  fc.assert(
    fc.property(history, fc.integer({ min: 1, max: 300 }), (edits, stepBytes) => {
      const docs = [1, 2, 3].map((clientID) => Object.assign(new Y.Doc({ gc }), { clientID }));
      const all = new Y.Doc({ gc });
      for (const [author, kind, n] of edits) {
        const doc = docs[author] as Y.Doc;
        if (kind < EDITS.length) EDITS[kind]?.(doc, n);
        else Y.applyUpdate(doc, Y.encodeStateAsUpdate(docs[n % 3] as Y.Doc));
      }
      for (const doc of docs) Y.applyUpdate(all, Y.encodeStateAsUpdate(doc));
      const update = Y.encodeStateAsUpdate(all);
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
