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
import { type Change, ChangeRecorder } from "./changes.ts";
import { TransactedRows, keysOf, mayHalveMove, mayMove, withoutRows } from "./moves.ts";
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
  /** Whether it has a batch that changed several parts, such as the move of a row. */
  isIndivisible?: boolean;
  transactions?: TransactedRows[];
  /** Those that it has changed while it was open. */
  states?: Set<KernelState>;
}

/** What the next write has to know to find its step. */
interface Writing {
  /** For the next step. */
  readonly label?: string | undefined;
  /** The step that is still open, with its last event: where its changes start, its number and time, and its batch or state. */
  readonly last?: {
    readonly step: Step;
    readonly start: number;
    readonly seq: number;
    readonly unixMs: number;
    readonly within: object;
  };
}

/** A list of what `forget` does to a stack, which grows at its end. A rollback holds its place in it. */
interface Forgetting {
  next?: Forgetting & { rest(steps: Step[]): Step[] };
}

/** The latest mutator of a part. */
interface Bound {
  readonly state: KernelState;
  readonly transaction: Transaction;
  readonly actor: Actor;
  readonly events: OwnEvents;
  readonly identity: unknown;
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
  /** With parts: something that changes when the state of a part is replaced. Otherwise that shows only at the next write to it. */
  identityOf: ((part: Part) => unknown) | undefined;
  readonly #mergeMs: number;
  readonly #stepsMax: number;
  #undoable: Step[] = [];
  #redoable: Step[] = [];
  #writing: Writing = {};
  #forgetting: Forgetting = {};
  readonly #given: Type;
  /** The given type, or the one that it encrypts. */
  readonly #plain: AnyCrdtType;
  readonly #batchOf: (() => object | undefined) | undefined;
  readonly #bound = new Map<Part | undefined, Bound>();
  /** The sequence number of the event that has made each change. */
  readonly #seqs = new WeakMap<Change, number>();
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
      const bound = this.#bound.get(part);
      // Changes name the dots of one actor in one state.
      const isSame = state === bound?.state && actor === bound.actor;
      if (!isSame) this.forget(part);
      const [events, identity] = isSame
        ? [bound.events, bound.identity]
        : [new OwnEvents(), this.identityOf?.(part as Part)];
      this.#bound.set(part, { state, transaction, actor, events, identity });
      this.#parts.set(state, part);
      return kernel.mutator(state, transaction, recorder);
    };
    return { ...this.#given, mutator: this.#given.encryption?.through(mutator) ?? mutator };
  }

  /**
   * Forgets the changes of one part. An indivisible step is dropped whole, and so are those beneath it: reverting an earlier
   * move of the same row would leave the row in two parts.
   */
  forget(part: Part | undefined): void {
    const state = this.#bound.get(part)?.state;
    if (state === undefined) return;
    const isStale = ({ at }: Change): boolean => at.state === state;
    const { last } = this.#writing;
    // The part may be the second one of a batch, whose step then continues.
    if (last !== undefined && last.within === this.#batchOf?.())
      (last.step.changes.some(isStale) ? this.#separate(last) : last.step).isIndivisible = true;
    const isKept = (change: Change): boolean => !isStale(change);
    const rest = (steps: Step[]): Step[] => {
      const isWhole = (step: Step): boolean => step.isIndivisible === true || mayHalveMove(step.changes, isStale);
      const torn = steps.findLastIndex((step) => isWhole(step) && step.changes.some(isStale));
      const dropped = new Set(steps.slice(0, torn + 1).filter(isWhole));
      return (dropped.size > 0 ? withoutRows(steps, [], (step) => dropped.has(step)) : steps)
        .map((step) => (step.changes.some(isStale) ? { ...step, changes: step.changes.filter(isKept) } : step))
        .filter(({ changes }) => changes.length > 0);
    };
    this.#undoable = rest(this.#undoable);
    this.#redoable = rest(this.#redoable);
    // The next write may join what is left of the open step.
    const [open, top] = [this.#writing.last, this.#undoable.at(-1)];
    if (open && top && top.changes.at(-1) === open.step.changes.findLast(isKept))
      this.#writing = { ...this.#writing, last: { ...open, step: top } };
    this.#forgetting.next = { rest };
    this.#forgetting = this.#forgetting.next;
  }

  /** Returns a step with only the open batch. The step that it has joined may be about to be dropped. */
  #separate(last: NonNullable<Writing["last"]>): Step {
    const { step: joined, start, within } = last;
    const first = joined.changes[start];
    if (start === 0 || first === undefined) return joined;
    const transactions = this.#transactions.has(within) ? (joined.transactions?.splice(-1) ?? []) : [];
    const step: Step = {
      label: joined.label,
      unixMs: last.unixMs,
      changes: joined.changes.splice(start),
      transactions,
    };
    this.#undoable.push(step);
    this.#writing = { last: { ...last, step, start: 0 } };
    first.at.transaction?.onRollback(() => (this.#undoable = this.#undoable.filter((each) => each !== step)));
    return step;
  }

  /** Returns a function that gives a stack back after a rollback. A part may be forgotten in the middle of a transaction. */
  #keep(steps: Step[]): () => Step[] {
    const start = this.#forgetting;
    return () => {
      let kept = steps;
      for (let { next } = start; next !== undefined; { next } = next) kept = next.rest(kept);
      return kept;
    };
  }

  get canUndo(): boolean {
    return this.#undoable.length > 0;
  }

  get canRedo(): boolean {
    return this.#redoable.length > 0;
  }

  steps(): { readonly undo: readonly UndoStep[]; readonly redo: readonly UndoStep[] } {
    return { undo: this.#undoable.map(describe).toReversed(), redo: this.#redoable.map(describe).toReversed() };
  }

  startStep(label?: string): void {
    this.#writing = { label };
  }

  clear(): void {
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
    return this.#revert(() => [this.#undoable, this.#redoable], open);
  }

  /** As {@link undo}. */
  redo(open?: (part: Part) => void): UndoStep | undefined {
    return this.#revert(() => [this.#redoable, this.#undoable], open);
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
        this.#undoable = withoutRows(this.#undoable, [], (step) => step === stuck);
        this.#redoable = withoutRows(this.#redoable, [], (step) => step === stuck);
      }
    }
  }

  /** Reverts steps until one has an effect. What that writes is the step that reverts it in turn. */
  #revert(stacks: () => [Step[], Step[]], open: ((part: Part) => void) | undefined): UndoStep | undefined {
    const changes: Change[] = [];
    const recorder = this.#recorder((change) => void changes.push(change));
    const reverters = new Map<KernelState, Reverting>();
    this.startStep();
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
        const { transaction, actor } = this.#bound.get(this.#parts.get(state)) as Bound;
        if (!changes.some(({ at }) => at.state === state)) reverters.get(state)?.leaveEvent(own);
        for (const seq of new Set(own.flatMap((change) => this.#seqs.get(change) ?? [])))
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
      const remove = this.#bound.get(this.#parts.get(change.at.state))?.events.add(transaction.seq);
      if (remove) transaction.onRollback(remove);
      this.#seqs.set(change, transaction.seq);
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
    const { transaction, events } = this.#bound.get(this.#parts.get(state)) as Bound;
    const [undoable, redoable] = [this.#keep([...this.#undoable]), this.#keep([...this.#redoable])];
    transaction.onRollback(() => ([this.#undoable, this.#redoable] = [undoable(), redoable()]));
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
    if (isSame && step.changes.at(-1)?.at.state !== change.at.state) step.isIndivisible = true;
    if (batch !== undefined && "isOfProgram" in batch && batch.isOfProgram === true) {
      const rows = this.#transactions.get(batch) ?? new TransactedRows();
      if (step.transactions?.at(-1) !== rows) (step.transactions ??= []).push(rows);
      this.#transactions.set(batch, rows);
      rows.add(change);
    }
    for (const repeat of repeats.splice(0)) {
      if (repeat.at.state !== change.at.state) step.isIndivisible = true;
      step.changes.push(repeat);
    }
    step.changes.push(change);
    if (this.#mergeMs > 0) (step.states ??= new Set()).add(change.at.state);
  }

  /** Otherwise the first half of a move could join the open step, and be dropped with it at the second. */
  #forgetReplaced(): void {
    const states = this.#writing.last?.step.states;
    for (const state of states ?? []) {
      const part = this.#parts.get(state);
      if (this.#bound.get(part)?.identity === this.identityOf?.(part as Part)) continue;
      states?.delete(state);
      this.forget(part);
    }
  }

  /** Finds the step of an event at its first change; a rollback leaves the stacks as they were. */
  #startEvent(transaction: Transaction, within: object): Step {
    this.#forgetReplaced();
    const [writing, undoable, redoable] = [this.#writing, this.#undoable, this.#keep(this.#redoable)];
    const { last, label } = writing;
    const now = unixMs(transaction.time);
    const isMerged = last !== undefined && last.step === undoable.at(-1) && now - last.unixMs < this.#mergeMs;
    const step: Step = isMerged ? last.step : { label, unixMs: now, changes: [] };
    const { length } = step.changes;
    const transactions = step.transactions?.length ?? 0;
    const forgotten = !isMerged && undoable.push(step) > this.#stepsMax ? undoable.shift() : undefined;
    this.#redoable = [];
    this.#writing = { last: { step, start: length, seq: transaction.seq, unixMs: now, within } };
    transaction.onRollback(() => {
      step.changes.length = length;
      step.transactions?.splice(transactions);
      // `forget` may have replaced the stack meanwhile.
      if (!isMerged && this.#undoable.at(-1) === step) this.#undoable.pop();
      if (forgotten !== undefined && this.#undoable === undoable) undoable.unshift(forgotten);
      this.#redoable = redoable();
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
