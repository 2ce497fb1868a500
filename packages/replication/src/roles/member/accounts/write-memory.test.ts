import { expect, test } from "vitest";
import * as Y from "yjs";
import { EXPANSION_MAX } from "./write-memory.ts";
import { yjsMemory } from "../../../node/heap/yjs-memory.ts";

function updateOf(fill: (doc: Y.Doc) => unknown): Uint8Array {
  const doc = new Y.Doc();
  fill(doc);
  return Y.encodeStateAsUpdate(doc);
}

function fillWithEveryKind(doc: Y.Doc): void {
  const values = [null, true, -300, 0.5, 0.1, 2n, "text", { a: [{}], b: undefined }, [Uint8Array.of(1)]];
  doc.getMap("map").set("values", values);
  doc.getMap("map").set("bytes", new Uint8Array(300));
  doc.getMap("map").set("doc", new Y.Doc());
  doc.getMap("map").set("gone", new Y.Map([["child", 1]]));
  doc.getMap("map").delete("gone");
  doc.getText("text").insert(0, "bold", { bold: true });
  doc.getText("text").insertEmbed(2, { image: "a.png" });
  doc.getXmlFragment("xml").insert(0, [new Y.XmlElement("p"), new Y.XmlText("text")]);
}

test("the items behind every kind of content are counted", () => {
  const maps = (doc: Y.Doc): void => doc.getArray("list").push(Array.from({ length: 1000 }, () => new Y.Map()));
  const both = updateOf((doc) => [fillWithEveryKind(doc), maps(doc)]);
  const added = yjsMemory(both) - yjsMemory(updateOf(fillWithEveryKind));
  expect(added).toBeGreaterThan(1e6);
  expect(added).toBeLessThan(1.1e6);
});

test("a picture or a long text counts with about its size", () => {
  for (const value of [new Uint8Array(1e6), "x".repeat(1e6)])
    expect(yjsMemory(updateOf((doc) => doc.getMap().set("k", value)))).toBeLessThan(1.01e6);
});

test("a count that the bytes do not hold is not believed", () => {
  const update = Uint8Array.of(1, 255, 255, 255, 255, 15, 1, 0, 8, 1, 0, 255, 255, 255, 15, 126);
  expect(yjsMemory(update)).toBeLessThan(EXPANSION_MAX * update.length);
});
