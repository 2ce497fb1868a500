// Editors of y-websocket and automerge-repo, whose server follows another member's restore.
import { type PeerId, Repo } from "@automerge/automerge-repo";
import { WebSocketClientAdapter } from "@automerge/automerge-repo-network-websocket";
import { importGroups } from "coppice";
import { automergeDoc } from "coppice/automerge";
import { startGateway } from "coppice/http";
import { yjsDoc } from "coppice/yjs";
import { expect, onTestFinished, test } from "vitest";
import { WebSocket } from "ws";
import { WebsocketProvider } from "y-websocket";
import * as Y from "yjs";
import { Stage } from "../acknowledgements/roles.ts";
import { SOON, backupOf, newStorage, renewal, restored } from "./restored.ts";

const [TOKEN, READER] = ["t".repeat(43), "r".repeat(43)];
const [note, card] = [yjsDoc({ body: "text" }), automergeDoc<{ title: string }>()];
const types = [note, card];

async function serve() {
  const [stage, storage] = [new Stage(), newStorage()];
  const node = await stage.node("member", { types, storage });
  const gateway = await startGateway({
    node,
    types,
    tokens: new Map([
      [TOKEN, "admin"],
      [READER, "read"],
    ]),
  });
  onTestFinished(() => gateway.close());
  let restores = 0;
  /** Takes a backup, and returns how to restore it. */
  const backUp = async () => {
    const backup = await backupOf(node, storage);
    return async () => {
      const transport = stage.network.transport(`restored-${++restores}`);
      const other = await stage.start({
        types,
        transport,
        storage: await restored(backup, Date.now() + restores * 10_000),
      });
      await other.connect("memory:/near");
    };
  };
  return { node, url: gateway.url.replace("http", "ws"), backUp, stage, storage };
}

function edit(url: string, typed = "", room = "note") {
  const doc = new Y.Doc();
  const [text, closes] = [doc.getText("body"), [] as string[]];
  text.insert(0, typed);
  const provider = new WebsocketProvider(`${url}/v1/yjs`, room, doc, {
    WebSocketPolyfill: WebSocket as never,
    protocols: ["coppice", `bearer.${TOKEN}`],
    disableBc: true,
  });
  provider.on("connection-close", (event) => closes.push(`${event?.code} ${event?.reason}`));
  onTestFinished(() => [provider, doc].forEach((each) => each.destroy()));
  return { text, provider, closes };
}

test.each([
  ["an insertion", (text: Y.Text) => text.insert(0, "wrong ")],
  ["a deletion", (text: Y.Text) => text.delete(0, 2)],
])("a Yjs editor does not repeat %s that a restore has dropped, twice", async (_, mistake) => {
  const { node, url, backUp } = await serve();
  const replica = await node.open("note", note);
  await replica.mutate(({ doc }) => doc.getText("body").insert(0, "good"));
  for (let round = 0; round < 2; round++) {
    const { text, closes } = edit(url);
    await expect.poll(() => text.toJSON(), SOON).toBe("good");
    const restore = await backUp();
    mistake(text);
    await expect.poll(() => replica.value().body, SOON).not.toBe("good");
    await restore();
    await expect.poll(() => closes, SOON).toContain("4410 GROUP_RESTORED");
    expect(replica.value().body).toBe("good");
  }
});

test("Yjs editors without dropped edits continue after a restore, also offline", async () => {
  const { node, url, backUp } = await serve();
  const replica = await node.open("note", note);
  const old = edit(url, "xa");
  old.text.delete(0, 1);
  await expect.poll(() => replica.value().body, SOON).toBe("a");
  await (
    await backUp()
  )();
  await expect.poll(() => old.closes.length > 0 && old.provider.synced, SOON).toBe(true);
  const fresh = edit(url, "a");
  await expect.poll(() => [old.text.toJSON(), fresh.text.toJSON()], SOON).toEqual(["aa", "aa"]);
  for (const { provider, text } of [old, fresh]) {
    provider.disconnect();
    text.insert(0, "b");
    provider.connect();
  }
  await expect.poll(() => replica.value().body, SOON).toBe("bbaa");
});

