import {
  type AnyCrdtType,
  builtinTypes,
  gCounter,
  jsonMap,
  list,
  lwwMap,
  lwwRegister,
  orMap,
  pnCounter,
  rowMap,
} from "@coppice/crdt";
import { automergeDoc } from "@coppice/crdt/automerge";
import { yjsDoc } from "@coppice/crdt/yjs";
import { SimulatedDisk, SlowBackend } from "@coppice/storage/testing";
import { expect, test } from "vitest";
import { Application } from "../../roles/client/clients.test-support.ts";
import type { UserWrite } from "./permissions/check.ts";
import { createNode } from "../../create-node.ts";
import type { NodeOptions } from "../../node/node-options.ts";
import { precheck } from "../../node/precheck.ts";
import type { Access } from "./access-options.ts";
import { checkEntries, checkValue } from "./checks.ts";

const STORED = { ack: { replicas: 1 } } as const;
const SOON = { interval: 2 };
const map = lwwMap<string>();
const text = yjsDoc({ body: "text" });
const types: readonly AnyCrdtType[] = [map, pnCounter, text, list(), lwwRegister(), orMap(gCounter)];
const identify: Access["identify"] = (id) => ({ id, rules: { delete: [[]] } });

async function start(app: Application, access: Partial<Access>, options: NodeOptions = {}) {
  const server = await app.server({ types, heartbeatMs: 10, access: { identify, ...access }, ...options });
  return { server, ann: await app.client("ann", { types, heartbeatMs: 10 }) };
}

test("each event of a run is judged on the result of those before it", async () => {
  await using app = new Application();
  const seen: unknown[] = [];
  const check = checkValue(["n"], pnCounter, ({ user, group, before, after = 0 }) => {
    seen.push([user.id, group, before, after]);
    return after > 5 ? "too much" : undefined;
  });
  const { server, ann } = await start(app, { checks: [check] });
  const counter = await ann.open(["n", 1], pnCounter);
  const writes = [2, 3, 4, -1].map((amount) => counter.mutate((each) => each.increment(amount), STORED));
  const results = await Promise.allSettled(writes);
  expect(results.map(({ status }) => status)).toEqual(["fulfilled", "fulfilled", "rejected", "fulfilled"]);
  expect([(await server.open(["n", 1], pnCounter)).value(), counter.value()]).toEqual([4, 4]);
  expect(seen.slice(0, 3)).toEqual([
    ["ann", ["n", 1], undefined, 2],
    ["ann", ["n", 1], 2, 5],
    ["ann", ["n", 1], 5, 9],
  ]);
});

test("a value that loses against a later write is judged as it was written", async () => {
  await using app = new Application();
  const seen: unknown[] = [];
  const note = ({ before, after }: { before: unknown; after: unknown }): void => void seen.push([before, after]);
  const checks = [checkEntries(["m"], map, note), checkValue(["r"], lwwRegister(), note)];
  const { server, ann } = await start(app, { checks }, { now: () => Date.now() + 3000 });
  const [ownMap, ownRegister] = [await ann.open(["m"], map), await ann.open(["r"], lwwRegister())];
  const [theirMap, theirRegister] = [await server.open(["m"], map), await server.open(["r"], lwwRegister())];
  theirMap.mutate((each) => each.set("k", "later"));
  theirRegister.mutate((each) => each.set("later"));
  await Promise.all([
    ownMap.mutate((each) => each.set("k", "early"), STORED),
    ownRegister.mutate((each) => each.set("early"), STORED),
  ]);
  expect([theirMap.value()["k"], theirRegister.value()]).toEqual(["later", "later"]);
  expect(seen).toEqual([
    ["later", "early"],
    ["later", "early"],
  ]);
});

test("a write of another type under a checked key is refused", async () => {
  await using app = new Application();
  const { ann } = await start(app, { checks: [checkEntries(["m"], orMap(gCounter), () => {})] });
  const hidden = await ann.open(["m"], orMap(lwwRegister()));
  await expect(hidden.mutate((each) => each.at("k").set(1), STORED)).rejects.toThrow('does not declare "k"');
});

