import * as A from "@automerge/automerge";
import { describe, expect, test } from "vitest";
import * as Y from "yjs";
import { type AutomergeMutator, automergeDoc } from "../documents/automerge.ts";
import { type YjsView, yjsDoc } from "../documents/yjs.ts";
import * as crdt from "../index.ts";
import { type Moment, World } from "./world.test-support.ts";

/** A group as a daemon knows it. */
function worldOf<Type extends crdt.AnyCrdtType>(
  type: Type,
  epoch = 0,
): { world: World; edit: (change: (mutator: crdt.MutatorOf<Type>) => unknown) => Moment } {
  const known = crdt.builtinTypes.find(({ name }) => name === type.name);
  const world = new World({ type, edit() {} }, known, epoch);
  return { world, edit: (change) => world.edit(change) };
}

describe("tables", () => {
  const table = crdt.rowMap({ hits: crdt.pnCounter });

  test("an undo works by field, and keeps later and concurrent writes", () => {
    const { world, edit } = worldOf(table);
    const before = edit((rows) => ["a", "b"].map((key) => rows.set(key, { x: 1, y: 1, z: 1 })));
    const after = edit((rows) => [
      rows.set("a", { x: 2, y: 2, z: 1 }),
      rows.at("a").hits.increment(5),
      rows.delete("b"),
      rows.set("c", {}),
    ]);
    edit((rows) => [
      rows.set("a", { x: 2, y: 3, z: 1 }),
      rows.at("a").hits.increment(1),
      rows.at("c").hits.increment(1),
    ]);
    world.replicas[2].mutate((rows) => (rows as crdt.MutatorOf<typeof table>).set("a", { x: 2, y: 3, z: 4 }));
    expect(world.revert(before, after)).toMatchObject({ changed: ["a/x", "a/hits", "b"], kept: ["a/y", "c"] });
    expect(world.sync().value).toEqual({
      a: { x: 1, y: 3, z: 4, hits: 1 },
      b: { x: 1, y: 1, z: 1, hits: 0 },
      c: { hits: 1 },
    });
  });

  test("an undelete adds to a re-created table", () => {
    const before = worldOf(table).edit((rows) => ["a", "b"].map((key) => rows.set(key, { x: 1 })));
    const { world, edit } = worldOf(table, 1);
    const empty = world.moment;
    edit((rows) => rows.set("b", { x: 2 }));
    expect(world.revert(before, empty)).toMatchObject({ changed: ["a"], kept: ["b"] });
    expect(world.sync().value).toEqual({ a: { x: 1, hits: 0 }, b: { x: 2, hits: 0 } });
  });

  test("going back opens a table to an older schema again, and an undo below later writes does not", () => {
    const { world, edit } = worldOf(table);
    const before = edit((rows) => rows.set("a", { x: 1 }));
    const after = edit((rows) => [rows.stamp(2, 2), rows.set("a", { x: 2 })]);
    edit((rows) => rows.set("b", { x: 2 }));
    world.revert(before, after);
    world.sync();
    expect(() => edit((rows) => rows.stamp(1, 1))).toThrow("requires version 2");
    world.revert(before);
    world.sync();
    expect(edit((rows) => rows.stamp(1, 1)).value).toEqual(before.value);
  });
});

test("an undo does not hide a later value behind a restored object", () => {
  const { world, edit } = worldOf(crdt.jsonMap);
  const before = edit((map) => map.set(["k"], { x: 1, y: 1 }));
  const after = edit((map) => map.delete(["k", "x"]));
  edit((map) => map.set(["k"], 5));
  expect(world.revert(before, after)).toEqual({ outcome: "unchanged", kept: ["k"] });
});

test("an undo keeps the later entries of a nested log, and the later increments of a nested gCounter", () => {
  const { world, edit } = worldOf(crdt.struct({ log: crdt.orLog(), count: crdt.gCounter }));
  const [before, after] = [1, 20, 300].map((step) =>
    edit(({ log, count }) => [log.append(step), count.increment(step)]),
  );
  world.revert(before as Moment, after);
  expect(world.sync().value).toEqual({ log: [1, 300], count: 301 });
});

test("a custom type is refused unless it is unchanged", () => {
  const custom = {
    ...crdt.pnCounter,
    name: "custom",
    apply: (...args: Parameters<typeof crdt.pnCounter.apply>) => crdt.pnCounter.apply(...args),
  };
  const { world, edit } = worldOf(custom);
  const [before, after] = [world.moment, edit((counter) => counter.increment())];
  expect(world.plan(before)).toEqual({ outcome: "refused", reason: expect.stringContaining("the type custom") });
  expect(world.plan(after)).toEqual({ outcome: "unchanged", kept: [] });
});

