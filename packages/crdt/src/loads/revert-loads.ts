// Keeps the notes of loads true while a step of a table is undone or redone.
import type { Cursor } from "../kernel/cursor.ts";
import { KIND_EWFLAG, KIND_LWW } from "../kernel/kinds.ts";
import { dotsAt, writeOwn } from "../kernel/own-operations.ts";
import type { RegisterDot } from "../kernel/store.ts";
import type { Change, ChangeRecorder } from "../undo/changes.ts";
import { rowKey } from "../undo/moves.ts";
import type { Reverting } from "../undo/revert.ts";
import { isEqualValue } from "../value-equality.ts";
import { type Count, type Load, addShared, loadsOf, newCounts, ownLoad, sharedAt, sharedSources } from "./load-note.ts";
import { liveCounts, removeLoad } from "./remove-load.ts";

const NO_DOTS: readonly RegisterDot[] = [];

/** What a step did to one row. */
class RowStep {
  readonly changes: Change[] = [];
  /** How many of them lead up to the last change of the note. */
  loading = 0;
  written: Load[] = [];
  readonly removed: Load[] = [];
  readonly sharedBefore: unknown[] = [];
  /** Whether it has restored a deleted row that was shared. Reverting that deletes the row again. */
  restoresShared = false;
  /** Whether the row existed before the step. Then a load has to give way to it. */
  existed: boolean | undefined;

  add(change: Change): void {
    this.changes.push(change);
    if (change.what !== "register" || isOfField(change.at)) return;
    if (change.at.kind === KIND_EWFLAG) {
      this.sharedBefore.push(...sharedSources(change.before));
      this.restoresShared = sharedSources(change.after).length > 0;
    } else if (change.at.kind === KIND_LWW) {
      const [before, after] = [loadsOf(change.before), loadsOf(change.after)];
      this.removed.push(...without(before, [...after, ...this.written]));
      this.written = without(after, before);
      this.loading = this.changes.length;
    } else this.existed ??= change.before.length > 0;
  }
}

/**
 * Reverts changes of a map of rows, except for loads that now stand for those of other replicas too.
 *
 * @param known how many events of the group this replica has
 * @internal For the other packages of this project.
 */
export function revertLoads(reverting: Reverting, changes: readonly Change[], known: number): void {
  const rows = new Map<string, RowStep>();
  for (const change of changes) {
    const key = rowKey(change.at);
    const step = rows.get(key) ?? new RowStep();
    rows.set(key, step);
    step.add(change);
  }
  const left = reverting.leftAlone(changes);
  for (const [key, step] of rows) {
    if (step.written.length === 0) {
      // A deleted load must return, so that `restore` can compare it with the one that has taken its key.
      if (step.removed.length > 0) for (const change of step.changes) left.delete(change);
      continue;
    }
    const note = reverting.root.child(key, KIND_LWW);
    const shared = step.restoresShared || step.existed === true ? [] : sharedSources(dotsAt(sharedAt(note)));
    const hasMet = step.written.some(({ sources }) => sources.some((each) => shared.includes(each)));
    if (!hasMet && step.changes.some((change) => left.has(change))) rows.delete(key);
    else if (!hasMet) withdraw(note, step.written);
    else {
      for (const change of step.changes) left.delete(change);
      for (const change of step.changes.slice(0, step.loading)) left.add(change);
      rows.delete(key);
      keepStep(note);
    }
  }
  for (const { at } of changes.filter(isPlaceholder)) keepStep(reverting.root.child(at.key, KIND_LWW));
  reverting.revert(changes, left);
  for (const [key, step] of rows)
    if (step.removed.length > 0) restore(reverting.root.child(key, KIND_LWW), step, known);
}

/** Records an empty change. A step without any is skipped, and the one before it would be reverted instead. */
function keepStep(note: Cursor): void {
  (note.recorder as ChangeRecorder).add({ what: "register", at: note, before: NO_DOTS, after: NO_DOTS });
}

function isPlaceholder(change: Change): boolean {
  return change.what === "register" && change.after === NO_DOTS;
}

function isOfField(at: Cursor): boolean {
  return at.parent?.parent !== undefined;
}

function without<Dot extends RegisterDot>(dots: readonly Dot[], others: readonly RegisterDot[]): Dot[] {
  return dots.filter(({ actor, seq }) => !others.some((other) => other.actor === actor && other.seq === seq));
}

/** Cancels the counts. Subtracting them would count twice if a peer concurrently removes the load as a repeated one. */
function withdraw(note: Cursor, written: readonly Load[]): void {
  const load = ownLoad(note);
  if (load === undefined || !written.some(({ sources }) => sources.some((each) => load.sources.includes(each)))) return;
  const counts = liveCounts(note, load);
  for (const { at, row, amount } of counts)
    (note.recorder as ChangeRecorder).add({ what: "counter removed", at, amount, ownRow: { ...row, last: row.start } });
  if (counts.length > 0) removeLoad(note, counts);
  writeOwn(note, null);
}

/** A row comes back as one write of this actor, which may be removed as a repeated load only if it is nothing more. */
function restore(note: Cursor, { removed, changes, sharedBefore }: RowStep, known: number): void {
  const counts = newCounts(note);
  const isOfLoad = (change: Change): boolean =>
    change.what === "register" ? without(change.before, removed).length === 0 : change.what !== "entry removed";
  const ofFields = changes.filter(({ at }) => isOfField(at));
  const isUnchanged =
    removed.length === 1 && isEqualValue(sorted(counts), sorted(removed[0]?.counts)) && ofFields.every(isOfLoad);
  writeOwn(note, [
    removed.flatMap(({ sources }) => sources),
    known,
    isUnchanged ? (counts ?? null) : null,
    removed[0]?.repeats ?? 0,
  ]);
  addShared(note, sharedBefore);
}

function sorted(counts: readonly Count[] | undefined): string[] | undefined {
  return counts?.map((count) => count.join("\0")).sort();
}
