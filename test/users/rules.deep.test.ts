/** One table of rules, through every route by which a user's write enters. */
import { checkRows, defineTable, openTable, transact } from "@coppice/collections";
import { type StoredRow, builtinTypes, pnCounter } from "@coppice/crdt";
import { type NodeOptions, createMemoryNetwork, createNode, saveState, watchKeys } from "@coppice/replication";
import { memoryFleet } from "@coppice/storage/fleet";
import { SimulatedDisk } from "@coppice/storage/testing";
import { describe, expect, onTestFinished, test } from "vitest";
import { z } from "zod";
import { serve } from "./serve.ts";

const schema = z.object({
  id: z.string(),
  author: z.string(),
  seat: z.string().toLowerCase().optional(),
  size: z.object({ width: z.coerce.number() }).optional(),
  cents: z
    .number()
    .transform((euros) => euros * 100)
    .optional(),
});
const cards = defineTable({
  name: "cards",
  key: "id",
  schema,
  fields: { likes: pnCounter },
  indexes: { seat: "seat" },
  unique: ["seat"],
});
/** The table of a modified client. */
const lax = defineTable({ name: "cards", key: "id", schema: z.looseObject({ id: z.string() }) });
const log = defineTable({ name: "log", key: "id", schema: z.object({ id: z.number() }) });
const rule = checkRows(cards, ({ user, before, after, rows }) => {
  if ([before, after].some((row) => row !== undefined && row.author !== user.id)) return "only the author";
  return rows().filter(({ author }) => author === user.id).length > 2 ? "at most two" : undefined;
});
const STORED = { ack: { replicas: 1 } } as const;

/** Rows to set, and ids to delete. */
type Write = readonly (({ id: string } & StoredRow) | string)[];
const bobs = (id: string, more = {}) => ({ id, author: "bob", ...more });
/** Bob's writes after Ann's card, each with the reason of its refusal. */
const RULES: readonly (readonly [Write, string])[] = [
  [[bobs("ann")], "only the author"],
  [["ann"], "only the author"],
  [["ann", bobs("ann")], "only the author"],
  [[bobs("1", { seat: "a" })], "unique index seat"],
  [[bobs("1", { seat: "b" }), bobs("2", { seat: "b" })], "unique index seat"],
  [[bobs("1", { size: { width: "7" } })], "at .size.width"],
  [[bobs("1"), bobs("2"), bobs("3")], "at most two"],
  [[bobs("1", { seat: "b", cents: 500 }), bobs("2", { seat: "c" })], "accepted"],
  [[bobs("1", { seat: "c", cents: 500 }), bobs("2", { seat: "b" })], "accepted"],
  [[bobs("3")], "at most two"],
  [["2", bobs("3", { seat: "b" })], "accepted"],
];

async function start(isFleet: boolean, own: NodeOptions = {}) {
  const [network, database] = [createMemoryNetwork(), memoryFleet()];
  const authors = new Set<string>();
  let count = 0;
  const server = async (name: string) => {
    const served = await serve(
      { types: builtinTypes },
      {
        types: builtinTypes,
        clients: network.transport(name),
        access: {
          identify: (credential) =>
            credential === "frame" ? { id: "ann", rules: { read: [[]] } } : { id: credential, rules: { delete: [[]] } },
          checks: [rule],
          onWrite: ({ user }) => authors.add(user.id),
        },
        onNotice: () => {},
        // It polls only when somebody waits.
        ...(isFleet && { fleet: database.journal(), fleetPollMs: 5000 }),
        ...own,
      },
    );
    const post = async (token: string | undefined, write: Write, headers = {}, group = "cards%2F"): Promise<string> => {
      const operations = write.map((each) =>
        typeof each === "string" ? { op: "delete", args: [each] } : { op: "set", args: [each.id, each] },
      );
      const request = { ...(token !== undefined && { token }), headers, body: { type: "rowmap", operations } };
      const { status, body } = await served.call("POST", `/v1/groups/${group}/operations`, request);
      return status === 200 ? "accepted" : JSON.stringify(body);
    };
    const link = async (credential: string | string[], isBundle = false) => {
      const node = await createNode({
        transport: network.transport(`c${count++}`),
        credential,
        heartbeatMs: 20,
        onNotice: () => {},
      });
      onTestFinished(() => node.close());
      await node.connect(`memory:/${name}`);
      const [table, entries] = [await openTable(node, lax), await openTable(node, log)];
      await table.synced();
      const send = (write: Write): PromiseLike<string> =>
        transact(() => {
          for (const each of write) void (typeof each === "string" ? table.delete(each) : table.put(each));
          if (isBundle) entries.put({ id: count++ });
        }, STORED).then(() => "accepted", String);
      return { node, table, send };
    };
    const stored = async () =>
      ((await served.call("GET", "/v1/groups/cards%2F/value")).body as { value: object }).value;
    return { ...served, post, link, stored };
  };
  const a = await server("a");
  return { a, b: isFleet ? await server("b") : a, authors };
}

