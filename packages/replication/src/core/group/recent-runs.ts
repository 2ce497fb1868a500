import { VersionVector } from "@coppice/crdt";
import { equals } from "uint8arrays/equals";
import { type KeptRun, lastOf, memoryOf, pack, unpack } from "../events/kept-run.ts";
import type { Dependency, Run } from "../events/run.ts";

const RUNS_FEW = 4;
/** Most runs compared to find one with other content. */
const CONTRADICTING_MAX = 64;
const NO_RUNS: KeptRun[] = [];
/** The floor of a group whose runs are all kept; never changed. */
const GROUND = /* @__PURE__ */ new VersionVector();

/**
 * The newest runs of a group in memory, in the order in which they were applied, to bring peers up to date that are
 * only a little behind. `floor` is the version vector of what is no longer kept.
 */
export class RecentRuns {
  /** While it is set, it takes the new runs, so that they can be joined before they are kept. */
  declare held: Run[] | undefined;
  #runs: KeptRun[] = NO_RUNS;
  #bytes = 0;
  #floor: VersionVector;

  constructor(floor: VersionVector) {
    this.#floor = copyOf(floor);
  }

  /** Approximate memory of the runs. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Not to be changed by callers. */
  get floor(): VersionVector {
    return this.#floor;
  }

  /** The oldest first. */
  get all(): readonly KeptRun[] {
    return this.#runs;
  }

  add(run: Run): void {
    if (this.held) return void this.held.push(run);
    // `concat` allocates the exact length; `push` and spread reserve room for sixteen more.
    const kept = pack(run);
    if (this.#runs.length === 0) this.#runs = [kept];
    else if (this.#runs.length < RUNS_FEW) this.#runs = this.#runs.concat([kept]);
    else this.#runs.push(kept);
    this.#bytes += memoryOf(kept);
  }

  /** Forgets the oldest runs as long as all take more than `bytesMax` in memory. */
  trim(bytesMax: number, dropped?: (run: KeptRun) => void): void {
    while (this.#bytes > bytesMax) {
      const oldest = this.#runs.shift() as KeptRun;
      this.#bytes -= memoryOf(oldest);
      dropped?.(oldest);
      const { actor, seq } = lastOf(oldest);
      if (this.#floor.get(actor) >= seq) continue;
      if (this.#floor === GROUND) this.#floor = new VersionVector();
      this.#floor.set(actor, seq);
    }
  }

  /** Forgets all runs: what `vector` covers can only be sent as a state from now on. */
  reset(vector: VersionVector): void {
    this.#runs = NO_RUNS;
    this.#bytes = 0;
    this.#floor = copyOf(vector);
  }

  /** The runs that a replica at `vector` lacks, in causal order; undefined when some of them are no longer kept. */
  since(vector: VersionVector): Run[] | undefined {
    if (!vector.includes(this.#floor)) return undefined;
    const missing: Run[] = [];
    for (const kept of this.#runs) {
      const { actor, seq } = lastOf(kept);
      if (seq > vector.get(actor)) missing.push(unpack(kept));
    }
    return missing;
  }

  /** The kept runs whose last event passes a test. */
  filter(test: (last: Dependency) => boolean): Run[] {
    return this.#runs.filter((kept) => test(lastOf(kept))).map(unpack);
  }
}

function copyOf(floor: VersionVector): VersionVector {
  return floor.size === 0 ? GROUND : floor.clone();
}

// Only members need these.

/** The newest runs that all pass a test, and the version vector before them. Older runs are not decoded. */
export function newest(
  { all, floor: before }: RecentRuns,
  test: (run: Run) => boolean,
): { readonly floor: VersionVector; readonly runs: Run[] } {
  const runs: Run[] = [];
  let at = all.length - 1;
  for (; at >= 0; at--) {
    const run = unpack(all[at] as KeptRun);
    if (!test(run)) break;
    runs.push(run);
  }
  const floor = before.clone();
  for (; at >= 0; at--) {
    const { actor, seq } = lastOf(all[at] as KeptRun);
    if (!floor.covers(actor, seq)) floor.set(actor, seq);
  }
  return { floor, runs: runs.toReversed() };
}

/**
 * Whether a run with the same events and other content is kept here. Relays forward runs unchanged, so this means
 * that two processes write under one actor. Only the newest runs are compared.
 */
export function contradicts({ all }: RecentRuns, run: Run): boolean {
  const oldest = Math.max(0, all.length - CONTRADICTING_MAX);
  for (let index = all.length - 1; index >= oldest; index--) {
    const kept = all[index] as KeptRun;
    const { actor, seq } = lastOf(kept);
    if (actor !== run.actor || seq !== run.lastSeq) continue;
    const known = unpack(kept);
    if (known.count !== run.count) continue;
    return !equals(known.bytes, run.bytes);
  }
  return false;
}
