import { lwwMap, lwwRegister, pnCounter, rowMap } from "@coppice/crdt";
import {
  type Check,
  type Node,
  type NodeOptions,
  type Notice,
  type UserWrite,
  createMemoryNetwork,
  createNode,
  precheck,
  saveState,
} from "@coppice/replication";
import { memoryStorage } from "@coppice/storage";
import { expect, onTestFinished, test } from "vitest";
import { z } from "zod";
import { checkRows } from "./check-rows.ts";
import { defineTable, unchecked } from "./definition.ts";
import { setAsideWrites } from "./set-aside-writes.ts";
import { openTable } from "./table.ts";
import { transact } from "./transaction.ts";

const schema = z.object({ id: z.string(), author: z.string(), title: z.string(), price: z.coerce.number() });
const cards = defineTable({ name: "cards", key: "id", schema, fields: { votes: pnCounter } });
const PRICE = "only the author sets the price";
const rule = checkRows(cards, ({ user, before, after }) => {
  if (before === undefined) return after?.author === user.id ? undefined : "sign your own cards";
  if (after === undefined) return before.author === user.id ? undefined : "only the author deletes";
  if (after.votes - before.votes > 1) return "one vote at a time";
  return after.price !== before.price && before.author !== user.id ? PRICE : undefined;
});
const card = (id: string, author: string) => ({ id, author, title: "", price: 10 });
const STORED = { ack: { replicas: 1 } } as const;

/** A server with Ann's card `a`, and a function that starts a linked client. */
async function start(checks: readonly Check[] = [rule]) {
  const network = createMemoryNetwork();
  const [notices, writes]: [Notice[], UserWrite[]] = [[], []];
  const node = async (options: NodeOptions): Promise<Node> => {
    const created = await createNode({
      types: [cards.type, lwwMap()],
      storage: memoryStorage(),
      heartbeatMs: 20,
      onNotice: () => {},
      ...options,
    });
    onTestFinished(() => created.close());
    return created;
  };
  const server = await node({
    clients: network.transport("server"),
    access: { identify: (id) => ({ id, rules: { delete: [[]] } }), checks, onWrite: (write) => writes.push(write) },
  });
  const table = await openTable(server, cards);
  await table.put(card("a", "ann"));
  const client = async (name: string) => {
    const own = await node({
      transport: network.transport(name),
      credential: name,
      onNotice: (notice) => void notices.push(notice),
    });
    const link = () => own.connect("memory:/server");
    await link();
    const rows = await openTable(own, cards);
    await expect.poll(() => rows.has("a"), { interval: 2 }).toBe(true);
    const saved = () =>
      expect
        .poll(() => saveState(own).getSnapshot(), { interval: 2 })
        .toMatchObject({ isOnline: true, hasUnsent: false });
    return { node: own, rows, link, saved, unlink: () => own.disconnect(server.id) };
  };
  const reasons = () => notices.flatMap(({ code, reason }) => (code === "WRITE_REFUSED" ? [reason] : []));
  return { server, table, client, reasons, writes, notices };
}

test("a refused write is rolled back with its reason, and the writes around it survive", async () => {
  const { table, client, reasons, writes } = await start();
  const bob = await client("bob");
  bob.rows.put(card("b", "bob"));
  const refused = transact(() => {
    bob.rows.put(card("c", "bob"));
    bob.rows.update("a", { price: 0 });
  }, STORED);
  const later = transact(() => bob.rows.update("a", { title: "same row" }), STORED);
  bob.rows.change("a", ({ votes }) => votes.increment(1));
  await expect(refused).rejects.toMatchObject({ code: "WRITE_REFUSED", message: PRICE });
  await later;
  await bob.saved();
  const expected = [
    { ...card("a", "ann"), title: "same row", votes: 1 },
    { ...card("b", "bob"), votes: 0 },
  ];
  expect([[...table.rows()], [...bob.rows.rows()]]).toEqual([expected, expected]);
  expect(reasons()).toEqual([PRICE]);
  expect(new Set(writes.flatMap(({ user, keys }) => keys.map((key) => `${user.id} ${key}`)))).toEqual(
    new Set(["bob a", "bob b"]),
  );
});

