/** The XML of a Yjs fragment, in the form that Yjs gives it. Yjs escapes nothing, so a user's text would pass for markup. */
import * as Y from "yjs";
import { type Derivation, derive } from "../derived/derived.ts";
import { type Content, contentOf } from "./yjs-changes.ts";

interface Span {
  readonly insert: unknown;
  readonly attributes?: object;
}

const ENTITIES: Readonly<Record<string, string>> = { "&": "&amp;", "<": "&lt;", ">": "&gt;", '"': "&quot;" };

const MARKUP: Derivation<Content<Y.XmlText | Y.XmlFragment>, string> = {
  build({ of: node }) {
    if (node instanceof Y.XmlText) return (node.toDelta() as readonly Span[]).map(formatted).join("");
    const content = markupOfAll(node.toArray());
    return node instanceof Y.XmlElement ? element(node.nodeName.toLowerCase(), node.getAttributes(), content) : content;
  },
};

export function markupOf(node: unknown): string {
  const isKept = node instanceof Y.XmlText || node instanceof Y.XmlFragment;
  return isKept ? derive(contentOf(node), MARKUP) : escaped(node, /[&<>]/g);
}

/** `join` would copy the characters of the unchanged nodes, and keep another copy for each level. */
export function markupOfAll(nodes: readonly unknown[]): string {
  return nodes.reduce<string>((markup, node) => markup + markupOf(node), "");
}

/** Each format is an element. The first by name is the outermost. */
function formatted({ insert, attributes }: Span): string {
  return sortedEntries(attributes).reduceRight((inner, [name, own]) => element(name, own, inner), markupOf(insert));
}

function element(name: string, attributes: unknown, content: string): string {
  const pairs = sortedEntries(attributes).map(([key, value]) => ` ${xmlName(key)}="${escaped(value, /[&<>"]/g)}"`);
  return `<${xmlName(name)}${pairs.join("")}>${content}</${xmlName(name)}>`;
}

function sortedEntries(object: unknown): [string, unknown][] {
  return Object.entries(object ?? {}).sort(([a], [b]) => (a < b ? -1 : 1));
}

function escaped(value: unknown, special: RegExp): string {
  return String(value).replaceAll(special, (char) => ENTITIES[char] ?? char);
}

/** Writers choose the names too, and a name cannot contain an entity. */
function xmlName(name: string): string {
  return name.replaceAll(/[^\p{L}\p{N}_:.-]/gu, "_").replace(/^(?![\p{L}_])/u, "_");
}
