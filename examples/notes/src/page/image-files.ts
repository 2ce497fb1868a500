// The files behind images: their limits, and copies from another note.
import type { BaseNode } from "coppice";
import { type AttachmentRef, type Attachments, isAttachmentRef, openAttachments } from "coppice/attachments";
import { type NoteRef, imagesId } from "../model.ts";

export const IMAGE_TYPES = ["image/png", "image/jpeg", "image/gif", "image/webp", "image/avif"];
export const IMAGE_BYTES_MAX = 20e6;

export const openImages = (node: BaseNode, note: NoteRef): Promise<Attachments> =>
  openAttachments(node, imagesId(note), { bytesMax: IMAGE_BYTES_MAX });

/**
 * A reference is valid only below its note's prefix, and each note has its own readers, so another note needs a copy.
 * Resolves to undefined if the image cannot be read, and rejects if the copy cannot be stored.
 */
export async function copyImage(
  node: BaseNode,
  file: unknown,
  from: NoteRef,
  to: Attachments,
): Promise<AttachmentRef | undefined> {
  if (!isAttachmentRef(file)) return undefined;
  using source = await openImages(node, from);
  // A read waits without end for parts that do not arrive.
  const signal = AbortSignal.timeout(source.saveState.getSnapshot().isOnline ? 60_000 : 5000);
  const read = async () =>
    (await source.status(file, { signal })) === "missing" ? undefined : source.blob(file, { signal });
  const blob = await read().catch(() => undefined);
  return blob && (await to.put(blob, { keep: true }));
}
