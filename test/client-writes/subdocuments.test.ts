// Subdocuments end with their root.
// @module-tag deep
import { encodeGroupId } from "@coppice/storage";
import { StatementFailed } from "@coppice/storage/fleet";
import { type Node, type NodeOptions, createGroupStore, gCounter, memoryStorage, saveState } from "coppice";
import { createKey, sealed } from "coppice/sealed";
import { YjsProvider, yjsDoc } from "coppice/yjs";
import { expect, onTestFinished, test, vi } from "vitest";
import * as Y from "yjs";
import { Stage, Valve } from "../acknowledgements/roles.ts";
import { ID, until } from "./editing.ts";

const note = yjsDoc({ body: "text" });
const types = [note, gCounter];
const pageId = (root: readonly string[]) => [...root, "~subdocument", "home"];
const laterId = (epoch: number) => pageId([...ID, "~subdocument", `~${epoch}`]);
const access = { identify: (id: string) => ({ id, rules: { delete: [["pages"]] } }) };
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
  await until(() => read(first, laterId(3)).catch(String)).toBe("new");
});

test.for([
  [true, false],
  [false, false],
  [false, true],
])("a client creates the root again at once; online: %s, in a fleet: %s", async ([isOnline, isFleet]) => {
  const stage = new Stage();
  const clients = stage.network.transport("server");
  const server = await stage.start({ types, access, clients, ...(isFleet && { fleet: stage.fleet.journal() }) });
  const transport = stage.network.transport("ann");
  const ann = await stage.start({ ...QUICK, credential: "ann", transport, storage: memoryStorage() });
  await ann.connect("memory:/server");
  const [unknown, unsent] = [
    [...ID, "~subdocument", "unknown"],
    [...ID, "~subdocument", "unsent"],
  ];
  await write(ann, ID, "old");
  await until(() => read(server, pageId(ID))).toBe("old");
  await fill(server, unknown, "old");
  if (!isOnline) await ann.disconnect(server.id);
  await fill(ann, unsent, "old");

  await ann.delete(ID);
  (await ann.open(ID, note, { recreate: true })).close();
  using provider = new YjsProvider(ann, ID, new Y.Doc());
  const page = provider.doc.getMap<Y.Doc>("pages").set("home", new Y.Doc({ guid: "home" }));
  page.getText("body").insert(0, "new");
  await page.whenLoaded;
  if (!isOnline) await ann.connect("memory:/server");
  for (const id of [pageId(ID), unknown])
    await until(() => read(server, id).catch((error: unknown) => error)).toMatchObject({ code: "GROUP_DELETED" });
  await until(() => read(server, laterId(3))).toBe("new");
  expect(page.getText("body").toJSON()).toBe("new");
  await until(() => saveState(ann).getSnapshot().hasUnsent).toBe(false);
  expect(await remains(server, unsent)).toBe("");
  expect(await read(server, laterId(3))).toBe("new");
});

async function fill(node: Node, id: readonly string[], text: string): Promise<void> {
  using replica = await node.open(id, note, { recreate: true });
  await replica.mutate(({ doc }) => doc.getText("body").insert(0, text));
}

/** The text that a node has of a group, which may be deleted. */
function remains(node: Node, id: readonly string[]): Promise<unknown> {
  return read(node, id).catch((error: unknown) => ((error as { code: string }).code === "GROUP_DELETED" ? "" : error));
}

const SETUPS = ["one server", "a cluster", "a fleet"] as const;
const QUICK = { types, heartbeatMs: 50, syncIntervalMs: 100, onNotice() {} };

