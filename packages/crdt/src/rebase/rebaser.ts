// What a type provides so that its events can be applied again on another state, under new ids.
import type { Actor } from "../actor.ts";
import type { HybridTime } from "../clock.ts";
import type { Dot } from "../dotted-version-vector.ts";
import type { AnyCrdtType, Stamp, Transaction } from "../type.ts";
import type { VersionVector } from "../vector.ts";

/**
 * A correction of the writer's clock: times from `from` on move back, by `by` at most.
 *
 * @internal For the other packages of this project.
 */
export interface TimeShift {
  readonly from: HybridTime;
  readonly by: number;
  /** Times with their corrections, both ascending; see `retime`. */
  readonly points?: readonly (readonly [HybridTime, HybridTime])[];
}

/**
 * How the new state relates to the one in which the events were written.
 *
 * @internal For the other packages of this project.
 */
export interface RebaseContext<State> {
  /** The writer's latest state, which includes all events that are being rebased. */
  readonly former: State;
  readonly formerVector: VersionVector;
  readonly shift: TimeShift | undefined;
  /** The times of the events that are omitted. */
  readonly refusedTimes: ReadonlySet<HybridTime>;
  /** Set if the new state lacks events from before the rebased ones; `copied` if it has copies of some of them. */
  readonly earlier?: "lost" | "copied" | undefined;
  /** For `Rebaser.removeAgain`: `former` has a removal and its undo, both of which the new state lacks. */
  readonly lacksUndo?: boolean;
  /** For `Rebaser.removeAgain`: spares the keys that `former` has, and the values of other nodes, which a check may protect. */
  readonly onlyOwn?: boolean;
  /** The result of `Rebaser.outdated` for the event at hand. */
  readonly outdated?: ReadonlySet<string> | undefined;
  /** The event that a rebased one replaces; any other event itself. */
  originOf(event: Dot): Dot;
  /** The event that replaces a rebased one. */
  successorOf(event: Dot): Dot | undefined;
  /** Whether an event of the former state is absent from the new one, and will not be rebased. */
  isLost(event: Dot): boolean;
  /** Without these, no rights are taken over from other actors. */
  readonly actors?: ActorFacts;
  /** Whether the write of `event` at `path` was replaced only by events that the one at hand had not seen. */
  isConcurrent?(event: Dot, path: readonly string[]): boolean | undefined;
  /** Asks to add the initial values of a row's omitted insertion to this event. Returns false if there are none to add. */
  carries?(key: string): boolean;
  readonly omissions?: Omissions | undefined;
  readonly intent?: Intent | undefined;
}

/** Tells which of the writer's actors will never be heard of again. */
export interface ActorFacts {
  /** Of the new state. */
  readonly vector: VersionVector;
  /** The former state, with the events that it cannot decrypt. */
  readonly source: { readonly vector: VersionVector };
  readonly request: {
    /** The state on which the rebase began. */
    readonly base: { readonly vector: VersionVector } | undefined;
    /** Whether it is certain that no member holds an event. */
    isUnsent(event: Dot): boolean;
  };
  /** The sequence number that a write has under an actor. It is out of range if the actor is unrelated. */
  readonly seqUnder: (actor: Actor, event: Dot) => number;
}

/** One removal in an event. `Rebaser.targetsOf` has the writes that it names, apart from those to counters. */
export interface Removal {
  /** The keys that lead to what it removes. */
  readonly path: readonly string[];
  /** For each counter below it and each actor, the last increment that it has seen. */
  readonly counted: readonly Dot[];
}

export interface RecoveredEvent<State> extends Stamp {
  /** See `Rebaser.rewrite`. */
  rewrite(state: State, transaction: Transaction, context: RebaseContext<State>): boolean;
}

export interface WrittenEvent extends Stamp {
  readonly delta: Uint8Array;
}

export interface Trace {
  readonly time?: HybridTime;
  write(transaction: Transaction): void;
}

/** The keys that lead to a part of a value, and whether an operation adds to that part instead of replacing it. */
type Place = readonly [path: readonly string[], adds?: boolean];

/** What the writer has noted of an event; see `WriteNote`. */
export interface Intent {
  readonly parts?: unknown;
  readonly undoes?: readonly unknown[];
  readonly omit?: string;
  readonly isNeedless?: boolean;
  readonly removes?: boolean | undefined;
  readonly carries?: true | undefined;
  readonly spares?: true | undefined;
  readonly replaces?: readonly (readonly string[])[];
  readonly isRefused?: boolean;
  readonly isForeign?: boolean | undefined;
  readonly isUnsent?: boolean;
}

export interface OmissionFacts {
  /**
   * Undefined if the new state has all that precedes the rebased events. An event of which it has a copy counts as lost, because
   * that copy may not have replaced all that the original had.
   */
  readonly isLost: ((event: Dot) => boolean) | undefined;
}

/** Follows the events of one rebase in order. */
export interface Omissions {
  /** Whether the event must be set aside. */
  bars(event: WrittenEvent, intent?: Intent): boolean;
  counts(event: WrittenEvent, intent?: Intent): void;
  setAside(event: WrittenEvent, intent: Intent): void;
}

