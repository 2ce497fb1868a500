import { type AnyCrdtType, type Dot, type HybridClock, type HybridTime, type Stamp, rebaserOf } from "@coppice/crdt";
import type { CausalPast } from "./causal-past.ts";
import { type EventNote, GroupTransaction } from "../events/group-transaction.ts";
import type { IncarnationEnvironment, Incarnation } from "./incarnation.ts";
import type { RunBuilder, RunBuilders } from "../events/run-builder.ts";
import type { Run } from "../events/run.ts";

/** What a group needs of its node to write. */
export interface WriterEnvironment extends IncarnationEnvironment {
  readonly builders: RunBuilders;
}

interface WritingGroup {
  readonly incarnation: Incarnation;
  noted?(event: Dot, note: EventNote): void;
}

/**
 * The events that this process makes in one group in one tick: each as a whole or not at all, together a run. A group has
 * this, with its transaction and its mutator, only from the first write of a tick to the end of the tick.
 */
export class OwnEvents {
  readonly #builders: RunBuilders;
  readonly #past: CausalPast;
  readonly #clock: HybridClock;
  readonly #group: WritingGroup;
  readonly #incarnation: Incarnation;
  readonly #builder: RunBuilder;
  readonly #transaction: GroupTransaction;
  /** What users hold to change the state, and the type that shows it so: several may, but hardly in one tick. */
  #mutator: unknown;
  #type: AnyCrdtType | undefined;

  constructor(builders: RunBuilders, past: CausalPast, clock: HybridClock, group: WritingGroup) {
    const { incarnation } = (this.#group = group);
    this.#builders = builders;
    this.#past = past;
    this.#clock = clock;
    this.#incarnation = incarnation;
    this.#builder = builders.take();
    this.#transaction = new GroupTransaction(this.#builder, incarnation);
  }

  /** How many events were made. */
  get count(): number {
    return this.#builder.count;
  }

  /** Of their deltas. */
  get bytes(): number {
    return this.#builder.deltas.length;
  }

  get openEvent(): Stamp | undefined {
    return this.isOpen ? this.#transaction : undefined;
  }

  /** Bytes of the open event. */
  get openBytes(): number {
    return this.#transaction.bytes;
  }

  /** Whether a callback is running. */
  get isOpen(): boolean {
    return this.#transaction.isOpen;
  }

  get onlyRepeats(): boolean {
    return this.#transaction.onlyRepeats;
  }

  /** Opens an event, to be ended by `commit` or `rollback`; returns its mutator. */
  begin(type: AnyCrdtType, state: unknown, touched: Set<string> | undefined, unconfirmedFrom?: HybridTime): unknown {
    if (this.isOpen) throw new TypeError("mutate() was called inside a mutate() callback of the same group");
    this.#start(touched).note = undefined;
    this.#transaction.unconfirmedFrom = unconfirmedFrom;
    try {
      return this.#mutatorOf(type, state);
    } catch (error) {
      this.rollback();
      throw error;
    }
  }

  commit(): void {
    this.#end(this.#transaction);
  }

  rollback(): void {
    this.#transaction.rollback();
  }

  /**
   * Makes an event of changes that did not come through a mutator; see `CrdtType.settle`. Makes several if the changes are
   * over `bytesMax` and the type can divide them. Returns whether every event is within that limit.
   */
  settle(type: AnyCrdtType, state: unknown, touched: Set<string> | undefined, bytesMax: number): boolean {
    const transaction = this.#start(touched);
    type.settle?.(state, transaction, bytesMax);
    const { delta, bytes } = transaction;
    const parts =
      bytes > bytesMax ? rebaserOf(type)?.divide?.(state, delta.take(delta.length - bytes), bytesMax) : undefined;
    if (parts === undefined) {
      this.#end(transaction);
      return bytes <= bytesMax;
    }
    transaction.rollback();
    for (const [index, part] of parts.entries()) {
      writePart(type, state, part, this.#start(touched));
      // The last part stands for the change, so it must not count without the others.
      if (index > 0) transaction.note = { needs: [{ actor: transaction.actor, seq: transaction.seq - 1 }] };
      this.#end(transaction);
    }
    return parts.every(({ length }) => length <= bytesMax);
  }

  /** Takes such changes from the type and makes no event of them; returns whether there were any. */
  discardSettled(type: AnyCrdtType, state: unknown): boolean {
    const transaction = this.#start(undefined);
    type.settle?.(state, transaction);
    const { hasWritten } = transaction;
    transaction.rollback();
    return hasWritten;
  }

  #mutatorOf(type: AnyCrdtType, state: unknown): unknown {
    if (this.#type !== type) {
      this.#mutator = type.mutator(state, this.#transaction);
      this.#type = type;
    }
    return this.#mutator;
  }

  #start(touched: Set<string> | undefined): GroupTransaction {
    const transaction = this.#transaction;
    const incarnation = this.#incarnation;
    const actor = incarnation.issuer ?? incarnation.actor(this.#past.vector);
    transaction.time = this.#clock.next();
    transaction.start(actor, incarnation.seq + 1, touched);
    return transaction;
  }

  #end(transaction: GroupTransaction): void {
    const { hasWritten, actor, seq } = transaction;
    transaction.commit();
    if (!hasWritten) return;
    this.#clock.observe(transaction.time);
    this.#incarnation.issue(seq);
    this.#builder.add(transaction, this.#past.extend(actor, seq));
    if (transaction.note === undefined) return;
    this.#group.noted?.({ actor, seq }, transaction.note);
    transaction.note = undefined;
  }

  /** Ends the tick: the events made, as a run; undefined when there are none. */
  take(): Run | undefined {
    const builder = this.#builder;
    const run = builder.count === 0 ? undefined : builder.take();
    builder.undos.clear();
    this.#builders.giveBack(builder);
    return run;
  }
}

/** What `fn` returns. Throws `TypeError` for a promise, also for that of an `async` function. */
export function callSynchronous<Argument, Result>(fn: (argument: Argument) => Result, argument: Argument): Result {
  const result = fn(argument);
  if (!isThenable(result)) return result;
  // Later writes of the callback fail too, because the mutator is closed: one error is enough.
  result.then(undefined, () => {});
  throw new TypeError("the callback of mutate() must be synchronous: it returned a promise");
}

function isThenable(value: unknown): value is PromiseLike<unknown> {
  return typeof value === "object" && value !== null && typeof (value as { then?: unknown }).then === "function";
}

/** Writes a result of a rebaser's `difference` or `divide`. */
export function writePart(type: AnyCrdtType, state: unknown, part: Uint8Array, transaction: GroupTransaction): void {
  const rebaser = rebaserOf(type);
  if (rebaser?.emit === undefined) transaction.delta.raw(part);
  else rebaser.emit(state, part, transaction);
}
