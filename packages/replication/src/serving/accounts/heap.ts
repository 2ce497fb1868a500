// How much of the JavaScript heap holds live objects. A state takes from one to sixty times its encoded size.
import { PerformanceObserver, constants } from "node:perf_hooks";
import { getHeapStatistics } from "node:v8";

/** Snapshots, responses and the growth until the next collection need the rest. */
const LIVE_PART_MAX = 0.35;
/** With garbage. While few objects live, V8 collects well before this. */
const USED_PART_MAX = 0.75;
/** Assumed where the runtime reports no fixed limit. */
const USUAL_BYTES = 4 * 2 ** 30;

let limit: number | undefined;
let observer: PerformanceObserver | undefined;
/** What the last full collection has left. */
let liveBytes = 0;

/** V8's own figure includes the young generation, which may be larger than a small old one. */
export function heapBytesMax(): number {
  if (limit !== undefined) return limit;
  if (!isNode()) return USUAL_BYTES;
  const flags = [process.env["NODE_OPTIONS"], ...process.execArgv].join(" ");
  const mebibytes = Number([...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1]) || Infinity;
  return (limit = Math.min(mebibytes * 2 ** 20, getHeapStatistics().heap_size_limit));
}

function isNode(): boolean {
  return !("Bun" in globalThis || "Deno" in globalThis);
}

/** Always false on Bun and Deno. */
export function isHeapShort(): boolean {
  if (observer === undefined && isNode()) {
    observer = new PerformanceObserver((list) => {
      const kinds = list.getEntries().map((entry) => (entry as { detail?: { kind?: number } }).detail?.kind);
      if (kinds.includes(constants.NODE_PERFORMANCE_GC_MAJOR)) liveBytes = getHeapStatistics().used_heap_size;
    });
    observer.observe({ entryTypes: ["gc"] });
  }
  if (liveBytes > LIVE_PART_MAX * heapBytesMax()) return true;
  // The observer is called only in a later turn, and many links can deliver in one.
  return observer !== undefined && getHeapStatistics().used_heap_size > USED_PART_MAX * heapBytesMax();
}
