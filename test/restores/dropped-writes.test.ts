// @module-tag deep
// What becomes of a member's writes that a restore drops.
import { CLOCK_EPOCH_MS, gCounter } from "coppice";
import { expect, test } from "vitest";
import { Stage } from "../acknowledgements/roles.ts";
import { ACK, SOON, backupOf, newStorage, restored } from "./restored.ts";

const EARLIER = CLOCK_EPOCH_MS + 60_000_001_000;

async function backups(stage: Stage) {
  const storage = newStorage();
  await using node = await stage.start({ storage });
  await (await node.open("n", gCounter)).mutate((n) => n.increment(10));
  const state = await backupOf(node, storage);
  await node.delete("n");
  return { state, deletion: await backupOf(node, storage) };
}

test.each(["state", "deletion"] as const)("an awaited write rejects when a restored %s arrives", async (kind) => {
  const stage = new Stage();
  const files = await backups(stage);
  await stage.peer("member", { storage: await restored(files[kind]) });
  const near = await stage.node("member", { storage: await restored(files.state, EARLIER) });
  const write = (await near.open("n", gCounter)).mutate((n) => n.increment(), { ...ACK, timeoutMs: 8000 });
  await near.connect("memory:/far");
  await expect(write).rejects.toMatchObject({ code: "GROUP_DELETED", message: expect.stringContaining("restored") });
  expect(await near.readSetAside("n", 60_000_001)).toMatchObject({ value: 11 });
});

test.each(["member", "client"] as const)(
  "a %s's kept write survives a peer without the restored state",
  async (role) => {
    const [stage, storage, at] = [new Stage(), newStorage(), Date.now() + 60_000];
    const near = await stage.node(role, { storage, heartbeatMs: 10 });
    const here = await near.open("n", gCounter);
    const write = here.mutate((n) => n.increment(), ACK).then(() => "counted", String);
    const whole = await restored(await backupOf(near, storage), at);
    // Like a member that has entered the epoch, and has written before the state has arrived.
    const far = await stage.peer(role, {
      storage: await restored((await backups(stage)).state, at),
      types: [gCounter],
      ...(role === "client" && { transport: stage.network.transport("members") }),
    });
    await near.connect("memory:/far");
    await expect.poll(() => near.group("n")?.epoch, SOON).toBeGreaterThan(1);
    await new Promise((resolve) => setTimeout(resolve, 100));
    await stage.start({ transport: stage.network.transport("whole"), storage: whole, types: [gCounter] });
    await far?.connect("memory:/whole");
    expect([await write, here.value()]).toEqual(["counted", 11]);
  },
);

test("a member keeps nothing of a group that was restored with all its writes, and then deleted", async () => {
  const stage = new Stage();
  const { state } = await backups(stage);
  const near = await stage.node("member", { types: [gCounter], storage: await restored(state, EARLIER) });
  await (await stage.peer("member", { storage: await restored(state) }))?.delete("n");
  await near.connect("memory:/far");
  await expect.poll(() => near.group("n")?.phase, SOON).toBe("deleted");
  await near.sync();
  expect(await near.listSetAside()).toEqual([]);
});

test("a deletion that is restored a second after another restore sets confirmed writes aside", async () => {
  const [stage, at] = [new Stage(), EARLIER];
  const { state, deletion } = await backups(stage);
  const near = await stage.node("member", { types: [gCounter], storage: await restored(state, at) });
  const other = await stage.start({ transport: stage.network.transport("other"), storage: await restored(state, at) });
  await other.connect("memory:/near");
  await (await other.open("n", gCounter)).mutate((n) => n.increment(), ACK);
  await other.close();
  await stage.peer("member", { storage: await restored(deletion, at + 1000) });
  await near.connect("memory:/far");
  await expect.poll(() => near.group("n")?.phase, SOON).toBe("deleted");
  expect(await near.readSetAside("n", 60_000_001)).toMatchObject({ value: 11 });
});

test("a member sets its state aside when another member passes a restored deletion on", async () => {
  const stage = new Stage();
  const { state, deletion } = await backups(stage);
  const near = await stage.node("member", { types: [gCounter], storage: await restored(state, EARLIER) });
  const other = await stage.start({
    transport: stage.network.transport("other"),
    storage: await restored(state, EARLIER),
  });
  await near.connect("memory:/other");
  await (await near.open("n", gCounter)).mutate((n) => n.increment(), ACK);
  await stage.peer("member", { storage: await restored(deletion) });
  await other.connect("memory:/far");
  await expect.poll(() => near.group("n")?.phase, SOON).toBe("deleted");
  expect(await near.readSetAside("n", 60_000_001)).toMatchObject({ value: 11 });
});
