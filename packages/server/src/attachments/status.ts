// Finds out where a file is.
import "@coppice/storage/dispose-symbols";
import { ignoring } from "./error.ts";
import type { FileGroups } from "./file-groups.ts";
import { entryOf, shown } from "./file-index.ts";
import type { AttachmentRef } from "./reference.ts";

/**
 * The first that applies. `refused`: the server has refused a part that this device wrote, or has lost one that it holds. `saved here`: this device holds parts
 * that no server, and no device that replicates everything, has confirmed. `saved`: every part is here or, if this device fetches
 * files on demand, at such a node. `missing`: it has not arrived, or is deleted.
 */
export type AttachmentStatus = "refused" | "saved here" | "saved" | "missing";

export async function statusOf(
  groups: FileGroups,
  { id, size, hash }: AttachmentRef,
  signal: AbortSignal | undefined,
): Promise<AttachmentStatus> {
  const { isOnline, ...state } = groups.saveState(groups.fileId(id));
  const hasUnsent = state.hasUnsent && !groups.isOwnServer;
  if ((await groups.setAside(groups.fileId(id))).length > 0) return "refused";
  // A peer may have restored it since.
  if (groups.isDeleted(id) && (state.hasUnsent || !isOnline)) return "missing";
  using index = groups.node.group(groups.indexId) && (await groups.openIndex(signal).catch(ignoring("FORBIDDEN")));
  const entry = index && entryOf(index, id);
  if (entry !== undefined && shown(groups, entry).state === "deleting") return "missing";
  const lacking = groups.lacking(id, size);
  if (lacking.length === 0) return hasUnsent ? "saved here" : "saved";
  if (!groups.isPartial || hasUnsent) return "missing";
  // Without a peer, a listed file counts as one that was released after its upload or its download.
  const isListed = entry?.hash === hash;
  const copies = await groups.calls.ask(lacking, !isListed, signal);
  return (copies?.every(({ hasContent }) => hasContent) ?? isListed) ? "saved" : "missing";
}