test("a check that throws is logged and retried, and refuses after three attempts", { tags: "deep" }, async () => {
  await using app = new Application();
  const calls = new Map<string, number>();
  const check = checkEntries(["m"], map, ({ key }) => {
    calls.set(key, (calls.get(key) ?? 0) + 1);
    if (key === "false") return false as never;
    if (key === "always" || calls.get(key) === 1) throw new Error("password of the database");
    return undefined;
  });
  const { server, ann } = await start(app, { checks: [check] });
  const own = await ann.open(["m"], map);
  await own.mutate((each) => each.set("once", ""), STORED);
  for (const key of ["always", "false"])
    await expect(own.mutate((each) => each.set(key, ""), STORED)).rejects.toThrow(/^the server could not check/);
  expect((await server.open(["m"], map)).value()).toEqual({ once: "" });
  expect(calls.get("always")).toBeGreaterThanOrEqual(3);
  const logged = app.notices.filter(({ code }) => code === "CHECK_FAILED").map(({ message }) => message);
  expect(logged.join()).toMatch(/password of the database[^]*must return a string or undefined/);
});

test("a member does not check the writes that another member has accepted", async () => {
  await using app = new Application();
  const strict = await app.server({ types, access: { identify, checks: [checkValue(["n"], pnCounter, () => "no")] } });
  await app.server({ types, access: { identify } }, "lax", ["server"]);
  const ann = await app.client("ann", { types }, ["lax"]);
  await (await ann.open(["n"], pnCounter)).mutate((each) => each.increment(1), STORED);
  const counter = await strict.open(["n"], pnCounter);
  await expect.poll(() => counter.value(), SOON).toBe(1);
});

test("onWrite names the author and the keys, for documents too, and not for the writes of members", async () => {
  await using app = new Application();
  const writes: UserWrite[] = [];
  const { server, ann } = await start(app, { onWrite: (write) => writes.push(write) });
  const heard: string[] = [];
  const theirs = await server.open(["m"], map);
  theirs.subscribe(({ keys }) => heard.push(...keys));
  await theirs.mutate((each) => each.set("own", ""));
  await (await ann.open(["m"], map)).mutate((each) => each.set("k", ""), STORED);
  await (await ann.open(["t"], text)).mutate(({ doc }) => doc.getText("body").insert(0, "a"), STORED);
  await expect
    .poll(() => writes, SOON)
    .toMatchObject([
      { user: { id: "ann" }, group: ["m"], keys: ["k"], isDeletion: false },
      { user: { id: "ann" }, group: ["t"], keys: ["body"], isDeletion: false },
    ]);
  expect(heard).toEqual(["own", "k"]);
});

test("a full group accepts removals, and overwritten values do not count", async () => {
  await using app = new Application();
  const { server, ann } = await start(app, {}, { limits: { userGroupBytesMax: 3000 } });
  const own = await ann.open(["m"], map);
  const set = (key: string, fill: number) => own.mutate((each) => each.set(key, `${fill}`.repeat(1200)), STORED);
  for (let round = 0; round < 5; round++) await set("a", round);
  await set("b", 0);
  await expect(set("c", 0)).rejects.toThrow("userGroupBytesMax");
  await own.mutate((each) => each.delete("a"), STORED);
  await set("c", 0);
  expect(Object.keys((await server.open(["m"], map)).value())).toEqual(["b", "c"]);
});

test("a write counts with what it adds to a group, less what it replaces", async () => {
  await using app = new Application();
  const [rows, register] = [rowMap(), lwwRegister<string>()];
  const all = [rows, register];
  await app.server({ types: all, access: { identify }, limits: { userGroupBytesMax: 20_000 } });
  const ann = await app.client("ann", { types: all });
  const own = await ann.open(["rows"], rows);
  const row = (length: number, column = "todo") => ({ title: "x".repeat(length), column });
  const set = (key: string, length: number, column?: string) =>
    own.mutate((each) => each.set(key, row(length, column)), STORED);
  await Promise.all([set("a", 12_000), set("a", 12_000, "next")]);
  await set("a", 12_000, "done");
  // The tolerance admits this row, which takes the group above the limit.
  await set("b", 8500);
  await expect(set("c", 1)).rejects.toThrow("userGroupBytesMax");
  await expect(set("b", 8700)).rejects.toThrow("userGroupBytesMax");
  await set("b", 8500, "done");
  await set("b", 8400);
  await own.mutate((each) => [each.delete("b"), each.set("c", row(8300))], STORED);
  expect(Object.keys(own.value())).toEqual(["a", "c"]);
  const single = await ann.open(["register"], register);
  for (const fill of "ab") await single.mutate((each) => each.set(fill.repeat(12_000)), STORED);
  await expect(single.mutate((each) => each.set("c".repeat(22_000)), STORED)).rejects.toThrow("userGroupBytesMax");
});

