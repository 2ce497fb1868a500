// @module-tag deep
/** The budget of an account, across links, HTTP, restarts and the servers of a fleet. */
import { once } from "node:events";
import { type Accounts, NodeInternals } from "@coppice/replication/internal";
import { memoryFleet } from "@coppice/storage/fleet";
import { SimulatedDisk } from "@coppice/storage/testing";
import {
  type Budget,
  type NodeOptions,
  builtinTypes,
  createMemoryNetwork,
  createNode,
  jsonMap,
  list,
  lwwMap,
  orMap,
  orSet,
  rowMap,
} from "coppice";
import { automergeDoc } from "coppice/automerge";
import { defineTable, openTable, transact, unchecked } from "coppice/collections";
import { yjsDoc } from "coppice/yjs";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { WebSocket } from "ws";
import * as Y from "yjs";
import { serve } from "./serve.ts";

const STORED = { ack: { replicas: 1 } } as const;
const SOON = { interval: 5 };
const text = (letter: string): string => letter.repeat(4000);

/** Only Bob has the budget. */
async function start(budget: Budget, options: NodeOptions = {}) {
  const network = createMemoryNetwork();
  const notices: string[] = [];
  const onNotice = ({ message }: { message: string }): void => void notices.push(message);
  const access = { identify: (id: string) => ({ id, rules: { delete: [[]] }, ...(id === "bob" && { budget }) }) };
  const served = await serve(
    { types: [...builtinTypes, yjsDoc()] },
    { types: [...builtinTypes, yjsDoc()], clients: network.transport("server"), access, onNotice, ...options },
  );
  const post = async (token: string, group: string, op: string, args: unknown[], headers = {}): Promise<number> => {
    const body = { type: "lwwmap", operations: [{ op, args }] };
    return (await served.call("POST", `/v1/groups/m%2F${group}/operations`, { token, body, headers })).status;
  };
  const link = async (name = "bob", credential = () => "bob") => {
    const node = await createNode({ transport: network.transport(name), credential, heartbeatMs: 10, onNotice });
    onTestFinished(() => node.close());
    await node.connect("memory:/server");
    return node;
  };
  const usage = async () =>
    ((await served.call("GET", "/v1/accounts?user=bob")).body as { accounts: object[] }).accounts[0];
  return { ...served, post, link, usage, notices };
}

test("bytes count across routes; a refused write is set aside, and deleting makes room in a shared group", async () => {
  const { post, link, call } = await start({ bytesMax: 10_000 });
  await post("ann", "shared", "set", ["ann", text("abcdefgh")]);
  expect(await post("bob", "own", "set", ["k", text("a")])).toBe(200);
  const bob = await link();
  const shared = await bob.open(["m", "shared"], lwwMap());
  for (const letter of "bcd") await shared.mutate((map) => map.set("1", text(letter)), STORED);
  await expect(shared.mutate((map) => map.set("2", text("e")), STORED)).rejects.toThrow("budget of 10000 bytes");
  expect(await bob.listSetAside()).toMatchObject([{ writes: [{ keys: ["2"] }] }]);
  expect(await post("bob", "other", "set", ["k", text("f")])).toBe(422);
  await shared.mutate((map) => map.delete("1"), STORED);
  expect(await post("bob", "other", "set", ["k", text("f")])).toBe(200);
  expect((await call("GET", "/v1/accounts", { token: "bob" })).status).toBe(403);
});

test("an edit of a document waits on the device until there is room", async () => {
  const { post, link, call, notices } = await start({ bytesMax: 6000 });
  await post("bob", "own", "set", ["k", text("a")]);
  const note = await (await link()).open(["note"], yjsDoc());
  const edit = note.mutate(({ doc }) => doc.getText("t").insert(0, text("b")), { ...STORED, timeoutMs: 60_000 });
  await expect.poll(() => notices.join(), SOON).toContain("stay on this device for now: the account would exceed");
  await call("DELETE", "/v1/groups/m%2Fown", { token: "bob" });
  await edit;
});

