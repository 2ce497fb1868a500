import { type Writer, utf8Of } from "../codec.ts";
import { CrdtError } from "../error.ts";
import type { Transaction } from "../type.ts";
import { OP_CHILD, OP_SAME } from "./delta.ts";
import { type OpenDelta, openDelta } from "./open-delta.ts";
import type { Recorder } from "./recorder.ts";
import type { KernelState } from "./state.ts";
import {
  KEY_BYTES_MAX,
  type MapStore,
  PATH_DEPTH_MAX,
  type Store,
  attach,
  createStore,
  detach,
  inChain,
  isAlive,
  markKey,
  marks,
} from "./store.ts";

/** Throws if a write at or below a cursor is not allowed. */
export type Guard = (cursor: Cursor) => void;

/**
 * A place in a state, whether or not something is there now: the root, or the child of a kind under a key. It looks
 * its store up again after any change, so it stays right when the store is removed and made again.
 */
export class Cursor {
  declare readonly state: KernelState;
  declare readonly transaction: Transaction | undefined;
  declare readonly open: OpenDelta;
  declare readonly parent: Cursor | undefined;
  declare readonly key: string;
  declare readonly kind: number;
  declare readonly recorder: Recorder | undefined;
  /** Runs before each operation here or below. Undo and rebase, which repeat earlier writes, use cursors without one. */
  guard: Guard | undefined = undefined;
  /** Whether a key below may get a value of a second type. */
  mixesTypes: (() => boolean) | undefined = undefined;
  readonly #depth: number;
  /** The guards and the path of one operation each look for the same stores. */
  #found: Store | undefined = undefined;
  #foundAt = -1;

  constructor(
    state: KernelState,
    transaction: Transaction | undefined,
    kind: number,
    parent?: Cursor,
    key = "",
    recorder?: Recorder,
  ) {
    this.state = state;
    this.transaction = transaction;
    this.open = parent?.open ?? openDelta(transaction);
    this.kind = kind;
    this.parent = parent;
    this.key = key;
    this.recorder = recorder;
    this.#depth = parent === undefined ? 0 : parent.#depth + 1;
  }

  /** The cursor of a child. Throws `TypeError` for a key that is no string and `LIMIT_EXCEEDED` past the depth limit. */
  child(key: string, kind: number, guard?: Guard): Cursor {
    this.assertChild(key);
    const child = new Cursor(this.state, this.transaction, kind, this, key, this.recorder);
    child.guard = guard;
    return child;
  }

  /** Throws as `child` does. */
  assertChild(key: string): void {
    if (typeof key !== "string") throw new TypeError(`a key must be a string, not ${typeof key}`);
    if (this.#depth === PATH_DEPTH_MAX) {
      throw new CrdtError("LIMIT_EXCEEDED", `maps nest at most ${PATH_DEPTH_MAX} levels deep`);
    }
  }

  find(): Store | undefined {
    if (this.parent === undefined) return this.state.root;
    if (this.#found !== undefined && this.#foundAt === marks.count) return this.#found;
    const map = this.parent.find() as MapStore | undefined;
    this.#foundAt = marks.count;
    return (this.#found = inChain(map?.children.get(this.key), this.kind));
  }

  /** Whether a reader sees something here. */
  get isAlive(): boolean {
    const store = this.find();
    return store !== undefined && isAlive(store);
  }

  /** The store, made if need be together with the maps above it; a rollback takes it off again. */
  ensure(transaction: Transaction): Store {
    const parent = this.parent;
    if (parent === undefined) return this.state.root;
    const map = parent.ensure(transaction) as MapStore;
    const found = inChain(map.children.get(this.key), this.kind);
    if (found !== undefined) return found;
    const store = createStore(this.kind, map, this.key);
    attach(map, this.key, store);
    transaction.onRollback(() => detach(map, this.key, store));
    return store;
  }

  /** Begins an operation. Throws `TypeError` where nothing may be written, and what a guard throws. */
  begin(): Transaction {
    const transaction = this.transaction;
    if (transaction === undefined) throw new TypeError("this is a read-only view: write inside mutate()");
    this.#runGuards();
    transaction.begin();
    this.open.startOperation(transaction.serial);
    return transaction;
  }

  #runGuards(): void {
    if (this.parent === undefined) return;
    this.parent.#runGuards();
    this.guard?.(this);
  }

  /** Ends an operation that has changed the register, counter or log here. */
  end(transaction: Transaction): void {
    const map = this.parent?.find() as MapStore | undefined;
    if (map !== undefined) noteChange(transaction, map, this.key);
    this.open.endOperation(transaction.delta, map);
    this.touch(transaction);
  }

  /** Notes the top-level key under which something changed. */
  touch(transaction: Transaction): void {
    if (transaction.touched === undefined || this.parent === undefined) return;
    if (this.parent.parent === undefined) transaction.touched.add(this.key);
    else this.parent.touch(transaction);
  }

  /** Writes where the operation that follows applies: nothing for the root. */
  writePath(delta: Writer): void {
    const parent = this.parent;
    if (parent !== undefined) {
      parent.writeChildPath(delta, parent.find() as MapStore | undefined, this.key, this.kind);
    }
  }

  /** Writes the path of a child; `map` is what stands at this cursor. */
  writeChildPath(delta: Writer, map: MapStore | undefined, key: string, kind: number): void {
    if (this.parent !== undefined) {
      if (this.open.isLastMap(delta, map)) delta.byte(OP_SAME);
      else this.#writeSteps(delta);
    }
    writeStep(delta, kind, key);
  }

  /** Writes the path of a map whose own operation follows. */
  writeMapPath(delta: Writer): void {
    if (this.parent === undefined) return;
    if (this.open.isLastMap(delta, this.find() as MapStore | undefined)) delta.byte(OP_SAME);
    else this.#writeSteps(delta);
  }

  #writeSteps(delta: Writer): void {
    if (this.parent === undefined) return;
    this.parent.#writeSteps(delta);
    writeStep(delta, this.kind, this.key);
  }
}

/** Marks a key that an own operation has changed. A rollback marks it again, because it may have been read in between. */
export function noteChange(transaction: Transaction, map: MapStore, key: string): void {
  markKey(map, key);
  transaction.onRollback(markKey, map, key);
}

function writeStep(delta: Writer, kind: number, key: string): void {
  delta.byte(OP_CHILD + kind);
  writeKey(delta, key);
}

/** Writes a key. Throws `LIMIT_EXCEEDED` for one that is too long and `TypeError` for a lone surrogate. */
export function writeKey(writer: Writer, key: string): void {
  // A UTF-16 unit takes at most three bytes: most keys need no count of their bytes.
  if (key.length * 3 > KEY_BYTES_MAX && utf8Of(key).length > KEY_BYTES_MAX)
    throw new CrdtError(
      "LIMIT_EXCEEDED",
      `a key has more than ${KEY_BYTES_MAX} bytes; in a set's element other than a string, bytes above 127 count twice`,
    );
  writer.string(key);
}
