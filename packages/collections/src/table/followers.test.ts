import { Random } from "@coppice/crdt/testing";
import { createNode } from "@coppice/replication";
import { describe, expect, it, vi } from "vitest";
import { seeds } from "../../../../scripts/seeds.mjs";
import { type Range, type TableOf, count, defineTable, openTable, transact, unchecked } from "../index.ts";
import type { OpenTable } from "./open-table.ts";
import { RowsQuery } from "./query.ts";

interface Item {
  readonly list: string;
  readonly n: number;
  readonly rank: number;
  readonly tags: readonly string[];
}

const items = defineTable({
  name: "items",
  key: ["list", "n"],
  schema: unchecked<Item>(),
  indexes: { rank: "rank", listRank: ["list", "rank"], tag: (item) => item.tags },
});

type Items = TableOf<typeof items>;
type ItemRange = Range<Item, "rank" | "listRank" | "tag">;

const WORDS = ["a", "ab", "abc", "b", "ba", "c"];

function drawRange(random: Random): ItemRange {
  const [word, low] = [random.pick(WORDS), random.below(12)];
  const high = low + random.below(5);
  const range = random.pick<ItemRange>([
    {},
    { eq: word },
    { eq: [word, low] },
    { prefix: word },
    { eq: word, gt: low },
    { by: "rank", eq: low },
    { by: "rank", gte: low, lte: high },
    { by: "rank", lt: high },
    { by: "listRank", eq: word, gte: low, lt: high },
    { by: "tag", eq: word },
    { by: "tag", prefix: word },
    { by: "tag", gt: word },
  ]);
  return { ...range, reverse: random.below(2) === 0, ...(random.below(4) === 0 && { filter: ({ n }) => n % 2 === 0 }) };
}

/** A subscriber, and a fresh read of what it follows. */
interface Subscriber {
  readonly subscribe: (onChange: () => void) => () => void;
  readonly live: () => readonly unknown[];
  readonly fresh: () => readonly unknown[];
}

function drawSubscriber(random: Random, table: Items): Subscriber {
  const kind = random.below(5);
  if (kind === 0) {
    const key = [random.pick(WORDS), random.below(12)] as const;
    const read = (): unknown[] => [table.get(key)];
    return { subscribe: (fn) => (table as unknown as OpenTable)["~subscribeRow"](key, fn), live: read, fresh: read };
  }
  const range = { ...drawRange(random), ...(kind > 2 && { limit: random.below(4) }) };
  if (kind === 1) {
    const { subscribe, getSnapshot } = table.query(range, count);
    return { subscribe, live: () => [getSnapshot()], fresh: () => [[...table.rows(range)].length] };
  }
  const { subscribe, getSnapshot } = table.query(range);
  return { subscribe, live: getSnapshot, fresh: () => [...table.rows(range)] };
}

function write(random: Random, table: Items): void {
  const [list, n] = [random.pick(WORDS), random.below(12)];
  const tags = WORDS.filter(() => random.below(4) === 0);
  if (random.below(3) === 0) void table.delete([list, n]);
  else void table.put({ list, n, rank: random.below(12), tags });
}

function isSame(a: readonly unknown[], b: readonly unknown[]): boolean {
  return a.length === b.length && a.every((item, index) => item === b[index]);
}

describe("many live queries", () => {
  it.each(seeds(4))("equal fresh ones, and only the changed ones notify, in order: seed %i", async (seed) => {
    const random = new Random(seed);
    await using node = await createNode({ types: [items.type] });
    const table = await openTable(node, items);
    const open = new Map<Subscriber, () => void>();
    let told: Subscriber[] = [];
    for (let step = 0; step < 100; step++) {
      while (open.size < 80) {
        const subscriber = drawSubscriber(random, table);
        open.set(
          subscriber,
          subscriber.subscribe(() => told.push(subscriber)),
        );
      }
      const former = new Map(Array.from(open.keys(), (subscriber) => [subscriber, subscriber.fresh()] as const));
      told = [];
      void transact(() =>
        Array.from({ length: 1 + random.below(step % 10 === 0 ? 150 : 4) }, () => write(random, table)),
      );
      const changed = [...open.keys()].filter((each) => !isSame(each.fresh(), former.get(each) ?? []));
      const isQuery = ({ live, fresh }: Subscriber): boolean => live !== fresh;
      expect(isSame(told.filter(isQuery), changed.filter(isQuery))).toBe(true);
      expect(told.length === changed.length && changed.every((each) => told.includes(each))).toBe(true);
      expect([...open.keys()].filter(({ live, fresh }) => !isSame(live(), fresh()))).toEqual([]);
      for (const [subscriber, stop] of open) if (random.below(20) === 0 && open.delete(subscriber)) stop();
    }
  });

  it("see a row only if it is in their range, and before their limit", async () => {
    await using node = await createNode({ types: [items.type] });
    const table = await openTable(node, items);
    await table.putAll(Array.from({ length: 300 }, (_, n) => ({ list: "a", n, rank: n, tags: [`t${n}.`] })));
    for (let n = 0; n < 300; n++) {
      const ranges: ItemRange[] = [
        { eq: ["a", n] },
        { by: "rank", gte: n, limit: 1 },
        { by: "rank", lte: n, limit: 1, reverse: true },
        { by: "tag", prefix: `t${n}.` },
      ];
      for (const range of ranges) table.query(range).subscribe(() => {});
    }
    using move = vi.spyOn(RowsQuery.prototype, "move");
    using tell = vi.spyOn(RowsQuery.prototype, "tell");
    void table.update(["a", 150], { tags: ["t150.", "other"] });
    expect([move.mock.calls.length, tell.mock.calls.length]).toEqual([4, 4]);
  });
});
