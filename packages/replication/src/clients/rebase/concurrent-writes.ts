// Tells a rebase which of the values that a client no longer shows were concurrent with one of its events.
import { type Dot, type Rebaser, VersionVector } from "@coppice/crdt";
import type { RunEvent } from "../../core/events/run-parts.ts";
import { isSame, seqUnder, writeNumber } from "../common/write-ids.ts";
import type { WriteNote } from "./write-note.ts";

/**
 * Returns a function that tells whether some of `events` have replaced the write `target` at `path`, and `current` had seen none of
 * those. The order of `events` does not say so, because tabs write concurrently. Copies do follow each other, so an event that had
 * not seen all earlier ones gets an entry in `notes`, which a later rebase finds by `noteOf`.
 */
export function concurrencyOf(
  events: readonly RunEvent[],
  rebaser: Rebaser<unknown> | undefined,
  base: VersionVector | undefined,
  noteOf: (event: Dot) => WriteNote | undefined,
  notes: Map<Dot, WriteNote>,
): (current: Dot, target: Dot, path: readonly string[]) => boolean {
  /** By actor and place: the events that replace its writes there, and up to which number. */
  const replacers = new Map<string, [Dot, number][]>();
  /** By the number of a write: what it is known to follow. */
  const pasts = new Map<number, VersionVector>();
  const index = (): void => {
    const earlier = new VersionVector();
    for (const event of events) {
      const past = pasts.get(writeNumber(event) - 1)?.clone() ?? new VersionVector();
      const follow = ({ actor, seq }: Dot): unknown => past.set(actor, Math.max(seq, past.get(actor)));
      for (const dependency of event.dependencies) {
        // A lost event of another node may follow any earlier one.
        const isKnown = pasts.has(writeNumber(dependency)) || base?.covers(dependency.actor, dependency.seq);
        const inherited = isKnown ? pasts.get(writeNumber(dependency)) : earlier;
        if (inherited) past.merge(inherited);
        follow(dependency);
      }
      for (const [target, place] of rebaser?.targetsOf?.(event.delta, event) ?? []) {
        const key = JSON.stringify([target.actor, place]);
        if (!replacers.get(key)?.push([event, target.seq])) replacers.set(key, [[event, target.seq]]);
        follow(target);
      }
      follow(event);
      pasts.set(writeNumber(event), past);
      earlier.set(event.actor, event.seq);
      const isBehind = earlier.aheadOf(past).some((actor) => !base?.covers(actor, earlier.get(actor)));
      if (isBehind && replacers.size > 0 && !noteOf(event)?.seen) notes.set(event, { seen: [...past] });
    }
  };
  // Events in sequence need no notes, and few rebases ask about them.
  const isSequence = events.every(
    ({ actor, dependencies }, at) =>
      at === 0 || actor === events[at - 1]?.actor || dependencies.some((each) => isSame(each, events[at - 1])),
  );
  if (!isSequence) index();
  return (current, target, path) => {
    if (pasts.size === 0) index();
    const seen = noteOf(current)?.seen;
    // The note names originals, of which the events may be copies.
    const wasSeen = (write: Dot): boolean | undefined =>
      seen?.some(([actor, last]) => seqUnder(actor, write) > 0 && seqUnder(actor, write) <= last);
    let isReplaced = false;
    for (let depth = 0; depth <= path.length; depth++)
      for (const [event, last] of replacers.get(JSON.stringify([target.actor, path.slice(0, depth)])) ?? []) {
        if (last < target.seq) continue;
        if (wasSeen(event) ?? pasts.get(writeNumber(current))?.covers(event.actor, event.seq)) return false;
        isReplaced = true;
      }
    // The copy could not name a target that an unseen write had replaced first.
    return isReplaced && !wasSeen(target);
  };
}
