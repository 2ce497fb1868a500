/**
 * Automerge cannot remove a committed change. It can clone a document at former heads, but does so by applying the whole history
 * again. A clone at the present heads only copies memory, and is hundreds of times as fast.
 *
 * So a document that had a rollback keeps a *spare*: a clone that is never written to, and lags behind until the next rollback. The
 * document then continues as a clone of the spare. Writes pay nothing for this.
 */
import * as A from "@automerge/automerge";

/** A spare with the changes of `doc` up to `heads`. It may use up `former`. */
export function spareAt<T>(doc: A.Doc<T>, heads: A.Heads, former: A.Doc<T> | undefined): A.Doc<T> {
  const hashesSince = (known: A.Heads): string[] => A.getChangesMetaSince(doc, known).map(({ hash }) => hash);
  const removed = new Set(hashesSince(heads));
  if (former === undefined || A.getHeads(former).some((hash) => removed.has(hash))) return A.clone(A.view(doc, heads));
  const backend = A.getBackend(doc);
  const missing = hashesSince(A.getHeads(former)).filter((hash) => !removed.has(hash));
  if (missing.length === 0) return former;
  return A.applyChanges(
    former,
    missing.map((hash) => backend.getChangeByHash(hash) as Uint8Array),
  )[0];
}
