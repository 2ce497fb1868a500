// Measures the JavaScript heap of this thread.
import { PerformanceObserver, constants } from "node:perf_hooks";
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { resourceLimits } from "node:worker_threads";

export interface Heap {
  readonly bytesMax: number;
  /** What the last full collection has left. */
  readonly liveBytes: number;
  /** Includes garbage. */
  usedBytes(): number;
  /** Runs a full collection, which stops the thread. */
  collect(): void;
}

/** For Bun and Deno, which report no fixed limit. */
const UNMEASURED: Heap = { bytesMax: 4 * 2 ** 30, liveBytes: 0, usedBytes: () => 0, collect: () => {} };

class NodeHeap implements Heap {
  readonly bytesMax = oldSpaceBytes();
  liveBytes = 0;
  #isObserved = false;
  #collect: (() => void) | undefined;

  usedBytes(): number {
    if (!this.#isObserved) this.#observe();
    return getHeapStatistics().used_heap_size;
  }

  collect(): void {
    (this.#collect ??= collector())();
    this.liveBytes = this.usedBytes();
  }

  #observe(): void {
    const observer = new PerformanceObserver((list) => {
      const kinds = list.getEntries().map((entry) => (entry as { detail?: { kind?: number } }).detail?.kind);
      if (kinds.includes(constants.NODE_PERFORMANCE_GC_MAJOR)) this.liveBytes = this.usedBytes();
    });
    observer.observe({ entryTypes: ["gc"] });
    this.#isObserved = true;
  }
}

/** V8's own figure includes the young generation, which may be larger than a small old one. */
function oldSpaceBytes(): number {
  const flags = [process.env["NODE_OPTIONS"], ...process.execArgv].join(" ");
  const flagged = Number([...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1]);
  const mebibytes = flagged || resourceLimits.maxOldGenerationSizeMb || Infinity;
  return Math.min(mebibytes * 2 ** 20, getHeapStatistics().heap_size_limit);
}

/** V8 gives `gc` only to contexts that are created while its flag is set. */
function collector(): () => void {
  if (globalThis.gc !== undefined) return () => globalThis.gc?.();
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("globalThis.gc") as (() => void) | undefined;
  setFlagsFromString("--no-expose-gc");
  // The flag belongs to the process, so another thread may have cleared it in between.
  return collect ?? collector();
}

export const heap: Heap = "Bun" in globalThis || "Deno" in globalThis ? UNMEASURED : new NodeHeap();
