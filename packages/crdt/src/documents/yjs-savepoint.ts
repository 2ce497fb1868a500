// Takes a failed update out of a Yjs document. Editors hold the document and its shared types, so it cannot be replaced.
import * as Y from "yjs";

type Shared = Y.AbstractType<unknown>;
type Struct = Y.Item | Y.GC;
type Clocks = ReadonlyMap<number, number>;

/**
 * A point within a transaction. Until Yjs calls the observers, it has only linked new items and marked others as deleted.
 * Both can be reversed, and no listener has seen them.
 */
export interface Savepoint {
  readonly clocks: Clocks;
  /** How many deleted ranges of each client the transaction had. */
  readonly deletions?: ReadonlyMap<number, number>;
}

export function savepointIn({ doc, deleteSet }: Y.Transaction): Savepoint {
  return {
    clocks: new Map([...doc.store.clients.keys()].map((client) => [client, Y.getState(doc.store, client)])),
    deletions: new Map([...deleteSet.clients].map(([client, { length }]) => [client, length])),
  };
}

/** Returns the document to a savepoint. Items that were split stay so, which changes no content. */
export function rollBack(change: Y.Transaction, { clocks, deletions }: Savepoint): void {
  const isOld = ({ id }: Struct): boolean => id.clock < (clocks.get(id.client) ?? 0);
  const added = removeAdded(change.doc, clocks);
  const revived = revive(change, deletions);
  const parents = new Set([...added, ...revived].map(({ parent }) => parent as Shared));
  for (const parent of parents) if (parent._item === null || isOld(parent._item)) relink(parent, isOld);
  // Yjs may hold this array already.
  for (const struct of change._mergeStructs.splice(0)) if (isOld(struct as Struct)) change._mergeStructs.push(struct);
  if (deletions === undefined) change.changed.clear();
  for (const { content } of revived) if (content instanceof Y.ContentDoc) change.subdocsRemoved.delete(content.doc);
  for (const { content } of added) {
    // The program may hold a removed type, and must not write through it.
    if (content instanceof Y.ContentType) content.type.doc = null;
    if (!(content instanceof Y.ContentDoc)) continue;
    for (const set of [change.subdocsAdded, change.subdocsLoaded, change.subdocsRemoved]) set.delete(content.doc);
    content.doc._item = null;
  }
}

function removeAdded({ store }: Y.Doc, clocks: Clocks): Y.Item[] {
  const added: Y.Item[] = [];
  for (const [client, structs] of store.clients) {
    const clock = clocks.get(client) ?? 0;
    const kept = structs.findLastIndex(({ id }) => id.clock < clock) + 1;
    for (const struct of structs.splice(kept)) if (struct instanceof Y.Item) added.push(struct);
    if (kept === 0) store.clients.delete(client);
  }
  return added;
}

/** A transaction lists only the items that it has deleted itself. */
function revive({ doc: { store }, deleteSet }: Y.Transaction, deletions: Savepoint["deletions"]): Y.Item[] {
  const revived: Y.Item[] = [];
  for (const [client, ranges] of deleteSet.clients) {
    const structs = store.clients.get(client) ?? [];
    for (const { clock, len } of ranges.splice(deletions?.get(client) ?? 0)) {
      if (clock >= Y.getState(store, client)) continue;
      for (let index = Y.findIndexSS(structs, clock); (structs[index]?.id.clock ?? Infinity) < clock + len; index++) {
        const item = structs[index] as Y.Item;
        item.deleted = false;
        revived.push(item);
      }
    }
    if (ranges.length === 0) deleteSet.clients.delete(client);
  }
  return revived;
}

/** Leaves only the old items in the list and the map of a shared type. */
function relink(type: Shared, isOld: (item: Y.Item) => boolean): void {
  const filter = (from: Y.Item | null, next: "left" | "right", back: "left" | "right"): Y.Item[] => {
    const kept: Y.Item[] = [];
    for (let item = from; item instanceof Y.Item; item = item[next]) if (isOld(item)) kept.push(item);
    for (const [index, item] of kept.entries())
      [item[back], item[next]] = [kept[index - 1] ?? null, kept[index + 1] ?? null];
    return kept;
  };
  const list = filter(type._start, "right", "left");
  type._start = list[0] ?? null;
  type._length = list.reduce((sum, { countable, deleted, length }) => sum + (countable && !deleted ? length : 0), 0);
  type._searchMarker?.splice(0);
  for (const [key, newest] of type._map) {
    const [item] = filter(newest, "left", "right");
    if (item === undefined) type._map.delete(key);
    else type._map.set(key, item);
  }
}
