// An editor stays bound to its Y.Doc, and loses no text, whatever the server refuses.
import { type BaseNode, eraseClient } from "coppice";
import { createKey, sealed } from "coppice/sealed";
import { YjsProvider, yjsDoc } from "coppice/yjs";
import { describe, expect, it } from "vitest";
import * as Y from "yjs";
import { ID, type Page, STORED, startEditing, until } from "./editing.ts";

const plain = yjsDoc({ body: "text" });
const TYPES = {
  yjs: plain,
  "yjs-history": yjsDoc({ body: "text" }, { gc: false }),
  sealed: sealed(plain, [createKey()]) as unknown as Page,
};
const SETTINGS = Object.entries(TYPES).flatMap(([name, type]) =>
  [false, true].map((hasTabs) => ({ name, type, hasTabs })),
);
const PLAIN = SETTINGS.filter(({ type }) => type === plain);
const depthOf = ({ type }: { type: Page }) => ({ tags: type === plain ? [] : ["deep"] });
const limits = { clientMessageBytesMax: 20_000 };
const IMAGE = { image: "A".repeat(30_000) };
const SAVED = { status: "saved on the server", hasUnsent: false };
const HELD = { status: "not saved", hasUnsent: false };

describe.for(SETTINGS)("a value above the limit, in $name, with tabs: $hasTabs", (setting) => {
  it("is set aside alone, and leaves the editor's document", depthOf(setting), async () => {
    const { body, page, stored, client, state, codes, connect, disconnect } = await startEditing({
      ...setting,
      limits,
    });
    await disconnect();
    body.doc?.transact(() => {
      body.insert(5, " before");
      body.insertEmbed(12, IMAGE);
      body.insert(13, " with");
    });
    const typed = page.mutate(({ doc }) => doc.getText("body").insert(18, " after"), STORED);
    await connect(client);
    await typed;
    await until(() => body.toDelta() as unknown).toEqual([{ insert: "start before with after" }]);
    body.insert(body.length, "!");
    await until(() => stored.value().body).toBe("start before with after!");
    await until(state).toMatchObject({ ...SAVED, status: "set aside", setAside: 1 });
    expect(page.contentHash()).toBe(stored.contentHash());
    expect(await client.listSetAside()).toMatchObject([
      { writes: [{ reason: "it is larger than the server accepts" }] },
    ]);
    expect(codes()).toEqual(["WRITE_REFUSED"]);
  });

  it("may be the key of a map, also a second time", depthOf(setting), async () => {
    const { body, page, stored, state, connect, disconnect, client } = await startEditing({ ...setting, limits });
    const map = (body.doc as Y.Doc).getMap("images");
    for (const round of [1, 2]) {
      await disconnect();
      for (const value of [1, new Y.Text("second")]) map.set(IMAGE.image, value);
      body.insert(body.length, "!");
      await client.sync();
      await connect(client);
      await until(state).toMatchObject({ ...SAVED, status: "set aside", setAside: round });
      await until(() => [map.size, stored.value().body]).toEqual([0, `start${"!".repeat(round)}`]);
      expect(page.read(({ doc }) => doc)).toBe(body.doc);
      expect(page.contentHash()).toBe(stored.contentHash());
    }
  });

  it("may be a key in a provider's document, also a second time", depthOf(setting), async () => {
    const { stored, state, client } = await startEditing({ ...setting, limits });
    using provider = new YjsProvider(client, ID, new Y.Doc(), { type: setting.type });
    await provider.doc.whenSynced;
    const map = provider.doc.getMap("images");
    for (const round of [1, 2]) {
      map.set(IMAGE.image, round);
      provider.doc.getText("body").insert(5, "!");
      await until(state).toMatchObject({ ...SAVED, status: "set aside", setAside: round });
      await until(() => [map.size, stored.value().body]).toEqual([0, `start${"!".repeat(round)}`]);
    }
  });

  it("costs nothing if the user has deleted it again", depthOf(setting), async () => {
    const { body, stored, client, state, codes, connect, disconnect } = await startEditing({ ...setting, limits });
    // It keeps deleted content in the document.
    const history = new Y.UndoManager(body);
    await disconnect();
    body.insertEmbed(5, IMAGE);
    body.insert(6, " typed");
    await client.sync();
    body.delete(5, 1);
    await client.sync();
    await connect(client);
    await until(() => stored.value().body).toBe("start typed");
    await until(state).toMatchObject({ ...SAVED, setAside: 0 });
    expect([codes(), history.canUndo()]).toEqual([[], true]);
  });
});

