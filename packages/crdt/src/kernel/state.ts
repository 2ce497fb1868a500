import type { Transaction } from "../type.ts";
import { ActorTable, type CounterRow, type Store, createStore } from "./store.ts";

/** The state of every type that stands on the kernel. */
export class KernelState {
  readonly actors: ActorTable = new ActorTable();
  declare readonly root: Store;
  /** Rows that the last join has kept although the other replica had collected their beginning; see `recount`. */
  declare uncancelled: Set<CounterRow> | undefined;

  constructor(kind: number) {
    this.root = createStore(kind, undefined, "");
  }

  /** The index of the transaction's own actor. */
  own(transaction: Transaction): number {
    return this.actors.intern(transaction.actor);
  }
}