test("a user who creates groups too quickly causes a notice on the server, and keeps the writes", async () => {
  await using app = new Application();
  const { server, ann } = await start(app, {}, { limits: { clientNewGroupsPerMinuteMax: 1 } });
  await (await ann.open(["n", 1], pnCounter)).mutate((each) => each.increment(1), STORED);
  const second = await ann.open(["n", 2], pnCounter);
  await second.mutate((each) => each.increment(2));
  await expect.poll(() => app.notices.map(({ message }) => message).join(), SOON).toContain("NewGroupsPerMinuteMax");
  expect([server.group(["n", 2]), second.value()]).toEqual([undefined, 2]);
});

test("a check on a document is a configuration error", async () => {
  for (const type of [text, automergeDoc(), builtinTypes.find(({ name }) => name === "sealed")] as AnyCrdtType[])
    expect(() => checkValue(["t"], type, () => {})).toThrow("use onWrite");
  await using app = new Application();
  const { server, ann } = await start(app, { checks: [checkEntries(["t"], map, () => {})] });
  await (await server.open(["t", 1], text)).mutate(({ doc }) => doc.getText("body").insert(0, "a"));
  await (await ann.open(["t", 1], text)).mutate(({ doc }) => doc.getText("body").insert(0, "b"));
  await expect.poll(() => app.codes(), SOON).toEqual(expect.arrayContaining(["CHECK_FAILED", "NOT_REPLICATED"]));
  expect(await ann.listSetAside()).toEqual([]);
});

test("a server without the code of a checked type refuses the deletion of its group", async () => {
  await using app = new Application();
  const checks = [checkEntries(["m"], map, () => "no")];
  const server = await app.server({ types: [], access: { identify, checks } });
  await (
    await (await app.start("member", ["server"], { types })).open(["m"], map)
  ).mutate((each) => each.set("k", ""), STORED);
  const ann = await app.client("ann", { types });
  await expect(ann.delete(["m"])).rejects.toMatchObject({ code: "UNKNOWN_GROUP" });
  expect(server.group(["m"])?.events).toBe(1);
});

test("the refusal of a write is not taken for that of a later deletion", { tags: "deep" }, async () => {
  await using app = new Application();
  const check = checkValue(["n"], pnCounter, ({ after = 0 }) => {
    if (after < 5) return undefined;
    void ann.delete(["n"]);
    return "too much";
  });
  const server = await app.server({ types, access: { identify, checks: [check] } });
  // The refusal must arrive while the deletion waits for the disk.
  const ann = await app.client("ann", { types, storage: new SlowBackend(new SimulatedDisk().backend(), 20) });
  const counter = await ann.open(["n"], pnCounter);
  await counter.mutate((each) => each.increment(1), STORED);
  counter.mutate((each) => each.increment(9));
  await expect.poll(() => server.group(["n"])?.epoch, SOON).toBe(2);
  expect(ann.group(["n"])?.epoch).toBe(2);
});

test("options that make no sense are rejected", async () => {
  const started = (access: object) => createNode({ access: { identify, ...access } });
  const overlapping = [checkValue(["a"], map, () => {}), checkValue(["a", "b"], gCounter, () => {})];
  await expect(started({ checks: [() => {}] })).rejects.toThrow("results of checkRows");
  await expect(started({ checks: overlapping })).rejects.toThrow("different types");
  await expect(started({ onWrite: true })).rejects.toThrow("must be a function");
  expect(() => checkEntries(["a"], gCounter as never, () => {})).toThrow("needs a map");
  expect(() => checkValue(["a"], lwwMap as never, () => {})).toThrow("needs a type");
});

test("precheck refuses the writes of a replica at once", async () => {
  await using node = await createNode({});
  const checks = [
    checkEntries(["j"], jsonMap, ({ key, user }) => (key === user.id ? undefined : "not yours")),
    checkValue(["n"], pnCounter, ({ after = 0 }) => (after < 0 ? "negative" : undefined)),
  ];
  const [json, counter] = [await node.open(["j"], jsonMap), await node.open(["n"], pnCounter)];
  await json.mutate((each) => each.set(["bob"], 1));
  precheck(node, { user: { id: "ann" }, checks });
  await json.mutate((each) => each.set(["ann", "age"], 1));
  expect(() => json.mutate((each) => each.delete(["bob"]))).toThrow("not yours");
  expect(() => counter.mutate((each) => each.increment(-1))).toThrow("negative");
  expect([json.value(), counter.value()]).toEqual([{ ann: { age: 1 }, bob: 1 }, 0]);
});
