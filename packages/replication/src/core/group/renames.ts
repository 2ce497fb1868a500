import type { Actor, Dot } from "@coppice/crdt";

/** `count` consecutive events from `origin` on, and the rebased events that replace them. Plain data, so that tabs can get it. */
export interface Rename {
  readonly origin: Dot;
  readonly successor: Dot;
  count: number;
}

/** Which rebased event replaces which original one. */
export class Renames {
  /** By the actor of the originals, and by that of their successors. */
  readonly #byOrigin = new Map<Actor, Rename[]>();
  readonly #bySuccessor = new Map<Actor, Rename[]>();

  constructor(list: readonly Rename[] = []) {
    for (const rename of list) this.#push({ ...rename });
  }

  get list(): Rename[] {
    return [...this.#byOrigin.values()].flat();
  }

  add(origin: Dot, successor: Dot): void {
    const last = this.#bySuccessor.get(successor.actor)?.at(-1);
    if (last !== undefined && last.origin.seq + last.count === origin.seq) last.count++;
    else this.#push({ origin: { actor: origin.actor, seq: origin.seq }, successor, count: 1 });
  }

  #push(rename: Rename): void {
    for (const [map, { actor }] of [
      [this.#byOrigin, rename.origin],
      [this.#bySuccessor, rename.successor],
    ] as const)
      if (map.get(actor)?.push(rename) === undefined) map.set(actor, [rename]);
  }

  successorOf(event: Dot): Dot | undefined {
    return translate(this.#byOrigin, event, "origin", "successor");
  }

  originOf(event: Dot): Dot | undefined {
    return translate(this.#bySuccessor, event, "successor", "origin");
  }
}

type Side = "origin" | "successor";

function translate(renames: ReadonlyMap<Actor, Rename[]>, { actor, seq }: Dot, from: Side, to: Side): Dot | undefined {
  const found = renames.get(actor)?.findLast((rename) => rename[from].seq <= seq);
  if (found === undefined || seq >= found[from].seq + found.count) return undefined;
  return { actor: found[to].actor, seq: found[to].seq + seq - found[from].seq };
}
