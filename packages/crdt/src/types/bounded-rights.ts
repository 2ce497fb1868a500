// Who may decrement a bounded counter. A rebase needs this without the type, which most pages do not load.
import { type Actor, parseActor } from "../actor.ts";
import type { Cursor } from "../kernel/cursor.ts";
import { KIND_GCOUNTER } from "../kernel/kinds.ts";
import { type CounterStore, type MapStore, inChain } from "../kernel/store.ts";

/**
 * How a bounded counter is kept: a map of grow-only counters, of which each actor writes its own rows only.
 *
 * | key          | the row of actor a counts                      |
 * |--------------|------------------------------------------------|
 * | `+`          | what a added                                   |
 * | `-`          | what a took                                    |
 * | `>` actor b  | what a handed over to b                        |
 * | `!` actor d  | what a reclaimed from d, which is gone         |
 */
export const ADDED = "+";
export const TAKEN = "-";
export const HANDED = ">";
export const RECLAIMED = "!";

/** The rights of each actor that has any. */
export function holdersAt(cursor: Cursor): ReadonlyMap<Actor, number> {
  const { actors } = cursor.state;
  const rights = new Map<Actor, number>();
  const change = (actor: Actor, by: number): void => void rights.set(actor, (rights.get(actor) ?? 0) + by);
  for (const [key, first] of (cursor.find() as MapStore).children) {
    const counter = inChain(first, KIND_GCOUNTER) as CounterStore | undefined;
    for (const row of counter?.rows ?? []) {
      const writer = actors.name(row.actor);
      change(writer, key === ADDED || key.startsWith(RECLAIMED) ? row.total : -row.total);
      const other = otherActor(key);
      if (other !== undefined) change(other, key.startsWith(HANDED) ? row.total : -row.total);
    }
  }
  return new Map([...rights].filter(([, amount]) => amount !== 0));
}

/** The actor that the key of a transfer names. */
export function otherActor(key: string): Actor | undefined {
  if (!key.startsWith(HANDED) && !key.startsWith(RECLAIMED)) return undefined;
  try {
    return parseActor(key.slice(1));
  } catch {
    // A key that no replica of this type writes counts for nobody.
    return undefined;
  }
}
