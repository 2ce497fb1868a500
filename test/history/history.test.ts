import { type Node, createNode, createClient, gCounter, lwwMap, pnCounter } from "coppice";
import { attachmentTypes, openAttachments } from "coppice/attachments";
import { defineTable, openTable, unchecked } from "coppice/collections";
import { createKeyRing, sealed } from "coppice/sealed";
import { randomBytes } from "node:crypto";
import { describe, expect, test, vi } from "vitest";
import { DAY_MS, Stage } from "./stage.ts";

const MAP = lwwMap<string>();
const FLAGS = ["shop", "flags"];

async function set(node: Node, id: string | string[], key: string, value: string | undefined) {
  using map = await node.open(id, MAP, { recreate: true });
  await map.mutate((keys) => (value === undefined ? keys.delete(key) : keys.set(key, value)));
}

async function valueOf(node: Node, id: string | string[]) {
  using map = await node.open(id, MAP);
  return map.value();
}

describe("one member", () => {
  test("undoes a clear after many snapshots and a restart, and keeps the later writes", async () => {
    const stage = new Stage();
    let node = await stage.member();
    for (const key of ["a", "b", "c"]) await set(node, FLAGS, key, "on");
    const before = stage.pass();
    {
      using map = await node.open(FLAGS, MAP);
      await map.mutate((keys) => keys.clear());
    }
    for (let minute = 0; minute < 5; minute++) {
      stage.pass(60_000);
      await set(node, FLAGS, "b", `later ${minute}`);
      await node.snapshot();
    }
    await node.close();
    node = await stage.member();
    const changes = await node.history.changes(FLAGS);
    expect(changes.map(({ keys }) => keys.toSorted().join())).toEqual(["b", "b", "b", "b", "b", "a,b,c", "a,b,c"]);
    expect(changes[5]).toMatchObject({ kind: "write", events: 1, keyCount: 3, node: "a" });
    expect(await node.history.read(FLAGS, { at: new Date(before) })).toEqual({ a: "on", b: "on", c: "on" });
    const { from = 0, to = 0 } = changes[5] ?? {};
    const [result] = await node.history.revert(FLAGS, { from, to });
    expect(result).toEqual({ id: FLAGS, outcome: "reverted", changed: ["a", "c"], kept: ["b"] });
    expect(await valueOf(node, FLAGS)).toEqual({ a: "on", b: "later 4", c: "on" });
    expect(await node.history.changes(FLAGS, { limit: 1 })).toMatchObject([{ kind: "revert" }]);
  });

  test("pages through the changes of many groups without a hole or a repeat", async () => {
    const stage = new Stage();
    const node = await stage.member();
    for (let step = 0; step < 60; step++) {
      await set(node, ["shop", `g${step % 7}`], `k${step}`, "x");
      if (step % 5 === 0) await node.snapshot();
      stage.pass();
    }
    const keys: string[] = [];
    for (let page = await node.history.changes([], { limit: 8 }); page.length > 0;) {
      keys.push(...page.flatMap((change) => change.keys));
      page = await node.history.changes([], { limit: 8, to: (page.at(-1)?.to ?? 0) - 1 });
    }
    expect(keys).toEqual(Array.from({ length: 60 }, (_, step) => `k${59 - step}`));
  });

  test("brings back a deleted group, also into one that was created again", async () => {
    const stage = new Stage();
    const node = await stage.member();
    await set(node, FLAGS, "a", "on");
    const before = stage.pass();
    await node.delete(FLAGS);
    const deleted = stage.pass();
    await expect(node.history.read(FLAGS, { at: deleted })).rejects.toMatchObject({ code: "GROUP_DELETED" });
    expect(await node.history.revert(["shop"], { from: before, dryRun: true })).toMatchObject([
      { outcome: "reverted" },
    ]);
    expect(node.group(FLAGS)?.phase).toBe("deleted");
    await set(node, FLAGS, "new", "on");
    await node.history.revert(["shop"], { from: before, to: deleted });
    expect(await valueOf(node, FLAGS)).toEqual({ a: "on", new: "on" });
  });

  test("a string id covers no other group, and a prefix empties newer ones", async () => {
    const stage = new Stage();
    const node = await stage.member();
    const before = stage.pass();
    for (const id of ["doc1", "doc10", FLAGS]) await set(node, id, "a", "on");
    await node.history.revert("doc1", { from: before });
    await node.history.revert(["shop"], { from: before });
    expect(await Promise.all(["doc1", "doc10", FLAGS].map((id) => valueOf(node, id)))).toEqual([{}, { a: "on" }, {}]);
    await expect(node.history.read("doc10", { at: before })).rejects.toMatchObject({ code: "UNKNOWN_GROUP" });
    await expect(node.history.revert(["shpo"], { from: before })).rejects.toMatchObject({ code: "UNKNOWN_GROUP" });
    await expect(node.history.erase("shop")).rejects.toThrow('pass the tuple ["shop"], which is shop/ as text');
  });

  test("one refused group stops all, until it is skipped or replaced", async () => {
    const stage = new Stage();
    const node = await stage.member();
    using total = await node.open(["shop", "total"], gCounter);
    await total.mutate((counter) => counter.increment(2));
    const from = stage.pass();
    await total.mutate((counter) => counter.increment(1000));
    await set(node, FLAGS, "a", "on");
    await expect(node.history.revert(["shop"], { from })).rejects.toThrow(/shop\/total: .*replace/);
    expect(await valueOf(node, FLAGS)).toEqual({ a: "on" });
    const outcomes = await node.history.revert(["shop"], { from, skipRefused: true });
    expect(outcomes.map(({ outcome }) => outcome)).toEqual(["reverted", "refused"]);
    const wrong = stage.pass();
    await node.history.revert(["shop"], { from, replace: true });
    expect(total.value()).toBe(2);
    expect(await node.history.read(["shop", "total"], { at: wrong })).toBe(1002);
    expect(await node.history.changes(["shop", "total"], { limit: 1 })).toMatchObject([{ kind: "restore", node: "a" }]);
  });

  test("two undos of one span at once count once, and an undone undo can be repeated", async () => {
    const stage = new Stage();
    const node = await stage.member();
    using count = await node.open("count", pnCounter);
    const from = stage.pass();
    await count.mutate((counter) => counter.increment(5));
    const to = stage.pass();
    await Promise.all([0, 1].map((more) => node.history.revert("count", { from, to: to + more })));
    expect(count.value()).toBe(0);
    await node.history.revert("count", { from: to, to: stage.pass() });
    expect(count.value()).toBe(5);
    await node.history.revert("count", { from, to });
    expect(count.value()).toBe(0);
  });

  test("reads an encrypted group with its keys, and replaces it", async () => {
    const [stage, keys] = [new Stage(), createKeyRing()];
    await keys.rotate();
    const [node, type] = [await stage.member(), sealed(MAP, keys)];
    using map = await node.open("diary", type);
    await map.mutate((entries) => entries.set("a", "dear"));
    const at = stage.pass();
    await map.mutate((entries) => entries.clear());
    expect(await node.history.read("diary", { at, type })).toEqual({ a: "dear" });
    await expect(node.history.revert("diary", { from: at })).rejects.toMatchObject({ code: "REVERT_REFUSED" });
    await node.history.revert("diary", { from: at, replace: true });
    expect(map.value()).toEqual({ a: "dear" });
  });

  test("refuses bad arguments with their remedy", async () => {
    const { history } = await new Stage().member();
    const now = Date.now();
    await expect(history.revert([], { from: now / 1000 })).rejects.toThrow("Unix milliseconds");
    await expect(history.revert([], { from: new Date("then") })).rejects.toThrow("Unix milliseconds");
    await expect(history.revert([], { from: now, to: now - 1 })).rejects.toThrow("must not be before");
    await expect(history.revert([], { from: now, to: now, replace: true })).rejects.toThrow("cannot be combined");
    await expect(history.revert([], { from: now, dryrun: true } as never)).rejects.toThrow("dryRun");
    await expect(history.erase(undefined as never)).rejects.toMatchObject({ code: "INVALID_GROUP_ID" });
    await expect(createNode({ historyMs: -1 })).rejects.toThrow("historyMs");
  });
});