describe("documents", () => {
  test("an editor that is bound to a nested Yjs text sees the revert, and keeps working", () => {
    const { world, edit } = worldOf(yjsDoc());
    const textOf = ({ doc }: YjsView): Y.Text => doc.getMap<Y.Text>("map").get("text") as Y.Text;
    const before = edit(({ doc }) => doc.getMap("map").set("text", new Y.Text("one 😀 two")));
    edit((view) => textOf(view).delete(0, 7));
    const bound = textOf(world.replicas[0].state as YjsView);
    const deltas: unknown[] = [];
    bound.observe(({ delta }) => void deltas.push(delta));
    expect(world.revert(before)).toMatchObject({ changed: ["map/text"] });
    expect(deltas).toEqual([[{ insert: "one 😀 " }]]);
    bound.insert(bound.length, "!");
    world.replicas[0].settle();
    expect(world.sync().value).toEqual({ map: { text: "one 😀 two!" } });
  });

  test("an undelete adds to a re-created Yjs document", () => {
    const write =
      (text: string, keys: string) =>
      ({ doc }: YjsView) => {
        doc.getText("text").insert(0, text);
        for (const key of keys) doc.getMap("map").set(key, text);
      };
    const before = worldOf(yjsDoc()).edit(write("old", "ab"));
    const { world, edit } = worldOf(yjsDoc(), 1);
    const empty = world.moment;
    edit(write("new", "bc"));
    expect(world.revert(before, empty)).toMatchObject({ changed: ["text", "map/a"], kept: ["map/b"] });
    expect(world.sync().value).toEqual({ text: "oldnew", map: { a: "old", b: "new", c: "new" } });
  });

  test("an undelete fills the collections of a re-created Automerge document, and keeps its strings", () => {
    const write = (title: string) => (mutator: AutomergeMutator<Record<string, unknown>>) =>
      mutator.change((draft) => void Object.assign(draft, { title, items: [title], byName: { [title]: 1 } }));
    const before = worldOf(automergeDoc()).edit(write("old"));
    const { world, edit } = worldOf(automergeDoc(), 1);
    const empty = world.moment;
    edit(write("new"));
    expect(world.revert(before, empty)).toMatchObject({ changed: ["byName/old", "items"], kept: ["title"] });
    expect(world.sync().value).toEqual({ title: "new", items: ["old", "new"], byName: { old: 1, new: 1 } });
  });

  test("an undo in Automerge does not bring back a replaced element beside its later value", () => {
    const { world, edit } = worldOf(automergeDoc<{ items: number[] }>());
    const before = edit((mutator) => mutator.change((draft) => void (draft.items = [1, 1])));
    const after = edit((mutator) => mutator.change(({ items }) => void (items[0] = items[1] = 2)));
    edit((mutator) => mutator.change(({ items }) => void (items[1] = 3)));
    expect(world.revert(before, after)).toMatchObject({ changed: ["items/0"], kept: ["items/1"] });
    expect(world.sync().value).toEqual({ items: [1, 3] });
  });

  test("an undo in Automerge keeps later values and increments", () => {
    type Data = { a: number; b: number; count: A.Counter; text: string };
    const { world } = worldOf(automergeDoc<Data>());
    const edit = (change: (draft: Data) => unknown): Moment =>
      world.edit((mutator: AutomergeMutator<Data>) => mutator.change(change));
    const before = edit((draft) => Object.assign(draft, { a: 1, b: 1, count: new A.Counter(1), text: "😀a😀b" }));
    const after = edit((draft) => [
      Object.assign(draft, { a: 2, b: 2 }),
      draft.count.increment(20),
      A.splice(draft, ["text"], 2, 3),
    ]);
    edit((draft) => [(draft.b = 3), draft.count.increment(300), A.splice(draft, ["text"], 3, 0, "c")]);
    expect(world.revert(before, after)).toMatchObject({ changed: ["a", "count", "text"], kept: ["b"] });
    expect(world.sync().value).toEqual({ a: 1, b: 3, count: new A.Counter(301), text: "😀a😀bc" });
  });
});

describe("large groups", { tags: "deep" }, () => {
  const ids = Array.from({ length: 15_000 }, (_, index) => `n${index}`);

  /** On one writer alone. Returns the views of the earlier state and of the reverted one. */
  function emptyAndGoBack<Type extends crdt.AnyCrdtType>(
    type: Type,
    ...[fill, empty]: ((mutator: crdt.MutatorOf<Type>) => unknown)[]
  ): crdt.MutatorOf<Type>[] {
    const { world } = worldOf(type);
    const [writer] = world.replicas;
    writer.mutate(fill as (mutator: unknown) => unknown);
    const body = type.encode(writer.state);
    writer.mutate(empty as (mutator: unknown) => unknown);
    world.write(world.plan({ body, value: undefined }));
    return [type.decode(body), writer.state].map((state) => type.view(state) as crdt.MutatorOf<Type>);
  }

  test("a chain of nodes that is deeper than the stack comes back", () => {
    const [, tree] = emptyAndGoBack(
      crdt.tree(),
      (nodes) => ids.forEach((id, index) => nodes.create(id, index, ids[index - 1])),
      (nodes) => nodes.delete("n1"),
    );
    expect(ids.map((id) => tree?.parent(id)).join()).toBe([undefined, ...ids.slice(0, -1)].join());
  });

  test("a list with a long chain of anchors comes back", () => {
    const [before, list] = emptyAndGoBack(
      crdt.list(),
      (items) => ids.forEach((id) => items.insert(items.length >> 1, id)),
      (items) => items.clear(),
    );
    expect(JSON.stringify(list?.range())).toBe(JSON.stringify(before?.range()));
  });
});
