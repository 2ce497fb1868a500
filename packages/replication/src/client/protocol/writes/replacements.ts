// Replaces a client's state with its server's, and tells everyone who needs to know what became of the unconfirmed writes.
import { type Dot, VersionVector, actorNode, unixMs } from "@coppice/crdt";
import { type GroupId, formatGroupId } from "@coppice/storage";
import type { Group } from "../../../core/directory/group.ts";
import { eventsOfAll } from "../../../core/events/run-parts.ts";
import type { Omitted, Rebase } from "../../rebase/rebase.ts";
import { DEPENDS, type StoredWrite, setAsideWrite } from "../../rebase/set-aside-writes.ts";
import { HeldWrites, holdsNumber, writeNumber } from "../../write-ids.ts";
import type { GroupRef, State } from "../../../core/wire/messages.ts";
import type { OwnLevels } from "../../../core/own-levels.ts";
import type { AwaitedWrites } from "./awaited-writes.ts";
import { setAsideDeleted } from "../../rebase/deleted-writes.ts";
import { fitsMessage } from "../../rebase/message-sizes.ts";
import { asProvisional } from "../../rebase/provisional-engine.ts";
import type { ProvisionalWrites } from "../../rebase/provisional-writes.ts";
import { type DeletedState, NO_EVENT, type Part, type WriteNote } from "../../rebase/write-note.ts";
import type { ClientCore } from "../client-core.ts";
import type { Plan } from "./group-writes.ts";
import type { OwnEpochs } from "./own-epochs.ts";

const REASONS_MAX = 20;

export interface ReplacementsEnvironment {
  readonly provisional: ProvisionalWrites;
  readonly levels: OwnLevels;
  readonly awaited: AwaitedWrites;
  isForeign(group: Group, event: Dot): boolean;
  isGuest(group: Group): boolean;
  readonly epochs: OwnEpochs;
  /** A part of a transaction in this group must be omitted. */
  omits(group: Group): void;
}

export interface Replacing {
  readonly ref: GroupRef;
  readonly state: State | undefined;
  /** Without one, all unconfirmed writes are set aside. */
  readonly rebase: Rebase | undefined;
  readonly plan: Plan | undefined;
  readonly owes: boolean;
  readonly isLacking: boolean;
  /** Why a deletion or a write is rolled back, if the server has not refused it. */
  readonly cause: string | undefined;
}

export class Replacements {
  readonly #core: ClientCore;
  readonly #environment: ReplacementsEnvironment;

  constructor(core: ClientCore, environment: ReplacementsEnvironment) {
    this.#core = core;
    this.#environment = environment;
  }

