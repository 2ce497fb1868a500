/**
 * What a program puts into a Yjs document, as other replicas get it. Yjs shows the writer the very objects that it was
 * given, and sends what its encoding makes of them: half a character becomes U+FFFD, a date an empty object. One that it
 * cannot encode at all would keep the document from ever being encoded again.
 */
import * as Y from "yjs";
import { secondCopy } from "./yjs-copies.ts";
import { isBytes } from "../realm.ts";

/**
 * Replaces what a transaction has added to its document by what others will get of it, before the update is encoded.
 * Returns an error for each value that would be lost on the way; `null` stands in its place on every replica.
 */
export function keepAsSent(change: Y.Transaction): TypeError[] {
  const errors: TypeError[] = [];
  const { store } = change.doc;
  for (const [client, clock] of change.afterState) {
    const before = change.beforeState.get(client) ?? 0;
    if (clock === before) continue;
    const structs = store.clients.get(client) ?? [];
    for (let index = structs.length - 1; index >= 0; index--) {
      const struct = structs[index];
      if (struct === undefined || struct.id.clock + struct.length <= before) break;
      if (!(struct instanceof Y.AbstractStruct)) return [secondCopy()];
      // Without garbage collection, deleted content is sent too.
      if (!(struct instanceof Y.Item) || (struct.deleted && change.doc.gc)) continue;
      convertItem(struct, Math.max(0, before - struct.id.clock), errors);
      if (!struct.deleted && struct.parentSub?.isWellFormed() === false) {
        // Others get it under another key, where something else may stand.
        change.doc.transact((next) => struct.delete(next));
        errors.push(new TypeError("a key of a Yjs document cannot hold half a character"));
      }
    }
  }
  return errors;
}

/** Converts the content of an item from `start` on: what stands before was there already. */
function convertItem(item: Y.Item, start: number, errors: TypeError[]): void {
  const { content } = item;
  if (content instanceof Y.ContentString) {
    const added = content.str.slice(start);
    if (!added.isWellFormed()) content.str = content.str.slice(0, start) + added.toWellFormed();
  } else if (content instanceof Y.ContentAny) {
    // Yjs freezes the array if NODE_ENV is `development`.
    if (Object.isFrozen(content.arr)) content.arr = [...content.arr];
    for (let index = start; index < content.arr.length; index++) {
      content.arr[index] = guarded(() => asAny(content.arr[index], []), errors);
    }
  } else if (content instanceof Y.ContentBinary) {
    content.content = new Uint8Array(content.content);
  } else if (content instanceof Y.ContentEmbed) {
    content.embed = guarded(() => asJson(content.embed), errors) as object;
  } else if (content instanceof Y.ContentFormat) {
    content.value = guarded(() => asJson(content.value), errors) as object;
  } else if (content instanceof Y.ContentDoc) {
    content.opts = guarded(() => asAny(content.opts, []), errors);
  }
}

function guarded(convert: () => unknown, errors: TypeError[]): unknown {
  try {
    return convert();
  } catch (cause) {
    errors.push(cause instanceof TypeError ? cause : new TypeError("a Yjs document cannot hold this value", { cause }));
    return null;
  }
}

/** What becomes of an embedded object or a format. */
function asJson(value: unknown): unknown {
  const text = JSON.stringify(value) as string | undefined;
  return text === undefined ? null : (JSON.parse(text) as unknown);
}

/** What becomes of any other value; `within` are the objects around it. */
function asAny(value: unknown, within: readonly object[]): unknown {
  switch (typeof value) {
    case "string":
      return value.toWellFormed();
    case "bigint":
      if (BigInt.asIntN(64, value) === value) return value;
      throw new TypeError("a Yjs document cannot hold an integer of more than 64 bits: write it as text");
    case "function":
    case "symbol":
      return undefined;
    case "object":
      return value === null ? null : objectAsAny(value, within);
    default:
      return value;
  }
}

function objectAsAny(value: object, within: readonly object[]): unknown {
  if (within.includes(value)) throw new TypeError("a Yjs document cannot hold an object that contains itself");
  const around = [...within, value];
  if (Array.isArray(value)) return Array.from(value, (item: unknown) => asAny(item, around));
  if (isBytes(value)) return new Uint8Array(value);
  const kind = Object.prototype.toString.call(value).slice("[object ".length, -1);
  if (kind === "Date") {
    throw new TypeError("a Yjs document cannot hold a Date: write its getTime() or toISOString()");
  }
  if (kind !== "Object" || value instanceof Y.AbstractType || value instanceof Y.Doc) {
    throw new TypeError(`a Yjs document cannot hold a ${value.constructor.name || kind} in plain data`);
  }
  if (Object.hasOwn(value, "__proto__")) throw new TypeError('a Yjs document cannot hold the key "__proto__"');
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key.toWellFormed(), asAny(item, around)]));
}
