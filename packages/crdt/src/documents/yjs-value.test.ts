import { expect, test } from "vitest";
import * as Y from "yjs";
import { readRoots } from "./yjs-value.ts";

const readUndeclared = (doc: Y.Doc): unknown => readRoots(doc, undefined);

/** A document of the same content in which nobody has asked for a shared type. */
function received(doc: Y.Doc): Y.Doc {
  const copy = new Y.Doc();
  Y.applyUpdate(copy, Y.encodeStateAsUpdate(doc));
  return copy;
}

test("what is in a shared type tells what it is", () => {
  const doc = new Y.Doc();
  doc.getText("body").insert(0, "Hello");
  doc.getText("body").format(0, 2, { bold: true });
  doc.getText("body").delete(4, 1);
  const map = doc.getMap("meta");
  map.set("title", "old");
  map.set("title", "new");
  map.set("gone", 1);
  map.delete("gone");
  map.set("tags", Y.Array.from(["a", "b"]));
  doc.getArray("list").push([1, "two", { three: 3 }, new Y.Text("four"), new Uint8Array([5])]);
  const paragraph = new Y.XmlElement("p");
  paragraph.insert(0, [new Y.XmlText("Hi")]);
  doc.getXmlFragment("page").insert(0, [paragraph]);
  const value = {
    body: "Hell",
    meta: { title: "new", tags: ["a", "b"] },
    list: [1, "two", { three: 3 }, "four", new Uint8Array([5])],
    page: "<p>Hi</p>",
  };
  expect(readUndeclared(received(doc))).toEqual(value);
  // And so it is where each was asked for.
  expect(readUndeclared(doc)).toEqual(value);
});

test("reading declares nothing: each can still be asked for as what it is", () => {
  const doc = new Y.Doc();
  doc.getText("body").insert(0, "Hello");
  const copy = received(doc);
  readUndeclared(copy);
  expect(copy.getText("body").toJSON()).toBe("Hello");
});

test("nothing tells what an empty one is, so it is left out; an emptied map is one still", () => {
  const doc = new Y.Doc();
  doc.getText("body").insert(0, "x");
  doc.getText("body").delete(0, 1);
  doc.getMap("meta").set("a", 1);
  doc.getMap("meta").delete("a");
  expect(readUndeclared(received(doc))).toEqual({ meta: {} });
});

/** A paragraph with two formats, an empty element and a text after it. */
function page(text: string, name: string): Y.XmlElement {
  const [paragraph, content] = [new Y.XmlElement("Paragraph"), new Y.XmlText()];
  paragraph.setAttribute("title", text);
  paragraph.setAttribute(name, "1");
  content.applyDelta([{ insert: text, attributes: { link: { href: text, class: "a" }, bold: {} } }, { insert: "!" }]);
  paragraph.insert(0, [content, new Y.XmlElement(name), new Y.XmlText(text)]);
  return paragraph;
}

test("XML without special characters reads as Yjs gives it", () => {
  const doc = new Y.Doc();
  doc.getXmlFragment("page").insert(0, [page("it's 5", "data-x")]);
  expect(readUndeclared(received(doc))).toEqual({ page: doc.getXmlFragment("page").toJSON() });
});

test("the text, attributes and names of XML do not pass for markup", () => {
  const doc = new Y.Doc();
  doc.getXmlFragment("page").insert(0, [page('<b a="&">', "1 x=<y>")]);
  doc.getMap("nested").set("page", page('<b a="&">', "1 x=<y>"));
  const [text, quoted, name] = ['&lt;b a="&amp;"&gt;', '"&lt;b a=&quot;&amp;&quot;&gt;"', "_1_x__y_"];
  const link = `<bold><link class="a" href=${quoted}>${text}</link></bold>`;
  const xml = `<paragraph ${name}="1" title=${quoted}>${link}!<${name}></${name}>${text}</paragraph>`;
  expect(readUndeclared(received(doc))).toEqual({ page: xml, nested: { page: xml } });
  expect(readRoots(doc, new Map([["page", doc.getXmlFragment("page")]]))).toEqual({ page: xml });
});
