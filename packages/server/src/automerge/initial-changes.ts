// The initial content of a document, as changes that are the same on every device and hide no other content.
import * as A from "@automerge/automerge";
import { bytesToHex, sha256 } from "@coppice/replication/internal";

/** The start of the actors of initial content. */
const LOWEST = "0".repeat(16);
const UNNAMED = "0".repeat(32);

/**
 * Returns one change for each top-level key. Of conflicting values, Automerge shows the one with the higher counter, and then
 * the higher actor, so each key is set by a first operation of a low actor.
 */
export function initialChanges<T>(fill: (draft: T) => void): Uint8Array[] {
  // `fill` is called once: a second call might write something else.
  const change = A.getLastLocalChange(A.change(A.init<T>({ actor: UNNAMED }), { time: 0 }, fill));
  if (change === undefined) return [];
  const decoded = A.decodeChange(change);
  const byKey = new Map<unknown, Map<string, A.DecodedChange["ops"][number]>>();
  const keys = new Map<string, unknown>();
  for (const [index, op] of decoded.ops.entries()) {
    const [id, key] = [`${decoded.startOp + index}@${UNNAMED}`, keys.get(op.obj) ?? op.key];
    keys.set(id, key);
    byKey.set(key, (byKey.get(key) ?? new Map<string, typeof op>()).set(id, op));
  }
  return [...byKey.values()].map((ops) => {
    const counters = new Map([...ops.keys()].map((id, index) => [id, index + 1]));
    const encode = (actor: string): Uint8Array => {
      const rename = (id: string): string => (counters.has(id) ? `${counters.get(id)}@${actor}` : id);
      const renamed = [...ops.values()].map((op) => ({
        ...op,
        obj: rename(op.obj),
        pred: op.pred.map(rename),
        ...("elemId" in op && { elemId: rename(op.elemId as string) }),
      }));
      return A.encodeChange({ ...decoded, actor, ops: renamed });
    };
    // Equal content is the same change on every device.
    return encode(LOWEST + bytesToHex(sha256(encode(UNNAMED))).slice(0, 32));
  });
}

/** The top-level keys whose initial content was shown at the heads `before`, and which the patches since then have hidden. */
export function hiddenKeys<T>(before: A.Heads, doc: A.Doc<T>, patches: readonly A.Patch[]): string[] {
  return patches.flatMap(({ action, path }) => {
    if (action !== "put" || path.length !== 1) return [];
    const key = path[0] as string;
    // `getObjectId` ignores the heads of a view.
    const [, former] = A.getBackend(doc).getWithType("_root", key, before) ?? [];
    const isInitial = typeof former === "string" && former.includes(`@${LOWEST}`);
    return isInitial && former in (A.getConflicts(doc, key) ?? {}) ? [key] : [];
  });
}
