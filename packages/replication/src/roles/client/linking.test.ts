// What a client and its server say on a new link, and which server it stays with.
import { type GroupId, createGroupStore, memoryStorage } from "@coppice/storage";
import { expect, test } from "vitest";
import { FormerSelections } from "../../clients/serving/former-selections.ts";
import { unpackFrame } from "../../core/wire/frames.ts";
import { decodeAnyMessage } from "../../core/wire/member-codec.ts";
import type { Message } from "../../core/wire/messages.ts";
import { decodeList, encodeList, listHash } from "../../clients/common/selection-list.ts";
import type { Node } from "../member/node.ts";
import { altered, gate, notes } from "../../node/nodes.test-support.ts";
import { Application } from "./clients.test-support.ts";

const SOON = { interval: 2 };
const DOOR = "memory:/server-clients";
const EVERYTHING = { id: "ann", rules: { write: [[]] } };
const idsOf = (count: number): GroupId[] => Array.from({ length: count }, (_, index) => ["notes", index]);

async function write(node: Node, id: GroupId, text: string): Promise<void> {
  using note = await node.open(id, notes);
  await note.mutate((map) => map.set("text", text));
}

/** A client whose clock stands still, so that it repeats nothing, and the messages of each frame that it sends. */
async function tapped(app: Application) {
  const transport = app.network.transport("ann");
  const send = transport.send.bind(transport);
  const tap = { frames: [] as Message[][], isLosing: false };
  transport.send = (link, frame) => {
    tap.frames.push(unpackFrame(frame).flatMap((bytes) => decodeAnyMessage(bytes) ?? []));
    return tap.isLosing || send(link, frame);
  };
  const start = Date.now();
  const client = await app.client("ann", { transport, now: () => start });
  const relink = async (meanwhile: () => unknown): Promise<void> => {
    await client.disconnect("server-clients");
    await meanwhile();
    Object.assign(tap, { frames: [], isLosing: false });
    await client.connect(DOOR);
  };
  return { client, tap, relink, kinds: () => tap.frames.map((frame) => frame.map(({ kind }) => kind).join()) };
}

test.each([
  [1, ["features,hello,credential,selections,vector"]],
  [50, ["features,hello,credential,selections", "vector"]],
])("after a break, a client with %i open groups sends only %j", async (count, frames) => {
  await using app = new Application();
  const server = await app.server();
  for (const id of idsOf(count)) app.grant("ann", id, "write");
  await Promise.all(idsOf(count).map((id) => write(server, id, "old")));
  const { client, tap, relink, kinds } = await tapped(app);
  const [note] = await Promise.all(idsOf(count).map((id) => client.open(id, notes)));
  app.grant("ann", ["notes", 0], "read");
  await relink(() => write(server, ["notes", 0], "new"));
  await expect.poll(() => note?.value(), SOON).toEqual({ text: "new" });
  expect([kinds(), note?.access]).toEqual([frames, "read"]);
  expect(client.peers()).toMatchObject([{ differingGroups: 0 }]);
  expect(tap.frames[0]?.[3]).toMatchObject({ list: expect.any(Number) });
});

test("a client that links between the publishing of a write and its commit gets that write", async () => {
  await using app = new Application();
  app.users.set("ann", EVERYTHING);
  const backing = createGroupStore(memoryStorage());
  let disk: ReturnType<typeof gate> | undefined = undefined;
  const storage = altered(backing, {
    durability: (id) => ({ ...backing.durability(id), durable: true }),
    commit: (commit, options) => Promise.resolve(disk?.opened).then(() => backing.commit(commit, options)),
  });
  const server = await app.server({ storage, publish: "at-once" });
  const [note, other] = [await server.open(["notes", 0], notes), await server.open("other", notes)];
  const { client, relink } = await tapped(app);
  await client.pin(["notes"]);
  await note.mutate((map) => map.set("text", "old"));
  await expect.poll(() => client.group(["notes", 0])?.events, SOON).toBe(1);
  disk = gate();
  await relink(async () => {
    await expect.poll(() => server.clients(), SOON).toEqual([]);
    // While this commit is under way, the next has not begun.
    other.mutate((map) => map.set("text", "x"), { ack: "log" });
    await expect.poll(() => other.status.journalBytes, SOON).toBeGreaterThan(0);
    note.mutate((map) => map.set("text", "new"));
  });
  await expect.poll(() => client.login, SOON).toBe("accepted");
  disk.open();
  await expect.poll(() => client.group(["notes", 0])?.events, SOON).toBe(2);
});

