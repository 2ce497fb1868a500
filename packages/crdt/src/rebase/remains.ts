// Recovers operations from a state whose events a snapshot has replaced.
import type { Actor } from "../actor.ts";
import { Operations, PLAIN, type Path } from "../kernel/delta-reader.ts";
import { KIND_MVREGISTER, SHAPE_COUNTER, SHAPE_MAP } from "../kernel/kinds.ts";
import type { Remains } from "../kernel/rebased-operation.ts";
import { reveal } from "../kernel/register.ts";
import type { KernelRules } from "../kernel/rules.ts";
import type { KernelState } from "../kernel/state.ts";
import { type MapStore, type Store, type Stored, inChain, isLiveRow } from "../kernel/store.ts";
import type { Stamp } from "../type.ts";
import { CAPPED } from "../types/capped-format.ts";
import { rowOf } from "../types/row-version.ts";
import { dotsOf } from "./overwrites.ts";

export const ROOT: Path = { keys: [], kinds: [] };

/** The remains of the events of one node, the oldest first; undefined if they cannot be rewritten. */
export function remainsOf(
  { root, actors }: KernelState,
  node: string,
  now: number,
  complete: KernelRules["completeRemains"],
): Remains[] | undefined {
  const events = new Map<string, Remains>();
  /** The oldest event under each top-level key. */
  const oldest = new Map<string, Remains>();
  const sums: (() => void)[] = [];
  const visit = (store: Store, path: Path, key: string, kind: number): void => {
    const top = path.keys[0] ?? key;
    const add = (at: Stamp, value: Stored, amount = 0): void => {
      const event = events.get(at.actor + at.seq) ?? { ...at, operations: new Operations() };
      events.set(at.actor + at.seq, event);
      event.operations.add(path, key, kind, value, { ...PLAIN, amount });
      if (at.time < (oldest.get(top)?.time ?? Infinity)) oldest.set(top, event);
    };
    const nameOf = (entry: { readonly actor: number }): Actor => actors.name(entry.actor);
    for (const dot of dotsOf(store))
      if (nameOf(dot).startsWith(node)) add({ actor: nameOf(dot), seq: dot.seq, time: dot.time }, dot.value);
    // A sum has no time. It joins the first write of its row, so that a check sees both together.
    for (const row of store.shape === SHAPE_COUNTER ? store.rows.filter(isLiveRow) : [])
      if (nameOf(row).startsWith(node))
        sums.push(() =>
          add(oldest.get(top) ?? { actor: nameOf(row), seq: row.last, time: now }, undefined, row.total - row.baseline),
        );
    if (store.shape !== SHAPE_MAP) return;
    const inner = kind < 0 ? path : { keys: [...path.keys, key], kinds: [...path.kinds, kind] };
    for (const [name, first] of store.children)
      for (let child: Store | undefined = first; child !== undefined; child = child.sibling)
        visit(child, inner, name, child.kind);
  };
  visit(root, ROOT, "", -1);
  for (const add of sums) add();
  const sorted = [...events.values()].sort((a, b) => a.time - b.time);
  return complete?.(sorted, oldest, root) === false ? undefined : sorted;
}

/** Rights belong to actors, and their sums do not say in which order they were spent. */
export function hasNoRights(events: readonly Remains[]): boolean {
  return !events.some(({ operations }) => operations.paths.some(({ keys }) => keys.includes(CAPPED)));
}

/** A check refuses the merged fields of an absent row. If an update has replaced the insertion, fields of time 0 stand in for it. */
export function completeRows(events: readonly Remains[], oldest: ReadonlyMap<string, Remains>, root: Store): boolean {
  for (const [key, { time, operations }] of oldest) {
    const [version] = dotsOf(inChain((root as MapStore).children.get(key), KIND_MVREGISTER));
    const row = version?.time === time ? undefined : rowOf(reveal(version?.value));
    if (row !== undefined) operations.add(ROOT, key, KIND_MVREGISTER, [row, 0], PLAIN);
  }
  return hasNoRights(events);
}
