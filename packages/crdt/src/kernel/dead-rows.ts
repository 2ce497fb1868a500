// Automatic collection of the counter rows that removals leave.
import type { Actor } from "../actor.ts";
import type { AnyCrdtType } from "../type.ts";
import type { VersionVector } from "../vector.ts";
import { SHAPE_COUNTER, SHAPE_MAP } from "./kinds.ts";
import { removalRules } from "./rules.ts";
import type { KernelState } from "./state.ts";
import { type Store, isLiveRow } from "./store.ts";

/** @internal For the other packages of this project. */
export interface DeadRows {
  readonly count: number;
  /** How many stores the survey visited. */
  readonly stores: number;
  /** Drops the rows whose removal `stable` covers, and whose actor passes the test now; returns how many. */
  drop(stable: VersionVector, mayDrop: (actor: Actor) => boolean): number;
}

/**
 * Counts the dead rows of the actors that pass a test. Undefined for a type that has none, or a `collect` of its own.
 *
 * @internal For the other packages of this project.
 */
export function deadRows(type: AnyCrdtType, state: unknown, mayDrop: (actor: Actor) => boolean): DeadRows | undefined {
  const collect = removalRules()?.collect;
  if (collect === undefined || Reflect.get(type, "collect") !== collect) return undefined;
  const kernel = state as KernelState;
  const passes = byIndex(kernel, mayDrop);
  let [count, stores] = [0, 0];
  const visit = (store: Store): void => {
    stores++;
    if (store.shape === SHAPE_COUNTER) for (const row of store.rows) if (!isLiveRow(row) && passes(row.actor)) count++;
    if (store.shape !== SHAPE_MAP || !store.irregular) return;
    for (const first of store.children.values()) {
      for (let child: Store | undefined = first; child !== undefined; child = child.sibling) visit(child);
    }
  };
  if (kernel.root.shape === SHAPE_MAP) visit(kernel.root);
  return { count, stores, drop: (stable, test) => collect(kernel, stable, byIndex(kernel, test)) };
}

function byIndex({ actors }: KernelState, test: (actor: Actor) => boolean): (index: number) => boolean {
  const results = new Map<number, boolean>();
  return (index) => {
    if (!results.has(index)) results.set(index, test(actors.name(index)));
    return results.get(index) === true;
  };
}
