import type { Actor, Dot, HybridTime, Transaction, Writer } from "@coppice/crdt";
import type { RunBuilder } from "./run-builder.ts";
import type { UndoLog } from "./undo-log.ts";

/** What a type says of an event beyond its delta. The core only passes it on. */
export interface EventNote {
  needs?: Dot[];
  undoes?: Dot[];
  replaces?: (readonly string[])[];
}

/** Says whether the group's members are known. */
interface Membership {
  /** Throws `NO_MEMBERSHIP` unless it is known who else may write. */
  checkMembership(from?: Actor): void;
}

/** A group's transaction of one tick: its stamp moves on with each `mutate`, and it writes into the tick's builder. */
export class GroupTransaction implements Transaction {
  declare readonly delta: Writer;
  actor: Actor = "" as Actor;
  seq = 0;
  time: HybridTime = 0;
  serial = 0;
  scratch: unknown = undefined;
  touched: Set<string> | undefined = undefined;
  /** What the type has said of the open event. An encrypted type writes that event only when it is settled. */
  note: EventNote | undefined = undefined;
  unconfirmedFrom: HybridTime | undefined = undefined;
  readonly #undos: UndoLog;
  readonly #membership: Membership | undefined;
  #isOpen = false;
  #start = 0;
  #repeatedBytes = 0;
  /** An encrypted type writes into a buffer of its own, which holds one event. */
  #repeatedIn: Writer | undefined;

  constructor(builder: RunBuilder, membership?: Membership) {
    this.delta = builder.deltas;
    this.#undos = builder.undos;
    this.#membership = membership;
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  /** Whether the callback has written anything. */
  get hasWritten(): boolean {
    return this.delta.length > this.#start;
  }

  /** How many bytes it has written. */
  get bytes(): number {
    return this.delta.length - this.#start;
  }

  /** Whether the callback has only repeated what unconfirmed writes may have done. */
  get onlyRepeats(): boolean {
    const delta = this.#repeatedIn;
    return this.#repeatedBytes > 0 && this.#repeatedBytes === (delta === this.delta ? this.bytes : delta?.length);
  }

  repeated(delta: Writer, bytes: number): void {
    this.#repeatedIn = delta;
    this.#repeatedBytes += bytes;
  }

  begin(): void {
    if (!this.#isOpen) throw new TypeError("a mutator was used outside the mutate() callback it was given to");
  }

  checkMembership(from?: Actor): void {
    this.#membership?.checkMembership(from);
  }

  needs({ actor, seq }: Dot, isUndone?: boolean): void {
    ((this.note ??= {})[isUndone === true ? "undoes" : "needs"] ??= []).push({ actor, seq });
  }

  replaces(path: readonly string[]): void {
    ((this.note ??= {}).replaces ??= []).push(path);
  }

  onRollback<A, B, C>(undo: (first: A, second: B, third: C) => void, first?: A, second?: B, third?: C): void {
    this.#undos.push(undo as (first: unknown, second: unknown, third: unknown) => void, first, second, third);
  }

  /** Starts an event of the time that was set. */
  start(actor: Actor, seq: number, touched: Set<string> | undefined): void {
    this.actor = actor;
    this.seq = seq;
    this.touched = touched;
    this.serial++;
    this.#repeatedBytes = 0;
    this.#start = this.delta.length;
    this.#isOpen = true;
  }

  /** Keeps what the callback did. */
  commit(): void {
    this.#isOpen = false;
    this.#undos.forget();
  }

  /** Takes back what the callback did. */
  rollback(): void {
    this.#isOpen = false;
    this.#undos.rollback();
    this.note = undefined;
    this.delta.reset(this.#start);
  }
}