test(
  "Automerge counts by its operations, and not by the changes that have brought them",
  { tags: "deep" },
  async () => {
    const { link, notices } = await start({ bytesMax: 5000 }, { types: [automergeDoc()] });
    const note = await (await link()).open(["note"], automergeDoc<{ n: number; list: object[] }>());
    for (let n = 0; n < 60; n++) await note.mutate((each) => each.change((draft) => void (draft.n = n)), STORED);
    const objects = Array.from({ length: 1000 }, () => ({}));
    await note.mutate((each) => each.change((draft) => void (draft.list = objects)), STORED);
    void note.mutate((each) => each.change((draft) => void (draft.n = 0)));
    await expect.poll(() => notices.join(), SOON).toContain("the account would exceed");
  },
);

test("groups and kept results still count after a restart, and an operator's deletion frees a group", async () => {
  const [disk, budget] = [new SimulatedDisk(), { groupsMax: 1, keptBytesMax: 6000 }];
  const first = await start(budget, { storage: disk.backend() });
  await first.post("bob", "1", "set", ["k", text("a")]);
  expect(await first.post("bob", "1", "get", ["k"], { "idempotency-key": "1" })).toBe(200);
  await first.close();
  let aheadMs = 0;
  const { post, call } = await start(budget, { storage: disk.backend(), now: () => Date.now() + aheadMs });
  const read = (key: string) => post("bob", "1", "get", ["k"], { "idempotency-key": key });
  expect([await read("1"), await read("2"), await post("bob", "2", "set", ["k", 1])]).toEqual([200, 429, 422]);
  aheadMs = 25 * 3_600_000;
  expect(await read("2")).toBe(200);
  await call("DELETE", "/v1/groups/m%2F1");
  await expect.poll(() => post("bob", "2", "set", ["k", 1]), SOON).toBe(200);
});

test("links and watches share the connections, and a further link waits for one", async () => {
  const { post, link, usage, url, notices } = await start({ connectionsMax: 2, watchersMax: 1 });
  await post("ann", "1", "set", ["k", 1]);
  const watch = () => fetch(`${url}/v1/groups/m%2F1/watch`, { headers: { authorization: "Bearer bob" } });
  const stream = await watch();
  expect(await (await watch()).text()).toContain("1 watchers, its budget");
  const first = await link();
  await expect.poll(usage, SOON).toMatchObject({ connections: 2, watchers: 1 });
  expect([await post("bob", "1", "get", ["k"]), await post("ann", "1", "get", ["k"])]).toEqual([429, 200]);
  const second = link("phone");
  await expect.poll(() => notices.join(), SOON).toContain("budget.connectionsMax");
  await Promise.all([first.close(), stream.body?.cancel()]);
  await (
    await (await second).open(["m", "1"], lwwMap())
  ).mutate((map) => map.set("k", 2), { ...STORED, timeoutMs: 60_000 });
  await expect.poll(usage, SOON).toMatchObject({ connections: 1, watchers: 0 });
});

test("a link that a recheck gives to a user without a free connection loses its former rights", async () => {
  let id = "ann";
  const identify = () => ({ id, rules: { read: [[]] }, budget: { connectionsMax: id === "ann" ? 1 : 0 } });
  const { node, link } = await start({}, { access: { identify } });
  const client = await link();
  await expect.poll(() => client.login, SOON).toBe("accepted");
  id = "bob";
  node.recheckAccess();
  await expect.poll(() => client.login, SOON).not.toBe("accepted");
});

test("a link that presents the credential of a user without a free connection loses its former rights", async () => {
  let name = "ann";
  const identify = (id: string) => ({ id, rules: { read: [[]] }, budget: { connectionsMax: id === "ann" ? 1 : 0 } });
  const { link } = await start({}, { access: { identify } });
  const client = await link("bob", () => name);
  await expect.poll(() => client.login, SOON).toBe("accepted");
  name = "bob";
  client.renewCredential();
  await expect.poll(() => client.login, SOON).not.toBe("accepted");
});

