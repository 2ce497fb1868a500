// Who may decrement a bounded counter. A rebase needs this without the type, which most pages do not load.
import { type Actor, parseActor } from "../actor.ts";
import { type Derivation, derive } from "../derived/derived.ts";
import { findRow, readCounter } from "../kernel/counter.ts";
import { KIND_GCOUNTER } from "../kernel/kinds.ts";
import { type ActorTable, type CounterStore, type MapStore, type Store, inChain } from "../kernel/store.ts";
import { rowValue } from "../kernel/tally.ts";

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

function counterAt(map: Store | undefined, key: string): CounterStore | undefined {
  return inChain((map as MapStore | undefined)?.children.get(key), KIND_GCOUNTER) as CounterStore | undefined;
}

export function readBounded(map: Store | undefined): number {
  return readCounter(counterAt(map, ADDED)) - readCounter(counterAt(map, TAKEN));
}

/** What the writers of all other keys have gained by reclaiming, or lost by handing over. Actors are given by their index. */
interface Transfers {
  readonly byActor: Map<number, number>;
  readonly byKey: Map<string, readonly (readonly [actor: number, amount: number])[]>;
}

function updated(transfers: Transfers, map: MapStore, keys: Iterable<string>): Transfers {
  const { byActor, byKey } = transfers;
  for (const key of keys) {
    if (key === ADDED || key === TAKEN) continue;
    const sign = key.startsWith(RECLAIMED) ? 1 : -1;
    const amounts = (counterAt(map, key)?.rows ?? []).map((row) => [row.actor, sign * rowValue(row)] as const);
    for (const [actor, amount] of byKey.get(key) ?? []) byActor.set(actor, (byActor.get(actor) ?? 0) - amount);
    for (const [actor, amount] of amounts) byActor.set(actor, (byActor.get(actor) ?? 0) + amount);
    byKey.set(key, amounts);
  }
  return transfers;
}

const TRANSFERS: Derivation<MapStore, Transfers> = {
  build: (map) => updated({ byActor: new Map(), byKey: new Map() }, map, map.children.keys()),
  update: updated,
};

/** The amount that an actor may take. */
export function rightsIn(map: MapStore, actors: ActorTable, actor: Actor): number {
  const index = actors.indexOf(actor);
  const own = (key: string): number => {
    const counter = counterAt(map, key);
    return rowValue(counter && findRow(counter, index));
  };
  const { children } = map;
  const earned = own(ADDED) - own(TAKEN);
  // Most counters have no transfers.
  if (children.size === Number(children.has(ADDED)) + Number(children.has(TAKEN))) return earned;
  const received = readCounter(counterAt(map, HANDED + actor)) - readCounter(counterAt(map, RECLAIMED + actor));
  return earned + (derive(map, TRANSFERS).byActor.get(index) ?? 0) + received;
}

/** The rights of each actor that has any. */
export function holdersIn(map: MapStore, actors: ActorTable): Map<Actor, number> {
  const named = new Set<Actor | undefined>();
  for (const key of map.children.keys())
    for (const row of counterAt(map, key)?.rows ?? []) named.add(actors.name(row.actor)).add(otherActor(key));
  const rights = [...named].flatMap((actor) => (actor ? [[actor, rightsIn(map, actors, actor)] as const] : []));
  return new Map(rights.filter(([, amount]) => amount !== 0));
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
