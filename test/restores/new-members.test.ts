// Members that write to a group before they know that it was restored or created again.
// @module-tag deep
import { type Node, createGroupStore, gCounter, importGroups, lwwMap } from "coppice";
import { describe, expect, test } from "vitest";
import { Stage } from "../acknowledgements/roles.ts";
import { ACK, SOON, backupOf, newStorage, restored } from "./restored.ts";

const map = lwwMap<string>();
const types = [gCounter, map];

async function write(node: Node) {
  await (await node.open("n", gCounter, { recreate: true })).mutate((n) => n.increment(42));
  await (await node.open("m", map, { recreate: true })).mutate((m) => m.set("old", ""));
}

async function recreate(node: Node) {
  await Promise.all([node.delete("n"), node.delete("m")]);
  await write(node);
}

/** A member with a counter of 42 and a map, both in a later epoch. */
async function cluster(history: string, restoredAt?: number) {
  const [stage, storage] = [new Stage(), newStorage()];
  const first = await stage.start({ types, storage });
  await write(first);
  const copy = history.includes("restored") ? await restored(await backupOf(first, storage), restoredAt) : newStorage();
  const far = (await stage.peer("member", { types, storage: copy })) as Node;
  if (history.includes("recreated")) await write(far).then(() => recreate(far));
  return { stage, far, there: await far.open("n", gCounter) };
}

describe.each(["restored", "recreated", "restored and recreated"])("in a %s group, a new member", (history) => {
  test.each(["member", "selecting member", "tab"])("keeps and acknowledges its writes as a %s", async (kind) => {
    const { stage, there } = await cluster(history);
    stage.network.setFaults({ delayMs: [10, 10] });
    if (kind === "tab") await stage.node("tab of a member", { types });
    const options = { types, ...(kind === "selecting member" && { replicate: "opened" as const }) };
    const near = await stage.node(kind === "tab" ? "tab of a member" : "member", options);
    const here = await near.open("n", gCounter);
    const writes = [here.mutate((n) => n.increment(), ACK)];
    const connecting = near.connect("memory:/far");
    while (here.status.epoch === 1 && writes.length < 20_000) {
      writes.push(
        here.mutate((n) => n.increment(), ACK),
        there.mutate((n) => n.increment()),
      );
      await new Promise((resolve) => setTimeout(resolve, 2));
    }
    await expect.poll(() => [here.value(), there.value()], SOON).toEqual([42 + writes.length, 42 + writes.length]);
    await Promise.all([connecting, ...writes]);
    expect(await near.listSetAside()).toEqual([]);
  });
});

test("a new member keeps the writes of earlier runs since a restore, also those that only a snapshot holds", async () => {
  const { stage, far, there } = await cluster("restored");
  for (const key of ["a", "b"]) {
    await using near = await stage.node("member", { types });
    await (await near.open("n", gCounter)).mutate((n) => n.increment());
    await (await near.open("m", map)).mutate((m) => m.set(key, "x".repeat(100_000)));
    await near.snapshot("m");
  }
  const near = await stage.node("member", { types });
  await near.connect("memory:/far");
  const seen = async (node: Node) => Object.keys((await node.open("m", map)).value()).toSorted();
  await expect.poll(async () => [there.value(), await seen(far)], SOON).toEqual([44, ["a", "b", "old"]]);
  await expect.poll(() => seen(near), SOON).toEqual(["a", "b", "old"]);
  await Promise.all([near.close(), far.close()]);
  expect(await seen(await stage.node("member", { types }))).toEqual(["a", "b", "old"]);
});

test("a new member sets aside what it wrote before the restore", async () => {
  const { stage } = await cluster("restored", Date.now() + 3_600_000);
  const near = await stage.node("member", { types });
  const here = await near.open("n", gCounter);
  await here.mutate((n) => n.increment());
  await near.connect("memory:/far");
  await expect.poll(() => here.value(), SOON).toBe(42);
  await expect.poll(() => near.readSetAside("n", 1), SOON).toMatchObject({ value: 1 });
});

test.each(["before", "after"])(
  "writes from %s the first link do not return once a peer has deleted them",
  async (when) => {
    const stage = new Stage();
    const options = { types, syncIntervalMs: 3_600_000 };
    const [far, near] = [(await stage.peer("member", options)) as Node, await stage.node("member", options)];
    // With more groups than its peer, the member does not learn the result of the comparison, and stays new.
    await (await near.open("other", gCounter)).mutate((n) => n.increment());
    const [here, there] = [await near.open("n", gCounter), await far.open("n", gCounter)];
    if (when === "after") await near.connect("memory:/far");
    await here.mutate((n) => n.increment());
    await near.connect("memory:/far");
    await expect.poll(() => there.value(), SOON).toBe(1);
    stage.network.partition("near", "far");
    await near.disconnect("far");
    await far.delete("n");
    await write(far);
    stage.network.heal();
    await near.connect("memory:/far");
    await expect.poll(() => [here.value(), there.value()], SOON).toEqual([42, 42]);
  },
);

test("a member that starts from its own export is not new, also after a restart", async () => {
  const { stage, there } = await cluster("restored");
  const [storage, copy] = [newStorage(), createGroupStore(stage.near.storage())];
  const former = await stage.node("member", { types, storage });
  await (await former.open("n", gCounter)).mutate((n) => n.increment());
  await copy.open();
  await importGroups(copy, await backupOf(former, storage));
  await Promise.all([copy.close(), former.close()]);
  await (await stage.node("member", { types })).close();
  const near = await stage.node("member", { types });
  const here = await near.open("n", gCounter);
  await near.connect("memory:/far");
  await expect.poll(() => [here.value(), there.value()], SOON).toEqual([42, 42]);
});
