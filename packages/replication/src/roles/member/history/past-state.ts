// A private state of a group, built from a base and events, in steps.
import type { AnyCrdtType } from "@coppice/crdt";
import { type GroupMeta, type GroupSnapshot, encodeGroupId } from "@coppice/storage";
import { checkAborted, nextTurn } from "@coppice/storage/basics";
import { type Run, RunWalk } from "../../../core/events/run.ts";
import { upcomingDeltas } from "../../../core/events/upcoming.ts";
import { GroupState } from "../../../core/group/group-state.ts";
import { unknownType } from "../../../core/group/unknown-type.ts";
import type { Steps } from "../../../core/steps.ts";
import type { Driver } from "../../../node/driver.ts";
import { applyAll } from "../../../node/replica/point-in-time.ts";
import type { HeapAdmission } from "../../../node/heap/heap-admission.ts";

/** Other work gets a turn this often. */
const SLICE_MS = 10;

/** Sees each event after it is applied, with the top-level keys that it has changed. */
export type EventWatcher = (run: Run, event: RunWalk, keys: ReadonlySet<string>) => void;

export class PastState extends GroupState {
  readonly #driver: Driver;

  /** Without a type, only the version vector moves on. */
  constructor(driver: Driver, meta: GroupMeta, type: AnyCrdtType | undefined) {
    super(driver.options, encodeGroupId(meta.id), meta, type);
    this.#driver = driver;
  }

  /** Rejects with `MEMORY_SHORT` before the present runs short of memory. */
  async build(
    base: GroupSnapshot | undefined,
    runs: readonly Run[],
    signal: AbortSignal | undefined,
    watcher?: EventWatcher,
  ): Promise<this> {
    const admission = this.#driver.core.table.admission as HeapAdmission | undefined;
    // Most events of a long journal replace each other, so they are not counted. The heap is watched between the steps.
    await admission?.run(this.id, base?.body.length ?? 0, signal, () => {});
    const building = this.#build(base, runs, watcher);
    for (const _ of admission?.watch(this.id, inSlices(building)) ?? inSlices(building)) {
      await nextTurn();
      checkAborted(signal);
      this.#driver.checkOpen();
    }
    return this;
  }

  *#build(base: GroupSnapshot | undefined, runs: readonly Run[], watcher: EventWatcher | undefined): Steps {
    if (base !== undefined) {
      const decoding = this.decodeInSteps(base.body, true);
      this.state = decoding === undefined ? this.type.decode(base.body) : yield* decoding;
      this.past.load(base.vector, base.frontier);
      this.clock.observe(base.time);
    }
    const [waiting, vector] = [[] as Run[], this.vector.clone()];
    for (const run of runs) {
      waiting.push(run);
      applyAll(waiting, vector, (ready, from, to) => this.#apply(ready, from, to, watcher));
      yield;
    }
  }

  #apply(run: Run, from: number, to: number, watcher: EventWatcher | undefined): void {
    const [{ type, state }, walk] = [this, new RunWalk(run, from, to)];
    type.foresee?.(state, upcomingDeltas(run, this.vector));
    if (watcher === undefined && type.applyAll !== undefined) type.applyAll(state, walk);
    const keys = watcher && new Set<string>();
    while (walk.next()) {
      const stamp = { actor: walk.actor, seq: walk.seq, time: walk.time };
      if (type !== unknownType) type.apply(state, walk.bytes.subarray(walk.start, walk.end), stamp, keys);
      if (keys === undefined) continue;
      watcher?.(run, walk, keys);
      if (keys.size > 0) keys.clear();
    }
    this.past.follow(run, from, to);
    this.clock.observe(walk.time);
  }
}

function* inSlices(steps: Steps): Steps {
  let sliceAt = performance.now();
  for (const _ of steps) {
    if (performance.now() - sliceAt < SLICE_MS) continue;
    yield;
    sliceAt = performance.now();
  }
}