type Server = Awaited<ReturnType<typeof start>>["a"];
const ROUTES: Record<string, (server: Server) => Promise<(write: Write) => PromiseLike<string>>> = {
  HTTP:
    async ({ post }) =>
    (write) =>
      post("bob", write),
  "HTTP with a key":
    async ({ post }) =>
    (write) =>
      post("bob", write, { "idempotency-key": JSON.stringify(write) }),
  "HTTP with a condition":
    async ({ post }) =>
    (write) =>
      post("bob", write, { "if-match": "*" }),
  "a link": async ({ link }) => (await link("bob")).send,
  "a transaction of two tables": async ({ link }) => (await link("bob", true)).send,
  "a link whose first credential only reads": async ({ link }) => (await link(["frame", "bob"])).send,
};

describe.each([
  ["one server", false],
  ["a fleet", true],
])("%s", (_, isFleet) => {
  test.each(Object.entries(ROUTES))("applies the rules to %s", async (_name, route) => {
    const { a, b, authors } = await start(isFleet);
    await a.post(undefined, [{ id: "ann", author: "ann", seat: "a" }]);
    const send = await route(b);
    for (const [write, verdict] of RULES)
      expect([write, await send(write)]).toEqual([write, expect.stringContaining(verdict)]);
    // The index also follows writes that are not checked.
    await a.post(undefined, [{ id: "ann", author: "ann", seat: "z" }]);
    expect(await send([bobs("3", { seat: "z" })])).toContain("unique index seat");
    expect(await a.stored()).toEqual({
      ann: { id: "ann", author: "ann", seat: "z" },
      1: bobs("1", { seat: "c", cents: 500 }),
      3: bobs("3", { seat: "b" }),
    });
    expect([...authors]).toEqual(["bob"]);
  });

  test("holds a limit against concurrent writes on all routes", async () => {
    const { a, b } = await start(isFleet);
    await a.post("ann", [{ id: "ann", author: "ann" }]);
    const routes = await Promise.all([a, b].flatMap((server) => Object.values(ROUTES).map((route) => route(server))));
    const verdicts = await Promise.all(routes.map((send, index) => send([bobs(String(index))])));
    expect(verdicts.filter((verdict) => !verdict.includes("at most two"))).toEqual(["accepted", "accepted"]);
    expect(Object.keys(await b.stored())).toHaveLength(3);
  });

  test("checks the deletion of a group against a row that has just been accepted", async () => {
    const { a, b } = await start(isFleet);
    const bob = await b.link("bob");
    await bob.send([bobs("1")]);
    await a.post("ann", [{ id: "ann", author: "ann" }]);
    await bob.node.delete(["cards"]);
    await expect.poll(() => bob.node.group(["cards"])?.events, { interval: 2 }).toBe(2);
    expect((await b.call("DELETE", "/v1/groups/cards%2F", { token: "bob" })).status).toBe(422);
    expect(Object.keys(await a.stored())).toHaveLength(2);
  });

  test("shows each accepted write in the table that a check reads", async () => {
    const checks = [checkRows(cards, (): string | undefined => (sold.size >= 2 ? "sold out" : undefined))];
    const { a } = await start(isFleet, { access: { identify: (id) => ({ id, rules: { write: [[]] } }), checks } });
    const sold = await openTable(a.node, cards);
    const bob = await a.link("bob");
    await Promise.all(["1", "2", "3", "4"].map((id) => bob.send([bobs(id)])));
    await expect.poll(() => saveState(bob.node).getSnapshot().status, { interval: 2 }).toBe("set aside");
    expect([sold.size, bob.table.size]).toEqual([2, 2]);
  });
});

