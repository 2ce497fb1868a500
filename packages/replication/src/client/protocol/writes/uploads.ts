// Sends a client's runs to its server: in order, within a window, and only those that the server can accept.
import { VersionVector } from "@coppice/crdt";
import { type Group, refOf } from "../../../core/directory/group.ts";
import { Run } from "../../../core/events/run.ts";
import type { FreshRun } from "../../../core/group/changes.ts";
import type { GroupEngine } from "../../../core/group/engine.ts";
import type { Peer } from "../../../core/peers/peer.ts";
import type { SyncParts } from "../../../core/sync/sync-parts.ts";
import { encodeMessage } from "../../../core/wire/message-codec.ts";
import type { Events, Vector } from "../../../core/wire/messages.ts";
import { messageHeadBytes } from "../../rebase/message-sizes.ts";
import { type ProvisionalEngine, asProvisional } from "../../rebase/provisional-engine.ts";
import type { ClientCore } from "../client-core.ts";
import type { Authors } from "./authors.ts";
import type { BacklogOrder } from "./backlog-order.ts";
import { isBlind } from "./blind-documents.ts";
import { type Bundle, Bundles, type BundlesEnvironment } from "./bundles.ts";
import { mayBeMostlyDeleted } from "./condensed-documents.ts";
import { confirmedVector } from "./confirmed-runs.ts";
import type { Doubts } from "./doubts.ts";
import { ResumableRuns } from "./resumable-runs.ts";
import type { SentEvents } from "./sent-events.ts";
import type { ServerClock } from "../server-clock.ts";
import type { AwaitedWrites } from "./awaited-writes.ts";

/** Runs of one group that are sent and not acknowledged. */
const WINDOW_RUNS = 200;
const WINDOW_BYTES = 512 * 1024;
/** A longer run is divided, so that a link that breaks loses little. */
const RUN_BYTES_MAX = 128 * 1024;
/** So many waiting groups are examined for a write that can pass a large one. */
const LOOKS_MAX = 256;

export interface UploadsEnvironment
  extends Pick<SyncParts, "antiEntropy">, Omit<BundlesEnvironment, "through" | "resume"> {
  readonly awaited: AwaitedWrites;
  readonly sent: SentEvents;
  readonly authors: Authors;
  readonly clock: ServerClock;
  readonly doubts: Doubts;
  readonly order: BacklogOrder;
  random(): number;
  wake(): void;
  /** The server, if writes to the group may go to it now. */
  recipient(group: Group): Peer | undefined;
  /** Called before the first run of a link is sent. Returns true if a rebase is to merge the runs instead. */
  merges(server: Peer, group: Group, engine: GroupEngine): boolean;
}

/** One loaded group on one link. */
interface Upload {
  /** What the server has, or was sent. */
  known: VersionVector;
  /** Whether it has everything but the unacknowledged runs. All that arrives later comes from it, so that stays true. */
  isComplete: boolean;
  /** The oldest run when the server was last asked for lack of progress. */
  stalled?: Run | undefined;
  checksClock: boolean;
  /** From an answer that finds a backlog until its first run is sent. */
  mayMerge: boolean;
  /** The rest of the window, while its first run waits for the other parts of its transaction. */
  waiting?: readonly Run[] | undefined;
}

export class Uploads {
  declare readonly resumable: ResumableRuns;
  declare readonly bundles: Bundles;
  readonly #core: ClientCore;
  readonly #environment: UploadsEnvironment;
  #uploads = new WeakMap<GroupEngine, Upload>();
  readonly #uncommitted = new WeakSet<Run>();
  readonly #due = new Set<Group>();

  constructor(core: ClientCore, environment: UploadsEnvironment) {
    this.#core = core;
    this.#environment = environment;
    this.resumable = new ResumableRuns(() => environment.random());
    this.bundles = new Bundles(core, {
      ...environment,
      through: (group, run) => this.#through(group, run),
      resume: (group) => this.resume(group),
    });
  }

  linkUp(): void {
    this.resumable.linkUp();
    this.bundles.linkUp();
    this.#uploads = new WeakMap();
  }

