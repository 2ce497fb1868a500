// Applies a node's own events again on a state that lacks what they followed. See "Rebase" in `docs/reference/client-protocol.md`.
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
  retime,
  writeNoOp,
} from "@coppice/crdt";
import { GroupTransaction } from "../../core/events/group-transaction.ts";
import { RunBuilder } from "../../core/events/run-builder.ts";
import { RunCollector, type RunEvent, eventsOfAll } from "../../core/events/run-parts.ts";
import type { Run } from "../../core/events/run.ts";
import { copyActor, heirActor } from "../../core/group/actor-layout.ts";
import { CausalPast } from "../../core/group/causal-past.ts";
import type { StateTransfer } from "../../core/group/changes.ts";
import { concurrencyOf } from "./concurrent-writes.ts";
import { ZERO_DIGEST } from "../../core/group/digest.ts";
import { writePart } from "../../core/group/own-events.ts";
import { type GapFacts, MAY_REMOVE, UNDONE_REMOVALS, markBefore, markOf, markOfLacking } from "./gaps.ts";
import { replacedBy } from "./restored-writes.ts";
import { affectedBy, undonePairs } from "./undone-pairs.ts";
import { HeldWrites, actorsWith, hasCopies, isSame, seqUnder, writeNumber } from "../write-ids.ts";
import type { Dependencies, WriteNote } from "./write-note.ts";
import type { NotesOfGroup } from "./write-notes.ts";

const RUN_BYTES_MAX = 128 * 1024;

export interface RebaseRequest {
  /** The whole state to build on; undefined for an empty one. */
  readonly base: StateTransfer | undefined;
  /** Own runs in the order in which they were made. Writes that the base holds are skipped. */
  readonly runs: readonly Run[];
  /** Whether an event must be left out, because the server would refuse it. */
  isExcluded(event: RunEvent): boolean;
  /** Why the server has refused an event. It is left out, and so are its values in later writes of the same rows. */
  refusalOf?(event: Dot): string | undefined;
  /** Whether an excluded event is another user's. */
  isForeign?(event: Dot): boolean;
  /** Whether an event is excluded only for its size. A document's difference can then carry all of it but its largest values. */
  isTooLarge?(event: RunEvent): boolean;
  readonly notes?: NotesOfGroup;
  /** For a tab: the unconfirmed events that it shows and that a leader has judged. The notes say which are omitted, and why. */
  readonly seen?: readonly RunEvent[] | undefined;
  /** See `WriteNotes.mirrors`. */
  mirrors?(undo: WriteNote, step: WriteNote): boolean;
  /** Whether it is certain that no member holds an event. */
  isUnsent(event: Dot): boolean;
  /** Whether the node may make further events. */
  readonly mayWrite: boolean;
  /** Whether the base is from a sole server. In a cluster, a client could give one id to different writes at two members. */
  readonly isSole?: boolean;
  /** Whether the base has own events of which the former state has only copies. A removal of those has not covered them. */
  readonly hasOriginals?: boolean | undefined;
  /** The digits of a former id of this node, which never had a link. What remains of its writes is written again. */
  readonly guest?: string | undefined;
  readonly shift?: TimeShift | undefined;
  /** For copies without ids, which a released leader tab has put into the base: the copy of an event, or its original. */
  readonly renamed?: ((event: Dot, isCopy: boolean) => Dot | undefined) | undefined;
  /**
   * For a document at this size limit, or `Infinity` for a long backlog: the events are replaced by their net effect, without the content that they have added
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

/** A write that is not in the result, and what to note of it. */
export interface Omitted {
  readonly event: RunEvent;
  note: WriteNote;
}

/** The constructor computes the result on a copy of the base, and changes nothing. */
export class Rebase {
  /** To be applied on the base, in order. Some are the original events, which keep their ids. */
  declare readonly runs: readonly Run[];
  /** In the order in which they were made. */
  readonly omitted: Omitted[] = [];
  /** What a later rebase must know of the writes that were concurrent before they were copied, and of a repeated removal. */
  readonly notes: { readonly event: Dot; readonly note: WriteNote }[] = [];
  /** The events that bring back what a document had lost. */
  readonly difference: Dot[] = [];
  /** Whether the base lacks events from before the runs. */
  declare readonly lacksEarlier: boolean;
  /** Whether the result has everything that the former state had. */
  declare readonly isComplete: boolean;
  /** Whether every event of the former state keeps its id, so that there is nothing to do. */
  declare readonly isNeedless: boolean;
  /** Whether the result may lack events only because a key of an encrypted group is missing. */
  declare readonly lacksKey: boolean;
  readonly #source: RebaseSource;
  readonly #request: RebaseRequest;
  readonly #rebaser: Rebaser<unknown> | undefined;
  readonly #state: unknown;
  readonly #past = new CausalPast(ZERO_DIGEST);
  readonly #collector = new RunCollector(RUN_BYTES_MAX);
  readonly #transaction = new GroupTransaction(new RunBuilder());
  /** By original actor. Two tabs may have written concurrently, which one actor could not express. */
  readonly #writers = new Map<Actor | undefined, { actor: Actor; time: HybridTime }>();
  readonly #inBase: HeldWrites;
  readonly #inFormer: HeldWrites;
  /** The events that this rebase has made or kept, by the number of their write. */
  readonly #copies = new Map<number, Dot>();
  /** The numbers of the writes that are still to be taken. */
  readonly #open = new Set<number>();
  /** The events that a tab has `seen`, and those of the runs that no earlier rebase has omitted. */
  #events: readonly RunEvent[] = [];
  readonly #places = new Map<RunEvent, ReturnType<NonNullable<Rebaser<unknown>["placesOf"]>>>();
  #concurrency: ReturnType<typeof concurrencyOf> | undefined;
  /** The notes that events need if they are copied. */
  readonly #pasts = new Map<Dot, WriteNote>();
  readonly #refusedTimes = new Set<HybridTime>();
  readonly #facts: GapFacts = {
    find: (event) => this.#find(event),
    noteOf: (event) => this.#noteOf(event),
    removes: (event) => this.#rebaser?.removes?.(event.delta, event) ?? true,
  };
  /** The event that is being rewritten; its operations may refer to each other. */
  #current: Dot | undefined;
  #hasRemovedAgain: boolean | undefined;

