// @module-tag deep
import { Random } from "@coppice/crdt/testing";
import { pnCounter } from "@coppice/crdt";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  type Query,
  type Range,
  type TableOf,
  count,
  defineTable,
  openTable,
  sum,
  transact,
  unchecked,
} from "../index.ts";
import { createNode } from "@coppice/replication";
import { Pair } from "../nodes.test-support.ts";

interface Item {
  readonly list: string;
  readonly n: number;
  readonly text?: string | number | null | boolean;
  readonly tags?: readonly string[];
}

const items = defineTable({
  name: "items",
  key: ["list", "n"],
  schema: unchecked<Item>(),
  fields: { votes: pnCounter },
  indexes: { text: "text", listText: ["list", "text"], tag: (item) => item.tags ?? [] },
});

type Items = TableOf<typeof items>;
type Row = NonNullable<ReturnType<Items["get"]>>;
type ItemRange = Range<Row, "text" | "listText" | "tag">;

const LISTS = ["a", "a\0b", "b", "é"];
const TEXTS = [null, false, true, -1.5, 0, 7, 70, "", "\x01", "x", "xy", "z"] as const;
const TAGS = ["red", "green", "blue"];

/** How values order, worked out from what the documentation says. */
function compareValues(a: unknown, b: unknown): number {
  const rank = (value: unknown): number =>
    value === undefined || value === null ? 0 : ["boolean", "number", "string"].indexOf(typeof value) + 1;
  if (rank(a) !== rank(b)) return rank(a) - rank(b);
  if (rank(a) === 0 || a === b) return 0;
  return (a as number) < (b as number) ? -1 : 1;
}

function compareAll(a: readonly unknown[], b: readonly unknown[]): number {
  for (const [index, value] of a.entries()) {
    const order = compareValues(value, b[index]);
    if (order !== 0) return order;
  }
  return 0;
}

const RANGES: readonly {
  readonly range: ItemRange;
  readonly takes: (row: Row) => boolean;
  readonly by: (row: Row) => readonly unknown[];
}[] = [
  { range: {}, takes: () => true, by: () => [] },
  { range: { eq: "a" }, takes: ({ list }) => list === "a", by: () => [] },
  { range: { eq: "a", gte: 2, lt: 4 }, takes: ({ list, n }) => list === "a" && n >= 2 && n < 4, by: () => [] },
  { range: { by: "text" }, takes: () => true, by: ({ text }) => [text] },
  { range: { by: "text", eq: null }, takes: ({ text }) => text === undefined || text === null, by: () => [] },
  {
    range: { by: "text", lte: 7 },
    takes: ({ text }) => typeof text === "boolean" || (typeof text === "number" && text <= 7),
    by: ({ text }) => [text],
  },
  {
    range: { by: "text", prefix: "x" },
    takes: ({ text }) => typeof text === "string" && text.startsWith("x"),
    by: ({ text }) => [text],
  },
  { range: { by: "text", prefix: "" }, takes: ({ text }) => typeof text === "string", by: ({ text }) => [text] },
  {
    range: { by: "listText", eq: "a\0b", gt: "x" },
    takes: ({ list, text }) => list === "a\0b" && typeof text === "string" && text > "x",
    by: ({ text }) => [text],
  },
  {
    range: { by: "tag", gt: "blue" },
    takes: ({ tags = [] }) => tags.some((tag) => tag > "blue"),
    by: ({ tags = [] }) => [[...tags].sort().find((tag) => tag > "blue")],
  },
  {
    range: { by: "tag", eq: "red", filter: ({ n }) => n % 2 === 0 },
    takes: ({ tags = [], n }) => tags.includes("red") && n % 2 === 0,
    by: () => [],
  },
];

/** What a range must give: from all rows, one by one. */
function expected(table: Items, { range, takes, by }: (typeof RANGES)[number]): readonly Row[] {
  const byKey = (row: Row): readonly unknown[] => [...by(row), row.list, row.n];
  return Array.from(table.rows())
    .filter(takes)
    .sort((a, b) => compareAll(byKey(a), byKey(b)))
    .slice(0, range.limit);
}

