/**
 * Tells the kept values of a Yjs document what its transactions have changed.
 *
 * It reads the added and deleted items. `Transaction.changed` would not do: it leaves out the shared types that the same
 * transaction has created, and a program may read and change those before the transaction ends.
 */
import * as Y from "yjs";
import { type Source, markChanged } from "../derived/derived.ts";
import type { Fields } from "./frozen-copies.ts";
import { type Savepoint, savepointIn } from "./yjs-savepoint.ts";

export type Shared = Y.Doc["share"] extends Map<string, infer Type> ? Type : never;

/** The sorted keys of a map, the copy of the value of each, and the object of both. */
export interface Entries {
  readonly keys: string[];
  readonly items: unknown[];
  value: Fields;
}

/** A shared type, or an object, array or bytes in one. */
export class Content<Of extends object = object> implements Source {
  kept: Source["kept"];
  readonly of: Of;
  /** The last copy of an array or map. It stays if one that is built again is equal. */
  declare items: readonly unknown[] | undefined;
  declare entries: Entries | undefined;

  constructor(of: Of) {
    this.of = of;
  }

  get size(): number {
    return this.of instanceof Y.AbstractType ? this.of._map.size + this.of._length : 0;
  }
}

/** The mark for an insertion or deletion in a sequence. A key of a map that equals a mark only causes a needless read. */
export const SEQUENCE = "\0";

/** The mark for a change within a shared type that stands in a sequence. */
function markOf({ id }: Y.Item): string {
  return `${id.client} ${id.clock}`;
}

/** The shared type for which such a mark stands, unless it was rolled back or collected. */
export function markedChild({ store }: Y.Doc, mark: string): unknown {
  const [client = 0, clock = Number.NaN] = mark.split(" ").map(Number);
  if (!(clock >= 0 && clock < Y.getState(store, client))) return undefined;
  const { content } = Y.getItem(store, Y.createID(client, clock)) as Partial<Y.Item>;
  return content instanceof Y.ContentType ? content.type : undefined;
}

const contents = new WeakMap<object, Content>();
/** Other documents have nothing to mark. */
const readDocuments = new WeakSet<Y.Doc>();
/** How far an open transaction is marked, or `null` for a closed one that is marked wholly. */
const marked = new WeakMap<Y.Transaction, Savepoint | null>();

export function contentOf<Of extends object>(of: Of): Content<Of> {
  let content = contents.get(of);
  if (content === undefined) contents.set(of, (content = new Content(of)));
  return content as Content<Of>;
}

/** Call before each read. It marks the transactions that are open, or whose observers are not done. */
export function beginRead(doc: Y.Doc): void {
  readDocuments.add(doc);
  for (const change of doc._transactionCleanups) {
    const since = marked.get(change);
    if (since === null) continue;
    const isOpen = change === doc._transaction;
    // Yjs sorts the deletions of a closed transaction, so their former count says nothing.
    markSince(change, since?.clocks ?? change.beforeState, isOpen ? since?.deletions : undefined);
    marked.set(change, isOpen ? savepointIn(change) : null);
  }
}

/**
 * Call at the end of each transaction, and before a part of one is rolled back.
 *
 * @param isRewritten whether the items that a read has marked may have changed since, or are about to
 */
export function markTransaction(change: Y.Transaction, isRewritten: boolean): void {
  if (!readDocuments.has(change.doc) || (!isRewritten && marked.get(change) === null)) return;
  markSince(change, change.beforeState, undefined);
  if (marked.get(change) !== null) marked.delete(change);
}

function markSince(change: Y.Transaction, clocks: Savepoint["clocks"], deletions: Savepoint["deletions"]): void {
  const { clients } = change.doc.store;
  const reached = new Set<Shared>();
  for (const [client, structs] of clients) {
    const clock = clocks.get(client) ?? 0;
    forEachItem(structs, clock, Infinity, (item) => {
      markItem(item, reached);
      if (!(item.content instanceof Y.ContentAny || item.content instanceof Y.ContentBinary)) return;
      // A program may take an object out of the document, change it, and write it again.
      for (const value of item.content.getContent().slice(Math.max(0, clock - item.id.clock)))
        if (contents.delete(value as object)) contentOf(item.parent as Shared).kept = undefined;
    });
  }
  for (const [client, ranges] of change.deleteSet.clients)
    for (const { clock, len } of ranges.slice(deletions?.get(client)))
      forEachItem(clients.get(client) ?? [], clock, clock + len, (item) => markItem(item, reached));
  // A text that is split within a character changes.
  for (const struct of change._mergeStructs)
    if (struct instanceof Y.Item && struct.content instanceof Y.ContentString) markItem(struct, reached);
}

/** Visits the items of one client that overlap a range of clocks. */
function forEachItem(structs: (Y.Item | Y.GC)[], from: number, to: number, visit: (item: Y.Item) => void): void {
  const last = structs.at(-1);
  if (last === undefined || last.id.clock + last.length <= from) return;
  for (let index = Y.findIndexSS(structs, from); (structs[index]?.id.clock ?? to) < to; index++) {
    const struct = structs[index];
    if (struct instanceof Y.Item) visit(struct);
  }
}

/**
 * Marks the place of an item, and those of the shared types around it.
 *
 * @param reached the shared types whose own places are marked already
 */
export function markItem(item: Y.Item, reached: Set<Shared> = new Set()): void {
  for (let at: Y.Item | null = item; at?.parent instanceof Y.AbstractType; at = at.parent._item) {
    const parent = at.parent as Shared;
    const content = contents.get(parent);
    if (content !== undefined) markChanged(content, at.parentSub ?? (at === item ? SEQUENCE : markOf(at)));
    if (reached.has(parent)) return;
    reached.add(parent);
  }
}
