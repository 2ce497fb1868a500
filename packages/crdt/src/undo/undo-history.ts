// The stacks of steps to undo and to redo, of one writer in one state or in the partitions of a table.
import type { Actor } from "../actor.ts";
import { unixMs } from "../clock.ts";
import { applyDelta } from "../kernel/apply.ts";
import { Cursor } from "../kernel/cursor.ts";
import type { AnyNestableType } from "../kernel/kernel-type.ts";
import { KIND_BODY } from "../kernel/kinds.ts";
import type { Recorder } from "../kernel/recorder.ts";
import type { KernelState } from "../kernel/state.ts";
import type { AnyCrdtType, Transaction } from "../type.ts";
import { CarryOver, type Successor, type Written } from "./carry-over.ts";
import { type Change, ChangeRecorder } from "./changes.ts";
import { TransactedRows, keysOf, mayMove, withoutRows } from "./moves.ts";
import { OwnEvents } from "./new-rows.ts";
import { Reverting } from "./revert.ts";
import { isStamp } from "./revert-register.ts";

/** How changes are divided into steps, and how many are kept. */
export interface UndoOptions {
  /** A write within this many milliseconds of the previous one joins its step. Default 0: each write is a step. */
  readonly mergeMs?: number;
  /** The number of steps to keep. Default 1 000. */
  readonly stepsMax?: number;
}

/** What one `undo` or `redo` changes. */
export interface UndoStep {
  /** As given to `startStep`. */
  readonly label: string | undefined;
  /** When it was first written. */
  readonly unixMs: number;
  /** The top-level keys that it changed, for types that have keys. */
  readonly keys: readonly string[];
}

interface Step {
  readonly label: string | undefined;
  readonly unixMs: number;
  readonly changes: Change[];
  transactions?: TransactedRows[];
}

/** What the next write has to know to find its step. */
interface Writing {
  /** For the next step. */
  readonly label?: string | undefined;
  /** Whether no further event may join the last step. */
  readonly isClosed?: true;
  /** The latest step, with its last event: its number and time, and its batch or state. */
  readonly last?: { readonly step: Step; readonly seq: number; readonly unixMs: number; readonly within: object };
}

/** The latest mutator of a part. */
interface Bound {
  readonly state: KernelState;
  readonly transaction: Transaction;
  /** Undefined from a rebase until the next mutator. */
  readonly actor: Actor | undefined;
  /** Replaced when the changes of the part are forgotten. */
  readonly events: OwnEvents;
}

/** The event that has made a change. */
interface Origin extends Written {
  readonly events: OwnEvents;
}

/**
 * Remembers what is written through `type`, and takes it back by new events. Programs use `createUndoManager`.
 *
 * @internal For the other packages of this project.
 */
export class UndoHistory<Type extends AnyCrdtType, Part = never> {
  /** The given type, with mutators whose operations are remembered. */
  readonly type: Type;
  /** Reverts the changes of one part. Tables replace it. */
  revertPart = (reverting: Reverting, changes: readonly Change[], _part: Part): void => reverting.revert(changes);
  /** Returns what has replaced the state of a part since the last call, if anything has. */
  successorOf = (_part: Part): Successor | undefined => undefined;
  /** Called when the steps may have changed, also within a transaction. */
  changed = (): void => {};
  readonly #mergeMs: number;
  readonly #stepsMax: number;
  #undoable: Step[] = [];
  #redoable: Step[] = [];
  #writing: Writing = {};
  /** Whether a stack may have a step with a forgotten change. */
  #mayBeStale = false;
  readonly #given: Type;
  /** The given type, or the one that it encrypts. */
  readonly #plain: AnyCrdtType;
  readonly #batchOf: (() => object | undefined) | undefined;
  readonly #bound = new Map<Part | undefined, Bound>();
  readonly #origins = new WeakMap<Change, Origin>();
  readonly #parts = new WeakMap<KernelState, Part | undefined>();
  /** The repeated removals with which a batch has begun. They join its step, but make none by themselves. */
  readonly #repeats = new WeakMap<object, Change[]>();
  #isReverting = false;
  readonly #transactions = new WeakMap<object, TransactedRows>();
  /** The step that has ended the current {@link attempt}. */
  #stuck: Step | undefined;

