// Finds out where a file is.
import "@coppice/storage/dispose-symbols";
import { ignoring } from "./error.ts";
import type { FileGroups, PartName } from "./file-groups.ts";
import { entryOf } from "./file-index.ts";
import { countParts } from "./manifest.ts";
import type { AttachmentRef } from "./reference.ts";

/**
 * The first that applies. `refused`: the server has refused a part that this device wrote. `saved here`: this device holds parts
 * that no other node has confirmed. `saved`: this device can get the file from another node, or has got it. `missing`: it has not arrived, or is deleted.
 */
export type AttachmentStatus = "refused" | "saved here" | "saved" | "missing";

export async function statusOf(
  groups: FileGroups,
  { id, size, hash }: AttachmentRef,
  signal: AbortSignal | undefined,
): Promise<AttachmentStatus> {
  const { hasUnsent, isOnline } = groups.saveState(groups.fileId(id));
  if ((await groups.setAside(groups.fileId(id))).length > 0) return "refused";
  // A peer may have restored it since.
  if (groups.isDeleted(id) && (hasUnsent || !isOnline)) return "missing";
  using index = groups.node.group(groups.indexId) && (await groups.openIndex(signal));
  const entry = index && entryOf(index, id);
  if (entry?.state === "deleting") return "missing";
  if (hasUnsent && groups.held(id).length > 0) return "saved here";
  // The file was released after its upload or its download, and nobody can be asked.
  if (!isOnline && groups.isPartial && entry?.hash === hash) return "saved";
  const exists = async (name: PartName): Promise<boolean> => {
    using part = await groups.open(id, name, signal);
    await part.synced(signal && { signal });
    return part.status.events > 0;
  };
  // Whole parts arrive in order, but the manifest and a short last part can pass them.
  const lastParts = [countParts(size) - 2, countParts(size) - 1].filter((part) => part >= 0);
  const found = await Promise.all(["manifest" as const, ...lastParts].map(exists)).catch(ignoring("GROUP_DELETED"));
  return found?.every(Boolean) === true ? "saved" : "missing";
}