test("the servers of a fleet add up what a user stores", { tags: "deep" }, async () => {
  const database = memoryFleet();
  const server = () => start({ bytesMax: 10_000 }, { fleet: database.journal() });
  const [a, b] = [await server(), await server()];
  await a.post("bob", "1", "set", ["k", text("a")]);
  await a.close();
  await b.post("bob", "2", "set", ["k", text("b")]);
  await expect.poll(b.usage).toMatchObject({ groups: 2 });
  expect(await b.post("bob", "3", "set", ["k", text("c")])).toBe(422);
});

test("a server of a fleet knows the usage at a user's first write", async () => {
  const database = memoryFleet();
  const server = () => start({ bytesMax: 6000 }, { fleet: database.journal() });
  const first = await server();
  await first.post("bob", "1", "set", ["k", text("a")]);
  await first.close();
  expect(await (await server()).post("bob", "2", "set", ["k", text("b")])).toBe(422);
  const map = await (await (await server()).link()).open(["m", "2"], lwwMap());
  await expect(map.mutate((each) => each.set("k", text("b")), STORED)).rejects.toThrow("budget");
});

test.each(["bob", "ann", undefined])(
  "a deletion by %s over HTTP makes room on all servers of a fleet",
  { tags: "deep" },
  async (token) => {
    const database = memoryFleet();
    const server = () => start({ bytesMax: 10_000 }, { fleet: database.journal() });
    const first = await server();
    for (const group of "12") await first.post("bob", group, "set", ["k", text("a")]);
    await first.close();
    const second = await server();
    await second.call("DELETE", "/v1/groups/m%2F1", { ...(token !== undefined && { token }) });
    await second.close();
    const { post } = await server();
    const write = (group: string) => post("bob", group, "set", ["k", text("b")]);
    expect(await write("3")).toBe(200);
    expect(await write("4")).toBe(422);
  },
);

type Server = Awaited<ReturnType<typeof start>>;

function yjsUpdate(): Uint8Array {
  const doc = new Y.Doc();
  doc.getText("t").insert(0, text("b"));
  return Y.encodeStateAsUpdate(doc);
}

const AS_BOB = { authorization: "Bearer bob" };

/** Each stores 4000 bytes for Bob in a new group, in one attempt. */
const ROUTES: Record<string, (server: Server) => Promise<unknown>> = {
  operations: async ({ post }) => expect(await post("bob", "new", "set", ["k", text("b")])).toBe(200),
  link: async ({ link }) =>
    await (await (await link()).open(["m", "new"], lwwMap())).mutate((map) => map.set("k", text("b")), STORED),
  async transaction({ link }) {
    const bob = await link();
    const schema = unchecked<{ id: number; text: string }>();
    const tables = await Promise.all(
      ["a", "b"].map((name) => openTable(bob, defineTable({ name, key: "id", schema }))),
    );
    await transact(() => tables.forEach((each, id) => void each.put({ id, text: text("b".repeat(id)) })), STORED);
  },
  async document({ url }) {
    const init = { method: "POST", headers: { ...AS_BOB, "content-type": "application/octet-stream" } };
    const body = Buffer.from(yjsUpdate());
    expect((await fetch(`${url}/v1/groups/note%2F/document?type=yjs`, { ...init, body })).status).toBe(200);
  },
  async editor({ url, node }) {
    const editor = new WebSocket(`${url.replace("http", "ws")}/v1/yjs/note%2F`, { headers: AS_BOB });
    onTestFinished(() => editor.terminate());
    await once(editor, "message");
    const update = yjsUpdate();
    editor.send(Buffer.concat([Buffer.of(0, 2, 128 + (update.length % 128), update.length >> 7), update]));
    const note = await node.open(["note"], yjsDoc({ t: "text" }));
    await expect.poll(() => note.value().t, SOON).toBe(text("b"));
  },
};