/** The id that a document gives to a value. */
export type ValueId = readonly [writer: number, clock: number];

export interface Restoring {
  readonly parts: readonly Uint8Array[];
  /** Set if the parts delete values that are too large for them: whether an event has added one of those. */
  readonly loses: ((event: WrittenEvent) => boolean) | undefined;
}

/** What a document's rebaser needs of an encrypted group; see `sealed-rebaser.ts` and `Opened`. */
export interface Boxing<Sealed> {
  readonly openedOf: (state: Sealed) => {
    state: unknown;
    readonly type: AnyCrdtType;
    readonly vector: VersionVector;
    readonly writer: {
      isQuiet: boolean;
      readonly overheadBytes: number;
      readonly oversize: Uint8Array | undefined;
      within(outer: Transaction): Transaction;
      emit(outer: Transaction): void;
    };
  };
  open(box: Uint8Array, at: Stamp): { readonly delta: Uint8Array } | undefined;
  /** Of a box that follows no other. */
  readonly overheadBytesMin: number;
}

/** @internal For the other packages of this project. */
export interface Rebaser<State> {
  /** Whether the value is the same if a replica receives both the event and a rebased copy. Not so for an increment. */
  isRepeatable(delta: Uint8Array, at: Stamp): boolean;
  /**
   * Writes the effect of the event `at` to `state` and to the transaction. Returns false if the event depends on something
   * that `state` lacks; the caller then rolls the transaction back.
   */
  rewrite(state: State, delta: Uint8Array, at: Stamp, transaction: Transaction, context: RebaseContext<State>): boolean;
  /** The top-level keys that an event names. */
  keysOf?(delta: Uint8Array, at: Stamp): string[];
  /** The same for an encrypted event, in Base64. These keys must not be stored. */
  keysInBox?(event: Stamp & { readonly delta: string }): string[] | undefined;
  /**
   * An event for a new actor that leaves the value as it is. Unlike that of `writeNoOp`, it may add to the state. It needs its
   * `time`, if it has one.
   */
  traceOf?(state: State): Trace | undefined;
  /** The registers, fields of rows, keys, counters and logs that an event changes. */
  placesOf?(delta: Uint8Array, at: Stamp): Place[];
  /** For each place that an event replaces or removes, and each actor, the last write there that it may have found. */
  targetsOf?(delta: Uint8Array, at: Stamp): [event: Dot, path: readonly string[]][];
  removalsOf?(delta: Uint8Array, at: Stamp): Removal[];
  /** Whether an event removes a key at any depth. */
  removes?(delta: Uint8Array, at: Stamp): boolean;
  /**
   * For each event, the names of its outdated operations, which `rewrite` leaves out; see `outdated.ts`.
   *
   * @param safeFrom the index from which on no removal that `state` lacks can have followed an event
   */
  outdated?(
    state: State,
    events: readonly WrittenEvent[],
    context: RebaseContext<State>,
    safeFrom: number,
  ): Set<string>[] | undefined;
  /** Removes the values under these keys, or else under all, that `former` had removed. It writes nothing if there are none. */
  removeAgain?(
    state: State,
    keys: Set<string> | undefined,
    transaction: Transaction,
    context: RebaseContext<State>,
  ): boolean;
  /** For types with parts. `open` decrypts an event. */
  omissions?(facts: OmissionFacts, open?: (event: WrittenEvent) => WrittenEvent): Omissions | undefined;
  /** What `former` still shows of a node's events, the oldest first; undefined if they cannot be rewritten. */
  remains?(former: State, node: string, now: HybridTime): RecoveredEvent<State>[] | undefined;
  /** Whether an event only adds to counters that any actor can also lower. */
  onlyAdds?(delta: Uint8Array, at: Stamp): boolean;
  /** Of consecutive events of one actor: by sequence number, a no-op for each whose values the next has overwritten. */
  intermediates?(events: readonly WrittenEvent[], isKept: (event: WrittenEvent) => boolean): Map<number, Uint8Array>;
  /** See the function `writeNoOp`. */
  writeNoOp?(state: State, transaction: Transaction): void;
  /** For documents, whose changes have ids of their own: a delta with all that `state` lacks of `former`, if anything. */
  difference?(state: State, former: State): Uint8Array | undefined;
  /**
   * The `difference` in parts of at most `bytesMax`; undefined if it cannot be divided so. With `room`, the bytes that the server
   * still accepts, the parts leave out the content that `former` has deleted. See `registerRebaser`.
   */
  restoring?(type: AnyCrdtType, state: State, former: State, bytesMax: number, room?: number): Restoring | undefined;
  /**
   * For a type that cannot roll a change back: divides its delta into deltas of at most `bytesMax`, to be applied in order.
   * A part that cannot be divided stays larger. With `lost`, its value is deleted instead, and listed unless it was deleted before.
   */
  divide?(state: State, delta: Uint8Array, bytesMax: number, lost?: ValueId[]): Uint8Array[];
  /** For each document, whether a merge would drop what it has written into a part that the other has deleted. `state` is the server's. */
  losers?(state: State, former: State): [boolean, boolean];
  /** False if taking an event, or the body of a state, certainly drops no such content. */
  mayClash?(state: State, incoming: WrittenEvent | { readonly body: Uint8Array }): boolean;
  /** Whether an event adds one of the values. */
  adds?(delta: Uint8Array, at: Stamp, values: readonly ValueId[]): boolean;

