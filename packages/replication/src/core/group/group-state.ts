// What a loaded group holds, and how it is read and encoded. Only `GroupEngine` changes it.
import type { Actor, AnyCrdtType, HybridTime, Stepwise, VersionVector } from "@coppice/crdt";
import { rebaserOf, stepwise, Writer } from "@coppice/crdt";
import type { Digest, GroupId, GroupMeta, GroupSnapshot } from "@coppice/storage";
import type { Limits } from "../limits.ts";
import { type Steps, lengthOf } from "../steps.ts";
import { CausalPast } from "./causal-past.ts";
import type { StateTransfer } from "./changes.ts";
import { groupSeed } from "./digest.ts";
import { GroupClock } from "./group-clock.ts";
import type { Issued } from "./incarnation.ts";
import { unknownType } from "./unknown-type.ts";

export interface StateEnvironment {
  readonly limits: Limits;
  /** The wall clock, in Unix milliseconds. */
  readonly now: () => number;
}

export class GroupState {
  declare readonly id: GroupId;
  declare readonly key: string;
  declare readonly typeName: string;
  declare readonly epoch: number;
  declare type: AnyCrdtType;
  declare state: unknown;
  /** About how long the encoded state is: what it was last, and the events since. */
  bytes = 0;
  /** Events handed to the journal in this epoch. */
  position = 0;
  declare protected readonly past: CausalPast;
  declare protected readonly clock: GroupClock;
  protected unknownBase: GroupSnapshot | undefined;
  /** The last view that was asked for, and its type. */
  #view: unknown;
  protected viewType: AnyCrdtType | undefined;
  readonly #limits: Limits;

  constructor({ limits, now }: StateEnvironment, key: string, meta: GroupMeta, type: AnyCrdtType = unknownType) {
    this.id = meta.id;
    this.key = key;
    this.typeName = meta.type;
    this.epoch = meta.epoch;
    this.type = type;
    this.state = type.create();
    this.past = new CausalPast(groupSeed(key, meta.type, meta.epoch));
    this.clock = new GroupClock(now, meta.time);
    this.#limits = limits;
  }

  /** Whether this node lacks the code of the group's type. */
  get hasUnknownType(): boolean {
    return this.type === unknownType;
  }

  /** Whether the group is encrypted, and was not opened with a key. */
  get isKeyless(): boolean {
    return this.type.isKeyless === true;
  }

  /** Whether its type is Yjs or Automerge. */
  get isDocument(): boolean {
    return rebaserOf(this.type)?.difference !== undefined;
  }

  /** Not to be changed by callers. */
  get vector(): VersionVector {
    return this.past.vector;
  }

  /** The highest timestamp of any event. */
  get time(): HybridTime {
    return this.clock.lastEvent;
  }

  /** Whether no event is known. */
  get isEmpty(): boolean {
    return this.past.isEmpty;
  }

  /** The actors whose latest event no known event follows. */
  get frontier(): readonly Actor[] {
    return this.past.frontier;
  }

  /** The events that no known event follows. A replica that has these events has every earlier one. */
  get latest(): Issued[] {
    return this.frontier.map((actor) => ({ actor, seq: this.past.known(actor) }));
  }

  /** The group's digest: O(1) for each event since it was last asked for. */
  digest(): Digest {
    return this.past.digest();
  }

  meta(): GroupMeta {
    return {
      id: this.id,
      type: this.typeName,
      epoch: this.epoch,
      vector: this.past.vector.clone(),
      frontier: this.past.frontier,
      time: this.time,
      digest: this.digest(),
    };
  }

  /** The value as `type` shows it. */
  value(type: AnyCrdtType): unknown {
    return type.value(this.state);
  }

  /** Point reads as `type` offers them. */
  view(type: AnyCrdtType): unknown {
    if (this.viewType !== type) {
      this.#view = type.view(this.state);
      this.viewType = type;
    }
    return this.#view;
  }

  /** The canonical bytes of the state; equal on replicas of equal vectors. */
  canonical(): Uint8Array {
    const writer = new Writer();
    this.type.canonical(this.state, writer);
    return writer.take();
  }

  /**
   * The state for a replica at `vector`. Without the type's code: the last state received, which the recent runs
   * follow; undefined when there is none.
   *
   * @param shown returns what to encode in place of the state
   */
  stateFor(vector: VersionVector, shown = (): unknown => this.state): StateTransfer | undefined {
    if (this.hasUnknownType) return this.unknownBase && { ...this.unknownBase, whole: true };
    const state = shown();
    const since = vector.size === 0 ? undefined : this.type.encodeSince?.(state, vector);
    const body = since ?? this.type.encode(state);
    return Object.assign(this.meta(), { whole: since === undefined, body });
  }

  protected get stepwise(): Stepwise | undefined {
    return stepwise(this.type, this.#limits.stepBytesMax);
  }

  /** Whether the state is to be encoded in steps. Up to four of them, the copy that steps need costs more than they spare. */
  get isLarge(): boolean {
    return this.bytes > 4 * (this.stepwise?.smallBytesMax ?? Infinity);
  }

  /** The body of a large state as of now; with `vector`, without the values that a replica there has. */
  encodeInSteps(vector?: VersionVector, state: unknown = this.state): Steps<Uint8Array[]> {
    const encoding = (this.stepwise as Stepwise).encode(state, vector);
    return vector === undefined && state === this.state ? this.#measure(encoding) : encoding;
  }

  *#measure(encoding: Steps<Uint8Array[]>): Steps<Uint8Array[]> {
    const pieces = yield* encoding;
    this.bytes = lengthOf(pieces);
    return pieces;
  }

  /** Decodes a body for this replica; undefined when that is to be done at one go. `isOwn`: it is not to be joined. */
  decodeInSteps(body: Uint8Array, isOwn?: boolean): Steps<unknown> | undefined {
    const steps = this.stepwise;
    if (isOwn === true && steps === undefined && body.length > this.#limits.stepBytesMax) {
      const { load } = this.type.decode as { load?: (body: Uint8Array, stepBytes: number) => Steps<unknown> };
      return load?.(body, this.#limits.stepBytesMax);
    }
    return steps !== undefined && body.length > steps.smallBytesMax ? steps.decode(body, this.past.vector) : undefined;
  }

  /** See `Stepwise.copy`; undefined for a type that has none. */
  copyState(): unknown {
    return this.stepwise?.copy(this.state);
  }

  /** The complete state as of now, to store; undefined when there is none that could be read back. */
  snapshot(): GroupSnapshot | undefined {
    if (this.hasUnknownType) return this.unknownBase;
    const body = this.type.encode(this.state);
    this.bytes = body.length;
    // A spread takes as long as encoding a small state.
    return Object.assign(this.meta(), { journalPosition: this.position, body });
  }
}