interface WatchedQuery {
  readonly range: (typeof RANGES)[number];
  readonly limit: number | undefined;
  readonly reverse: boolean;
  readonly query: Query<readonly Row[]>;
}

/** A table with queries of every kind on it, and a copy that is kept by what subscribers are told. */
interface Watched {
  readonly table: Items;
  readonly queries: readonly WatchedQuery[];
  readonly votes: Query<number>;
  readonly count: Query<number>;
  readonly mirror: Map<string, Row>;
  /** Rows that were told to have been other than what had been told before. */
  readonly surprises: unknown[];
}

function watch(table: Items): Watched {
  const queries = RANGES.flatMap((range) =>
    [undefined, 3].flatMap((limit) =>
      [false, true].map((reverse) => {
        const query = table.query({ ...range.range, reverse, ...(limit !== undefined && { limit }) });
        return { range, limit, reverse, query };
      }),
    ),
  );
  const votes = table.query(
    { by: "tag", eq: "red" },
    sum(({ votes: own }) => own),
  );
  const size = table.query({ by: "text", gt: 0 }, count);
  for (const query of [votes, size, ...queries.map((each) => each.query)]) query.subscribe(() => {});
  const mirror = new Map<string, Row>();
  const surprises: unknown[] = [];
  table.subscribe((changes) => {
    for (const { key, before, after } of changes) {
      const text = JSON.stringify(key);
      if (mirror.get(text) !== before) surprises.push(before);
      if (after === undefined) mirror.delete(text);
      else mirror.set(text, after);
    }
  });
  return { table, queries, votes, count: size, mirror, surprises };
}

/** Everything that was patched equals what is made anew. */
function check({ table, queries, votes, count: size, mirror, surprises }: Watched): void {
  for (const { range, limit, reverse, query } of queries) {
    // From the end a row with several values stands at its last.
    if (reverse && range.range.by === "tag") continue;
    const all = expected(table, range);
    const rows = (reverse ? all.toReversed() : all).slice(0, limit);
    const place = { ...range.range, reverse, ...(limit !== undefined && { limit }) };
    expect({ place, rows: query.getSnapshot() }).toEqual({ place, rows });
    expect({ place, rows: [...table.rows(place)] }).toEqual({ place, rows });
  }
  const rows = [...table.rows()];
  const red = rows.filter(({ tags = [] }) => tags.includes("red"));
  expect(votes.getSnapshot()).toBe(red.reduce((total, row) => total + row.votes, 0));
  expect(size.getSnapshot()).toBe(rows.filter(({ text }) => compareValues(text, 0) > 0).length);
  expect(new Set(mirror.values())).toEqual(new Set(rows));
  expect(surprises).toEqual([]);
}

class Unwanted extends Error {}

function randomWrite(table: Items, random: Random): void {
  const key = [random.pick(LISTS), random.below(6)] as const;
  const [list, n] = key;
  const dice = random.float();
  if (dice < 0.45) {
    const text = random.pick(TEXTS);
    const tags = TAGS.filter(() => random.chance(0.4));
    table.put({ list, n, ...(random.chance(0.8) && { text }), ...(tags.length > 0 && { tags }) });
  } else if (dice < 0.6) {
    table.delete(key);
  } else if (dice < 0.8) {
    if (table.has(key)) table.update(key, { text: random.pick(TEXTS) });
  } else if (dice < 0.95) {
    if (table.has(key)) table.change(key, ({ votes }) => votes.increment(random.below(5)));
  } else {
    table.deleteAll({ eq: list, gte: n });
  }
}

function randomTransaction(table: Items, random: Random): void {
  try {
    transact(() => {
      for (let left = random.below(4); left >= 0; left--) randomWrite(table, random);
      if (random.chance(0.5)) throw new Unwanted();
    });
  } catch (error) {
    if (!(error instanceof Unwanted)) throw error;
  }
}

