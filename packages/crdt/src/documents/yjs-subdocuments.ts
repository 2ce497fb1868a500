/** A group stores only the ids of its document's subdocuments. The provider of `coppice/yjs` gives each a group. */
import type * as Y from "yjs";

const WARNING =
  "a subdocument was edited, and a replica does not store its content; use YjsProvider of coppice/yjs, which does";

/** Returns a listener of the event `subdocs` that calls `warn` once, when a subdocument has content. */
export function warnOfSubdocuments(warn: (message: string) => void): (change: { added: Set<Y.Doc> }) => void {
  let hasWarned = false;
  const edited = (): void => {
    if (!hasWarned) warn(WARNING);
    hasWarned = true;
  };
  return ({ added }) => {
    for (const doc of added) {
      if (doc.store.clients.size > 0) edited();
      else doc.once("update", edited);
    }
  };
}
