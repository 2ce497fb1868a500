// Undo and redo of what is written through one replica.
import "@coppice/storage/dispose-symbols";
import { type AnyCrdtType, UndoHistory, type UndoOptions, type UndoStep, revertLoads } from "@coppice/crdt";
import { type OptionNames, checkNames, invalid } from "../../basics/option-checks.ts";
import { type Layered, isLayered } from "./layer.ts";
import { Replica } from "./replica.ts";
import { successorsOf } from "./undo-successors.ts";
import { type UndoSubscription, watchHistory } from "./undo-watchers.ts";
import type { MutateOptions, Write } from "./write.ts";

const OPTIONS: OptionNames<UndoOptions> = { mergeMs: true, stepsMax: true };

/** Returns an undo manager for a table, which records the writes through this handle in all of its partitions. */
export function createUndoManager<Manager>(table: Layered<Manager>, options?: UndoOptions): Manager & UndoSubscription;
/**
 * Returns an undo manager that records, in memory, future writes through this handle. It does not undo the writes of
 * other nodes or handles, so open the group once for each user. It supports all built-in types, however nested.
 *
 * Throws `TypeError` for another type or a handle that already has a manager, and `INVALID_OPTIONS`, `CLOSED` or
 * `GROUP_DELETED`.
 *
 * @example
 * ```ts
 * import { createNode, createUndoManager, lwwMap } from "coppice";
 *
 * const node = await createNode({});
 * const note = await node.open("note", lwwMap<string>());
 * const manager = createUndoManager(note);
 * note.mutate((map) => map.set("title", "Draft"));
 * note.mutate((map) => map.set("title", "Final"));
 * await manager.undo();
 * console.log(note.value().title); // Draft
 * await node.close();
 * ```
 */
export function createUndoManager<Value, Mutator extends View, View>(
  replica: Replica<Value, Mutator, View>,
  options?: UndoOptions,
): UndoManager;
export function createUndoManager(replica: Layered | Replica<unknown, unknown>, options: UndoOptions = {}): unknown {
  if (!(replica instanceof Replica) && !isLayered(replica)) {
    throw new TypeError("createUndoManager takes a replica, as node.open returns it, or a table");
  }
  checkNames("createUndoManager", options, OPTIONS);
  const { mergeMs = 0, stepsMax = 1 } = options;
  if (typeof mergeMs !== "number" || !(mergeMs >= 0)) throw invalid("mergeMs must be a number of milliseconds");
  if (typeof stepsMax !== "number" || !(stepsMax >= 1)) throw invalid("stepsMax must be at least 1");
  if (replica instanceof Replica) return new UndoManager(replica, new UndoHistory(replica.type, options));
  return replica["~layer"].undoManager(
    <Part extends { readonly replica: object }>(
      type: AnyCrdtType,
      batchOf: () => object | undefined,
      report: (error: unknown) => void,
      eventsOf?: (part: Part) => number,
    ) => {
      const history = new UndoHistory<AnyCrdtType, Part>(type, options, batchOf);
      if (eventsOf) history.revertPart = (reverting, changes, part) => revertLoads(reverting, changes, eventsOf(part));
      const successors = new WeakMap<Part, ReturnType<typeof successorsOf>>();
      history.successorOf = (part) => {
        if (!successors.has(part)) successors.set(part, successorsOf(part.replica as Replica<unknown, unknown>));
        return successors.get(part)?.();
      };
      return Object.assign(history, { subscribe: watchHistory(history, report) });
    },
  );
}

/** The replicas that have an undo manager. */
const managed = new WeakSet<Replica<unknown, unknown>>();

/** Makes a replica write with the mutators of a history; returns how to stop. */
function attach(replica: Replica<unknown, unknown>, type: AnyCrdtType): () => void {
  // This throws if the replica is closed.
  Replica.host(replica).engine();
  if (managed.has(replica))
    throw new TypeError("this replica has an undo manager already: close it, or open the group again");
  if (type !== replica.type) managed.add(replica);
  Replica.writeThrough(replica, type);
  return () => {
    managed.delete(replica);
    Replica.writeThrough(replica, replica.type);
  };
}

/** The steps of one replica that can be undone and redone. Made by {@link createUndoManager}. */
export class UndoManager implements Disposable {
  readonly #replica: Replica<unknown, unknown>;
  readonly #history: UndoHistory<AnyCrdtType>;
  readonly #subscribe: UndoSubscription["subscribe"];
  readonly #stops: (() => void)[];
  #isWatching = false;

  constructor(replica: Replica<unknown, unknown>, history: UndoHistory<AnyCrdtType>) {
    this.#replica = replica;
    this.#history = history;
    this.#stops = [attach(replica, history.type), replica.onDelete(() => history.clear())];
    history.successorOf = successorsOf(replica);
    this.#subscribe = watchHistory(history, (error) => Replica.host(replica).report(error));
  }

  /** The tag keeps Vue from wrapping this object in a proxy, which cannot reach private members. */
  get [Symbol.toStringTag](): string {
    return "UndoManager";
  }

  /** Whether there is a step to undo; others may have overwritten all of it. */
  get canUndo(): boolean {
    return this.#history.canUndo;
  }

  /** Whether there is a step to redo. */
  get canRedo(): boolean {
    return this.#history.canRedo;
  }

  /**
   * Undoes the latest step with one new event, and skips steps that others have completely overwritten. The result is
   * the step, or `undefined` if there was none. Throws as `mutate` does, and `INSUFFICIENT_RIGHTS` if a counter would
   * exceed its bound; then nothing is written, and the step stays.
   */
  undo(options?: MutateOptions): Write<UndoStep | undefined> {
    return this.#replica.mutate(() => this.#history.undo(), options);
  }

  /** Reverses the latest undo, unless this handle has written since. Otherwise it behaves as {@link undo}. */
  redo(options?: MutateOptions): Write<UndoStep | undefined> {
    return this.#replica.mutate(() => this.#history.redo(), options);
  }

  /** Returns the steps for `undo` and `redo`, the next one first. */
  history(): { readonly undo: readonly UndoStep[]; readonly redo: readonly UndoStep[] } {
    return this.#history.steps();
  }

  /** See {@link UndoSubscription.subscribe}. */
  subscribe(fn: () => void): () => void {
    const stop = this.#subscribe(fn);
    // A rebase shows as a change of the replica.
    if (!this.#isWatching && this.#stops.length > 0)
      this.#stops.push(Replica.host(this.#replica).watch(() => this.#history.changed()));
    this.#isWatching = true;
    return stop;
  }

  /** Makes the next write begin a new step with this label, regardless of `mergeMs`. */
  startStep(label?: string): void {
    this.#history.startStep(label);
  }

  /** Discards all steps. */
  clear(): void {
    this.#history.clear();
  }

  /** Discards all steps and stops recording; idempotent. The replica stays open. */
  close(): void {
    for (const stop of this.#stops.splice(0)) stop();
    this.clear();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