describe("indexes, order and live results", () => {
  for (const seed of [1, 2, 3]) {
    it(`equal those made anew after every step: seed ${seed}`, async () => {
      const random = new Random(seed);
      await using pair = await Pair.start();
      const tables = await Promise.all([pair.a, pair.b].map(async (node) => watch(await openTable(node, items))));
      for (let step = 0; step < 60; step++) {
        const watched = random.pick(tables);
        if (random.chance(0.3)) randomTransaction(watched.table, random);
        else randomWrite(watched.table, random);
        check(watched);
        if (step % 20 === 10) pair.cut();
        if (step % 20 === 19) await pair.heal();
        else if (random.chance(0.3)) await new Promise((resolve) => setTimeout(resolve, 1));
        for (const each of tables) check(each);
      }
      await pair.converged();
      const [first, second] = tables.map(({ table }) => [...table.rows()]);
      expect(first).toEqual(second);
      for (const each of tables) check(each);
    });
  }
});

const users = defineTable({
  name: "users",
  key: "id",
  schema: unchecked<{ readonly id: string | number; readonly name?: string }>(),
  partitions: 3,
});

const id = fc.oneof(fc.string({ minLength: 1, maxLength: 3, unit: "binary" }), fc.integer(), fc.constant("$schema"));
const write = fc.oneof(
  fc.record({ op: fc.constant("put" as const), id, name: fc.string() }),
  fc.record({ op: fc.constant("delete" as const), id }),
  fc.record({ op: fc.constant("update" as const), id, name: fc.string() }),
  fc.record({ op: fc.constant("replace" as const), ids: fc.uniqueArray(id, { maxLength: 5 }) }),
  fc.constant({ op: "empty" as const }),
);

type Step = typeof write extends fc.Arbitrary<infer Value> ? Value : never;

async function change(table: TableOf<typeof users>, step: Step): Promise<unknown> {
  switch (step.op) {
    case "put":
      return table.put({ id: step.id, name: step.name }).result;
    case "delete":
      return table.delete(step.id).result;
    case "update":
      return table.has(step.id) && table.update(step.id, { name: step.name }).result;
    case "replace":
      return await table.replaceAll(step.ids.map((each) => ({ id: each })));
    case "empty":
      return table.deleteAll({}).result;
  }
}

/** The same, done to a map. */
function changeModel(model: Map<string | number, unknown>, step: Step): unknown {
  const { size } = model;
  switch (step.op) {
    case "delete":
      return model.delete(step.id);
    case "put":
    case "update": {
      if (step.op === "update" && !model.has(step.id)) return false;
      const row = { id: step.id, name: step.name };
      model.set(step.id, row);
      return row;
    }
    case "replace":
      model.clear();
      for (const each of step.ids) model.set(each, { id: each });
      return undefined;
    case "empty":
      model.clear();
      return size;
  }
}

describe("a table beside a map", () => {
  it("holds the same, in order, also when it is opened again", async () => {
    await fc.assert(
      fc.property(fc.array(write, { maxLength: 30 }), async (writes) => {
        await using node = await createNode({});
        const table = await openTable(node, users);
        const model = new Map<string | number, unknown>();
        for (const step of writes) {
          expect(await change(table, step)).toEqual(changeModel(model, step));
          expect(table.size).toBe(model.size);
        }
        for (const [key, row] of model) expect(table.get(key)).toEqual(row);
        const ordered = [...model.keys()].sort((a, b) => compareValues(a, b));
        const ids = Array.from(table.rows(), (row) => row.id);
        // The name that is taken stands before all other texts.
        expect(ids.filter((each) => each !== "$schema")).toEqual(ordered.filter((each) => each !== "$schema"));
        table.close();
        using again = await openTable(node, users);
        expect(Array.from(again.rows(), (row) => row.id)).toEqual(ids);
        await again.drop();
        expect(again.size).toBe(0);
      }),
      { seed: 20, numRuns: 40 },
    );
  });
});
