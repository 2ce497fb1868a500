/** With default limits and a heap of 256 MiB, the server refuses one user's excess and goes on serving another. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as A from "@automerge/automerge";
import { cbor } from "@automerge/automerge-repo";
import { type CrdtType, type Transaction, Writer } from "@coppice/crdt";

import { createClient, createNode, lwwMap, memoryStorage } from "coppice";
import { automergeDoc } from "coppice/automerge";
import { defineTable, openTable, transact, unchecked } from "coppice/collections";
import { levelStorage } from "coppice/level";
import { webSocketTransport } from "coppice/websocket";
import { expect, onTestFinished, test } from "vitest";
import { WebSocket } from "ws";
import * as Y from "yjs";
import { caller } from "./serve.ts";

async function start(fill?: (folder: string) => Promise<void>) {
  const folder = mkdtempSync(join(tmpdir(), "coppice-heap-"));
  await fill?.(folder);
  const script = join(import.meta.dirname, "small-heap-server.mjs");
  const child = spawn(process.execPath, ["--max-old-space-size=256", script, folder], {
    stdio: ["ignore", "pipe", "ignore"],
  });
  const exited = once(child, "exit");
  onTestFinished(async () => {
    child.kill("SIGKILL");
    await exited;
    rmSync(folder, { recursive: true });
  });
  const url = String(await once(child.stdout, "data"));
  const call = caller(url);
  const post = async (token: string, operations: unknown[], type = "lwwmap"): Promise<number> =>
    (
      await call("POST", `/v1/groups/notes%2F${token}/operations`, {
        token,
        body: { type, operations, timeoutMs: 60_000 },
      })
    ).status;
  const messages: string[] = [];
  const link = async () => {
    const bob = await createClient({
      storage: memoryStorage(),
      transport: webSocketTransport([`${url.replace("http", "ws")}/v1/link`]),
      credential: "bob",
      onNotice: ({ message }) => messages.push(message),
    });
    onTestFinished(() => bob.close());
    return bob;
  };
  const editor = async (path: string, ...sent: Uint8Array[]) => {
    const socket = new WebSocket(`${url.replace("http", "ws")}/v1/${path}`, {
      headers: { authorization: "Bearer bob" },
    });
    const closed = once(socket, "close").then(([, reason]) => String(reason), String);
    await once(socket, "open");
    for (const message of sent) socket.send(message);
    return { socket, closed };
  };
  return { url, call, post, link, editor, messages };
}

const set = (key: unknown, value: unknown) => [{ op: "set", args: [String(key), value] }];
const times = <Item>(length: number, make: (index: number) => Item): Item[] =>
  Array.from({ length }, (_, index) => make(index));

test("large results", async () => {
  const { post } = await start();
  await post("bob", set("k", "x".repeat(500_000)));
  const read = (count: number) =>
    post(
      "bob",
      times(count, () => ({ op: "get", args: ["k"] })),
    );
  expect(await read(1000)).toBe(422);
  expect([200, 429]).toEqual(expect.arrayContaining(await Promise.all(times(20, () => read(30)))));
  expect(await post("ann", set("k", 1))).toBe(200);
});

test.each([
  [
    "counters",
    "struct",
    (at: number) =>
      times(5000, (index) => ({ path: [`${at}.${index}`, { key: "n", type: "gcounter" }], op: "increment" })),
  ],
  [
    "empty objects",
    "lwwmap",
    (at: number) =>
      set(
        at,
        times(300_000, () => ({})),
      ),
  ],
  ["long strings", "lwwmap", (at: number) => set(at, String(at).padEnd(1e6, "x"))],
])("a group that is filled with %s, and then read", async (_, type, operationsAt) => {
  const { post, call, url } = await start();
  let statuses: number[] = [];
  for (let at = 0; at < 400 && !statuses.includes(422); at += 8)
    statuses = await Promise.all(times(8, (index) => post("bob", operationsAt(at + index), type)));
  expect(statuses).toContain(422);
  for (const path of ["value", "watch"])
    await (
      await fetch(`${url}/v1/groups/notes%2Fbob/${path}`, { headers: { authorization: "Bearer bob" } })
    ).body?.cancel();
  expect(await post("ann", set("k", 1))).toBe(200);
  expect((await call("DELETE", "/v1/groups/notes%2Fbob", { token: "bob" })).status).toBe(204);
});

test.each([
  ["one write", 1, 7, 500_000],
  ["a transaction of many groups", 30, 1, 60_000],
])("%s of a client with millions of objects", async (_, groups, keys, length) => {
  const { post, link, messages } = await start();
  const bob = await link();
  const schema = unchecked<{ id: number; objects: object[] }>();
  const tables = await Promise.all(
    times(groups, (index) => openTable(bob, defineTable({ name: `table${index}`, key: "id", schema }))),
  );
  const objects = times(length, () => ({}));
  await transact(() => {
    for (const table of tables) times(keys, (id) => table.put({ id, objects }));
  });
  await expect.poll(() => messages.join()).toContain("memory");
  expect(await post("ann", set("k", 1))).toBe(200);
});

test("many groups that others have written, read at once", async () => {
  const { post, call, link } = await start(async (folder) => {
    await using node = await createNode({ storage: levelStorage(folder) });
    const objects = times(200_000, () => ({}));
    for (let index = 0; index < 24; index++)
      await (await node.open(["public", String(index)], lwwMap())).mutate((map) => map.set("k", objects));
  });
  const read = (index: number) => call("GET", `/v1/groups/public%2F${index}/value?key=none`, { token: "bob" });
  const statuses = (await Promise.all(times(24, read))).map(({ status }) => status);
  expect(statuses).toContain(200);
  expect([200, 429]).toEqual(expect.arrayContaining(statuses));
  const bob = await link();
  const maps = await Promise.all(times(24, (index) => bob.open(["public", String(index)], lwwMap())));
  await expect.poll(() => maps.filter(({ status }) => status.events > 0).length, { timeout: 120_000 }).toBe(24);
  expect(await post("ann", set("k", 1))).toBe(200);
});

/** A V1 update of Yjs, from its numbers. */
function updateOf(numbers: readonly number[]): Uint8Array {
  const writer = new Writer();
  for (const number of numbers) writer.uint(number);
  return writer.take();
}

