// Deletes the images of a deleted note. The server does it, because the owner's page may not know what others have added.
import type { Node, UserWrite } from "coppice";
import { openAttachments } from "coppice/attachments";
import { type NoteRef, imagesId, noteOf, textId } from "../model.ts";

export function imageRemover(node: Node): (write: UserWrite) => void {
  let removing = Promise.resolve();

  async function removeAll(note: NoteRef): Promise<void> {
    using files = await openAttachments(node, imagesId(note));
    for (const file of await files.list()) await files.delete(file);
  }

  return ({ group, isDeletion }) => {
    const note = noteOf(group);
    if (note === undefined) return;
    // A page that was offline may upload an image after its note was deleted.
    const isDeleted = (isDeletion && group[0] === "texts") || node.group(textId(note))?.phase === "deleted";
    if (isDeleted) removing = removing.then(() => removeAll(note)).catch(console.error);
  };
}
