// Decides what happens to a client's unconfirmed writes: they are sent, wait, are rebased, or are set aside.
import { type Actor, type Dot, VersionVector } from "@coppice/crdt";
import { formatGroupId } from "@coppice/storage";
import { type Group, refOf } from "../../directory/group.ts";
import type { Run } from "../../events/run.ts";
import { type Rebase, type RebaseRequest, hasRebased } from "../../group/rebase.ts";
import type { GroupTable } from "../../lifecycle/group-table.ts";
import type { CoreEnvironment } from "../../peers/core-environment.ts";
import type { Peer } from "../../peers/peer.ts";
import type { SyncParts } from "../../sync/sync-parts.ts";
import { encodeMessage } from "../../wire/message-codec.ts";
import {
  type GroupRef,
  PROTOCOL_VERSION,
  type PointMessage,
  type Refusal,
  type State,
  type Vector,
} from "../../wire/messages.ts";
import { Authors } from "./authors.ts";
import { confirmedVector, followsMissing, takeBackOwnRuns } from "./confirmed-runs.ts";
import { FullDocuments } from "./full-documents.ts";
import { LostEvents } from "./lost-events.ts";
import type { Outbox } from "./outbox.ts";
import { OwnEpochs } from "./own-epochs.ts";
import type { OwnLevels } from "../own-levels.ts";
import { allows } from "../../permissions/rules.ts";
import { SentEvents } from "./sent-events.ts";
import type { ServerClock } from "../server-clock.ts";
import { Uploads } from "./uploads.ts";

export interface OwnWritesEnvironment extends SyncParts {
  readonly table: GroupTable;
  readonly levels: OwnLevels;
  readonly syncIntervalMs: number;
  unserved(domain: string): void;
  random(): number;
}

/** What the link to the server provides. */
export interface OwnWritesLink {
  readonly outbox: Outbox;
  readonly clock: ServerClock;
  /** The server, once it has accepted the newest credentials and sent the group's level. */
  answering(key: string): Peer | undefined;
}

/** The server's whole state is needed. Nothing of the group is sent meanwhile. */
interface Plan {
  readonly epoch: number;
  /** A `point` question of this number or a higher one follows everything that was sent. */
  readonly question: number;
  /** Its answer. A state that includes this vector shows which events that server has dropped. */
  fence?: { readonly server: Peer; readonly epoch: number; readonly vector: VersionVector };
  /** The latest that the server has sent. */
  refusal?: Refusal;
  /** The reason for each event that can never count, by actor and sequence number. */
  readonly invalid: Map<string, string>;
  /** The server has refused this client's deletion. */
  isEpochRefused?: boolean;
  /** How many states were too old for the rebase. */
  overtaken?: number;
  /** See `RebaseRequest.condenseTo`. */
  condenseTo?: number;
}

/** For so many comparison intervals, five minutes by default, a client waits for its server to get events that it lacks. */
const LACKING_INTERVALS = 60;
/** A lack is reported with this answer: before it, the server may only be behind another member. */
const REPORTED_ANSWERS = 4;
const DOCUMENT_ANSWERS = 2;
const REASONS_MAX = 20;
const OVERTAKEN_STATES_MAX = 20;
const LACKS_KEY = "they must be rebased; open the group with its keys";

/**
 * What is to be done with a group follows from its level, its journal and what the server lacks of it. All three are found
 * again after a restart, so neither a refusal nor a planned rebase needs a record of its own.
 */
export class OwnWrites {
  readonly epochs: OwnEpochs;
  readonly authors: Authors;
  readonly uploads: Uploads;
  readonly #core: CoreEnvironment;
  readonly #environment: OwnWritesEnvironment;
  readonly #link: OwnWritesLink;
  readonly #sent: SentEvents;
  readonly #lost: LostEvents;
  readonly #fullDocuments = new FullDocuments();
  readonly #plans = new Map<string, Plan>();
  /** Groups whose replacement is not stored yet. After a crash their former events would return, to be rebased again. */
  readonly #replacing = new Map<string, unknown>();
  /** Runs of which a notice has said that the server does not accept them yet. */
  readonly #reported = new WeakSet<Run>();

