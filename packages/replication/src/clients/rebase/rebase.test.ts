import {
  type AnyCrdtType,
  type Dot,
  type MutatorOf,
  UndoHistory,
  VersionVector,
  boundedCounter,
  gCounter,
  jsonMap,
  list,
  lwwMap,
  orLog,
  pnCounter,
  rowMap,
  struct,
} from "@coppice/crdt";
import { automergeDoc } from "@coppice/crdt/automerge";
import { Random } from "@coppice/crdt/testing";
import { applyYjsUpdate, encodeYjsState, yjsDoc } from "@coppice/crdt/yjs";
import type { RunEvent } from "../../core/events/run-parts.ts";
import { describe, expect, test } from "vitest";
import { seeds } from "../../../../../scripts/seeds.mjs";
import { ServerClock } from "../protocol/server-clock.ts";
import type { Outbox } from "../protocol/writes/outbox.ts";
import { Copies, HOUR, HOUR_BACK, START, deliver, edit, everything, join, rebase } from "./rebase.test-support.ts";
import type { GroupEngine } from "../../core/group/engine.ts";
import { fitsMessage } from "./message-sizes.ts";

const SEEDS = seeds(Number(process.env["RUNS"] ?? 50));
/** Gives every event a new id, and keeps its time. */
const RENAME_ALL = { from: 0, by: 0 };

function edits(random: Random, count: number, ...copies: GroupEngine[]): void {
  for (let left = count; left > 0; left--) random.pick(copies).mutate(everything, (all: never) => edit(all, random));
}

/** A server and a client that have written concurrently, after a common history. */
function diverged(seed: number, aheadMs: number) {
  const [random, copies] = [new Random(seed), new Copies(everything)];
  const engine = copies.copy(1);
  edits(random, 25, engine);
  const client = copies.copy(2, engine, { aheadMs });
  edits(random, 50, engine, client);
  return { copies, engine, client };
}

describe("with random edits of every built-in type", () => {
  test("a rebase has the value that the original events would have had", { tags: "deep" }, () => {
    for (const seed of SEEDS) {
      const { copies, engine, client } = diverged(seed, 0);
      const merged = copies.copy(3, engine);
      deliver(merged, client.ownRuns());
      const { dropped, isComplete } = rebase(client, engine, { shift: RENAME_ALL });
      expect([dropped, isComplete, engine.value(everything)], `seed ${seed}`).toEqual([
        0,
        true,
        merged.value(everything),
      ]);
    }
  });

  test("the state of a guest is written again with the value of a join, and only once", () => {
    for (const seed of SEEDS) {
      const [random, copies] = [new Random(seed), new Copies(everything)];
      const [engine, guest] = [copies.copy(1), copies.copy(7)];
      const seats = { raiseLimit() {}, increment() {} };
      const write = (copy: GroupEngine): unknown =>
        copy.mutate(everything, (all: object) =>
          edit(Object.create(all, { seats: { value: seats } }) as never, random),
        );
      for (let left = 40; left > 0; left--) write(random.pick([engine, guest]));
      const [client, merged] = [copies.copy(2, guest), copies.copy(3, engine)];
      for (let left = seed % 8; left > 0; left--) write(client);
      join(merged, client);
      for (const isFirst of [true, false]) {
        const { isComplete } = rebase(client, engine, { guest: "07".repeat(8) });
        expect([isComplete, engine.value(everything)], `seed ${seed}`).toEqual([isFirst, merged.value(everything)]);
      }
    }
  });

  test("a corrected clock gives the value that a right one would have", { tags: "deep" }, () => {
    for (const seed of SEEDS) {
      const [right, wrong] = [diverged(seed, 0), diverged(seed, HOUR)];
      deliver(right.engine, right.client.ownRuns());
      rebase(wrong.client, wrong.engine, { shift: HOUR_BACK });
      // A position between two nodes is the midpoint of their times, so concurrent siblings may differ in order.
      const values = [right, wrong].map(({ engine }) => ({
        ...(engine.value(everything) as object),
        nodes: undefined,
      }));
      expect(values[1], `seed ${seed}`).toEqual(values[0]);
    }
  });

  test("replicas converge when the lost events return, and no increment counts twice", { tags: "deep" }, () => {
    for (const seed of SEEDS) {
      const [random, copies] = [new Random(seed), new Copies(everything)];
      const engine = copies.copy(1);
      edits(random, 20, engine);
      const lost = copies.copy(3, engine);
      edits(random, 15, lost);
      const client = copies.copy(2, lost);
      const totalOf = (copy: GroupEngine): number => (copy.value(everything) as { total: number }).total;
      const before = totalOf(client);
      edits(random, 40, engine, client);
      const most = copies.copy(4, engine);
      join(most, client);
      const { runs, dropped } = rebase(client, engine);
      const byEvents = copies.copy(5, lost);
      deliver(byEvents, [...engine.ownRuns(), ...runs]);
      join(engine, lost);
      expect(byEvents.canonical(), `seed ${seed}`).toEqual(engine.canonical());
      expect(totalOf(engine)).toBeGreaterThanOrEqual(dropped === 0 ? totalOf(most) : before);
      expect(totalOf(engine)).toBeLessThanOrEqual(totalOf(most));
    }
  });
});