describe("tables", () => {
  const schema = unchecked<{ id: string; list: string; done: boolean }>();
  test.each([
    ["one group", defineTable({ name: "tasks", key: "id", schema })],
    ["partitions", defineTable({ name: "tasks", key: "id", schema, partitions: 4 })],
  ])("a table in %s is read as of a time, and goes back", async (_, definition) => {
    const stage = new Stage();
    const node = await stage.member();
    using table = await openTable(node, definition);
    const rows = ["a", "b", "c", "d"].map((id) => ({ id, list: "x", done: false }));
    await table.putAll(rows);
    const at = stage.pass();
    await table.put({ id: "e", list: "x", done: true });
    await table.drop();
    using past = await openTable(node, definition, { at });
    expect([...past.rows()]).toEqual(rows);
    expect(() => past.delete("a")).toThrow("shows the past");
    await node.history.revert(["tasks"], { from: at });
    using again = await openTable(node, definition);
    expect([...again.rows()]).toEqual(rows);
  });
});

test("names users and members, and gives a client nothing", async () => {
  const stage = new Stage();
  const access = { identify: (id: string) => ({ id, rules: { delete: [["shop"]] } }) };
  const a = await stage.member("a", { clients: stage.network.transport("door"), access });
  const b = await stage.member("b");
  await b.connect("memory:/a");
  await using ann = await createClient({
    transport: stage.network.transport("ann"),
    user: "ann",
    credential: "ann",
    now: stage.now,
    storage: stage.disk("ann").backend(),
  });
  await ann.connect("memory:/door");
  using map = await ann.open(FLAGS, MAP);
  await map.mutate((keys) => keys.set("a", "on"), { ack: { replicas: 1 } });
  stage.pass();
  await set(a, FLAGS, "b", "on");
  await vi.waitFor(() => expect(map.value()).toHaveProperty("b"));
  stage.pass();
  await ann.delete(FLAGS);
  await vi.waitFor(() => expect(b.group(FLAGS)?.phase).toBe("deleted"));
  const changes = await b.history.changes(FLAGS);
  expect(changes.map(({ kind, user, node }) => [kind, user ?? node])).toEqual([
    ["deletion", "ann"],
    ["write", "a"],
    ["write", "ann"],
  ]);
  expect(ann).not.toHaveProperty("history");
  await expect(ann.delete(FLAGS, { erase: true } as never)).rejects.toMatchObject({ code: "INVALID_OPTIONS" });
  expect((await stage.history("ann")).keys).toEqual([]);
});

