// The bounds on bodies and unread responses, with a share of the heap that is made small.
import { NodeInternals } from "@coppice/replication/internal";
import { once } from "node:events";
import { Agent, type IncomingMessage, request } from "node:http";
import { expect, onTestFinished, test, vi } from "vitest";
import { createHttpClient } from "../../../library/http-client/index.ts";
import { TOKEN, serve } from "../gateway.test-support.ts";
import type { GatewayOptions } from "../gateway.ts";

/** Larger than the buffers of a connection, and than the room for responses. */
const PAGES = 24;
const PAGE = "x".repeat(900_000);
const set = (key: string, value: unknown) => ({ type: "lwwmap", operations: [{ op: "set", args: [key, value] }] });

async function start(options: Partial<GatewayOptions> = {}) {
  const served = await serve(options);
  const { userWrites } = new NodeInternals(served.node);
  const room = userWrites.room as NonNullable<typeof userWrites.room>;
  const share = vi.spyOn(room, "shareBytes", "get").mockReturnValue(32 << 20);
  onTestFinished(() => share.mockRestore());
  const begin = (path: string, headers: object = {}, method = "GET") => {
    const all = { authorization: `Bearer ${TOKEN}`, "content-type": "application/json", ...headers };
    const sent = request(`${served.gateway.url}/v1/${path}`, { method, headers: all, agent: false });
    onTestFinished(() => void sent.destroy());
    const head = once(sent, "response").then(([response]) => (response as IncomingMessage).on("error", () => {}));
    head.catch(() => {});
    return { sent, head };
  };
  const write = (body: object, headers = {}) => served.call("POST", "/v1/groups/m/operations", { body, headers });
  const fill = async () => {
    for (let page = 0; page < PAGES; page++) await write(set(`page ${page}`, PAGE));
  };
  const unread = () => {
    const { sent, head } = begin("groups/m/value");
    sent.end();
    return head;
  };
  return { ...served, heap: room.heap, begin, write, fill, unread };
}

test("unread responses to tokens keep out large reads, and no small read or write", async () => {
  const { call, write, fill, unread } = await start();
  await fill();
  const first = await unread();
  expect([first.statusCode, (await unread()).statusCode]).toEqual([200, 429]);
  const refused = await call("GET", "/v1/groups/m/value?key=page%200");
  expect([refused.status, refused.headers["retry-after"]]).toEqual([429, "1"]);
  expect((await write(set("small", "y".repeat(5000)))).status).toBe(200);
  expect((await call("GET", "/v1/groups/m/value?key=small")).status).toBe(200);
  const requests = [{ read: { key: ["page 0"] } }, { read: { key: ["small"] } }].map((each) => ({
    group: "m",
    ...each,
  }));
  const { body } = await call("POST", "/v1/batch", { body: { requests } });
  expect((body as { status: number }[]).map(({ status }) => status).toSorted((a, b) => a - b)).toEqual([200, 429]);
  await once(first.resume(), "end");
  await expect.poll(async () => (await call("GET", "/v1/groups/m/value?key=page%200")).status).toBe(200);
});

test("a write that asks for the value is refused before it is applied, and its retry waits instead", async () => {
  const { node, write, fill, unread } = await start();
  await fill();
  const [asking, key] = [{ ...set("a", 1), value: true }, { "idempotency-key": "first" }];
  await write(set("a", 1), key);
  const first = await unread();
  const refused = await write({ ...set("b", 1), value: true });
  expect([refused.status, "applied" in (refused.body as object), node.group("m")?.events]).toEqual([
    429,
    false,
    PAGES + 1,
  ]);
  const order: string[] = [];
  const retry = write(asking, key).finally(() => order.push("retry"));
  await write(set("c", 1));
  order.push("room");
  first.resume();
  expect([(await retry).status, order]).toEqual([200, ["room", "retry"]]);
});

test("a reader that takes nothing is disconnected, which frees its room", async () => {
  const { call, fill, unread } = await start({ limits: { stalledMs: 200 } });
  await fill();
  await unread();
  await expect.poll(async () => (await call("GET", "/v1/groups/m/value?key=page%200")).status).toBe(200);
});

test.for([true, false])(
  "a large body waits for an earlier one, and a medium one does not (chunks: %s)",
  async (inChunks) => {
    const { node, gateway, begin, write } = await start();
    const body = JSON.stringify(set("slow", PAGE));
    const length = inChunks ? {} : { "content-length": body.length };
    const slow = begin("groups/m/operations", { ...length, expect: "100-continue" }, "POST");
    await once(slow.sent, "continue");
    slow.sent.write(body.slice(0, 10));
    const waiting = write(set("large", PAGE));
    for (const key of ["a", "b", "c"]) await write(set(key, "y".repeat(5000)));
    const client = createHttpClient({ urls: [gateway.url], token: TOKEN });
    await Promise.all(Array.from({ length: 40 }, (_, key) => client.write("m", set(`k${key}`, "y".repeat(5000)))));
    expect(node.group("m")?.events).toBe(43);
    slow.sent.end(body.slice(10));
    expect([(await slow.head).statusCode, (await waiting).status]).toEqual([200, 200]);
  },
);

test.for([
  ["a write", "groups/m/operations", { ...set("k", PAGE), value: true }, 200],
  ["a refused write", "groups/m/operations", { operations: [{ op: "none", args: [PAGE] }] }, 422],
  ["a batch", "batch", { requests: [{ group: "m", write: { ...set("k", PAGE), value: true } }] }, 200],
  ["a read", "groups/m/value", undefined, 200],
] as const)("an idle connection keeps nothing of %s", async ([, path, body, status]) => {
  const { gateway, heap, write } = await start();
  const headers = { authorization: `Bearer ${TOKEN}`, "content-type": "application/json" };
  const leaveIdle = async (connections: number) => {
    for (let index = 0; index < connections; index++) {
      const agent = new Agent({ keepAlive: true });
      onTestFinished(() => agent.destroy());
      const sent = request(`${gateway.url}/v1/${path}`, { method: body ? "POST" : "GET", headers, agent });
      const [response] = (await once(sent.end(JSON.stringify(body)), "response")) as [IncomingMessage];
      await once(response.resume(), "end");
      expect(response.statusCode).toBe(status);
    }
    heap.collect();
    return heap.liveBytes;
  };
  await write(set("k", PAGE));
  const before = await leaveIdle(1);
  expect((await leaveIdle(40)) - before).toBeLessThan(10 * PAGE.length);
});