  #of({ engine }: Group): Upload | undefined {
    return engine && this.#uploads.get(engine);
  }

  /** Whether the server has answered about the group in this epoch, on this link. */
  isAnswered(group: Group): boolean {
    return this.#of(group) !== undefined;
  }

  /** Whether an unconfirmed run was sent on this link. */
  hasSent(group: Group): boolean {
    const known = this.#of(group)?.known;
    return group.engine?.ownRuns().some(({ actor, firstSeq }) => known?.covers(actor, firstSeq)) === true;
  }

  isComplete(group: Group): boolean {
    return this.#of(group)?.isComplete === true;
  }

  /** An own run is made. `isNew`: it cannot have been sent before, under this id. */
  wrote(group: Group, run: Run, isNew: boolean): void {
    this.#uncommitted.add(run);
    if (!isNew) return;
    const fitsWindow =
      (group.engine?.unacknowledged.runs.length ?? 0) <= WINDOW_RUNS && run.bytes.length <= WINDOW_BYTES;
    const server = this.#environment.recipient(group);
    const flows = fitsWindow && this.isComplete(group) && server !== undefined && hasRoom(server);
    this.#environment.sent.wrote(group, run, !flows);
  }

  published(group: Group, fresh: readonly FreshRun[]): void {
    const own = fresh.filter(({ run }) => this.#uncommitted.delete(run));
    if (own.length > 0 && !this.#send(group)) this.#due.add(group);
    // The link may have become blocked, or broken, during the commit.
    for (const { run } of own) this.#environment.sent.markIfUnsent(group, run);
  }

  answered(group: Group, theirs: VersionVector, isComplete: boolean): void {
    const upload = this.#of(group) ?? this.#begin(group, group.engine?.unacknowledged.isEmpty === false);
    // The request was sent after the runs, so the server has dropped those that it lacks.
    const isStalled = upload.stalled !== undefined && upload.stalled === group.engine?.unacknowledged.runs[0];
    if (isStalled || (upload.isComplete && !isComplete) || upload.known.size === 0) upload.known = theirs.clone();
    else upload.known.merge(theirs);
    upload.isComplete = isComplete;
    upload.stalled = upload.waiting = undefined;
    this.acknowledged(group);
  }

  /** An equal sum acknowledges nothing, so the runs are sent again. For a large one, asking the server is cheaper. */
  foundEqual(group: Group): void {
    if (group.engine?.unacknowledged.runs.some(({ bytes }) => bytes.length > RUN_BYTES_MAX)) this.resume(group);
    else this.answered(group, new VersionVector(), true);
  }

  /** A server that lacked events passes some of them on, so the own runs that follow those need not wait for an answer. */
  pushed(group: Group, message: Events): void {
    const upload = this.#of(group);
    if (upload?.isComplete !== false || message.group.epoch !== group.epoch) return;
    const { actor, lastSeq } = Run.decode(message.run);
    if (!upload.known.covers(actor, lastSeq)) upload.known.set(actor, lastSeq);
    this.resume(group);
  }

  #begin({ engine }: Group, mayMerge: boolean): Upload {
    const upload = { known: new VersionVector(), isComplete: true, checksClock: true, mayMerge };
    if (engine !== undefined) this.#uploads.set(engine, upload);
    return upload;
  }

  /** The next answer makes it send the unacknowledged runs again, unless the oldest is acknowledged by then. */
  retry(group: Group): void {
    const upload = this.#of(group);
    if (upload !== undefined) upload.stalled = group.engine?.unacknowledged.runs[0];
  }

  /** Whether the times of the runs are checked before the next one is sent. */
  checkClock(group: Group, checksClock: boolean): void {
    const upload = this.#of(group);
    if (upload !== undefined) upload.checksClock = checksClock;
  }

  /** More of the group may be sent now. */
  resume(group: Group): void {
    if (group.engine?.unacknowledged.isEmpty === false) this.#due.add(group);
  }

  acknowledged(group: Group): void {
    this.resume(group);
    for (const held of this.bundles.held) this.resume(held);
    this.bundles.held.clear();
  }

  flush(server: Peer): void {
    this.#environment.order.review(server);
    if (this.#due.size === 0) return;
    const unfinished: Group[] = [];
    let looks = 0;
    for (const group of this.#due) {
      if (!hasRoom(server) && (!server.queue.isTurnToPass || ++looks > LOOKS_MAX)) break;
      const { end } = server.queue;
      if (this.#send(group)) this.#due.delete(group);
      else if (server.queue.end > end) unfinished.push(group);
    }
    // The groups take turns, so that a long backlog of one does not hold up the others.
    for (const group of unfinished) if (this.#due.delete(group)) this.#due.add(group);
    // The transport takes the queue at the end of this tick, and reports nothing unless that blocks it.
    if (this.#due.size > 0 && !server.isBlocked && (server.queueBytes > 0 || !server.hasRoom)) this.#environment.wake();
  }

  /** Returns false if the group waits for room on the link, or for the outbox. */
  #send(group: Group): boolean {
    const begun = this.#of(group);
    if (begun !== undefined) begun.waiting = undefined;
    const engine = asProvisional(group.engine);
    if (engine === undefined || engine.unacknowledged.isEmpty) return true;
    const server = this.#environment.recipient(group);
    if (server === undefined) return true;
    if (!hasRoom(server) && passingRoom(server, group) <= 0) return false;
    // Runs of an earlier process wait for an answer: a copy of this store may have rebased them. So do those to be merged.
    const isFirst = (): boolean =>
      group.epoch === 1 &&
      !isBlind(group, this.#core.notes.in(group)) &&
      engine.unacknowledged.runs[0]?.actor === engine.issued?.actor &&
      confirmedVector(engine).total() === 0 &&
      // It may have arrived, and only its acknowledgement was lost.
      !engine.unacknowledged.runs.some((run) => this.resumable.hasBegun(run)) &&
      !(engine.isDocument && (engine.unacknowledged.runs.length > WINDOW_RUNS || mayBeMostlyDeleted(engine)));
    const upload = begun ?? (isFirst() ? this.#begin(group, false) : undefined);
    if (upload === undefined) {
      if (!server.requests.asked.has(group.key)) this.#environment.antiEntropy.ask(server, group);
      return true;
    }
    const { mayMerge } = upload;
    upload.mayMerge = false;
    if (mayMerge && upload.isComplete && this.#environment.merges(server, group, engine)) return true;
    const next = this.#next(server, group, engine, upload);
    if (next.length === 0) return true;
    const isPart = (run: Run): boolean => this.bundles.noteOf(group, run)?.parts !== undefined;
    const runs = leavingNow(server, group, next, messageHeadBytes(engine), next.some(isPart));
    if (runs.length === 0) return false;
    const released = this.#environment.sent.release(
      group,
      runs,
      runs.at(-1) === engine.unacknowledged.runs.at(-1),
      server,
    );
    for (const run of released) {
      // It has gone with an earlier part.
      if (upload.known.covers(run.actor, run.lastSeq)) continue;
      if (!isPart(run)) {
        this.#post(server, group, new Map<Run, Group>().set(run, group), []);
        continue;
      }
      if (released.length < runs.length) return false;
      upload.waiting = released.slice(released.indexOf(run));
      const deleted = new Set<Group>();
      const bundle = this.bundles.gather(server, group, run, deleted);
      if (bundle === undefined) return true;
      this.#post(server, group, bundle, [...deleted]);
    }
    return released.length === next.length;
  }

  #through(group: Group, run: Run): readonly Run[] | undefined {
    const upload = this.#of(group);
    if (this.#environment.recipient(group) === undefined || this.#uncommitted.has(run)) return undefined;
    if (upload?.known.covers(run.actor, run.lastSeq) === true) return [run];
    return upload?.waiting?.slice(0, upload.waiting.indexOf(run) + 1 || undefined);
  }

  #post(server: Peer, sender: Group, bundle: Bundle, deleted: readonly Group[]): void {
    const parts: Events[] = [];
    bundle.forEach((group, run) => {
      const upload = this.#of(group) as Upload;
      if (upload.known.covers(run.actor, run.lastSeq)) rewind(upload, group.engine?.unacknowledged.runs ?? [], run);
      upload.known.set(run.actor, run.lastSeq);
      upload.waiting = undefined;
      // At the end of the set, where a flush that is under way finds it again.
      if (group !== sender) {
        this.#due.delete(group);
        this.resume(group);
      }
      this.#environment.doubts.sent(group, run);
      const wants = this.#environment.awaited.wantedFor(group, run);
      parts.push({ kind: "events", group: refOf(group), repaired: false, wants, run: run.bytes });
    });
    const deletions = deleted.map((group): Vector => ({
      kind: "vector",
      intent: "tell",
      group: refOf(group),
      vector: this.#core.unseen.deleted(group) ?? new VersionVector(),
    }));
    const isAlone = parts.length + deleted.length === 1;
    const message = encodeMessage(isAlone ? (parts[0] as Events) : { kind: "bundle", parts, deletions });
    server.answer(this.resumable.messageOf(server, bundle, message), sender.key);
    this.#core.watch.sent(sender, message.length);
  }

  /** The runs that fill the window, or a message if they must count together with a deletion. */
  #next(server: Peer, group: Group, engine: ProvisionalEngine, upload: Upload): Run[] {
    const { unacknowledged } = engine;
    const newest = unacknowledged.runs.at(-1) as Run;
    // Otherwise the server would accept the older runs with their wrong times, and the newer ones would precede them.
    if (
      upload.checksClock &&
      upload.isComplete &&
      this.#environment.clock.isAhead(newest, this.#core.limits.clockSkewMaxMs)
    )
      return this.#block(server, group);
    upload.checksClock &&= !upload.isComplete;
    const known = upload.isComplete ? upload.known : upload.known.clone();
    const bytesMax = server.sentBytesMax - messageHeadBytes(engine);
    const next: Run[] = [];
    let isWide = false;
    for (let index = 0, bytes = 0; isWide ? bytes < bytesMax : index < WINDOW_RUNS && bytes < WINDOW_BYTES; index++) {
      let run = unacknowledged.runs[index];
      if (run === undefined || this.#uncommitted.has(run)) break;
      if (!known.covers(run.actor, run.lastSeq)) {
        unacknowledged.replace(index, this.bundles.isolate(group, run));
        run = unacknowledged.divide(index, Math.min(RUN_BYTES_MAX, bytesMax));
        while (this.#environment.order.splits(group, run)) run = unacknowledged.divide(index, run.bytes.length / 2);
        if (this.bundles.noteOf(group, run)?.omit !== undefined)
          return upload.isComplete ? this.#block(server, group) : next;
        if (!upload.isComplete && !run.canFollow(known)) break;
        const isForeign = (each: Run): boolean => this.#environment.authors.isForeignRun(group, each);
        if (isForeign(run) || run.bytes.length > bytesMax)
          return index === 0 && upload.isComplete && !unacknowledged.runs.every(isForeign)
            ? this.#block(server, group)
            : next;
        if (!isWide && this.#environment.order.holds(group, run)) break;
        if (!upload.isComplete) known.set(run.actor, run.lastSeq);
        next.push(run);
        isWide ||= this.bundles.isTied(group, run);
      }
      bytes += run.bytes.length;
    }
    return next;
  }

  #block(server: Peer, group: Group): Run[] {
    this.#environment.blocked(server, group);
    return [];
  }
}

/** A part is sent again, because its transaction is. The server has dropped what followed it, so that is sent again, too. */
function rewind(upload: Upload, runs: readonly Run[], part: Run): void {
  const { known } = upload;
  for (const { actor, firstSeq } of runs.slice(runs.indexOf(part) + 1))
    known.set(actor, Math.min(known.get(actor), firstSeq - 1));
  // Otherwise the answer for each group would repeat the whole bundle.
  if (upload.stalled === part) upload.stalled = undefined;
}

/** Whether a message that is queued now leaves in this tick. A longer queue leaves only as fast as the transport takes it. */
function hasRoom(server: Peer): boolean {
  return !server.isBlocked && server.hasRoom && server.queueBytes < server.fragmentBytes;
}

/** How many bytes of a group would leave in this tick although the link has a backlog. */
function passingRoom({ queue }: Peer, { key }: Group): number {
  return queue.isTurnToPass ? queue.roomBeside(key) : 0;
}

/**
 * The first of these runs that would begin to leave in this tick. A released run counts as sent, so it must not wait in the
 * queue. `needsAll`: a bundle may need any run of the window.
 */
function leavingNow(server: Peer, group: Group, runs: Run[], headBytes: number, needsAll: boolean): Run[] {
  const isFirst = hasRoom(server);
  if (isFirst && (needsAll || runs.length === 1)) return runs;
  let room = isFirst ? server.fragmentBytes - server.queueBytes : passingRoom(server, group);
  const fitting = runs.filter((run, index) => (room -= run.bytes.length + headBytes) >= 0 || (isFirst && index === 0));
  return needsAll && fitting.length < runs.length ? [] : fitting;
}
