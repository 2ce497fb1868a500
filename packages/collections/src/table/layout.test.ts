import { gCounter } from "@coppice/crdt";
import { createMemoryNetwork, createNode } from "@coppice/replication";
import { memoryStorage } from "@coppice/storage";
import { describe, expect, it } from "vitest";
import { count, defineTable, openTable, partitionOf, transact, unchecked } from "../index.ts";
import { Pair } from "../nodes.test-support.ts";

interface Message {
  readonly session: string;
  readonly seq: number;
  readonly text?: string;
}

const base = { name: "messages", key: ["session", "seq"], schema: unchecked<Message>() } as const;
const whole = defineTable(base);
const spread = defineTable({ ...base, partitions: 4 });
const wide = defineTable({ ...base, partitions: 8 });
const bySession = defineTable({ ...base, partitionBy: "session" });

const codeOf = (promise: Promise<unknown>): Promise<unknown> =>
  promise.then(
    () => undefined,
    (error: unknown) => (error as { code?: unknown }).code,
  );

describe("partitions", () => {
  it("are opened one by one or all, and hold the same rows", async () => {
    const storage = memoryStorage();
    const rows = Array.from({ length: 200 }, (_, seq) => ({ session: `s${seq % 7}`, seq }));
    {
      await using node = await createNode({ storage });
      using table = await openTable(node, spread);
      const progress: number[] = [];
      expect(await table.putAll(rows, { onProgress: ({ rows: done }) => progress.push(done) })).toBe(200);
      expect(progress).toEqual([200]);
    }
    await using node = await createNode({ storage });
    const partition = partitionOf(spread, ["s1", 8]);
    using part = await openTable(node, spread, { partition });
    expect(part.get(["s1", 8])).toEqual({ session: "s1", seq: 8 });
    const elsewhere = rows.find(({ session, seq }) => partitionOf(spread, [session, seq]) !== partition);
    expect(() => part.get([elsewhere?.session ?? "", elsewhere?.seq ?? 0])).toThrow("is not open in this table");
    const loaded: string[] = [];
    using all = await openTable(node, spread, { onProgress: ({ groups, of }) => loaded.push(`${groups}/${of}`) });
    expect([all.size, loaded.at(-1)]).toEqual([200, "4/4"]);
    part.update(["s1", 8], { text: "seen at once" });
    expect(all.get(["s1", 8])?.text).toBe("seen at once");
    await expect(openTable(node, spread, { partition: 4 })).rejects.toThrow("a number from 0 to 3");
    expect(() => partitionOf(whole, ["s1", 8])).toThrow("has no partitions");
  });

  it("that peers make are followed; a table of them is synced with all", async () => {
    await using pair = await Pair.start();
    using here = await openTable(pair.a, bySession);
    using there = await openTable(pair.b, bySession, { partition: "s1" });
    there.put({ session: "s1", seq: 1 });
    await expect.poll(() => here.size).toBe(1);
    here.put({ session: "s2", seq: 1 });
    await pair.converged();
    using late = await openTable(pair.b, bySession);
    expect(late.size).toBe(2);
  });

  it("that only peers have are there once the table is synced", async () => {
    const network = createMemoryNetwork();
    await using a = await createNode({ transport: network.transport("a") });
    using here = await openTable(a, bySession);
    await here.putAll(Array.from({ length: 60 }, (_, seq) => ({ session: `s${seq}`, seq })));
    await using b = await createNode({ transport: network.transport("b") });
    using there = await openTable(b, bySession);
    const size = there.query({}, count);
    let told = 0;
    size.subscribe(() => told++);
    expect(size.isLoading).toBe(true);
    await b.connect("memory:/a");
    await there.synced();
    expect(there.size).toBe(60);
    await expect.poll(() => size.isLoading).toBe(false);
    expect([size.getSnapshot(), told > 0]).toEqual([60, true]);
  });

  it("that are open are all that a node holds which replicates single groups", async () => {
    const network = createMemoryNetwork();
    await using desktop = await createNode({ transport: network.transport("desktop") });
    using here = await openTable(desktop, bySession);
    for (const session of ["s1", "s2"]) here.put({ session, seq: 1 });
    await using phone = await createNode({ transport: network.transport("phone"), replicate: "opened" });
    await phone.connect("memory:/desktop");
    {
      using part = await openTable(phone, bySession, { partition: "s1" });
      await part.synced();
      expect([part.size, [...phone.groups()].length]).toEqual([1, 1]);
    }
    using all = await openTable(phone, bySession);
    await all.synced();
    expect(all.size).toBe(2);
    here.put({ session: "s3", seq: 1 });
    await expect.poll(() => all.size).toBe(3);
  });

  it("of another number are refused, or told when they come later", async () => {
    await using pair = await Pair.start();
    using table = await openTable(pair.a, spread);
    table.put({ session: "s1", seq: 1 });
    for (const other of [whole, wide, bySession]) {
      expect(await codeOf(openTable(pair.a, other))).toBe("LAYOUT_CONFLICT");
    }
    pair.cut();
    await using node = await createNode({});
    using elsewhere = await openTable(node, wide);
    elsewhere.put({ session: "s1", seq: 1 });
    expect(elsewhere.size).toBe(1);
  });

  it("open beside stray groups of another layout or type", async () => {
    const codes: string[] = [];
    await using node = await createNode({ onNotice: ({ code }) => codes.push(code) });
    for (const rest of [["bob"], ["bob", "drafts"]])
      await (await node.open([bySession.name, ...rest], gCounter)).mutate((counter) => counter.increment(1));
    using table = await openTable(node, bySession);
    await table.put({ session: "ann", seq: 1 });
    await table.synced();
    expect(() => table.put({ session: "bob", seq: 1 })).toThrow("of type gcounter");
    expect([table.size, codes]).toEqual([1, ["LAYOUT_CONFLICT", "TYPE_CONFLICT"]]);
  });

  it("of another number are told when they come from a peer", { tags: "deep" }, async () => {
    await using pair = await Pair.start();
    pair.cut();
    using here = await openTable(pair.a, spread);
    using there = await openTable(pair.b, wide);
    here.put({ session: "s1", seq: 1 });
    there.put({ session: "s1", seq: 2 });
    await pair.heal();
    expect([here.size, there.size]).toEqual([1, 1]);
    await expect.poll(() => [...pair.notices]).toContain("LAYOUT_CONFLICT");
  });
});

