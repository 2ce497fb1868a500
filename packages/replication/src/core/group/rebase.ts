// Applies a node's own events again on a state that lacks what they followed. See "Rebase" in `docs/internals/client-protocol.md`.
import {
  type Actor,
  type AnyCrdtType,
  type Dot,
  type HybridTime,
  type RebaseContext,
  type Rebaser,
  type TimeShift,
  VersionVector,
  rebaserOf,
} from "@coppice/crdt";
import { GroupTransaction } from "../events/group-transaction.ts";
import { RunBuilder } from "../events/run-builder.ts";
import { RunCollector, type RunEvent, eventsOf } from "../events/run-parts.ts";
import type { Run } from "../events/run.ts";
import { successorActor, successorPrefix } from "./actor-layout.ts";
import { CausalPast } from "./causal-past.ts";
import type { StateTransfer } from "./changes.ts";
import { ZERO_DIGEST } from "./digest.ts";
import { type Rename, Renames } from "./renames.ts";

const RUN_BYTES_MAX = 128 * 1024;

export interface RebaseRequest {
  /** The whole state to build on; undefined for an empty one. */
  readonly base: StateTransfer | undefined;
  /** Own runs in the order in which they were made. Events that the base has are skipped. */
  readonly runs: readonly Run[];
  /** Whether an event must be left out, because the server would refuse it. */
  isExcluded(event: RunEvent): boolean;
  /** Whether the server has refused an event. It is left out, and so are its values in later writes of the same rows. */
  isRefused?(event: Dot): boolean;
  /** Whether it is certain that no member holds an event. */
  isUnsent(event: Dot): boolean;
  /** Whether the node may make further events. */
  readonly mayWrite: boolean;
  readonly shift?: TimeShift | undefined;
  /** Of an earlier rebase that led to the base. */
  readonly renames?: readonly Rename[] | undefined;
  /**
   * For a document at this size limit: the events are replaced by their net effect, without the content that they have added
   * and deleted again.
   */
  readonly condenseTo?: number | undefined;
}

/** What the group adds to a request. */
export interface RebaseSource {
  readonly type: AnyCrdtType;
  readonly state: unknown;
  readonly vector: VersionVector;
  readonly now: HybridTime;
  readonly deltaBytesMax: number;
  newActor(): Actor;
}

/** The constructor computes the result on a copy of the base, and changes nothing. */
export class Rebase {
  /** To be applied on the base, in order. Some are the original events, which keep their ids. */
  readonly runs: readonly Run[];
  readonly renames: Renames;
  /** Whether the result has everything that the former state had. */
  readonly isComplete: boolean;
  /** Whether every event of the former state keeps its id, so that there is nothing to do. */
  readonly isNeedless: boolean;
  /** Whether the result may lack events only because a key of an encrypted group is missing. */
  readonly lacksKey: boolean;
  readonly #source: RebaseSource;
  readonly #request: RebaseRequest;
  readonly #rebaser: Rebaser<unknown> | undefined;
  readonly #state: unknown;
  readonly #past = new CausalPast(ZERO_DIGEST);
  readonly #collector = new RunCollector(RUN_BYTES_MAX);
  readonly #transaction = new GroupTransaction(new RunBuilder());
  /** By original actor. Two tabs may have written concurrently, which one actor could not express. */
  readonly #writers = new Map<Actor | undefined, { readonly actor: Actor; time: HybridTime }>();
  /** For each actor, its first event in the request. */
  readonly #first = new Map<Actor, number>();
  readonly #dropped = new Set<string>();
  readonly #refusedTimes = new Set<HybridTime>();
  /** The event that is being rewritten; its operations may refer to each other. */
  #current: Dot | undefined;
  /** The event that carries all that a document lacked. */
  #difference: Dot | undefined;

