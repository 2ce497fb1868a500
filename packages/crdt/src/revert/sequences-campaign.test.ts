// The seeded check of undo in sequences and trees. Every item is unique, so the values alone say what must stay, go and come back.
import * as A from "@automerge/automerge";
import { expect, test } from "vitest";
import { seeds } from "../../../../scripts/seeds.mjs";
import { type AutomergeMutator, automergeDoc } from "../documents/automerge.ts";
import { type YjsView, yjsDoc } from "../documents/yjs.ts";
import { Random } from "../testing/random.ts";
import { type ListMutator, type TreeMutator, type TreeNode, list } from "../index.ts";
import { KERNEL_SUBJECTS, type Subject } from "./subjects.test-support.ts";
import { World } from "./world.test-support.ts";

const SEEDS = seeds(Number(process.env["REVERT_SEEDS"] ?? 6));

/** An item and its formatting. */
type Items = readonly (readonly [string, unknown])[];

interface Editor {
  readonly length: number;
  insert(index: number, item: string): unknown;
  delete(index: number, count: number): unknown;
  format(index: number, count: number, size: number | null): unknown;
}

type Text = { text: string };

let created = 0;
const newItem = (): string => String.fromCharCode(0x4e00 + (created++ % 20_000));

function edit(editor: Editor, random: Random): void {
  const [index, choice] = [random.below(editor.length + 1), random.below(10)];
  const count = Math.min(editor.length - index, 1 + random.below(3));
  if (choice < 5 || count === 0) editor.insert(index, newItem());
  else if (choice < 7) editor.delete(index, count);
  else editor.format(index, count, random.pick([1, 2, null]));
}

const SEQUENCES: Readonly<Record<string, Subject>> = {
  list: {
    type: list(),
    edit: (items: ListMutator<string, unknown>, random) =>
      edit(
        { length: items.length, insert: items.insert.bind(items), delete: items.delete.bind(items), format() {} },
        random,
      ),
    read: (state) =>
      list()
        .value(state)
        .map((item) => [item, undefined]),
  },
  Yjs: {
    type: yjsDoc(),
    edit({ doc }: YjsView, random) {
      const text = doc.getText("text");
      const format: Editor["format"] = (index, count, size) => text.format(index, count, { size });
      edit({ length: text.length, insert: text.insert.bind(text), delete: text.delete.bind(text), format }, random);
    },
    read: ({ doc }: YjsView) =>
      (doc.getText("text").toDelta() as { insert: string; attributes?: { size: number } }[]).flatMap(
        ({ insert, attributes }) => insert.split("").map((item) => [item, attributes?.size]),
      ),
  },
  Automerge: {
    type: automergeDoc(),
    edit: (mutator: AutomergeMutator<Text>, random) =>
      void mutator.change((draft) => {
        const format: Editor["format"] = (start, count, size) =>
          A.mark(draft, ["text"], { start, end: start + count }, "size", size);
        const insert: Editor["insert"] = (index, item) => A.splice(draft, ["text"], index, 0, item);
        edit(
          {
            length: draft.text.length,
            insert,
            delete: (index, count) => A.splice(draft, ["text"], index, count),
            format,
          },
          random,
        );
      }),
    read({ doc }: AutomergeMutator<Text>) {
      const marks = A.marks(doc, ["text"]);
      return doc.text
        .split("")
        .map((item, index) => [item, marks.find(({ start, end }) => start <= index && index < end)?.value]);
    },
  },
};

test.each(Object.entries(SEQUENCES))(
  "an undo in a sequence of %s leaves all that is outside its span",
  { tags: "deep", timeout: 3_600_000 },
  (name, subject) => {
    for (const seed of SEEDS) {
      const [world, random] = [new World(subject), new Random(seed)];
      if (name === "Automerge")
        world.edit((mutator: AutomergeMutator<Text>) => mutator.change((draft) => void (draft.text = "")));
      const [before, after, now] = [world.play(random, 16), world.play(random, 8), world.play(random, 8)];
      const [was, became, is] = [
        new Map(before.value as Items),
        new Map(after.value as Items),
        new Map(now.value as Items),
      ];
      expect(world.revert(before, after).outcome).not.toBe("refused");
      const result = new Map(world.value as Items);
      const staying = [...is].filter(([item]) => was.has(item) || !became.has(item));
      const wanted = staying.map(
        ([item, size]) => [item, was.has(item) && became.get(item) === size ? was.get(item) : size] as const,
      );
      expect(result, `SEED=${seed}`).toEqual(new Map([...wanted, ...[...was].filter(([item]) => !became.has(item))]));
      for (const order of [was, is])
        expect([...result.keys()].filter((item) => order.has(item))).toEqual(
          [...order.keys()].filter((item) => result.has(item)),
        );
      // Another writer has not seen the undo.
      const other = world.replicas[1];
      other.mutate((mutator) => subject.edit(mutator as never, random));
      const added = ((subject.read?.(other.state as never) ?? []) as Items)
        .map(([item]) => item)
        .filter((item) => !is.has(item));
      expect([...new Map(world.sync().value as Items).keys()]).toEqual(expect.arrayContaining(added));
    }
  },
);

function nodesOf(value: unknown, parent = ""): [string, { parent: string; value: unknown }][] {
  return (value as TreeNode<unknown>[]).flatMap((node) => [
    [node.id, { parent, value: node.value }],
    ...nodesOf(node.children, node.id),
  ]);
}

test(
  "an undo in a tree leaves all that is outside its span, and reports what it leaves of the span",
  { tags: "deep", timeout: 3_600_000 },
  () => {
    for (const seed of SEEDS) {
      const [world, random] = [new World(KERNEL_SUBJECTS["tree"] as Subject), new Random(seed)];
      const [before, after, now] = [world.play(random, 20), world.play(random, 6), world.play(random, 6)];
      const plan = world.revert(before, after);
      const kept = plan.outcome === "refused" ? [] : plan.kept;
      expect(plan.outcome).not.toBe("refused");
      const [was, became, is, result] = [before, after, now, world.moment].map(({ value }) => new Map(nodesOf(value)));
      for (const id of "abcdef") {
        for (const field of ["parent", "value"] as const) {
          const [b, a, n, r] = [was, became, is, result].map((nodes) => JSON.stringify(nodes?.get(id)?.[field]));
          // A node whose place cannot be restored stays where it is, or comes back at the top.
          const allowed = a !== n ? [n] : kept.includes(id) ? [b, n ?? '""', n] : [b];
          expect(allowed, `SEED=${seed} ${id}`).toContain(r);
        }
      }
      world.replicas[1].mutate((nodes) => (nodes as TreeMutator<number>).create("concurrent", 1));
      expect(new Map(nodesOf(world.sync().value)).has("concurrent")).toBe(true);
    }
  },
);