test("a client names its selections when the server remembers others", async () => {
  await using app = new Application();
  app.users.set("ann", EVERYTHING);
  const server = await app.server();
  const { client, tap, relink } = await tapped(app);
  await client.open(["notes", 0], notes);
  tap.isLosing = true;
  await client.pin(["tasks"]);
  await relink(() => write(server, ["tasks", 1], "new"));
  await expect.poll(() => client.group(["tasks", 1])?.events, SOON).toBe(1);
  const lists = tap.frames.flat().flatMap((message) => (message.kind === "selections" ? typeof message.list : []));
  expect(lists).toEqual(["number", "object"]);
});

test(
  "groups that are opened before the login is answered are selected and requested once",
  { tags: "deep" },
  async () => {
    await using app = new Application();
    const login = gate();
    const identify = (id: string) => login.opened.then(() => ({ id }));
    const server = await app.server({ access: { ...app.access, identify } });
    const ids = idsOf(400);
    for (const id of ids) app.grant("ann", id, "read");
    await Promise.all(ids.map((id) => write(server, id, "x")));
    const { client, tap } = await tapped(app);
    const opening = Promise.all(ids.map((id) => client.open(id, notes)));
    await expect.poll(() => tap.frames.flat().length, SOON).toBeGreaterThan(200);
    login.open();
    const opened = await opening;
    await expect.poll(() => opened.every((note) => note.value()["text"] === "x"), SOON).toBe(true);
    const count = (wanted: string): number => tap.frames.flat().filter(({ kind }) => kind === wanted).length;
    expect([count("select"), count("vector")]).toEqual([400, 400]);
  },
);

test.each(["open", "pin"])("a client goes on to the member that has the domain, at %s", async (how) => {
  await using app = new Application();
  app.users.set("ann", EVERYTHING);
  await app.server({ domains: ["tasks"] }, "a");
  await write(await app.server({ domains: ["notes"] }, "b"), ["notes", 0], "x");
  const client = await app.client("ann", {}, ["a", "b"]);
  if (how === "open") await (await client.open(["notes", 0], notes)).synced();
  else await client.pin(["notes"]);
  await expect.poll(() => client.group(["notes", 0])?.events, SOON).toBe(1);
});

test("where no member has the domain, a client tries each once", async () => {
  await using app = new Application();
  app.users.set("ann", EVERYTHING);
  for (const name of ["a", "b"]) await app.server({ domains: ["tasks"] }, name);
  const client = await app.client("ann", {}, ["a", "b"]);
  await expect((await client.open(["notes", 0], notes)).synced()).rejects.toMatchObject({ code: "NOT_REPLICATED" });
  expect(client.peers()).toMatchObject([{ id: "a-clients" }]);
});

test("a server remembers the selections of the latest clients only, each for its own", () => {
  const former = new FormerSelections();
  const long = "s".repeat(100_000);
  for (let client = 0; client < 200; client++) former.keep(`${client}`, [long]);
  expect(["0", "other", "199", "199"].map((client) => former.take(client, listHash(long)).length)).toEqual([
    0, 0, 1, 0,
  ]);
});

test("a list of selections is sorted, and bounded when it is unpacked", () => {
  const long = Array.from({ length: 300 }, (_, index) => `s${"x".repeat(500)}${1000 + index}!`);
  expect(decodeList(encodeList(long.slice(0, 9)))).toEqual(long.slice(0, 9));
  for (const list of [long, ["sb!", "sa!"], ["sa!", "sa!"]])
    expect(() => decodeList(encodeList(list))).toThrow("not sorted, or too many");
});
