// The engine of a group whose own writes are provisional; see `provisional-writes.ts`.
import { type Dot, type HybridTime, type TimeShift, type VersionVector, hybridTime, rebaserOf } from "@coppice/crdt";
import { type GroupSnapshot, formatGroupId } from "@coppice/storage";
import { bytesInRun } from "../../core/events/run-parts.ts";
import type { FreshRun } from "../../core/group/changes.ts";
import { type EngineArguments, type EngineEnvironment, GroupEngine } from "../../core/group/engine.ts";
import { ReplicationError } from "../../error.ts";
import { messageHeadBytes } from "./message-sizes.ts";
import type { RebaseRequest } from "./rebase-request.ts";
import { Rebase } from "./rebase.ts";
import { UnconfirmedRuns, earliest } from "./unconfirmed-runs.ts";
import type { WriteNote } from "./write-note.ts";
import type { WriteSequence } from "./write-sequence.ts";

/** What such an engine is given beside the `EngineEnvironment`. */
export interface ProvisionalEnvironment {
  readonly sequence?: WriteSequence;
  /** The largest message in which an own event can leave this node; infinite in the tab of a member. */
  sentBytesMax(): number;
  /** Adds to the note of an own event. */
  noted(key: string, event: Dot, note: WriteNote): void;
  /** A document has made events of the edits that it held, which include the set-aside events of `held`. */
  resent(key: string, held: VersionVector): void;
}

/** Adds the server's limit on the size of an event, the time of the oldest unconfirmed write, and the held edits of a document. */
export class ProvisionalEngine extends GroupEngine {
  override readonly unacknowledged: UnconfirmedRuns;
  /** Of the rebase that has made this state. */
  shift: TimeShift | undefined;
  /** Of the replacement that has made this state; see `Replacement.keepsEdits`. */
  keepsEdits: boolean | undefined;
  /** In a tab: {@link unconfirmedFrom} of the leader tab, lowered by this tab's later writes. */
  unconfirmedInTab: HybridTime | undefined;
  readonly #provisional: ProvisionalEnvironment;
  readonly #environment: EngineEnvironment;
  /** The events of the former states whose edits the live document has gone on to hold. */
  #held: VersionVector | undefined;
  /** The time of the latest state or recorded run. The clock also advances without an event. */
  #latest: HybridTime = 0;
  /** The place of the direct edits that are in no event yet. Other groups may be written before the tick ends. */
  #editedAt: number | undefined;