/** A server that was restored to `kept`, and a client that has also seen `lost`. */
function restored<Type extends AnyCrdtType>(type: Type, ...history: ((mutator: MutatorOf<Type>) => unknown)[]) {
  const [kept = () => {}, lost = () => {}] = history;
  const copies = new Copies(type);
  const engine = copies.copy(1);
  engine.mutate(type, kept);
  const ahead = copies.copy(3, engine);
  ahead.mutate(type, lost);
  const client = copies.copy(2, ahead);
  const write = (change: (mutator: MutatorOf<Type>) => unknown, copy = client): unknown => copy.mutate(type, change);
  return { copies, engine, client, write, value: () => engine.value(type) };
}

describe("after the server has lost an event", () => {
  test.for([
    { facts: {}, aside: 1, left: { a: "old", b: "concurrent" } },
    { facts: { isGoneForGood: () => true }, aside: 0, left: { b: "concurrent" } },
    { facts: { wasConfirmed: () => true }, aside: 0, left: { b: "concurrent" } },
  ])("a deletion of its value is set aside, or else removes what it had replaced and nothing concurrent: %#", (row) => {
    const { engine, client, write, value } = restored(
      lwwMap<string>(),
      (map) => [map.set("a", "old"), map.set("b", "old")],
      (map) => [map.set("a", "lost"), map.set("b", "lost")],
    );
    write((map) => map.set("b", "concurrent"), engine);
    write((map) => map.clear());
    join(client, engine);
    expect(rebase(client, engine, row.facts)).toMatchObject({ isComplete: false, dropped: row.aside });
    expect(value()).toEqual(row.left);
  });

  test("an element keeps its place although its neighbour is lost", () => {
    const { engine, client, write, value } = restored(
      list<string>(),
      (items) => items.push("a", "z"),
      (items) => items.insert(1, "lost"),
    );
    write((items) => items.insert(2, "mine"));
    rebase(client, engine);
    expect(value()).toEqual(["a", "mine", "z"]);
  });

  test("only the increment of a lost row is dropped", () => {
    const { engine, client, write, value } = restored(
      rowMap({ visits: pnCounter }),
      (rows) => rows.set("kept", {}),
      (rows) => rows.set("lost", {}),
    );
    for (const key of ["lost", "kept"]) write((rows) => rows.at(key).visits.increment());
    write((rows) => rows.set("new", { n: 1 }));
    expect(rebase(client, engine).dropped).toBe(1);
    expect(value()).toEqual({ kept: { visits: 1 }, new: { n: 1, visits: 0 } });
  });

  test("of events that may have been sent, increments are dropped and rows are not", () => {
    const { engine, client, write, value } = restored(
      rowMap({ visits: pnCounter }),
      (rows) => rows.set("a", {}),
      (rows) => rows.set("lost", {}),
    );
    write((rows) => rows.at("a").visits.increment());
    write((rows) => rows.set("b", {}));
    expect(rebase(client, engine, { isUnsent: () => false }).dropped).toBe(1);
    expect(value()).toEqual({ a: { visits: 0 }, b: { visits: 0 } });
  });

  test("events that can follow keep their bytes, and an excluded one takes no other with it", () => {
    const { engine, client, write, value } = restored(lwwMap<number>());
    for (const key of ["a", "refused", "c"]) {
      write((map) => map.set(key, 1));
      client.ownRuns();
    }
    const { runs, dropped } = rebase(client, engine, { isExcluded: ({ seq }) => seq === 2 });
    expect([runs[0]?.bytes, dropped, value()]).toEqual([client.ownRuns()[0]?.bytes, 1, { a: 1, c: 1 }]);
  });

  test("an undo still undoes", () => {
    for (const [type, change, expected] of [
      [gCounter, (counter: MutatorOf<typeof gCounter>, n: number) => counter.increment(n), 5],
      [orLog<number>(), (log: { append(n: number): void }, n: number) => log.append(n), [5]],
    ] as [AnyCrdtType, (mutator: unknown, n: number) => void, unknown][]) {
      const { engine, client, value } = restored(
        type,
        () => {},
        (mutator) => change(mutator, 100),
      );
      const history = new UndoHistory(type);
      for (const n of [5, 3]) client.mutate(history.type, (mutator) => change(mutator, n));
      client.mutate(history.type, () => history.undo());
      rebase(client, engine);
      expect(value()).toEqual(expected);
    }
  });

  test("a bounded counter spends only rights that the server has", () => {
    const { engine, client, write, value } = restored(boundedCounter);
    write((counter) => counter.increment(5));
    deliver(engine, client.ownRuns());
    write((counter) => counter.increment(10));
    client.ownRuns();
    client.unacknowledged.acknowledge(client.vector);
    for (const amount of [4, 4]) write((counter) => counter.decrement(amount));
    expect([rebase(client, engine).dropped, value()]).toEqual([1, 1]);
  });

  test("events of a custom type are dropped", () => {
    const { engine, client, write } = restored(
      { ...gCounter, name: "own" },
      () => {},
      (counter) => counter.increment(),
    );
    write((counter) => counter.increment());
    expect(rebase(client, engine)).toMatchObject({ dropped: 1, runs: [] });
  });

  const texts = yjsDoc({ a: "text", b: "text" });
  const append =
    (name: string, text: string) =>
    ({ doc }: MutatorOf<typeof texts>) =>
      doc.getText(name).insert(doc.getText(name).length, text);

  test.each(["a", "b"])("a Yjs edit of %s keeps its own id, and the lost text returns with it", (name) => {
    const { engine, client, write, value } = restored(texts, append("a", "kept"), append("a", " lost"));
    write(append(name, " mine"));
    expect(rebase(client, engine, { isUnsent: () => false })).toMatchObject({ dropped: 0, isComplete: true });
    expect(value()).toEqual(client.value(texts));
    join(engine, client);
    expect(value()).toEqual(client.value(texts));
  });

  test("a reader does not restore a document", () => {
    const { engine, client } = restored(texts, append("a", "kept"), append("a", " lost"));
    expect(rebase(client, engine, { mayWrite: false })).toMatchObject({ runs: [], isComplete: false });
  });

  test("an Automerge change brings the lost changes that it follows", () => {
    const type = automergeDoc<{ items?: string[] }>();
    const push = (item: string) => (doc: MutatorOf<typeof type>) =>
      doc.change((draft) => void (draft.items === undefined ? (draft.items = [item]) : draft.items.push(item)));
    const { engine, client, write, value } = restored(type, push("kept"), push("lost"));
    write(push("mine"));
    expect(rebase(client, engine).isComplete).toBe(true);
    join(engine, client);
    expect(value()).toEqual({ items: ["kept", "lost", "mine"] });
  });
});

