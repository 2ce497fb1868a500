import { gCounter } from "@coppice/crdt";
import { type Node, createMemoryNetwork, createNode } from "@coppice/replication";
import { setImmediate, setTimeout } from "node:timers/promises";
import { NodeInternals } from "@coppice/replication/internal";
import { expect, onTestFinished, test, vi } from "vitest";
import { CatchUpWatch, type ReadyWhen } from "./catch-up-watch.ts";

async function write(node: Node, from: number, to: number): Promise<void> {
  for (let index = from; index < to; index++) {
    using counter = await node.open(["c", index], gCounter);
    void counter.mutate((c) => c.increment(1));
  }
}

function watchOf(node: Node, when: ReadyWhen, expectsPeers = true): CatchUpWatch {
  const watch = new CatchUpWatch(new NodeInternals(node), when, expectsPeers);
  onTestFinished(() => watch.close());
  return watch;
}

// The ids decide who begins the comparison, and the numbers of groups who finds the differences.
test.each(["a", "z"].flatMap((name) => [0, 4, 300, 700].map((own) => [name, own] as const)))(
  "node %s with %i groups is caught up only once it has all 300 of its peer",
  async (name, own) => {
    const network = createMemoryNetwork();
    const options = { types: [gCounter], syncIntervalMs: 3_600_000 };
    await using peer = await createNode({ ...options, transport: network.transport("m") });
    await using node = await createNode({ ...options, transport: network.transport(name) });
    await write(peer, 0, 300);
    await write(node, 0, own);
    const [strict, lenient] = [watchOf(node, "caught-up"), watchOf(node, "serving")];
    expect([strict.look(), lenient.look()]).toEqual([
      expect.stringContaining("is waiting for a connection"),
      undefined,
    ]);
    void node.connect(peer.addresses()[0] ?? "");
    const events = (): number => [...node.groups()].reduce((sum, group) => sum + group.events, 0);
    let wasFarBehind = false;
    while (strict.look() !== undefined) {
      wasFarBehind ||= lenient.look() !== undefined;
      // With more groups than its peer it waits a second for a list.
      await (own > 300 ? setTimeout(2) : setImmediate());
    }
    expect(events()).toBe(300 + own);
    expect(new NodeInternals(node).backlog()).toEqual({ peers: 1, isCompared: true, groups: 0 });
    expect(wasFarBehind || own >= 300).toBe(true);
  },
);

test("a node that finds nobody becomes ready after a while, and one that expects nobody at once", async () => {
  await using node = await createNode({ types: [] });
  expect(watchOf(node, "caught-up", false).look()).toBeUndefined();
  const watch = watchOf(node, "caught-up");
  expect(watch.look()).toBeDefined();
  const clock = vi.spyOn(performance, "now").mockReturnValue(performance.now() + 10_001);
  onTestFinished(() => clock.mockRestore());
  expect(watch.look()).toBeUndefined();
});