describe.for(PLAIN)("values above the limit, with tabs: $hasTabs", (setting) => {
  it("take no neighbour, attribute or keystroke with them while the user types on", async () => {
    const { body, stored, state } = await startEditing({ ...setting, limits });
    const doc = body.doc as Y.Doc;
    const image = new Y.XmlElement("img");
    doc.getXmlFragment("tree").insert(0, [image]);
    image.setAttribute("src", IMAGE.image);
    image.setAttribute("alt", "photo");
    doc.getArray("list").push([1, IMAGE.image, 2]);
    body.format(0, 5, { link: IMAGE.image });
    for (let index = 0; index < 60; index++) {
      body.insert(body.length, "x");
      if (index === 10) body.insertEmbed(body.length, IMAGE);
      await new Promise(setImmediate);
    }
    const content = (each: Y.Doc) => [
      each.getText("body").toJSON(),
      each.getText("body").length,
      each.getArray("list").toJSON(),
      each.getXmlFragment("tree").toJSON(),
    ];
    const expected = [`start${"x".repeat(60)}`, 65, [1, 2], '<img alt="photo"></img>'];
    await until(() => [content(doc), stored.read((view) => content(view.doc))]).toEqual([expected, expected]);
    await until(state).toMatchObject({ ...SAVED, status: "set aside" });
  });

  it("a photo of 20 MB as base64 is none by default", { tags: "deep" }, async () => {
    const { body, stored, state, codes } = await startEditing(setting);
    body.insertEmbed(5, { image: `data:image/jpeg;base64,${Buffer.alloc(20 * 2 ** 20, 7).toString("base64")}` });
    body.insert(6, " after");
    await until(() => stored.read(({ doc }) => doc.getText("body").length)).toBe(12);
    await until(state).toMatchObject({ ...SAVED, setAside: 0 });
    expect(codes()).toEqual([]);
  });
});

