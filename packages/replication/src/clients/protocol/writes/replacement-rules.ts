// Decides what the replacement of a client's state means for its unconfirmed writes. `Replacements` carries that out.
import { type Dot, VersionVector } from "@coppice/crdt";
import type { Group } from "../../../core/directory/group.ts";
import { eventsOfAll } from "../../../core/events/run-parts.ts";
import type { GroupRef, Level, State } from "../../../core/wire/messages.ts";
import { asProvisional } from "../../rebase/provisional-engine.ts";
import type { Omitted, Rebase } from "../../rebase/rebase.ts";
import { HeldWrites } from "../../common/write-ids.ts";
import type { Plan } from "./group-writes.ts";
import { ACCESS_LEVEL, OTHER_TYPE } from "../../common/refusal-reasons.ts";

/** What takes the place of a group's state, and why. */
export interface Replacing {
  readonly ref: GroupRef;
  /** The server's; undefined for an empty one. */
  readonly state: State | undefined;
  /** Without one, all unconfirmed writes are set aside. */
  readonly rebase: Rebase | undefined;
  readonly plan: Plan | undefined;
  /** Whether the group has unconfirmed writes, or an unconfirmed deletion. */
  readonly owes: boolean;
  /** Whether the server lacks events that this client has got from it, or that it has confirmed. */
  readonly isLacking: boolean;
  /** Why a deletion or a write is rolled back, if the server has not refused it. */
  readonly cause: string | undefined;
}

/** What the rules look at: a group before its replacement. */
export interface Situation extends Replacing {
  readonly group: Group;
  readonly level: Level | undefined;
  /** See `OwnLevel.isAltered`. */
  readonly isAltered: boolean;
  /** Whether another user has made an own event. */
  readonly isForeign: (event: Dot) => boolean;
}

/** Each field from `theirs` on is the result of one rule below. */
export interface Ruling {
  /** The writes that the new state lacks. */
  readonly omitted: readonly Omitted[];
  /** Those of them that are set aside. The others are void. */
  readonly dropped: readonly Omitted[];
  readonly theirs: VersionVector;
  readonly isRefused: boolean;
  readonly movesAside: boolean;
  readonly obstacle: string;
  readonly isFinal: boolean;
  readonly keepsEdits: boolean | undefined;
}

export function rule(situation: Situation): Ruling {
  const { group, rebase, plan, isForeign } = situation;
  const theirs = heldByServer(situation);
  const omitted = rebase?.omitted ?? unconfirmed(group, theirs, plan);
  const dropped = omitted.filter(({ note }) => note.omit === "aside");
  const isRefused = isRefusal(situation, dropped);
  const movesAside = losesContent(situation, dropped, theirs);
  const areOwn = !dropped.some(({ event }) => isForeign(event));
  const holds = holdsEdits(situation, areOwn, movesAside);
  return {
    omitted,
    dropped,
    theirs,
    isRefused,
    movesAside,
    obstacle: obstacleOf(situation),
    isFinal: isFinalForTabs(situation, areOwn, holds),
    keepsEdits: holds || (tabsDropEdits(situation, areOwn) ? false : undefined),
  };
}

/**
 * The events that the server is known to hold. Its state tells, also a restored one of a later epoch. At the level `none` it sends no
 * state, so its answer to the plan's question tells.
 *
 * Example: the server takes event 1 of a run of three, and then the user loses all access. Only events 2 and 3 are set aside.
 */
function heldByServer({ group, state, plan, level }: Situation): VersionVector {
  if (state !== undefined) return state.group.epoch >= group.epoch ? state.vector : new VersionVector();
  return level === "none" && plan?.fence?.epoch === group.epoch ? plan.fence.vector.clone() : new VersionVector();
}

/**
 * Whether something that the user did has failed, which raises `WRITE_REFUSED`.
 *
 * Example: a user deletes a group without the right to. No write is dropped, but the deletion that the client owes is.
 */
function isRefusal({ group, rebase, owes }: Situation, dropped: readonly Omitted[]): boolean {
  const hasWrites = rebase !== undefined || (group.engine?.ownRuns().length ?? 0) > 0;
  return hasWrites ? dropped.length > 0 : owes;
}

/**
 * Whether the former state has something that the new one lacks. It is then kept for `node.listSetAside()`.
 *
 * Example: a server returns from an old backup. A reader has no writes to drop, but its copy may be the last one of the newer rows.
 */
function losesContent(
  { group, ref, rebase, isLacking }: Situation,
  dropped: readonly Omitted[],
  theirs: VersionVector,
): boolean {
  if (rebase !== undefined) return !rebase.isComplete;
  return dropped.length > 0 || isLacking || (ref.epoch <= group.epoch && !theirs.includes(group.vector));
}

/**
 * The reason to report where the server has given none.
 *
 * Example: a client creates a counter offline, and the server has a set of that id. The reason names the set, not the access level.
 */
function obstacleOf({ group, ref, cause, level }: Situation): string {
  if (cause !== undefined) return cause;
  const isConflict = ref.epoch === group.epoch && ref.type !== group.typeName;
  return isConflict ? `${OTHER_TYPE} ${ref.type} there` : `${ACCESS_LEVEL} "${level}"`;
}

/**
 * Whether an open document goes on showing the edits that the new state lacks. It sends them once the user may write again.
 *
 * Example: Ann is made a reader while she types, and her editor keeps the sentence. If some dropped edits are Bob's, who has used this
 * device before, none are held: they must not be sent in Ann's name. The editor also keeps the sentence when Ann's access returns, and
 * the state is replaced only because it was altered.
 *
 * @param areOwn whether the present user has made all dropped writes
 */
function holdsEdits({ level, isAltered }: Situation, areOwn: boolean, movesAside: boolean): boolean {
  return level === "read" ? areOwn : isAltered && !movesAside;
}

/**
 * Whether the writes that a tab has made on top of the dropped ones are set aside, too; see `OfSetAsideWrite.isFinal`.
 *
 * Example: the leader gives up its whole copy with a new row, while a tab updates that row. A rebase in the tab could bring it back.
 */
function isFinalForTabs({ group, rebase }: Situation, areOwn: boolean, holds: boolean): boolean {
  if (!group.engine?.isDocument) return rebase === undefined;
  return !areOwn || (rebase === undefined && !holds);
}

/**
 * For a document that holds no edits here: whether those of the tabs must not hold any either. Otherwise each tab decides.
 *
 * Example: a frozen tab hears of a rebase only after its user has become a reader. It then holds what was typed in it.
 */
function tabsDropEdits({ group, rebase }: Situation, areOwn: boolean): boolean {
  const hasDroppedBefore = asProvisional(group.engine)?.keepsEdits === false;
  return rebase === undefined || !areOwn || hasDroppedBefore;
}

/** The unconfirmed writes that the server does not hold. */
export function unconfirmed({ engine }: Group, theirs: VersionVector, plan?: Plan): Omitted[] {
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
