// The node of the page, and everything that one user has open on it.
import { createClient } from "coppice";
import { openTable, transact } from "coppice/collections";
import { levelStorage } from "coppice/level";
import { sharedTabs } from "coppice/tabs";
import { webSocketTransport } from "coppice/websocket";
import { type Doc, applyUpdate, encodeStateAsUpdate } from "yjs";
import { type NoteRef, inbox, notes, people, policies, shares, text, textId, types } from "../model.ts";
import { openLibrary, pathOf } from "./library.ts";
import type { Session } from "./session.ts";

export type Workspace = Awaited<ReturnType<typeof openWorkspace>>;

export async function openWorkspace({ name, token }: Session) {
  const node = await createClient({
    types,
    policies,
    storage: levelStorage(`notes-${name}`),
    tabs: sharedTabs({ transport: () => webSocketTransport(["/v1/link"]) }),
    credential: token,
  });
  const [own, given, received, team] = await Promise.all([
    openTable(node, notes, { partition: name }),
    openTable(node, shares, { partition: name }),
    openTable(node, inbox, { partition: name }),
    openTable(node, people),
  ]);
  const library = await openLibrary(node);
  const list = () => library.hold([...own.rows(), ...received.rows()]);
  own.subscribe(() => void list());
  received.subscribe(() => void list());
  await list();

  return {
    name,
    node,
    library,
    given,
    received,
    team,

    /** Makes a note, with a copy of `content` if there is some, and shows it. */
    async create(content?: Doc): Promise<void> {
      const note = { owner: name, id: crypto.randomUUID() };
      using replica = await node.open(textId(note), text);
      replica.mutate(({ doc }) => {
        if (content !== undefined) applyUpdate(doc, encodeStateAsUpdate(content));
        doc.getMap("about").set("editedAt", Date.now());
      });
      await own.put(note);
      await list();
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
