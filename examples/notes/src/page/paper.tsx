// The area of the editor. It stores pasted and dropped images, offline too, and inserts their references.
import { type Editor, EditorContent } from "@tiptap/react";
import type { BaseNode } from "coppice";
import { useAttachments } from "coppice/react";
import { type DragEvent, type SyntheticEvent, useState } from "react";
import { type NoteRef, imagesId } from "../model.ts";
import { Files, IMAGE_MEGABYTES_MAX, Progress, explain } from "./image.tsx";

const IMAGE_TYPE = /^image\/(png|jpeg|gif|webp|avif)$/;

export function Paper({ node, note, editor }: { node: BaseNode; note: NoteRef; editor: Editor }) {
  const files = useAttachments(node, imagesId(note), { bytesMax: IMAGE_MEGABYTES_MAX * 1e6 });
  const [stored, setStored] = useState<number>();
  const [problem, setProblem] = useState<string>();

  async function add(image: File): Promise<void> {
    if (!IMAGE_TYPE.test(image.type)) return setProblem(`“${image.name}” is no PNG, JPEG, GIF, WebP or AVIF image.`);
    if (files === undefined) return setProblem("Images cannot be stored at the moment.");
    setStored(0);
    try {
      const file = await files.put(image, { keep: true, onProgress: (done) => setStored(done.doneBytes / image.size) });
      if (!editor.isDestroyed) editor.commands.insertContent({ type: "image", attrs: { file } });
    } catch (error) {
      setProblem(explain(image.name, error));
    } finally {
      setStored(undefined);
    }
  }

  async function take(event: SyntheticEvent, transfer: DataTransfer): Promise<void> {
    if (transfer.files.length === 0) return;
    // The editor then ignores the event, and the browser does not open the file.
    event.preventDefault();
    setProblem(undefined);
    if (editor.isEditable) for (const image of Array.from(transfer.files)) await add(image);
  }

  function drop(event: DragEvent): void {
    // An image that is moved within the text is stored already.
    if (editor.view.dragging !== null || event.dataTransfer.files.length === 0) return;
    const target = editor.view.posAtCoords({ left: event.clientX, top: event.clientY });
    if (target !== null) editor.commands.focus(target.pos);
    void take(event, event.dataTransfer);
  }

  // Office programs copy a text together with a picture of it.
  const isText = (transfer: DataTransfer) =>
    transfer.types.includes("text/html") && transfer.getData("text/plain") !== "";
  return (
    <Files value={files}>
      {stored !== undefined && <Progress label="Storing" value={stored} />}
      {problem !== undefined && (
        <div role="alert" className="banner error">
          <span>{problem}</span>
          <button onClick={() => setProblem(undefined)}>Close</button>
        </div>
      )}
      <EditorContent
        className="paper"
        editor={editor}
        onPasteCapture={(event) => isText(event.clipboardData) || void take(event, event.clipboardData)}
        onDropCapture={drop}
      />
    </Files>
  );
}
