// Finds out whether a merge of two Automerge documents would remove content that its remover has not seen.
import * as A from "@automerge/automerge";

/** For each document, whether it has new edits in an object that the merge removes. Those of `ours` may become a conflicting value. */
export function losers<T>(theirs: A.Doc<T>, ours: A.Doc<T>): [boolean, boolean] {
  const merged = A.merge(A.clone(theirs), ours);
  const loses = (doc: A.Doc<T>, other: A.Doc<T>, kept: Set<string>): boolean => {
    const shown = objectsOf(doc, false);
    return A.getChangesSince(merged, A.getHeads(other)).some((change) =>
      A.decodeChange(change).ops.some(({ action, obj }) => action !== "del" && shown.has(obj) && !kept.has(obj)),
    );
  };
  return [loses(theirs, ours, objectsOf(merged, false)), loses(ours, theirs, objectsOf(merged, true))];
}

/** The ids of the maps, lists and texts that the root leads to. */
function objectsOf<T>(doc: A.Doc<T>, withConflicts: boolean): Set<string> {
  const backend = A.getBackend(doc);
  const kinds = new Map([["_root", "map"]]);
  for (const [id, kind] of kinds) {
    const places = kind === "map" ? backend.keys(id) : kind === "list" ? Array(backend.length(id)).keys() : [];
    for (const place of places)
      for (const value of withConflicts ? backend.getAll(id, place) : [backend.getWithType(id, place)])
        if (value?.[0] === "map" || value?.[0] === "list" || value?.[0] === "text") kinds.set(value[1], value[0]);
  }
  return new Set(kinds.keys());
}
