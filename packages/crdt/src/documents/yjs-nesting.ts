// Deep nesting in Yjs documents: finds it in new content, and deletes it safely where it is stored already.
import * as Y from "yjs";
import { DOCUMENT_DEPTH_MAX, isDeeperThan } from "./nesting.ts";

/** Whether an item that the document has beyond `clocks` exceeds the limit. */
export function nestsTooDeeply({ store }: Y.Doc, clocks: ReadonlyMap<number, number>): boolean {
  for (const [client, structs] of store.clients) {
    const clock = clocks.get(client) ?? 0;
    for (let index = structs.length - 1; index >= 0; index--) {
      const struct = structs[index] as Y.Item | Y.GC;
      if (struct.id.clock < clock) break;
      if (struct instanceof Y.Item && isTooDeep(struct)) return true;
    }
  }
  return false;
}

function isTooDeep(item: Y.Item): boolean {
  const { content } = item;
  if (content instanceof Y.ContentString) return false;
  let room = DOCUMENT_DEPTH_MAX;
  for (let outer = outerOf(item); outer !== null && room > 0; outer = outerOf(outer)) room--;
  if (content instanceof Y.ContentType) return room === 0;
  if (content instanceof Y.ContentFormat) return isDeeperThan(content.value, room);
  if (content instanceof Y.ContentDoc) return isDeeperThan(content.opts, room);
  return content.getContent().some((value) => isDeeperThan(value, room));
}

function outerOf({ parent }: Y.Item): Y.Item | null {
  return (parent as Y.AbstractType<unknown>)._item;
}

/** The levels that Yjs descends at a time. */
const RECURSION_MAX = 128;
let stores: WeakSet<object> | undefined;

/**
 * Lets a document delete and collect shared types of any depth. A replica must apply every deletion that another one has applied,
 * whatever the size of its stack. Yjs creates the contents itself, so their prototype is wrapped. Other documents are unaffected.
 */
export function deleteWithoutOverflow({ store }: Y.Doc): void {
  if (stores === undefined) {
    const own = (stores = new WeakSet());
    const { prototype } = Y.ContentType;
    prototype.delete = flattened(prototype.delete, (change) => own.has(change.doc.store));
    prototype.gc = flattened(prototype.gc, (other) => own.has(other), markEntriesDeleted);
  }
  stores.add(store);
}

/** Yjs deletes only the newest item of a key. After an irregular update an older one is alive, and its collection would throw. */
function markEntriesDeleted({ type }: Y.ContentType): void {
  for (let item = type._start; item !== null; item = item.right) item.markDeleted();
  for (const newest of type._map.values())
    for (let item: Y.Item | null = newest; item !== null; item = item.left) item.markDeleted();
}

type Descent<Argument> = (this: Y.ContentType, argument: Argument) => void;

/** Defers the deep calls of a recursive method to the end of the outermost one. */
function flattened<Argument>(
  descend: Descent<Argument>,
  applies: (argument: Argument) => boolean,
  prepare?: (content: Y.ContentType) => void,
): Descent<Argument> {
  const deferred: Y.ContentType[] = [];
  let depth = 0;
  return function (argument) {
    if (!applies(argument)) return descend.call(this, argument);
    prepare?.(this);
    if (depth === RECURSION_MAX) return void deferred.push(this);
    depth++;
    try {
      descend.call(this, argument);
      if (depth === 1) for (const content of deferred) descend.call(content, argument);
    } finally {
      if (--depth === 0) deferred.length = 0;
    }
  };
}