test("writes that build on a refused insertion are set aside with it", async () => {
  const { table, client } = await start();
  const bob = await client("bob");
  bob.rows.put(card("forged", "ann"));
  bob.rows.update("forged", { title: "t" });
  bob.rows.change("forged", ({ votes }) => votes.increment(1));
  bob.rows.put(card("b", "bob"));
  await bob.saved();
  expect([...bob.rows.rows()].map(({ id }) => id)).toEqual(["a", "b"]);
  expect([...table.rows()]).toEqual([...bob.rows.rows()]);
  expect(await bob.node.listSetAside()).toHaveLength(1);
});

test("a later write that corrects a refused insertion inserts the row", async () => {
  const { table, client, reasons } = await start([
    checkRows(cards, ({ after }) => (after?.title === "" ? "no title" : undefined)),
  ]);
  const bob = await client("bob");
  await bob.unlink();
  await bob.rows.put(card("typed", "bob"));
  await bob.rows.update("typed", { price: 1 });
  for (const title of ["h", "hi"]) await bob.rows.update("typed", { title });
  await bob.rows.change("typed", ({ votes }) => votes.increment(1));
  await bob.link();
  await bob.saved();
  const puts = ["", "good"].map((title) => transact(() => bob.rows.put({ ...card("put", "bob"), title }), STORED));
  expect(await Promise.allSettled(puts)).toMatchObject([
    { reason: { code: "WRITE_REFUSED" } },
    { status: "fulfilled" },
  ]);
  expect([table.get("typed"), table.get("put")]).toMatchObject([
    { title: "hi", price: 1, votes: 1 },
    { title: "good" },
  ]);
  expect([...bob.rows.rows()]).toEqual([...table.rows()]);
  expect(reasons()).toEqual(["no title", "no title"]);
});

test("a refused update does not return with a later one after the row is deleted", async () => {
  const { table, client } = await start([
    checkRows(cards, ({ after }) => (after?.title === "" ? "no title" : undefined)),
  ]);
  const bob = await client("bob");
  await bob.unlink();
  await table.delete("a");
  await bob.rows.update("a", { price: 0 });
  await bob.rows.update("a", { title: "t" });
  await bob.link();
  await bob.saved();
  expect([table.size, bob.rows.size]).toEqual([0, 0]);
});

test("many refusals of an offline client cost one rebase", async () => {
  const { table, client } = await start();
  const bob = await client("bob");
  await bob.unlink();
  for (let index = 0; index < 40; index++) {
    await bob.rows.update("a", { price: 11 + index });
    await bob.rows.put(card(`b${index}`, index % 2 === 0 ? "bob" : "ann"));
  }
  await bob.link();
  await bob.saved();
  expect([table.get("a")?.price, table.size, bob.rows.size]).toEqual([10, 21, 21]);
  expect(await bob.node.listSetAside()).toHaveLength(1);
});

test("a notice has the distinct reasons of its writes, up to a limit", async () => {
  const { client, notices } = await start([checkRows(cards, ({ after }) => after?.title)]);
  const bob = await client("bob");
  for (const [count, kinds] of [
    [6, 3],
    [30, 30],
  ] as const) {
    await bob.unlink();
    for (let index = 0; index < count; index++)
      await bob.rows.put({ ...card(`b${index}`, "bob"), title: `no ${index % kinds}` });
    await bob.link();
    await bob.saved();
  }
  const [few, many] = notices.filter(({ code }) => code === "WRITE_REFUSED");
  expect(few?.reasons).toEqual(["no 0", "no 1", "no 2"]);
  expect(few?.message).toContain("no 0; no 1; no 2");
  expect(many?.reasons).toHaveLength(20);
});

test("an offline edit of one field passes although the author has changed another", async () => {
  const { table, client, reasons } = await start();
  const bob = await client("bob");
  await bob.unlink();
  await table.update("a", { price: 20 });
  await bob.rows.update("a", { title: "offline" });
  await bob.link();
  await bob.saved();
  expect([table.get("a"), reasons()]).toMatchObject([{ title: "offline", price: 20 }, []]);
});

test.each([
  ["a field", PRICE],
  ["a deletion", "only the author deletes"],
])("%s that would lose the merge is judged too", async (kind, reason) => {
  const { table, client, reasons } = await start();
  const bob = await client("bob");
  await bob.unlink();
  await (kind === "a field" ? bob.rows.update("a", { price: 0 }) : bob.rows.delete("a"));
  const writtenAt = Date.now();
  await expect.poll(() => Date.now(), { interval: 1 }).toBeGreaterThan(writtenAt + 1);
  await table.update("a", { price: 20 });
  await bob.link();
  await bob.saved();
  expect([bob.rows.get("a")?.price, reasons()]).toEqual([20, [reason]]);
});

