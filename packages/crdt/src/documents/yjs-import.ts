// Moves the content of a document that was built in steps into an empty one, as a single transaction.
import { equals } from "uint8arrays/equals";
import * as Y from "yjs";
import { type BuiltUpdate, type Decoded, hasWaiting } from "./yjs-update.ts";

type Shared = Y.AbstractType<unknown> & { _hasFormatting?: boolean };

/** The target's listeners, undo managers and garbage collection see what `Y.applyUpdate` would have shown them. */
export class BuiltDocument implements BuiltUpdate {
  readonly #update: Uint8Array;
  readonly #deleted: Decoded["ds"];
  readonly #hasGarbage: boolean;
  #source: Y.Doc | undefined;

  /** @param source holds exactly the update, with its deleted content and without subdocuments */
  constructor(update: Uint8Array, source: Y.Doc) {
    this.#update = update;
    this.#source = source;
    this.#deleted = Y.createDeleteSetFromStructStore(source.store);
    this.#hasGarbage = [...source.store.clients.values()].some((structs) => structs.some(isGarbage));
  }

  outlineOf(update: Uint8Array): Decoded | undefined {
    const store = this.#source?.store;
    if (store === undefined || !equals(update, this.#update)) return undefined;
    const structs = [...store.clients.keys()].map((id) => new Y.GC(Y.createID(id, 0), Y.getState(store, id)));
    return { structs, ds: Y.createDeleteSet() };
  }

  moveInto(doc: Y.Doc, update: Uint8Array): boolean {
    const source = this.#source;
    const isEmpty = doc.store.clients.size === 0 && !hasWaiting(doc);
    if (source === undefined || !isEmpty || !equals(update, this.#update)) return false;
    this.#source = undefined;
    doc.transact((change) => {
      const roots = new Map<unknown, Shared>();
      for (const [name, root] of source.share) roots.set(root, moveRoot(root as Shared, doc.get(name), change));
      for (const [client, structs] of source.store.clients) {
        doc.store.clients.set(client, structs);
        for (const struct of structs) {
          if (!(struct instanceof Y.Item)) continue;
          struct.parent = roots.get(struct.parent) ?? struct.parent;
          if (struct.content instanceof Y.ContentType) struct.content.type.doc = doc;
        }
      }
      if (doc.gc && this.#hasGarbage) change.deleteSet = this.#deleted;
      else showDeletions(change, this.#deleted);
    });
    return true;
  }
}

function isGarbage(struct: Y.Item | Y.GC): boolean {
  return struct instanceof Y.Item && struct.deleted && !(struct.content instanceof Y.ContentDeleted);
}

/** Adds deletions for listeners only. Yjs has by then picked those that it collects and merges, which is slow. */
function showDeletions(change: Y.Transaction, deleted: Decoded["ds"]): void {
  change.doc.once("beforeObserverCalls", () => {
    // The update was rolled back.
    if (change.doc.store.clients.size === 0) return;
    // Later updates of the same event may have deleted more.
    const hasMore = change.deleteSet.clients.size > 0;
    change.deleteSet = hasMore ? Y.createDeleteSetFromStructStore(change.doc.store) : deleted;
  });
}

/** The program may hold the target's root already, so that object stays. */
function moveRoot(from: Shared, to: Shared, change: Y.Transaction): Shared {
  Object.assign(to, { _start: from._start, _map: from._map, _length: from._length });
  if (from._hasFormatting === true) Object.assign(to, { _hasFormatting: true, _searchMarker: null });
  const keys = new Set<string | null>(from._map.keys());
  if (from._start !== null) keys.add(null);
  if (keys.size > 0) change.changed.set(to as Y.AbstractType<Y.YEvent<Y.AbstractType<unknown>>>, keys);
  return to;
}