  constructor(provisional: ProvisionalEnvironment, ...engine: EngineArguments) {
    super(...engine);
    this.#provisional = provisional;
    [this.#environment] = engine;
    this.unacknowledged = new UnconfirmedRuns(this.#environment.unacknowledgedMax());
  }

  /** See `ProvisionalWrites.isJudged`. */
  get isJudged(): boolean {
    return Number.isFinite(this.#provisional.sentBytesMax());
  }

  /** Whether `ownRuns` has all unconfirmed runs. A tab leaves them to its leader. */
  get keepsOwnRuns(): boolean {
    return this.#environment.unacknowledgedMax() > 1;
  }

  noted(event: Dot, note: WriteNote): void {
    this.#provisional.noted(this.key, event, note);
  }

  /** Computes how own events would apply on another state. */
  rebase(request: RebaseRequest): Rebase {
    const source = {
      type: this.type,
      state: this.state,
      vector: this.vector,
      now: hybridTime(this.#environment.now()),
      deltaBytesMax: this.deltaBytesMax(request.base?.frontier.length),
      newActor: () => this.#environment.actor(true),
    };
    return new Rebase(source, request);
  }

  /** Forgets the recent runs. They could otherwise be sent again, after the note of which user wrote them is gone. */
  protected override passEnd(vector: VersionVector): void {
    if (this.keepsOwnRuns) this.recent.reset(this.vector);
    super.passEnd(vector);
  }

  // The order of writes

  protected override editedDirectly(): void {
    this.#editedAt ??= this.#provisional.sequence?.placeFor(this.key);
  }

  protected override madeEvents(count: number): void {
    const { actor, seq } = this.issued as Dot;
    if (this.isJudged) this.#provisional.sequence?.wrote(this, { actor, seq: seq - count + 1 }, this.#editedAt);
  }

  // The size of an event

  override deltaBytesMax(furtherDependencies: number = 0): number {
    const dependencies = this.past.frontier.length + furtherDependencies;
    return this.#provisional.sentBytesMax() - messageHeadBytes(this) - bytesInRun(0, dependencies);
  }

  /** What the open event would take of a message. */
  get openMessageBytes(): number {
    return messageHeadBytes(this) + bytesInRun(this.openBytes, this.past.frontier.length);
  }

  /** Why the open event could never be sent, together with `otherBytes` of its transaction; undefined if it can. */
  oversize(otherBytes: number = 0): ReplicationError | undefined {
    const bytes = this.openBytes + otherBytes;
    const max = this.deltaBytesMax();
    if (bytes <= max) return undefined;
    const message = `a write of ${bytes} bytes to group ${formatGroupId(this.id)} is over the ${max} that the server accepts at once; divide it, or raise limits.clientMessageBytesMax on the server and the client`;
    return new ReplicationError("LIMIT_EXCEEDED", message);
  }

  /** Throws `LIMIT_EXCEEDED` instead of keeping an oversize event, unless its type divides it into events that fit. */
  override end(keep: boolean): void {
    const oversize = keep ? this.oversize() : undefined;
    const fits = this.endEvent(keep && oversize === undefined);
    if (oversize !== undefined && !(fits && rebaserOf(this.type)?.divide !== undefined)) throw oversize;
  }

  // The time of unconfirmed writes

  override get unconfirmedFrom(): HybridTime | undefined {
    if (!this.isJudged) return undefined;
    const from = this.keepsOwnRuns ? this.unacknowledged.from : this.unconfirmedInTab;
    return from ?? (this.unsealedEvents > 0 ? this.#latest + 1 : undefined);
  }

  protected override observeState(stateTime: HybridTime): void {
    super.observeState(stateTime);
    this.#latest = Math.max(this.#latest, stateTime);
  }

  protected override record(fresh: FreshRun): void {
    if (this.isJudged) {
      const { run, source } = fresh;
      run.follows = this.#latest;
      this.#latest = Math.max(this.#latest, run.timeOf(run.count - 1));
      if (source === undefined) this.unconfirmedInTab = earliest(run, this.unconfirmedInTab);
    }
    super.record(fresh);
  }

  // Held edits. A user loses the right to write while typing: the editor keeps the text, and sends it once the right returns.

  protected override holdEdits(former: GroupEngine): boolean {
    if (!(this.keepsEdits && rebaserOf(this.type)?.hold?.(former.state, this.state))) return false;
    this.#held = (#held in former ? former.#held : undefined) ?? this.vector.clone();
    this.#held.merge(former.vector);
    return true;
  }

  /** Whether a live document shows edits which are in no event. */
  get #isHolding(): boolean {
    return rebaserOf(this.type)?.isHolding?.(this.state) === true;
  }

  override settleType(): boolean {
    const held = this.#held !== undefined && this.#isHolding ? this.#held : undefined;
    const fits = super.settleType();
    this.#editedAt = undefined;
    if (held !== undefined && !this.#isHolding) this.#provisional.resent(this.key, held);
    return fits;
  }

  /** Discards the held edits, by replacing the live document. */
  dropHeldEdits(): void {
    if (!this.#isHolding) return;
    this.settleType();
    const snapshot = this.snapshot() as GroupSnapshot;
    this.state = this.type.decode(snapshot.body);
    this.stateExchanged();
    this.succeed(snapshot);
  }
}

/** Undefined for the engine of a member. */
export function asProvisional(engine: GroupEngine | undefined): ProvisionalEngine | undefined {
  return engine instanceof ProvisionalEngine ? engine : undefined;
}
