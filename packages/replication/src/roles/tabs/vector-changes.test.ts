import { VersionVector, parseActor } from "@coppice/crdt";
import { expect, test } from "vitest";
import { VectorChanges } from "./vector-changes.ts";

const vectorOf = (from: number, to: number, seq = 1): VersionVector =>
  new VersionVector(
    Array.from({ length: to - from }, (_, n) => [parseActor(String(from + n).padStart(32, "0")), seq] as const),
  );

test("added, removed and changed entries arrive", () => {
  const [sender, receiver] = [new VectorChanges(), new VectorChanges()];
  const vectors = [vectorOf(0, 300), vectorOf(0, 301), vectorOf(2, 301), vectorOf(1, 301, 2), vectorOf(0, 3)];
  vectors.push(vectorOf(0, 300));
  const sent = vectors.map((vector) => structuredClone(sender.pack("key", { vector })));
  expect(sent.map(({ vector }) => vector.length)).toEqual([300, 1, 2, 300, 3, 300]);
  expect(sent.map((value) => receiver.unpack("key", value).vector.toJSON())).toEqual(vectors.map((it) => it.toJSON()));
});