test("a client cannot get past the table's definition by writing to the group directly", async () => {
  const { server, client } = await start();
  const { node } = await client("ann");
  const raw = await node.open(["cards"], rowMap({ votes: pnCounter, price: lwwRegister<string>() }));
  const before = server.group(["cards"])?.digest;
  const attempts: [(rows: Parameters<Parameters<typeof raw.mutate>[0]>[0]) => unknown, RegExp][] = [
    [(rows) => rows.set("a", { ...card("a", "ann"), price: "free" }), /^row "a": .*\(at \.price\)/],
    [(rows) => rows.set("a", { ...card("a", "ann"), price: "5" }), /expected number, received string/],
    [(rows) => rows.set("x", card("y", "ann")), /another key/],
    [(rows) => rows.at("a").votes.increment(5), /one vote/],
    [(rows) => rows.at("absent").votes.increment(1), /does not exist/],
    [(rows) => rows.at("a").price.set("free"), /does not declare "price"/],
    [(rows) => rows.stamp(9, 9), /lock out/],
  ];
  for (const [write, reason] of attempts) await expect(raw.mutate(write, STORED)).rejects.toThrow(reason);
  const elsewhere = await node.open(["cards", "other"], cards.type);
  await expect(elsewhere.mutate((rows) => rows.set("z", card("z", "ann")), STORED)).rejects.toThrow("another group");
  const mistyped = await node.open(["cards", "map"], lwwMap());
  await expect(mistyped.mutate((map) => map.set("k", 1), STORED)).rejects.toThrow("as type rowmap");
  expect([...server.groups()].filter(({ events }) => events > 0).map(({ digest }) => digest)).toEqual([before]);
});

test("clearing or deleting the group counts as the deletion of each row", async () => {
  const { server, client, reasons, writes } = await start();
  const [bob, ann] = [await client("bob"), await client("ann")];
  const raw = await bob.node.open(["cards"], cards.type);
  await expect(raw.mutate((rows) => rows.clear(), STORED)).rejects.toThrow("only the author deletes");
  await bob.node.delete(["cards"]);
  await expect.poll(reasons, { interval: 2 }).toEqual(["only the author deletes", "only the author deletes"]);
  await expect.poll(() => bob.rows.has("a"), { interval: 2 }).toBe(true);
  await ann.node.delete(["cards"]);
  await expect.poll(() => writes, { interval: 2 }).toMatchObject([{ user: { id: "ann" }, isDeletion: true }]);
  expect(server.group(["cards"])?.phase).toBe("deleted");
});

test("precheck makes a write throw at once, and judges a transaction by its result", async () => {
  await using node = await createNode({});
  const rows = await openTable(node, cards);
  await rows.put(card("a", "ann"));
  const stop = precheck(node, { user: { id: "bob" }, checks: [rule] });
  expect(() => rows.update("a", { price: 0 })).toThrow(PRICE);
  expect(() => transact(() => [rows.put(card("b", "bob")), rows.delete("a")])).toThrow("only the author deletes");
  expect([...rows.rows()]).toEqual([{ ...card("a", "ann"), votes: 0 }]);
  await transact(() => void [rows.update("a", { price: 0 }), rows.update("a", { price: 10, title: "t" })]);
  stop();
  await rows.update("a", { price: 0 });
  expect(rows.get("a")).toMatchObject({ price: 0, title: "t" });
});

test("a refused write is listed with the keys of its rows", async () => {
  const lines = defineTable({
    name: "lines",
    key: ["order", "line"],
    schema: unchecked<{ order: string; line: number }>(),
  });
  const { client } = await start([checkRows(lines, () => "the order is closed")]);
  const { node } = await client("bob");
  const table = await openTable(node, lines);
  await expect(transact(() => table.put({ order: "o1", line: 7 }), STORED)).rejects.toThrow("closed");
  const states = await node.listSetAside();
  expect(states.flatMap((state) => setAsideWrites(lines, state))).toMatchObject([
    { keys: [["o1", 7]], reason: "the order is closed" },
  ]);
  expect(states.flatMap((state) => setAsideWrites(cards, state))).toEqual([]);
});
