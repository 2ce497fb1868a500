// The grants of a capped counter, and their sums: derived from its body, and updated grant by grant.
import type { Actor } from "../actor.ts";
import { deleteKey } from "../delete-key.ts";
import { type Derivation, derive } from "../derived/derived.ts";
import { KIND_LWW, KIND_MAP } from "../kernel/kinds.ts";
import { liveChild } from "../kernel/map-view.ts";
import type { ActorTable, MapStore } from "../kernel/store.ts";
import { readBounded, rightsIn } from "./bounded-rights.ts";
import { LIMIT } from "./capped-format.ts";
import { readRegister } from "./lww-register.ts";

/** One raise of the limit. */
export interface Grant {
  readonly id: string;
  readonly limit: number;
  readonly left: number;
}

/** Undefined for what concurrent changes have left of a removed grant. */
export function readGrant(map: MapStore): Grant | undefined {
  const limit = readRegister(liveChild(map, LIMIT, KIND_LWW));
  return typeof limit === "number" ? { id: map.key, limit, left: readBounded(map) } : undefined;
}

/** An amount of each grant. */
export class Amounts {
  sum = 0;
  /** By the id of a grant; only those that are not 0. */
  readonly byGrant: Map<string, number> = new Map();
  readonly #amountOf: (grant: Grant, map: MapStore) => number;

  constructor(amountOf: (grant: Grant, map: MapStore) => number) {
    this.#amountOf = amountOf;
  }

  update(body: MapStore, ids: Iterable<string>): this {
    let isExact = true;
    for (const id of ids) {
      const map = liveChild(body, id, KIND_MAP) as MapStore | undefined;
      const grant = map && readGrant(map);
      const amount = map && grant ? this.#amountOf(grant, map) : 0;
      const others = this.sum - (this.byGrant.get(id) ?? 0);
      isExact &&= [this.sum, others, others + amount].every(Number.isSafeInteger);
      this.sum = others + amount;
      if (amount === 0) deleteKey(this.byGrant, id);
      else this.byGrant.set(id, amount);
    }
    // A rounding error must not outlast its cause.
    if (!isExact) this.sum = [...this.byGrant.values()].reduce((sum, amount) => sum + amount, 0);
    return this;
  }
}

type AmountsReader = (body: MapStore | undefined) => Amounts;

function amountsReader(amountOf: (grant: Grant, map: MapStore) => number): AmountsReader {
  const derivation: Derivation<MapStore, Amounts> = {
    build: (body) => new Amounts(amountOf).update(body, body.children.keys()),
    update: (amounts, body, changed) => amounts.update(body, changed),
  };
  return (body) => (body === undefined ? new Amounts(amountOf) : derive(body, derivation));
}

export const readLimits: AmountsReader = /* @__PURE__ */ amountsReader(({ limit }) => limit);

/** What is counted of each grant. */
export const readUsed: AmountsReader = /* @__PURE__ */ amountsReader(({ limit, left }) => limit - left);

/** For the actor that each state was last asked about, which is nearly always its writer. */
const rightsReaders = new WeakMap<ActorTable, { readonly actor: Actor; readonly read: AmountsReader }>();

export function readRights(body: MapStore | undefined, actors: ActorTable, actor: Actor): Amounts {
  let reader = rightsReaders.get(actors);
  if (reader?.actor !== actor)
    rightsReaders.set(actors, (reader = { actor, read: amountsReader((_, map) => rightsIn(map, actors, actor)) }));
  return reader.read(body);
}
