// What a deletion spares, and what a member knows to be confirmed. The device worlds of the simulation combine these with faults.
import { yjsDoc } from "@coppice/crdt/yjs";
import { type GroupId, memoryStorage } from "@coppice/storage";
import { expect, onTestFinished, test } from "vitest";
import { subdocumentId } from "../../core/group/subdocument-ids.ts";
import { inspect } from "../../inspect.ts";
import { Grove, notes } from "../../node/nodes.test-support.ts";
import type { Node } from "./node.ts";

/** Three members that have met. Each start dials those that are running. */
async function three(approach: "pairs" | "waits") {
  const grove = new Grove();
  onTestFinished(() => grove[Symbol.asyncDispose]());
  const storages = { a: memoryStorage(), b: memoryStorage(), c: memoryStorage() };
  const start = (name: keyof typeof storages) => {
    const transport = Object.assign(grove.network.transport(name), { approach });
    const peers = grove.nodes().map(({ id }) => id);
    return grove.start(name, peers, { storage: storages[name], transport, types: [notes, yjsDoc()] });
  };
  const stop = (...names: string[]) => Promise.all(names.map((name) => grove.stop(name)));
  const [a, b, c] = [await start("a"), await start("b"), await start("c")];
  await write(a, "title");
  for (const node of [a, b, c]) await node.deliver();
  return { grove, start, stop, a, b, c };
}

async function write(node: Node, key: string): Promise<void> {
  using list = await node.open("list", notes, { recreate: true });
  await list.mutate((map) => map.set(key, "1"));
}

test.for([
  { approach: "pairs", recreates: false, isUnseen: true },
  { approach: "pairs", recreates: true, isUnseen: true },
  { approach: "pairs", recreates: true, isUnseen: false },
  { approach: "pairs", recreates: false, isUnseen: false },
  { approach: "waits", recreates: false, isUnseen: true },
] as const)("a deletion made offline arrives after restarts: %o", async ({ approach, recreates, isUnseen }) => {
  const { grove, start, stop, c } = await three(approach);
  await stop("a", "b");
  await c.delete("list");
  if (recreates) await write(c, "new");
  await stop("c");
  const [writer] = [await start("a"), await start("b")];
  if (isUnseen) await write(writer, "work");
  await writer.deliver();
  await stop("a", "b");
  // The writer hears of it from a third member.
  for (const [author, name] of [
    ["c", "b"],
    ["b", "a"],
  ] as const) {
    await start(author);
    const node = await start(name);
    await expect.poll(() => node.group("list")?.epoch).toBe(recreates ? 3 : 2);
    await grove.converged();
    const isKept = isUnseen && approach === "pairs";
    expect((await node.readSetAside("list", 1))?.value).toEqual(isKept ? { title: "1", work: "1" } : undefined);
    expect(grove.notices.splice(0).filter(({ code }) => code === "SET_ASIDE")).toHaveLength(Number(isKept));
    await stop(author, name);
  }
});

test("the deletion of a document spares the subdocuments that its author never saw", async () => {
  const { start, stop, a, c } = await three("pairs");
  const [root, seen, unseen] = [["book"], subdocumentId(["book"], "seen"), subdocumentId(["book"], "unseen")];
  const type = async (node: Node, id: GroupId) => {
    using replica = await node.open(id, yjsDoc());
    await replica.mutate(({ doc }) => doc.getText("text").insert(0, "x"));
    await node.deliver();
  };
  for (const id of [root, seen]) await type(a, id);
  await stop("a", "b");
  await c.delete(root);
  await stop("c");
  const [writer] = [await start("a"), await start("b")];
  await type(writer, unseen);
  await stop("b");
  await start("c");
  await expect.poll(() => [seen, unseen].map((id) => writer.group(id)?.epoch)).toEqual([2, 2]);
  expect((await writer.listSetAside()).map(({ id }) => id)).toEqual([unseen]);
});

test.for(["pairs", "waits"] as const)("a member that %s counts its unsent writes across restarts", async (approach) => {
  const { start, stop, a } = await three(approach);
  const unsent = async (node: Node) => (await inspect(node)).map((row) => row.unsent);
  await stop("b", "c");
  expect(await unsent(a)).toEqual([0]);
  for (const count of [0, 1]) {
    await stop("a");
    const node = await start("a");
    expect(await unsent(node)).toEqual([count]);
    await write(node, "offline");
    expect(await unsent(node)).toEqual([count + 1]);
  }
});

test("a device counts its deletion as unsent until another has it", async () => {
  const { start, stop, a } = await three("pairs");
  await stop("b", "c");
  await a.delete("list");
  await stop("a");
  const node = await start("a");
  expect(await inspect(node)).toMatchObject([{ group: "list", unsent: 1 }]);
  await start("b");
  await node.deliver();
  await stop("a", "b");
  expect(await inspect(await start("a"))).toEqual([]);
});
