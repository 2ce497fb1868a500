// The bar above a note: who has shared and edited it, and what its owner can do with it.
import { useRow } from "coppice/react";
import type { ReactNode } from "react";
import { Icon } from "./icon.tsx";
import type { Summary } from "./library.ts";
import { Share } from "./share.tsx";
import type { Workspace } from "./workspace.ts";

interface Props {
  readonly workspace: Workspace;
  readonly note: Summary;
  readonly isReader: boolean;
  readonly toolbar: ReactNode;
}

export function NoteHeader({ workspace, note, isReader, toolbar }: Props) {
  const lastEdit = useRow(workspace.edited, [workspace.name, note.owner, note.id]);
  const isOwn = note.owner === workspace.name;
  const remove = () => confirm(`Delete “${note.title}” for everybody?`) && void workspace.remove(note);
  return (
    <header>
      <a className="back" href="#">
        ‹ Notes
      </a>
      {toolbar}
      <div className="byline">
        {!isOwn && (
          <small>
            Shared by <span className="name">{note.owner}</span>
            {isReader && ", read only"}
          </small>
        )}
        {lastEdit && (
          <small className="edited">
            Last edited by <span className="name">{lastEdit.by}</span>
          </small>
        )}
      </div>
      {isOwn && (
        <div className="actions">
          <Share workspace={workspace} note={note} />
          <button className="outline danger" title="Delete" onClick={remove}>
            <Icon name="trash" />
          </button>
        </div>
      )}
    </header>
  );
}