  constructor(source: RebaseSource, request: RebaseRequest) {
    const { type, vector } = source;
    const { base, runs } = request;
    const baseVector = base?.vector ?? new VersionVector();
    this.#source = source;
    this.#request = request;
    this.#rebaser = rebaserOf(type);
    this.#inBase = new HeldWrites(baseVector);
    this.#inFormer = new HeldWrites(vector);
    this.#state = base === undefined ? type.create() : type.decode(base.body);
    this.#past.load(baseVector, base?.frontier ?? []);
    const lastEvents = runs.map(({ actor, lastSeq }) => ({ actor, seq: lastSeq }));
    this.lacksKey = this.#rebaser?.lacksKey?.(this.#state, this.#past.vector, source.state, lastEvents) === true;
    const earlier = vector.clone();
    for (const { actor, firstSeq } of runs.toReversed()) earlier.set(actor, firstSeq - 1);
    if (request.guest && this.#inherit(request.guest))
      for (const actor of actorsWith(vector, request.guest)) earlier.set(actor, 0);
    const removers: Dot[] = [];
    const marks = earlier.aheadOf(baseVector).flatMap((actor) => {
      const last = { actor, seq: earlier.get(actor) };
      const mark = markOfLacking(last, baseVector.get(actor), this.#facts);
      if (mark === MAY_REMOVE) removers.push(last);
      return mark ?? [];
    });
    this.lacksEarlier = marks.length > 0;
    const isCopied = hasCopies(baseVector, earlier);
    const hasExcluded = this.#takeAll(
      { ...this.#context(), earlier: isCopied ? "copied" : this.lacksEarlier ? "lost" : undefined },
      removers,
    );
    // A tab, which gives no `mirrors`, does not know whether its leader has omitted a removal.
    if (request.mirrors && request.mayWrite) {
      if (isCopied || request.hasOriginals)
        this.#removeAgain([...marks, ...this.omitted.map((each) => markOf(each, this.#facts))], isCopied);
      this.#leaveTraces();
    }
    this.#settlePairs();
    const isWhole = this.dropped === 0 && !this.lacksEarlier;
    this.isComplete = isWhole || (request.mayWrite && !hasExcluded && this.#addDifference());
    this.runs = this.#collector.take();
    this.isNeedless = !this.#hasRemovedAgain && this.#past.vector.includes(vector);
  }

  get shift(): TimeShift | undefined {
    return this.#request.shift;
  }

  /** The omitted writes that are set aside. */
  get aside(): Omitted[] {
    return this.omitted.filter(({ note }) => note.omit === "aside");
  }

  get dropped(): number {
    return this.aside.length;
  }

  #noteOf(event: Dot): WriteNote | undefined {
    return this.#request.notes?.get(writeNumber(event));
  }

  /** The event of the result that holds a write. */
  #find(event: Dot): Dot | undefined {
    if (this.#past.known(event.actor) >= event.seq) return event;
    return this.#copies.get(writeNumber(event)) ?? this.#inBase.find(event) ?? this.#request.renamed?.(event, false);
  }

  #context(): RebaseContext<unknown> {
    const { shift, renamed } = this.#request;
    return {
      former: this.#source.state,
      formerVector: this.#source.vector,
      shift,
      refusedTimes: this.#refusedTimes,
      originOf: (event) => this.#inFormer.find(event) ?? renamed?.(event, true) ?? event,
      successorOf: (event) => (isSame(event, this.#current) ? this.#transaction : this.#find(event)),
      isLost: (event) => !this.#find(event) && !this.#open.has(writeNumber(event)),
      isConcurrent: (event, path) => this.#current && this.#concurrency?.(this.#current, event, path),
      actors: { vector: this.#past.vector, source: this.#source, request: this.#request, seqUnder },
    };
  }

  /** Returns whether all that the guest has left is written. */
  #inherit(guest: string): boolean {
    const { state, vector, now } = this.#source;
    const actor = heirActor(this.#source.newActor(), guest);
    // A sum cannot be divided into the part that the server has, from an import or a copy of this storage, and the rest.
    if (actorsWith(this.#past.vector, guest).length > 0 || this.#inBase.findLater(actor, 1, vector)) return false;
    const context = { ...this.#context(), shift: undefined, isLost: () => false };
    return (
      this.#rebaser
        ?.remains?.(state, guest, now)
        ?.every((at, index) =>
          this.#write(at, this.#begin({ actor, seq: index + 1 }, at.time), (transaction) =>
            at.rewrite(this.#state, transaction, context),
          ),
        ) === true
    );
  }

  /** Returns the events of the runs that no earlier rebase has omitted. */
  #readEvents(seen: readonly RunEvent[]): RunEvent[] {
    const request = this.#request;
    for (const { time } of request.notes?.values() ?? []) if (time !== undefined) this.#refusedTimes.add(time);
    // A tab still has the writes that its leader has omitted.
    const all = eventsOfAll(request.runs).filter((event) => this.#noteOf(event)?.time === undefined);
    const numbers = new Set(seen.map(writeNumber));
    this.#events = [...seen, ...all.filter((event) => !numbers.has(writeNumber(event)))];
    this.#concurrency = concurrencyOf(
      this.#events,
      this.#rebaser,
      request.base?.vector,
      (each) => this.#noteOf(each),
      this.#pasts,
    );
    return all;
  }

  /**
   * Returns whether an event was excluded for its content or its author.
   *
   * @param removers the last event of each actor of which the base may lack a removal
   */
  #takeAll(context: RebaseContext<unknown>, removers: readonly Dot[]): boolean {
    const request = this.#request;
    const { seen = [] } = request;
    const all = this.#readEvents(seen);
    const events = all.filter((event) => !this.#find(event));
    for (const event of events) this.#open.add(writeNumber(event));
    const everywhere = new Set<number>();
    const voided = this.#pairs(all, everywhere);
    for (const undo of all) this.#followTrace(undo, events, voided, everywhere);
    const isLost = this.lacksEarlier ? ({ actor, seq }: Dot) => this.#past.known(actor) < seq : undefined;
    const omissions = this.#rebaser?.omissions?.({ isLost });
    if (omissions) this.#recall(seen, omissions);
    let hasExcluded = false;
    this.#source.type.foresee?.(
      this.#state,
      events.map(({ delta }) => delta),
    );
    const outdatedOf =
      request.isSole && context.earlier === "copied"
        ? this.#rebaser?.outdated?.(this.#state, events, context, firstAfter(removers, events))
        : [];
    for (const [index, event] of events.entries()) {
      const [note, outdated] = [this.#noteOf(event), outdatedOf?.[index]];
      const [reason, shares] = [request.refusalOf?.(event), voided.get(event)];
      const isUnfit = reason !== undefined || request.isExcluded(event);
      // The server may have refused an encrypted write only for the checkpoint that came with it.
      const delta = isUnfit ? this.#rebaser?.lean?.(event.delta, event) : undefined;
      const isExcluded = delta === undefined ? isUnfit : request.isExcluded({ ...event, delta });
      const isBarred = omissions?.bars(event, note) || isExcluded;
      const wasOmitted = this.#wasOmitted(event);
      const rewrite = (refunded: readonly Omitted[]): boolean =>
        this.#rewrite(event, { ...context, omissions, outdated }, refunded);
      const refunded =
        isBarred || wasOmitted || request.condenseTo !== undefined ? undefined : this.#refunded(event, note);
      hasExcluded ||= isExcluded && request.isTooLarge?.(event) !== true;
      if (note?.omit !== undefined) this.#omit(event, { omit: note.omit, reason: reason ?? note.reason });
      // A leader lists the void writes that fail with another one, but not those that a tab still holds.
      else if (voided.has(event) && !(request.seen && shares && this.#isAside(shares)))
        this.#omit(event, { omit: "void", shares, isNeedless: !everywhere.has(writeNumber(event)) });
      else if (
        !refunded ||
        (this.omitted.length + seen.length > 0 && this.#restoredBy(event).some((each) => this.#isAside(each))) ||
        !((!isUnfit && !outdated?.size && this.#keep(event)) || rewrite(refunded))
      )
        this.#omit(event, { omit: "aside", reason });
      else if (!this.#find(event)) this.#omit(event, { omit: "void", isNeedless: true });
      else for (const each of refunded) each.note = { ...each.note, isRefunded: true };
      const last = this.omitted.at(-1);
      if (last?.event !== event) omissions?.counts(event, note);
      else if (omissions && last.note.omit === "aside") {
        // If an earlier rebase could have copied the write, the server has refused it, or else another part of its transaction.
        const isRefused = reason !== undefined || (wasOmitted && !isBarred && !note?.parts && rewrite([]));
        last.note = {
          ...last.note,
          isRefused,
          isForeign: request.isForeign?.(event),
          isUnsent: request.isUnsent(event),
        };
        omissions.setAside(event, { ...note, ...last.note });
      }
      this.#open.delete(writeNumber(event));
    }
    return hasExcluded;
  }

  /** Repeats what a leader has learned from the events that it has judged. */
  #recall(seen: readonly RunEvent[], omissions: NonNullable<RebaseContext<unknown>["omissions"]>): void {
    for (const event of seen) {
      const note = this.#noteOf(event);
      // This finds the rows in which it follows a lost write.
      omissions.bars(event, note);
      if (note?.omit === "aside") omissions.setAside(event, note);
      else if (!note?.omit) omissions.counts(event, note);
    }
  }

  #omissionOf(event: Dot): Omitted | undefined {
    return this.omitted.find((each) => isSame(event, each.event));
  }

  #isAside(event: Dot): boolean {
    return !this.#isCopied(event) && (this.#omissionOf(event)?.note ?? this.#noteOf(event))?.omit === "aside";
  }

  /** Whether the result has a write, and not only its trace. */
  #isCopied(event: Dot): boolean {
    const note = this.#noteOf(event);
    return this.#find(event) !== undefined && (note?.undoes?.some((step) => this.#find(step)) ?? true);
  }

  #stepOf(undo: Dot): RunEvent[] {
    const numbers = new Set(this.#noteOf(undo)?.undoes?.map(writeNumber));
    return numbers.size === 0 ? [] : this.#events.filter((event) => numbers.has(writeNumber(event)));
  }

  /** The writes that an undo needs beside its step: it puts their values back, and the server lacks them. */
  #restoredBy(undo: Dot): RunEvent[] {
    const step = this.#stepOf(undo);
    if (step[0] === undefined) return [];
    return replacedBy(step, this.#events.slice(0, this.#events.indexOf(step[0])), {
      placesOf: (event) => {
        const places = this.#places.get(event) ?? this.#rebaser?.placesOf?.(event.delta, event) ?? [];
        this.#places.set(event, places);
        return places;
      },
      cancels: (event) => {
        const undoes = this.#noteOf(event)?.undoes;
        return undoes?.some((each) => this.#find(each)) === false ? undoes : undefined;
      },
      // The base of a tab has unconfirmed writes, too.
    }).filter((event) => this.#request.seen || !this.#inBase.find(event));
  }

  /** A void undo has its effect only if the values that it puts back count. So it and its step share the outcome of their writes. */
  #settlePairs(): void {
    const isVoid = (event: Dot): boolean => this.#omissionOf(event)?.note.omit === "void";
    for (const undo of this.omitted.length > 0 ? this.#events : []) {
      const step = this.#stepOf(undo);
      if (step.length === 0 || !step.every(isVoid) || this.#isCopied(undo)) continue;
      if (!isVoid(undo) && !this.#find(undo)) continue;
      const shared = this.#omissionOf(step[0] as RunEvent)?.note.shares;
      // A redo fails with the write that it repeats, and for the same reason.
      if (shared && this.#isAside(shared)) continue;
      const restored = this.#restoredBy(undo);
      const isAside = restored.some((event) => this.#isAside(event));
      // A restored device has found the trace of the undo.
      if (isAside && !isVoid(undo)) this.#omit(undo, {});
      const restores = restored.map(({ actor, seq }) => ({ actor, seq }));
      const change: WriteNote = isAside ? { omit: "aside", shares: undefined, isNeedless: false } : { restores };
      for (const event of isAside || restores.length > 0 ? [...step, undo] : []) {
        const omitted = this.#omissionOf(event);
        if (omitted) omitted.note = { ...omitted.note, ...change };
      }
    }
  }

  /** A device that was restored finds copies of later writes. The rebase that made them has omitted this one. */
  #wasOmitted({ actor, seq }: Dot): boolean {
    return this.#inBase.findLater(actor, seq + 1, this.#source.vector) !== undefined;
  }

  /**
   * A backup of the device may have a step without its void undo. Unless a later write was copied, an event that changes nothing
   * takes the id of the undo, so that `#wasOmitted` finds it.
   */
  #leaveTraces(): void {
    const { now, vector } = this.#source;
    const request = this.#request;
    for (const event of eventsOfAll(request.runs).toReversed()) {
      const note = this.#noteOf(event);
      if (!note?.undoes || this.#find(event) || request.refusalOf?.(event) || request.isExcluded(event)) continue;
      const known = this.#omissionOf(event);
      // A pair that is set aside was reported already.
      const omitted = known ?? { event, note: note.omit === "void" ? note : {} };
      const isLeftOut = omitted.note.omit === "void" || note.trace;
      if (!isLeftOut || new HeldWrites(this.#past.vector).findLater(event.actor, event.seq, vector)) continue;
      const time = this.#rebaser?.traceOf?.(this.#state)?.time ?? now;
      this.#write(event, this.#begin(event, time), () => this.#writeTrace());
      omitted.note = { ...omitted.note, trace: this.#find(event)?.actor };
      if (!known) this.omitted.push(omitted);
    }
  }

  #writeTrace(): true {
    const { type } = this.#source;
    const trace = this.#rebaser?.traceOf?.(this.#state);
    if (trace) trace.write(this.#transaction);
    // For a map with keys, the event would name a child that a server's checks do not accept.
    else writeNoOp(type, type.create(), this.#transaction);
    return true;
  }

  /** A device that was restored may find an undo without its step. That is a trace, which their other groups may lack. */
  #followTrace(
    undo: RunEvent,
    events: RunEvent[],
    voided: Map<RunEvent, Dot | undefined>,
    everywhere: Set<number>,
  ): void {
    const note = this.#noteOf(undo);
    if (!note?.undoes || !this.#find(undo) || note.undoes.some((step) => this.#find(step))) return;
    const numbers = note.undoes.map(writeNumber);
    for (const event of events.filter((each) => numbers.includes(writeNumber(each)))) {
      const step = this.#noteOf(event);
      voided.set(event, step?.undoes?.at(-1));
      if (!step?.parts || this.#request.mirrors?.(note, step) !== true) continue;
      everywhere.add(writeNumber(event));
      this.#omit(undo, { omit: "void" });
    }
  }

  /** An undo and its step are void in all their groups, which adds them to `everywhere`, or only here if one has no other group. */
  #pairs(all: readonly RunEvent[], everywhere: Set<number>): Map<RunEvent, Dot | undefined> {
    const [request, rebaser] = [this.#request, this.#rebaser];
    const keysOf = (event: RunEvent): string[] => rebaser?.keysOf?.(event.delta, event) ?? [];
    const isOmitted = (event: Dot): boolean =>
      request.refusalOf?.(event) !== undefined || this.#noteOf(event)?.omit !== undefined;
    const mayOmit = (event: RunEvent): boolean =>
      !this.#find(event) && request.isUnsent(event) && !request.isExcluded(event);
    const isDoubtful = (event: RunEvent): boolean =>
      // A tab, which gives no `mirrors`, lacks the events that its leader has omitted.
      !request.mirrors ||
      this.lacksEarlier ||
      isOmitted(event) ||
      (!this.#find(event) && (!mayOmit(event) || this.#wasOmitted(event)));
    let affected: Set<RunEvent> | undefined;
    return undonePairs<RunEvent>(all, {
      keysOf,
      mayPair: (event) => {
        const note = this.#noteOf(event) as WriteNote;
        const { undoes = [] } = note;
        // These undos are exact anyway.
        const isRedo = undoes.some((undone) => this.#noteOf(undone)?.undoes);
        if (!isRedo && undoes.length === 1 && rebaser?.onlyAdds?.(event.delta, event)) return false;
        // A refusal between the two would give the undo another actor, which cannot hide an entry of a log.
        const isSafe =
          undoes.every((undone) => writeNumber(undone) + 1 === writeNumber(event)) ||
          rebaser?.isRepeatable(event.delta, event);
        if (isSafe && !(affected ??= affectedBy(all, isDoubtful, keysOf)).has(event)) return false;
        const step = note.parts && undoes.find((undone) => this.#noteOf(undone)?.parts);
        if (step === undefined) return true;
        if (request.mirrors?.(note, this.#noteOf(step) as WriteNote) !== true) return false;
        everywhere.add(writeNumber(event)).add(writeNumber(step));
        return true;
      },
      undoes: (event) => this.#noteOf(event)?.undoes,
      isOmitted,
      mayOmit,
    });
  }

  /**
   * Undefined if an event lacks a write that it needs. An undo of several increments may lack some: its copy adds those first, so
   * that it takes back only the others. Returns them.
   */
  #refunded(event: RunEvent, { needs = [], undoes = [] }: Dependencies = {}): Omitted[] | undefined {
    const missing = [...needs, ...undoes].filter((needed) => !this.#find(needed) || this.#noteOf(needed)?.trace);
    if (missing.length === 0) return [];
    const onlyAdds = (each: RunEvent): unknown => this.#rebaser?.onlyAdds?.(each.delta, each);
    const open = missing.filter((needed) => !this.#noteOf(needed)?.isRefunded).map(writeNumber);
    if (missing.length >= undoes.length || !onlyAdds(event)) return undefined;
    const found = this.omitted.filter((each) => open.includes(writeNumber(each.event)) && onlyAdds(each.event));
    return found.length === open.length ? found : undefined;
  }

  #omit(event: RunEvent, note: WriteNote): void {
    const time = this.#timeOf(event);
    this.#refusedTimes.add(time);
    const keys = note.omit === "void" ? (this.#rebaser?.keysOf?.(event.delta, event) ?? []) : undefined;
    this.omitted.push({ event, note: { ...note, time, keys } });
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
    // It may be a copy, and notes name the original.
    this.#copies.set(writeNumber(event), { actor, seq });
    return true;
  }

  #rewrite(event: RunEvent, context: RebaseContext<unknown>, refunded: readonly Omitted[]): boolean {
    const rebaser = this.#rebaser;
    if (rebaser === undefined || !(this.#request.isUnsent(event) || rebaser.isRepeatable(event.delta, event)))
      return false;
    const note = this.#pasts.get(event);
    if (note) this.notes.push({ event, note });
    const transaction = this.#begin(event, retime(this.#timeOf(event), context.shift));
    return this.#write(event, transaction, () => {
      if (this.#noteOf(event)?.isOutdated) return this.#writeTrace();
      const isRewritten = [...refunded.map((each) => each.event), event].every((each) =>
        rebaser.rewrite(this.#state, each.delta, each, transaction, { ...context, intent: this.#noteOf(each) }),
      );
      if (!isRewritten || transaction.hasWritten || !context.outdated?.size) return isRewritten;
      // Without a trace, others would take the write for lost, and so would the writes that need it.
      this.notes.push({ event, note: { isOutdated: true } });
      return this.#writeTrace();
    });
  }

  /** Ends the copy of an event, which is kept if `write` returns true and no earlier rebase has omitted the event. */
  #write(event: Dot, transaction: GroupTransaction, write: (transaction: GroupTransaction) => boolean): boolean {
    this.#current = event;
    let isRewritten = false;
    try {
      isRewritten = write(transaction);
    } catch (error) {
      // A counter may have no room left on the new state.
      if (!(error instanceof RangeError)) throw error;
    }
    if (!isRewritten || this.#wasOmitted(event)) transaction.rollback();
    else if (!transaction.hasWritten) transaction.commit();
    else this.#copies.set(writeNumber(event), this.#end());
    return isRewritten;
  }

  /**
   * What the former state had removed must not return with our writes, unless that removal may not count.
   *
   * @param marks of all writes that the result lacks
   * @param isCopied whether another client has rebased a removal while the server lacked our writes. Otherwise their originals have
   *   returned, under keys that are not known here.
   */
  #removeAgain(marks: readonly number[], isCopied: boolean): void {
    if (marks.includes(MAY_REMOVE)) return;
    const rebaser = this.#rebaser;
    const events = eventsOfAll(this.#request.runs);
    const keysOf = (event: RunEvent): string[] =>
      this.#inBase.find(event) ? [] : (rebaser?.keysOf?.(event.delta, event) ?? []);
    const keys = isCopied && !this.#request.isSole ? new Set(events.flatMap(keysOf)) : undefined;
    const transaction = this.#begin(undefined, this.#source.now);
    this.#current = undefined;
    const context = { ...this.#context(), onlyOwn: !isCopied, lacksUndo: marks.includes(UNDONE_REMOVALS) };
    // The former state may lack a key because of an unconfirmed removal, which can still be refused.
    const needs = isCopied ? [] : [...this.#copies.values()];
    this.#hasRemovedAgain = rebaser?.removeAgain?.(this.#state, keys, transaction, context) && transaction.hasWritten;
    if (this.#hasRemovedAgain) this.notes.push({ event: this.#end(), note: { needs } });
    else transaction.rollback();
  }

  /** A document can bring back all that was lost: its changes apply once, whichever node sends them. Returns whether it has. */
  #addDifference(): boolean {
    const { type, now, deltaBytesMax } = this.#source;
    const { base, condenseTo } = this.#request;
    const room = condenseTo === undefined ? undefined : condenseTo - (base?.body.length ?? 0);
    const restoring = this.#rebaser?.restoring?.(type, this.#state, this.#source.state, deltaBytesMax, room);
    if (restoring === undefined) return false;
    for (const part of restoring.parts) {
      writePart(type, this.#state, part, this.#begin(undefined, now));
      this.difference.push(this.#end());
    }
    const shares = this.difference.at(-1);
    for (const { event, note } of this.omitted.splice(0)) {
      const last = this.omitted.at(-1);
      // One note stands for consecutive writes, because there may be one for each keystroke of a day.
      const continues = last?.note.omit === "void" && isSame(event, { ...last.event, seq: last.event.seq + 1 });
      if (restoring.loses?.(event) === true) this.omitted.push({ event, note });
      else {
        const spans = continues && condenseTo !== undefined ? (this.omitted.pop()?.note.spans ?? 0) + 1 : 0;
        this.omitted.push({ event, note: { ...note, omit: "void", shares, spans } });
      }
    }
    return restoring.loses === undefined;
  }

  /** Starts the copy of an event, or without one a new write. */
  #begin(origin: Dot | undefined, time: HybridTime): GroupTransaction {
    const writer = this.#writers.get(origin?.actor) ?? { actor: this.#newActor(origin), time: 0 };
    // After an omitted write the numbers do not continue. Another actor keeps the vector from claiming that write.
    if (origin !== undefined && seqUnder(writer.actor, origin) !== this.#past.known(writer.actor) + 1)
      writer.actor = this.#newActor(origin);
    this.#writers.set(origin?.actor, writer);
    const transaction = this.#transaction;
    transaction.time = writer.time = Math.max(time, writer.time + 1);
    transaction.delta.reset();
    transaction.start(writer.actor, this.#past.known(writer.actor) + 1, undefined);
    return transaction;
  }

  #newActor(origin: Dot | undefined): Actor {
    const fresh = this.#source.newActor();
    const actor =
      origin === undefined
        ? fresh
        : copyActor(fresh, writeNumber(origin), markBefore(origin, this.omitted, this.#facts));
    return this.#source.vector.get(actor) + this.#past.known(actor) > 0 ? this.#newActor(origin) : actor;
  }

  #end(): Dot {
    const { actor, seq, time, delta } = this.#transaction;
    this.#transaction.commit();
    this.#collector.add({ actor, seq, time, delta: delta.peek(), dependencies: this.#past.extend(actor, seq) });
    return { actor, seq };
  }
}

/** The index from which the events were made after all of `others` had arrived, as far as their dependencies tell. */
function firstAfter(others: readonly Dot[], events: readonly RunEvent[]): number {
  const indexes = others.map((other) =>
    events.findIndex(({ dependencies }) => dependencies.some((each) => isSame(each, other))),
  );
  return indexes.includes(-1) ? Infinity : Math.max(0, ...indexes);
}
