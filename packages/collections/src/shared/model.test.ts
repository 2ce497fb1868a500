import { pnCounter } from "@coppice/crdt";
import { createNode } from "@coppice/replication";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { defineTable, model, openTable } from "../index.ts";

const users = defineTable({
  name: "users",
  key: "id",
  schema: z.object({
    id: z.string(),
    email: z.email(),
    plan: z.string().default("free"),
    nick: z.string().optional(),
  }),
  fields: { visits: pnCounter },
  indexes: { host: (user) => [user.email.split("@")[1]] },
});

class User extends model(users) {
  greetings = 0;

  get host(): string | undefined {
    return this.email.split("@")[1];
  }
}

const codeOf = async (promise: Promise<unknown>): Promise<unknown> =>
  promise.then(
    () => undefined,
    (error: unknown) => (error as { code?: unknown }).code,
  );

describe("a model", () => {
  it("saves, loads, updates, scans and deletes objects of its class", async () => {
    await using store = await User.open("memory:");
    const ann = new User({ id: "ann", email: "ann@example.org" });
    expect([ann.plan, ann.host]).toEqual(["free", "example.org"]);
    await ann.save();
    const loaded = await User.load("ann");
    expect(loaded).toBeInstanceOf(User);
    expect([loaded?.host, loaded?.visits, loaded?.greetings]).toEqual(["example.org", 0, 0]);
    const pro = await User.update("ann", (user) => ({ plan: `${user.plan}+`, nick: "a" }));
    expect([pro.plan, pro.nick]).toEqual(["free+", "a"]);
    await new User({ id: "bob", email: "bob@other.org" }).save();
    const found: string[] = [];
    for await (const user of User.scanIndex("host", "example.org")) found.push(user.id);
    for await (const { id, host } of User.scan({ reverse: true })) found.push(`${id} ${host}`);
    expect(found).toEqual(["ann", "bob other.org", "ann example.org"]);
    expect([await pro.delete(), await pro.delete(), await User.exists("ann")]).toEqual([true, false, false]);
    await store.sync();
  });

  it("writes only what has changed since an object was loaded", async () => {
    await using _store = await User.open("memory:");
    await new User({ id: "ann", email: "ann@example.org", nick: "a" }).save();
    const [one, two] = [await User.load("ann"), await User.load("ann")];
    if (one === undefined || two === undefined) throw new Error("it was saved");
    one.plan = "pro";
    delete one.nick;
    two.email = "ann@other.org";
    await Promise.all([one.save(), two.save()]);
    expect(await User.load("ann")).toEqual(two);
    expect([two.plan, two.nick, two.email]).toEqual(["pro", undefined, "ann@other.org"]);
  });

  it("stores an object again that the storage lacks, also without a change", async () => {
    const first = await User.open("memory:");
    const ann = new User({ id: "ann", email: "ann@example.org" });
    await Promise.all([ann.save(), User.delete("ann")]);
    await ann.save();
    expect(await User.load("ann")).toEqual(ann);
    await first.close();
    await using _second = await User.open("memory:");
    await ann.save();
    expect(await User.load("ann")).toEqual(ann);
  });

  it("loses no update", async () => {
    await using _store = await User.open("memory:");
    await new User({ id: "ann", email: "ann@example.org", plan: "0" }).save();
    await Promise.all(
      Array.from({ length: 20 }, () => User.update("ann", ({ plan }) => ({ plan: `${Number(plan) + 1}` }))),
    );
    expect((await User.load("ann"))?.plan).toBe("20");
  });

  it("says what is wrong", async () => {
    expect(await codeOf(User.load("ann"))).toBe("CLOSED");
    await using _store = await User.open("memory:");
    await expect(User.open("memory:")).rejects.toThrow("is open");
    expect(() => new User({ id: "ann", email: "ann" })).toThrow("email");
    expect(await codeOf(User.update("ann", () => ({ plan: "pro" })))).toBe("NOT_FOUND");
    expect(await codeOf(User.load(""))).toBe("INVALID_KEY");
    expect(await codeOf(User.scan({ by: "none" as never }).next())).toBe("INVALID_RANGE");
  });

  it("shows the rows of a table, on a node", async () => {
    await using node = await createNode({});
    await using _store = await User.open(node);
    using table = await openTable(node, users);
    table.put({ id: "ann", email: "ann@example.org" });
    table.change("ann", ({ visits }) => visits.increment(3));
    expect((await User.load("ann"))?.visits).toBe(3);
    await User.update("ann", ({ visits }) => ({ plan: `${visits}` }));
    expect(table.get("ann")).toEqual({ id: "ann", email: "ann@example.org", plan: "3", visits: 3 });
  });
});