/** Clients connect to `near`. With one server, `far` is the same node. */
async function site(setup: (typeof SETUPS)[number], own: NodeOptions["access"] = access) {
  const stage = new Stage();
  const { network, fleet } = stage;
  const start = (name: string) =>
    stage.start({
      ...QUICK,
      access: own,
      clients: network.transport(name),
      ...(setup === "a fleet" && { fleet: fleet.journal(), fleetPollMs: 20 }),
      ...(setup === "a cluster" && { transport: network.transport(`${name}-member`) }),
    });
  const near = await start("near");
  const far = setup === "one server" ? near : await start("far");
  if (setup === "a cluster") await near.connect("memory:/far-member");
  const transport = network.transport("ann");
  const ann = await stage.start({ ...QUICK, credential: "ann", transport, storage: memoryStorage() });
  await ann.connect("memory:/near");
  await write(ann, ID, "old");
  await until(() => read(far, pageId(ID))).toBe("old");
  await until(() => saveState(ann).getSnapshot().hasUnsent).toBe(false);
  return { stage, near, far, ann };
}

test.for(SETUPS.flatMap((setup) => ["deleted", "created again"].map((state) => [setup, state] as const)))(
  "with %s, a subdocument that arrives after its root was %s is set aside",
  async ([setup, state]) => {
    const { near, far, ann } = await site(setup);
    await ann.disconnect(near.id);
    using provider = new YjsProvider(ann, ID, new Y.Doc());
    await provider.doc.whenLoaded;
    const page = provider.doc.getMap<Y.Doc>("pages").set("late", new Y.Doc({ guid: "late" }));
    await page.whenLoaded;
    for (const text of ["a", "b", "c"]) {
      page.getText("body").insert(0, text);
      await ann.sync();
    }
    await far.delete(ID);
    if (state === "created again") await fill(far, ID, "new");
    await until(() => remains(near, ID)).toBe(state === "deleted" ? "" : "new");
    await until(() => remains(near, pageId(ID))).toBe("");
    await ann.connect("memory:/near");
    const late = [...ID, "~subdocument", "late"];
    await until(() => setAsideIds(ann)).toContainEqual(late);
    await until(() => saveState(ann).getSnapshot().hasUnsent).toBe(false);
    expect(await remains(near, late)).toBe("");
  },
);

test("a late subdocument is set aside without its keys", async () => {
  const stage = new Stage();
  const keys = [createKey()];
  const keyless = { ...QUICK, types: [sealed(note, keys)] };
  const server = await stage.start({ ...keyless, access, clients: stage.network.transport("server") });
  const storage = createGroupStore(stage.near.storage());
  const start = () =>
    stage.start({ ...keyless, user: "ann", credential: "ann", transport: stage.network.transport("ann"), storage });
  const first = await start();
  for (const [node, id] of [
    [server, ID],
    [first, pageId(ID)],
  ] as const)
    await (await node.open(id, sealed(note, keys))).mutate(({ doc }) => doc.getText("body").insert(0, "text"));
  await first.close();
  await server.delete(ID);
  const ann = await start();
  await ann.connect("memory:/server");
  await until(() => setAsideIds(ann)).toContainEqual(pageId(ID));
  await until(() => saveState(ann).getSnapshot().hasUnsent).toBe(false);
});

async function setAsideIds(node: Node): Promise<unknown[]> {
  return (await node.listSetAside()).map(({ id }) => id);
}

test.for(SETUPS)(
  "with %s, the subdocument of a refused creation is set aside, and no later root has it",
  async (setup) => {
    let level: "write" | "delete" = "delete";
    const decide = (_user: unknown, groups: readonly unknown[]) => groups.map(() => level);
    const { near, far, ann } = await site(setup, { identify: (id) => ({ id }), decide });
    await ann.disconnect(near.id);
    level = "write";
    await ann.delete(ID);
    (await ann.open(ID, note, { recreate: true })).close();
    await fill(ann, laterId(3), "refused");
    await ann.connect("memory:/near");
    await until(() => setAsideIds(ann)).toContainEqual(laterId(3));
    await until(() => saveState(ann).getSnapshot().hasUnsent).toBe(false);
    expect(await read(far, pageId(ID))).toBe("old");

    await far.delete(ID);
    await fill(far, ID, "new");
    await until(() => remains(near, ID)).toBe("new");
    await until(() => remains(near, pageId(ID))).toBe("");
    // Ann may have heard of the deletion, and not yet of the new root.
    await until(() => ann.group(ID)?.phase).not.toBe("deleted");
    using root = await ann.open(ID, note);
    await until(() => root.value().body).toBe("new");
    expect([await read(ann, laterId(3)), await read(near, laterId(3))]).toEqual(["", ""]);
  },
);