test("a deletion with erase spares the groups below, and names the member that is away", async () => {
  const stage = new Stage();
  const [a, b] = [await stage.member("a"), await stage.member("b")];
  await b.connect("memory:/a");
  for (const id of [["ann"], ["ann", "notes"]]) await set(a, id, "card", "1234");
  await a.deliver();
  const at = stage.pass();
  await set(a, ["ann", "notes"], "card", undefined);
  await b.close();
  await a.delete(["ann"], { erase: true });
  await expect(a.history.read(["ann"], { at })).rejects.toMatchObject({ code: "OUT_OF_REACH" });
  expect(await a.history.read(["ann", "notes"], { at })).toEqual({ card: "1234" });
  expect(await a.history.erase(["ann"])).toEqual({ pending: ["b"] });
  await expect(a.history.read(["ann", "notes"], { at })).rejects.toMatchObject({ code: "OUT_OF_REACH" });
});

test("a deletion has its author's time on every member, and a new member refuses to leave it out", async () => {
  const stage = new Stage();
  let [a, b] = [await stage.member("a"), await stage.member("b")];
  const witness = await stage.member("w");
  for (const node of [b, witness]) await node.connect("memory:/a");
  await set(a, FLAGS, "a", "on");
  await a.deliver();
  await b.close();
  stage.pass();
  await a.delete(FLAGS);
  await vi.waitFor(() => expect(witness.group(FLAGS)?.phase).toBe("deleted"));
  await witness.sync();
  const { from = 0, to = 0 } = (await a.history.changes(FLAGS))[0] ?? {};
  const later = stage.pass(DAY_MS);
  b = await stage.member("b");
  const c = await stage.member("c");
  for (const node of [b, c]) await node.connect("memory:/a");
  await vi.waitFor(() => expect([b, c].map((node) => node.group(FLAGS)?.phase)).toEqual(["deleted", "deleted"]));
  await expect(c.history.revert(["shop"], { from, to })).rejects.toThrow(/shop\/flags: .*member . has more/);
  expect((await b.history.changes(FLAGS))[0]).toMatchObject({ kind: "deletion", from, to, node: "a" });
  expect(await b.history.revert(["shop"], { from: later })).toMatchObject([{ outcome: "unchanged" }]);
  await a.close();
  await b.connect("memory:/w");
  await vi.waitFor(async () => expect((await b.history.changes(FLAGS))[0]?.to).toBeLessThan(later));
  expect(await b.history.revert(["shop"], { from: later })).toMatchObject([{ outcome: "unchanged" }]);
  await Promise.all([c.close(), witness.close()]);
  await vi.waitFor(() => expect(b.peers()).toEqual([]));
  const [alone] = await b.history.revert(["shop"], { from, to });
  expect(alone?.reason).toMatch(/deleted or restored after that span, at .*so pass that time/);
  a = await stage.member("a");
  await b.connect("memory:/a");
  await vi.waitFor(async () => expect((await b.history.changes(FLAGS))[0]).toMatchObject({ to }));
  expect(await b.history.revert(["shop"], { from, to })).toMatchObject([{ outcome: "reverted" }]);
  await vi.waitFor(async () => expect(await valueOf(a, FLAGS)).toEqual({ a: "on" }));
});

