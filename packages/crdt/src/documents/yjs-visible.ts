// What a reader sees of the shared types of Yjs, without their ids. It also works for roots whose kind nobody has declared.
import * as Y from "yjs";
import { isEqualValue } from "../value-equality.ts";
import type { Shared } from "./yjs-changes.ts";

/** The formatting of a text at one place, without the attributes that are null. */
export type Format = Readonly<Record<string, unknown>>;

export const PLAIN: Format = /* @__PURE__ */ Object.create(null) as Format;

export function formatAfter(format: Format, { key, value }: Y.ContentFormat): Format {
  const next = Object.assign(Object.create(null) as Record<string, unknown>, format, { [key]: value });
  if (value === null) delete next[key];
  return next;
}

/** The visible items of a sequence in their order, each with its formatting. */
export function formattedItems(type: Shared | undefined): Map<Y.Item, Format> {
  const items = new Map<Y.Item, Format>();
  let format = PLAIN;
  for (let item = type?._start ?? null; item !== null; item = item.right) {
    if (item.deleted) continue;
    if (item.content instanceof Y.ContentFormat) format = formatAfter(format, item.content);
    else items.set(item, format);
  }
  return items;
}

export function entryOf(type: Shared | undefined, key: string): Y.Item | undefined {
  const item = type?._map.get(key);
  return item?.deleted === false ? item : undefined;
}

export function typeIn(item: Y.Item | undefined): Shared | undefined {
  return item?.content instanceof Y.ContentType ? (item.content.type as Shared) : undefined;
}

/** The class of a nested type, with the name of an XML element or hook. */
export function kindOf(type: Shared): unknown[] {
  const { nodeName, hookName } = type as { readonly nodeName?: string; readonly hookName?: string };
  return [type.constructor, nodeName, hookName];
}

/** Compares content. It reads each type once, so it does not see later changes of a type. */
export class VisibleContent {
  readonly #known = new Map<Shared | undefined, readonly [entries: object, sequence: unknown[]]>();

  isSame(one: Shared | undefined, other: Shared | undefined): boolean {
    return isEqualValue(this.#of(one), this.#of(other));
  }

  isSameSequence(one: Shared | undefined, other: Shared | undefined): boolean {
    return isEqualValue(this.#of(one)[1], this.#of(other)[1]);
  }

  isSameEntry(one: Y.Item | undefined, other: Y.Item | undefined): boolean {
    return isEqualValue(one && this.#values(one).at(-1), other && this.#values(other).at(-1));
  }

  #of(type: Shared | undefined): readonly [object, unknown[]] {
    let content = this.#known.get(type);
    if (content !== undefined) return content;
    const entries = [...(type?._map ?? [])].filter(([, item]) => !item.deleted);
    content = [
      Object.fromEntries(entries.map(([key, item]) => [key, this.#values(item).at(-1)])),
      this.#sequence(type),
    ];
    this.#known.set(type, content);
    return content;
  }

  /** The result does not depend on how the items are divided. */
  #sequence(type: Shared | undefined): unknown[] {
    const runs: [Format, unknown][] = [];
    for (const [item, format] of formattedItems(type)) {
      const last = runs.at(-1);
      if (!(item.content instanceof Y.ContentString))
        for (const value of this.#values(item)) runs.push([format, value]);
      else if (typeof last?.[1] === "string" && isEqualValue(last[0], format)) last[1] += item.content.str;
      else runs.push([format, item.content.str]);
    }
    return runs;
  }

  #values(item: Y.Item): unknown[] {
    const [type, { content }] = [typeIn(item), item];
    if (type !== undefined) return [[kindOf(type), this.#of(type)]];
    if (content instanceof Y.ContentDoc) return [["document", content.doc.guid]];
    return content.getContent().map((value: unknown) => [value]);
  }
}
