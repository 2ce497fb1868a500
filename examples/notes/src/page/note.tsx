// An open note: its editor, bound to the document of its provider.
import { Collaboration, isChangeOrigin } from "@tiptap/extension-collaboration";
import { CollaborationCaret } from "@tiptap/extension-collaboration-caret";
import { Placeholder } from "@tiptap/extensions";
import { Editor } from "@tiptap/react";
import { StarterKit } from "@tiptap/starter-kit";
import { useAttachments, useSaveState } from "coppice/react";
import type { YjsProvider } from "coppice/yjs";
import { useEffect, useState } from "react";
import { imagesId } from "../model.ts";
import { useImageAdder } from "./add-images.ts";
import { IMAGE_BYTES_MAX } from "./image-files.ts";
import { imageNode } from "./image.tsx";
import type { Summary } from "./library.ts";
import { NoteHeader } from "./note-header.tsx";
import { Paper } from "./paper.tsx";
import { Files } from "./picture.tsx";
import { useHasStorageFailed } from "./status.tsx";
import { Toolbar } from "./toolbar.tsx";
import type { Workspace } from "./workspace.ts";

const COLORS = ["#c2410c", "#7c3aed", "#0e7490", "#be185d", "#4d7c0f", "#2563eb", "#a16207"];
/** How exact the time of the last edit is: it is not worth a write for every keystroke. */
const EDITED_STEP_MS = 10_000;

function createEditor(provider: YjsProvider, name: string, path: string): Editor {
  const color = COLORS[Number.parseInt(name.slice(0, 8), 36) % COLORS.length];
  const about = provider.doc.getMap<number>("about");
  return new Editor({
    extensions: [
      // Collaboration brings an undo that takes back only this editor's changes. A trailing node would be added by each editor.
      StarterKit.configure({ undoRedo: false, trailingNode: false }),
      Collaboration.configure({ document: provider.doc, field: "body" }),
      CollaborationCaret.configure({ provider, user: { name, color } }),
      Placeholder.configure({ placeholder: "Title" }),
      imageNode(path),
    ],
    editable: false,
    editorProps: { scrollMargin: 24, attributes: { "aria-label": "Text of the note" } },
    onUpdate({ transaction }) {
      const isDue = Date.now() - (about.get("editedAt") ?? 0) > EDITED_STEP_MS;
      if (isDue && !isChangeOrigin(transaction)) about.set("editedAt", Date.now());
    },
  });
}

interface Props {
  readonly workspace: Workspace;
  readonly note: Summary;
  readonly provider: YjsProvider;
}

export function Note({ workspace, note, provider }: Props) {
  const [editor, setEditor] = useState<Editor>();
  useEffect(() => {
    const created = createEditor(provider, workspace.name, note.path);
    setEditor(created);
    return () => created.destroy();
  }, [provider]);
  return editor && <OpenNote workspace={workspace} note={note} provider={provider} editor={editor} />;
}

function OpenNote({ workspace, note, provider, editor }: Props & { readonly editor: Editor }) {
  const { isOnline } = useSaveState(workspace.node);
  const isReader = provider.mode === "read";
  const isEditable = !useHasStorageFailed(workspace) && !isReader;
  const files = useAttachments(workspace.node, imagesId(note), { bytesMax: IMAGE_BYTES_MAX });
  const adder = useImageAdder(workspace.node, note, editor);
  useEffect(() => {
    if (editor.isDestroyed) return;
    editor.setEditable(isEditable, false);
    if (editor.isEmpty) editor.view.focus();
  }, [editor, isEditable]);

  const toolbar = isEditable && (
    <Toolbar editor={editor} onImages={(images) => void adder.addFiles(images, { isInline: false })} />
  );
  return (
    <Files value={{ files, isOnline }}>
      <NoteHeader workspace={workspace} note={note} isReader={isReader} toolbar={toolbar} />
      <Paper path={note.path} editor={editor} adder={adder} />
    </Files>
  );
}
