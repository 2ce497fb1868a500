/**
 * A write is provisional while another node may still refuse it: the server of a client, the future server of a guest, or the leader
 * of a tab. This is what those three roles add to the core. It keeps a note of each write, and replaces a state after a refusal.
 */
import type { VersionVector } from "@coppice/crdt";
import type { GroupSnapshot } from "@coppice/storage";
import type { RoleEnvironment } from "../../core/core.ts";
import type { Group } from "../../core/directory/group.ts";
import { eventsOfAll } from "../../core/events/run-parts.ts";
import type { StateTransfer } from "../../core/group/changes.ts";
import type { EngineArguments } from "../../core/group/engine.ts";
import { stateToKeep } from "../../core/group/kept-state.ts";
import type { Provisional } from "../../core/lifecycle/group-table.ts";
import type { GroupRef } from "../../core/wire/messages.ts";
import { HeldWrites } from "../common/write-ids.ts";
import { endParts } from "./deleted-writes.ts";
import { ProvisionalEngine, type ProvisionalEnvironment, asProvisional } from "./provisional-engine.ts";
import type { Rebase } from "./rebase.ts";
import { SetAsideStates } from "./set-aside-states.ts";
import { type StoredWrite, setAsideWrite } from "./set-aside-writes.ts";
import { WriteNotes } from "./write-notes.ts";
import { WriteSequence } from "./write-sequence.ts";
import { GROUP_GONE } from "../common/refusal-reasons.ts";

/** What takes the place of a group's state. */
export interface Replacement {
  /** A whole state; undefined for an empty one. */
  readonly state: StateTransfer | undefined;
  /** Own events to apply on it. */
  readonly rebase?: Rebase | undefined;
  /** Of the former state, if it is kept. Default: the next one. */
  readonly serial?: number | undefined;
  /** Whether the former state is kept, as that of a superseded epoch is. */
  readonly movesAside: boolean;
  /** The writes for which it is kept. */
  readonly writes?: readonly StoredWrite[] | undefined;
  /** Whether an open document stays the same object, and holds what it has beyond the new state. Undefined: only a reader's tab does. */
  readonly keepsEdits?: boolean | undefined;
  readonly tellsWatchers: boolean;
}

export class ProvisionalWrites implements Provisional {
  readonly notes: WriteNotes;
  readonly sequence: WriteSequence = new WriteSequence();
  readonly setAside: SetAsideStates;
  readonly #environment: RoleEnvironment;
  readonly #owesDeletion: (group: Group) => boolean;
  readonly #ofEngines: ProvisionalEnvironment;

  /**
   * @param sentBytesMax see `ProvisionalEnvironment`
   * @param owesDeletion whether a server has yet to confirm a deletion of the group
   */
  constructor(
    environment: RoleEnvironment,
    sentBytesMax: () => number,
    owesDeletion: (group: Group) => boolean = () => false,
  ) {
    const { core, owner, effects } = environment;
    this.#environment = environment;
    this.#owesDeletion = owesDeletion;
    this.notes = new WriteNotes((note) => {
      owner.pipeline.note(note);
      environment.wake();
    }, environment.writeNow);
    this.setAside = new SetAsideStates(owner.pipeline, () => owner.role.unacknowledgedMax === Infinity);
    this.#ofEngines = {
      sequence: this.sequence,
      sentBytesMax,
      noted: (key, event, note) => {
        const group = core.groups.get(key);
        if (this.isJudged && group !== undefined) this.notes.add(group, event, note);
      },
      resent: (key, held) => effects.resent?.(core.groups.get(key) as Group, held),
    };
  }

  /** Whether a server can refuse the writes. False only in the tab of a member. */
  get isJudged(): boolean {
    return Number.isFinite(this.#ofEngines.sentBytesMax());
  }

  createEngine(...engine: EngineArguments): ProvisionalEngine {
    return new ProvisionalEngine(this.#ofEngines, ...engine);
  }

  deleting(group: Group): void {
    this.sequence.entered(group, group.epoch + 1);
    endParts(this.notes, group, this.#owesDeletion(group));
  }

  /** A client may end or lose access before the new content arrives. Its next start would set the same writes aside again. */
  enteredEpoch(group: Group): void {
    const { role, pipeline } = this.#environment.owner;
    // A tab leaves its unconfirmed runs, and their storage, to its leader.
    if (role.unacknowledgedMax === Number.POSITIVE_INFINITY) pipeline.remove(group, () => {});
  }

  released({ engine }: Group): void {
    asProvisional(engine)?.dropHeldEdits();
  }

  setAsideEpoch(engine: ProvisionalEngine, kept: VersionVector | undefined): void {
    const runs = engine.keepsOwnRuns ? engine.ownRuns() : [];
    // A device that was restored has the originals of writes that it has rebased since.
    const held = kept && new HeldWrites(kept);
    const writes = eventsOfAll(runs)
      .filter((event) => !held?.find(event))
      .map((event) => setAsideWrite(engine.type, event, GROUP_GONE));
    this.setAside.keep(stateToKeep(engine), writes);
    // A tab may pass these writes to a later leader, and must not list them again.
    const listed = [...new Map(runs.map(({ actor, lastSeq }) => [actor, lastSeq]))];
    for (const [actor, seq] of listed.slice(-1)) engine.noted({ actor, seq }, { listed });
  }

  /** Gives a group another state, and the rebased own writes, in one commit. Calls back once that is on stable storage. */
  replace(group: Group, ref: GroupRef, replacement: Replacement, then?: () => void): void {
    const { table } = this.#environment;
    const { state, rebase, serial, movesAside, writes = [], keepsEdits, tellsWatchers } = replacement;
    const isSameEpoch = group.engine?.epoch === ref.epoch;
    const keep = (former: GroupSnapshot): void => {
      if (movesAside && group.engine)
        this.setAside.keepRound(group.engine, former, writes, rebase, serial ?? table.nextSerial());
    };
    const fill = (next: ProvisionalEngine, former: GroupSnapshot | undefined): void => {
      if (state !== undefined) next.joinState(state);
      for (const run of rebase?.runs ?? []) next.adopt(run, former?.vector.get(run.actor) === 0);
      next.shift = rebase?.shift;
      next.keepsEdits = keepsEdits && tellsWatchers && isSameEpoch && group.handles > 0;
    };
    table.replace(group, ref, { keep, fill, tellsWatchers }, then);
  }
}
