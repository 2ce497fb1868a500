// A tree's operations beside Loro's, among 10 000 nodes with ten children in each folder.
import * as coppice from "coppice";
import { createRequire } from "node:module";
import { installPeers } from "../peers/install.ts";
import { PEERS_FOLDER } from "../peers/system.ts";
import { until } from "../replication/figure.ts";
import { type Step, costOf, rounded, spread, times } from "./measure.ts";

const SIZE = 10_000;

/** Nodes are given by their number, and -1 is the top level. */
interface Tree {
  create(node: number, parent: number): void;
  move(node: number, parent: number): void;
  delete(node: number): void;
  children(node: number): unknown;
}

/** Two replicas that exchange their changes only in `merge`. */
interface Pair {
  readonly trees: readonly [Tree, Tree];
  merge(): Promise<void>;
}

interface LoroDoc {
  getTree(name: string): {
    createNode(parent?: string): { readonly id: string; readonly data: { set(key: string, value: number): void } };
    move(node?: string, parent?: string): void;
    delete(node?: string): void;
    getNodeByID(node?: string): { children(): unknown };
  };
  commit(): void;
  export(options: { mode: "update" }): Uint8Array;
  import(bytes: Uint8Array): void;
}

function loro(): Pair {
  const library = createRequire(PEERS_FOLDER)("loro-crdt") as { LoroDoc: new () => LoroDoc };
  const [a, b, ids] = [new library.LoroDoc(), new library.LoroDoc(), [] as string[]];
  const treeOf = (doc: LoroDoc, nodes = doc.getTree("tree")): Tree => ({
    create(node, parent) {
      const { id, data } = nodes.createNode(ids[parent]);
      data.set("value", node);
      ids[node] = id;
      doc.commit();
    },
    move: (node, parent) => (nodes.move(ids[node], ids[parent]), doc.commit()),
    delete: (node) => (nodes.delete(ids[node]), doc.commit()),
    children: (node) => nodes.getNodeByID(ids[node]).children(),
  });
  const merge = async (): Promise<void> => (
    a.import(b.export({ mode: "update" })),
    b.import(a.export({ mode: "update" }))
  );
  return { trees: [treeOf(a), treeOf(b)], merge };
}

async function ours(stack: AsyncDisposableStack): Promise<Pair> {
  const network = coppice.createMemoryNetwork();
  const start = async (name: string) => {
    const options = { types: [coppice.tree()], storage: coppice.memoryStorage(), transport: network.transport(name) };
    const node = stack.use(await coppice.createNode(options));
    const replica = await node.open("tree", coppice.tree<number>());
    const id = (number: number): string => (number < 0 ? "" : `n${number}`);
    const tree: Tree = {
      create: (number, parent) => void replica.mutate((nodes) => nodes.create(id(number), number, id(parent))),
      move: (number, parent) => void replica.mutate((nodes) => nodes.move(id(number), id(parent))),
      delete: (number) => void replica.mutate((nodes) => nodes.delete(id(number))),
      children: (number) => replica.read((nodes) => nodes.children(id(number))),
    };
    return { node, replica, tree };
  };
  const [a, b] = [await start("a"), await start("b")];
  const merge = async (): Promise<void> => {
    await b.node.connect("memory:/a");
    await until("the trees agree", () => a.replica.digest() === b.replica.digest());
    await b.node.disconnect(a.node.id);
  };
  return { trees: [a.tree, b.tree], merge };
}

const OPERATIONS: Readonly<Record<string, (tree: Tree) => Step>> = {
  children: (tree) => (count) => void tree.children(10 + (count % 50)),
  move: (tree) => (count) => tree.move(SIZE - 1 - spread(count, SIZE / 2), 500 + (count % 400)),
  "move of a folder": (tree) => (count) => tree.move(900 + (count % 90), 60 + (count % 37)),
  "create and delete": (tree) => () => (tree.create(SIZE, 500), tree.delete(SIZE)),
};

/** With conflicts, the two replicas have moved 200 pairs of folders under each other. */
async function costsOf({ trees: [a, b], merge }: Pair, hasConflicts: boolean): Promise<number[]> {
  times(SIZE, (node) => a.create(node, Math.floor(node / 10) - 1));
  await merge();
  times(hasConflicts ? 200 : 0, (pair) => (a.move(500 + pair, 700 + pair), b.move(700 + pair, 500 + pair)));
  await merge();
  const costs: number[] = [];
  for (const stepOf of Object.values(OPERATIONS)) costs.push(await costOf(stepOf(a), 20_000));
  return costs;
}

export async function compareTrees(): Promise<void> {
  installPeers();
  console.log("| 10,000 nodes, µs | `tree` | Loro | × Loro |\n|---|---|---|---|");
  // The first pass only warms the code.
  for (const [pass, hasConflicts] of [false, false, true].entries()) {
    await using stack = new AsyncDisposableStack();
    const [own, other] = [await costsOf(await ours(stack), hasConflicts), await costsOf(loro(), hasConflicts)];
    for (const [index, name] of pass === 0 ? [] : Object.keys(OPERATIONS).entries()) {
      const [mine, theirs] = [own[index] as number, other[index] as number];
      console.log(
        `| ${name}${hasConflicts ? ", after conflicts" : ""} | ${[mine, theirs, mine / theirs].map(rounded).join(" | ")} |`,
      );
    }
  }
}