describe("attachments", () => {
  test.each([false, true])(
    "a deleted file comes back on all devices (encrypted: %s)",
    { tags: "deep" },
    async (isSealed) => {
      const [stage, keys] = [new Stage(), createKeyRing()];
      await keys.rotate();
      const open = async (name: string) => {
        const node = await stage.member(name, { types: attachmentTypes });
        if (name !== "a") await node.connect("memory:/a");
        return {
          node,
          files: await openAttachments(node, ["photos"], isSealed ? { wrap: (type) => sealed(type, keys) } : {}),
        };
      };
      const a = await open("a");
      let b = await open("b");
      const bytes = randomBytes(600_000);
      const [ref, other] = [
        await a.files.put(new File([bytes], "cat.jpg", { type: "image/jpeg" })),
        await a.files.put(new File(["x"], "x.txt")),
      ];
      await a.node.deliver();
      await b.node.close();
      stage.pass();
      await a.files.delete(ref);
      await a.files.delete(other, { erase: true });
      expect(await a.files.deleted()).toMatchObject([ref]);
      stage.pass();
      b = await open("b");
      await vi.waitFor(async () => expect(await b.files.deleted()).toMatchObject([ref]), 30_000);
      expect(await b.files.undelete(ref.id)).toEqual(ref);
      expect(await b.files.undelete(ref.id)).toEqual(ref);
      await b.node.deliver();
      for (const { files } of [a, b]) {
        expect(Buffer.from(await (await files.blob(ref)).arrayBuffer()).equals(bytes)).toBe(true);
        expect(await files.list()).toMatchObject([{ ...ref, state: "complete" }]);
        expect(await files.deleted()).toEqual([]);
      }
      await expect(a.files.undelete(other.id)).rejects.toMatchObject({ code: "OUT_OF_REACH" });
    },
  );
});
