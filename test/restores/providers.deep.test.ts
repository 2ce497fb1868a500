// A YjsProvider across a restore.
import { type Node, createGroupStore, exportGroups, importGroups, memoryStorage, restoreAt } from "coppice";
import { YjsProvider, yjsDoc } from "coppice/yjs";
import { expect, onTestFinished, test } from "vitest";
import * as Y from "yjs";
import { Stage } from "../acknowledgements/roles.ts";
import { SOON, backupOf, newStorage, renewal, restored } from "./restored.ts";

const NOTE = ["notes", "a"];
const note = yjsDoc({ body: "text" });
const types = [note];

function edit(node: Node) {
  const doc = new Y.Doc();
  const provider = new YjsProvider(node, NOTE, doc);
  onTestFinished(() => provider.destroy());
  return { doc, provider, text: doc.getText("body") };
}

test.for([
  ["does not repeat what a restore has dropped", true, "good", ""],
  ["does not repeat it after another editor has written", true, "good", "!"],
  ["sends its edits if nothing was restored", false, "good wrong typed", ""],
  ["sends its edits after another editor has written", false, "good wrong typed", "!"],
] as const)("a provider whose node has forgotten its copy %s", async ([, isRestored, expected, title]) => {
  const [stage, storage] = [new Stage(), newStorage()];
  const { network } = stage;
  const access = { identify: (id: string) => ({ id, rules: { write: [["notes"]] } }) };
  const server = await stage.node("member", { types, storage, access, clients: network.transport("server") });
  const replica = await server.open(NOTE, note);
  await replica.mutate(({ doc }) => doc.getText("body").insert(0, "good"));
  const backup = await backupOf(server, storage);
  await replica.mutate(({ doc }) => doc.getText("body").insert(4, " wrong"));
  const transport = network.transport("ann");
  const client = await stage.start({ types, transport, credential: "ann", storage: memoryStorage() });
  await client.connect("memory:/server");
  const { doc, provider, text } = edit(client);
  await doc.whenSynced;
  provider.disconnect();
  await client.forget(NOTE);
  await client.disconnect("server");
  if (isRestored) {
    const other = await stage.start({ types, transport: network.transport("other"), storage: await restored(backup) });
    await other.connect("memory:/near");
  }
  await expect.poll(() => replica.value().body, SOON).toBe(isRestored ? "good" : "good wrong");

  const copy = await client.open(NOTE, note);
  await copy.mutate((other) => other.doc.getText("title").insert(0, title));
  text.insert(text.length, " typed");
  const ended = new Promise((resolve) => provider.once(isRestored ? "replaced" : "sync", () => resolve(0)));
  provider.connect();
  // The offline client has no copy, unless the other editor's write stands for one.
  await Promise.allSettled([copy.synced()]);
  expect(copy.value().body).toBe("");
  await client.connect("memory:/server");
  await ended;
  await expect.poll(() => [copy.value().body, replica.value().body], SOON).toEqual([expected, expected]);
  await expect.poll(() => replica.read((stored) => stored.doc.getText("title").toJSON()), SOON).toBe(title);
});

test("a subdocument that was empty at the time of the backup can be written after the restore", async () => {
  const [stage, storage] = [new Stage(), newStorage()];
  const open = async () => {
    const node = await stage.start({ types, storage });
    const { doc } = edit(node);
    await doc.whenSynced;
    return { node, pages: doc.getMap<Y.Doc>("pages") };
  };
  const write = async ({ node, pages }: Awaited<ReturnType<typeof open>>, text: string) => {
    pages.get("one")?.getText("body").insert(0, text);
    const page = await node.open([...NOTE, "~subdocument", "one"], note);
    await expect.poll(() => page.value().body, SOON).toBe(text);
  };
  const first = await open();
  first.pages.set("one", new Y.Doc({ guid: "one", shouldLoad: false }));
  await (await first.node.open(NOTE, note)).mutate(({ doc }) => doc.getText("body").insert(0, "good"));
  const backup = await backupOf(first.node, storage);
  await write(first, "wrong");
  await first.node.close();
  await storage.open();
  await importGroups(storage, backup, { ...renewal(), prefix: ["notes"], emptyNewer: true });
  await storage.close();
  await write(await open(), "new");
});

test("a restore to a time empties the subdocuments that were written later", async () => {
  const stage = new Stage();
  const storage = createGroupStore(stage.near.storage());
  const [page, unrelated] = [NOTE, ["notes", "b"]].map((root) => [...root, "~subdocument", "one"]) as [
    string[],
    string[],
  ];
  const first = await stage.start({ types, storage });
  const write = async (id: string[]) =>
    await (await first.open(id, note)).mutate(({ doc }) => doc.getText("body").insert(0, "x"));
  await write(NOTE);
  await first.sync();
  const at = Date.now();
  await expect.poll(Date.now, SOON).toBeGreaterThan(at + 1);
  for (const id of [page, unrelated]) await write(id);
  await first.close();
  await storage.open();
  await importGroups(storage, restoreAt(exportGroups(storage, { history: true }), { at }), renewal());
  await storage.close();
  const second = await stage.start({ types, storage });
  const replicas = await Promise.all([NOTE, page, unrelated].map((id) => second.open(id, note)));
  expect(replicas.map((replica) => replica.value().body)).toEqual(["x", "", "x"]);
});

