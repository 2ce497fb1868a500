// How long a program's node reports a loss.
import { mkdtemp, readFile, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gCounter } from "@coppice/crdt";
import { createDomains, createGroupStore, memoryStorage, repairStorage } from "@coppice/storage";
import { levelStorage } from "@coppice/storage/level";
import { expect, onTestFinished, test, vi } from "vitest";
import { Grove } from "../../node/nodes.test-support.ts";
import { NodeInternals } from "./node-internals.ts";
import type { Node } from "./node.ts";

const on = (data: string) => ({ storage: levelStorage(data), redialKnownPeers: false });

async function reviewed(node: Node): Promise<string[]> {
  await new NodeInternals(node).health.losses.review();
  return node.conditions().map(({ kind, damage }) => damage ?? kind);
}

/** `a` has stopped with a damaged log. Its peers have all 20 groups. */
async function damaged(grove: Grove, ...peers: string[]): Promise<string> {
  const data = await mkdtemp(join(tmpdir(), "coppice-losses-"));
  onTestFinished(() => rm(data, { recursive: true, force: true }));
  const a = await grove.start("a", [], on(data));
  for (const peer of peers) {
    await grove.start(peer, [], { peerExchange: false });
    await a.connect(`memory:/${peer}`);
  }
  for (let id = 0; id < 20; id++) await (await a.open(["n", id], gCounter)).mutate((n) => n.increment());
  await grove.converged();
  await grove.stop("a");
  const log = join(data, "db", (await readdir(join(data, "db"))).find((name) => name.endsWith(".log")) ?? "");
  await writeFile(log, (await readFile(log)).fill(0x55, 1000, 1016));
  return data;
}

test.for<[string, (data: string) => Promise<void>]>([
  ["the node", async () => {}],
  [
    "a start that failed",
    async (data) => {
      await using store = createGroupStore(levelStorage(data), { onDamage() {} });
      await store.open();
    },
  ],
  [
    "a repair",
    async (data) => {
      await using backend = levelStorage(data);
      await backend.open();
      await repairStorage(backend);
    },
  ],
])("a loss that %s has found stays until it is acknowledged", async ([, find]) => {
  await using grove = new Grove();
  const data = await damaged(grove);
  await find(data);
  expect(await reviewed(await grove.start("a", [], on(data)))).toContain("lost");
  await grove.stop("a");
  const a = await grove.start("a", [], { storage: createDomains({ adapter: levelStorage(data) }) });
  expect(await reviewed(a)).toContain("lost");
  await a.acknowledgeLoss();
  expect(await reviewed(a)).toEqual([]);
  await grove.stop("a");
  const again = await grove.start("a", [], on(data));
  expect(await reviewed(again)).toEqual([]);
  await grove.stop("a");
  await using backend = levelStorage(data);
  await backend.open();
  expect(await repairStorage(backend)).toMatchObject({ before: { damaged: 0 }, degraded: [] });
});

test("a loss ends once every member was compared", async () => {
  await using grove = new Grove();
  const data = await damaged(grove, "b", "c");
  const a = await grove.start("a", ["b"], { ...on(data), peerExchange: false });
  await a.caughtUp();
  expect(await reviewed(a)).toEqual(["lost", "members-missing"]);
  await a.connect("memory:/c");
  await expect.poll(() => a.conditions()).toEqual([]);
  await grove.stop("a");
  const again = await grove.start("a", [], on(data));
  expect([again.countGroups().get("n"), await reviewed(again)]).toEqual([20, ["members-missing"]]);
});

test("a member that joins later does not end a loss", async () => {
  await using grove = new Grove();
  const data = await damaged(grove);
  await grove.start("a", [], on(data));
  await (await grove.start("b", ["a"])).caughtUp();
  await grove.stop("a");
  const a = await grove.start("a", ["b"], on(data));
  await a.caughtUp();
  expect(await reviewed(a)).toEqual(["lost"]);
});

test("nor does one that replicates other domains", async () => {
  await using grove = new Grove();
  const data = await damaged(grove, "b");
  await grove.stop("b");
  await grove.start("b", [], { domains: ["other"] });
  const a = await grove.start("a", ["b"], on(data));
  await a.caughtUp();
  expect(await reviewed(a)).toEqual(["lost"]);
});

test("a group without a readable record is named, and a failed acknowledgement keeps that", async () => {
  await using grove = new Grove();
  const storage = memoryStorage();
  await (await (await grove.start("a", [], { storage })).open("c", gCounter)).mutate((n) => n.increment());
  await grove.stop("a");
  await storage.open();
  for await (const page of storage.scan({ prefix: "c" }))
    await storage.write(page.map(({ key, value }) => ({ op: "put", key, value: value.slice(1) })));
  await storage.close();
  const a = await grove.start("a", [], { storage });
  vi.spyOn(storage, "writeSecret").mockRejectedValue(new Error("no space"));
  await expect(a.acknowledgeLoss()).rejects.toThrow("no space");
  expect(a.conditions()).toMatchObject([{ kind: "damaged", damage: "lost", groups: ["c"] }]);
});