test("a Yjs editor does not refill a subdocument that a restore has emptied", async () => {
  const { node, url, stage, storage } = await serve();
  const id = ["notes", "a", "~subdocument", "one"];
  await (await node.open(["notes", "a"], note)).mutate(({ doc }) => doc.getText("body").insert(0, "good"));
  const backup = await backupOf(node, storage);
  const replica = await node.open(id, note);
  const old = edit(url, "wrong", id.join("/"));
  await expect.poll(() => replica.value().body, SOON).toBe("wrong");
  const emptied = newStorage();
  await emptied.open();
  await importGroups(emptied, await backupOf(node, storage));
  await importGroups(emptied, backup, { ...renewal(), prefix: ["notes"], emptyNewer: true });
  await emptied.close();
  const other = await stage.start({ types, transport: stage.network.transport("other"), storage: emptied });
  await other.connect("memory:/near");
  await expect.poll(() => old.closes, SOON).toContain("4410 GROUP_RESTORED");

  const fresh = edit(url, "", id.join("/"));
  await expect.poll(() => fresh.provider.synced, SOON).toBe(true);
  fresh.text.insert(0, "new");
  await expect.poll(() => replica.value().body, SOON).toBe("new");
});

/** The library's adapter may dial again after its shutdown. */
class Adapter extends WebSocketClientAdapter {
  isOver = false;

  override connect(...args: Parameters<WebSocketClientAdapter["connect"]>) {
    if (this.isOver) return;
    super.connect(...args);
    this.socket?.addEventListener("error", () => {});
  }
}

function repoAt(url: string, name: string, token = TOKEN) {
  const [adapter, reasons] = [new Adapter(`${url}/v1/automerge-repo?token=${token}`, 500), [] as unknown[]];
  adapter.on("message", (message) => reasons.push(Reflect.get(message, "reason")));
  const repo = new Repo({ peerId: name as PeerId, network: [adapter] });
  onTestFinished(() => {
    adapter.isOver = true;
    void repo.shutdown();
  });
  return { repo, adapter, reasons };
}

test("neither an Automerge editor nor its room repeats a dropped change, and other editors work", async () => {
  const { node, url, backUp } = await serve();
  const old = repoAt(url, "old");
  const handle = old.repo.create({ title: "good" });
  const replica = await node.open(["automerge", handle.documentId], card);
  await expect.poll(() => replica.value(), SOON).toEqual({ title: "good" });
  const restore = await backUp();
  handle.change((doc) => void (doc.title = "wrong"));
  await expect.poll(() => replica.value(), SOON).toEqual({ title: "wrong" });
  const reader = repoAt(url, "reader", READER);
  await reader.repo.find(handle.url);
  await restore();
  for (const { reasons } of [old, reader]) await expect.poll(() => reasons, SOON).toContain("GROUP_RESTORED");
  expect(replica.value()).toEqual({ title: "good" });

  const fresh = repoAt(url, "fresh");
  const copy = await fresh.repo.find<{ title: string }>(handle.url);
  expect(copy.doc()).toEqual({ title: "good" });
  const offline = new Promise((resolve) => fresh.adapter.once("peer-disconnected", resolve));
  fresh.adapter.socket?.close();
  await offline;
  copy.change((doc) => void (doc.title = "written offline"));
  await expect.poll(() => replica.value(), SOON).toEqual({ title: "written offline" });
});

type Served = Awaited<ReturnType<typeof serve>>;

async function recreate({ node }: Pick<Served, "node">, text: string): Promise<void> {
  await node.delete("note");
  using replica = await node.open("note", note, { recreate: true });
  if (text !== "") await replica.mutate(({ doc }) => doc.getText("body").insert(0, text));
}

async function restoreNow({ node, backUp }: Served): Promise<void> {
  const before = node.group("note")?.epoch ?? 0;
  await (
    await backUp()
  )();
  await expect.poll(() => node.group("note")?.epoch, SOON).toBeGreaterThan(before);
  using replica = await node.open("note", note);
  await replica.synced();
}

