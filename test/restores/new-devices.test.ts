// Nodes that write to a restored group before they know its epoch.
// @module-tag deep
import { gCounter } from "coppice";
import { yjsDoc } from "coppice/yjs";
import { describe, expect, test } from "vitest";
import { type Role, Stage } from "../acknowledgements/roles.ts";
import { ACK, SOON, backupOf, newStorage, restored } from "./restored.ts";

const note = yjsDoc({ body: "text" });
const types = [gCounter, note];

/** A peer with a restored counter of 10 and a restored note, and a node that has never met it. */
async function meet(role: Role, restoredAt?: number) {
  const [stage, storage] = [new Stage(), newStorage()];
  const first = await stage.start({ types, storage });
  await (await first.open("n", gCounter)).mutate((n) => n.increment(10));
  await (await first.open("note", note)).mutate(({ doc }) => doc.getText("body").insert(0, "a"));
  const far = await stage.peer(role, { types, storage: await restored(await backupOf(first, storage), restoredAt) });
  if (far === undefined) throw new Error("the role has no peer");
  if (role.startsWith("tab")) await stage.node(role, { types });
  return { stage, far, near: await stage.node(role, { types }) };
}

describe.each(["client", "tab of a client"] as const)("a new %s", (role) => {
  test("keeps what it writes after the restore, also while it connects", async () => {
    const { near, far } = await meet(role);
    const [here, there] = [await near.open("n", gCounter), await far.open("n", gCounter)];
    const writes = [here.mutate((n) => n.increment(), ACK)];
    const connecting = near.connect("memory:/far");
    while (here.status.epoch === 1) {
      writes.push(
        here.mutate((n) => n.increment(), ACK),
        there.mutate((n) => n.increment()),
      );
      await new Promise((resolve) => setTimeout(resolve, 1));
    }
    await Promise.all([connecting, ...writes]);
    await expect.poll(() => [here.value(), there.value()], SOON).toEqual([10 + writes.length, 10 + writes.length]);
    expect(await near.listSetAside()).toEqual([]);
  });

  test.each(["", "a"])("keeps the Y.Doc to which its editor is bound, with the text '%s'", async (typed) => {
    const { near, far } = await meet(role);
    const [here, there] = [await near.open("note", note), await far.open("note", note)];
    const text = here.read(({ doc }) => doc.getText("body"));
    text.insert(0, typed);
    await near.connect("memory:/far");
    await expect.poll(() => text.toJSON(), SOON).toBe(`${typed}a`);
    text.insert(0, "b");
    await expect.poll(() => there.value(), SOON).toEqual({ body: `b${typed}a` });
  });

  test("sets aside what it wrote before the restore, and does not acknowledge the write", async () => {
    const { near } = await meet(role, Date.now() + 3_600_000);
    const here = await near.open("n", gCounter);
    const outcome = here.mutate((n) => n.increment(), ACK).catch((error: unknown) => error);
    await near.sync();
    await near.connect("memory:/far");
    expect(await outcome).toMatchObject({ code: "FORBIDDEN" });
    await expect.poll(() => here.value(), SOON).toBe(10);
    expect(await near.readSetAside("n", 1)).toMatchObject({ value: 1 });
  });
});

test("a new client keeps its writes across a restart", async () => {
  const { stage, near, far } = await meet("client");
  await (await near.open("n", gCounter)).mutate((n) => n.increment());
  await near.close();
  await (await stage.node("client", { types })).connect("memory:/far");
  const there = await far.open("n", gCounter);
  await expect.poll(() => there.value(), SOON).toBe(11);
});

test("the only writer of a group does not bring back dropped writes, though its clock is ahead", async () => {
  const [stage, storage] = [new Stage(), newStorage()];
  const near = await stage.node("member", { types, storage });
  const here = await near.open("n", gCounter);
  await here.mutate((n) => n.increment(10));
  const backup = await backupOf(near, storage);
  await here.mutate((n) => n.increment(500));
  await stage.peer("member", { types, storage: await restored(backup) });
  await near.connect("memory:/far");
  await expect.poll(() => here.value(), SOON).toBe(10);
});

test("a new member sets aside what it has confirmed to others, whatever the clocks say", async () => {
  const { stage, near } = await meet("member", Date.now() + 3_600_000);
  const other = await stage.start({ types, transport: stage.network.transport("other") });
  await other.connect("memory:/near");
  await (await other.open("n", gCounter)).mutate((n) => n.increment(), ACK);
  await other.close();
  await near.connect("memory:/far");
  await expect.poll(() => near.readSetAside("n", 1), SOON).toMatchObject({ value: 1 });
});

test("a new member sets a document aside, which may be an editor's former copy", async () => {
  const { near } = await meet("member");
  const here = await near.open("note", note);
  await here.mutate(({ doc }) => doc.getText("body").insert(0, "b"));
  await near.connect("memory:/far");
  await expect.poll(() => here.value(), SOON).toEqual({ body: "a" });
  expect(await near.readSetAside("note", 1)).toMatchObject({ value: { body: "b" } });
});