describe.each(Object.entries(ROUTES))("usage is read again before a refusal: %s", (_name, write) => {
  test("after another user has emptied a group that is not loaded", async () => {
    const disk = new SimulatedDisk();
    const server = () => start({ bytesMax: 6000 }, { storage: disk.backend() });
    const first = await server();
    await first.post("bob", "shared", "set", ["k", text("a")]);
    await first.close();
    const second = await server();
    await second.post("ann", "shared", "delete", ["k"]);
    await second.close();
    const third = await server();
    await write(third);
    expect(await third.post("bob", "more", "set", ["k", text("c")])).toBe(422);
  });

  test.each([
    ["entries", { bytesMax: 6000 }],
    ["a group", { groupsMax: 1 }],
  ])("after the deletion of %s at another server", async (what, budget) => {
    const database = memoryFleet();
    const server = () => start(budget, { fleet: database.journal() });
    const [first, a, b] = [await server(), await server(), await server()];
    await first.post("bob", "shared", "set", ["k", text("a")]);
    await first.close();
    expect(await b.post("bob", "more", "set", ["k", text("c")])).toBe(422);
    if (what === "entries") await a.post("ann", "shared", "delete", ["k"]);
    else await a.call("DELETE", "/v1/groups/m%2Fshared", { token: "bob" });
    await write(b);
    expect(await b.post("bob", "more", "set", ["k", text("c")])).toBe(422);
  });
});

test("a small share of a large group is freed when another user empties the group", async () => {
  const { post } = await start({ bytesMax: 6000 });
  await post("ann", "shared", "set", ["ann", text("abcdefgh")]);
  await post("bob", "shared", "set", ["bob", text("a")]);
  expect(await post("bob", "new", "set", ["k", text("b")])).toBe(422);
  for (const key of ["ann", "bob"]) await post("ann", "shared", "delete", [key]);
  expect(await post("bob", "new", "set", ["k", text("b")])).toBe(200);
});

// oxlint-disable-next-line typescript/no-explicit-any -- each case has a mutator of its own
type Shared = [string, any, (into: any, key: string, value: string) => unknown, (from: any, key: string) => unknown];

test.for<Shared>([
  ["a map", lwwMap(), (map, key, value) => map.set(key, value), (map, key) => map.delete(key)],
  ["a table", rowMap(), (map, key, value) => map.set(key, { value }), (map, key) => map.delete(key)],
  ["JSON", jsonMap, (map, key, value) => map.set(["jobs", key], value), (map, key) => map.delete(["jobs", key])],
  ["a list", list(), (items, _, value) => items.insert(0, value), (items) => items.delete(0)],
  [
    "a set",
    orMap(orSet()),
    (map, key, value) => [0, 1, 2, 3].forEach((n) => map.at(key).add(n + value.slice(0, 990))),
    (map, key) => map.at(key).clear(),
  ],
  [
    "a text",
    yjsDoc(),
    ({ doc }, _, value) => doc.getText("t").insert(0, value),
    ({ doc }) => doc.getText("t").delete(0, 4000),
  ],
])("in %s that others fill, only what is left of a user's writes counts", async ([, type, add, remove]) => {
  const { node, link, post, usage } = await start({ bytesMax: 10_000 });
  const [theirs, own] = [await node.open(["team"], type), await (await link()).open(["team"], type)];
  for (let n = 0; n < 8; n++) {
    await theirs.mutate((into) => void add(into, `other ${n}`, text("o")));
    await expect.poll(() => own.digest(), SOON).toBe(theirs.digest());
    await own.mutate((into) => void add(into, `job ${n}`, text("b")), STORED);
    if (n < 6) await theirs.mutate((from) => void remove(from, `job ${n}`));
  }
  expect(await usage()).toSatisfy(({ bytes }) => bytes > 8000 && bytes < 8600);
  expect(await post("bob", "own", "set", ["k", text("c")])).toBe(422);
});