describe("a Yjs change above the limit", () => {
  const type = yjsDoc({ text: "text", items: "array" });

  test("is divided into events that apply in order", { tags: "deep" }, () => {
    for (const seed of SEEDS.slice(0, 20)) {
      const [random, copies] = [new Random(seed), new Copies(type)];
      let source = copies.copy(1);
      for (let writers = 0; writers < 4; writers++) {
        source = copies.copy(1, source);
        source.mutate(type, ({ doc }: MutatorOf<typeof type>) => {
          const [text, items] = [doc.getText("text"), doc.getArray("items")];
          for (let left = 5; left > 0; left--) {
            text.insert(2 * random.below(text.length / 2), "😀".repeat(1 + random.below(400)));
            items.insert(
              random.below(items.length),
              Array.from({ length: 200 }, () => random.below(1e6)),
            );
            text.delete(2 * random.below(text.length / 2), 2);
          }
        });
      }
      const update = encodeYjsState((source.view(type) as MutatorOf<typeof type>).doc);
      const [client, engine] = [copies.copy(2, undefined, { bytesMax: 600 }), copies.copy(3)];
      client.mutate(type, ({ doc }: MutatorOf<typeof type>) => applyYjsUpdate(doc, update));
      deliver(engine, client.ownRuns());
      expect(engine.vector.total()).toBeGreaterThan(update.length / 600);
      expect(engine.value(type)).toEqual(source.value(type));
    }
  });

  test("does not count with its last part alone", () => {
    const copies = new Copies(type);
    const engine = copies.copy(1);
    engine.mutate(type, ({ doc }: MutatorOf<typeof type>) => doc.getText("text").insert(0, "former"));
    const client = copies.copy(2, engine, { bytesMax: 600 });
    client.mutate(type, ({ doc }: MutatorOf<typeof type>) => {
      doc.getText("text").delete(0, 6);
      doc.getText("text").insert(0, "x".repeat(2000));
    });
    const { runs } = rebase(client, engine, { notes: copies.notes, isExcluded: ({ seq }) => seq === 1 });
    expect([runs, engine.value(type)]).toEqual([[], { text: "former", items: [] }]);
  });

  test("throws if one value is too large, and a rebase omits only that value", () => {
    const copies = new Copies(type);
    const [client, engine] = [copies.copy(2, undefined, { bytesMax: 600 }), copies.copy(1)];
    const write = (change: (mutator: MutatorOf<typeof type>) => void) => client.mutate(type, change);
    expect(() => write(({ doc }) => doc.getArray("items").push([new Uint8Array(1000)]))).toThrow(
      /clientMessageBytesMax/,
    );
    write(({ doc }) => doc.getText("text").insert(0, "later"));
    const isTooLarge = (event: RunEvent): boolean => !fitsMessage(client, event, 600);
    expect(rebase(client, engine, { isExcluded: isTooLarge, isTooLarge }).dropped).toBe(1);
    expect(engine.value(type)).toEqual({ text: "later", items: [] });
  });
});

