// An open note: its editor, bound to the document of its provider.
import { Collaboration, isChangeOrigin } from "@tiptap/extension-collaboration";
import { CollaborationCaret } from "@tiptap/extension-collaboration-caret";
import { Placeholder } from "@tiptap/extensions";
import { Editor } from "@tiptap/react";
import { StarterKit } from "@tiptap/starter-kit";
import { useRow, useSaveState } from "coppice/react";
import type { YjsProvider } from "coppice/yjs";
import { useEffect, useState } from "react";
import { imageNode } from "./image.tsx";
import type { Summary } from "./library.ts";
import { Paper } from "./paper.tsx";
import { Share } from "./share.tsx";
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
    editorProps: { attributes: { "aria-label": "Text of the note" } },
    onUpdate({ transaction }) {
      const isDue = Date.now() - (about.get("editedAt") ?? 0) > EDITED_STEP_MS;
      if (isDue && !isChangeOrigin(transaction)) about.set("editedAt", Date.now());
    },
  });
}

export function Note({ workspace, note, provider }: { workspace: Workspace; note: Summary; provider: YjsProvider }) {
  const isReader = provider.mode === "read";
  const isEditable = useSaveState(workspace.node).status !== "not saved" && !isReader;
  const lastEdit = useRow(workspace.edited, [workspace.name, note.owner, note.id]);
  const [editor, setEditor] = useState<Editor>();

  useEffect(() => {
    const created = createEditor(provider, workspace.name, note.path);
    setEditor(created);
    return () => created.destroy();
  }, [provider]);
  useEffect(() => {
    if (editor === undefined || editor.isDestroyed) return;
    editor.setEditable(isEditable, false);
    if (editor.isEmpty) editor.view.focus();
  }, [editor, isEditable]);

  const remove = () => confirm(`Delete “${note.title}” for everybody?`) && void workspace.remove(note);
  return (
    <>
      <header>
        <a className="back" href="#">
          ‹ Notes
        </a>
        {editor !== undefined && isEditable && <Toolbar editor={editor} />}
        {note.owner === workspace.name ? (
          <div className="actions">
            <button onClick={remove}>Delete</button>
            <Share workspace={workspace} note={note} />
          </div>
        ) : (
          <small className="actions">
            Shared by <span className="name">{note.owner}</span>
            {isReader && ", read only"}
          </small>
        )}
      </header>
      {lastEdit && (
        <small className="edited">
          Last edited by <span className="name">{lastEdit.by}</span>
        </small>
      )}
      {editor !== undefined && <Paper node={workspace.node} note={note} editor={editor} />}
    </>
  );
}