describe.for(SETTINGS)("without write access, in $name, with tabs: $hasTabs", (setting) => {
  it(
    "unconfirmed edits are set aside once, stay in the editor, and are sent when access returns",
    depthOf(setting),
    async () => {
      const { body, page, stored, client, state, codes, grant, connect, disconnect } = await startEditing(setting);
      await disconnect();
      body.insert(5, " one");
      await client.sync();
      grant("read");
      await connect(client);
      await until(state).toMatchObject({ ...HELD, setAside: 1 });
      for (const word of [" two", " three"]) body.insert(body.length, word);
      await stored.mutate(({ doc }) => doc.getText("body").insert(0, "> "));
      await until(() => body.toJSON()).toBe("> start one two three");
      expect([page.contentHash(), page.digest()]).toEqual([stored.contentHash(), stored.digest()]);
      grant("write");
      await until(() => stored.value().body).toBe("> start one two three");
      body.insert(body.length, " four");
      await until(() => stored.value().body).toBe("> start one two three four");
      // An application that offered the state to its user would double the text.
      await until(state).toMatchObject({ ...SAVED, setAside: 0 });
      expect([await client.listSetAside(), codes()]).toEqual([[], ["WRITE_REFUSED", "WRITE_REFUSED"]]);
    },
  );

  it("states stay if their edits are not sent: a large value, and a closed document", depthOf(setting), async () => {
    const editing = await startEditing({ ...setting, limits });
    const { client, stored, state, grant } = editing;
    const refuse = async ({ body }: { body: Y.Text }, word: string, setAside: number): Promise<void> => {
      await editing.disconnect();
      body.insert(body.length, word);
      await client.sync();
      grant("read");
      await editing.connect(client);
      await until(state).toMatchObject({ ...HELD, setAside });
    };
    editing.body.insertEmbed(5, IMAGE);
    await until(state).toMatchObject({ ...SAVED, status: "set aside", setAside: 1 });
    await refuse(editing, " closed", 2);
    editing.page.close();
    await until(async () => {
      using again = await client.open(ID, setting.type);
      return again.value().body;
    }).toBe("start");
    const second = await editing.bind(client);
    grant("write");
    await until(() => second.page.access).toBe("write");
    await refuse(second, " sent", 3);
    const kept = (await client.listSetAside()).slice(0, 2);
    grant("write");
    await until(() => stored.value().body).toBe("start sent");
    await until(() => client.listSetAside()).toEqual(kept);
  });

  it("edits are never stored, and end with the last handle", depthOf(setting), async () => {
    const { body, page, stored, client, state, codes, bind, load, grant, connect } = await startEditing({
      ...setting,
      level: "read",
    });
    body.delete(0, 2);
    await stored.mutate(({ doc }) => doc.getText("body").insert(5, "!"));
    await until(() => page.value().body).toBe("art!");
    await until(state).toMatchObject({ ...HELD, setAside: 0 });
    page.close();
    await until(async () => {
      using again = await client.open(ID, setting.type);
      return again.value().body;
    }).toBe("start!");
    (await bind(client)).body.delete(0, 3);
    await client.snapshot();
    await client.close();
    grant("write");
    const restarted = await load();
    await connect(restarted.client);
    await until(() => restarted.page.access).toBe("write");
    await restarted.page.mutate(({ doc }) => doc.getText("body").insert(0, "re"), STORED);
    expect([restarted.body.toJSON(), stored.value().body]).toEqual(["restart!", "restart!"]);
    expect(codes()).toEqual(["WRITE_REFUSED", "WRITE_REFUSED"]);
  });
});

describe.for(PLAIN)("with tabs: $hasTabs", (setting) => {
  it("a reader whose editor removes what it does not know can sign out", async () => {
    const { body, stored, client, state } = await startEditing({ ...setting, level: "read" });
    body.observe(() => body.toJSON().includes("?") && body.delete(body.toJSON().indexOf("?"), 1));
    await stored.mutate(({ doc }) => doc.getText("body").insert(5, " a?b"));
    await until(() => body.toJSON()).toBe("start ab");
    await until(state).toMatchObject({ ...HELD, setAside: 0 });
    await eraseClient(client);
    expect(stored.value().body).toBe("start a?b");
  });

  it("the document outlasts a time without any access if nothing was unsent", async () => {
    const { body, page, stored, grant } = await startEditing(setting);
    grant("none");
    await until(() => page.access).toBe("none");
    body.insert(5, " typed");
    grant("write");
    await until(() => stored.value().body).toBe("start typed");
    expect(page.read(({ doc }) => doc)).toBe(body.doc);
  });

  it("edits of a deleted document raise a notice", async () => {
    const { body, server, client, codes } = await startEditing(setting);
    await server.delete(ID);
    await until(() => client.group(ID)?.phase).toBe("deleted");
    body.insert(0, "lost");
    expect(codes()).toContain("WRITE_REFUSED");
  });
});

