import type { Group } from "../directory/group.ts";

/** Memory of a loaded group in addition to its stored size. */
const GROUP_BYTES = 2048;

/** When an unused group is unloaded. */
export interface IdleLimits {
  /** Unused for this long, in milliseconds, it goes in any case. */
  readonly graceMs: number;
  /** Above this many bytes of unused groups, about, the longest unused go earlier. */
  readonly bytesMax: number;
}

/** The loaded groups that should be unloaded now, the longest unused first. Notes the use of those that are open. */
export function idleGroups(
  active: Iterable<Group>,
  now: number,
  { graceMs, bytesMax }: IdleLimits,
  canUnload: (group: Group) => boolean,
): Group[] {
  const unused: Group[] = [];
  for (const group of active) {
    if (group.handles > 0 || group.watchers > 0) group.usedAt = now;
    else unused.push(group);
  }
  // Mostly all fit, and only the few whose time is over need a closer look.
  const candidates =
    totalBytes(unused, bytesMax) > bytesMax ? unused : unused.filter(({ usedAt }) => now - usedAt >= graceMs);
  const idle = candidates.filter(canUnload);
  let bytes = totalBytes(idle, bytesMax);
  idle.sort((a, b) => a.usedAt - b.usedAt);
  const over = idle.findIndex((group) => {
    if (now - group.usedAt < graceMs && bytes <= bytesMax) return true;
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
