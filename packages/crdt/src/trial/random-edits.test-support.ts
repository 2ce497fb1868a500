// Types with containers inside their entries, and random edits of them.
import { createActor } from "../actor.ts";
import type { AnyNestableType } from "../kernel/kernel-type.ts";
import type { KernelState } from "../kernel/state.ts";
import type { Random } from "../testing/random.ts";
import { TestReplica } from "../testing/test-replica.ts";
import type { MutatorOf } from "../type.ts";
import { type JsonMapMutator, jsonMap } from "../types/json-map.ts";
import { list } from "../types/list.ts";
import { lwwMap } from "../types/lww-map.ts";
import { orLog } from "../types/or-log.ts";
import { orMap } from "../types/or-map.ts";
import { orSet } from "../types/or-set.ts";
import { pnCounter } from "../types/pn-counter.ts";
import { rowMap } from "../types/row-map.ts";
import { struct } from "../types/struct.ts";
import { tree } from "../types/tree.ts";

export type Replica = TestReplica<KernelState, unknown, unknown, unknown>;

export interface Shape {
  readonly name: string;
  readonly type: AnyNestableType;
  /** Adds item `n` to each container under a key. */
  readonly add: (mutator: never, key: string, n: number) => unknown;
  readonly edit: (mutator: never, key: string, random: Random) => unknown;
}

/** Enough for a container to have a twin. */
export const ITEMS = 20;

const fields = {
  log: orLog(),
  set: orSet(),
  list: list(),
  map: lwwMap(),
  tree: tree(),
  counts: orMap(pnCounter),
  rows: rowMap({ votes: pnCounter }),
};
const boards = orMap(struct(fields));
const table = rowMap(fields);
type Board = ReturnType<MutatorOf<typeof boards>["at"]>;

function addToBoard(board: Board, n: number): void {
  board.log.append(n);
  board.set.add(n);
  board.list.push(n);
  board.map.set(`k${n}`, n % 5 === 0 ? new Date(n) : n);
  if (!board.tree.has(`k${n}`)) board.tree.create(`k${n}`, n);
  board.counts.at(`k${n}`).increment();
  board.rows.set(`k${n}`, { n });
}

function editBoard(board: Board, random: Random): unknown {
  const [n, other] = [random.below(ITEMS + 4), random.below(ITEMS)];
  const [key, index] = [`k${n}`, (): number => random.below(board.list.length)];
  return random.pick<() => unknown>([
    () => addToBoard(board, n),
    () => board.log.append(n),
    () => board.set.delete(n),
    () => board.list.insert(index(), n),
    () => board.list.set(index(), n),
    () => board.list.move(index(), index()),
    () => board.list.delete(index()),
    () => board.map.set(key, other),
    () => board.map.delete(key),
    () => board.tree.move(key, `k${other}`),
    () => board.tree.set(key, other),
    () => board.tree.delete(key),
    () => board.counts.at(key).decrement(),
    () => board.counts.delete(key),
    () => board.rows.set(key, { n, other }),
    () => board.rows.at(key).votes.increment(),
    () => board.rows.delete(key),
    () => random.chance(0.3) && random.pick([board.set, board.list, board.map, board.counts]).clear(),
  ])();
}

function editJson(json: JsonMapMutator, key: string, random: Random): unknown {
  // Few paths, so that values and maps compete for them.
  const path = [key, "cards", `k${random.below(4)}`, "x"].slice(0, random.chance(0.05) ? 2 : 3 + random.below(2));
  const [n, items] = [random.below(9), [key, "items"]];
  return random.pick<() => unknown>([
    () => json.set(path, n),
    () => json.set(path, { x: n, y: { z: n } }),
    () => json.delete(path),
    () => json.list(items).insert(n, { n }),
    () => json.list(items).at(n).set(["n"], -n),
    () => json.list(items).set(n, n),
    () => json.list(items).delete(n),
  ])();
}

function shape<Type extends AnyNestableType>(
  name: string,
  type: Type,
  add: (mutator: MutatorOf<Type>, key: string, n: number) => unknown,
  edit: (mutator: MutatorOf<Type>, key: string, random: Random) => unknown,
): Shape {
  return { name, type, add, edit };
}

export const SHAPES: readonly Shape[] = [
  shape(
    "orMap",
    boards,
    (map, key, n) => addToBoard(map.at(key), n),
    (map, key, random) =>
      random.chance(0.97) ? editBoard(map.at(key), random) : random.chance(0.5) ? map.delete(key) : map.clear(),
  ),
  shape(
    "rowMap",
    table,
    (map, key, n) => [map.set(key, { n }), addToBoard(map.at(key) as Board, n)],
    (map, key, random) => {
      if (random.chance(0.8)) return editBoard(map.at(key) as Board, random);
      return random.chance(0.9)
        ? map.set(key, { ...(random.chance(0.5) && { n: 1 }), m: random.below(9) })
        : map.delete(key);
    },
  ),
  shape(
    "jsonMap",
    jsonMap,
    (json, key, n) => [json.set([key, "cards", `k${n}`], { x: n }), json.list([key, "items"]).push({ n })],
    (json, key, random) => (random.chance(0.98) ? editJson(json, key, random) : json.fromJSON({})),
  ),
];

let created = 0;

/** A replica with an actor of its own. */
export function newReplica(type: AnyNestableType, now: () => number): Replica {
  const actor = createActor(new Uint8Array(8), new Uint8Array(Uint32Array.of(++created, 0).buffer));
  return new TestReplica(type, actor, now);
}

export function fill(replica: Replica, { add }: Shape, keys: readonly string[], count: number = ITEMS): void {
  replica.mutate((mutator) => {
    for (const key of keys) for (let n = 0; n < count; n++) add(mutator as never, key, n);
  });
}

/** Makes one event of a few edits. Undefined if an edit is not possible, such as a move into a cycle. */
export function editAtRandom(replica: Replica, { edit }: Shape, random: Random): ReturnType<Replica["mutate"]> {
  try {
    return replica.mutate((mutator) => {
      do edit(mutator as never, random.pick(["a", "a", "a", "b", "c"]), random);
      while (random.chance(0.4));
    });
  } catch {
    return undefined;
  }
}
