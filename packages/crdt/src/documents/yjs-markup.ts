/** The XML of a Yjs fragment, in the form that Yjs gives it. Yjs escapes nothing, so a user's text would pass for markup. */
import * as Y from "yjs";

interface Span {
  readonly insert: unknown;
  readonly attributes?: object;
}

const ENTITIES: Readonly<Record<string, string>> = { "&": "&amp;", "<": "&lt;", ">": "&gt;", '"': "&quot;" };

export function markupOf(node: unknown): string {
  if (node instanceof Y.XmlText) return (node.toDelta() as readonly Span[]).map(formatted).join("");
  if (!(node instanceof Y.XmlFragment)) return escaped(node, /[&<>]/g);
  const content = node.toArray().map(markupOf).join("");
  return node instanceof Y.XmlElement ? element(node.nodeName.toLowerCase(), node.getAttributes(), content) : content;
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