test("a member removes a subdocument that it has accepted while another deleted the root", async () => {
  const { near, far, ann } = await site("a cluster");
  await near.disconnect(far.id);
  await far.delete(ID);
  const late = [...ID, "~subdocument", "late"];
  await fill(ann, late, "late");
  await until(() => read(near, late)).toBe("late");
  await fill(near, late, "own");
  await near.connect("memory:/far-member");
  for (const node of [near, far]) await until(() => node.group(late)?.phase).toBe("deleted");
  await until(() => setAsideIds(near)).toContainEqual(late);
});

test("it sets its own writes aside also if the other accepts them while a third member is slow", async () => {
  const { stage, near, far } = await site("a cluster");
  const slow = await stage.start({ ...QUICK, transport: stage.network.transport("slow") });
  await near.disconnect(far.id);
  await far.delete(ID);
  await near.connect("memory:/slow");
  const late = [...ID, "~subdocument", "late"];
  using replica = await near.open(late, note);
  stage.network.setFaults({ bytesPerSecond: 0 }, "slow", "near-member");
  await replica.mutate(({ doc }) => doc.getText("body").insert(0, "own"));
  await near.connect("memory:/far-member");
  await until(() => near.group(ID)?.phase).toBe("deleted");
  await until(() => saveState(near).getSnapshot().hasUnsent).toBe(false);
  stage.network.clearFaults();
  for (const node of [near, far, slow]) await until(() => node.group(late)?.phase).toBe("deleted");
  await until(() => setAsideIds(near)).toContainEqual(late);
});

test("it keeps no writes that its peers had, also if the subdocument changes while it waits for them", async () => {
  const stage = new Stage();
  const { network } = stage;
  const start = (name: string, own?: NodeOptions) =>
    stage.start({ ...QUICK, transport: network.transport(name), ...own });
  // The node that deletes does not know the subdocument.
  const [near, third, far] = [await start("near"), await start("third"), await start("far", { replicate: "opened" })];
  const slow = await start("slow", { domains: ["other"] });
  for (const node of [third, far, slow]) await node.connect("memory:/near");
  for (const id of [ID, pageId(ID)]) await fill(near, id, "old");
  using root = await far.open(ID, note);
  await until(() => root.value().body).toBe("old");
  await until(() => read(third, pageId(ID))).toBe("old");
  await until(() => saveState(near).getSnapshot().hasUnsent).toBe(false);
  network.setFaults({ bytesPerSecond: 0 }, "slow", "near");
  network.setFaults({ bytesPerSecond: 0 }, "near", "third");
  await far.delete(ID);
  await until(() => near.group(ID)?.phase).toBe("deleted");
  using page = await third.open(pageId(ID), note);
  await page.mutate(({ doc }) => doc.getText("body").insert(0, "new "));
  await until(() => remains(near, pageId(ID))).not.toBe("old");
  await near.disconnect(third.id);
  network.clearFaults();
  await until(() => near.group(pageId(ID))?.phase).toBe("deleted");
  expect(await setAsideIds(near)).toEqual([]);
});

test("a server of a fleet removes a subdocument that it has accepted before it heard of the deletion", async () => {
  const stage = new Stage();
  const [journal, polls] = [stage.fleet.journal(), new Valve()];
  const poll = journal.poll.bind(journal);
  journal.poll = (...values) => polls.pass().then(() => poll(...values));
  const near = await stage.start({ ...QUICK, fleet: journal, fleetPollMs: 20 });
  const far = await stage.start({ ...QUICK, fleet: stage.fleet.journal() });
  await fill(near, ID, "old");
  using _root = await near.open(ID, note);
  using page = await near.open(pageId(ID), note);
  polls.close();
  await far.delete(ID);
  const written = page.mutate(({ doc }) => doc.getText("body").insert(0, "late"));
  polls.open();
  await written.catch(() => {});
  await until(() => read(far, pageId(ID)).catch((error: unknown) => error)).toMatchObject({ code: "GROUP_DELETED" });
});