describe("a table that was dropped", () => {
  it("is gone on every node, and begins anew when that is asked for", async () => {
    await using pair = await Pair.start();
    using here = await openTable(pair.a, whole);
    using there = await openTable(pair.b, whole);
    here.put({ session: "s1", seq: 1 });
    await expect.poll(() => there.size).toBe(1);
    await here.drop();
    expect(here.size).toBe(0);
    await expect.poll(() => there.size).toBe(0);
    expect(() => here.put({ session: "s1", seq: 2 })).toThrow("was deleted");
    expect(await codeOf(openTable(pair.b, defineTable(base)))).toBe("GROUP_DELETED");
    using again = await openTable(pair.a, whole, { recreate: true });
    again.put({ session: "s1", seq: 3 });
    expect([here.size, again.size]).toEqual([1, 1]);
    await expect.poll(() => there.size).toBe(1);
  });
});

describe("programs of several versions", () => {
  interface Old {
    readonly id: string;
    readonly name: string;
  }
  interface New extends Old {
    readonly plan: string;
  }
  const old = defineTable({ name: "users", key: "id", schema: unchecked<Old>() });
  const read = (stored: object): New => ({ ...(stored as New), plan: (stored as Partial<New>).plan ?? "free" });

  it("read what the others wrote, and keep what they do not know", async () => {
    await using node = await createNode({});
    const newer = defineTable({ name: "users", key: "id", schema: unchecked<New>(), indexes: { plan: "plan" }, read });
    using before = await openTable(node, old);
    using after = await openTable(node, newer);
    before.put({ id: "ann", name: "Ann" });
    expect(after.first({ by: "plan", eq: "free" })).toEqual({ id: "ann", name: "Ann", plan: "free" });
    expect(before.get("ann")).toEqual({ id: "ann", name: "Ann" });
    after.update("ann", { plan: "pro" });
    before.update("ann", { name: "Anna" });
    expect(after.get("ann")).toEqual({ id: "ann", name: "Anna", plan: "pro" });
  });

  it("are kept from writing where a newer one says so", async () => {
    await using node = await createNode({});
    const newer = defineTable({
      name: "users",
      key: "id",
      schema: unchecked<New>(),
      read,
      version: 2,
      writableFrom: 2,
    });
    using before = await openTable(node, old);
    using after = await openTable(node, newer);
    before.put({ id: "ann", name: "Ann" });
    after.put({ id: "bob", name: "Bob", plan: "pro" });
    expect(() => before.put({ id: "eve", name: "Eve" })).toThrow("version 2 wrote this map");
    expect([before.size, after.size]).toEqual([2, 2]);
  });
});

describe("a transaction", () => {
  it("is one for all tables, and fails when a part of it failed half-way", async () => {
    await using node = await createNode({});
    using one = await openTable(node, whole);
    using two = await openTable(
      node,
      defineTable({ name: "others", key: "seq", schema: unchecked<{ seq: number }>() }),
    );
    const seen: number[] = [];
    one.subscribe(() => seen.push(two.size));
    transact(() => {
      one.put({ session: "s1", seq: 1 });
      transact(() => two.put({ seq: 1 }));
    });
    expect(seen).toEqual([1]);
    expect(() =>
      transact(() => {
        two.put({ seq: 2 });
        try {
          transact(() => {
            one.put({ session: "s1", seq: 2 });
            throw new Error("half-way");
          });
        } catch {
          // The outer one cannot keep half of the inner one.
        }
      }),
    ).toThrow("half-way");
    expect([one.size, two.size, seen.length]).toEqual([1, 1, 1]);
    expect(() => transact((async () => {}) as never)).toThrow("must be synchronous");
  });
});