test.each([
  ["a table", rowMap({}), (rows: unknown) => rows],
  ["a nested map of rows", struct({ rows: rowMap({}) }), (all: unknown) => (all as { rows: unknown }).rows],
])("an update in %s keeps an older concurrent field that only an omitted write had seen", (_, type, rowsOf) => {
  const set = (fields: object) => (root: unknown) => {
    const rows = rowsOf(root) as Map<string, object>;
    rows.set("a", { ...rows.get("a"), ...fields });
  };
  const { engine, client, write, value } = restored(type as AnyCrdtType, set({ title: "first" }));
  write(set({ bob: 1 }), engine);
  write(set({ ann: 1 }));
  join(client, engine);
  write(set({ ann: 2 }));
  rebase(client, engine, { shift: RENAME_ALL, isExcluded: ({ seq }) => seq === 2 });
  expect(rowsOf(value())).toEqual({ a: { title: "first", bob: 1, ann: 1 } });
});

test.each(["delete", "clear"] as const)("a rebased %s counts after the server has lost a concurrent one", (call) => {
  const remove = ({ values, counters, logs, rows }: MutatorOf<typeof everything>): void => {
    for (const map of [values, counters, logs, rows]) map[call]("a");
  };
  const { copies, engine, client, write, value } = restored(everything, ({ values, counters, logs, rows }) => {
    values.set("a", 1);
    counters.at("a").increment();
    logs.at("a").append(1);
    rows.set("a", { visits: 1 });
  });
  const lost = copies.copy(4, engine);
  for (const copy of [client, lost]) write(remove, copy);
  const { runs } = rebase(client, lost, { shift: RENAME_ALL });
  rebase(copies.copy(2, lost), engine, { runs });
  expect(value()).toEqual(client.value(everything));
});

test("an update does not insert the row of another user", () => {
  const { engine, client, write, value } = restored(rowMap({}));
  write((rows) => rows.set("a", { text: "draft" }));
  write((rows) => rows.set("a", { text: "draft", seen: 1 }, undefined, ["seen"]));
  const isForeign = ({ seq }: { seq: number }): boolean => seq === 1;
  expect([rebase(client, engine, { isForeign, isExcluded: isForeign }).dropped, value()]).toEqual([2, {}]);
});

describe("a field that an update only repeats", () => {
  const type = rowMap({});
  const set = (fields: object) => (rows: MutatorOf<typeof type>) =>
    rows.set("a", { ...rows.get("a"), ...fields }, undefined, Object.keys(fields));

  test.each(["before", "after"])("loses against later edits whose clock is corrected %s it is rebased", (order) => {
    const { copies, engine, client, write, value } = restored(type, set({ ann: 0 }));
    const ann = copies.copy(4, engine, { aheadMs: HOUR });
    write(set({ ann: 1 }), ann);
    // The server has passed this write on, and lost it.
    join(client, ann);
    write(set({ bob: 1 }));
    write(set({ bob: 2 }));
    write(set({ ann: 2 }), ann);
    if (order === "after") rebase(client, engine);
    rebase(ann, engine, { shift: HOUR_BACK });
    if (order === "before") rebase(client, engine);
    expect(value()).toEqual({ a: { ann: 2, bob: 2 } });
  });

  test("keeps its value if only its write is lost", () => {
    const { engine, client, write, value } = restored(type, set({ ann: 0 }), set({ ann: 1 }));
    write(set({ bob: 1 }));
    rebase(client, engine);
    expect(value()).toEqual({ a: { ann: 1, bob: 1 } });
  });

  test("keeps its time when the clock of that update is corrected", () => {
    const { copies, engine, write, value } = restored(type, set({ ann: 0 }));
    const follows = engine.meta().time;
    write(set({ ann: 1 }), engine);
    const eve = copies.copy(4, engine);
    write(set({ eve: 1 }), eve);
    write(set({ ann: 2 }), engine);
    const bob = copies.copy(5, engine, { aheadMs: HOUR, bytesMax: 10_000 });
    write(set({ bob: 1 }), bob);
    const clock = new ServerClock({ record: {} } as Outbox, () => START + 1000);
    // The note is from before an earlier rebase, which has moved all dependencies to the first run.
    rebase(bob, engine, { shift: clock.shiftFor(bob.ownRuns(), 0, engine.stateFor(new VersionVector()), follows) });
    join(engine, eve);
    expect(value()).toEqual({ a: { ann: 2, bob: 1, eve: 1 } });
  });
});

