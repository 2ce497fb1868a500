// Undoes the changes of a step by new operations, each by the rule of the type that it belongs to.
import { addToCounter, findRow, lowerOwn } from "../kernel/counter.ts";
import type { Cursor } from "../kernel/cursor.ts";
import type { AnyNestableType } from "../kernel/kernel-type.ts";
import { KIND_MAP, KIND_MVREGISTER, isSigned } from "../kernel/kinds.ts";
import { appendToLog, hiding, visibleEntries } from "../kernel/log.ts";
import { mapAt } from "../kernel/map-view.ts";
import { dotsAt, formerActors, isRemovable, ownActor, remove } from "../kernel/own-operations.ts";
import { reveal } from "../kernel/register.ts";
import { repeatRemoval } from "../kernel/removal.ts";
import { type CounterRow, type CounterStore, type LogStore, isLiveRow } from "../kernel/store.ts";
import { uniqueId } from "../kernel/unique-id.ts";
import { LIST } from "../list/list-format.ts";
import { BoundedCounterCursor } from "../types/bounded-counter.ts";
import { ADDED, TAKEN } from "../types/bounded-rights.ts";
import { readGrants, writeGrant } from "../types/capped-counter.ts";
import { readGrant } from "../types/capped-grants.ts";
import { CAPPED } from "../types/capped-format.ts";
import { type RowMapMutator, mergedRow } from "../types/row-map.ts";
import { checkStamp, readStamp } from "../types/schema-stamp.ts";
import { isEqualValue } from "../value-equality.ts";
import {
  type Change,
  type ChangeRecorder,
  type Increment,
  type LogChange,
  type RegisterChange,
  isBody,
  pathOf,
} from "./changes.ts";
import { isOfRow, rowKey } from "./moves.ts";
import { type OwnEvents, changedRows, changesOf, isKeyTaken } from "./new-rows.ts";
import { isMarker, isStamp, removeIfUnused, revertRegister, revertRow } from "./revert-register.ts";

/** A cursor of the open event, and the type declared for it, if any. */
interface Place {
  readonly at: Cursor;
  readonly type: AnyNestableType | undefined;
  readonly parent?: Place;
}

type Stack = readonly { readonly changes: readonly Change[] }[];

/** The undoing of steps within one event. */
export class Reverting {
  /** Whether the last `revert` has met a row that others have changed. */
  hasMissedRow = false;
  /** The changes that it has left out, because their rows stay. */
  left: ReadonlySet<Change> = new Set();
  readonly #root: Place;
  readonly #recorder: ChangeRecorder;
  readonly #from: Stack;
  readonly #to: Stack;
  readonly #own: OwnEvents;
  readonly #reverted = new Set<Change>();
  /** The increments of each stack by the path of their counter, the latest first; made when first needed. */
  readonly #increments = new Map<Stack, Map<string, Increment[]>>();

  /** Steps are taken `from` one stack, and what reverts them in turn goes `to` the other. */
  constructor(root: Cursor, type: AnyNestableType, from: Stack, to: Stack, own: OwnEvents) {
    this.#own = own;
    this.#root = { at: root, type };
    this.#recorder = root.recorder as ChangeRecorder;
    this.#from = from;
    this.#to = to;
  }

  get root(): Cursor {
    return this.#root.at;
  }

  revert(changes: readonly Change[], left: ReadonlySet<Change> = this.leftAlone(changes)): void {
    this.left = left;
    const markers = new Map<string, Cursor>();
    for (const change of changes.toReversed()) {
      const row = isOfRow(change) ? change : undefined;
      if (row && (left.has(change) || !isEqualValue(mergedRow(dotsAt(row.at)), mergedRow(row.after))))
        this.hasMissedRow = true;
      if (left.has(change)) continue;
      const place = this.#place(change.at);
      this.#revert(place, change);
      if (row && row.before.length === 0 && dotsAt(row.at).length > 0) this.hasMissedRow = true;
      this.#reverted.add(change);
      if (change.what !== "register" || !isMarker(place.at)) continue;
      markers.delete(pathOf(place.at));
      if (change.before.length > 0) continue;
      removeIfUnused(place.at);
      markers.set(pathOf(place.at), place.at);
    }
    // A step that restored a map may have written its marker after its content. The innermost go first.
    for (const [, at] of [...markers].sort(([a], [b]) => b.length - a.length)) removeIfUnused(at);
  }

