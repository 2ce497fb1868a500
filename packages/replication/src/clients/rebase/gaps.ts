/**
 * A *gap* is a sequence of omitted writes right before the first copy of an actor. Other clients may still hold these writes, and cannot
 * tell from their state whether one of them has removed something. So the actor of the copy carries a mark that says so.
 */
import type { Dot } from "@coppice/crdt";
import type { RunEvent } from "../../core/events/run-parts.ts";
import { isRecounting } from "../../core/group/actor-layout.ts";
import { gapMarkOf } from "../common/actor-numbering.ts";
import { writeNumber } from "../common/write-ids.ts";
import type { WriteNote } from "./write-note.ts";

/** The marks. Several writes together have the lowest of theirs. */
export const MAY_REMOVE = 0;
export const UNDONE_REMOVALS = 1;
const NO_REMOVAL = 2;

export interface GapFacts {
  /** The event of the result that holds a write. */
  find(event: Dot): Dot | undefined;
  noteOf(event: Dot): WriteNote | undefined;
  removes(event: RunEvent): boolean;
}

type Omission = { readonly event: RunEvent; readonly note: WriteNote };

/** The mark of an omitted write. It presumes that whoever holds a void step also holds its undo. */
export function markOf({ event, note }: Omission, facts: GapFacts): number {
  return !facts.removes(event) ? NO_REMOVAL : note.omit === "void" ? UNDONE_REMOVALS : MAY_REMOVE;
}

/** The mark for an actor that begins with a copy of `first`; undefined if no gap precedes that. */
export function markBefore(first: Dot, omitted: readonly Omission[], facts: GapFacts): number | undefined {
  const before = { actor: first.actor, seq: first.seq - 1 };
  // The copy may be the trace of an undo.
  const undone = new Set(facts.noteOf(first)?.undoes?.map(writeNumber));
  let mark: number | undefined;
  for (let index = omitted.length - 1; index >= 0 && !facts.find(before); index--) {
    const omission = omitted[index] as Omission;
    if (writeNumber(omission.event) !== writeNumber(before)) continue;
    const undoes = facts.noteOf(before)?.undoes;
    let own = markOf(omission, facts);
    // An undo removes only what its step has added. The undo of any other removal follows `first`, so a client may lack it.
    if (own === UNDONE_REMOVALS && !undone.has(writeNumber(before))) own = undoes ? NO_REMOVAL : MAY_REMOVE;
    mark = Math.min(mark ?? own, own);
    for (const step of undoes ?? []) undone.add(writeNumber(step));
    before.seq--;
  }
  if (before.seq > 0 || isRecounting(first.actor)) return facts.find(before) ? mark : MAY_REMOVE;
  // `first` is a copy. The mark of its actor holds only if a gap preceded that, and no further write before it is omitted now.
  const isMarked = facts.noteOf(before)?.time !== undefined && omitted.length < first.seq;
  return isMarked ? Math.min(mark ?? NO_REMOVAL, gapMarkOf(first.actor)) : MAY_REMOVE;
}

/**
 * The mark of the writes of an actor, from `last` down to just above `held`, that the result lacks; undefined if it lacks none. A write
 * that no copy follows may still be on its way.
 */
export function markOfLacking(last: Dot, held: number, facts: GapFacts): number | undefined {
  let mark: number | undefined;
  let gap = MAY_REMOVE;
  for (let { seq } = last; seq > held && mark !== MAY_REMOVE; seq--) {
    const event = { actor: last.actor, seq };
    const copy = facts.find(event);
    if (copy) gap = gapMarkOf(copy.actor);
    else if (facts.noteOf(event)?.time === undefined) mark = Math.min(mark ?? gap, gap);
  }
  return mark;
}
