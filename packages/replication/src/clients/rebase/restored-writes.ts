// Finds the unconfirmed writes whose values an undo puts back.
import type { Dot } from "@coppice/crdt";
import { writeNumber } from "../common/write-ids.ts";

export interface RestoreFacts<Event> {
  /** See `Rebaser.placesOf`. */
  placesOf(event: Event): readonly (readonly [path: readonly string[], adds?: boolean])[];
  /** The step of an undo, if neither of them is in the result. Together they have changed nothing. */
  cancels(event: Event): readonly Dot[] | undefined;
}

/** The writes that have made what a step has replaced or removed, the oldest first. A removal has made an absence. */
export function replacedBy<Event extends Dot>(
  step: readonly Event[],
  earlier: readonly Event[],
  facts: RestoreFacts<Event>,
): Event[] {
  /** The places of the step whose last writes are not found yet, and for each place those at or below it. */
  const [open, below] = [new Set<string>(), new Map<string, Set<string>>()];
  for (const [path, adds] of step.flatMap((event) => facts.placesOf(event))) {
    const names = adds ? [] : namesOf(path);
    for (const place of names.slice(-1)) {
      open.add(place);
      for (const name of names) below.set(name, (below.get(name) ?? new Set<string>()).add(place));
    }
  }
  const [found, overwritten, cancelled] = [new Set<Event>(), new Set<string>(), new Set<number>()];
  for (const event of earlier.toReversed()) {
    if (open.size === 0) break;
    if (cancelled.has(writeNumber(event))) continue;
    const undone = facts.cancels(event);
    for (const each of undone ?? []) cancelled.add(writeNumber(each));
    for (const [path, adds] of undone ? [] : facts.placesOf(event).toReversed()) {
      const names = namesOf(path);
      const place = names.at(-1) as string;
      if (names.some((name) => overwritten.has(name))) continue;
      const covered = below.get(place) ?? [];
      if ([...names, ...covered].some((name) => open.has(name))) found.add(event);
      if (adds) continue;
      overwritten.add(place);
      for (const name of covered) open.delete(name);
    }
  }
  return [...found].reverse();
}

/** The names of the root, of the places on a path, and of its end. */
function namesOf(path: readonly string[]): string[] {
  return ["", ...path.map((_, depth) => JSON.stringify(path.slice(0, depth + 1)))];
}