test.each(["restarts", "a fleet"])("a user finds out what is left of requests, across %s", async (kind) => {
  const [disk, database] = [new SimulatedDisk(), memoryFleet()];
  const server = () =>
    start({ bytesMax: 10_000 }, kind === "restarts" ? { storage: disk.backend() } : { fleet: database.journal() });
  for (const key of "12345") {
    const { post, close } = await server();
    await post("ann", "team", "set", [`ann ${key}`, text("abc")]);
    expect(await post("bob", "team", "set", [key, text("b")])).toBe(200);
    if (key !== "2") await post("ann", "team", "delete", [key]);
    await close();
  }
  const { call, usage, post, notices } = await server();
  const left = { bytes: expect.closeTo(4200, -2), largest: [{ group: "m/team", keys: ["2"] }] };
  expect(await usage()).toMatchObject(left);
  expect((await call("GET", "/v1/account", { token: "bob" })).body).toMatchObject({ ...left, bytesMax: 10_000 });
  expect(await post("bob", "own", "set", ["k", text("ab")])).toBe(422);
  expect(notices.join()).toContain("It has the most in m/team");
  expect((await call("GET", "/v1/account")).status).toBe(404);
  expect((await call("GET", "/v1/accounts?user=nobody")).body).toEqual({ accounts: [] });
});

test("a row counts for its author after others have updated it, until they replace the field", async () => {
  const { node, link, post, usage } = await start({ bytesMax: 6000 });
  const [worker, own] = [await node.open(["jobs"], rowMap()), await (await link()).open(["jobs"], rowMap())];
  await worker.mutate((rows) => rows.set("other", { text: text("abc") }));
  await own.mutate((rows) => rows.set("job", { text: text("b") }), STORED);
  await usage();
  await worker.mutate((rows) => rows.set("job", { text: text("b"), isDone: true }));
  expect(await post("bob", "own", "set", ["k", text("c")])).toBe(422);
  await worker.mutate((rows) => rows.set("job", { text: text("w"), isDone: true }));
  expect(await post("bob", "own", "set", ["k", text("c")])).toBe(200);
  await expect.poll(() => own.digest(), SOON).toBe(worker.digest());
  await own.mutate((rows) => rows.set("other", { text: text("abc"), isDone: true }), STORED);
});

test(
  "in a group of megabytes, a write finds the room that was made right after a refusal",
  { tags: "deep" },
  async () => {
    const { node, post } = await start({ bytesMax: 6000 });
    const team = await node.open(["m", "team"], lwwMap());
    for (const key of "abcdefgh") await team.mutate((map) => map.set(key, key.repeat(900_000)));
    expect([
      await post("bob", "team", "set", ["1", text("b")]),
      await post("bob", "team", "set", ["2", text("b")]),
    ]).toEqual([200, 422]);
    await team.mutate((map) => map.delete("1"));
    expect(await post("bob", "team", "set", ["2", text("b")])).toBe(200);
  },
);

test("a small update of another's large row costs little", async () => {
  const { node, link, usage } = await start({ bytesMax: 50_000 });
  const [theirs, own] = [await node.open(["jobs"], rowMap()), await (await link()).open(["jobs"], rowMap())];
  for (const key of "abcd") await theirs.mutate((rows) => rows.set(key, { text: text(key) }));
  await expect.poll(() => own.digest(), SOON).toBe(theirs.digest());
  for (const key of "abcd") await own.mutate((rows) => rows.set(key, { text: text(key), isDone: true }), STORED);
  expect(await usage()).toSatisfy(({ bytes }) => bytes < 1000);
});

test("replacing or deleting the data of others gives no room", async () => {
  const { post } = await start({ bytesMax: 6000 });
  for (const key of "123") await post("ann", "team", "set", [key, text("a")]);
  expect(await post("bob", "team", "set", ["1", text("b")])).toBe(200);
  await post("bob", "team", "delete", ["3"]);
  expect(await post("bob", "team", "set", ["2", text("b")])).toBe(422);
});