test("a corrected fromJSON has its whole value, whichever earlier calls are refused", () => {
  for (const seed of SEEDS) {
    const [random, copies] = [new Random(seed), new Copies(jsonMap)];
    const fields = (): object => ({ [random.pick(["a", "b"])]: random.below(2), [random.pick(["b", "c"])]: 1 });
    const items = (): unknown[] =>
      Array.from({ length: random.below(4) }, () => (random.chance(0.5) ? fields() : random.below(3)));
    const draw = (): object => ({ ...fields(), inner: fields(), items: items() });
    const engine = copies.copy(1);
    engine.mutate(jsonMap, (map: MutatorOf<typeof jsonMap>) => {
      map.setList(["items"], []);
      map.fromJSON(draw() as never);
    });
    const client = copies.copy(2, engine, { bytesMax: 100_000 });
    let form = draw();
    for (const call of [1, 2, 3]) {
      form = { ...(random.chance(0.5) ? form : draw()), call };
      client.mutate(jsonMap, (map: MutatorOf<typeof jsonMap>) => {
        if (map.list(["items"]).length > 1 && call < 3 && random.chance(0.3)) map.list(["items"]).move(0, 1);
        map.fromJSON(form as never);
      });
    }
    const refused = random.pick([[1], [2], [1, 2]]);
    rebase(client, engine, { notes: copies.notes, isExcluded: ({ seq }) => refused.includes(seq) });
    expect(engine.value(jsonMap), `seed ${seed}`).toEqual(form);
  }
});

test.each(["insertion", "increment"])("a move is set aside while a lost %s may bring its row back", (lost) => {
  const { copies, engine, client, write } = restored(
    rowMap({ n: pnCounter }),
    (rows) => [rows.set("kept", {}), lost === "increment" && rows.set("a", {})],
    (rows) => (lost === "increment" ? rows.at("a").n.increment() : rows.set("a", {})),
  );
  write((rows) => rows.set("a", { title: "new" }));
  for (const key of ["a", "kept"]) {
    write((rows) => [rows.delete(key), rows.set(`moved ${key}`, {})]);
    client.noted(client.issued as Dot, { removes: true });
  }
  expect(rebase(client, engine, { notes: copies.notes }).aside.map(({ event }) => event.seq)).toEqual([2]);
});

test("a backup between a write and its undo does not bring the write back", () => {
  const type = lwwMap<number>();
  const { copies, engine, client, write, value } = restored(type, (map) => map.set("a", 1));
  const history = new UndoHistory(type);
  const request = { notes: copies.notes, mirrors: () => true, isExcluded: ({ seq }: Dot) => seq === 1 };
  write((map) => map.set("refused", 1));
  client.mutate(history.type, (map: MutatorOf<typeof type>) => map.set("a", 2));
  const [runs, backup] = [[...client.ownRuns()], copies.copy(2, client)];
  client.mutate(history.type, () => history.undo());
  rebase(client, engine, request);
  rebase(backup, engine, { ...request, runs });
  expect(value()).toEqual({ a: 1 });
});

test("a bounded counter keeps its rights through two rebases", () => {
  const { copies, engine, client, write, value } = restored(boundedCounter);
  for (const amount of [5, 10, 20]) write((counter) => counter.increment(amount));
  write((counter) => counter.decrement(4));
  const between = copies.copy(2);
  const { runs } = rebase(client, between, { isExcluded: ({ seq }) => seq === 2 });
  deliver(engine, runs.slice(0, 1));
  rebase(between, engine, { runs: runs.slice(1), isExcluded: ({ seq }) => seq === 1 });
  expect(value()).toBe(1);
});
