// Which writes of a case may count. There is one answer, except where the guarantees leave a choice.
import type { Case } from "./cases.ts";
import { START, type State, type Write, apply, formatState, shownStates, stepOf } from "./model.ts";

const REPLACING: readonly Write[] = ["put", "insert", "delete"];

export interface Outcome {
  /** For each write, false if it is set aside. */
  readonly counts: readonly boolean[];
  /** The state before each write, and after the last. */
  readonly states: readonly State[];
}

export interface Circumstances {
  /** The writes that the server has really refused. It cannot refuse one that it never receives. */
  readonly refusals: ReadonlySet<number>;
  /** Whether the fault makes the client rebase all writes before the server has accepted one. */
  readonly rebasesFirst: boolean;
}

/** The permitted outcomes. In the first, a write counts unless it is refused or lacks a need. */
export function permittedOutcomes(testCase: Case, circumstances: Circumstances): Outcome[] {
  const { writes, refused } = testCase;
  const shown = shownStates(writes);
  const continuations = (outcome: Outcome): Outcome[] => {
    const { counts, states } = outcome;
    const index = counts.length;
    const write = writes[index];
    if (write === undefined) return [outcome];
    const before = states[index] as State;
    const after = apply(write, states, shown);
    const counted = { counts: [...counts, true], states: [...states, after] };
    const setAside = { counts: [...counts, false], states: [...states, before] };
    const isStep = writes[index + 1] === "undo" && stepOf(index + 1, shown) === index;
    // An undo needs the writes whose values it puts back. The step is left out with it.
    if (isStep && restoresAside(shown[index] as State, shown[index + 1] as State, before))
      return continuations({ counts: [...counts, false, false], states: [...states, before, before] });
    const need = needOf(testCase, shown, outcome);
    const isRefused = refused.includes(index);
    const choices = isRefused || need !== "met" ? [setAside] : [];
    // A call that changes nothing may make no event, and then the server has nothing to refuse.
    const isUnseen = !circumstances.refusals.has(index) && formatState(after) === formatState(before);
    if (need !== "missing" && (!isRefused || isUnseen)) choices.push(counted);
    // A rebase omits an undo together with its step. Both count then, whatever the server would have said.
    const isRebased = circumstances.rebasesFirst || refused.some((other) => other < index);
    if (isStep && isRebased) choices.push({ counts: [...counts, true, true], states: [...states, after, before] });
    return choices.flatMap(continuations);
  };
  return continuations({ counts: [], states: [START] });
}

/**
 * Whether a step has replaced a plain field, a row or its absence that the client showed only because of a write that is set aside.
 * An `add` replaces nothing.
 */
function restoresAside(shown: State, stepped: State, counted: State): boolean {
  return (["p", "q"] as const).some((partition) => {
    const [was, is, counts] = [shown[partition], stepped[partition], counted[partition]];
    if (was === undefined || is === undefined) return was !== is && JSON.stringify(was) !== JSON.stringify(counts);
    return (["title", "price"] as const).some((field) => was[field] !== is[field] && was[field] !== counts?.[field]);
  });
}

/** `missing`: the next write must be set aside. `doubtful`: it lacks a need, but would keep its meaning if it counted. */
function needOf(
  { writes }: Case,
  shown: readonly State[],
  { counts, states }: Outcome,
): "met" | "missing" | "doubtful" {
  const index = counts.length;
  const hasRow = states[index]?.p !== undefined;
  const showedRow = (at: number): boolean => shown[at]?.p !== undefined;
  // The row has stayed at the target of the move. A write to its origin would double it, or delete nothing.
  if (writes[index - 2] === "move" && writes[index - 1] === "undo" && counts[index - 2] && !counts[index - 1])
    return "missing";
  const deletionOrInsertion = counts.findLastIndex((_, at) => showedRow(at) !== showedRow(at + 1));
  if (hasRow && counts[deletionOrInsertion] === false && writes[index] !== "undo") {
    // The writer has deleted the row that has stayed, and this write replaces all of its plain fields.
    const replaces = writes[deletionOrInsertion - 1] === "delete" && REPLACING.includes(writes[index] as Write);
    // The write means a row that was never inserted, or would overwrite the one that has not moved.
    if (showedRow(index) ? writes[deletionOrInsertion] !== "undo" && !replaces : writes[deletionOrInsertion] === "move")
      return "missing";
  }
  if (writes[index] === "add") return hasRow ? "met" : "missing";
  if (writes[index] === "undo") return counts[stepOf(index, shown)] === true ? "met" : "doubtful";
  if (writes[index] !== "insert") return "met";
  // The existing row would ignore the initial values.
  if (hasRow && !showedRow(index)) return "missing";
  return counts[deletionOrInsertion] === false ? "doubtful" : "met";
}