test("an account above its budget can delete text, which makes room", async () => {
  const budget = { bytesMax: 6000 };
  const { url, node, post } = await start(budget);
  await (await node.open(["note"], yjsDoc())).mutate(({ doc }) => doc.getText("t").insert(0, text("abc")));
  const doc = new Y.Doc();
  const edit = async (change: (body: Y.Text) => void): Promise<number> => {
    const before = Y.encodeStateVector(doc);
    change(doc.getText("t"));
    const init = { method: "POST", headers: { ...AS_BOB, "content-type": "application/octet-stream" } };
    const body = Buffer.from(Y.encodeStateAsUpdate(doc, before));
    return (await fetch(`${url}/v1/groups/note%2F/document`, { ...init, body })).status;
  };
  expect(await edit((body) => body.insert(0, text("b")))).toBe(200);
  budget.bytesMax = 1000;
  node.recheckAccess();
  await expect.poll(() => post("bob", "own", "set", ["k", 1]), SOON).toBe(422);
  expect(await edit((body) => body.delete(0, 4000))).toBe(200);
  expect(await post("bob", "own", "set", ["k", 1])).toBe(200);
});

test("expired keys leave the usage", async () => {
  const { post, usage } = await start({}, { policies: { m: { expireAfterMs: 50 } } });
  await post("bob", "own", "set", ["k", text("a")]);
  await expect.poll(usage).toMatchObject({ bytes: 200, largest: [{ keys: [] }] });
});

test("a small budget does not limit the number of keyed writes, but large results", async () => {
  const { post } = await start({ bytesMax: 5000 });
  for (let n = 0; n < 40; n++)
    expect(await post("bob", "1", "set", ["k", text("a")], { "idempotency-key": `${n}` })).toBe(200);
  expect(await post("bob", "1", "get", ["k"], { "idempotency-key": "read" })).toBe(429);
});

test("the known usage applies if a fleet cannot read it again", async () => {
  const journal = memoryFleet().journal();
  const { post } = await start({ bytesMax: 6000 }, { fleet: journal });
  await post("bob", "1", "set", ["k", text("a")]);
  vi.spyOn(journal, "readKept").mockRejectedValue(new Error("unreachable"));
  expect(await post("bob", "2", "set", ["k", text("b")])).toBe(422);
});

test("a write that waits for a slow commit still counts after the usage is saved", { tags: "deep" }, async () => {
  const journal = memoryFleet().journal();
  const { post, usage } = await start({ bytesMax: 10_000 }, { fleet: journal });
  await post("bob", "1", "set", ["k", 1]);
  const append = journal.append.bind(journal);
  let resume = (): void => {};
  const resumed = new Promise<void>((resolve) => (resume = resolve));
  const stalled = vi.spyOn(journal, "append").mockImplementation((each) => resumed.then(() => append(each)));
  const writes = [post("bob", "1", "set", ["a", text("a")])];
  await expect.poll(() => stalled.mock.calls.length, SOON).toBeGreaterThan(0);
  writes.push(post("bob", "1", "set", ["b", text("b")]));
  await expect.poll(usage, SOON).toSatisfy(({ bytes }) => bytes > 8000);
  const keep = vi.spyOn(journal, "keep");
  await expect.poll(() => keep.mock.calls.length, SOON).toBeGreaterThan(0);
  resume();
  expect(await Promise.all(writes)).toEqual([200, 200]);
  expect(await post("bob", "2", "set", ["k", text("c")])).toBe(422);
});

test("an editor is not read while its account has had its time, and loses nothing", async () => {
  const network = createMemoryNetwork();
  const types = [...builtinTypes, yjsDoc()];
  const access = { identify: (id: string) => ({ id, rules: { write: [[]] } }) };
  const { node, url } = await serve({ types }, { types, access, clients: network.transport("server") });
  const mustWait = vi.spyOn(new NodeInternals(node).userWrites.accounts as Accounts, "mustWait");
  const editor = new WebSocket(`${url.replace("http", "ws")}/v1/yjs/note%2F`, {
    headers: { authorization: "Bearer bob" },
  });
  onTestFinished(() => editor.terminate());
  await once(editor, "message");
  mustWait.mockClear().mockReturnValue(true);
  const doc = new Y.Doc();
  doc.on("update", (update: Uint8Array) => editor.send(Buffer.concat([Buffer.of(0, 2, update.length), update])));
  for (const letter of "abc") doc.getText("t").insert(0, letter);
  await expect.poll(() => mustWait.mock.calls.length, SOON).toBeGreaterThan(1);
  const note = await node.open(["note"], yjsDoc({ t: "text" }));
  expect(note.value().t).toBe("");
  editor.close();
  mustWait.mockRestore();
  await expect.poll(() => note.value().t, SOON).toBe("cba");
});

