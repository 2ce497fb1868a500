// Replaces a client's state with its server's, and tells everyone who needs to know what became of the unconfirmed writes.
import { type Dot, VersionVector, actorNode, unixMs } from "@coppice/crdt";
import { type GroupId, formatGroupId } from "@coppice/storage";
import type { Group } from "../../../core/directory/group.ts";
import type { Omitted } from "../../rebase/rebase.ts";
import { type StoredWrite, setAsideWrite } from "../../rebase/set-aside-writes.ts";
import { holdsNumber, writeNumber } from "../../common/write-ids.ts";
import type { OwnLevels } from "../../../core/own-levels.ts";
import type { AwaitedWrites } from "./awaited-writes.ts";
import { setAsideDeleted } from "../../rebase/deleted-writes.ts";
import { fitsMessage } from "../../rebase/message-sizes.ts";
import type { ProvisionalWrites } from "../../rebase/provisional-writes.ts";
import { type DeletedState, NO_EVENT, type Part, type WriteNote } from "../../rebase/write-note.ts";
import type { ClientCore } from "../client-core.ts";
import type { OwnEpochs } from "./own-epochs.ts";
import { type Replacing, type Ruling, type Situation, rule, unconfirmed } from "./replacement-rules.ts";
import { DEPENDS, OTHER_USER, OVERSIZED } from "../../common/refusal-reasons.ts";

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

export class Replacements {
  readonly #core: ClientCore;
  readonly #environment: ReplacementsEnvironment;

  constructor(core: ClientCore, environment: ReplacementsEnvironment) {
    this.#core = core;
    this.#environment = environment;
  }

  /** Calls back once the new state is on stable storage. */
  replace(group: Group, replacing: Replacing, then: () => void): void {
    const { provisional, levels, awaited } = this.#environment;
    const { ref, state, rebase } = replacing;
    const situation: Situation = {
      ...replacing,
      group,
      level: levels.get(group.key),
      isAltered: levels.entries.get(group.key)?.isAltered === true,
      isForeign: (event) => this.#environment.isForeign(group, event),
    };
    const ruling = rule(situation);
    const { omitted, dropped, movesAside, keepsEdits } = ruling;

    const writes = this.#list(situation, ruling);
    this.#noteOutcomes(situation, ruling);
    writes.push(...this.#failedWith(group, dropped, omitted));
    this.#rollBackDeletion(situation);
    if (rebase !== undefined) this.#chainDifference(group, rebase.difference);

    const former = { epoch: group.epoch, vector: group.vector, kept: ruling.theirs };
    levels.setAltered(group.key, false);
    const replacement = { state, rebase, movesAside, writes, keepsEdits, tellsWatchers: situation.level !== "none" };
    provisional.replace(group, { ...ref, epoch: Math.max(1, ref.epoch) }, replacement, then);

    awaited.replaced(group, former, movesAside, dropped.find(({ note }) => note.reason)?.note.reason);
    if (ruling.isRefused) this.#reportRefusal(situation, ruling, writes);
    else if (movesAside) this.#reportKept(group.id);
  }

  /** The dropped writes as `node.listSetAside()` lists them, each with the most specific reason that is known. */
  #list({ group, rebase, plan }: Situation, { dropped, obstacle }: Ruling): StoredWrite[] {
    const { engine } = group;
    if (engine === undefined) return [];
    const reasonOf = ({ event, note }: Omitted): string =>
      note.reason ?? (rebase === undefined ? (plan?.refusal?.reason ?? obstacle) : this.#causeOf(group, event));
    return dropped.map((each) => setAsideWrite(engine.type, each.event, reasonOf(each)));
  }

  /** Promises, tabs and later rebases learn from the notes what has become of each write. */
  #noteOutcomes({ group, rebase, level }: Situation, { omitted, isFinal }: Ruling): void {
    // Without a rebase the whole copy is given up, and promises reject with `FORBIDDEN`.
    for (const { event, note } of omitted) this.#note(group, event, note, { isFinal, reason: rebase && note.reason });
    if (level === "none") this.noteConfirmed(group, omitted);
    for (const { event, note } of rebase?.notes ?? []) this.#core.notes.add(group, event, note);
  }

  /**
   * An unconfirmed deletion is given up with the copy. A guest's deletion counts, and only its kept state is dropped.
   *
   * Example: a user writes a row offline, and deletes the group. The server refuses the deletion, so the row is listed as set aside.
   */
  #rollBackDeletion({ group, ref, state, rebase, plan, owes }: Situation): void {
    const isGivenUp = owes && rebase === undefined;
    if (!isGivenUp && !this.#environment.isGuest(group)) return;
    const epoch = ref.epoch || (this.#environment.epochs.tombstones.get(group.key) ?? group.epoch);
    this.rollBack(group, epoch, state?.vector ?? plan?.fence?.vector);
  }

  /**
   * The edits of a document share the outcome of the last part of their difference, so each part needs the one before it.
   *
   * Example: the server refuses the first of two parts. If a further rebase kept the second, all edits would pass for saved.
   */
  #chainDifference(group: Group, parts: readonly Dot[]): void {
    for (const [index, part] of parts.slice(1).entries())
      this.#core.notes.add(group, part, { needs: [parts[index] as Dot] });
  }

  #reportRefusal(
    { group: { id }, plan }: Situation,
    { dropped, obstacle }: Ruling,
    writes: readonly StoredWrite[],
  ): void {
    const what =
      dropped.length > 0 ? `${writes.length} of this client's writes, which node.listSetAside() lists` : "its deletion";
    const reason = plan?.refusal?.reason ?? writes[0]?.reason ?? obstacle;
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
    const message = `group ${formatGroupId(id)} held writes that the server lacks; that state is in node.listSetAside()`;
    this.#core.notice("SET_ASIDE", message, { group: id });
  }

  /** Omits all parts of a write's transaction, if it has one. */
  omitTransaction(group: Group, event: Dot): void {
    if (this.#core.notes.of(group, event)?.parts) this.#note(group, event, { omit: "aside" }, {});
  }

  #causeOf(group: Group, event: Omitted["event"]): string {
    if (this.#environment.isForeign(group, event)) return OTHER_USER;
    const isTooLarge =
      group.engine && !fitsMessage(group.engine, event, this.#core.peers.of(group)[0]?.sentBytesMax ?? Infinity);
    return isTooLarge ? OVERSIZED : `${DEPENDS}, or cannot be rebased safely`;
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
