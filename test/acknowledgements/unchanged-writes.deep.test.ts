// A write that changes nothing is acknowledged when the value that it has found is: by level, role and route.
import { setTimeout as delay } from "node:timers/promises";
import { type AckLevel, type GroupId, type MutateOptions, type Node, createDomains, saveState } from "coppice";
import { defineTable, openTable, transact, unchecked } from "coppice/collections";
import { describe, expect, it } from "vitest";
import { type Role, Stage } from "./roles.ts";
import { type Attempt, PLAIN_ROUTES, ROUTES, rows, set } from "./routes.ts";

const PATIENT = 150_000;
const SERVER = { ack: { replicas: 1 }, timeoutMs: PATIENT } as const;
const CLIENTS: readonly Role[] = ["client", "tab of a client"];
const LINKED: readonly Role[] = ["member", "tab of a member", ...CLIENTS];
const ALL: readonly Role[] = ["single node", "fleet server", ...LINKED];
const ROSTER = { rosters: Object.fromEntries(["", ...Object.keys(ROUTES)].map((name) => [name, ["near", "far"]])) };

interface Level {
  readonly ack: AckLevel;
  readonly roles: readonly Role[];
  /** Keeps every write from reaching the level. */
  readonly hold: (stage: Stage) => void;
}

const cut = ({ network }: Stage): void => network.partition("near", "far");
const LEVELS: readonly Level[] = [
  { ack: "log", roles: ALL, hold: ({ near }) => near.writes.close() },
  { ack: "sync", roles: ALL, hold: ({ near }) => near.syncs.close() },
  { ack: { replicas: 1 }, roles: LINKED, hold: cut },
  { ack: { replicas: 1, durable: true }, roles: LINKED, hold: ({ far }) => far.syncs.close() },
  { ack: { replicas: "majority" }, roles: ["member"], hold: cut },
  { ack: { replicas: "all" }, roles: ["member"], hold: ({ far }) => far.writes.close() },
];

function release({ near, far, network }: Stage): void {
  near.open();
  far.open();
  network.heal();
}

const outcome = (write: PromiseLike<unknown>): PromiseLike<string> =>
  write.then(
    () => "acknowledged",
    (error: Error & { code?: string }) => error.code ?? String(error),
  );

/** What has become of a write after a while. A busy machine can only hide an early acknowledgement. */
const soon = (write: PromiseLike<unknown>): Promise<string> => Promise.race([outcome(write), delay(100, "waiting")]);

async function prepare(node: Node, routes: typeof ROUTES) {
  const attempts: [string, Attempt][] = [];
  for (const [name, route] of Object.entries(routes)) attempts.push([name, await route(node, name)]);
  return {
    start: (options: MutateOptions) => attempts.map(([name, attempt]) => [name, attempt(options)] as const),
    all: (result: string) => attempts.map(([name]) => `${name}: ${result}`),
  };
}

const results = (writes: readonly (readonly [string, PromiseLike<unknown>])[], of = outcome): Promise<string[]> =>
  Promise.all(writes.map(async ([name, write]) => `${name}: ${await of(write)}`));

describe.for(LEVELS.map((level) => [JSON.stringify(level.ack), level] as const))("ack %s", ([, level]) => {
  const { ack, roles, hold } = level;
  const options = { ack, timeoutMs: PATIENT };
  const hasRoster = typeof ack === "object" && typeof ack.replicas === "string";

  it.for(roles)("%s: a repeat waits for the first attempt, and no longer", async (role) => {
    const stage = new Stage();
    const node = await stage.play(role, hasRoster ? ROSTER : {});
    const routes = await prepare(node, ack === "log" ? { ...ROUTES, ...PLAIN_ROUTES } : ROUTES);
    hold(stage);
    // The first attempt asks for less, so it is the repeat that must ask for the level.
    const first = routes.start({ ack: "memory" });
    await results(first, soon);
    const repeats = routes.start(options);
    expect(await results(repeats, soon)).toEqual(routes.all("waiting"));
    release(stage);
    expect(await results(repeats)).toEqual(routes.all("acknowledged"));
    await results(first);
    // A client writes a value again until its server has confirmed it.
    await expect.poll(() => CLIENTS.includes(role) && saveState(node).getSnapshot().hasUnsent).toBe(false);
    hold(stage);
    expect(await results(routes.start(options))).toEqual(routes.all("acknowledged"));
  });

  it.for(roles)("%s: so does a repeat in the same turn", async (role) => {
    const stage = new Stage();
    const replica = await (await stage.play(role, hasRoster ? ROSTER : {})).open("mutate", set);
    hold(stage);
    void replica.mutate((items) => items.add("a"), options);
    const repeat = replica.mutate((items) => items.add("a"), options);
    expect(await soon(repeat)).toBe("waiting");
    release(stage);
    await repeat;
  });
});

