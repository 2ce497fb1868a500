import type { Transaction } from "../type.ts";
import type { Scope } from "./scope.ts";
import { ActorTable, type CounterRow, type Store, createStore } from "./store.ts";

/** The state of every type that stands on the kernel. */
export class KernelState {
  readonly actors: ActorTable = new ActorTable();
  declare readonly root: Store;
  /** Rows that the last join has kept although one of the replicas had dropped their beginning; see `recount`. */
  declare uncancelled: Set<CounterRow> | undefined;
  /** Of a decoded patch. */
  declare scope: Scope | undefined;

  constructor(kind: number) {
    this.root = createStore(kind, undefined, "");
  }

  /** The index of the transaction's own actor. */
  own(transaction: Transaction): number {
    return this.actors.intern(transaction.actor);
  }
}