  /** The changes of the new rows that stay, and of the deleted ones whose keys are taken. Call it first for each step. */
  leftAlone(changes: readonly Change[]): Set<Change> {
    const last = new Map<string, RegisterChange>();
    const [insertions, replacements]: [Change[], Change[]] = [[], []];
    for (const change of changes) {
      if (change.what !== "register" || change.at.kind !== KIND_MVREGISTER || isStamp(change.at)) continue;
      if (this.#place(change.at).parent?.type?.name !== "rowmap") continue;
      const path = pathOf(change.at);
      if (change.before.length === 0) (last.has(path) ? replacements : insertions).push(change);
      last.set(path, change);
    }
    const isOrphan = ({ what, at }: Change): boolean => {
      const row = this.root.child(rowKey(at), KIND_MVREGISTER);
      return what !== "repeated" && !isStamp(at) && !last.has(pathOf(row)) && dotsAt(row).length === 0;
    };
    const isTable = this.#root.type?.name === "rowmap";
    this.hasMissedRow =
      changedRows(replacements, changes, this.#own, this.root).length > 0 || (isTable && changes.some(isOrphan));
    return changesOf(
      [...changedRows(insertions, changes, this.#own, this.root), ...[...last.values()].filter(isKeyTaken)],
      changes,
    );
  }

  /**
   * For a partition in which a step has only repeated unconfirmed writes. A rebase omits the step only if its undo has an event
   * in each partition. This one removes a field that no row has, so it changes nothing, whatever else is refused.
   */
  leaveEvent(changes: readonly Change[]): void {
    const last = changes.at(-1) as Change;
    let { at } = last;
    while (at.parent?.parent !== undefined) at = at.parent;
    const key = last.what === "repeated" && at.parent === undefined ? last.key : at.key;
    if (key !== undefined && !isStamp(at)) repeatRemoval(this.root.child(key, KIND_MAP), this.root.begin(), "");
  }

  #place({ parent: above, key, kind }: Cursor): Place {
    if (above === undefined) return this.#root;
    const parent = this.#place(above);
    const { version } = (parent.type ?? {}) as { readonly version?: number };
    if (version !== undefined) checkStamp(readStamp(mapAt(parent.at)), version);
    const at = parent.at.child(key, kind);
    const { child, fields = {} } = parent.type?.parts ?? {};
    const type = Object.hasOwn(fields, key) ? fields[key] : child;
    return { at, type: isBody(at, LIST) ? parent.type : type?.nesting.kind === kind ? type : undefined, parent };
  }

  #revert({ at, type, parent }: Place, change: Change): void {
    if (parent?.type?.name === "boundedcounter") return revertBounded(parent.at, change);
    if (parent !== undefined && isBody(parent.at.parent, CAPPED)) return revertInGrant(parent.at, change);
    switch (change.what) {
      case "register":
        if (parent?.type?.name !== "rowmap" || isStamp(at))
          return revertRegister(at, change, type?.name === "mvregister");
        return revertRow(at, change, parent.type.nesting.bind(parent.at) as RowMapMutator<unknown, unknown>);
      case "increment":
        return this.#revertIncrement(at, change);
      case "counter removed":
        if (change.ownRow !== undefined || formerActors.has(at.state))
          this.#carryOver(at, change.ownRow, this.#from, true);
        return addToCounter(at, change.amount);
      case "appended":
        return this.#revertAppend(at, change);
      case "entry removed":
        return appendToLog(at, reveal(change.value));
      case "repeated":
        return;
      case "grant removed":
        // Under its former id it would meet what was concurrent with its removal, and could pass the limit.
        return writeGrant(at.parent as Cursor, { ...change.grant, id: `${originOf(at.key)}~${uniqueId(at)}` });
    }
  }

  #revertIncrement(at: Cursor, { amount, seq, wasAlive, actor }: Increment): void {
    const counter = at.find() as CounterStore | undefined;
    const row = counter && findRow(counter, actor === undefined ? ownActor(at) : at.state.actors.intern(actor));
    if (row === undefined || !counts(row, seq)) return;
    const isAll = row.total - row.baseline === amount && counter?.rows.filter(isLiveRow).length === 1;
    if (!wasAlive && isAll && isRemovable(at)) return remove(at);
    if (amount <= 0 || isSigned(at.kind)) return addToCounter(at, 0 - amount);
    if (row.actor !== ownActor(at)) return;
    // A run that this event began has them already.
    if (row.start !== at.begin().seq) for (const stack of [this.#from, this.#to]) this.#carryOver(at, row, stack);
    lowerOwn(at, row, amount);
  }

  /** The open event writes again what an own row counts: its increments are to be found there from now on. `isWhole`: so are those of former actors. */
  #carryOver(at: Cursor, row: CounterRow | undefined, stack: Stack, isWhole = false): void {
    const transaction = at.begin();
    const byPath = this.#increments.get(stack) ?? incrementsByPath(stack);
    this.#increments.set(stack, byPath);
    for (const increment of byPath.get(pathOf(at)) ?? []) {
      const { seq, actor = transaction.actor } = increment;
      const isCounted = actor === transaction.actor ? row !== undefined && counts(row, seq) : isWhole;
      if (this.#reverted.has(increment) || !isCounted) continue;
      transaction.onRollback(() => Object.assign(increment, { seq, actor }));
      increment.seq = transaction.seq;
      increment.actor = transaction.actor;
      // Earlier ones, also of the same event, were removed before this one was made.
      if (!increment.wasAlive) return;
    }
  }

  #revertAppend(at: Cursor, { value }: LogChange): void {
    const entries = visibleEntries(at.find() as LogStore | undefined);
    const own = ownActor(at);
    const entry = entries.findLast((found) => found.actor === own && isEqualValue(reveal(found.value), reveal(value)));
    if (entry === undefined) return;
    if (entries.length === 1 && isRemovable(at)) return remove(at);
    appendToLog(at, hiding(entry));
    this.#recorder.add({ what: "entry removed", at, value });
  }
}

/** Whether a row still counts what its actor added in event `seq`. */
function counts(row: CounterRow, seq: number): boolean {
  return row.start <= seq && row.cancelled < seq && seq <= row.last;
}

function incrementsByPath(stack: Stack): Map<string, Increment[]> {
  const byPath = new Map<string, Increment[]>();
  for (const change of stack.flatMap((step) => step.changes).toReversed()) {
    if (change.what !== "increment") continue;
    const path = pathOf(change.at);
    const known = byPath.get(path);
    if (known === undefined) byPath.set(path, [change]);
    else known.push(change);
  }
  return byPath;
}

/** By the opposite operation, which keeps the bound. Rights that have changed hands stay where they are. */
function revertBounded(counter: Cursor, change: Change): void {
  if (change.what !== "increment") return;
  if (change.at.key === ADDED) new BoundedCounterCursor(counter).decrement(change.amount);
  if (change.at.key === TAKEN) new BoundedCounterCursor(counter).increment(change.amount);
}

function revertInGrant({ parent, key }: Cursor, change: Change): void {
  const body = parent as Cursor;
  const map = mapAt(body.child(key, KIND_MAP));
  const grant = (map && readGrant(map)) ?? readGrants(mapAt(body)).find(({ id }) => originOf(id) === originOf(key));
  if (grant === undefined) return;
  const at = body.child(grant.id, KIND_MAP);
  if (change.what === "register") remove(at);
  else revertBounded(at, change);
}

/** The id that a grant had before it was first removed and restored. */
function originOf(id: string): string {
  return id.split("~")[0] as string;
}
