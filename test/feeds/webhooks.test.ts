import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { type ServerResponse, createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { memoryFleet } from "@coppice/storage/fleet";
import { gCounter, lwwMap, lwwRegister, orMap } from "coppice";
import { defineTable, openTable, unchecked } from "coppice/collections";
import { changeFeed, removeFeed } from "coppice/feeds";
import { createKey, sealed } from "coppice/sealed";
import { Webhook } from "standardwebhooks";
import { expect, onTestFinished, test } from "vitest";
import { Daemon, coppice, temporaryDirectory } from "../daemon/daemon.test-support.ts";
import { TOKEN, call, users } from "../daemon/fleet.test-support.ts";
import { hasPostgres, postgresUrl } from "../support/postgres-server.ts";
import { Sink, WAIT, card, cards, database, expectStatus, start } from "./sink.test-support.ts";

const [secret = "", former = ""] = [1, 2].map((byte) => `whsec_${Buffer.alloc(32, byte).toString("base64")}`);

interface Change {
  readonly replaces: boolean;
  readonly version: string;
  readonly position: number;
  readonly entries: readonly unknown[];
}

class Receiver {
  readonly changes: Change[] = [];
  readonly requests: { path: unknown; id: unknown; bytes: number; position: number | undefined }[] = [];
  readonly prunes: unknown[] = [];
  highest = 0;
  answer = (): string => JSON.stringify({ position: this.highest });
  refuse: ((response: ServerResponse) => void) | undefined;
  isRefused = (): boolean => false;

  async listen(): Promise<string> {
    const server = createServer((request, response) => {
      const take = (body: string): void => {
        const { type, data } = new Webhook(secret).verify(body, request.headers as Record<string, string>) as {
          type: string;
          data: { changes: Change[]; position?: number };
        };
        this.highest = Math.max(this.highest, data.position ?? 0);
        if (type === "coppice.reserve") return void response.end(this.answer());
        if (type === "coppice.prune") return void (this.prunes.push(data), response.end());
        this.requests.push({
          path: request.url,
          id: request.headers["webhook-id"],
          bytes: Buffer.byteLength(body),
          position: data.changes[0]?.position,
        });
        if (this.isRefused()) return void response.writeHead(504).end();
        if (this.refuse !== undefined) return this.refuse(response);
        this.changes.push(...data.changes);
        response.writeHead(204).end();
      };
      void text(request).then(take, () => {});
    }).listen(0, "127.0.0.1");
    onTestFinished(() => server.close().closeAllConnections());
    await once(server, "listening");
    return `http://127.0.0.1:${(server.address() as AddressInfo).port}/hook`;
  }
}

test(
  "a prefix sends the values of maps with different declarations, and of other types",
  { tags: "deep" },
  async () => {
    const receiver = new Receiver();
    const node = await start({
      feeds: [changeFeed({ name: "hook", prefix: [], url: await receiver.listen(), secret, allowStale: true })],
    });
    await (await node.open("a", orMap(gCounter))).mutate((map) => map.at("n").increment());
    await (await node.open("b", orMap(lwwRegister<string>()))).mutate((map) => map.at("t").set("x"));
    await (await node.open("c", gCounter)).mutate((counter) => counter.increment(2));
    const entries = (): Set<unknown> => new Set(receiver.changes.flatMap((change) => change.entries));
    await expect.poll(entries, WAIT).toEqual(new Set([{ key: "n", value: 1 }, { key: "t", value: "x" }, { value: 2 }]));
    const table = await openTable(
      node,
      defineTable({ name: "t", key: "id", schema: unchecked<{ id: string }>(), fields: { n: gCounter } }),
    );
    await table.put({ id: "r" });
    await expect.poll(() => receiver.changes, WAIT).toHaveLength(4);
    await table.change("r", ({ n }) => n.increment());
    await expect
      .poll(() => receiver.changes[4], WAIT)
      .toMatchObject({ replaces: false, entries: [{ key: "r", value: { id: "r", n: 1 } }] });
  },
);

test("a large group arrives in bounded, signed pieces", { tags: "deep" }, async () => {
  const receiver = new Receiver();
  const options = {
    url: await receiver.listen(),
    secret: [former, secret],
    bodyBytesMax: 16_384,
    reserve: true,
  } as const;
  const node = await start({ feeds: [changeFeed({ name: "hook", table: cards, ...options })] });
  const rows = Array.from({ length: 50 }, (_, id) => card("a", id, "é".repeat(id === 7 ? 9000 : 500)));
  const table = await openTable(node, cards);
  await Promise.all(rows.map((row) => table.put(row)));
  await expectStatus(node, { delivered: 1 });
  const { changes, requests } = receiver;
  const entries = rows.map((value) => ({
    key: ["a", value.id],
    ...(value.id === 7 ? { isOmitted: true } : { value }),
  }));
  expect(changes.flatMap((change) => change.entries)).toEqual(entries);
  expect(changes.map(({ replaces }) => replaces)).toEqual([true, false, false, false]);
  expect(changes.map(({ version }) => version !== "")).toEqual([false, false, false, true]);
  expect(Math.max(...requests.map(({ bytes }) => bytes))).toBeLessThanOrEqual(16_384);
  await removeFeed(node, "hook");
  await expect
    .poll(() => receiver.prunes, WAIT)
    .toEqual([{ feed: "hook", prefix: ["cards"], position: expect.any(Number), changes: [] }]);
});

test(
  "a piece that would remove later ones if it were applied late is not repeated at its position",
  { tags: "deep" },
  async () => {
    const receiver = new Receiver();
    const options = { url: await receiver.listen(), secret, bodyBytesMax: 16_384, reserve: true } as const;
    const node = await start({ feeds: [changeFeed({ name: "hook", table: cards, ...options })] });
    const refused = new Set([1, 3]);
    receiver.isRefused = () => refused.has(receiver.requests.length);
    const table = await openTable(node, cards);
    await Promise.all(Array.from({ length: 20 }, (_, id) => table.put(card("a", id, "x".repeat(1000)))));
    await expectStatus(node, { delivered: 1 });
    const first = receiver.requests[0]?.position ?? 0;
    expect(receiver.requests.map(({ position = 0 }) => position > first)).toEqual([false, true, true, true]);
    expect(receiver.changes.map(({ replaces }) => replaces)).toEqual([true, false]);
  },
);

test.each(["OK", '{"position":"7"}', `{"position":7000000${" ".repeat(2000)}}`])(
  "a receiver gets changes only once it answers a reservation, case %#",
  { tags: "deep" },
  async (wrong) => {
    const receiver = new Receiver();
    const { answer } = receiver;
    [receiver.answer, receiver.highest] = [() => wrong, 5e15];
    const feeds = [changeFeed({ name: "hook", table: cards, url: await receiver.listen(), secret, reserve: true })];
    const node = await start({ feeds });
    await (await openTable(node, cards)).put(card("a", 1));
    await expectStatus(node, { pending: 1, error: expect.stringContaining("must answer coppice.reserve") });
    receiver.answer = answer;
    await expect.poll(() => receiver.changes[0]?.position, WAIT).toBeGreaterThan(5e15);
  },
);

test(
  "redirects and silence are failures, and a prefix sends nothing of an encrypted group",
  { tags: "deep" },
  async () => {
    const receiver = new Receiver();
    const feed = changeFeed({
      name: "hook",
      prefix: [],
      url: await receiver.listen(),
      secret,
      timeoutMs: 1000,
      allowStale: true,
    });
    receiver.refuse = (response) => response.writeHead(307, { location: "/other" }).end();
    const node = await start({ feeds: [feed] });
    await (
      await node.open("diary", sealed(lwwMap<string>(), [createKey()]))
    ).mutate((map) => map.set("private", "text"));
    await expectStatus(node, {
      error: "group diary: the webhook answered with status 307; redirects are not followed",
    });
    expect(new Set(receiver.requests.map(({ id }) => id)).size).toBeLessThan(receiver.requests.length);
    receiver.refuse = () => {};
    await expectStatus(node, { error: "group diary: the webhook did not answer within 1000 ms (timeoutMs)" });
    receiver.refuse = undefined;
    await expectStatus(node);
    expect(receiver.changes[0]?.entries).toEqual([{ isOmitted: true }]);
    expect(new Set(receiver.requests.map(({ path }) => path))).toEqual(new Set(["/hook"]));
  },
);

test.each(["--data", ...(hasPostgres ? ["--fleet"] : [])])(
  "a daemon with %s reports failures, and delivers after a kill",
  { tags: "deep" },
  async (flag) => {
    const [receiver, work, { flags, sign }] = [new Receiver(), await temporaryDirectory(), await users()];
    const feed = { name: "hook", prefix: ["notes"], url: await receiver.listen(), secret, reserve: true };
    await writeFile(`${work}/feeds.mjs`, `export const feeds = [${JSON.stringify(feed)}], removed = ["old"];`);
    const place =
      flag === "--data" ? [`${work}/data`, "--listen", "/ip4/127.0.0.1/tcp/0"] : [postgresUrl((await database()).port)];
    const all = [flag, ...place, "--feeds", `${work}/feeds.mjs`, ...flags, "--access-delete", "notes/"];
    receiver.refuse = (response) => response.writeHead(500).end();
    const daemon = await Daemon.startWith({ COPPICE_TOKEN: TOKEN }, ...all);
    const ann = { authorization: `Bearer ${await sign("ann")}` };
    const write = { type: "lwwmap", operations: [{ op: "set", args: ["k", 1] }] };
    for (const id of "ab")
      expect(await call(daemon, `POST /v1/groups/notes%2F${id}/operations`, write, ann)).toMatchObject({ status: 200 });
    const metrics = async (): Promise<unknown> => (await call(daemon, "GET /v1/metrics")).body["text"];
    await expect.poll(metrics, WAIT).toContain('coppice_feed_failing_groups{feed="hook"} 2');
    const { out } = await coppice(["status", "--url", daemon.ready.url ?? ""], { COPPICE_TOKEN: TOKEN });
    expect(out).toMatch(/feed +hook: 2 pending, 2 failing, .* status 500/);
    expect((await call(daemon, "GET /v1/status", undefined, ann)).body).not.toHaveProperty("feeds");
    expect((await call(daemon, "DELETE /v1/groups/notes%2Fb", undefined, ann)).status).toBe(204);
    await daemon.stop("SIGKILL");
    receiver.refuse = undefined;
    await Daemon.startWith({ COPPICE_TOKEN: TOKEN }, ...all);
    for (const [id, isDeletion, entries] of [
      ["a", false, [{ key: "k", value: 1 }]],
      ["b", true, []],
    ] as const) {
      const change = { group: ["notes", id], isDeletion, entries, users: [{ id: "ann", keys: ["k"], isDeletion }] };
      await expect.poll(() => receiver.changes, WAIT).toContainEqual(expect.objectContaining(change));
    }
  },
);

test(
  "a sink with versions is also pruned, so that it ignores a late call of a server that has stopped",
  { tags: "deep" },
  async () => {
    const [fleet, receiver, prunes] = [memoryFleet(), new Receiver(), [] as number[]];
    const [url, versions] = [await receiver.listen(), (): never[] => []];
    const feeds = [
      changeFeed({ name: "hook", table: cards, url, secret, versions, reserve: true }),
      changeFeed({
        name: "own",
        table: cards,
        handle() {},
        reserve: new Sink().reserve,
        versions,
        prune: (position) => prunes.push(position),
      }),
    ];
    const first = await start({ fleet: fleet.journal(), feeds });
    await expectStatus(first);
    await (await openTable(first, cards)).put(card("a", 1));
    await expectStatus(first, { delivered: 1 });
    const restore = fleet.backUp();
    receiver.refuse = () => {};
    await (await openTable(first, cards)).put(card("lost", 1));
    await expect.poll(() => receiver.requests.length, WAIT).toBeGreaterThan(1);
    await first.close();
    const late = receiver.requests[1]?.position ?? Infinity;
    receiver.refuse = undefined;
    restore();
    await start({ fleet: fleet.journal(), feeds });
    await expect.poll(() => receiver.prunes, WAIT).toMatchObject([{ position: expect.toSatisfy((at) => at > late) }]);
    await expect.poll(() => prunes, WAIT).not.toEqual([]);
  },
);

test("a daemon does not start with a webhook that a restore would leave outdated", { tags: "deep" }, async () => {
  const work = await temporaryDirectory();
  const feed = { name: "hook", prefix: [], url: await new Receiver().listen(), secret };
  await writeFile(`${work}/feeds.mjs`, `export const feeds = [${JSON.stringify(feed)}];`);
  await expect(Daemon.start(`${work}/data`, "--feeds", `${work}/feeds.mjs`)).rejects.toThrow("give reserve: true");
});
