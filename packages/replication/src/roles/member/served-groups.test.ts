import { gCounter } from "@coppice/crdt";
import { SimulatedDisk } from "@coppice/storage/testing";
import { expect, test } from "vitest";
import { Grove } from "../../node/nodes.test-support.ts";

test("groups that callers read or peers write to get the higher limit, and those of a join do not", async () => {
  await using grove = new Grove();
  const source = await grove.start("a");
  const counters = await Promise.all(Array.from({ length: 30 }, (_, index) => source.open(["c", index], gCounter)));
  for (const counter of counters) await counter.mutate((c) => c.increment());
  const node = await grove.start("b", ["a"], {
    storage: new SimulatedDisk().backend(),
    idleGraceMs: 3_600_000,
    limits: { idleBytesMax: 1 },
    servedBytesMax: 20_000,
    heartbeatMs: 20,
  });
  const loaded = () =>
    [...node.groups({ sorted: true })].filter(({ phase }) => phase === "active").map(({ id }) => id[1]);
  await node.caughtUp();
  await expect.poll(loaded).toEqual([]);

  (await node.open(["c", 1], gCounter)).close();
  await counters[2]?.mutate((c) => c.increment(), { ack: { replicas: 1 } });
  await node.recover();
  await expect.poll(loaded).toEqual([1, 2]);

  for (const { id } of counters) (await node.open(id, gCounter)).close();
  await expect.poll(() => loaded().length).toBeLessThan(10);
  expect(loaded().length).toBeGreaterThan(2);
});
