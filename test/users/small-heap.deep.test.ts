/** With default limits and a heap of 256 MiB, the server refuses one user's excess and goes on serving another. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createClient, lwwMap, memoryStorage } from "coppice";
import { webSocketTransport } from "coppice/websocket";
import { expect, onTestFinished, test } from "vitest";
import { caller } from "./serve.ts";

async function start() {
  const folder = mkdtempSync(join(tmpdir(), "coppice-heap-"));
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
  return { url, call, post };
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

test("one write of a client with millions of objects", async () => {
  const { post, url } = await start();
  const messages: string[] = [];
  const transport = webSocketTransport([`${url.replace("http", "ws")}/v1/link`]);
  await using bob = await createClient({
    storage: memoryStorage(),
    transport,
    credential: "bob",
    onNotice: ({ message }) => messages.push(message),
  });
  const notes = await bob.open(["notes", "bob"], lwwMap());
  const objects = times(500_000, () => ({}));
  await notes.mutate((map) => void times(7, (key) => map.set(String(key), objects)));
  await expect.poll(() => messages.join()).toContain("memory");
  expect(await post("ann", set("k", 1))).toBe(200);
});
