/** With default limits and a heap of 256 MiB, the server refuses one user's excess and goes on serving another. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Writer } from "@coppice/crdt";
import { createClient, createNode, lwwMap, memoryStorage } from "coppice";
import { transact } from "coppice/collections";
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
  return { url, call, post, link, messages };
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
  const maps = await Promise.all(times(groups, (index) => bob.open(["notes", "bob", index], lwwMap())));
  const objects = times(length, () => ({}));
  await transact(() => {
    for (const notes of maps) void notes.mutate((map) => void times(keys, (key) => map.set(String(key), objects)));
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

test("an editor that cuts a text into millions of pieces", async () => {
  const { post, url } = await start();
  const editor = new WebSocket(`${url.replace("http", "ws")}/v1/yjs/notes%2Fbob%2Fdoc`, {
    headers: { authorization: "Bearer bob" },
  });
  await once(editor, "open");
  const doc = new Y.Doc();
  doc.getText("t").insert(0, "x".repeat(3e6));
  const cuts = [0, 1, doc.clientID, 1.5e6].concat(times(3e6, (index) => (index % 2 === 0 ? index : 1)));
  for (const update of [Y.encodeStateAsUpdate(doc), updateOf(cuts)])
    editor.send(Buffer.concat([updateOf([0, 2, update.length]), update]));
  expect(String((await once(editor, "close"))[1])).toBe("WRITE_REFUSED");
  expect(await post("ann", set("k", 1))).toBe(200);
});
