// Expiry between real nodes. Lifetimes are an hour, and the tests move the wall clocks.
import {
  gCounter,
  jsonMap,
  list,
  lwwMap,
  lwwRegister,
  orLog,
  orMap,
  orSet,
  pnCounter,
  rowMap,
  struct,
} from "@coppice/crdt";
import { SimulatedDisk } from "@coppice/storage/testing";
import { expect, test, vi } from "vitest";
import { createClient } from "../../create-client.ts";
import { createNode } from "../../create-node.ts";
import { FleetLab } from "../../roles/fleet/fleet.test-support.ts";
import { type Node, servicesOf } from "../../roles/member/node.ts";
import { Grove } from "../../node/nodes.test-support.ts";

const HOUR = 3_600_000;
const ID = ["sessions", "web"];
const MAP = lwwMap<number>();
const PATIENT = { timeout: 60_000, interval: 20 };
const after = (expireAfterMs: number) => ({ policies: { sessions: { expireAfterMs } } });
const driverOf = (node: Node) => servicesOf(node).role.driver;
const expired = (node: Node) => driverOf(node).core.counts.keysExpired;
const keysOf = (replica: { value(): object }) => Object.keys(replica.value()).sort();
const ticks = () => new Promise((resolve) => setTimeout(resolve, 700));

function clock() {
  const own = { aheadMs: 0, now: () => Date.now() + own.aheadMs };
  return own;
}

/** Waits until the node has stored a mark with all events of the group. */
async function marked(node: Node): Promise<void> {
  const total = async () => {
    const [note] = await driverOf(node).listNotes("e", ID);
    return note && JSON.parse(new TextDecoder().decode(note.bytes))[3];
  };
  const events = () => [...driverOf(node).core.groups.views()][0]?.vector.total() ?? -1;
  await vi.waitUntil(async () => (await total()) === events(), PATIENT);
}

const RECORDS = orMap(struct({ name: lwwRegister<string>(), log: orLog<number>() }));
const ROWS = rowMap({ visits: pnCounter });
const CARTS = orMap(orSet<string>());
// oxlint-disable-next-line typescript/no-explicit-any -- each case has a mutator of its own
type Case = [string, any, (map: any, key: string) => unknown, (map: any) => unknown, unknown];

test.concurrent.for<Case>([
  ["a value", MAP, (map, key) => map.set(key, 1), (map) => map.set("kept", 1), 1],
  ["a counter", orMap(gCounter), (map, key) => map.at(key).increment(), (map) => map.at("kept").increment(), 2],
  [
    "a struct",
    RECORDS,
    (map, key) => map.at(key).name.set("n"),
    (map) => map.at("kept").log.append(1),
    { name: "n", log: [1] },
  ],
  [
    "a row",
    ROWS,
    (map, key) => (map.stamp(2, 2), map.set(key, { n: 1 })),
    (map) => map.at("kept").visits.increment(),
    { n: 1, visits: 1 },
  ],
  [
    "a set that shrinks",
    CARTS,
    (map, key) => ["a", "b"].forEach((item) => map.at(key).add(item)),
    (map) => map.at("kept").delete("b"),
    ["a"],
  ],
  [
    "a list that shrinks",
    orMap(list()),
    (map, key) => ["a", "b"].forEach((item) => map.at(key).push(item)),
    (map) => map.at("kept").delete(1),
    ["a"],
  ],
  [
    "JSON that shrinks",
    jsonMap,
    (map, key) => map.set([key], { a: { b: 1, c: 2 } }),
    (map) => map.delete(["kept", "a", "c"]),
    { a: { b: 1 } },
  ],
  [
    "a row whose set is cleared",
    rowMap({ items: orSet() }),
    (map, key) => (map.set(key, { n: 1 }), map.at(key).items.add("a")),
    (map) => map.at("kept").items.clear(),
    { n: 1, items: [] },
  ],
])(
  "%s expires a lifetime after the last write to any part of it",
  async ([, type, write, refresh, kept], { expect }) => {
    const time = clock();
    await using node = await createNode({ ...after(HOUR), now: time.now });
    const map = await node.open(ID, type);
    await map.mutate((own) => ["old", "kept"].forEach((key) => write(own, key)));
    await marked(node);
    time.aheadMs = 0.9 * HOUR;
    await map.mutate(refresh);
    await marked(node);
    expect(expired(node)).toBe(0);
    time.aheadMs = 1.01 * HOUR;
    await expect.poll(() => map.value(), PATIENT).toEqual({ kept });
    time.aheadMs = 2 * HOUR;
    await expect.poll(() => map.value(), PATIENT).toEqual({});
    // The stamp of the schema is not among them.
    await expect.poll(() => expired(node), PATIENT).toBe(2);
  },
);

