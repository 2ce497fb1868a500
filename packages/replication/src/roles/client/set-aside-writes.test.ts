import { setTimeout } from "node:timers/promises";
import { orMap, orSet, pnCounter } from "@coppice/crdt";
import { createGroupStore } from "@coppice/storage";
import { SimulatedDisk } from "@coppice/storage/testing";
import { expect, test } from "vitest";
import type { Access } from "../../clients/access/access-options.ts";
import { checkEntries } from "../../clients/access/checks.ts";
import { type BaseNode, openRole } from "../../node/base-node.ts";
import type { NodeOptions } from "../../node/node-options.ts";
import { createUndoManager } from "../../node/replica/undo-manager.ts";
import { NodeInternals } from "../member/node-internals.ts";
import { Application } from "./clients.test-support.ts";

const STORED = { ack: { replicas: 1 } } as const;
const stock = orMap(pnCounter);
const types = [stock];
const access: Access = {
  identify: (id) => ({ id, rules: { delete: [[]] } }),
  checks: [checkEntries(["stock"], stock, ({ key, after = 0 }) => (after < 0 ? `${key} is sold out` : undefined))],
};

const coreOf = (node: BaseNode) => openRole(node).driver.core;

async function start(app: Application, options: NodeOptions = {}) {
  const server = await app.server({ types, access, ...options });
  const disk = new SimulatedDisk();
  const storage = createGroupStore(disk.backend());
  const ann = await app.client("ann", { types, storage }, []);
  const here = await ann.open(["stock"], stock);
  const add = (key: string, amount: number) =>
    here
      .mutate((each) => each.at(key).increment(amount), STORED)
      .then(
        () => "counts",
        (error: unknown) => (error as Error).message,
      );
  return { server, ann, disk, storage, here, add, there: await server.open(["stock"], stock) };
}

test("the refusals of a backlog share one state, which lists each write", async () => {
  await using app = new Application();
  const { ann, add, there } = await start(app);
  const writes = [add("lamp", -1), add("lamp", 2), add("lamp", -5), add("sofa", -1), add("lamp", 1)];
  await ann.connect("memory:/server-clients");
  const reasons = ["lamp is sold out", "lamp is sold out", "sofa is sold out"];
  expect(await Promise.all(writes)).toEqual([reasons[0], "counts", reasons[1], reasons[2], "counts"]);
  expect(there.value()).toEqual({ lamp: 3 });
  const [state, ...others] = await ann.listSetAside();
  expect(others).toEqual([]);
  expect(state?.writes?.map(({ keys, reason }) => `${keys.join()}: ${reason}`).sort()).toEqual(
    reasons.map((reason) => `${reason.slice(0, 4)}: ${reason}`),
  );
  expect(new Set(state?.writes?.map(({ id }) => id)).size).toBe(3);
  expect((await ann.readSetAside(["stock"], 1, state?.serial))?.value).toEqual({ lamp: -3, sofa: -1 });
  expect(await ann.removeSetAside(["stock"], 1, state?.serial)).toBe(true);
  expect(await ann.listSetAside()).toEqual([]);
});

test("a write that has rejected does not return after a power cut", async () => {
  await using app = new Application();
  const { ann, disk, storage, add } = await start(app);
  const commit = storage.commit.bind(storage);
  storage.commit = (...given) => setTimeout(20).then(() => commit(...given));
  const afterCut = add("lamp", -1).then(() => disk.afterPowerCut());
  await ann.connect("memory:/server-clients");
  const again = await app.start("again", [], {
    types,
    user: "ann",
    credential: "ann",
    storage: (await afterCut).backend(),
  });
  expect((await again.open(["stock"], stock)).value()).toEqual({});
  expect(await again.listSetAside()).toHaveLength(1);
});

test("removing a state keeps the writes that were added after it was listed", async () => {
  await using app = new Application();
  const { ann, add } = await start(app);
  const [first, second] = [add("lamp", -1), add("lamp", -2)];
  const listed = first.then(() => ann.listSetAside());
  await ann.connect("memory:/server-clients");
  const [state] = await listed;
  await second;
  expect(await ann.removeSetAside(["stock"], 1, state?.serial)).toBe(true);
  const left = (await ann.listSetAside()).flatMap(({ writes = [] }) => writes);
  expect(new Set([...(state?.writes ?? []), ...left].map(({ id }) => id)).size).toBe(2);
  expect((state?.writes?.length ?? 0) + left.length).toBe(2);
});