  constructor(core: CoreEnvironment, environment: OwnWritesEnvironment, link: OwnWritesLink) {
    this.#core = core;
    this.#environment = environment;
    this.#link = link;
    this.epochs = new OwnEpochs(core, environment.table);
    this.authors = new Authors(link.outbox);
    this.#sent = new SentEvents(link.outbox);
    this.#lost = new LostEvents(link.outbox);
    this.uploads = new Uploads(core, {
      ...environment,
      sent: this.#sent,
      authors: this.authors,
      clock: link.clock,
      recipient: (group) => {
        const isHeld = this.#planOf(group) !== undefined || this.#replacing.has(group.key) || !this.#mayWrite(group);
        return isHeld ? undefined : link.answering(group.key);
      },
      blocked: (server, group) => this.#plan(server, group),
    });
  }

  /** A plan ends with its epoch: sequence numbers restart in the next one, so its refusals would name other events. */
  #planOf({ key, epoch }: Group): Plan | undefined {
    if (this.#plans.get(key)?.epoch !== epoch) this.#plans.delete(key);
    return this.#plans.get(key);
  }

  #mayWrite({ key }: Group): boolean {
    return allows(this.#environment.levels.get(key) ?? "write", "write");
  }

  /** An own run is complete. `isNew`: it cannot have left this node before. */
  wrote(group: Group, run: Run, isNew: boolean): void {
    if (isNew) this.authors.wrote(run);
    this.uploads.wrote(group, run, isNew);
  }

  /** The server has accepted the newest credentials. Returns whether they are another user's than the last ones. */
  loggedIn(users: readonly string[] | undefined): boolean {
    const { groups } = this.#core;
    const mayOwe = (group: Group): boolean =>
      group.hasJournalTail || group.phase === "active" || this.epochs.owes(group);
    const hasChanged = this.authors.loggedIn(users, () => [...groups.values()].filter(mayOwe));
    for (const group of this.#environment.table.active) this.uploads.resume(group);
    return hasChanged;
  }

  /** Whether the server is not known to have every own write and deletion. */
  owes(group: Group): boolean {
    return this.epochs.owes(group) || (group.engine?.ownRuns().length ?? 0) > 0;
  }

  /** Whether this client holds events that the server lacks and that are not among its unconfirmed writes. */
  isLacking(group: Group): boolean {
    return this.#lost.lackedMs(group) !== undefined;
  }

  /** Whether the server has an event that is here: it has sent it, or confirmed it. */
  isAtServer(group: Group, { actor, seq }: Dot): boolean {
    if (this.isLacking(group) || this.epochs.owes(group)) return false;
    return !group.engine?.ownRuns().some((run) => run.actor === actor && run.firstSeq <= seq);
  }

  /** Whether something is to be done with a group. */
  isUnsettled(group: Group): boolean {
    return this.owes(group) || this.#lost.isOpen(group) || this.#needsState(group);
  }

  /** Whether a vector of the group must stay here: the server would take its epoch for a deletion by the present user. */
  hidesEpoch(group: Group): boolean {
    return this.epochs.owes(group) && (this.#link.answering(group.key) === undefined || this.authors.isForeign(group));
  }

  /** Whether all unconfirmed writes of the group wait for another user's login. */
  waitsForAuthor(group: Group): boolean {
    const runs = group.engine?.ownRuns() ?? [];
    return (
      runs.length > 0 && runs.every(({ actor, firstSeq }) => this.authors.isForeign(group, { actor, seq: firstSeq }))
    );
  }

  /** While a login is under way, the level may be that of a user who is not known yet. */
  #isDecided({ key }: Group): boolean {
    return this.#link.answering(key) !== undefined;
  }

  #isForeignDeletion(group: Group): boolean {
    return this.epochs.owes(group) && this.authors.isForeign(group);
  }