async function visit(url: string): Promise<void> {
  const { provider } = edit(url);
  await expect.poll(() => provider.synced, SOON).toBe(true);
  provider.disconnect();
}

interface Way {
  /** Before the editor gets its copy. */
  before?(served: Served): Promise<void>;
  /** While the editor is offline. */
  meanwhile(served: Served): Promise<void>;
  readonly leaves: string;
}

const WAYS: Record<string, Way> = {
  "with text": { meanwhile: (served) => recreate(served, "new"), leaves: "new" },
  "without text": {
    async meanwhile({ node }) {
      await node.delete("note");
      await node.open("note", note, { recreate: true });
    },
    leaves: "",
  },
  "for the second time": { before: (s) => recreate(s, "x"), meanwhile: (s) => recreate(s, "new"), leaves: "new" },
  "on another member": {
    async meanwhile({ node, stage }) {
      const other = await stage.start({ types, transport: stage.network.transport("other"), storage: newStorage() });
      await other.connect("memory:/near");
      await other.caughtUp();
      await recreate({ node: other }, "new");
      await expect.poll(() => node.group("note"), SOON).toMatchObject({ epoch: 3, events: 1 });
    },
    leaves: "new",
  },
  "twice after a restore": {
    before: restoreNow,
    meanwhile: (served) => recreate(served, "x").then(() => recreate(served, "new")),
    leaves: "new",
  },
  "and then restored": {
    async meanwhile(served) {
      await recreate(served, "new");
      await visit(served.url);
      await restoreNow(served);
    },
    leaves: "new",
  },
};

test.for(Object.entries(WAYS))("an offline Yjs editor does not refill a document created again %s", async ([, way]) => {
  const served = await serve();
  const { node, url } = served;
  await (await node.open("note", note)).mutate(({ doc }) => doc.getText("body").insert(0, "first"));
  await way.before?.(served);
  const old = edit(url);
  await expect.poll(() => old.provider.synced, SOON).toBe(true);
  old.provider.disconnect();
  old.text.insert(0, "secret");
  await way.meanwhile(served);
  const replica = await node.open("note", note);
  const body = (): string => replica.value().body;
  old.provider.connect();
  await expect.poll(() => old.closes.includes("4410 GROUP_RESTORED") || body() !== way.leaves, SOON).toBe(true);
  expect(body()).toBe(way.leaves);

  const fresh = edit(url);
  await expect.poll(() => fresh.provider.synced, SOON).toBe(true);
  fresh.provider.disconnect();
  fresh.text.insert(0, "offline ");
  fresh.provider.connect();
  await expect.poll(body, SOON).toBe(`offline ${way.leaves}`);
});

test("an offline Automerge editor does not refill a document that was created again, and other editors work", async () => {
  const { node, url } = await serve();
  const old = repoAt(url, "old");
  const handle = old.repo.create({ title: "", secret: "deleted" });
  const id = ["automerge", handle.documentId];
  const former = await node.open(id, card);
  await expect.poll(() => former.value(), SOON).toHaveProperty("secret");
  old.adapter.isOver = true;
  const offline = new Promise((resolve) => old.adapter.once("peer-disconnected", resolve));
  old.adapter.socket?.close();
  await offline;
  await node.delete(id);
  const replica = await node.open(id, card, { recreate: true });
  await replica.mutate((document) => document.change((doc) => void (doc.title = "new")));
  old.adapter.isOver = false;
  old.adapter.connect("old" as PeerId);
  await expect.poll(() => old.reasons.includes("GROUP_RESTORED") || "secret" in replica.value(), SOON).toBe(true);
  expect(replica.value()).toEqual({ title: "new" });

  const copy = await repoAt(url, "fresh").repo.find<{ title: string }>(handle.url);
  copy.change((doc) => void (doc.title = "edited"));
  await expect.poll(() => replica.value(), SOON).toEqual({ title: "edited" });
});
