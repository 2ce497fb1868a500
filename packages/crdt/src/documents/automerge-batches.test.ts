// Foreseen events of Automerge are applied in one call, with the results of applying them one by one.
import * as A from "@automerge/automerge";
import { expect, test } from "vitest";
import { parseActor } from "../actor.ts";
import { Writer } from "../codec.ts";
import { automergeDoc } from "./automerge.ts";

type Content = { items?: number[]; title?: string };

const type = automergeDoc<Content>();
const AT = { actor: parseActor("1".repeat(32)), seq: 1, time: 1 };

function deltaOf(change: Uint8Array): Uint8Array {
  const writer = new Writer();
  writer.bytes(change);
  return writer.take();
}

/** The first creates a list, and each other one adds its number. */
function history(): Uint8Array[] {
  let doc = A.from<Content>({ items: [] });
  for (const item of [1, 2, 3]) doc = A.change(doc, (draft) => void draft.items?.push(item));
  return A.getAllChanges(doc);
}

function foreseeing(deltas: readonly Uint8Array[]) {
  const state = type.create();
  type.foresee?.(state, deltas);
  const apply = (delta: Uint8Array | undefined, touched?: Set<string>) =>
    type.apply(state, delta as Uint8Array, AT, touched);
  return { state, apply, value: () => type.value(state), stored: () => type.value(type.decode(type.encode(state))) };
}

test("a batch reports its keys, and gives the same document", () => {
  const deltas = history().map(deltaOf);
  const [{ apply, value }, touched] = [foreseeing(deltas), new Set<string>()];
  for (const delta of deltas) apply(delta, touched);
  expect([value(), [...touched]]).toEqual([{ items: [1, 2, 3] }, ["items"]]);
});

test.each([0, 1, 3])("a read after %i events shows none of the later ones", (count) => {
  const deltas = history().map(deltaOf);
  const { apply, value, stored } = foreseeing(deltas);
  for (const delta of deltas.slice(0, count)) apply(delta);
  const expected = count === 0 ? {} : { items: [1, 2, 3].slice(0, count - 1) };
  expect([stored(), value()]).toEqual([expected, expected]);
  for (const delta of deltas.slice(count)) apply(delta);
  expect(stored()).toEqual({ items: [1, 2, 3] });
});

test("an event that was not foreseen comes without those that were", () => {
  const deltas = history().map(deltaOf);
  const { apply, value } = foreseeing(deltas);
  apply(deltas[0]);
  apply(A.getAllChanges(A.from({ title: "other" })).map(deltaOf)[0]);
  expect(value()).toEqual({ items: [], title: "other" });
});

test("a malformed event is refused in its turn", () => {
  const deltas = history()
    .map(deltaOf)
    .with(2, deltaOf(Uint8Array.of(1, 2, 3)));
  const { apply, value } = foreseeing(deltas);
  for (const delta of deltas.slice(0, 2)) apply(delta);
  expect(() => apply(deltas[2])).toThrow(expect.objectContaining({ code: "MALFORMED" }));
  expect(value()).toEqual({ items: [1] });
});

test("an event that depends on a later one is refused, although Automerge would sort them", () => {
  const deltas = history().map(deltaOf).toReversed();
  const { apply, value } = foreseeing(deltas);
  expect(() => apply(deltas[0])).toThrow(expect.objectContaining({ code: "MALFORMED" }));
  expect(value()).toEqual({});
});

test("so is one that writes into the object of a later event without depending on it", () => {
  const [creation, insertion] = history() as [Uint8Array, Uint8Array];
  const early = A.encodeChange({ ...A.decodeChange(insertion), actor: "ab".repeat(16), seq: 1, deps: [] });
  const deltas = [early, creation].map(deltaOf);
  const { apply, value } = foreseeing(deltas);
  expect(() => apply(deltas[0])).toThrow(expect.objectContaining({ code: "MALFORMED" }));
  expect(value()).toEqual({});
});