  /** A rebase has to decrypt the writes. Setting all of them aside, as for a reader, needs no key. */
  #waitsForKey(group: Group): boolean {
    return group.engine?.isKeyless === true && !group.isEmpty && this.#mayWrite(group);
  }

  #needsState(group: Group): boolean {
    // Without the code of its type, a state cannot be moved aside: that waits until the group is opened.
    if (group.phase !== "deleted" && group.engine?.hasUnknownType !== false) return false;
    if (this.#isForeignDeletion(group)) return true;
    if (this.waitsForAuthor(group)) return false;
    if (this.#planOf(group) !== undefined) return !this.#waitsForKey(group);
    if (!this.#mayWrite(group)) return this.owes(group);
    return this.#environment.levels.entries.get(group.key)?.isAltered === true && !this.owes(group);
  }

  /** Takes the next step with a group whose level the server has sent on this link. */
  advance(server: Peer, group: Group): void {
    const { key } = group;
    const isReadable = this.#environment.levels.get(key) !== "none";
    const nothing = { group: { ...refOf(group), epoch: 0 }, vector: new VersionVector() };
    const plan = this.#planOf(group);
    // No answer could ever end the lack.
    if (!isReadable && plan === undefined && this.isLacking(group)) return this.#plan(server, group);
    if (!this.#needsState(group)) {
      this.#plans.delete(key);
      this.uploads.retry(group);
      if (this.waitsForAuthor(group))
        this.#reportWaiting(group, "another user wrote them; use a storage for each user");
      if (isReadable) this.#environment.antiEntropy.ask(server, group);
    } else if (!this.#isDecided(group)) return;
    else if (!isReadable) this.#replace(group, nothing.group, undefined, undefined);
    else if (plan !== undefined && plan.fence?.server !== server) {
      askForTime(server);
      const id = this.#environment.catchUp.nextQuestion();
      server.post(encodeMessage({ kind: "point", key, epoch: 0, id, isReply: false, vector: nothing.vector }));
    } else server.post(encodeMessage({ kind: "vector", intent: "ask", ...nothing }));
  }

  #plan(server: Peer, group: Group, refusal?: Refusal, isEpochRefused: boolean = refusal?.seq === 0): void {
    const known = this.#planOf(group);
    const plan: Plan = known ?? {
      epoch: group.epoch,
      question: this.#environment.catchUp.nextQuestion(),
      invalid: new Map(),
    };
    this.#plans.set(group.key, plan);
    if (refusal !== undefined) plan.refusal = refusal;
    if (refusal?.cause === "invalid") plan.invalid.set(refusal.actor + refusal.seq, refusal.reason);
    if (refusal?.bytesMax !== undefined) plan.condenseTo = refusal.bytesMax;
    if (isEpochRefused) plan.isEpochRefused = true;
    const request = (): void => {
      this.#environment.table.findKeys?.(group);
      if (this.#needsState(group)) return this.advance(server, group);
      this.#plans.delete(group.key);
      if (this.#waitsForKey(group)) this.#reportWaiting(group, LACKS_KEY);
    };
    // It may have been unloaded since an earlier refusal.
    if (group.phase === "stored") this.#core.load(group, request);
    else if (known === undefined) request();
  }

  onPoint(server: Peer, group: Group, { id, epoch, vector }: PointMessage): void {
    const plan = this.#planOf(group);
    if (plan === undefined || id < plan.question || plan.fence?.server === server) return;
    plan.fence = { server, epoch, vector };
    this.advance(server, group);
  }

  /** The server has the group as another type. */
  onConflict(server: Peer, group: Group): void {
    this.#plan(server, group);
  }

  /** The server names an event that it has refused. */
  onRefusal(server: Peer, group: Group, refusal: Refusal): void {
    if (refusal.epoch !== group.epoch || !group.vector.covers(refusal.actor, refusal.seq)) return;
    if (refusal.cause !== "unavailable") this.#plan(server, group, refusal);
    else if (this.#fullDocuments.fitsNow(group, refusal.bytesMax)) this.#plan(server, group, refusal);
    else if (this.#reportWaiting(group, refusal.reason)) this.#environment.unserved(group.domain);
  }

  /** The server has refused an event or an epoch. A released server does not say which, nor why. */
  onRefused(server: Peer, group: Group): void {
    if (this.#planOf(group) !== undefined) return;
    const hasRuns = group.engine?.unacknowledged.isEmpty === false;
    if (hasRuns && this.uploads.isAnswered(group)) {
      askForTime(server);
      this.uploads.checkClock(group, true);
      return void this.#reportWaiting(group, "the server has refused them; its log has the reason");
    }
    // With the right to create the group again, the cause is a server that lacks its type, which may pass.
    const mayPass = group.phase !== "deleted" && this.#environment.levels.get(group.key) === "delete";
    if (this.epochs.owes(group) && !hasRuns && !mayPass) return this.#plan(server, group, undefined, true);
    // This node is in a later epoch. The server will catch up, unless that was lost.
    if (group.epoch > 1) this.#compare(server, group, undefined);
  }

  /** Returns false if that was reported already. */
  #reportWaiting(group: Group, reason: string): boolean {
    const oldest = group.engine?.unacknowledged.runs[0];
    if (oldest === undefined || this.#reported.has(oldest)) return false;
    this.#reported.add(oldest);
    const message = `writes to group ${formatGroupId(group.id)} stay on this device for now: ${reason}`;
    this.#core.notice("NOT_REPLICATED", message, { group: group.id });
    return true;
  }

  /** Takes a state, or the end of a response. True when it has replaced the group's state, and needs no other handling. */
  onAnswer(server: Peer, group: Group, answer: State | Vector): boolean {
    const { group: ref, vector } = answer;
    group.engine?.settleType();
    if (isSameGroup(group, ref)) {
      this.#takeBack(group, vector);
      this.#acknowledge(server, group, vector);
    }
    if (this.#needsState(group)) {
      const isWhole = answer.kind === "state" ? answer.whole : vector.size === 0 || ref.epoch % 2 === 0;
      return isWhole && this.#isDecided(group) && this.#settle(server, group, answer);
    }
    if (answer.kind !== "vector" || !isSameGroup(group, ref) || group.hasJournalTail) return false;
    if (rebasedActors(group, vector).size > 0) this.#plan(server, group);
    this.uploads.answered(group, vector, this.#compare(server, group, vector));
    return false;
  }

  /** An answer about a group that is not selected by itself lacks something. The group is selected until that is settled. */
  onLack(server: Peer, group: Group, answer: State | Vector): void {
    if (!isSameGroup(group, answer.group) || group.hasJournalTail) return;
    this.#takeBack(group, answer.vector);
    if (answer.kind === "vector") this.#compare(server, group, answer.vector);
    if (this.isUnsettled(group)) this.#core.selection.add(group.key);
  }

  /** A sum has shown that the server has the same events. */
  onEqual(group: Group): void {
    if (!this.uploads.isAnswered(group) && !this.#lost.isOpen(group) && group.vector.size > 0)
      this.uploads.answered(group, new VersionVector(), true);
  }

  /** Call before a state is joined, which ends the recent runs. */
  #takeBack(group: Group, theirs: VersionVector): void {
    if (group.engine !== undefined && this.#mayWrite(group))
      for (const run of takeBackOwnRuns(group.engine, theirs)) this.#sent.wereHeld(group, run);
  }

  /** An answer stands in for an acknowledgement that was lost, which a reader could not ask for again. */
  #acknowledge(server: Peer, group: Group, vector: VersionVector): void {
    this.#core.selection.heard(server, group, vector);
    this.#environment.acknowledgements.onVector(server, group, vector);
  }

  /** Returns whether the server has everything but the unconfirmed writes. Without `theirs`, it lacks the epoch. */
  #compare(server: Peer, group: Group, theirs: VersionVector | undefined): boolean {
    const ours = group.engine === undefined ? group.vector.clone() : confirmedVector(group.engine);
    const answers = this.#lost.compare(
      server,
      group,
      { ours, theirs },
      this.uploads.isComplete(group),
      this.#core.now(),
    );
    if (!this.isLacking(group)) return true;
    // A deletion must set these events aside, although the server once had them.
    group.isUnseen = true;
    if (answers === REPORTED_ANSWERS) {
      const message = `group ${formatGroupId(group.id)}: the server lacks earlier writes that this client holds; it was restored, or is behind another member`;
      this.#core.notice("NOT_REPLICATED", message, { group: group.id });
    }
    // A document loses nothing by a rebase, so it need not wait for a server that is only behind.
    const isHarmless = answers === DOCUMENT_ANSWERS && theirs !== undefined && group.engine?.isDocument === true;
    if (this.#isOverdue(group) || (isHarmless && this.#mayWrite(group))) this.#plan(server, group);
    return false;
  }

  #isOverdue(group: Group): boolean {
    return (this.#lost.lackedMs(group) ?? 0) >= LACKING_INTERVALS * this.#environment.syncIntervalMs;
  }

  /** Has the server's whole state. It may come long after the request, and from another server, so all is decided again. */
  #settle(server: Peer, group: Group, answer: State | Vector): boolean {
    const { group: ref, vector } = answer;
    const state = answer.kind === "state" ? answer : undefined;
    const plan = this.#planOf(group);
    const isSame = isSameGroup(group, ref);
    const isRefused = (!this.#mayWrite(group) && this.owes(group)) || this.#isForeignDeletion(group);
    let rebase: Rebase | undefined;
    if (!isRefused && plan === undefined) {
      // A reader's altered copy.
      if (!isSame || !vector.includes(group.vector)) return false;
    } else if (!isRefused && plan !== undefined) {
      const { fence } = plan;
      if (fence?.server !== server || (ref.epoch <= fence.epoch && !vector.includes(fence.vector))) return false;
      const isEarlier = !isSame && ref.epoch < group.epoch;
      const isBehind = isEarlier ? plan.isEpochRefused !== true : isSame && !this.#compare(server, group, vector);
      if (isSame) rebase = this.#rebase(server, group, state, plan);
      const lacksKey = rebase?.lacksKey === true;
      if (lacksKey) this.#reportWaiting(group, LACKS_KEY);
      const mustWait = lacksKey || (isBehind && !this.#isOverdue(group) && rebase?.isComplete !== true);
      if (mustWait || rebase?.isNeedless === true) {
        this.#plans.delete(group.key);
        this.uploads.checkClock(group, false);
        return false;
      }
      if (rebase?.isComplete === false && this.#isOvertaken(group, vector, plan)) return false;
    }
    this.#replace(group, ref, state, rebase);
    this.#environment.antiEntropy.ask(server, group);
    return true;
  }

  /**
   * A state may arrive after events that the server has pushed later. A rebase on it would detach own writes from those
   * events, so the plan stays, and the next retry requests another state. The limit is for a client that never stops writing.
   */
  #isOvertaken(group: Group, theirs: VersionVector, plan: Plan): boolean {
    if (group.engine === undefined || this.isLacking(group) || !followsMissing(group.engine, theirs)) return false;
    plan.overtaken = (plan.overtaken ?? 0) + 1;
    return plan.overtaken <= OVERTAKEN_STATES_MAX;
  }

  #rebase(
    server: Peer,
    group: Group,
    base: State | undefined,
    { refusal, invalid, condenseTo }: Plan,
  ): Rebase | undefined {
    const engine = group.engine;
    if (engine === undefined) return undefined;
    const runs = engine.ownRuns();
    const toleranceMs = refusal?.cause === "clock" ? 0 : this.#core.limits.clockSkewMaxMs;
    const rebasedBefore = rebasedActors(group, base?.vector ?? new VersionVector());
    const request: RebaseRequest = {
      base,
      runs,
      mayWrite: this.#mayWrite(group),
      shift: this.#link.clock.shiftFor(runs, toleranceMs, base?.time ?? 0),
      isUnsent: (event) => this.#sent.isUnsent(group, event, server.link),
      isRefused: ({ actor, seq }) => invalid.has(actor + seq),
      isExcluded: (event) =>
        rebasedBefore.has(event.actor) ||
        this.authors.isForeign(group, event) ||
        !engine.fits(event, server.sentBytesMax),
    };
    const condensed = condenseTo === undefined ? undefined : engine.rebase({ ...request, condenseTo });
    return condensed?.isComplete === true ? condensed : engine.rebase(request);
  }

  /** Without a rebase, all unconfirmed writes are set aside. */
  #replace(group: Group, ref: GroupRef, state: State | undefined, rebase: Rebase | undefined): void {
    const { table, levels, acknowledgements } = this.#environment;
    const { key, id } = group;
    const events = rebase?.dropped ?? group.engine?.ownRuns().reduce((sum, { count }) => sum + count, 0) ?? 0;
    const isRefused = rebase === undefined ? this.owes(group) : events > 0;
    const theirs = state?.group.epoch === group.epoch ? state.vector : new VersionVector();
    const hasMore = this.isLacking(group) || (ref.epoch <= group.epoch && !theirs.includes(group.vector));
    const movesAside = rebase === undefined ? events > 0 || hasMore : !rebase.isComplete;
    const plan = this.#planOf(group);
    const reason = plan?.refusal?.reason;
    const level = levels.get(key);
    const isConflict = ref.epoch === group.epoch && ref.type !== group.typeName;
    const obstacle = isConflict ? `the group is of type ${ref.type} there` : `the level is "${level}"`;
    const last = rebase?.runs.at(-1);
    acknowledgements.replace(
      group,
      (event, isPast) => {
        if (rebase !== undefined && !isPast) return rebase.outcomeOf(event);
        if (theirs.covers(event.actor, event.seq)) return event;
        // It is not known which of the earlier writes has made the value that an unchanged write has found.
        return !isPast || movesAside ? "dropped" : last && { actor: last.actor, seq: last.lastSeq };
      },
      rebase && plan?.invalid,
    );
    this.#plans.delete(key);
    this.#lost.forget(group);
    levels.setAltered(key, false);
    const replacement = { state, rebase, movesAside, tellsWatchers: level !== "none" };
    this.#replacing.set(key, replacement);
    table.replace(group, { ...ref, epoch: Math.max(1, ref.epoch) }, replacement, () => {
      if (this.#replacing.get(key) === replacement) this.#replacing.delete(key);
      this.uploads.resume(group);
    });
    // Only now: a tombstone that is unloaded registers as a deletion once more.
    this.epochs.replaced(ref);
    if (movesAside && !isRefused) {
      const lost = `group ${formatGroupId(id)} held writes that the server lacks; that state is in node.superseded()`;
      this.#core.notice("MOVED_ASIDE", lost, { group: id });
    }
    if (!isRefused) return;
    const what =
      events > 0 ? `${events} of this client's writes; the state with them is in node.superseded()` : "its deletion";
    const cause = reason ?? (rebase === undefined ? obstacle : "they cannot be sent or rebased safely");
    const reasons = [...new Set([...(plan?.invalid.values() ?? []), cause])].slice(-REASONS_MAX);
    const message = `group ${formatGroupId(id)}: the server has not accepted ${what} (${reasons.join("; ")})`;
    this.#core.notice("WRITE_REFUSED", message, { group: id, reason: cause, reasons });
  }

  /** The groups with notes in the outbox. */
  noted(): Group[] {
    return Object.keys(this.#link.outbox.record.groups).flatMap((key) => this.#core.groups.get(key) ?? []);
  }

  /** Drops the notes that are no longer needed. Call only while everything is stored. */
  sweep(): void {
    const groupOf = (key: string): Group | undefined => this.#core.groups.get(key);
    for (const group of this.noted()) this.authors.sweep(group, this.epochs.owes(group));
    this.#sent.sweep(groupOf);
    this.#link.outbox.sweep(groupOf);
  }
}

/** Whether the server's group is this one, or it has none and would create this one. */
function isSameGroup(group: Group, { epoch, type }: GroupRef): boolean {
  return epoch === 0 ? group.epoch === 1 : epoch === group.epoch && type === group.typeName;
}

/** The actors of unconfirmed writes that a copy of this store has rebased already. A document's changes apply once anyway. */
function rebasedActors({ engine }: Group, theirs: VersionVector): Set<Actor> {
  if (engine === undefined || engine.isDocument) return new Set();
  const actors = new Set(engine.ownRuns().map(({ actor }) => actor));
  return new Set([...actors].filter((actor) => hasRebased(theirs, actor)));
}

/** Every server answers such a hello with a heartbeat. */
function askForTime(server: Peer): void {
  server.post(encodeMessage({ kind: "hello", protocol: PROTOCOL_VERSION, heard: false, domains: [] }));
}
