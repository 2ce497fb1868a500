// Subdocuments end with their root.
import { type Node, type NodeOptions, memoryStorage } from "coppice";
import { YjsProvider, yjsDoc } from "coppice/yjs";
import { expect, test } from "vitest";
import * as Y from "yjs";
import { Stage } from "../acknowledgements/roles.ts";
import { ID, until } from "./editing.ts";

const note = yjsDoc({ body: "text" });
const types = [note];
const pageId = (root: readonly string[]) => [...root, "~subdocument", "home"];
const OTHER = [...ID, "comments"];

async function write(node: Node, id: readonly string[], text: string): Promise<void> {
  const initialContent = (draft: Y.Doc) => draft.getMap("pages").set("home", new Y.Doc({ guid: "home" }));
  using provider = new YjsProvider(node, id, new Y.Doc(), { initialContent });
  await provider.doc.whenSynced;
  const page = provider.doc.getMap<Y.Doc>("pages").get("home") as Y.Doc;
  page.load();
  await page.whenSynced;
  page.getText("body").insert(0, text);
}

async function read(node: Node, id: readonly string[]): Promise<unknown> {
  using replica = await node.open(id, note);
  return replica.value().body;
}

test.for([
  ["server", false],
  ["client", false],
  ["server", true],
  ["client", true],
] as const)("a %s deletes them with it, and their guids can be used again; in a fleet: %s", async ([who, isFleet]) => {
  const stage = new Stage();
  const access = { identify: (id: string) => ({ id, rules: { delete: [["pages"]] } }) };
  const start = async (name: string, own: NodeOptions) =>
    await stage.start({ types, access, clients: stage.network.transport(name), ...own });
  const connect = async (credential: string, server: string) => {
    const transport = stage.network.transport(credential);
    const client = await stage.start({ types, credential, transport, storage: memoryStorage() });
    await client.connect(`memory:/${server}`);
    return client;
  };
  const first = await start("first", isFleet ? { fleet: stage.fleet.journal() } : {});
  // It has never seen the subdocument.
  const second = isFleet ? await start("second", { fleet: stage.fleet.journal() }) : first;
  const [ann, bob] = [await connect("ann", "first"), await connect("bob", isFleet ? "second" : "first")];
  for (const id of [ID, OTHER]) {
    await write(ann, id, "old");
    await until(() => read(first, pageId(id))).toBe("old");
  }

  await (who === "server" ? second : bob).delete(ID);
  await until(() => read(first, pageId(ID)).catch((error: unknown) => error)).toMatchObject({ code: "GROUP_DELETED" });
  expect(await read(first, pageId(OTHER))).toBe("old");

  (await bob.open(ID, note, { recreate: true })).close();
  await write(bob, ID, "new");
  await until(() => read(first, pageId(ID)).catch(String)).toBe("new");
});