describe.for(PLAIN)("a long offline backlog, with tabs: $hasTabs", (setting) => {
  const TYPED = "x".repeat(300);

  it("is sent as one event, and settles the promise of each edit", async () => {
    const { body, page, stored, client, state, codes, connect, disconnect } = await startEditing(setting);
    await disconnect();
    const writes = Array.from(TYPED, (key) => page.mutate(() => body.insert(body.length, key), STORED));
    await stored.mutate(({ doc }) => doc.getText("body").insert(0, "> "));
    await client.sync();
    await connect(client);
    await Promise.all(writes);
    expect([stored.value().body, stored.status.events]).toEqual([`> start${TYPED}`, 3]);
    body.insert(body.length, "!");
    await until(() => [stored.value().body, body.toJSON()]).toEqual(Array(2).fill(`> start${TYPED}!`));
    await until(state).toMatchObject({ ...SAVED, setAside: 0 });
    expect(codes()).toEqual([]);
  });

  it("is merged after a restart, without its oversized value", async () => {
    const { body, page, stored, client, load, connect, disconnect } = await startEditing({ ...setting, limits });
    await disconnect();
    body.insertEmbed(5, IMAGE);
    for (const key of TYPED) void page.mutate(() => body.insert(body.length, key));
    await client.close();
    const restarted = await load();
    await connect(restarted.client);
    await until(() => stored.value().body).toBe(`start${TYPED}`);
    await until(restarted.state).toMatchObject({ ...SAVED, status: "set aside", setAside: 1 });
    expect(stored.status.events).toBeLessThan(5);
    expect(restarted.body.length).toBe(305);
  });

  it("keeps its events if a session token names one", async () => {
    const { body, page, stored, client, connect, disconnect } = await startEditing(setting);
    await disconnect();
    for (const key of TYPED) void page.mutate(() => body.insert(body.length, key));
    await client.sync();
    const token = page.sessionToken();
    await client.sync();
    await connect(client);
    await stored.atLeast(token, { timeoutMs: 60_000 });
    expect(stored.status.events).toBe(301);
  });
});

describe.for(PLAIN)("a photo that is pasted offline, with tabs: $hasTabs", (setting) => {
  const photo = { image: "x".repeat(1_000_000) };

  it.for([ID, ["pages", "new"]])("is not uploaded to %s/%s once it is deleted, and an undo restores it", async (id) => {
    const { server, client, state, codes, connect, disconnect } = await startEditing(setting);
    await disconnect();
    const page = await client.open(id, setting.type);
    const body = page.read(({ doc }) => doc.getText("body"));
    const undo = new Y.UndoManager(body);
    await page.mutate(() => body.insertEmbed(0, photo));
    const typed = page.mutate(() => body.insert(1, "caption"), STORED);
    undo.stopCapturing();
    body.delete(0, 1);
    await client.sync();
    await connect(client);
    await typed;
    await until(state).toMatchObject({ ...SAVED, setAside: 0 });
    const stored = await server.open(id, setting.type);
    expect(stored.value().body).toBe(id === ID ? "captionstart" : "caption");
    expect(server.clients()[0]?.bytesIn).toBeLessThan(20_000);

    undo.undo();
    await until(() => stored.read(({ doc }) => doc.getText("body").toDelta()[0].insert)).toEqual(photo);
    expect(codes()).toEqual([]);
  });

  it("is not uploaded if typing replaces it", async () => {
    const { server, body, page, stored, client, connect, disconnect } = await startEditing(setting);
    await disconnect();
    await page.mutate(() => body.insertEmbed(0, photo));
    const replaced = page.mutate(() => body.applyDelta([{ delete: 1 }, { insert: "re" }]), STORED);
    await client.sync();
    await connect(client);
    await replaced;
    expect(stored.value().body).toBe("restart");
    expect(server.clients()[0]?.bytesIn).toBeLessThan(20_000);
  });

  it("keeps its events if it stays", async () => {
    const { body, page, stored, client, connect, disconnect } = await startEditing(setting);
    await disconnect();
    await page.mutate(() => body.insertEmbed(5, photo));
    const deleted = page.mutate(() => body.delete(0, 1), STORED);
    await connect(client);
    await deleted;
    expect(stored.status.events).toBe(3);
  });
});

// The holder may learn of the new level before it has told the tab of its rebase.
it.for([0, 1, 2, 3, 4, 5, 6, 7, 8, 9])(
  "a tab keeps its document if write access ends %s turns after a large paste",
  async (turns) => {
    const { body, page, stored, state, grant } = await startEditing({ type: plain, hasTabs: true, limits });
    await until(state).toMatchObject(SAVED);
    body.insertEmbed(5, IMAGE);
    for (let turn = 0; turn < 20; turn++) {
      body.insert(body.length, "x");
      if (turn === turns) grant("read");
      await new Promise(setImmediate);
    }
    await until(() => page.access).toBe("read");
    await until(state).toMatchObject({ isOnline: true, hasUnsent: false });
    expect(page.read(({ doc }) => doc === body.doc)).toBe(true);
    grant("write");
    await until(() => stored.value().body).toBe(`start${"x".repeat(20)}`);
  },
);