const DOCUMENT = "yjs/notes%2Fbob%2Fdoc";
const JOIN = cbor.encode({ type: "join", senderId: "bob" });
const framed = (head: number[], bytes: Uint8Array) => Buffer.concat([updateOf([...head, bytes.length]), bytes]);
const syncOf = (index: number, changes: Uint8Array[] = []): Uint8Array =>
  cbor.encode({
    type: "sync",
    documentId: String(index).replaceAll("0", "z").padStart(20, "a"),
    data: A.encodeSyncMessage({ heads: changes.slice(0, 1).map(() => "0".repeat(64)), need: [], have: [], changes }),
  });

test("an editor that cuts a text into millions of pieces", async () => {
  const { post, editor } = await start();
  const doc = new Y.Doc();
  doc.getText("t").insert(0, "x".repeat(3e6));
  const cuts = [0, 1, doc.clientID, 1.5e6].concat(times(3e6, (index) => (index % 2 === 0 ? index : 1)));
  const updates = [Y.encodeStateAsUpdate(doc), updateOf(cuts)].map((update) => framed([0, 2], update));
  expect(await (await editor(DOCUMENT, ...updates)).closed).toBe("WRITE_REFUSED");
  expect(await post("ann", set("k", 1))).toBe(200);
});

test("messages of editors with millions of entries", async () => {
  const { post, editor } = await start();
  const entries = Buffer.concat([updateOf([3e6]), Buffer.alloc(9e6)]);
  const maps = Buffer.concat([Buffer.of(0x9a, 0, 0x40, 0, 0), Buffer.alloc(1 << 22, 0xa0)]);
  expect(await (await editor(DOCUMENT, framed([1], entries))).closed).toBe("INVALID_REQUEST");
  expect(await (await editor(DOCUMENT, framed([0, 0], entries))).closed).toBe("WRITE_REFUSED");
  expect(await (await editor("automerge-repo", maps)).closed).toBe("INVALID_REQUEST");
  expect(await post("ann", set("k", 1))).toBe(200);
});

