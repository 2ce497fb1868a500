// Finds out whether a merge of two Yjs documents would delete content that its deleter has not seen.
import * as Y from "yjs";
import { encodeYjsState } from "./yjs-update.ts";

/**
 * For each document, whether it has new content inside a shared type that does not survive the merge. Formatting does not count.
 *
 * @internal For the other packages of this project.
 */
export function losers(a: Y.Doc, b: Y.Doc): [boolean, boolean] {
  const merged = new Y.Doc({ gc: false });
  for (const doc of [a, b]) Y.applyUpdate(merged, encodeYjsState(doc));
  const isLost = (struct: Y.Item | Y.GC, other: Y.Doc): boolean => {
    const { id, length } = struct;
    if (!(struct instanceof Y.Item) || struct.deleted || struct.content instanceof Y.ContentFormat) return false;
    if (id.clock + length <= Y.getState(other.store, id.client)) return false;
    const parent = (struct.parent as Y.AbstractType<unknown>)._item;
    return parent !== null && Y.getItem(merged.store, parent.id).deleted;
  };
  const loses = (doc: Y.Doc, other: Y.Doc): boolean =>
    [...doc.store.clients.values()].some((structs) => structs.some((struct) => isLost(struct, other)));
  return [loses(a, b), loses(b, a)];
}

/**
 * False if applying an update certainly loses no such content. It takes time in proportion to the update.
 *
 * @internal For the other packages of this project.
 */
export function mayClash({ store }: Y.Doc, update: Uint8Array): boolean {
  const { structs, ds } = Y.decodeUpdate(update);
  return structs.some((struct) => addsToDeleted(store, struct)) || deletesUnseen(store, Y.mergeDeleteSets([ds]));
}

type Store = Y.Doc["store"];

function addsToDeleted(store: Store, struct: unknown): boolean {
  if (!(struct instanceof Y.Item) || struct.content instanceof Y.ContentDeleted) return false;
  const has = ({ client, clock }: Y.ID): boolean => clock < Y.getState(store, client);
  if (has(struct.lastId)) return false;
  // An item without neighbours names its parent instead.
  if (struct.parent instanceof Y.ID) return has(struct.parent) && Y.getItem(store, struct.parent).deleted;
  return [struct.origin, struct.rightOrigin].some((id) => {
    const neighbour: Y.Item | Y.GC | undefined = id && has(id) ? Y.getItem(store, id) : undefined;
    return neighbour instanceof Y.GC || (neighbour?.parent as Y.AbstractType<unknown> | undefined)?._item?.deleted;
  });
}

/** A deletion names all that its author has seen inside a shared type. */
function deletesUnseen(store: Store, deletions: ReturnType<typeof Y.createDeleteSet>): boolean {
  const isUnseen = (item: Y.Item): boolean =>
    !item.deleted && !(Y.isDeleted(deletions, item.id) && Y.isDeleted(deletions, item.lastId));
  const hasUnseen = (struct: Y.Item | Y.GC | undefined): boolean => {
    if (!(struct instanceof Y.Item && struct.content instanceof Y.ContentType) || struct.deleted) return false;
    const { _start: first, _map: keyed } = struct.content.type;
    for (let child = first; child !== null; child = child.right) if (isUnseen(child)) return true;
    return [...keyed.values()].some(isUnseen);
  };
  for (const [client, ranges] of deletions.clients) {
    const own = store.clients.get(client) ?? [];
    for (const { clock, len } of ranges.filter((range) => range.clock < Y.getState(store, client)))
      for (let index = Y.findIndexSS(own, clock); (own[index]?.id.clock ?? Infinity) < clock + len; index++)
        if (hasUnseen(own[index])) return true;
  }
  return false;
}
