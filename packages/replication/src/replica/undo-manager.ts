// Undo and redo of what is written through one replica.
import "@coppice/storage/dispose-symbols";
import { type AnyCrdtType, UndoHistory, type UndoOptions, type UndoStep } from "@coppice/crdt";
import { type OptionNames, checkNames, invalid } from "../option-checks.ts";
import { Replica } from "./replica.ts";
import type { MutateOptions, Write } from "./write.ts";

const OPTIONS: OptionNames<UndoOptions> = { mergeMs: true, stepsMax: true };

/**
 * Remembers, from now on and in memory, what is written through this handle, so that it can be undone. What other nodes
 * and other handles write is not undone: open the group once for each user. For all built-in types, nested in any way.
 *
 * Throws `TypeError` for another type, and for a handle that has a manager; `INVALID_OPTIONS`, `CLOSED`, `GROUP_DELETED`.
 */
export function createUndoManager<Value, Mutator extends View, View>(
  replica: Replica<Value, Mutator, View>,
  options: UndoOptions = {},
): UndoManager {
  if (!(replica instanceof Replica)) throw new TypeError("createUndoManager takes a replica, as node.open gives it");
  checkNames("createUndoManager", options, OPTIONS);
  const { mergeMs = 0, stepsMax = 1 } = options;
  if (typeof mergeMs !== "number" || !(mergeMs >= 0)) throw invalid("mergeMs must be a number of milliseconds");
  if (typeof stepsMax !== "number" || !(stepsMax >= 1)) throw invalid("stepsMax must be a number from 1 on");
  return new UndoManager(replica, new UndoHistory(replica.type, options));
}

/** The steps of one replica that can be undone and redone. Made by {@link createUndoManager}. */
export class UndoManager implements Disposable {
  readonly #replica: Replica<unknown, unknown>;
  readonly #history: UndoHistory<AnyCrdtType>;
  readonly #stops: (() => void)[];

  constructor(replica: Replica<unknown, unknown>, history: UndoHistory<AnyCrdtType>) {
    this.#replica = replica;
    this.#history = history;
    this.#stops = [Replica.writeThrough(replica, history.type), replica.onDelete(() => history.clear())];
  }

  /** Whether there is a step to undo; others may have overwritten all of it. */
  get canUndo(): boolean {
    return this.#history.canUndo;
  }

  get canRedo(): boolean {
    return this.#history.canRedo;
  }

  /**
   * Takes back the latest step, by one new event; steps that others have overwritten wholly are dropped on the way. The
   * write's result is the step, or `undefined` when there was none. Throws as `mutate` does, and `INSUFFICIENT_RIGHTS`
   * where a counter would pass its bound: then nothing is written, and the step stays.
   */
  undo(options?: MutateOptions): Write<UndoStep | undefined> {
    return this.#replica.mutate(() => this.#history.undo(), options);
  }

  /** Takes back the latest undo, unless this handle has written since. Otherwise as {@link undo}. */
  redo(options?: MutateOptions): Write<UndoStep | undefined> {
    return this.#replica.mutate(() => this.#history.redo(), options);
  }

  /** The steps that `undo` and `redo` would take, the next one first. */
  history(): { readonly undo: readonly UndoStep[]; readonly redo: readonly UndoStep[] } {
    return this.#history.steps();
  }

  /** Makes the next write begin a step, whatever `mergeMs` says, and gives that step a label. */
  startStep(label?: string): void {
    this.#history.startStep(label);
  }

  /** Forgets all steps. */
  clear(): void {
    this.#history.clear();
  }

  /** Forgets all steps and remembers no more; idempotent. The replica stays open. */
  close(): void {
    for (const stop of this.#stops.splice(0)) stop();
    this.clear();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