  constructor(source: RebaseSource, request: RebaseRequest) {
    const { type, vector } = source;
    const { base, runs } = request;
    this.#source = source;
    this.#request = request;
    this.#rebaser = rebaserOf(type);
    this.renames = new Renames(request.renames);
    this.#state = base === undefined ? type.create() : type.decode(base.body);
    this.#past.load(base?.vector ?? new VersionVector(), base?.frontier ?? []);
    for (const { actor, firstSeq } of runs.toReversed()) this.#first.set(actor, firstSeq);
    const lastEvents = runs.map(({ actor, lastSeq }) => ({ actor, seq: lastSeq }));
    this.lacksKey = this.#rebaser?.lacksKey?.(this.#state, this.#past.vector, source.state, lastEvents) === true;
    const hasExcluded = this.#takeAll(this.#context());
    const lacksEarlier = [...vector].some(([actor, seq]) =>
      this.#isLost({ actor, seq: Math.min(seq, (this.#first.get(actor) ?? Number.POSITIVE_INFINITY) - 1) }),
    );
    const isWhole = this.#dropped.size === 0 && !lacksEarlier;
    this.isComplete = isWhole || (request.mayWrite && !hasExcluded && this.#addDifference());
    this.runs = this.#collector.take();
    this.isNeedless = this.#past.vector.includes(vector);
  }

  get shift(): TimeShift | undefined {
    return this.#request.shift;
  }

  /** How many of the events are not in the result. */
  get dropped(): number {
    return this.#dropped.size;
  }

  /** The event of the result that stands for an original one; `"dropped"`; or undefined if it had nothing left to change. */
  outcomeOf(event: Dot): Dot | "dropped" | undefined {
    if (this.#past.known(event.actor) >= event.seq) return event;
    if (this.#dropped.has(event.actor + event.seq)) return "dropped";
    return this.renames.successorOf(event) ?? this.#difference ?? (this.#isLost(event) ? "dropped" : undefined);
  }

  #isLost(event: Dot): boolean {
    const { actor, seq } = event;
    if (this.#past.known(actor) >= seq || this.renames.successorOf(event) !== undefined) return false;
    return seq < (this.#first.get(actor) ?? Number.POSITIVE_INFINITY) || this.#dropped.has(actor + seq);
  }

  #context(): RebaseContext<unknown> {
    const { shift, base } = this.#request;
    return {
      former: this.#source.state,
      formerVector: this.#source.vector,
      shift,
      refusedTimes: this.#refusedTimes,
      originOf: (event) => (isSame(event, this.#transaction) ? this.#current : this.renames.originOf(event)) ?? event,
      successorOf: (event) => (isSame(event, this.#current) ? this.#transaction : this.renames.successorOf(event)),
      isLost: (event) => this.#isLost(event),
      isRetired: (actor) => this.#request.isUnsent({ actor, seq: (base?.vector.get(actor) ?? 0) + 1 }),
    };
  }

  /** Returns whether an event was excluded. */
  #takeAll(context: RebaseContext<unknown>): boolean {
    let hasExcluded = false;
    for (const run of this.#request.runs) {
      for (const event of eventsOf(run)) {
        if (this.#past.known(event.actor) >= event.seq || this.renames.successorOf(event) !== undefined) continue;
        const isRefused = this.#request.isRefused?.(event) === true;
        const isUnfit = isRefused || this.#request.isExcluded(event);
        // The server may have refused an encrypted write only for the checkpoint that came with it.
        const delta = isUnfit ? this.#rebaser?.lean?.(event.delta, event) : undefined;
        const isExcluded = delta === undefined ? isUnfit : this.#request.isExcluded({ ...event, delta });
        hasExcluded ||= isExcluded;
        const isTaken = !isExcluded && this.#request.condenseTo === undefined;
        if (isTaken && ((!isUnfit && this.#keep(event)) || this.#rewrite(event, context))) continue;
        this.#dropped.add(event.actor + event.seq);
        if (isRefused || this.#refusedTimes.size > 0) this.#refusedTimes.add(this.#timeOf(event));
      }
    }
    return hasExcluded;
  }

  #timeOf(event: RunEvent): HybridTime {
    return this.#rebaser?.timeOf?.(event.delta, event) ?? event.time;
  }

  /** Takes an event as it is, if it can follow. */
  #keep(event: RunEvent): boolean {
    const { actor, seq, time, delta, dependencies } = event;
    if (time >= (this.#request.shift?.from ?? Number.POSITIVE_INFINITY)) return false;
    if (this.#past.known(actor) !== seq - 1 || !this.#past.covers(dependencies)) return false;
    // Only a rewrite needs the state.
    if (this.#rebaser !== undefined) this.#source.type.apply(this.#state, delta, event);
    this.#past.followEvent(actor, seq, dependencies);
    this.#collector.add(event);
    return true;
  }

  #rewrite(event: RunEvent, context: RebaseContext<unknown>): boolean {
    const rebaser = this.#rebaser;
    if (rebaser === undefined || !(this.#request.isUnsent(event) || rebaser.isRepeatable(event.delta, event)))
      return false;
    const { shift } = context;
    this.#current = event;
    const transaction = this.#begin(
      event.actor,
      this.#timeOf(event) - (shift !== undefined && event.time >= shift.from ? shift.by : 0),
    );
    let isRewritten = false;
    try {
      isRewritten = rebaser.rewrite(this.#state, event.delta, event, transaction, context);
    } catch (error) {
      // A counter may have no room left on the new state.
      if (!(error instanceof RangeError)) throw error;
    }
    if (!isRewritten) transaction.rollback();
    else if (!transaction.hasWritten) transaction.commit();
    else this.renames.add(event, this.#end());
    return isRewritten;
  }

  /** A document can bring back all that was lost: its changes apply once, whichever node sends them. */
  #addDifference(): boolean {
    const { type, now, deltaBytesMax } = this.#source;
    const { base, condenseTo } = this.#request;
    if (this.#rebaser?.difference === undefined) return false;
    const state = condenseTo === undefined ? this.#source.state : condensedCopy(type, this.#source.state);
    const delta = this.#rebaser.difference(this.#state, state);
    // The server counts an event with its full size, so the room that it frees has to be freed before it.
    const needsRoom = (base?.body.length ?? 0) + (delta?.length ?? 0) > (condenseTo ?? Number.POSITIVE_INFINITY);
    const deltas = [needsRoom ? this.#rebaser.deletions?.(this.#state, state) : undefined, delta].flatMap((whole) =>
      whole === undefined ? [] : (this.#rebaser?.divide?.(this.#state, whole, deltaBytesMax) ?? [whole]),
    );
    if (deltas.some(({ length }) => length > deltaBytesMax)) return false;
    for (const part of deltas) {
      writePart(type, this.#state, part, this.#begin(undefined, now));
      this.#difference = this.#end();
    }
    this.#dropped.clear();
    return true;
  }

  #begin(origin: Actor | undefined, time: HybridTime): GroupTransaction {
    const writer = this.#writers.get(origin) ?? { actor: this.#newActor(origin), time: 0 };
    this.#writers.set(origin, writer);
    const transaction = this.#transaction;
    transaction.time = writer.time = Math.max(time, writer.time + 1);
    transaction.delta.reset();
    transaction.start(writer.actor, this.#past.known(writer.actor) + 1, undefined);
    return transaction;
  }

  #newActor(origin: Actor | undefined): Actor {
    const fresh = this.#source.newActor();
    return origin === undefined ? fresh : successorActor(fresh, origin);
  }

  #end(): Dot {
    const { actor, seq, time, delta } = this.#transaction;
    this.#transaction.commit();
    this.#collector.add({ actor, seq, time, delta: delta.peek(), dependencies: this.#past.extend(actor, seq) });
    return { actor, seq };
  }
}

/** A live document keeps deleted content for its undo managers. A copy does not. */
export function condensedCopy(type: AnyCrdtType, state: unknown): unknown {
  return type.decode(type.encode(state));
}

/** Writes a result of a rebaser's `difference` or `divide`. */
export function writePart(type: AnyCrdtType, state: unknown, part: Uint8Array, transaction: GroupTransaction): void {
  const rebaser = rebaserOf(type);
  if (rebaser?.emit === undefined) transaction.delta.raw(part);
  else rebaser.emit(state, part, transaction);
}

/** For the entries that long vectors share: the actors that begin with each prefix. */
const successors = new WeakMap<object, Map<string, readonly Actor[]>>();

/**
 * Whether a state holds rebased events of an actor. A store that still has the originals is a copy from before that rebase,
 * such as a restored backup of the device.
 */
export function hasRebased(vector: VersionVector, origin: Actor): boolean {
  const prefix = successorPrefix(origin);
  const long = vector.shared();
  if (long === undefined) return [...vector].some(([actor]) => actor.startsWith(prefix));
  // Each answer of the server is searched while a write is unconfirmed, so the shared entries are searched only once.
  const found = successors.get(long.base) ?? new Map<string, readonly Actor[]>();
  const shared = found.get(prefix) ?? long.base.actors.filter((actor) => actor.startsWith(prefix));
  successors.set(long.base, found.set(prefix, shared));
  const candidates = [...shared, ...long.changes().map(([actor]) => actor)];
  return candidates.some((actor) => actor.startsWith(prefix) && vector.get(actor) > 0);
}

function isSame(one: Dot, other: Dot | undefined): boolean {
  return one.seq === other?.seq && one.actor === other.actor;
}