test("a root that was created again keeps its subdocuments in a restore, and no later root has them", async () => {
  const stage = new Stage();
  const storage = createGroupStore(stage.near.storage());
  const renew = async (node: Node) => {
    await node.delete(NOTE);
    (await node.open(NOTE, note, { recreate: true })).close();
  };
  const append = async (node: Node, text: string) => {
    using provider = new YjsProvider(node, NOTE, new Y.Doc());
    await provider.doc.whenSynced;
    const pages = provider.doc.getMap<Y.Doc>("pages");
    const page = pages.get("one") ?? pages.set("one", new Y.Doc({ guid: "one" }));
    page.load();
    await page.whenSynced;
    const body = page.getText("body");
    body.insert(body.length, text);
    return body.toJSON();
  };
  const first = await stage.start({ types, storage });
  await append(first, "a");
  await renew(first);
  expect(await append(first, "b")).toBe("b");
  await first.close();
  await storage.open();
  await importGroups(storage, restoreAt(exportGroups(storage, { history: true }), { at: Date.now() + 1 }), renewal());
  await storage.close();
  const second = await stage.start({ types, storage });
  expect(await append(second, "c")).toBe("bc");
  for (const text of ["d", "e"]) {
    await renew(second);
    expect(await append(second, text)).toBe(text);
    expect(second.group([...NOTE, "~subdocument", "one"])?.phase).toBe("deleted");
  }
});

async function renewedRoot(stage: Stage, options: object = {}): Promise<Node> {
  const node = await stage.start({ types, ...options });
  const write = async () => {
    using replica = await node.open(NOTE, note, { recreate: true });
    await replica.mutate(({ doc }) => doc.getText("title").insert(0, "title"));
  };
  await write();
  await node.delete(NOTE);
  await write();
  return node;
}

function addPage(doc: Y.Doc): Y.Doc {
  return doc.getMap<Y.Doc>("pages").set("one", new Y.Doc({ guid: "one" }));
}

async function pageOf(doc: Y.Doc): Promise<string> {
  await doc.whenSynced;
  const page = doc.getMap<Y.Doc>("pages").get("one");
  page?.load();
  await page?.whenSynced;
  return String(page?.getText("body").toJSON());
}

test.for(["leaves before the root is open", "leaves at once", "undoes all edits of the root"])(
  "a restore keeps the subdocument of a root that was created again, if its author %s",
  async (action) => {
    const stage = new Stage();
    const storage = createGroupStore(stage.near.storage());
    const first = await renewedRoot(stage, { storage });
    const { doc, provider } = edit(first);
    if (!action.includes("open")) await doc.whenSynced;
    const page = addPage(doc);
    const history = new Y.UndoManager(doc);
    page.getText("body").insert(0, "text");
    if (action.includes("undoes")) {
      await page.whenSynced;
      history.undo();
    }
    provider.destroy();
    const id = [...NOTE, "~subdocument", "~3", "~subdocument", "one"];
    await expect.poll(() => first.group(id)?.events, SOON).toBeGreaterThan(0);
    await first.close();
    await storage.open();
    await importGroups(storage, restoreAt(exportGroups(storage, { history: true }), { at: Date.now() + 1 }), renewal());
    await storage.close();
    expect(await pageOf(edit(await stage.start({ types, storage })).doc)).toBe("text");
  },
);

test("a device that first opens a root offline finds the subdocuments of its later epoch", async () => {
  const stage = new Stage();
  const access = { identify: (id: string) => ({ id, rules: { write: [["notes"]] } }) };
  const server = await renewedRoot(stage, { access, clients: stage.network.transport("server") });
  const { doc: written } = edit(server);
  await written.whenSynced;
  const page = addPage(written);
  page.getText("body").insert(0, "text");
  await page.whenSynced;
  const transport = stage.network.transport("ann");
  const client = await stage.start({ types, transport, credential: "ann", storage: memoryStorage() });
  const { doc, provider, text } = edit(client);
  await doc.whenLoaded;
  await client.connect("memory:/server");
  expect(await pageOf(doc)).toBe("text");

  provider.disconnect();
  text.insert(0, "typed");
  provider.connect();
  await expect.poll(() => written.getText("body").toJSON(), SOON).toBe("typed");
});

test("an offline edit of a subdocument stores the initial content that leads to it", async () => {
  const stage = new Stage();
  const transport = stage.network.transport("ann");
  const client = await stage.start({ types, transport, credential: "ann", storage: memoryStorage() });
  const doc = new Y.Doc();
  using provider = new YjsProvider(client, NOTE, doc, { initialContent: (empty) => void addPage(empty) });
  await expect.poll(() => provider.mode, SOON).toBe("write");
  doc.getMap<Y.Doc>("pages").get("one")?.getText("body").insert(0, "text");
  const other = edit(client).doc;
  await other.whenLoaded;
  expect([...other.getSubdocGuids()]).toEqual(["one"]);
});