  /**
   * Throws `TypeError` for a type that is not of this package's kernel.
   *
   * @param batchOf identifies the events of several parts that are kept or rolled back together; they make one step. Its
   *   property `isOfProgram` is true for a call of `transact`
   */
  constructor(type: Type, { mergeMs = 0, stepsMax = 1000 }: UndoOptions = {}, batchOf?: () => object | undefined) {
    const plain = type.encryption?.inner ?? type;
    if (plain.apply !== applyDelta) {
      throw new TypeError(`the type ${plain.name} has no undo: only built-in types have; Yjs has Y.UndoManager`);
    }
    this.#mergeMs = mergeMs;
    this.#stepsMax = stepsMax;
    this.#given = type;
    this.#plain = plain;
    this.#batchOf = batchOf;
    this.type = this.typeFor(undefined);
  }

  /** As {@link type}, for one of several states that share the history. */
  typeFor(part: Part | undefined): Type {
    const recorder = this.#recorder((change) => this.#record(change));
    const kernel: { mutator(state: KernelState, transaction: Transaction, recorder: Recorder): unknown } = this.#plain;
    const mutator = (state: KernelState, transaction: Transaction): unknown => {
      const { actor } = transaction;
      this.#follow(part);
      const bound = this.#bound.get(part);
      // Changes name the dots of one actor in one state.
      if (state !== bound?.state || actor !== (bound.actor ?? actor)) this.forget(part);
      this.#bound.set(part, { state, transaction, actor, events: this.#bound.get(part)?.events ?? new OwnEvents() });
      this.#parts.set(state, part);
      return kernel.mutator(state, transaction, recorder);
    };
    return { ...this.#given, mutator: this.#given.encryption?.through(mutator) ?? mutator };
  }

  /**
   * Forgets the changes of one part. A step with such a change is dropped whole, also with the writes that join it later: the rest
   * might be half of a move.
   */
  forget(part: Part | undefined): void {
    const bound = this.#bound.get(part);
    if (bound === undefined) return;
    this.#bound.set(part, { ...bound, events: new OwnEvents() });
    this.#mayBeStale = true;
    this.changed();
  }

  /** After a rebase, keeps the changes of a part that still count. */
  #follow(part: Part | undefined): void {
    const [successor, bound] = [this.successorOf(part as Part), this.#bound.get(part)];
    if (successor === undefined || bound === undefined) return;
    this.forget(part);
    if (successor === "unrelated") return;
    const carry = new CarryOver(
      bound.state,
      successor,
      ({ actor, seq }) => actor === bound.actor && bound.events.has(seq),
    );
    const events = bound.events.carriedOver(bound.actor, carry);
    this.#bound.set(part, { ...bound, state: carry.state, actor: undefined, events });
    this.#parts.set(carry.state, part);
    // A later change of a key may have recorded the values of a forgotten one. `#drop` takes the earlier changes.
    const lost = new Set<string>();
    for (const { changes } of [...this.#undoable, ...this.#redoable]) {
      const own = changes.filter(({ at }) => at.state === bound.state);
      const keys = keysOf(own);
      const isCarried = (change: Change): boolean => {
        const origin = this.#origins.get(change);
        const event = origin?.events === bound.events ? carry.change(change, origin) : undefined;
        if (event !== undefined) this.#origins.set(change, { events, actor: event.actor, seq: event.seq });
        return event !== undefined;
      };
      if (keys.some((key) => lost.has(key)) || !own.every(isCarried)) for (const key of keys) lost.add(key);
    }
    // An undo that does not count has left its keys as the steps beneath have not seen them.
    const notUndone = this.#redoable.flatMap(({ changes }) => keysOf(changes)).filter((key) => lost.has(key));
    if (notUndone.length > 0) this.#undoable = withoutRows(this.#undoable, notUndone);
  }

  /** As {@link #stacks}, with the rebases of all parts. A write follows only its own parts, because there may be many. */
  #current(): [Step[], Step[]] {
    for (const part of this.#bound.keys()) this.#follow(part);
    return this.#stacks();
  }

  /** A list whose items stay the same for as long as the steps do. */
  get revision(): readonly unknown[] {
    return this.#current().flatMap((steps) => [steps.length, steps.at(-1), steps.at(-1)?.changes.length]);
  }

  /** The steps to undo and to redo. Stale ones are dropped only here, because a part may be forgotten within a transaction. */
  #stacks(): [Step[], Step[]] {
    if (this.#mayBeStale) {
      const isForgotten = (change: Change): boolean =>
        this.#origins.get(change)?.events !== this.#boundTo(change.at.state).events;
      this.#drop(({ changes }) => changes.some(isForgotten));
      this.#mayBeStale = false;
    }
    return [this.#undoable, this.#redoable];
  }

  #drop(isDropped: (step: Step) => boolean): void {
    this.#undoable = withoutRows(this.#undoable, [], isDropped);
    this.#redoable = withoutRows(this.#redoable, [], isDropped);
  }

  #boundTo(state: KernelState): Bound {
    return this.#bound.get(this.#parts.get(state)) as Bound;
  }

