// @module-tag deep
// A subdocument that another editor has inserted has no group while it is empty.
import { type BaseNode, createClient, createMemoryNetwork, createNode, memoryStorage } from "coppice";
import { sharedTabs } from "coppice/tabs";
import { SimulatedDisk } from "coppice/testing";
import { YjsProvider, yjsDoc } from "coppice/yjs";
import { describe, expect, onTestFinished, test } from "vitest";
import * as Y from "yjs";
import { browserGlobals, replaceGlobals } from "./browser.ts";
import { ID, until } from "./editing.ts";

const types = [yjsDoc()];
const KINDS = ["writer", "reader", "tab", "partial member"] as const;

async function setUp(kind: (typeof KINDS)[number]) {
  onTestFinished(replaceGlobals(browserGlobals()));
  const [network, disk] = [createMemoryNetwork(), new SimulatedDisk()];
  const server = await createNode({
    types,
    storage: memoryStorage(),
    transport: network.transport("member"),
    clients: network.transport("server"),
    access: { identify: (id) => ({ id, rules: { [id === "reader" ? "read" : "write"]: [["pages"]] } }) },
  });
  onTestFinished(() => server.close());
  const elsewhere = new Y.Doc();
  for (const guid of ["empty", "full"]) elsewhere.getMap("pages").set(guid, new Y.Doc({ guid }));
  using book = new YjsProvider(server, ID, elsewhere);
  await book.doc.whenSynced;
  const full = book.subdocument(elsewhere.getMap<Y.Doc>("pages").get("full") as Y.Doc);
  full.doc.getText().insert(0, "text");
  await until(() => server.group([...ID, "~subdocument", "full"])?.events).toBeGreaterThan(0);

  const start = (): Promise<BaseNode> => {
    const [common, transport] = [{ types, storage: disk.backend(), onNotice() {} }, () => network.transport("device")];
    if (kind === "partial member") return createNode({ ...common, replicate: "opened", transport: transport() });
    const link = kind === "tab" ? { tabs: sharedTabs({ transport }) } : { transport: transport() };
    return createClient({ ...common, ...link, user: kind, credential: kind });
  };
  return async (isOnline: boolean, visit: (node: BaseNode, open: () => Promise<Book>) => Promise<void>) => {
    for (const name of ["server", "member"]) network[isOnline ? "heal" : "partition"]("device", name);
    await using node = await start();
    if (isOnline) await node.connect(kind === "partial member" ? "memory:/member" : "memory:/server");
    await visit(node, () => openBook(node));
  };
}

type Book = Awaited<ReturnType<typeof openBook>>;

async function openBook(node: BaseNode) {
  const provider = new YjsProvider(node, ID, new Y.Doc());
  onTestFinished(() => provider.destroy());
  const pages = provider.doc.getMap<Y.Doc>("pages");
  await until(() => pages.size).toBe(2);
  return (guid: string) => provider.subdocument(pages.get(guid) as Y.Doc);
}

describe.for(KINDS)("on a %s", (kind) => {
  test("it opens offline after a visit, also with offline edits; one that was never downloaded does not", async () => {
    const run = await setUp(kind);
    await run(true, async (_, open) => void (await (await open())("empty").doc.whenLoaded));
    for (const text of kind === "reader" ? [""] : ["", "a"]) {
      await run(false, async (node, open) => {
        const page = await open();
        const [{ doc }, full] = [page("empty"), page("full")];
        await doc.whenLoaded;
        expect(doc.getText().toJSON()).toBe(text);
        if (kind !== "reader") doc.getText().insert(0, "a");
        if (text === "") await until(() => full.mode).toBe("unavailable");
        await node.sync();
      });
    }
  });

  test("it opens offline after a complete pin", async () => {
    const run = await setUp(kind);
    await run(true, async (node, open) => {
      await open();
      await node.pin(ID);
      await node.whenPinned(ID);
    });
    await run(false, async (_, open) => {
      const page = await open();
      await Promise.all([page("empty").doc.whenLoaded, page("full").doc.whenLoaded]);
      expect(page("full").doc.getText().toJSON()).toBe("text");
    });
  });
});
