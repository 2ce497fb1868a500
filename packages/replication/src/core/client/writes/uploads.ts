// Sends a client's runs to its server: in order, within a window, and only those that the server can accept.
import { VersionVector } from "@coppice/crdt";
import type { Group } from "../../directory/group.ts";
import type { Run } from "../../events/run.ts";
import type { FreshRun } from "../../group/changes.ts";
import type { GroupEngine } from "../../group/engine.ts";
import type { CoreEnvironment } from "../../peers/core-environment.ts";
import type { Peer } from "../../peers/peer.ts";
import { encodeEvents } from "../../sync/acknowledgements.ts";
import type { SyncParts } from "../../sync/sync-parts.ts";
import type { Authors } from "./authors.ts";
import { confirmedVector } from "./confirmed-runs.ts";
import { ResumableRuns } from "./resumable-runs.ts";
import type { SentEvents } from "./sent-events.ts";
import type { ServerClock } from "../server-clock.ts";

/** Runs of one group that are sent and not acknowledged. */
const WINDOW_RUNS = 200;
const WINDOW_BYTES = 512 * 1024;
/** A longer run is divided, so that a link that breaks loses little. */
const RUN_BYTES_MAX = 128 * 1024;

export interface UploadsEnvironment extends Pick<SyncParts, "acknowledgements" | "antiEntropy"> {
  readonly sent: SentEvents;
  readonly authors: Authors;
  readonly clock: ServerClock;
  random(): number;
  /** The server, if writes to the group may go to it now. */
  recipient(group: Group): Peer | undefined;
  /** The next run can never be sent as it is. */
  blocked(server: Peer, group: Group): void;
}

/** One loaded group on one link. */
interface Upload {
  /** What the server has, or was sent. */
  known: VersionVector;
  /** Whether it has everything but the unacknowledged runs. All that arrives later comes from it, so that stays true. */
  isComplete: boolean;
  /** The oldest run when the server was last asked for lack of progress. */
  stalled: Run | undefined;
  checksClock: boolean;
}

export class Uploads {
  readonly resumable: ResumableRuns;
  readonly #core: CoreEnvironment;
  readonly #environment: UploadsEnvironment;
  #uploads = new WeakMap<GroupEngine, Upload>();
  readonly #uncommitted = new WeakSet<Run>();
  readonly #due = new Set<Group>();

  constructor(core: CoreEnvironment, environment: UploadsEnvironment) {
    this.#core = core;
    this.#environment = environment;
    this.resumable = new ResumableRuns(() => environment.random());
  }

  linkUp(): void {
    this.resumable.linkUp();
    this.#uploads = new WeakMap();
  }

  #of({ engine }: Group): Upload | undefined {
    return engine && this.#uploads.get(engine);
  }

  /** Whether the server has answered about the group in this epoch, on this link. */
  isAnswered(group: Group): boolean {
    return this.#of(group) !== undefined;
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
    const upload = this.#of(group) ?? this.#begin(group);
    // The request was sent after the runs, so the server has dropped those that it lacks.
    const isStalled = upload.stalled !== undefined && upload.stalled === group.engine?.unacknowledged.runs[0];
    if (isStalled || (upload.isComplete && !isComplete)) upload.known = new VersionVector();
    if (upload.known.size === 0) upload.known = theirs.clone();
    else upload.known.merge(theirs);
    upload.isComplete = isComplete;
    upload.stalled = undefined;
    this.resume(group);
  }

  #begin({ engine }: Group): Upload {
    const upload = { known: new VersionVector(), isComplete: true, stalled: undefined, checksClock: true };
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

  flush(server: Peer): void {
    for (const group of this.#due) {
      if (!hasRoom(server)) return;
      if (this.#send(group)) this.#due.delete(group);
    }
  }

  /** Returns false if the group waits for room on the link, or for the outbox. */
  #send(group: Group): boolean {
    const { acknowledgements, antiEntropy, sent } = this.#environment;
    const [engine, server] = [group.engine, this.#environment.recipient(group)];
    if (engine === undefined || server === undefined || engine.unacknowledged.isEmpty) return true;
    if (!hasRoom(server)) return false;
    // Runs of an earlier process wait for an answer: a copy of this store may have rebased them.
    const isFirst = (): boolean =>
      group.epoch === 1 &&
      engine.unacknowledged.runs[0]?.actor === engine.issued?.actor &&
      new VersionVector().includes(confirmedVector(engine));
    const upload = this.#of(group) ?? (isFirst() ? this.#begin(group) : undefined);
    if (upload === undefined) {
      if (!server.requests.asked.has(group.key)) antiEntropy.ask(server, group);
      return true;
    }
    const runs = this.#next(server, group, engine, upload);
    if (runs.length === 0) return true;
    const released = sent.release(group, runs, runs.at(-1) === engine.unacknowledged.runs.at(-1), server.link);
    for (const run of released) {
      const message = encodeEvents(group, run, false, acknowledgements.awaited(group, run) ?? "applied");
      server.answer(this.resumable.messageOf(server, run, message), group.key);
      upload.known.set(run.actor, run.lastSeq);
      this.#core.watch.sent(group, message.length);
    }
    return released.length === runs.length;
  }

  /** The runs that fill the window. */
  #next(server: Peer, group: Group, engine: GroupEngine, upload: Upload): Run[] {
    const { authors, clock } = this.#environment;
    const { unacknowledged } = engine;
    const newest = unacknowledged.runs.at(-1) as Run;
    // Otherwise the server would accept the older runs with their wrong times, and the newer ones would precede them.
    if (upload.checksClock && upload.isComplete && clock.isAhead(newest, this.#core.limits.clockSkewMaxMs))
      return this.#block(server, group);
    upload.checksClock &&= !upload.isComplete;
    const known = upload.isComplete ? upload.known : upload.known.clone();
    const bytesMax = server.sentBytesMax - engine.messageHeadBytes;
    const next: Run[] = [];
    for (let [index, bytes] = [0, 0]; index < WINDOW_RUNS && bytes < WINDOW_BYTES; index++) {
      let run = unacknowledged.runs[index];
      if (run === undefined || this.#uncommitted.has(run)) break;
      if (!known.covers(run.actor, run.lastSeq)) {
        run = unacknowledged.divide(index, Math.min(RUN_BYTES_MAX, bytesMax));
        if (!upload.isComplete && !run.canFollow(known)) break;
        const isForeign = (each: Run): boolean => authors.isForeignRun(group, each);
        if (isForeign(run) || run.bytes.length > bytesMax)
          return index === 0 && upload.isComplete && !unacknowledged.runs.every(isForeign)
            ? this.#block(server, group)
            : next;
        if (!upload.isComplete) known.set(run.actor, run.lastSeq);
        next.push(run);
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

function hasRoom(server: Peer): boolean {
  return !server.isBlocked && server.queueBytes < WINDOW_BYTES;
}
