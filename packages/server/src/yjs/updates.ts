// What the provider needs to know of Yjs updates.
import { sha256 } from "@coppice/replication/internal";
import * as Y from "yjs";

export function isEmpty(doc: Y.Doc): boolean {
  return doc.store.clients.size === 0;
}

/** What `from` has beyond the state vector of `to`, and all its deletions. */
export function difference(from: Y.Doc, to: Y.Doc): Uint8Array {
  return Y.encodeStateAsUpdate(from, Y.encodeStateVector(to));
}

/** Whether an update has content or deletions that a document lacks. */
export function wouldChange(update: Uint8Array, { store }: Y.Doc): boolean {
  const { structs, ds } = Y.decodeUpdate(update);
  if (structs.some(({ id, length }) => id.clock + length > Y.getState(store, id.client))) return true;
  return [...ds.clients].some(([client, ranges]) =>
    ranges.some(({ clock, len }) => {
      if (clock + len > Y.getState(store, client)) return true;
      const known = store.clients.get(client) ?? [];
      for (let index = Y.findIndexSS(known, clock); ; index++) {
        const struct = known[index];
        if (struct === undefined || struct.id.clock >= clock + len) return false;
        if (!struct.deleted) return true;
      }
    }),
  );
}

/**
 * Returns what `fill` writes into a new document, under a client id that is the hash of that content. Equal content is
 * therefore the same update on every device, and counts once. A fixed id would corrupt documents once the content changes.
 */
export function initialUpdate(fill: (doc: Y.Doc) => void): { readonly update: Uint8Array; readonly client: number } {
  const doc = new Y.Doc();
  doc.clientID = 0;
  const result: unknown = fill(doc);
  const structs = doc.store.clients.get(0) ?? [];
  if (result instanceof Promise) throw new TypeError("initialContent must be synchronous");
  if ([...doc.store.clients.keys()].some((client) => client !== 0))
    throw new TypeError("initialContent must write to the document that it is given, and not apply updates of another");
  if (![...doc.subdocs].every(isEmpty)) throw new TypeError("initialContent cannot fill subdocuments");
  const client = new DataView(sha256(Y.encodeStateAsUpdate(doc)).slice().buffer).getUint32(0);
  for (const struct of structs) {
    const ids = struct instanceof Y.Item ? [struct.id, struct.origin, struct.rightOrigin] : [struct.id];
    for (const id of ids) if (id !== null) id.client = client;
  }
  if (doc.store.clients.delete(0)) doc.store.clients.set(client, structs);
  return { update: Y.encodeStateAsUpdate(doc), client };
}

/** An update that shows nothing, and leaves a document non-empty. It tells a document that was created from one that is missing. */
export function blankUpdate(): Uint8Array {
  const doc = new Y.Doc();
  doc.store.clients.set(doc.clientID, [new Y.GC(Y.createID(doc.clientID, 0), 1)]);
  return Y.encodeStateAsUpdate(doc);
}
