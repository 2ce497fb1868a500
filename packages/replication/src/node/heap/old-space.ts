// Finds the limit of V8's old generation, where groups live. V8 reports only its sum with the young one, which may be the larger part.
import { totalmem } from "node:os";
import { getHeapStatistics } from "node:v8";
import { resourceLimits } from "node:worker_threads";

const MIB = 2 ** 20;

/** Flags apply to all threads, and override a worker's `resourceLimits`. */
export function oldSpaceBytes(): number {
  const total = getHeapStatistics().heap_size_limit / MIB;
  const memory = Math.min(totalmem(), process.constrainedMemory() || Infinity) / MIB;
  const stated = Math.floor((flag("max-old-space-size-percentage") * memory) / 100) || flag("max-old-space-size");
  // A program may have changed `NODE_OPTIONS` for its children.
  if (stated > 0 && stated < total) return stated * MIB;
  const isDivided = flag("max-heap-size") > 0;
  const { maxOldGenerationSizeMb = Infinity, maxYoungGenerationSizeMb = 0 } = isDivided ? {} : resourceLimits;
  const semiSpace =
    flag("max-semi-space-size") || maxYoungGenerationSizeMb / 3 || usualSemiSpace(isDivided ? total : memory / 2);
  const old = total - youngOf(semiSpace);
  // The flags of the process are hidden from a worker with its own `execArgv`.
  return MIB * Math.min(maxOldGenerationSizeMb, old > 0 ? old : total / 2);
}

/** The last value of a flag, or 0. */
function flag(name: string): number {
  const flags = [process.env["NODE_OPTIONS"], ...process.execArgv].join(" ").replaceAll("_", "-").replaceAll('"', "");
  return Number([...flags.matchAll(new RegExp(`(?:^|\\s)--?${name}[= ]([\\d.]+)`, "g"))].at(-1)?.[1] ?? 0);
}

/** What V8 chooses for an old generation of this size, in MiB. */
function usualSemiSpace(old: number): number {
  const largest = Number.parseInt(process.versions.v8) >= 13 ? 64 : 16;
  return Math.min(largest, old <= 256 ? 1 : (old * largest) / 2048);
}

/** Two semi-spaces and a space for large objects, each rounded up to a power of two. */
function youngOf(semiSpace: number): number {
  return 3 * 2 ** Math.ceil(Math.log2(Math.max(1, semiSpace)));
}