test("a redo has the outcome of the write that it repeats", async () => {
  await using app = new Application();
  const { ann, here, add, there } = await start(app);
  const history = createUndoManager(here);
  const redo = (): Promise<string> => (history.undo(), history.redo(STORED).then(() => "counts", String));
  void add("lamp", -1);
  const refused = redo();
  void add("sofa", 4);
  const accepted = redo();
  await ann.connect("memory:/server-clients");
  expect([await refused, await accepted]).toEqual([expect.stringContaining("lamp is sold out"), "counts"]);
  expect(there.value()).toEqual({ sofa: 4 });
});

test("a redo counts although another writer of the device has come between it and its undo", async () => {
  await using app = new Application();
  const { ann, here, add, there } = await start(app);
  const history = createUndoManager(here);
  const refused = add("lamp", -1);
  history.startStep();
  void add("sofa", 4);
  history.undo();
  const other = await ann.open(["stock"], stock);
  other.mutate((each) => each.at("desk").increment(1));
  const redone = history.redo(STORED);
  await ann.connect("memory:/server-clients");
  await Promise.all([refused, redone]);
  expect(there.value()).toEqual({ sofa: 4, desk: 1 });
});

test("a server announces that it is the only member only while it knows no other", async () => {
  await using app = new Application();
  const isSole = async (name: string, server: string): Promise<boolean | undefined> => {
    const client = await app.client(name, { types }, [server]);
    await (await client.open(["stock"], stock)).mutate((each) => each.at(name).increment(), STORED);
    return [...coreOf(client).peers.values()][0]?.isSole;
  };
  await app.server({ types, access }, "plain");
  const declared = await app.server({ types, access, soleMember: true }, "declared");
  expect([await isSole("ann", "plain"), await isSole("bob", "declared")]).toEqual([false, true]);
  await declared.connect("memory:/plain");
  await expect.poll(() => coreOf(declared).peers.get("plain")?.hello).toBeDefined();
  expect(await isSole("cat", "declared")).toBe(false);
});

test("a linked client hears that its server is no longer presumed sole", async () => {
  await using app = new Application();
  const server = new NodeInternals(await app.server({ types }));
  server.presumeSole(true);
  const client = await app.client("ann", { types });
  const isSole = (): boolean | undefined => [...coreOf(client).peers.values()][0]?.isSole;
  await expect.poll(isSole).toBe(true);
  server.presumeSole(false);
  await expect.poll(isSole).toBe(false);
});

test("a client whose first frame is lost learns with its login that the server is sole", async () => {
  await using app = new Application();
  await app.server({ types, soleMember: true });
  const transport = app.network.transport("ann");
  const send = transport.send.bind(transport);
  let frames = 0;
  transport.send = (link, frame) => frames++ === 0 || send(link, frame);
  const client = await app.client("ann", { types, transport, heartbeatMs: 10 });
  await expect.poll(() => client.login).toBe("accepted");
  expect([...coreOf(client).peers.values()][0]?.isSole).toBe(true);
});

test("watchers hear of a key that is removed in the tick in which the state is replaced", async () => {
  await using app = new Application();
  const { ann } = await start(app);
  // A removed counter would leave a record under its key.
  const here = await ann.open(["names"], orSet<string>());
  await here.mutate((each) => each.add("lamp"));
  await setTimeout(0);
  const heard: string[] = [];
  here.subscribe(({ keys }) => void heard.push(...keys));
  const { table } = coreOf(ann);
  void here.mutate((each) => each.delete("lamp"));
  for (const group of Array.from(table.active)) {
    const ref = { key: group.key, type: group.typeName, epoch: group.epoch };
    table.replace(group, ref, { tellsWatchers: true });
  }
  await expect.poll(() => heard.join()).toContain("lamp");
});
