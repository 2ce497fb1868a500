// Who may read or edit a note: rows that its owner writes, so that it works offline like everything else.
import { useQuery } from "coppice/react";
import type { NoteRef } from "../model.ts";
import type { Workspace } from "./workspace.ts";

export function Share({ workspace: { given, team }, note: { owner, id } }: { workspace: Workspace; note: NoteRef }) {
  const others = useQuery(() => team.query({ filter: ({ name }) => name !== owner }), [owner]);
  const shared = useQuery(() => given.query({ eq: [owner, id] }), [owner, id]);
  const set = (user: string, level: string) => {
    if (level === "read" || level === "write") given.put({ owner, id, user, level });
    else given.delete([owner, id, user]);
  };
  return (
    <>
      <button className="outline" popoverTarget="share">
        Share{shared.length > 0 && <b title={`Shared with ${shared.length}`}>{shared.length}</b>}
      </button>
      <section id="share" popover="auto">
        <h2>Share this note</h2>
        {others.map(({ name }) => (
          <label key={name}>
            <span className="name">{name}</span>
            <select
              value={shared.find(({ user }) => user === name)?.level ?? "none"}
              onChange={({ target }) => set(name, target.value)}
            >
              <option value="none">No access</option>
              <option value="read">Can read</option>
              <option value="write">Can edit</option>
            </select>
          </label>
        ))}
        <small>
          {others.length === 0
            ? "Nobody else has an account yet."
            : "A change takes effect once it is saved on the server."}
        </small>
      </section>
    </>
  );
}