const add = async (node: Node, options?: MutateOptions, id: GroupId = "set"): Promise<unknown> =>
  await (await node.open(id, set)).mutate((items) => items.add("a"), options);

describe("the value is from", () => {
  it.for<Role>(["member", "client"])("an earlier process of a %s", async (role) => {
    const stage = new Stage();
    const earlier = await stage.play(role);
    await add(earlier, SERVER, "confirmed");
    await earlier.open("set", set);
    cut(stage);
    await add(earlier);
    await earlier.close();
    const node = await stage.node(role);
    expect(await outcome(add(node, { ...SERVER, timeoutMs: 20 }))).toBe("TIMEOUT");
    // A member does not store what its peers have confirmed.
    if (role === "client") await add(node, SERVER, "confirmed");
    stage.near.syncs.close();
    const synced = add(node, { ack: "sync" });
    expect(await soon(synced)).toBe("waiting");
    release(stage);
    await node.connect("memory:/far");
    await Promise.all([synced, add(node, SERVER)]);
  });

  it("a peer, whose event is not in the journal yet", async () => {
    const stage = new Stage();
    const [peer, node] = [(await stage.peer("member")) as Node, await stage.node("member")];
    await node.connect("memory:/far");
    const replica = await node.open("set", set);
    stage.near.writes.close();
    await add(peer);
    await expect.poll(() => replica.read((items) => items.has("a"))).toBe(true);
    const repeat = add(node);
    expect(await soon(repeat)).toBe("waiting");
    release(stage);
    await Promise.all([repeat, add(node, SERVER)]);
    expect(await outcome(add(node, { ack: { replicas: 2 }, timeoutMs: 20 }))).toBe("TIMEOUT");
  });

  it("a client, and only its server has it", async () => {
    const stage = new Stage();
    const [server, client] = [(await stage.peer("client")) as Node, await stage.node("client")];
    await client.connect("memory:/far");
    await add(client, SERVER);
    expect(await outcome(add(server, { ...SERVER, timeoutMs: 20 }))).toBe("TIMEOUT");
  });

  it.for(CLIENTS)("the server, so a %s need not ask it", async (role) => {
    const stage = new Stage();
    const [server, node] = [(await stage.peer(role)) as Node, await stage.node(role)];
    await add(server);
    await node.connect("memory:/far");
    const replica = await node.open("set", set);
    await expect.poll(() => replica.read((items) => items.has("a"))).toBe(true);
    cut(stage);
    expect(await outcome(add(node, SERVER))).toBe("acknowledged");
  });

  it("another tab", async () => {
    const stage = new Stage();
    const [one, other] = [await stage.play("tab of a client"), await stage.node("tab of a client")];
    const [, replica] = await Promise.all([one.open("set", set), other.open("set", set)]);
    cut(stage);
    await add(one);
    await expect.poll(() => replica.read((items) => items.has("a"))).toBe(true);
    expect(await outcome(add(other, { ...SERVER, timeoutMs: 20 }))).toBe("TIMEOUT");
  });
});

describe("the first attempt is refused", () => {
  it.for(CLIENTS)("by the server of a %s, which accepts a later write", async (role) => {
    const stage = new Stage();
    const table = await openTable(await stage.play(role), rows("rows"));
    await transact(() => table.put({ id: "first", n: 1 }), SERVER);
    cut(stage);
    await table.put({ id: "a", n: 13 });
    await table.put({ id: "b", n: 1 });
    const repeat = transact(() => table.put({ id: "a", n: 13 }), SERVER);
    const mixed = transact(() => [table.put({ id: "a", n: 13 }), table.put({ id: "c", n: 1 })], SERVER);
    await soon(repeat);
    release(stage);
    expect([await outcome(repeat), await outcome(mixed)]).toEqual(["WRITE_REFUSED", "WRITE_REFUSED"]);
    await transact(() => table.put({ id: "b", n: 1 }), SERVER);
    expect(table.has("a")).toBe(false);
  });

  it("by a fleet, in which another server has deleted the group", async () => {
    const stage = new Stage();
    const [node, other] = [await stage.play("fleet server"), await stage.start({ fleet: stage.fleet.journal() })];
    const replica = await node.open("set", set);
    await replica.mutate((items) => items.add("old"));
    stage.near.writes.close();
    const attempts = [1, 2].map(() => outcome(replica.mutate((items) => items.add("a"))));
    await other.delete("set");
    release(stage);
    expect(await Promise.all(attempts)).toEqual(["GROUP_DELETED", "GROUP_DELETED"]);
  });
});

