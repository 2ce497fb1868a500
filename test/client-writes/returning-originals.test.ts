// @module-tag deep
// A member that was cut off returns with the originals of writes that a client has rebased, and then removed.
import {
  type AnyCrdtType,
  type MutatorOf,
  type ValueOf,
  checkValue,
  createClient,
  createMemoryNetwork,
  createNode,
  list,
  lwwMap,
  memoryStorage,
  orSet,
  pnCounter,
  rowMap,
  saveState,
} from "coppice";
import { SimulatedDisk } from "coppice/testing";
import { expect, it } from "vitest";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { onSite } from "./site.ts";

const ID = ["values"];
const ROWS = rowMap({ n: pnCounter, tags: orSet<string>(), items: list<string>() });
const ACK = { ack: { replicas: 1 } };

/** Each kind of value adds a name, removes it, and lists its names. */
interface Kind<Type extends AnyCrdtType = AnyCrdtType> {
  type: Type;
  add(mutator: MutatorOf<Type>, name: string): unknown;
  remove(mutator: MutatorOf<Type>, name: string, names: string[]): unknown;
  names(value: ValueOf<Type>): string[];
}

const kindOf = <Type extends AnyCrdtType>(kind: Kind<Type>) => kind as Kind;

const KINDS: Record<string, Kind> = {
  set: kindOf({
    type: orSet<string>(),
    add: (set, name) => set.add(name),
    remove: (set, name) => set.delete(name),
    names: (value) => [...value],
  }),
  map: kindOf({
    type: lwwMap<number>(),
    add: (map, name) => map.set(name, 1),
    remove: (map, name) => map.delete(name),
    names: (value) => Object.keys(value),
  }),
  list: kindOf({
    type: list<string>(),
    add: (items, name) => items.insert(0, name),
    remove: (items, name, names) => items.delete(names.indexOf(name)),
    names: (value) => [...value],
  }),
  rows: kindOf({
    type: ROWS,
    add: (rows, name) => rows.set(name, { name, at: Date.now() }),
    remove: (rows, name) => rows.delete(name),
    names: (value) => Object.keys(value),
  }),
  "items of a row": kindOf({
    type: ROWS,
    add(rows, name) {
      if (name === "first") rows.set("row", { name });
      rows.at("row").items.insert(0, name);
    },
    remove: (rows, name, names) => rows.at("row").items.delete(names.indexOf(name)),
    names: (value) => [...(value["row"]?.items ?? [])],
  }),
};

type Meanwhile = "closes" | "restarts" | "is added again" | "is offline" | "is offline and refused";

/** Returns the names that both members and the client show in the end. `meanwhile` runs before the members meet again. */
function outcomeOf(kind: string, meanwhile?: Meanwhile) {
  const { type, add, remove, names } = KINDS[kind] as Kind;
  return onSite(async ({ network }) => {
    const members = createMemoryNetwork({ redialMs: [30, 100] });
    const common = { types: [type], heartbeatMs: 500, syncIntervalMs: 100, onNotice() {} };
    const serve = (name: string) =>
      createNode({
        ...common,
        storage: memoryStorage(),
        clients: network.transport(name),
        transport: members.transport(name),
        access: {
          identify: (id) => ({ id, rules: { write: [ID] } }),
          checks: [checkValue(ID, type, ({ after }) => (names(after).includes("bad") ? "bad" : undefined))],
        },
      });
    const servers = [await serve("away"), await serve("near")] as const;
    await servers[0].connect("memory:/near");
    const [away, near] = [await servers[0].open(ID, type), await servers[1].open(ID, type)];
    await away.mutate((value) => add(value, "first"));
    const disk = new SimulatedDisk();
    const start = () =>
      createClient({
        ...common,
        storage: disk.backend(),
        transport: network.transport("ann"),
        user: "ann",
        credential: "ann",
      });
    let client = await start();
    await client.connect("memory:/away");
    let replica = await client.open(ID, type);
    await sleep(1000);
    await replica.mutate((value) => add(value, "early"), ACK);
    await sleep(1000);

    members.partition("away", "near");
    await away.mutate((value) => add(value, "lacking"));
    await sleep(300);
    for (const name of ["removed", "kept"]) await replica.mutate((value) => add(value, name), ACK);
    network.partition("ann", "away");
    network.reset("ann", "away");
    await client.connect("memory:/near");
    await sleep(20_000);
    expect(names(near.value()).toSorted()).toEqual(["early", "first", "kept", "removed"]);
    const isOffline = meanwhile?.startsWith("is offline");
    if (isOffline) network.partition("ann", "near");
    const shownBefore = names(replica.value());
    const removal = (value: unknown): void => {
      remove(value, "removed", shownBefore);
      if (meanwhile === "is offline and refused") add(value, "bad");
    };
    await replica.mutate(removal, isOffline ? {} : ACK);

    if (meanwhile === "is added again") await away.mutate((value) => add(value, "removed"));
    else if (meanwhile === "closes") replica.close();
    else if (meanwhile === "restarts") await client.close();
    await sleep(120_000);
    members.heal();
    await servers[0].connect("memory:/near");
    await sleep(5000);
    network.heal("ann", "near");
    if (meanwhile === "restarts") client = await start();
    await client.connect("memory:/near");
    replica = await client.open(ID, type);
    await sleep(5000);
    const shown = [away, near, replica].map((each) => names(each.value()).toSorted().join(" "));
    const { status } = saveState(client).getSnapshot();
    await Promise.all([client, ...servers].map((node) => node.close()));
    // The client has kept its state with the value that its server lacked.
    expect([status, new Set(shown).size]).toEqual(["set aside", 1]);
    return shown[0];
  });
}

const kinds = Object.keys(KINDS);

// The author repeats the removal. Setting aside every write that another member may hold would withdraw confirmed
// writes whenever a member is lost for good.
it.for(kinds)("a removal from %s outlasts the return of the original", { tags: "deep" }, async (kind) => {
  for (const meanwhile of [undefined, "closes", "restarts", "is offline"] as const)
    expect([meanwhile, await outcomeOf(kind, meanwhile)]).toEqual([meanwhile, "early first kept lacking"]);
});

it.for(kinds)("what another node has added to %s under that name stays", async (kind) => {
  expect(await outcomeOf(kind, "is added again")).toBe("early first kept lacking removed");
});

it.for(kinds)("a refused removal from %s is not repeated", async (kind) => {
  expect(await outcomeOf(kind, "is offline and refused")).toBe("early first kept lacking removed");
});