test("an editor whose write finds no memory is closed with a code after which it connects again", async () => {
  const types = [...builtinTypes, yjsDoc()];
  const access = { identify: (id: string) => ({ id, rules: { write: [[]] } }) };
  const { node, url } = await serve({ types }, { types, access, clients: createMemoryNetwork().transport("server") });
  vi.spyOn((new NodeInternals(node).userWrites.accounts as Accounts).memory, "fits").mockReturnValue(false);
  const editor = new WebSocket(`${url.replace("http", "ws")}/v1/yjs/note%2F`, {
    headers: { authorization: "Bearer bob" },
  });
  await once(editor, "message");
  const doc = new Y.Doc();
  doc.on("update", (update: Uint8Array) => editor.send(Buffer.concat([Buffer.of(0, 2, update.length), update])));
  doc.getText("t").insert(0, "a");
  expect((await once(editor, "close")).join()).toBe("1008,MEMORY_SHORT");
});

test("an account with many groups, deleted ones included, creates no more while the heap is short", async () => {
  const { node, post, link, notices } = await start({});
  await post("bob", "1", "set", ["k", 1]);
  const accounts = new NodeInternals(node).userWrites.accounts as Accounts;
  const account = accounts.ledger.of("bob");
  expect(account.created).toBe(1);
  account.created = accounts.heapBytesMax / 2 ** 15;
  const isShort = vi.spyOn(accounts.memory, "isShort").mockReturnValue(true);
  const write = (user: string, group: string) => post(user, group, "set", ["k", 2]);
  expect([await write("bob", "2"), await write("bob", "1"), await write("ann", "3")]).toEqual([429, 200, 200]);
  const map = await (await link()).open(["m", "4"], lwwMap());
  const saved = map.mutate((each) => each.set("k", 1), { ...STORED, timeoutMs: 60_000 });
  await expect.poll(() => notices.join(), SOON).toContain("m/4 stay on this device for now: this account has created");
  isShort.mockRestore();
  await saved;
});

test("an account that may create no more groups learns why a transaction waits, and can delete data", async () => {
  const { node, post, link, call, notices } = await start({});
  for (const group of "12") await post("bob", group, "set", ["k", 1]);
  const bob = await link();
  const [first, second] = [await bob.open(["m", "1"], lwwMap()), await bob.open(["m", "2"], lwwMap())];
  await Promise.all([first.synced(), second.synced()]);
  const accounts = new NodeInternals(node).userWrites.accounts as Accounts;
  const hasManyRecords = vi.spyOn(accounts.memory, "hasManyRecords").mockReturnValue(true);
  const table = (name: string) => openTable(bob, defineTable({ name, key: "id", schema: unchecked<{ id: number }>() }));
  const tables = [await table("a"), await table("b")];
  const saved = transact(() => tables.forEach((each) => void each.put({ id: 1 })), { ...STORED, timeoutMs: 60_000 });
  await expect.poll(() => notices.join(), SOON).toContain("stay on this device for now: this account has created");
  await first.mutate((map) => map.delete("k"), STORED);
  await bob.delete(["m", "2"]);
  await (await bob.open(["m", "2"], lwwMap(), { recreate: true })).mutate((map) => map.set("new", 1), STORED);
  expect((await call("GET", "/v1/groups/m%2F2/value")).body).toMatchObject({ value: { new: 1 } });
  hasManyRecords.mockRestore();
  await saved;
});

test("a budget that is no number is reported", async () => {
  const { post, notices } = await start({ bytesMax: "1 GB" as never });
  expect(await post("bob", "1", "set", ["k", 1])).toBe(503);
  expect(notices.join()).toContain("budget.bytesMax must be a number");
});
