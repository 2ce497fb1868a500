// What becomes of a member's writes that a restore drops.
import { CLOCK_EPOCH_MS, gCounter } from "coppice";
import { expect, test } from "vitest";
import { Stage } from "../acknowledgements/roles.ts";
import { ACK, SOON, backupOf, newStorage, restored } from "./restored.ts";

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
  await stage.peer("member", { storage: await restored((await backups(stage))[kind]) });
  const near = await stage.node("member");
  const write = (await near.open("n", gCounter)).mutate((n) => n.increment(), { ...ACK, timeoutMs: 8000 });
  await near.connect("memory:/far");
  await expect(write).rejects.toMatchObject({ code: "GROUP_DELETED", message: expect.stringContaining("restored") });
  expect(await near.readSuperseded("n", 1)).toMatchObject({ value: 1 });
});

test("a deletion that is restored a second after another restore sets confirmed writes aside", async () => {
  const [stage, at] = [new Stage(), CLOCK_EPOCH_MS + 60_000_001_000];
  const { state, deletion } = await backups(stage);
  const near = await stage.node("member", { types: [gCounter], storage: await restored(state, at) });
  const other = await stage.start({ transport: stage.network.transport("other"), storage: await restored(state, at) });
  await other.connect("memory:/near");
  await (await other.open("n", gCounter)).mutate((n) => n.increment(), ACK);
  await other.close();
  await stage.peer("member", { storage: await restored(deletion, at + 1000) });
  await near.connect("memory:/far");
  await expect.poll(() => near.group("n")?.phase, SOON).toBe("deleted");
  expect(await near.readSuperseded("n", 60_000_001)).toMatchObject({ value: 11 });
});