test("updates of Yjs that wait for a missing one are dropped, and the editor can send them again", async () => {
  const { call, editor } = await start();
  const [doc, updates] = [new Y.Doc(), [] as Uint8Array[]];
  doc.on("update", (update: Uint8Array) => updates.push(framed([0, 2], update)));
  doc.getMap("m").set("k", "first");
  // The second does not fit beside the first.
  for (const name of ["a", "b"]) doc.getArray(name).push([times(200_000, () => [])]);
  const [first, ...later] = updates as [Uint8Array, ...Uint8Array[]];
  const { socket } = await editor(DOCUMENT, ...later, first);
  const names = async (): Promise<string[]> => {
    const { body } = await call("GET", "/v1/groups/notes%2Fbob%2Fdoc/value", { token: "bob" });
    const entries = Object.entries((body as { value: object }).value);
    return entries.flatMap(([name, content]) => (name === "m" || Array.isArray(content) ? [name] : []));
  };
  await expect.poll(names).toContain("m");
  expect(await names()).toEqual(["m"]);
  for (const update of later) socket.send(update);
  await expect.poll(async () => (await names()).toSorted()).toEqual(["a", "b", "m"]);
});

test("the presence of editors, links and requests shares one part of the heap", async () => {
  const { call, post, editor, link } = await start();
  await post("bob", set("k", 1));
  const tell = async () =>
    (await call("POST", "/v1/groups/notes%2Fbob/presence", { token: "bob", body: { user: "bob", state: 1 } })).status;
  // The smaller states fill what the large ones leave.
  for (const length of [60_000, 1000, 2]) {
    const states = times(100, (client) => framed([client, 1], Buffer.alloc(length, "1")));
    const awareness = framed([1], Buffer.concat([updateOf([100]), ...states]));
    const { socket } = await editor(`${DOCUMENT}${length}`, awareness, framed([0, 0], updateOf([0])));
    await new Promise((resolve) =>
      socket.on("message", (data: Buffer) => data[0] === 0 && data[1] === 1 && resolve(0)),
    );
  }
  expect(await tell()).toBe(429);
  const notes = await (await link()).open(["notes", "bob"], lwwMap());
  await notes.synced();
  notes.presence.set("x".repeat(2000));
  await notes.mutate((map) => map.set("k", 2), { ack: { replicas: 1 }, timeoutMs: 60_000 });
  expect((await call("GET", "/v1/groups/notes%2Fbob/presence", { token: "bob" })).body).toEqual({ present: [] });
});

test("a small change of Automerge with very many objects, on every route", async () => {
  const { post, url, editor, link, messages } = await start();
  const doc = A.change(A.init<{ k: object[] }>(), (draft) => void (draft.k = times(10_000, () => ({}))));
  const changes = times(10, () => A.getLastLocalChange(doc) as Uint8Array);
  const headers = { authorization: "Bearer bob", "content-type": "application/octet-stream" };
  const upload = (body: Buffer<ArrayBuffer>) =>
    fetch(`${url}/v1/groups/notes%2Fbob%2Fa/document?type=automerge`, { method: "POST", headers, body });
  expect((await upload(Buffer.concat(changes))).status).toBe(422);
  expect((await upload(Buffer.concat(changes.slice(9)))).status).toBe(200);
  expect(await (await editor("automerge-repo", JOIN, syncOf(1, changes))).closed).toBe("WRITE_REFUSED");
  const note = await (await link()).open(["notes", "bob", "b"], automergeDoc<{ k: object[] }>());
  await note.mutate((each) => void each.change((draft) => void (draft.k = times(90_000, () => ({})))));
  await expect.poll(() => messages.join()).toContain("memory");
  expect(await post("ann", set("k", 1))).toBe(200);
});

test("connections of automerge-repo that ask for thousands of documents", async () => {
  const { post, editor } = await start();
  const requests = times(1000, (index) => syncOf(index));
  const editors = await Promise.all(times(24, () => editor("automerge-repo", JOIN, ...requests)));
  expect(await Promise.race(editors.map(({ closed }) => closed))).toBe("RATE_LIMITED");
  expect(await post("ann", set("k", 1))).toBe(200);
});

test("a write of a custom type with millions of objects", async () => {
  const { post, link, messages } = await start();
  const mutator = (_: unknown, { delta }: Transaction) => delta;
  const custom = { ...lwwMap(), name: "custom", mutator } as unknown as CrdtType<unknown, unknown, Writer>;
  const notes = await (await link()).open(["notes", "bob", "c"], custom);
  await notes.mutate((delta) => delta.raw(Buffer.from(`[${"{},".repeat(7e6)}{}]`)));
  await expect.poll(() => messages.join()).toContain("memory");
  expect(await post("ann", set("k", 1))).toBe(200);
});
