// Stores new images, offline too, and inserts their references into the text.
import type { Editor } from "@tiptap/react";
import type { BaseNode } from "coppice";
import type { Attachments } from "coppice/attachments";
import { useState } from "react";
import { noteSchema } from "../model.ts";
import { IMAGE_BYTES_MAX, IMAGE_TYPES, copyImage, openImages } from "./image-files.ts";
import { parseJson } from "./image.tsx";
import type { Summary } from "./library.ts";
import { TOO_LARGE, explain } from "./problems.ts";

export type ImageAdder = ReturnType<typeof useImageAdder>;

export function useImageAdder(node: BaseNode, note: Summary, editor: Editor) {
  const [progress, setProgress] = useState<number>();
  const [problem, setProblem] = useState<string>();

  async function store(name: string, work: (files: Attachments) => Promise<void>): Promise<void> {
    setProgress(0);
    try {
      // Not those of `useAttachments`, which are missing just after the note has opened.
      using files = await openImages(node, note);
      await work(files);
    } catch (error) {
      setProblem(explain(name, error));
    }
    setProgress(undefined);
  }

  async function add(image: File, to: Attachments, isInline: boolean): Promise<void> {
    if (image.size > IMAGE_BYTES_MAX) return setProblem(`“${image.name}” ${TOO_LARGE}.`);
    const size = IMAGE_TYPES.includes(image.type) ? await measure(image).catch(() => undefined) : undefined;
    if (size === undefined) return setProblem(`“${image.name}” is no PNG, JPEG, GIF, WebP or AVIF image.`);
    const file = await to.put(image, { keep: true, onProgress: (done) => setProgress(done.doneBytes / image.size) });
    if (editor.isDestroyed) return;
    if (!isInline) startLine(editor);
    editor.commands.insertContent({ type: "image", attrs: { file, ...size } });
  }

  async function paste(html: Document, to: Attachments): Promise<void> {
    for (const image of Array.from(html.images)) {
      if (image.dataset["note"] === note.path) continue;
      const [owner, id] = image.dataset["note"]?.split("/") ?? [];
      const from = noteSchema.safeParse({ owner, id }).data;
      const copy = from && (await copyImage(node, parseJson(image.dataset["file"]), from, to));
      if (copy !== undefined) Object.assign(image.dataset, { note: note.path, file: JSON.stringify(copy) });
      else setProblem("Some images could not be copied, and were left out.");
    }
    if (!editor.isDestroyed) editor.view.pasteHTML(html.body.innerHTML);
  }

  return {
    progress,
    problem,
    dismiss: (): void => setProblem(undefined),

    /** Inserts files at the cursor, or each on a line of its own. */
    async addFiles(images: readonly File[], { isInline }: { isInline: boolean }): Promise<void> {
      setProblem(undefined);
      for (const image of images) await store(image.name, (to) => add(image, to, isInline));
    },

    /** Pastes HTML, with copies of the images that it has from other notes. */
    addHtml(html: Document): Promise<void> {
      setProblem(undefined);
      return store("Pasted image", (to) => paste(html, to));
    },
  };
}

/** With these in the text, other devices reserve the image's space before they have its file. */
async function measure(image: File): Promise<{ width: number; height: number }> {
  const bitmap = await createImageBitmap(image);
  const { width, height } = bitmap;
  bitmap.close();
  return { width, height };
}

/** Moves to an empty line below the cursor. One that was never placed is before the title, so the end is taken instead. */
function startLine(editor: Editor): void {
  editor.commands.focus(editor.state.selection.to <= 1 ? "end" : null);
  if (editor.state.selection.$to.parent.childCount > 0) editor.chain().selectTextblockEnd().splitBlock().run();
}