test("other groups below the root stay", async () => {
  const node = await new Stage().start({ types });
  const others = [
    [...ID, "~subdocument"],
    [...pageId(ID), "comments"],
  ];
  for (const id of [ID, ...others]) await fill(node, id, "kept");
  using views = await node.open(pageId(ID), gCounter);
  await views.mutate((counter) => counter.increment(1));
  await node.delete(ID);
  for (const id of others) expect(await read(node, id)).toBe("kept");
  expect(views.value()).toBe(1);
});

test.for(["ann", "bob"])("%s's device uses a guid again before it has heard of the deletion", async (user) => {
  const stage = new Stage();
  const server = await stage.start({ types, access, clients: stage.network.transport("server") });
  const connect = async (credential: string) => {
    const transport = stage.network.transport(credential);
    const client = await stage.start({ types, credential, transport, storage: memoryStorage() });
    await client.connect("memory:/server");
    return client;
  };
  const ann = await connect("ann");
  await write(ann, ID, "old");
  await until(() => read(server, pageId(ID))).toBe("old");
  await ann.delete(ID);

  const client = user === "ann" ? ann : await connect(user);
  await until(() => server.group(ID)?.phase).toBe("deleted");
  using _root = await client.open(ID, note, { recreate: true });
  using provider = new YjsProvider(client, ID, new Y.Doc());
  await provider.doc.whenSynced;
  const page = provider.doc.getMap<Y.Doc>("pages").set("home", new Y.Doc({ guid: "home" }));
  page.getText("body").insert(0, "new");
  await until(() => read(server, laterId(3)).catch(String)).toBe("new");
  expect(page.getText("body").toJSON()).toBe("new");
});

test.for(["live", "deleted"])(
  "a slow server of a fleet keeps those of a %s root that another has created again",
  async (state) => {
    const stage = new Stage();
    const [journal, listing, asked] = [stage.fleet.journal(), new Valve(), { isWaiting: false }];
    const list = journal.list.bind(journal);
    journal.list = async (range) => {
      asked.isWaiting = true;
      await listing.pass();
      return await list(range);
    };
    const slow = await stage.start({ types, fleet: journal });
    const other = await stage.start({ types, fleet: stage.fleet.journal() });
    await fill(other, ID, "old");
    await read(slow, ID);
    if (state === "deleted") await other.delete(ID);
    listing.close();
    asked.isWaiting = false;
    const deleted = slow.delete(ID);
    await until(() => asked.isWaiting).toBe(true);
    await other.delete(ID);
    for (const id of [ID, laterId(3)]) await fill(other, id, "new");
    listing.open();
    await deleted;
    for (const node of [other, slow])
      expect([await read(node, ID), await read(node, laterId(3))]).toEqual(["new", "new"]);
  },
);

test.for(["at once", "after an outage", "and cannot read it"])(
  "a fleet that loses the deletion of a root %s keeps a subdocument that was to follow it",
  async (how) => {
    const stage = new Stage();
    const journal = stage.fleet.journal();
    const server = await stage.start({ types, fleet: journal, onNotice: () => {} });
    const other = await stage.start({ types, fleet: stage.fleet.journal(), onNotice: () => {} });
    await fill(server, ID, "old");
    const [append, readGroups] = [journal.append.bind(journal), journal.read.bind(journal)];
    let restore: (() => void) | undefined;
    let appends = 0;
    let unreadable: string | undefined;
    journal.read = (groups, ...rest) =>
      groups.some(({ key }) => key === unreadable)
        ? Promise.reject(new StatementFailed("invalid page"))
        : readGroups(groups, ...rest);
    journal.append = async (request) => {
      const nth = request.parts?.length ? ++appends : 0;
      if (nth === 1) {
        await fill(other, pageId(ID), "old");
        restore = stage.fleet.backUp();
      } else if (nth === 2) {
        if (how === "after an outage") skipTime(6000);
        if (how === "and cannot read it") unreadable = encodeGroupId(ID);
        restore?.();
      }
      return await append(request);
    };
    await expect(server.delete(ID)).rejects.toMatchObject({ code: "STORAGE_FAILED" });
    await server.sync().catch(() => {});
    for (const node of unreadable === undefined ? [server, other] : [other])
      expect([await read(node, ID), await read(node, pageId(ID))]).toEqual(["old", "old"]);
  },
);