test("ages survive a restart, and a group is loaded only when something in it is due", async () => {
  const [time, disk] = [clock(), new SimulatedDisk()];
  const start = () => createNode({ ...after(HOUR), now: time.now, storage: disk.backend() });
  const loadsAfterStart = async () => {
    await using node = await start();
    await ticks();
    return driverOf(node).core.active.size;
  };
  {
    await using first = await start();
    await (await first.open(ID, MAP)).mutate((map) => map.set("a", 1));
  }
  time.aheadMs = 0.9 * HOUR;
  expect(await loadsAfterStart()).toBe(0);
  time.aheadMs = 1.1 * HOUR;
  {
    await using node = await start();
    await expect.poll(() => expired(node), PATIENT).toBe(1);
    await marked(node);
  }
  for (const hours of [5, 10]) {
    time.aheadMs = hours * HOUR;
    expect(await loadsAfterStart()).toBe(0);
  }
});

test("a group that is created again has new ages, and a policy of a group overrides its domain's", async () => {
  const time = clock();
  const groupPolicies = [{ group: ["sessions", "xtra"], expireAfterMs: false as const }];
  await using node = await createNode({ ...after(HOUR), groupPolicies, now: time.now });
  for (const id of [ID, ["sessions", "xtra"], ["users"]])
    await (await node.open(id, MAP)).mutate((map) => map.set("a", 1));
  await marked(node);
  time.aheadMs = 0.5 * HOUR;
  await node.delete(ID);
  const map = await node.open(ID, MAP, { recreate: true });
  for (const key of ["a", "b"]) await map.mutate((own) => own.set(key, 2));
  await marked(node);
  time.aheadMs = 1.2 * HOUR;
  await ticks();
  expect(expired(node)).toBe(0);
  time.aheadMs = 2 * HOUR;
  await expect.poll(() => expired(node), PATIENT).toBe(2);
  expect(map.value()).toEqual({});
});

async function three(grove: Grove, options: (index: number) => object): Promise<Node[]> {
  const names = ["a", "b", "c"];
  for (const [index, name] of names.entries()) await grove.start(name, names.slice(0, index), options(index));
  return grove.nodes();
}

test("one member's clock expires nothing, and when time has passed for all, one member does the work", async () => {
  await using grove = new Grove();
  const clocks = [clock(), clock(), clock()];
  const nodes = await three(grove, (index) => ({ ...after(HOUR / 4), now: clocks[index]?.now }));
  const maps = await Promise.all(nodes.map((node) => node.open(ID, MAP)));
  await maps[0]?.mutate((map) => map.set("a", 1), { ack: { replicas: 2 } });
  await Promise.all(nodes.map(marked));
  await ticks();
  for (const wrong of clocks) {
    wrong.aheadMs = HOUR / 2;
    await ticks();
    wrong.aheadMs = 0;
    await ticks();
  }
  expect(nodes.map(expired)).toEqual([0, 0, 0]);
  for (const each of clocks) each.aheadMs = HOUR / 4;
  await expect.poll(() => maps.flatMap(keysOf), PATIENT).toEqual([]);
  expect(nodes.map(expired).sort((a, b) => a - b)).toEqual([0, 0, 1]);
});

test.concurrent.for([0, 1, 2])(
  "member %i expires keys although the others lack the policy",
  async (own, { expect }) => {
    await using grove = new Grove();
    const nodes = await three(grove, (index) => (index === own ? after(100) : {}));
    const map = await (nodes[0] as Node).open(ID, MAP);
    await map.mutate((keys) => keys.set("a", 1));
    await expect.poll(() => map.value(), PATIENT).toEqual({});
  },
);

test("a member that is cut off takes nothing from the keys that the others refresh", async () => {
  await using grove = new Grove({ halfOpenMs: 100 });
  const [a, , c] = (await three(grove, (index) => (index === 2 ? after(3000) : {}))) as [Node, Node, Node];
  const [map, records] = [await a.open(ID, MAP), await a.open(["sessions", "records"], RECORDS)];
  await records.mutate((own) => own.at("k").name.set("n"), { ack: { replicas: 2 } });
  await map.mutate((own) => own.set("k", 1), { ack: { replicas: 2 } });
  for (const name of ["a", "b"]) grove.network.partition("c", name);
  await expect.poll(() => expired(c), PATIENT).toBe(1);
  await records.mutate((own) => own.at("k").log.append(1));
  await map.mutate((own) => own.set("k", 2));
  grove.network.heal();
  await grove.converged();
  expect([map.value(), records.value()]).toEqual([{ k: 2 }, { k: { name: "n", log: [1] } }]);
  await expect.poll(() => [map, records].flatMap(keysOf), PATIENT).toEqual([]);
});

