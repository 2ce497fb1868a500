// Short requests that ask for more than the heap of a daemon can hold.
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import { expect, test } from "vitest";
import { Daemon, temporaryDirectory } from "./daemon.test-support.ts";

const TOKEN = "a1".repeat(32);
const TEXT = "x".repeat(900_000);
const REFUSED = { status: 422, code: "LIMIT_EXCEEDED", applied: undefined };

const times = <Item>(length: number, item: (index: number) => Item): Item[] =>
  Array.from({ length }, (_, index) => item(index));
const gets = (count: number): object[] => times(count, () => ({ op: "get", args: ["k"] }));

async function start(value: unknown, ...args: string[]) {
  const env = { COPPICE_DATA: await temporaryDirectory(), COPPICE_TOKEN: TOKEN };
  const { ready } = await Daemon.startWith({ ...env, NODE_OPTIONS: "--max-old-space-size=128" }, ...args);
  const post = (path: string, body: object, key?: string): Promise<Response> =>
    fetch(`${ready.url}/v1/${path}`, {
      method: "POST",
      headers: {
        authorization: `Bearer ${TOKEN}`,
        "content-type": "application/json",
        ...(key && { "idempotency-key": key }),
      },
      body: JSON.stringify(body),
    });
  const call = async (path: string, body: object, key?: string) => {
    const response = await post(path, body, key);
    const { code, applied, detail, results } = (await response.json()) as Record<string, unknown>;
    return { status: response.status, code, applied, detail, first: (results as unknown[] | undefined)?.[0] };
  };
  const write = (operations: object[], key?: string) =>
    call("groups/g/operations", { type: "lwwmap", operations }, key);
  const batch = async (requests: object[]): Promise<Set<number>> => {
    const { body } = await post("batch", { requests });
    const statuses = new Set<number>();
    for await (const line of createInterface(Readable.from(body ?? []))) statuses.add(JSON.parse(line).status);
    return statuses;
  };
  expect(await write([{ op: "set", args: ["k", value] }])).toMatchObject({ status: 200 });
  return { call, write, batch };
}

test("too large results are refused with cause and remedy; nothing is applied, and the key stays unused", async () => {
  const { write } = await start(TEXT);
  const [set, has] = [
    { op: "set", args: ["n", 1] },
    { op: "has", args: ["n"] },
  ];
  const detail = expect.stringMatching(/more than 33554432 bytes.*ask for less.*--max-old-space-size/);
  expect(await write([set, ...gets(1000)])).toMatchObject({ ...REFUSED, detail });
  expect(await write([set, ...gets(30)], "one")).toMatchObject(REFUSED);
  expect(await write([has, ...gets(30)])).toMatchObject({ status: 200, first: false });
  const accepted = () => write([has, set, ...gets(20)], "one");
  for (const send of [accepted, accepted]) expect(await send()).toMatchObject({ status: 200, first: false });
  // The heap cannot hold the kept results eight times.
  for (const { status, code, applied } of await Promise.all(times(8, accepted)))
    expect(status === 200 || (code === "MEMORY_SHORT" && applied === true)).toBe(true);
});

test.for([
  ["wide text", `€${TEXT}`, 30],
  ["escaped text", "\u0001".repeat(150_000), 100],
  ["bytes", { $bytes: "A".repeat(800_000) }, 1000],
  ["long numbers", times(40_000, (index) => 1 / (index + 3)), 100],
  ["empty objects", times(200_000, () => ({})), 10],
] as const)("results count as the memory that they take: %s", async ([, value, count]) => {
  const { write } = await start(value);
  expect(await write(gets(count))).toMatchObject(REFUSED);
  expect(await write(gets(1))).toMatchObject({ status: 200 });
});

test("results that each fit are sent or put off, however many are asked for at once", async () => {
  const { write, batch } = await start(`€${TEXT}`);
  const answers = await Promise.all(times(10, () => write(gets(16))));
  for (const { status, code, applied } of answers)
    expect(status === 200 || code === "MEMORY_SHORT" || (code === "RATE_LIMITED" && applied !== true)).toBe(true);
  expect(await batch(times(10, () => ({ group: "g", write: { operations: gets(1000) } })))).toEqual(new Set([422]));
  const keyed = times(100, (index) => ({
    group: "g",
    write: { operations: gets(1) },
    headers: { "idempotency-key": `${index}` },
  }));
  for (const requests of [keyed, keyed]) expect(await batch(requests)).toEqual(new Set([200]));
});

test("the result of a view has the same limit", async () => {
  const module = join(await temporaryDirectory(), "views.mjs");
  const view = '(name) => ({ name, permission: name, kind: "batch", handler: (params) => params.map(() => text) })';
  await writeFile(module, `const text = "x".repeat(900_000); export const views = ["read", "write"].map(${view});`);
  const { call } = await start(1, "--views", module);
  const params = times(1000, () => 0);
  expect(await call("views/read", { params })).toMatchObject(REFUSED);
  expect(await call("views/write", { params })).toMatchObject({ ...REFUSED, applied: true });
  expect(await call("views/read", { params: [0] })).toMatchObject({ status: 200 });
});