  /** Calls back once the new state is on stable storage. */
  replace(group: Group, { ref, state, rebase, plan, owes, isLacking, cause }: Replacing, then: () => void): void {
    const { provisional, levels, awaited } = this.#environment;
    const { key, id, engine } = group;
    // A restored state of a later epoch may have unconfirmed writes, too.
    const theirs = state && state.group.epoch >= group.epoch ? state.vector : new VersionVector();
    const level = levels.get(key);
    // The server may have only the first events of a run.
    if (level === "none" && plan?.fence?.epoch === group.epoch && !state) theirs.merge(plan.fence.vector);
    const omitted = rebase?.omitted ?? unconfirmed(group, theirs, plan);
    const dropped = omitted.filter(({ note }) => note.omit === "aside");
    const isRefused = rebase || engine?.ownRuns().length ? dropped.length > 0 : owes;
    const hasMore = isLacking || (ref.epoch <= group.epoch && !theirs.includes(group.vector));
    const movesAside = rebase === undefined ? dropped.length > 0 || hasMore : !rebase.isComplete;
    const isConflict = ref.epoch === group.epoch && ref.type !== group.typeName;
    const obstacle =
      cause ?? (isConflict ? `the group is of type ${ref.type} there` : `the access level is "${level}"`);
    const reasonOf = ({ event, note }: Omitted): string =>
      note.reason ?? (rebase === undefined ? (plan?.refusal?.reason ?? obstacle) : this.#causeOf(group, event));
    const writes = engine && dropped.map((each) => setAsideWrite(engine.type, each.event, reasonOf(each)));
    const isOwn = !dropped.some(({ event }) => this.#environment.isForeign(group, event));
    const holds = level === "read" ? isOwn : !movesAside && levels.entries.get(key)?.isAltered === true;
    // A document that holds its edits sends them once the user may write again.
    const isFinal = engine?.isDocument ? !isOwn || !(rebase || holds) : !rebase;
    // Without a rebase the whole copy is given up, and promises reject with `FORBIDDEN`.
    for (const { event, note } of omitted) this.#note(group, event, note, { isFinal, reason: rebase && note.reason });
    if (level === "none") this.noteConfirmed(group, omitted);
    for (const { event, note } of rebase?.notes ?? []) this.#core.notes.add(group, event, note);
    writes?.push(...this.#failedWith(group, dropped, omitted));
    if ((owes && !rebase) || this.#environment.isGuest(group))
      this.rollBack(
        group,
        ref.epoch || (this.#environment.epochs.tombstones.get(key) ?? group.epoch),
        state?.vector ?? plan?.fence?.vector,
      );
    // Writes share the outcome of the last part, so a further rebase must not keep that without the others.
    const parts = rebase?.difference ?? [];
    for (const [index, part] of parts.slice(1).entries())
      this.#core.notes.add(group, part, { needs: [parts[index] as Dot] });
    const former = { epoch: group.epoch, vector: group.vector, kept: theirs };
    // A tab may hear of a rebase only after the user has lost write access, so it decides by its level then.
    const keepsEdits = holds || (rebase && isOwn && asProvisional(engine)?.keepsEdits !== false ? undefined : false);
    levels.setAltered(key, false);
    const replacement = { state, rebase, movesAside, writes, keepsEdits, tellsWatchers: level !== "none" };
    provisional.replace(group, { ...ref, epoch: Math.max(1, ref.epoch) }, replacement, then);
    awaited.replaced(group, former, movesAside, dropped.find(({ note }) => note.reason)?.note.reason);
    if (movesAside && !isRefused) this.#reportKept(id);
    if (!isRefused) return;
    const what =
      dropped.length > 0 ? `${writes?.length} of this client's writes, which node.superseded() lists` : "its deletion";
    const reason = plan?.refusal?.reason ?? writes?.[0]?.reason ?? obstacle;
    const reasons = [...new Set([...(plan?.invalid.values() ?? []), reason])].slice(-REASONS_MAX);
    const message = `group ${formatGroupId(id)}: the server has not accepted ${what} (${reasons.join("; ")})`;
    this.#core.notice("WRITE_REFUSED", message, { group: id, reason, reasons });
  }

  /** An empty state does not show which writes count, and a tab may still ask this leader or a later one. */
  noteConfirmed(group: Group, omitted: readonly Omitted[] = unconfirmed(group, new VersionVector())): void {
    const own = new VersionVector([...group.vector].filter(([actor]) => group.engine?.incarnation.isOwn(actor)));
    for (const { event } of omitted.toReversed()) own.set(event.actor, event.seq - 1);
    this.#core.notes.confirm(group, own);
  }

  /** The void writes that share the outcome of a dropped one. An earlier rebase may have omitted them, so only their notes are left. */
  #failedWith(group: Group, dropped: readonly Omitted[], omitted: readonly Omitted[]): StoredWrite[] {
    const { notes } = this.#core;
    const events = new Map(omitted.map(({ event }) => [writeNumber(event), event]));
    const failed = new Set(dropped.map(({ event }) => writeNumber(event)));
    const writes: StoredWrite[] = [];
    for (let size = 0; size < failed.size;) {
      size = failed.size;
      for (const [number, { omit, keys, restores = [], shares, time = 0 }] of notes.in(group)) {
        const needed = keys && [...restores, shares].find((each) => each && failed.has(writeNumber(each)));
        if (!needed || omit !== "void") continue;
        notes.add(group, number, { keys: undefined });
        // The trace of an undo has its id.
        if (failed.has(number)) continue;
        failed.add(number);
        // The note of an encrypted write has no keys.
        const event = events.get(number);
        const box = event && group.engine && setAsideWrite(group.engine.type, event, DEPENDS).box;
        writes.push({ id: `${actorNode(needed.actor)}:${number}`, time: unixMs(time), keys, reason: DEPENDS, box });
      }
    }
    return writes;
  }

  /**
   * A deletion does not count, so the other parts of a transaction need the part in this group again.
   *
   * @param epoch the server's; the deletions of earlier epochs count
   * @param theirs what the server is known to hold
   */
  rollBack(group: Group, epoch: number, theirs: VersionVector | undefined): void {
    const { notes } = this.#core;
    // A guest's rows do not return with the account's group, so its deletion and its moves out of them must count.
    const isGuest = this.#environment.isGuest(group);
    // An empty copy is not stored, so after a restart nothing would show that the group is back.
    if (!isGuest) notes.omitRelying(group.key);
    for (const [number, note] of notes.in(group)) {
      if (note.deleted && note.deleted.epoch >= epoch) {
        notes.add(group, number, { deleted: undefined });
        if (!isGuest) this.setAside(note.deleted, theirs);
      }
      if (isGuest || !note.isNeedless || note.omit === "void") continue;
      notes.add(group, number, { isNeedless: false, isTied: false });
      // A transaction may have arrived before the deletion.
      if (note.isTied && !holdsNumber(theirs ?? [], number))
        this.#omitOthers(group, number, notes.partsOf(note), { reason: note.reason });
    }
  }

  setAside(deleted: DeletedState, theirs?: VersionVector): void {
    if (setAsideDeleted(this.#environment.provisional.setAside, deleted, theirs)) this.#reportKept(deleted.id);
  }

  #reportKept(id: GroupId): void {
    const message = `group ${formatGroupId(id)} held writes that the server lacks; that state is in node.superseded()`;
    this.#core.notice("MOVED_ASIDE", message, { group: id });
  }

  /** Omits all parts of a write's transaction, if it has one. */
  omitTransaction(group: Group, event: Dot): void {
    if (this.#core.notes.of(group, event)?.parts) this.#note(group, event, { omit: "aside" }, {});
  }

  #causeOf(group: Group, event: Omitted["event"]): string {
    if (this.#environment.isForeign(group, event)) return "another user has written it";
    const isTooLarge =
      group.engine && !fitsMessage(group.engine, event, this.#core.peers.of(group)[0]?.sentBytesMax ?? Infinity);
    return isTooLarge ? "it is larger than the server accepts" : `${DEPENDS}, or cannot be rebased safely`;
  }

  /** The other parts of the write's transaction are omitted with it. */
  #note(group: Group, event: Dot, note: WriteNote, stored: WriteNote): void {
    const { notes } = this.#core;
    const parts = note.isNeedless ? [] : (notes.of(group, event)?.parts ?? []);
    notes.add(group, event, { ...note, ...stored });
    this.#omitOthers(group, writeNumber(event), parts, note);
  }

  #omitOthers(group: Group, own: number, parts: readonly Part[], note: WriteNote): void {
    const { notes, groups } = this.#core;
    for (const [key, , number] of parts) {
      const other = groups.get(key);
      if (other === undefined || number === NO_EVENT || (other === group && number === own)) continue;
      if (notes.in(other).get(number)?.omit !== undefined) continue;
      notes.add(other, number, { omit: note.omit ?? "aside", reason: note.reason });
      this.#environment.omits(other);
    }
  }
}

/** The unconfirmed writes that the server does not hold. */
function unconfirmed({ engine }: Group, theirs: VersionVector, plan?: Plan): Omitted[] {
  const held = new HeldWrites(theirs);
  return eventsOfAll(engine?.ownRuns() ?? [])
    .filter((event) => held.find(event) === undefined)
    .map((event) => ({
      event,
      note: {
        omit: "aside",
        reason: plan?.invalid.get(event.actor + event.seq),
        time: event.time,
      },
    }));
}