test("a batch that is checked row by row is stored in order with what a subscriber writes", async () => {
  const disk = new SimulatedDisk();
  const checks = [checkRows(cards, ({ after }) => (after?.id === "3" ? "no" : undefined))];
  const access = { identify: (id: string) => ({ id, rules: { write: [[]] } }), checks };
  const { a } = await start(false, { access, storage: disk.backend() });
  const table = await openTable(a.node, cards);
  table.subscribe(() => void (table.has("5") && !table.has("own") && table.put({ id: "own", author: "server" })));
  const [bob, ann] = [await a.link("bob"), await a.link("ann")];
  await Promise.all(["1", "2", "3"].map((id) => bob.send([bobs(id)])));
  await Promise.all(["4", "5", "6"].map((id) => bob.send([bobs(id)])));
  await expect.poll(() => ann.table.size, { interval: 2 }).toBe(6);
  await a.node.sync();
  const { a: reopened } = await start(false, { storage: disk.clone().backend() });
  expect(Object.keys(await reopened.stored()).toSorted()).toEqual(["1", "2", "4", "5", "6", "own"]);
});

test("a check sees what a subscriber has written within a batch, and a returning client gets all of it", async () => {
  const { a } = await start(false, {
    access: {
      identify: (id) => ({ id, rules: { write: [[]] } }),
      checks: [checkRows(cards, ({ before }) => (before?.seat === "locked" ? "locked" : undefined))],
    },
  });
  const replica = await a.node.open(["cards"], cards.type);
  let isLocked = false;
  watchKeys(replica, (_, keys) => {
    if (isLocked || ![...keys].includes("2")) return;
    isLocked = true;
    void replica.mutate((rows) => rows.set("1", bobs("1", { seat: "locked" })));
  });
  const [bob, ann] = [await a.link("bob"), await a.link("ann")];
  await ann.send([{ id: "0", author: "ann" }]);
  await ann.node.disconnect(a.node.id);
  const verdicts = await Promise.all([bobs("1"), bobs("2"), bobs("1", { seat: "x" })].map((row) => bob.send([row])));
  expect(verdicts).toEqual(["accepted", "accepted", expect.stringContaining("locked")]);
  await Promise.all(["3", "4"].map((id) => bob.send([bobs(id)])));
  await ann.node.connect("memory:/a");
  await expect.poll(() => ann.table.size, { interval: 2 }).toBe(5);
  expect(ann.table.get("1")).toEqual(bobs("1", { seat: "locked" }));
});

test("HTTP stores the schema's output, without values for merged fields", async () => {
  const { a } = await start(false);
  await a.post("bob", [bobs("1", { seat: "A", likes: 1000 })]);
  expect(await a.stored()).toEqual({ 1: bobs("1", { seat: "a" }) });
  expect(await a.post("bob", [bobs("2", { seat: "A" })])).toContain("unique index seat");
});

test("a group outside the table's layout is refused, and refusals do not count as new groups", async () => {
  const { a } = await start(false, { limits: { clientNewGroupsPerMinuteMax: 1 } });
  for (const group of ["cards%2Fx", "cards%2Fy"])
    expect(await a.post("bob", [bobs("1"), "1"], {}, group)).toContain("another group");
  expect(await a.post("bob", [bobs("1")])).toBe("accepted");
});