  // For documents that editors change directly

  /**
   * Lets `live` stand for `state`, and hold what it has beyond that until the user may write; see `DocumentWatcher.isReadOnly`.
   * Returns false, and changes nothing, if no editor can be bound to it.
   */
  hold?(live: State, state: State): boolean;
  /** Whether a state shows edits that are in no event. Its encoding lacks them. */
  isHolding?(state: State): boolean;
  /** Whether the events of a group have all that an encoded state of the same epoch has. See `registerRebaser`. */
  includes?(
    group: { readonly type: AnyCrdtType; readonly state: State; readonly epoch: number },
    kept: { readonly body: Uint8Array; readonly epoch: number },
  ): boolean;

  // For documents that drop deleted content

  /** A delta that only deletes what `state` has and `former` has deleted, if there is any such content. */
  deletions?(state: State, former: State): Uint8Array | undefined;
  /** The size of a state without its deleted content. */
  condensedBytes?(type: AnyCrdtType, state: State): number;
  readonly items?: Items<State>;
  readonly patcher?: Patcher<State>;
  /** Whether a delta adds no content. Throws `CrdtError` `MALFORMED`. */
  onlyDeletes?(delta: Uint8Array): boolean;
  /** Whether an own delta removes any content. */
  deletes?(delta: Uint8Array): boolean;

  // For encrypted types

  /** Of a document: what the rebaser of its encrypted type has in addition. See `registerRebaser`. */
  sealedMembers?<Sealed>(boxing: Boxing<Sealed>): Partial<Rebaser<Sealed>>;
  /** Writes a result of `difference` or `divide` to the transaction. Without this function, the result is the delta. */
  emit?(state: State, part: Uint8Array, transaction: Transaction): void;
  /** The time that the type has seen when the event was written, if that is not the time of the event. */
  timeOf?(delta: Uint8Array, at: Stamp): HybridTime | undefined;
  /** For an event that `rewrite` makes smaller: a placeholder of the size that its delta will have. */
  lean?(delta: Uint8Array, at: Stamp): Uint8Array | undefined;
  /** Whether a key is missing for one of the events, or for an event in the `vector` of `state` that `former` could show. */
  lacksKey?(state: State, vector: VersionVector, former: State, events: readonly Dot[]): boolean;
  /** Makes `state` continue with the live document of `former`, which has nothing that `state` lacks. */
  keepDocument?(state: State, former: State, touched: Set<string> | undefined): void;
}

/**
 * The numbers that a writer has given to its writes, from `from` to before `to`.
 *
 * @internal For the other packages of this project.
 */
export type IdRange = readonly [writer: string, from: number, to: number];

/**
 * How many numbers of a range belong to the writes in question.
 *
 * @internal For the other packages of this project.
 */
export type Overlap = (...range: IdRange) => number;

/**
 * The parts of a document that has ids of its own.
 *
 * @internal For the other packages of this project.
 */
export interface Items<State> {
  idsIn(update: Uint8Array): IdRange[];
  /** The first number of a writer that the state lacks. */
  next(state: State, writer: string): number;
  /** The encoded size of some of a writer's items. */
  bytesOf(state: State, writer: string, overlap: Overlap): number;
  /** The size of the updates that wait for others. */
  waitingBytes(state: State): number;
}

/**
 * How a server catches a user up without showing removed content. The events are applied to the state, and are all that the user lacks.
 *
 * @internal For the other packages of this project.
 */
export interface Patcher<State> {
  /** Whether the events hold or name something that the state no longer has. */
  showsRemoved(state: State, events: Iterable<WrittenEvent>): boolean;
  /** A body for `join`, with the effect of the events on a replica at `known`. Without this function, the user gets the state. */
  patch?(state: State, events: Iterable<WrittenEvent>, known: VersionVector): Uint8Array;
}

/** By the `apply` function of their type, so that a type which a program has derived and changed has none. */
export const rebasers: WeakMap<object, (type: AnyCrdtType) => Rebaser<never> | undefined> = new WeakMap();

/**
 * Undefined for a custom type.
 *
 * @internal For the other packages of this project.
 */
export function rebaserOf(type: AnyCrdtType): Rebaser<unknown> | undefined {
  return rebasers.get(Reflect.get(type, "apply"))?.(type) as Rebaser<unknown> | undefined;
}

/**
 * Whether the application's own code applies the events of a type.
 *
 * @internal For the other packages of this project.
 */
export function isCustomType(type: AnyCrdtType): boolean {
  return !rebasers.has(Reflect.get(type, "apply")) && type.isKeyless === undefined;
}
