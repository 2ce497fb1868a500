// Members and clients that hold a group, and follow its restore or re-creation.
// @module-tag deep
import { createGroupStore, exportGroups, gSet, importGroups, lwwMap, planRestore } from "coppice";
import { describe, expect, test } from "vitest";
import { Stage } from "../acknowledgements/roles.ts";
import { ACK, SOON, backupOf, newStorage, renewal, restored } from "./restored.ts";

const map = lwwMap<number>();

describe.each(["member", "client"] as const)("a %s", (role) => {
  /** A node with a map of so many keys, whose peer has stopped after a backup and a mistake. */
  async function beforeRestore(size = 1) {
    const [stage, storage] = [new Stage(), newStorage()];
    const far = await stage.peer(role, { storage });
    if (far === undefined) throw new Error("the role has no peer");
    const there = await far.open(["g", "a"], map);
    await there.mutate((m) => Array.from({ length: size }, (_, n) => m.set(`k${n}`, n)));
    const near = await stage.node(role, { limits: { stepBytesMax: 1024 } });
    await near.connect("memory:/far");
    const here = await near.open(["g", "a"], map);
    await here.synced();
    const backup = await backupOf(far, storage);
    await here.mutate((m) => m.set("wrong", 1), ACK);
    await (await near.open(["g", "newer"], map)).mutate((m) => m.set("wrong", 1), ACK);
    await far.close();
    return { stage, storage, near, here, backup };
  }

  test.each([1, 2000])("goes from the former state to a restored one of %i keys in one step", async (size) => {
    const { stage, near, here, backup } = await beforeRestore(size);
    const sizes = new Set([size + 1]);
    await stage.peer(role, { storage: await restored(backup) });
    const connecting = near.connect("memory:/far");
    while (!sizes.has(size)) {
      sizes.add(here.read((m) => m.size));
      await new Promise(setImmediate);
    }
    await connecting;
    expect([...sizes]).toEqual([size + 1, size]);
  });

  test("sets aside unsent writes without the code of their type", async () => {
    const { stage, near, here, backup } = await beforeRestore();
    await here.mutate((m) => m.set("unsent", 1));
    await near.close();
    await stage.peer(role, { storage: await restored(backup) });
    const again = await stage.node(role, { types: [] });
    await again.connect("memory:/far");
    await expect.poll(() => again.listSetAside(), SOON).toMatchObject([{ id: ["g", "a"], type: map.name }]);
    expect((await again.readSetAside(["g", "a"], 1, undefined, map))?.value).toEqual({ k0: 0, wrong: 1, unsent: 1 });
  });

  test("stores that a restore has emptied a group", async () => {
    const { stage, storage, near, backup } = await beforeRestore();
    await storage.open();
    await importGroups(storage, backup, { ...renewal(), prefix: ["g"], emptyNewer: true });
    await storage.close();
    const far = await stage.peer(role, { storage });
    await near.connect("memory:/far");
    await expect.poll(() => near.group(["g", "newer"])?.events, SOON).toBe(0);
    await far?.close();
    await near.close();
    expect((await (await stage.node(role)).open(["g", "newer"], map)).value()).toEqual({});
  });

  test("acknowledges an unchanged write to a re-created group only when a peer has the deletion", async () => {
    const { stage, storage, near } = await beforeRestore();
    await near.delete(["g", "a"]);
    const empty = await near.open(["g", "a"], map, { recreate: true });
    const remove = (timeoutMs: number) => empty.mutate((m) => m.delete("k0"), { ...ACK, timeoutMs });
    await expect(remove(20)).rejects.toMatchObject({ code: "TIMEOUT" });
    const [removal, far] = [remove(60_000), await stage.peer(role, { storage })];
    await near.connect("memory:/far");
    await removal;
    expect(far?.group(["g", "a"])).toMatchObject({ epoch: 3, events: 0 });
  });
});

test.each([false, true])("a member that joins later stores an emptied group; opened before: %s", async (opens) => {
  const [stage, storage] = [new Stage(), newStorage()];
  const first = await stage.start({ storage });
  await (await first.open(["g", "a"], map)).mutate((m) => m.set("right", 1));
  const backup = await backupOf(first, storage);
  await (await first.open(["g", "newer"], map)).mutate((m) => m.set("wrong", 1));
  await first.close();
  await storage.open();
  await importGroups(storage, backup, { ...renewal(), prefix: ["g"], emptyNewer: true });
  await storage.close();
  const far = await stage.peer("member", { storage });
  const emptied = { epoch: far?.group(["g", "newer"])?.epoch, events: 0 };
  expect(emptied.epoch).toBeGreaterThan(1);
  const near = await stage.node("member");
  if (opens) await near.open(["g", "newer"], map);
  await near.connect("memory:/far");
  await near.caughtUp();
  await expect.poll(() => near.group(["g", "newer"]), SOON).toMatchObject(emptied);
  await far?.close();
  await near.close();
  expect((await stage.node("member")).group(["g", "newer"])).toMatchObject(emptied);
});

test("a time before an earlier restore is out of reach", async () => {
  const [first, now] = [newStorage(), Date.now()];
  const node = await new Stage().start({ storage: first });
  await (await node.open("s", gSet())).mutate((set) => set.add(1));
  await using storage = await restored(await backupOf(node, first), now + 3_600_000);
  await storage.open();
  const plan = async (at: number) => (await planRestore(exportGroups(storage, { history: true }), { at }).next()).value;
  expect(await plan(now + 1_800_000)).toMatchObject({ kind: "unreachable" });
  expect(await plan(now + 7_200_000)).toMatchObject({ kind: "state" });
});

test.each([1, 2])("the time before %i re-creations of a restored group is out of reach", async (times) => {
  const [stage, first, at] = [new Stage(), newStorage(), Date.now() - 1];
  const former = await stage.start({ storage: first });
  await (await former.open("g", map)).mutate((m) => m.set("a", 1));
  const storage = createGroupStore(stage.near.storage());
  await storage.open();
  await importGroups(storage, await backupOf(former, first), renewal());
  await storage.close();
  const node = await stage.start({ storage });
  for (let n = 0; n < times; n++) {
    await node.delete("g");
    await (await node.open("g", map, { recreate: true })).mutate((m) => m.set("b", 1));
  }
  await node.snapshot();
  const plan = planRestore(exportGroups(storage, { history: true }), { at });
  expect((await plan.next()).value).toMatchObject({ kind: "unreachable" });
});

test("a client keeps each state that it sets aside in one epoch", async () => {
  const stage = new Stage();
  const [far, near] = [await stage.peer("client"), await stage.node("client")];
  await (await far?.open("g", map))?.mutate((m) => m.set("a", 1));
  await far?.delete("g");
  for (const key of ["first", "second", "third"]) {
    const here = await near.open("g", map);
    await here.mutate((m) => m.set(key, 1));
    here.close();
    await near.connect("memory:/far");
    await expect.poll(() => near.group("g"), SOON).toBeUndefined();
    await near.disconnect("far");
  }
  const states = await Promise.all((await near.listSetAside()).map(({ serial }) => near.readSetAside("g", 1, serial)));
  expect(states.map((state) => state?.value)).toEqual([{ first: 1 }, { second: 1 }, { third: 1 }]);
});
