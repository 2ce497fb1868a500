// Shapes of data: how a group gets its size, and one small change of it.
import * as coppice from "coppice";
import { automergeDoc } from "coppice/automerge";
import { yjsDoc } from "coppice/yjs";
import { spread, times } from "./measure.ts";

/** As in a request over HTTP. */
export interface Operation {
  readonly path?: readonly { readonly key: string; readonly type: string }[];
  readonly op: string;
  readonly args: readonly unknown[];
}

/** A document has no operations, so its changes are functions. */
export type Change = readonly Operation[] | ((mutator: never) => unknown);

export interface Shape {
  readonly name: string;
  readonly type: coppice.AnyCrdtType;
  /** The smaller of the two sizes. Default 2 000. */
  readonly size?: number;
  /** Makes the item with an index. */
  readonly add: (index: number) => Change;
  /** Keeps the size, unless the type can only grow. */
  readonly change: (count: number, size: number) => Change;
  readonly grows?: boolean;
  /** The path of a small part of the value. */
  readonly key?: readonly string[];
  /** Whether each item is added by a process of its own. */
  readonly hasManyWriters?: boolean;
  /** Whether a server needs the declared type for its operations. */
  readonly isDeclared?: boolean;
}

const { cappedCounter, gCounter, jsonMap, list, lwwMap, lwwRegister, orLog, orMap, orSet, pnCounter, struct } = coppice;

const op = (name: string, ...args: unknown[]): Operation => ({ op: name, args });
/** Steps are written as on the command line: `KEY:TYPE`. */
const at = (steps: readonly string[], operation: Operation): Operation => ({
  ...operation,
  path: steps.map((step) => ({ key: step.split(":")[0] as string, type: step.split(":")[1] ?? "ormap" })),
});
const card = (rank: number): coppice.Value => ({ title: `card number ${rank}`, done: false, rank });
const votable = struct({ title: lwwRegister(), votes: pnCounter });
const DEEP = times(28, (level) => `level ${level}`);

function board(name: string, cardOf: (index: number) => unknown): Shape {
  return {
    name,
    type: struct({ title: lwwRegister(), cards: orMap(votable) }),
    add: (index) => [at(["cards", `k${index}`, "title:lww"], op("set", cardOf(index)))],
    change: (count) => [at(["title:lww"], op("set", `title ${count}`))],
    key: ["title"],
  };
}

const MAPS: readonly Shape[] = [
  {
    name: "lwwMap",
    type: lwwMap(),
    add: (index) => [op("set", `k${index}`, card(index))],
    change: (count, size) => [op("set", `k${spread(count, size)}`, card(-count))],
    key: ["k7"],
  },
  {
    name: "lwwMap, one key comes and goes",
    type: lwwMap(),
    add: (index) => [op("set", `k${index}`, card(index))],
    change: (count) => [count % 2 === 0 ? op("set", "lock", count) : op("delete", "lock")],
    key: ["k7"],
  },
  {
    name: "rowMap",
    type: coppice.rowMap(),
    add: (index) => [op("set", `k${index}`, card(index))],
    change: (count, size) => [op("set", `k${spread(count, size)}`, card(-count))],
    key: ["k7"],
  },
  board("a title beside cards", card),
  board("a title beside dates", (index) => ({ index, at: new Date(index) })),
  board("a title beside bytes", () => new Uint8Array(16)),
  {
    name: "a counter beside removed ones",
    type: struct({ counts: orMap(gCounter) }),
    add: (index) => [
      at(["counts", `k${index}:gcounter`], op("increment")),
      at(["counts"], op("delete", `k${index - 1}`)),
    ],
    change: () => [at(["counts", "live:gcounter"], op("increment"))],
    key: ["counts", "live"],
  },
  {
    name: "jsonMap, 30 levels",
    type: jsonMap,
    add: (index) => [op("set", [...DEEP.slice(0, index % 28), "cards", `k${index}`], index)],
    change: (count) => [op("set", [...DEEP, "title"], count)],
    key: [...DEEP, "title"],
    isDeclared: true,
  },
];

