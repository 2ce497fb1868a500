import * as A from "@automerge/automerge";
import { expect, test } from "vitest";
import { automergeMemory } from "./automerge-memory.ts";

const OBJECTS = 2000;

function formsOf(value: unknown): Uint8Array[] {
  const doc = A.change(A.init<{ k: unknown }>(), (draft) => void (draft.k = value));
  const changes = A.getAllChanges(doc);
  const message = A.encodeSyncMessage({ heads: A.getHeads(doc), need: [], have: [], changes });
  return [...changes, A.save(doc), A.saveBundle(doc, A.getHeads(doc)), message];
}

test("objects are counted in a change, a document, a bundle and a sync message", () => {
  for (const bytes of formsOf(Array.from({ length: OBJECTS }, () => ({})))) {
    expect(bytes.length).toBeLessThan(500);
    expect(automergeMemory(bytes) / OBJECTS).toSatisfy((each: number) => each > 800 && each < 900);
  }
});

test("a picture counts with a small multiple of its size, also when it is compressed", () => {
  for (const bytes of formsOf(new Uint8Array(1e5)))
    expect(automergeMemory(bytes) / 1e5).toSatisfy((factor: number) => factor >= 4 && factor < 5);
});

test("bytes that end early count with what they have", () => {
  for (const bytes of formsOf([{}, "text"]))
    for (let end = 0; end <= bytes.length; end++) expect(automergeMemory(bytes.subarray(0, end))).toBeLessThan(1e5);
});
