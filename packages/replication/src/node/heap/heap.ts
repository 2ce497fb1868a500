// Measures the JavaScript heap of this thread.
import { PerformanceObserver, constants, performance } from "node:perf_hooks";
import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { oldSpaceBytes } from "./old-space.ts";

export interface Heap {
  readonly bytesMax: number;
  /** What the last full collection has left. */
  readonly liveBytes: number;
  /** Includes garbage. */
  usedBytes(): number;
  /** Whether `usedBytes` is at most this. Far from the limit, it needs no measurement. */
  usesAtMost(bytes: number): boolean;
  /** Runs a full collection, which stops the thread. */
  collect(): void;
}

/** Faster than a thread can fill new memory. */
const GROWTH_BYTES_PER_MS = 16 * 2 ** 20;

/** For Bun and Deno, where nothing is measured. Bun reports no fixed limit. Deno has one, and aborts a node that reaches it. */
const UNMEASURED: Heap = {
  bytesMax: 4 * 2 ** 30,
  liveBytes: 0,
  usedBytes: () => 0,
  usesAtMost: (bytes) => bytes >= 0,
  collect: () => {},
};

class NodeHeap implements Heap {
  readonly bytesMax = oldSpaceBytes();
  liveBytes = 0;
  #measured = { bytes: 0, at: -Infinity };
  #isObserved = false;
  #collect: (() => void) | undefined;

  usedBytes(): number {
    if (!this.#isObserved) this.#observe();
    this.#measured = { at: performance.now(), bytes: getHeapStatistics().used_heap_size };
    return this.#measured.bytes;
  }

  usesAtMost(bytes: number): boolean {
    const mostBytes = this.#measured.bytes + GROWTH_BYTES_PER_MS * (performance.now() - this.#measured.at);
    return mostBytes <= bytes || this.usedBytes() <= bytes;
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
