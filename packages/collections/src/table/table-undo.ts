// Undo and redo of what is written through one table handle, across its partitions.
import "@coppice/storage/dispose-symbols";
import type { AnyCrdtType, UndoHistory, UndoStep } from "@coppice/crdt";
import { type MutateOptions, type UndoSubscription, watchKeys } from "@coppice/replication";
import type { CreateHistory } from "@coppice/replication/internal";
import { keyOfText } from "../order/row-key.ts";
import { notesLoads } from "./load-source.ts";
import type { TableStore } from "./store.ts";
import { checkUnique } from "./store-row.ts";
import type { TableGroup } from "./table-group.ts";
import {
  type Author,
  type TableWrite,
  begunTransaction,
  nothingWritten,
  openTransaction,
  transact,
  writeRows,
} from "./transaction.ts";

/** What one `undo` or `redo` of a table changes. */
export interface TableUndoStep<Key> extends Omit<UndoStep, "keys"> {
  /** The keys of the rows. */
  readonly keys: readonly Key[];
}

/** The steps of one table handle that can be undone and redone, as `createUndoManager(table)` returns them. */
export interface TableUndoManager<Key> extends Disposable {
  /** Whether there is a step to undo; others may have overwritten all of it. */
  readonly canUndo: boolean;
  readonly canRedo: boolean;
  /**
   * Undoes the latest step in one transaction. The result is the step, or `undefined` if there was none. Throws as a
   * write to the table does, including `NOT_UNIQUE`; then nothing is written, and the step stays.
   */
  undo(options?: MutateOptions): TableWrite<TableUndoStep<Key> | undefined>;
  /** Reverses the latest undo, unless this handle has written since. Otherwise it behaves as {@link undo}. */
  redo(options?: MutateOptions): TableWrite<TableUndoStep<Key> | undefined>;
  /** Returns the steps for `undo` and `redo`, the next one first. */
  history(): { readonly undo: readonly TableUndoStep<Key>[]; readonly redo: readonly TableUndoStep<Key>[] };
  /** Makes the next write begin a new step with this label, regardless of `mergeMs`. */
  startStep(label?: string): void;
  /** Discards all steps. */
  clear(): void;
  /** Discards all steps and stops recording; idempotent. The table stays open. */
  close(): void;
}

export class TableUndo implements TableUndoManager<unknown> {
  /** The handle writes as this author until the manager is closed. */
  readonly author: Author;
  readonly #store: TableStore;
  readonly #history: UndoHistory<AnyCrdtType, TableGroup> & UndoSubscription;
  readonly #types = new Map<TableGroup, AnyCrdtType>();
  readonly #stops: (() => void)[];

  constructor(store: TableStore, createHistory: CreateHistory, onClose: () => void) {
    this.#store = store;
    const eventsOf = notesLoads(store) ? (group: TableGroup): number => group.events : undefined;
    this.#history = createHistory(store.definition.type, openTransaction, store.rows.report, eventsOf);
    this.#stops = [onClose];
    // The rest of a transaction might be half of a move.
    const begun = begunTransaction();
    this.author = {
      version: store.definition.version,
      recording: (group) => (begun !== undefined && begun === openTransaction() ? undefined : this.#typeFor(group)),
    };
  }

  /** The tag keeps Vue from wrapping this object in a proxy, which cannot reach private members. */
  get [Symbol.toStringTag](): string {
    return "TableUndoManager";
  }

  #typeFor(group: TableGroup): AnyCrdtType {
    const known = this.#types.get(group);
    if (known !== undefined) return known;
    // A partition that is gone must not block the steps of the others.
    const forget = (): void => this.#history.forget(group);
    this.#stops.push(
      group.replica.onDelete(forget),
      group.replica.onAccess((level) => (level === "none" ? forget() : undefined)),
    );
    // A rebase shows as a change of the group.
    if (group.isJudged) this.#stops.push(watchKeys(group.replica, () => this.#history.changed()));
    const type = this.#history.typeFor(group);
    this.#types.set(group, type);
    return type;
  }

  get canUndo(): boolean {
    return this.#history.canUndo;
  }

  get canRedo(): boolean {
    return this.#history.canRedo;
  }

  undo(options?: MutateOptions): TableWrite<TableUndoStep<unknown> | undefined> {
    return this.#revert("undo", options);
  }

  redo(options?: MutateOptions): TableWrite<TableUndoStep<unknown> | undefined> {
    return this.#revert("redo", options);
  }

  #revert(way: "undo" | "redo", options: MutateOptions | undefined): TableWrite<TableUndoStep<unknown> | undefined> {
    if (openTransaction() !== undefined) throw new TypeError(`${way}() is a transaction: call it outside transact()`);
    const store = this.#store;
    const { rows: table, definition } = store;
    const revert = (): TableWrite<TableUndoStep<unknown> | undefined> | TableUndoStep<unknown> => {
      const shows = new Map<TableGroup | undefined, (key: string) => unknown>();
      const step = this.#history[way]((group) => {
        writeRows(this.author, group, (_mutator, wrote) => void shows.set(group, wrote));
      });
      if (step === undefined) return nothingWritten(store.groups, undefined);
      const former = step.keys.map((text) => table.intact(table.rows.get(text)));
      for (const text of step.keys) shows.get(store.groupIfOpen(text, keyOfText(definition, text)))?.(text);
      for (const [at, text] of step.keys.entries()) checkUnique(table, text, table.rows.get(text), former[at]);
      return this.#describe(step);
    };
    return this.#history.attempt(() => transact(revert, options));
  }

  #describe(step: UndoStep): TableUndoStep<unknown> {
    return { ...step, keys: step.keys.map((text) => keyOfText(this.#store.definition, text)) };
  }

  history(): ReturnType<TableUndoManager<unknown>["history"]> {
    const { undo, redo } = this.#history.steps();
    return { undo: undo.map((step) => this.#describe(step)), redo: redo.map((step) => this.#describe(step)) };
  }

  subscribe(fn: () => void): () => void {
    return this.#history.subscribe(fn);
  }

  startStep(label?: string): void {
    this.#history.startStep(label);
  }

  clear(): void {
    this.#history.clear();
  }

  close(): void {
    for (const stop of this.#stops.splice(0)) stop();
    this.clear();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