describe("the first commit fails", () => {
  it.for<Role>(["single node", "tab of a member"])("on a %s, and no repeat succeeds before a retry", async (role) => {
    const stage = new Stage();
    const node = await stage.play(role);
    const routes = await prepare(node, { ...ROUTES, ...PLAIN_ROUTES });
    stage.near.writes.close();
    const first = routes.start({});
    await results(first, soon);
    const repeats = routes.start({});
    await results(repeats, soon);
    stage.near.writes.failure = new Error("the disk is full");
    stage.near.writes.open();
    expect((await results([...first, ...repeats])).filter((line) => line.endsWith("acknowledged"))).toEqual([]);
  });

  it("and a repeat succeeds once the storage has recovered", async () => {
    const stage = new Stage();
    const table = await openTable(await stage.play("single node"), rows("rows"));
    await table.put({ id: "a", n: 1 });
    stage.near.writes.failure = new Error("the disk is full");
    expect(await outcome(table.delete("a"))).toBe("APPLIED_NOT_DURABLE");
    expect(await outcome(table.delete("a"))).toBe("STORAGE_FAILED");
    release(stage);
    await expect.poll(() => outcome(table.delete("a"))).toBe("acknowledged");
  });

  it("in the leader, which has shown the value to another tab", async () => {
    const stage = new Stage();
    const [one, other] = [await stage.play("tab of a member"), await stage.node("tab of a member")];
    const [, replica] = await Promise.all([one.open("set", set), other.open("set", set)]);
    stage.near.writes.failure = new Error("the disk is full");
    await outcome(add(one));
    await expect.poll(() => replica.read((items) => items.has("a"))).toBe(true);
    expect(await outcome(replica.mutate((items) => items.add("a")))).toBe("STORAGE_FAILED");
  });
});

it("other groups do not hold a repeat up", async () => {
  const stage = new Stage();
  const node = await stage.play("client");
  const cards = defineTable({ name: "cards", key: ["board", "id"], partitionBy: "board", schema: unchecked<Card>() });
  const table = await openTable(node, cards);
  await transact(() => ["home", "work"].map((board) => table.put({ board, id: "a" })), SERVER);
  await transact(() => table.deleteAll({ eq: ["home"] }), SERVER);
  cut(stage);
  stage.near.writes.close();
  void table.delete(["work", "a"]);
  await table.delete(["home", "a"]);
  await transact(() => table.deleteAll({ eq: ["home"] }), SERVER);
  expect(await soon(table.deleteAll({}))).toBe("waiting");
});

interface Card {
  readonly board: string;
  readonly id: string;
}

it("a repeat syncs the backend of its own domain", async () => {
  const stage = new Stage();
  const storage = createDomains({ adapter: stage.far.storage() });
  storage.configureDomain("set", { adapter: stage.near.storage() });
  const node = await stage.start({ storage });
  await add(node, {}, ["set", 1]);
  stage.near.syncs.close();
  const repeat = add(node, { ack: "sync" }, ["set", 1]);
  expect(await soon(repeat)).toBe("waiting");
  release(stage);
  await repeat;
});

it.for(ALL)("%s: deleting a deleted group waits for the first deletion", async (role) => {
  const stage = new Stage();
  const node = await stage.play(role);
  await add(node);
  stage.near.writes.close();
  const first = node.delete("set");
  await soon(first);
  const repeat = node.delete("set");
  expect(await soon(repeat)).toBe("waiting");
  release(stage);
  await Promise.all([first, repeat]);
});

it("a group that was created again is empty once its deletion is stored", async () => {
  const stage = new Stage();
  const node = await stage.play("single node");
  await add(node);
  stage.near.writes.close();
  void node.delete("set");
  const write = (await node.open("set", set, { recreate: true })).mutate(() => {});
  expect(await soon(write)).toBe("waiting");
  release(stage);
  await write;
});

it("the session token of a repeat names the first attempt, and no later write", async () => {
  const replica = await (await new Stage().play("single node")).open("set", set);
  const [first, repeat] = [1, 2].map(() => replica.mutate((items) => items.add("a")));
  await replica.mutate((items) => items.add("b"));
  expect(repeat?.sessionToken).toBe(first?.sessionToken);
});
