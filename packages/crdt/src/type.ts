import type { Actor } from "./actor.ts";
import type { HybridTime } from "./clock.ts";
import type { Writer } from "./codec.ts";
import type { Dot } from "./dotted-version-vector.ts";
import type { VersionVector } from "./vector.ts";

/** The actor, sequence number (from 1) and time of an event. `(actor, seq)` is the event's dot. */
export interface Stamp {
  readonly actor: Actor;
  readonly seq: number;
  readonly time: HybridTime;
}

/**
 * A walk over consecutive events of one actor, the oldest first. After each `next` that returns true, the stamp and the
 * delta are those of the event it has come to.
 */
export interface EventWalk extends Stamp {
  /** Holds the delta, from byte `start` up to `end`. */
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
  /** Moves on to the next event; false after the last. */
  next(): boolean;
}

/**
 * The event that a `mutate` callback is creating. The engine reuses one transaction for several callbacks, so a mutator
 * may keep it, but must read the stamp at each operation.
 *
 * An operation (1) validates its arguments, (2) calls `begin()`, (3) appends to `delta`, (4) changes the state, and (5)
 * registers a rollback.
 */
export interface Transaction extends Stamp {
  /**
   * Receives the operations in order. If nothing is written, there is no event. Only append: the earlier bytes belong
   * to earlier events of this tick.
   */
  readonly delta: Writer;
  /** Increases with every callback, including one that is rolled back and whose `seq` is reused. */
  readonly serial: number;
  /**
   * Storage for a type's mutators during one delta, such as a table of actors with the `serial` it belongs to. It is
   * initially `undefined`, and the engine does not read it.
   */
  scratch: unknown;
  /** Collects the changed top-level keys, if there are subscribers. */
  readonly touched: Set<string> | undefined;
  /** Throws `TypeError` outside the `mutate` callback that this transaction belongs to. */
  begin(): void;
  /**
   * Throws unless the set of writers is closed and known, or no other node may reclaim the rights of the actor `from`. If this method
   * is absent, the caller must ensure that.
   */
  checkMembership?(from?: Actor): void;
  /**
   * Records that this event must not count without an earlier own one, which it undoes if `isUndone` is true.
   *
   * @internal For the other packages of this project.
   */
  needs?(event: Dot, isUndone?: boolean): void;
  /**
   * On a client with unconfirmed writes: the time from which a value may stem from one, and so may still be taken back.
   *
   * @internal For the other packages of this project.
   */
  readonly unconfirmedFrom?: HybridTime | undefined;
  /**
   * Reports that the last `bytes` of `delta` only repeat what an unconfirmed write may have done.
   *
   * @internal For the other packages of this project.
   */
  repeated?(delta: Writer, bytes: number): void;
  /**
   * Reports that the map at a path is meant to have nothing but what it shows after this event.
   *
   * @internal For the other packages of this project.
   */
  replaces?(path: readonly string[]): void;
  /**
   * Registers a function that reverses one change. These functions run in reverse order if the callback throws. Their
   * arguments can be passed separately, so that a frequent operation needs no closure.
   */
  onRollback<A = undefined, B = undefined, C = undefined>(
    undo: (first: A, second: B, third: C) => void,
    first?: A,
    second?: B,
    third?: C,
  ): void;
}

/** What garbage collection could free: tombstones and metadata that no replica needs any more. */
export interface GcInfo {
  readonly collectable: number;
  readonly tombstones: number;
}

/**
 * A CRDT type: pure code without I/O, clock or randomness. The engine delivers each event exactly once and in causal
 * order, and stores each state with its version vector. Equal vectors therefore mean equal states, and a type needs no
 * causal metadata beyond the dots of its live content.
 *
 * Two types with the same `name` share their state and encoding, and may differ only in `mutator`, `view` and `value`.
 *
 * `crdtSuite` from `coppice/testing` tests the laws that a type must obey.
 */
export interface CrdtType<State, Value, Mutator extends View, View = Mutator> {
  /** Part of the wire and disk formats: 1 to 64 characters of `a-z`, `0-9`, `-` and `.`. */
  readonly name: string;

  /** Returns an empty state. */
  create(): State;

