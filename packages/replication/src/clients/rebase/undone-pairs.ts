// Finds the unconfirmed writes that an unconfirmed undo has taken back.
import type { Dot } from "@coppice/crdt";
import { writeNumber } from "../common/write-ids.ts";

export interface PairFacts<Event> {
  undoes(event: Event): readonly Dot[] | undefined;
  /** None if the event may concern the whole value. */
  keysOf?(event: Event): readonly string[];
  /** Whether an undo may be omitted with its step, as far as their transactions are concerned. */
  mayPair(undo: Event): boolean;
  /** Whether the event will not count in any case. */
  isOmitted(event: Event): boolean;
  mayOmit(event: Event): boolean;
}

/**
 * An undo restores what its writer saw, which may include a refused write. Omitting the undo with its step is exact. Both stay if
 * a write that counts lies between them and shares a key with one of them, because that one may build on the step.
 *
 * Returns the events to omit. If the step is itself an undo or redo, the pair comes with the write before it, whose outcome it
 * shares.
 */
export function undonePairs<Event extends Dot>(
  events: readonly Event[],
  facts: PairFacts<Event>,
): Map<Event, Dot | undefined> {
  const omitted = new Map<Event, Dot | undefined>();
  // Undos whose redo stays. They stay too, because the redo needs them.
  const redone = new Set<number>();
  let open: { readonly undo: Event; readonly left: Set<number>; readonly step: Event[]; readonly keys: Set<string> }[] =
    [];
  const byNumber = new Map(events.map((event) => [writeNumber(event), event]));
  const keysOf = (event: Event | undefined): readonly string[] => (event && facts.keysOf?.(event)) ?? [];
  const pass = (event: Event): void => {
    const touched = open.length > 0 ? keysOf(event) : [];
    // An inner pair that stays lies between the outer ones, so they all stay.
    if (touched.length === 0 || open.some(({ keys }) => touched.some((key) => keys.has(key)))) open = [];
  };
  // From the newest, so that a redo cancels the undo, and the original stays.
  for (const event of events.toReversed()) {
    const [last, undoes] = [open.at(-1), facts.undoes(event)];
    if (facts.isOmitted(event)) {
      if (last?.left.has(writeNumber(event)) === true) open.pop();
    } else if (!facts.mayOmit(event)) open = [];
    else if (last?.left.delete(writeNumber(event)) === true) {
      last.step.push(event);
      if (last.left.size > 0) continue;
      open.pop();
      for (const undone of last.step) omitted.set(undone, facts.undoes(undone)?.at(-1));
      omitted.set(last.undo, undoes?.at(-1));
      continue;
    } else if (undoes === undefined || redone.has(writeNumber(event)) || !facts.mayPair(event)) pass(event);
    else {
      const left = new Set(undoes.map(writeNumber));
      const keys = new Set([event, ...Array.from(left, (number) => byNumber.get(number))].flatMap(keysOf));
      open.push({ undo: event, left, step: [], keys });
    }
    if (!facts.isOmitted(event)) for (const undone of undoes ?? []) redone.add(writeNumber(undone));
  }
  return omitted;
}

/** The doubtful events, and the later ones that may have seen their effect: by a shared key, directly or through others. */
export function affectedBy<Event>(
  events: readonly Event[],
  isDoubtful: (event: Event) => boolean,
  keysOf: (event: Event) => readonly string[],
): Set<Event> {
  const [affected, keys] = [new Set<Event>(), new Set<string>()];
  let isAll = false;
  for (const event of events) {
    const touched = keysOf(event);
    isAll ||= touched.length === 0;
    if (!isAll && !isDoubtful(event) && !touched.some((key) => keys.has(key))) continue;
    affected.add(event);
    for (const key of touched) keys.add(key);
  }
  return affected;
}