test("a fleet goes by the database's clock, and a new server continues with the ages of the former", async () => {
  await using lab = new FleetLab();
  await lab.fleetServer("first", after(HOUR));
  const writer = await lab.fleetServer("writer");
  const map = await writer.open(ID, MAP);
  await map.mutate((own) => own.set("old", 1));
  const journal = await lab.journal();
  await expect.poll(() => journal.listKept("expiry", { limit: 9 }), PATIENT).toHaveLength(1);
  await lab.stop("first");
  await map.mutate((own) => own.set("new", 1));
  await lab.fleetServer("second", { ...after(HOUR), now: () => Date.now() + 9 * HOUR });
  await ticks();
  expect(keysOf(map)).toEqual(["new", "old"]);
  await lab.stop("second");
  await map.mutate((own) => own.set("new", 2));
  lab.aheadMs = 1.1 * HOUR;
  await lab.fleetServer("third", after(HOUR));
  await expect.poll(() => keysOf(map), PATIENT).toEqual(["new"]);
});

/** Opens two carts with tea. `browse` leaves no trace in the state. */
async function openCarts(node: Node) {
  const carts = await node.open(ID, CARTS);
  await carts.mutate((map) => ["busy", "idle"].forEach((key) => map.at(key).add("tea")));
  const browse = async () => {
    await carts.mutate((map) => map.at("busy").add("jam"));
    await carts.mutate((map) => map.at("busy").delete("jam"));
  };
  return { carts, browse };
}

test.concurrent.for(["stop", "crash"])("a removal still counts after a %s", async (end, { expect }) => {
  const [time, disk] = [clock(), new SimulatedDisk()];
  const start = () => createNode({ ...after(HOUR), now: time.now, storage: disk.backend() });
  {
    await using first = await start();
    const { browse } = await openCarts(first);
    await marked(first);
    time.aheadMs = 0.5 * HOUR;
    await ticks();
    if (end === "crash") driverOf(first).core.pipeline.note = () => undefined as never;
    await browse();
  }
  time.aheadMs = 1.1 * HOUR;
  await using node = await start();
  await marked(node);
  await ticks();
  const carts = await node.open(ID, CARTS);
  expect(keysOf(carts)).toContain("busy");
  time.aheadMs = 2.3 * HOUR;
  await expect.poll(() => keysOf(carts), PATIENT).toEqual([]);
});

test.concurrent.for([
  ["events", {}],
  ["a state", { tailBytesMax: 1 }],
] as const)(
  "one of two members expires no cart alone, nor after it has caught up by %s",
  async ([, limits], { expect }) => {
    await using grove = new Grove({ halfOpenMs: 100 });
    const a = await grove.start("a", [], { limits, types: [CARTS] });
    const b = await grove.start("b", ["a"], { ...after(3000), types: [CARTS] });
    const { carts, browse } = await openCarts(a);
    await marked(b);
    grove.network.partition("a", "b");
    await (await b.open(["sessions", "witness"], MAP)).mutate((map) => map.set("k", 1));
    await browse();
    await expect.poll(() => expired(b), PATIENT).toBe(1);
    const healedAt = performance.now();
    grove.network.heal();
    await expect.poll(() => keysOf(carts), PATIENT).toEqual([]);
    // A busy machine can only make it later.
    expect(performance.now() - healedAt).toBeGreaterThan(3000);
  },
);

test("a removal at another server of a fleet refreshes its key, and no other", async () => {
  await using lab = new FleetLab();
  await lab.fleetServer("first", after(HOUR));
  const { carts, browse } = await openCarts(await lab.fleetServer("writer"));
  const journal = await lab.journal();
  await expect.poll(() => journal.listKept("expiry", { limit: 9 }), PATIENT).toHaveLength(1);
  await lab.stop("first");
  await browse();
  lab.aheadMs = 1.1 * HOUR;
  await lab.fleetServer("second", after(HOUR));
  await expect.poll(() => keysOf(carts), PATIENT).toEqual(["busy"]);
});

test("other types raise one notice, and bad options are refused", async () => {
  await using grove = new Grove();
  const node = await grove.start("a", [], after(1));
  for (const name of ["x", "y"]) await (await node.open(["sessions", name], gCounter)).mutate((own) => own.increment());
  await expect.poll(() => grove.notices, PATIENT).toMatchObject([{ code: "NOT_EXPIRING", group: ["sessions", "x"] }]);
  for (const bad of [0, -1, Number.NaN, Infinity, "1h", null])
    await expect(createNode(after(bad as number))).rejects.toThrow("expireAfterMs must be a positive number");
  await expect(createClient({ ...after(1), storage: new SimulatedDisk().backend() })).rejects.toThrow("to its server");
});