  /**
   * The object that users get in `mutate`. It may be kept as long as `state` and `transaction` are, and checks
   * `transaction.begin()` at each write.
   */
  mutator(state: State, transaction: Transaction): Mutator;

  /** The object that users get in `read`: point reads that do not build the value. */
  view(state: State): View;

  /**
   * Applies one remote or replayed event, which arrives once and after its dependencies. It must decode everything
   * before it changes anything, so that `CrdtError` `MALFORMED` leaves the state unchanged.
   *
   * @param touched collects the changed top-level keys, if there are subscribers
   */
  apply(state: State, delta: Uint8Array, at: Stamp, touched?: Set<string>): void;

  /**
   * Applies all events of a walk as `apply` would, without a view and a stamp for each. After `CrdtError` `MALFORMED`,
   * the walk is at the refused event, and the earlier ones are applied.
   */
  applyAll?(state: State, events: EventWalk, touched?: Set<string>): void;

  /**
   * Joins another replica's encoded state. Something that is covered by `theirVector` and absent from `body` was
   * removed there; something covered by `ourVector` and absent here was removed here. All or nothing, as `apply`.
   */
  join(
    state: State,
    body: Uint8Array,
    ourVector: VersionVector,
    theirVector: VersionVector,
    touched?: Set<string>,
  ): void;

  /** Encodes the whole state. */
  encode(state: State): Uint8Array;

  /** Decodes a state. Throws `CrdtError` `MALFORMED`, and allocates at most a small multiple of `body`. */
  decode(body: Uint8Array): State;

  /** A smaller body for a replica that knows `vector`: joining it there equals joining `encode(state)`. */
  encodeSince?(state: State, vector: VersionVector): Uint8Array;

  /**
   * For types whose states do not follow the version vector, such as documents of other libraries: a short description of
   * what a state holds, for `encodeFor` on another replica. A type has both methods or neither.
   */
  summary?(state: State): Uint8Array;

  /**
   * A smaller body for a replica with that `summary`: joining it there equals joining `encode(state)`. `join` must throw
   * `CrdtError` `MALFORMED`, and change nothing, on a replica that lacks something the body leaves out. Throws `MALFORMED`
   * for a summary that cannot be read.
   */
  encodeFor?(state: State, summary: Uint8Array): Uint8Array;

  /** Plain, JSON-friendly, frozen data. */
  value(state: State): Value;

  /**
   * Writes a canonical form of all that a reader could ever see: equal version vectors give equal bytes, whatever the
   * order of delivery. Collectable metadata is left out.
   */
  canonical(state: State, writer: Writer): void;

  /** What `collect` would free, given that every replica knows `stable`. Absent for types without garbage. */
  gcInfo?(state: State, stable: VersionVector): GcInfo;

  /** Frees what no replica needs any more, given that every replica knows `stable`; returns how many items. */
  collect?(state: State, stable: VersionVector): number;

  /**
   * For types whose state also changes without a mutator, such as Yjs: writes those changes into `transaction` as a
   * separate local event, or writes nothing. The engine calls it after each `apply` and `join`, before and after each
   * `mutate` callback, before `encode`, and when `watch` wakes it. It must not throw.
   *
   * @param bytesMax the largest delta that this node can send
   */
  settle?(state: State, transaction: Transaction, bytesMax?: number): void;

  /**
   * Calls `wake` when a change outside `apply`, `join` and `mutate` needs to be settled. A state has at most one
   * watcher. Returns a function that stops watching.
   *
   * @param listenerFailed receives exceptions from the program's listeners while a remote change is applied, which
   *   still takes effect
   */
  watch?(
    state: State,
    wake: () => void,
    listenerFailed?: (error: unknown) => void,
    document?: DocumentWatcher,
  ): () => void;

  /** Returns the error to throw in place of one that a `mutate` callback threw, for libraries whose errors are obscure. */
  explain?(error: unknown): unknown;

  /** Names of the mutator's methods that take and return plain data, for gateways and command lines. */
  readonly operations?: readonly string[];

  /** Returns the type that a handle of one group uses, given the group's encoded id. `open` calls it each time. */
  forGroup?(key: string): CrdtType<State, Value, Mutator, View>;