test.for(["append", "read"] as const)(
  "an outage during the %s leaves no subdocument without its root",
  async (step) => {
    const stage = new Stage();
    const journal = stage.fleet.journal();
    const server = await stage.start({ types, fleet: journal, onNotice: () => {} });
    const other = await stage.start({ types, fleet: stage.fleet.journal(), onNotice: () => {} });
    await fill(other, ID, "old");
    const [append, readGroups] = [journal.append.bind(journal), journal.read.bind(journal)];
    let next: "append" | "read" | undefined = "append";
    const outage = (): void => {
      next = undefined;
      skipTime(6000);
      stage.fleet.crash();
    };
    journal.append = async (request) => {
      if (next !== "append" || !request.parts?.length) return await append(request);
      await fill(other, pageId(ID), "old");
      const heads = await append(request);
      if (step === "append") outage();
      else next = "read";
      return heads;
    };
    journal.read = (...values) => {
      if (next === "read") outage();
      return readGroups(...values);
    };
    await server.delete(ID);
    await expect(read(other, pageId(ID))).rejects.toMatchObject({ code: "GROUP_DELETED" });
  },
);

test.for([0, 1000])("slow rounds leave no late subdocument among %i groups", { tags: "deep" }, async (others) => {
  const stage = new Stage();
  const journal = stage.fleet.journal();
  const server = await stage.start({ types, fleet: journal, onNotice: () => {} });
  const other = await stage.start({ types, fleet: stage.fleet.journal(), onNotice: () => {} });
  await fill(other, ID, "old");
  const [append, poll] = [journal.append.bind(journal), journal.poll.bind(journal)];
  let skip: ((ms: number) => void) | undefined;
  journal.append = async (request) => {
    if (skip !== undefined || !request.parts?.length) return await append(request);
    // A listing of more than one page takes several rounds.
    const ids = Array.from({ length: others }, (_, at) => [...ID, "~subdocument", `a${at}`]);
    await Promise.all(ids.map(async (id) => (await other.open(id, gCounter)).mutate((count) => count.increment())));
    await fill(other, pageId(ID), "old");
    // A group with a current snapshot is listed without being loaded, so nothing else keeps it in the directory.
    await other.snapshot();
    const heads = await append(request);
    skip = skipTime(11_000);
    return heads;
  };
  journal.poll = (...values) => {
    skip?.(6000);
    return poll(...values);
  };
  await server.delete(ID);
  journal.poll = poll;
  await expect(read(other, pageId(ID))).rejects.toMatchObject({ code: "GROUP_DELETED" });
});

test.for([0, 6000])("a root that was only listed is deleted with rounds of %i ms", async (roundMs) => {
  const stage = new Stage();
  const journal = stage.fleet.journal();
  const server = await stage.start({ types, fleet: journal, onNotice: () => {} });
  const other = await stage.start({ types, fleet: stage.fleet.journal(), onNotice: () => {} });
  for (const id of [ID, pageId(ID)]) await fill(other, id, "old");
  await other.snapshot();
  await server.pin(["pages"]);
  await server.unpin(["pages"]);
  const [poll, skip] = [journal.poll.bind(journal), skipTime(0)];
  journal.poll = (...values) => {
    skip(roundMs);
    return poll(...values);
  };
  await server.delete(ID);
  journal.poll = poll;
  for (const id of [ID, pageId(ID)]) await expect(read(other, id)).rejects.toMatchObject({ code: "GROUP_DELETED" });
});

/** Returns a function that skips more. */
function skipTime(ms: number): (more: number) => void {
  const now = performance.now.bind(performance);
  let skipped = ms;
  const spy = vi.spyOn(performance, "now").mockImplementation(() => now() + skipped);
  onTestFinished(() => spy.mockRestore());
  return (more) => void (skipped += more);
}
