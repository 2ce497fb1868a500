// Tells a rebase which of the values that a client no longer shows were concurrent with one of its events.
import { type Dot, type Rebaser, VersionVector } from "@coppice/crdt";
import type { RunEvent } from "../events/run-parts.ts";
import { writeNumber } from "./write-ids.ts";

/**
 * Returns a function that tells whether some of `events` have replaced the write `target` at `path`, and `current` had seen none of
 * those. The order of `events` does not say so, because tabs write concurrently.
 */
export function concurrencyOf(
  events: readonly RunEvent[],
  rebaser: Rebaser<unknown> | undefined,
  base: VersionVector | undefined,
): (current: Dot, target: Dot, path: readonly string[]) => boolean {
  /** By actor and place: the events that replace its writes there, and up to which number. */
  const replacers = new Map<string, [Dot, number][]>();
  /** By the number of a write: what it follows of the other actors. */
  const pasts = new Map<number, VersionVector | undefined>();
  const earlier = new VersionVector();
  for (const event of events) {
    let past = pasts.get(writeNumber(event) - 1);
    for (const dependency of event.dependencies) {
      past = past?.clone() ?? new VersionVector();
      // A lost event of another node may follow any earlier one.
      const isKnown = pasts.has(writeNumber(dependency)) || base?.covers(dependency.actor, dependency.seq);
      const inherited = isKnown ? pasts.get(writeNumber(dependency)) : earlier;
      if (inherited) past.merge(inherited);
      past.set(dependency.actor, Math.max(dependency.seq, past.get(dependency.actor)));
    }
    pasts.set(writeNumber(event), past);
    earlier.set(event.actor, event.seq);
    for (const [{ actor, seq }, place] of rebaser?.targetsOf?.(event.delta, event) ?? []) {
      const key = JSON.stringify([actor, place]);
      if (!replacers.get(key)?.push([event, seq])) replacers.set(key, [[event, seq]]);
    }
  }
  return (current, target, path) => {
    let isReplaced = false;
    for (let depth = 0; depth <= path.length; depth++)
      for (const [{ actor, seq }, last] of replacers.get(JSON.stringify([target.actor, path.slice(0, depth)])) ?? []) {
        if (last < target.seq) continue;
        if (actor === current.actor ? seq <= current.seq : pasts.get(writeNumber(current))?.covers(actor, seq))
          return false;
        isReplaced = true;
      }
    return isReplaced;
  };
}