  /** Encrypts the presence and the broadcasts of a group. */
  readonly messages?: MessageCipher;

  /**
   * @internal For a type whose `apply` has a high fixed cost: these deltas will probably be applied next, in this order. It must
   * not change what the state shows, nor throw, although the iteration may.
   */
  foresee?(state: State, deltas: Iterable<Uint8Array>): void;

  /** @internal For a type whose encoded size says little about it: the memory of a state, also outside the heap. */
  memoryBytes?(state: State): number;

  /** @internal Of the types that `sealed` returns. */
  readonly encryption?: Encryption<State>;

  /** @internal Of `sealedLog`, which cannot read the events that it stores. */
  readonly isKeyless?: boolean;

  /** @internal Whether the state has replaced events that a replica at `vector` lacks. It then gets the state, never those events. */
  hasReplaced?(state: State, vector: VersionVector): boolean;
}

/** See {@link CrdtType.messages}. */
export interface MessageCipher {
  /** Encrypts a message. */
  seal(message: Uint8Array, kind: "presence" | "broadcast"): Uint8Array;
  /** Returns undefined for a message that cannot be decrypted, which is then ignored. */
  open(message: Uint8Array, kind: "presence" | "broadcast"): Uint8Array | undefined;
}

/**
 * What a node needs of an encrypted type.
 *
 * @internal For the other packages of this project.
 */
export interface Encryption<State> {
  /** The type that a node registers: all encrypted types have one name, and the first registered type of a name stays. */
  readonly keyless: AnyCrdtType;
  readonly inner: AnyCrdtType;
  /** Makes a `mutator` of the encrypted type from one of the inner type. */
  through<Inner>(
    mutator: (state: Inner, transaction: Transaction) => unknown,
  ): (state: never, transaction: Transaction) => unknown;
  /**
   * Decrypts a state, and returns the type with which its engine continues. Throws `NO_KEY` if none of the content can be
   * decrypted, unless `allowsLocked`. `isShared`: other handles use the decrypted state, so their keys stay.
   */
  unlock(
    state: State,
    options: { readonly isShared: boolean; readonly allowsLocked: boolean; readonly touched?: Set<string> | undefined },
  ): AnyCrdtType;
  /**
   * Throws `NO_KEY` if the groups, such as those of a table, have content and none of it is decrypted. `leftOut` is the
   * error of a group that could not be opened. A group for which `stateOf` throws, such as a deleted one, does not count.
   */
  checkReadable<Group>(
    subject: string,
    groups: readonly Group[],
    stateOf: (group: Group) => unknown,
    leftOut: Error | undefined,
  ): void;
  /** A node calls this with its driver for each type in its options, and before and after it opens a group. */
  attend?(driver: object, isOpen?: boolean): void;
  /**
   * A node calls this after an attempt to decrypt a group that it opens. If that has left a checkpoint locked, it loads what the
   * device could read before. The node then tries again.
   */
  recall?(driver: object): Promise<void> | undefined;
  /** Its functions are called after any key ring has got keys. */
  keyWatchers?: Set<() => void>;
  /** The most bytes that `settle` will make of the open event. */
  unsettledBytes(state: State): number;
}

/** A type with any parameters, for registries. */
// oxlint-disable-next-line typescript/no-explicit-any -- variance: a registry holds types of every state and mutator.
export type AnyCrdtType = CrdtType<any, any, any, any>;

/** The value of a type. */
export type ValueOf<Type> =
  Type extends CrdtType<infer _State, infer Value, infer _Mutator, infer _View> ? Value : never;

/** The mutator of a type. */
export type MutatorOf<Type> =
  Type extends CrdtType<infer _State, infer _Value, infer Mutator, infer _View> ? Mutator : never;

/** What {@link CrdtType.watch} also reports about a live document. */
export interface DocumentWatcher {
  /** A change that called `wake` is complete, so subscribers may run before it returns. */
  edited(): void;
  /** An import has lost its history. */
  historyDropped(message: string): void;
  /** Raises a notice about the group. */
  notice?(code: string, message: string): void;
  /** Whether the user may not write now. Edits should then make no events. `settle` is called when that changes. */
  isReadOnly?(): boolean;
}