it("a tab hears the last move of a cursor before it hears that its editor has left presence", async () => {
  const { page, stored } = await startEditing({ type: plain, hasTabs: true });
  stored.presence.set("here");
  await until(() => page.presence.states().size).toBe(1);
  const heard: string[] = [];
  page.onBroadcast(() => heard.push("move"));
  page.presence.subscribe(() => heard.push("left"));
  stored.broadcast(Uint8Array.of(1));
  stored.presence.clear();
  await until(() => heard.length).toBe(2);
  expect(heard).toEqual(["move", "left"]);
});

it("a reader's edits stay in their tab, also when the leader tab closes", async () => {
  const { client, stored, load, grant, connect } = await startEditing({ type: plain, hasTabs: true, level: "read" });
  const second = await load();
  second.body.insert(5, " mine");
  const third = await load();
  expect(third.body.toJSON()).toBe("start");
  await client.close();
  grant("write");
  await connect(second.client);
  await until(() => [stored.value().body, third.body.toJSON()]).toEqual(["start mine", "start mine"]);
});

it("the version that a document requires arrives before its content, also if the edits are sent in parts", async () => {
  const { client, server, stored, grant } = await startEditing({ type: plain, hasTabs: false, level: "read", limits });
  using older = new YjsProvider(server, ID, new Y.Doc());
  using newer = new YjsProvider(client, ID, new Y.Doc(), { version: 2, writableFrom: 2 });
  // An update begins with the highest client id.
  newer.doc.clientID = 2 ** 32 - 1;
  await Promise.all([older.doc.whenSynced, newer.doc.whenSynced]);
  const shown = older.doc.getText("body");
  shown.observe(() => shown.toJSON().startsWith("?") && shown.delete(0, 1));
  newer.doc.getText("body").insert(0, `?${"x".repeat(200_000)}`);
  grant("write");
  await until(() => [older.mode, shown.length]).toEqual(["outdated", 200_005]);
  expect(stored.value().body[0]).toBe("?");
});

describe.for(SETTINGS)("an editor that is bound to a replica's document, in $name, with tabs: $hasTabs", (setting) => {
  const bind = (body: Y.Text): void =>
    body.observe(() => {
      // As y-prosemirror does with a node that its schema lacks.
      if (body.toJSON().startsWith("?")) body.doc?.transact(() => body.delete(0, 1), "binding");
    });
  const newerOn = async (node: BaseNode): Promise<Y.Text> => {
    const { doc } = new YjsProvider(node, ID, new Y.Doc(), { type: setting.type, version: 2, writableFrom: 2 });
    await doc.whenSynced;
    return doc.getText("body");
  };

  it.for(["write", "read"] as const)("has version 1, with the level %s", depthOf(setting), async (level) => {
    const { body, page, server, stored, client, state, codes, grant } = await startEditing({ ...setting, level });
    bind(body);
    const newer = await newerOn(server);
    newer.insert(0, "?");
    await until(codes).toEqual(["EDITS_NOT_SAVED"]);
    grant("write");
    await until(() => page.access).toBe("write");
    body.insert(5, " typed");
    expect(() => page.mutate(() => body.insert(0, "+"))).toThrow("requires version 2");
    newer.insert(3, "!");
    await until(() => body.toJSON()).toBe("+st!art typed");
    await client.sync();
    await until(state).toMatchObject(HELD);
    expect([stored.value().body, page.contentHash()]).toEqual(["?st!art", stored.contentHash()]);
  });

  it("has the version of a provider on its node", depthOf(setting), async () => {
    const { body, stored, client, codes } = await startEditing(setting);
    (await newerOn(client)).insert(0, "a");
    body.doc?.transact(() => body.insert(0, "b"), "binding");
    await until(() => stored.value().body).toBe("bastart");
    expect(codes()).toEqual([]);
  });
});
