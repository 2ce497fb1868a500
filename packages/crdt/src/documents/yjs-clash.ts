// Finds out whether a merge of two Yjs documents would delete content that its deleter has not seen.
import * as Y from "yjs";
import { encodeYjsState } from "./yjs-update.ts";

/** Whether one document has new content inside a shared type that does not survive the merge. */
export function clashes(a: Y.Doc, b: Y.Doc): boolean {
  const merged = new Y.Doc({ gc: false });
  for (const doc of [a, b]) Y.applyUpdate(merged, encodeYjsState(doc));
  const isLost = (struct: Y.Item | Y.GC, other: Y.Doc): boolean => {
    const { id, length } = struct;
    if (!(struct instanceof Y.Item) || struct.deleted || id.clock + length <= Y.getState(other.store, id.client))
      return false;
    const parent = (struct.parent as Y.AbstractType<unknown>)._item;
    return parent !== null && Y.getItem(merged.store, parent.id).deleted;
  };
  const loses = (doc: Y.Doc, other: Y.Doc): boolean =>
    [...doc.store.clients.values()].some((structs) => structs.some((struct) => isLost(struct, other)));
  return loses(a, b) || loses(b, a);
}
