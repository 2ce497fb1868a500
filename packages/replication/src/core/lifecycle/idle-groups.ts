import type { Group } from "../directory/group.ts";

/** Memory of a loaded group in addition to its stored size. */
const GROUP_BYTES = 2048;

/** When an unused group is unloaded. */
export interface IdleLimits {
  /** Unused for this long, in milliseconds, it goes in any case. */
  readonly graceMs: number;
  /** Above this many bytes of unused groups, about, the longest unused go earlier. */
  readonly bytesMax: number;
  /** A higher limit for all unused groups together. `bytesMax` then bounds only those that are not served, or lie outside the heap. */
  readonly servedBytesMax?: number | undefined;
}

/** The loaded groups that should be unloaded now, the longest unused first. Notes the use of those that are open. */
export function idleGroups(
  active: Iterable<Group>,
  now: number,
  { graceMs, bytesMax, servedBytesMax = 0 }: IdleLimits,
  canUnload: (group: Group) => boolean,
): Group[] {
  const unused: Group[] = [];
  for (const group of active) {
    if (group.handles > 0 || group.watchers > 0) group.usedAt = now;
    else unused.push(group);
  }
  const excess = (groups: readonly Group[], roomBytes: number): Group[] =>
    leaving(groups, now, { graceMs, bytesMax }, roomBytes, canUnload);
  if (servedBytesMax <= bytesMax) return excess(unused, bytesMax);
  const others = unused.filter(
    ({ isServed, engine }) => !isServed || (engine?.type.memoryBytes?.(engine.state) ?? 0) > 0,
  );
  const first = new Set(excess(others, bytesMax));
  const rest = unused.filter((group) => !first.has(group));
  return [...first, ...excess(rest, servedBytesMax)];
}

/** The groups whose time is over, and then the longest unused ones until the others fit into `roomBytes`. */
function leaving(
  unused: readonly Group[],
  now: number,
  { graceMs, bytesMax }: IdleLimits,
  roomBytes: number,
  canUnload: (group: Group) => boolean,
): Group[] {
  // Mostly all fit, and only the few whose time is over need a closer look.
  const candidates =
    totalBytes(unused, bytesMax) > roomBytes ? unused : unused.filter(({ usedAt }) => now - usedAt >= graceMs);
  const idle = candidates.filter(canUnload);
  let bytes = totalBytes(idle, bytesMax);
  idle.sort((a, b) => a.usedAt - b.usedAt);
  const over = idle.findIndex((group) => {
    if (now - group.usedAt < graceMs && bytes <= roomBytes) return true;
    bytes -= bytesOf(group, bytesMax);
    return false;
  });
  return over < 0 ? idle : idle.slice(0, over);
}

function totalBytes(groups: readonly Group[], bytesMax: number): number {
  return groups.reduce((sum, group) => sum + bytesOf(group, bytesMax), 0);
}

/** An estimate fills at most a quarter of `bytesMax`. Clients keep no group open, so a large one would be loaded for each edit. */
export function bytesOf({ stateBytes, journalBytes, engine }: Group, bytesMax: number = Infinity): number {
  const estimate = Math.min(engine?.type.memoryBytes?.(engine.state) ?? 0, bytesMax / 4);
  return GROUP_BYTES + stateBytes + journalBytes + (engine?.recentBytes ?? 0) + estimate;
}