  get canUndo(): boolean {
    return this.#current()[0].length > 0;
  }

  get canRedo(): boolean {
    return this.#current()[1].length > 0;
  }

  steps(): { readonly undo: readonly UndoStep[]; readonly redo: readonly UndoStep[] } {
    const [undo, redo] = this.#current();
    return { undo: undo.map(describe).toReversed(), redo: redo.map(describe).toReversed() };
  }

  /** An open event or batch stays in its step. */
  startStep(label?: string): void {
    this.#writing = { ...this.#writing, label, isClosed: true };
  }

  clear(): void {
    // This covers the rest of an open batch, and what a rollback brings back.
    for (const part of this.#bound.keys()) this.forget(part);
    this.#undoable = [];
    this.#redoable = [];
    this.startStep(this.#writing.label);
  }

  /**
   * To be called in a `mutate` callback of `type` that does nothing else.
   *
   * @param open with parts: begins an event of a part through {@link typeFor}, unless one is open
   */
  undo(open?: (part: Part) => void): UndoStep | undefined {
    return this.#revert(() => this.#stacks(), open);
  }

  /** As {@link undo}. */
  redo(open?: (part: Part) => void): UndoStep | undefined {
    return this.#revert(() => this.#stacks().reverse() as [Step[], Step[]], open);
  }

  /**
   * Runs a transaction of a table that calls {@link undo} or {@link redo}. Half of a move would double a row or lose one. Whether all
   * of it can be reverted shows only on the way, so the transaction is otherwise rolled back, and repeated without that step.
   */
  attempt<Result>(transaction: () => Result): Result {
    for (;;) {
      try {
        return transaction();
      } catch (error) {
        const stuck = this.#stuck;
        if (stuck === undefined) throw error;
        this.#stuck = undefined;
        this.#drop((step) => step === stuck);
      }
    }
  }

  /** Reverts steps until one has an effect. What that writes is the step that reverts it in turn. */
  #revert(stacks: () => [Step[], Step[]], open: ((part: Part) => void) | undefined): UndoStep | undefined {
    const changes: Change[] = [];
    const recorder = this.#recorder((change) => void changes.push(change));
    const reverters = new Map<KernelState, Reverting>();
    this.startStep();
    this.#current();
    this.changed();
    for (let step = stacks()[0].at(-1); step !== undefined; step = stacks()[0].at(-1)) {
      const byState = changesByState(step);
      if (open !== undefined) this.#openAll(byState.keys(), open);
      const [from, to] = stacks();
      // Opening a part may have shown that its changes are obsolete.
      if (from.at(-1) !== step) continue;
      const left: string[][] = [];
      for (const [state, own] of byState) {
        const reverter = reverters.get(state) ?? this.#reverter(state, recorder, from, to);
        reverters.set(state, reverter);
        this.revertPart(reverter, own, this.#parts.get(state) as Part);
        left.push(keysOf(reverter.left));
        if (!reverter.hasMissedRow || !mayMove(step)) continue;
        this.#stuck = step;
        throw new Error("a row cannot move back");
      }
      from.pop();
      // In place, because the reverters know this array. Only the keys of a table name rows.
      const keys = open === undefined ? [] : left.flat();
      if (keys.length > 0) for (const earlier of withoutRows(from.splice(0), keys)) from.push(earlier);
      if (changes.length === 0) continue;
      for (const [state, own] of byState) {
        const { transaction } = this.#boundTo(state);
        if (!changes.some(({ at }) => at.state === state)) reverters.get(state)?.leaveEvent(own);
        const origins = own.flatMap((change) => this.#origins.get(change) ?? []);
        for (const { actor, seq } of new Map(origins.map((each) => [each.actor + each.seq, each])).values())
          transaction.needs?.({ actor, seq }, true);
      }
      to.push({ ...step, changes });
      return describe(step);
    }
    return undefined;
  }

  #recorder(add: (change: Change) => void): ChangeRecorder {
    return new ChangeRecorder((change) => {
      const transaction = change.at.transaction as Transaction;
      const [{ events }, { actor, seq }] = [this.#boundTo(change.at.state), transaction];
      const remove = events.add(seq);
      if (remove) transaction.onRollback(remove);
      this.#origins.set(change, { events, actor, seq });
      this.changed();
      add(change);
    });
  }

  /** What the writer adds to each event, such as the version of its schema, is no step. */
  #openAll(states: Iterable<KernelState>, open: (part: Part) => void): void {
    this.#isReverting = true;
    try {
      for (const state of states) open(this.#parts.get(state) as Part);
    } finally {
      this.#isReverting = false;
    }
  }

  #reverter(state: KernelState, recorder: ChangeRecorder, from: Step[], to: Step[]): Reverting {
    const { transaction, events } = this.#boundTo(state);
    const [undoable, redoable] = [[...this.#undoable], [...this.#redoable]];
    transaction.onRollback(() => ([this.#undoable, this.#redoable, this.#mayBeStale] = [undoable, redoable, true]));
    const root = new Cursor(state, transaction, state.root.kind, undefined, "", recorder);
    return new Reverting(root, this.#plain as AnyNestableType, from, to, events);
  }

  #record(change: Change): void {
    if (this.#isReverting) return;
    const transaction = change.at.transaction as Transaction;
    const { last } = this.#writing;
    const batch = this.#batchOf?.();
    const within = batch ?? change.at.state;
    const isSame = last?.within === within && (batch !== undefined || last.seq === transaction.seq);
    const repeats = this.#repeats.get(within) ?? [];
    if (!isSame && change.what === "repeated") {
      if (batch !== undefined) this.#repeats.set(batch, repeats);
      return void repeats.push(change);
    }
    const step = isSame ? last.step : this.#startEvent(transaction, within);
    if (step !== this.#undoable.at(-1)) {
      // The open step was dropped. The rows of this write must also leave the steps beneath.
      this.#undoable.push(step);
      this.#mayBeStale = true;
    }
    if (batch !== undefined && "isOfProgram" in batch && batch.isOfProgram === true) {
      const rows = this.#transactions.get(batch) ?? new TransactedRows();
      if (step.transactions?.at(-1) !== rows) (step.transactions ??= []).push(rows);
      this.#transactions.set(batch, rows);
      rows.add(change);
    }
    for (const repeat of repeats.splice(0)) step.changes.push(repeat);
    step.changes.push(change);
  }

  /** Finds the step of an event at its first change; a rollback leaves the stacks as they were. */
  #startEvent(transaction: Transaction, within: object): Step {
    const writing = this.#writing;
    const { last, label, isClosed } = writing;
    const now = unixMs(transaction.time);
    // A rebase may have set the clock back.
    const isMerged = last !== undefined && !isClosed && Math.max(now - last.unixMs, 0) < this.#mergeMs;
    const [undoable, redoable] = isMerged ? [this.#undoable, this.#redoable] : this.#stacks();
    const step: Step = isMerged ? last.step : { label, unixMs: now, changes: [] };
    const [length, depth] = [step.changes.length, undoable.length];
    const transactions = step.transactions?.length ?? 0;
    const forgotten = !isMerged && undoable.push(step) > this.#stepsMax ? undoable.shift() : undefined;
    this.#redoable = [];
    this.#writing = { last: { step, seq: transaction.seq, unixMs: now, within } };
    transaction.onRollback(() => {
      step.changes.length = length;
      step.transactions?.splice(transactions);
      if (forgotten !== undefined) undoable.unshift(forgotten);
      undoable.length = depth;
      // Reading the stacks may have replaced them meanwhile.
      this.#mayBeStale ||= this.#undoable !== undoable;
      [this.#undoable, this.#redoable] = [undoable, redoable];
      this.#writing = writing;
    });
    return step;
  }
}

function changesByState({ changes }: Step): Map<KernelState, Change[]> {
  const byState = new Map<KernelState, Change[]>();
  for (const change of changes) {
    const known = byState.get(change.at.state);
    if (known === undefined) byState.set(change.at.state, [change]);
    else known.push(change);
  }
  return byState;
}

function describe(step: Step): UndoStep {
  const keys = new Set<string>();
  for (let { at } of step.changes.filter(({ what }) => what !== "repeated")) {
    while (at.parent?.parent !== undefined) at = at.parent;
    const isInternal = isStamp(at) || (at.kind === KIND_BODY && at.key.startsWith("$"));
    if (at.parent !== undefined && !isInternal) keys.add(at.key);
  }
  return { label: step.label, unixMs: step.unixMs, keys: [...keys] };
}
