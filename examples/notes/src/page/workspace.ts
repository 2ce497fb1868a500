// The node of the page, and everything that one user has open on it.
import { transact } from "coppice/collections";
import { levelStorage } from "coppice/level";
import { useClient, useTable } from "coppice/react";
import { connectPage } from "coppice/tabs";
import { YjsProvider } from "coppice/yjs";
import { Doc, applyUpdate, encodeStateAsUpdate } from "yjs";
import { type NoteRef, edits, inbox, notes, people, policies, shares, text, textId, types } from "../model.ts";
import { pathOf, useLibrary } from "./library.ts";
import type { Session } from "./session.ts";

export type Workspace = NonNullable<ReturnType<typeof useWorkspace>>;

/** Undefined until everything is open, and after signing out. */
export function useWorkspace({ name, token }: Session) {
  const node = useClient(
    (starting) =>
      connectPage({ types, policies, user: name, credential: token, storage: levelStorage(`notes-${name}`) }, starting),
    [name, token],
  );
  const own = useTable(node, notes, { partition: name });
  const given = useTable(node, shares, { partition: name });
  const received = useTable(node, inbox, { partition: name });
  const edited = useTable(node, edits, { partition: name });
  const team = useTable(node, people);
  const library = useLibrary(node, own, received);
  if (!node || !own || !given || !received || !edited || !team || !library) return undefined;

  return {
    name,
    node,
    library,
    given,
    received,
    edited,
    team,

    /** Makes a note, with a copy of `content` if there is some, and shows it. */
    async create(content?: Doc, id: string = crypto.randomUUID()): Promise<void> {
      const note = { owner: name, id };
      const doc = new Doc();
      if (content !== undefined) applyUpdate(doc, encodeStateAsUpdate(content));
      doc.getMap("about").set("editedAt", Date.now());
      using provider = new YjsProvider(node, textId(note), doc, { type: text, create: true });
      await provider.doc.whenLoaded;
      await own.put(note);
      await library.refresh();
      location.hash = pathOf(note);
    },

    async remove(note: NoteRef): Promise<void> {
      location.hash = "";
      await transact(() => {
        own.delete([name, note.id]);
        given.deleteAll({ eq: [name, note.id] });
      });
      await node.delete(textId(note));
    },
  };
}