const SEQUENCES: readonly Shape[] = [
  {
    name: "orSet",
    type: orSet(),
    add: (index) => [op("add", `e${index}`)],
    change: (count, size) => [op(count % 2 === 0 ? "delete" : "add", `e${spread(count >> 1, size)}`)],
  },
  {
    name: "rwSet, half removed",
    type: coppice.rwSet(),
    add: (index) => [op(index % 2 === 0 ? "delete" : "add", index)],
    change: (count, size) => [op(count % 2 === 0 ? "delete" : "add", spread(count >> 1, size))],
  },
  {
    name: "orLog",
    type: orLog(),
    add: (index) => [op("append", card(index))],
    change: (count) => [op("append", card(count))],
    grows: true,
    key: ["7"],
  },
  {
    name: "list, a move",
    type: list(),
    add: (index) => [op("push", card(index))],
    change: (count, size) => [op("move", spread(count, size), count % size)],
    key: ["7"],
  },
  {
    name: "list, a field of an element",
    type: list(votable),
    add: () => [op("push", {})],
    change: (count, size) => [at([`${spread(count, size)}`, "votes:pncounter"], op("increment"))],
    key: ["7"],
  },
  {
    name: "list, the newest ten",
    type: list(),
    add: (index) => [op("insert", 0, card(index)), ...(index < 10 ? [] : [op("delete", 10)])],
    change: (count) => [op("insert", 0, card(count)), op("delete", 10)],
    key: ["7"],
  },
];

function trees(name: string, parentOf: (index: number) => string, change: Shape["change"]): Shape {
  return {
    name,
    type: coppice.tree(),
    size: 1000,
    add: (index) => [op("create", `n${index}`, index, parentOf(index))],
    change,
  };
}

const TREES: readonly Shape[] = [
  trees(
    "tree, a move",
    (index) => (index < 10 ? "" : `n${Math.floor(index / 10) - 1}`),
    (count, size) => [op("move", `n${size - 1 - spread(count, size >> 1)}`, `n${size / 10 + spread(count, size / 4)}`)],
  ),
  trees(
    "tree, a move among siblings",
    () => "",
    (count, size) => [op("move", `n${spread(count, size)}`, "", `n${(spread(count, size) + 1 + (count % 97)) % size}`)],
  ),
  trees(
    "tree, a leaf at the end of a chain",
    (index) => (index === 0 ? "" : `n${index - 1}`),
    (count, size) => [op("create", "leaf", count, `n${size - 1}`), op("delete", "leaf")],
  ),
];

function writers(name: string, type: coppice.AnyCrdtType, add: Shape["add"], change: Shape["change"] = add): Shape {
  return { name: `${name}, many writers`, type, size: 30, add, change, hasManyWriters: true };
}

const COUNTERS: readonly Shape[] = [
  writers("pnCounter", pnCounter, () => [op("increment")]),
  writers("mvRegister", coppice.mvRegister(), (count) => [op("set", count)]),
  writers("ewFlag", coppice.ewFlag, (count) => [op(count % 2 === 0 ? "enable" : "disable")]),
  writers("boundedCounter", coppice.boundedCounter, () => [op("increment", 2), op("decrement")]),
  writers(
    "cappedCounter",
    cappedCounter,
    () => [op("raiseLimit", 2), op("increment")],
    () => [op("decrement"), op("increment")],
  ),
  {
    name: "cappedCounter, many raises",
    type: cappedCounter,
    size: 200,
    add: () => [op("raiseLimit", 2), op("increment", 2)],
    change: () => [op("decrement"), op("increment")],
  },
];

const page = yjsDoc({ title: "map", cards: "map" });
const ledger = automergeDoc<{ title?: number; cards?: coppice.Value[] }>();

const DOCUMENTS: readonly Shape[] = [
  {
    name: "Yjs, a title beside cards",
    type: page,
    add: (index) => (mutator: coppice.MutatorOf<typeof page>) =>
      mutator.doc.getMap("cards").set(`k${index}`, card(index)),
    change: (count) => (mutator: coppice.MutatorOf<typeof page>) => mutator.doc.getMap("title").set("text", count),
    key: ["cards", "k7"],
    isDeclared: true,
  },
  {
    name: "Automerge, a title beside cards",
    type: ledger,
    size: 100,
    add: (index) => (mutator: coppice.MutatorOf<typeof ledger>) =>
      mutator.change((doc) => void (index === 0 ? (doc.cards = []) : doc.cards?.push(card(index)))),
    change: (count) => (mutator: coppice.MutatorOf<typeof ledger>) =>
      mutator.change((doc) => void (doc.title = count + 0.5)),
    key: ["cards", "7"],
    isDeclared: true,
  },
];

export const SHAPES: readonly Shape[] = [...MAPS, ...SEQUENCES, ...TREES, ...COUNTERS, ...DOCUMENTS];

type Methods = Readonly<Record<string, (...args: unknown[]) => unknown>>;

/** Makes a change through the mutator of a declared type, as a program would. */
export function apply(mutator: unknown, change: Change): void {
  if (typeof change === "function") return void change(mutator as never);
  for (const { path = [], op: name, args } of change) {
    let target = mutator as Methods;
    for (const { key } of path)
      target = (target["at"]?.("length" in target ? Number(key) : key) ?? target[key]) as Methods;
    target[name]?.(...args);
  }
}
