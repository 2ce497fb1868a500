// Finds what must travel with a part of a transaction. See "Transactions" in `docs/internals/client-protocol.md`.
import type { Dot, VersionVector } from "@coppice/crdt";
import type { Group } from "../../directory/group.ts";
import { RunCollector, eventsOf } from "../../events/run-parts.ts";
import type { Run } from "../../events/run.ts";
import { NUMBERS, actorNumber } from "../../group/actor-layout.ts";
import type { WriteNote } from "../../group/write-notes.ts";
import type { CoreEnvironment } from "../../peers/core-environment.ts";
import type { Peer } from "../../peers/peer.ts";
import type { AccessAnswer } from "../../wire/messages.ts";

/** For so many comparison intervals, five minutes by default, a transaction waits for a group that the server does not take. */
const OBSTACLE_INTERVALS = 60;

/** The runs of one message, in order, and their groups. */
export type Bundle = Map<Run, Group>;

export interface BundlesEnvironment {
  readonly heartbeatMs: number;
  readonly syncIntervalMs: number;
  /**
   * What must be sent of a group for the server to have one of its runs: only that run if it was sent before, and otherwise the
   * waiting runs up to it, or as many as the window has. Undefined if the group is not waiting at a part.
   */
  through(group: Group, run: Run): readonly Run[] | undefined;
  /** See `Retention.served`. */
  served(key: string): VersionVector | undefined;
  /** See `OwnEpochs.owes`. */
  owesEpoch(group: Group): boolean;
  resume(group: Group): void;
  blocked(server: Peer, group: Group): void;
}

export class Bundles {
  /** Groups whose next run waits for a confirmation in another group. */
  readonly held: Set<Group> = new Set();
  readonly #core: CoreEnvironment;
  readonly #environment: BundlesEnvironment;
  /** Why the server has not taken the writes to a group on this link, by key. */
  readonly #obstacles = new Map<string, string>();
  /** Groups that the server may serve only after others were released, so that no part may wait for them. */
  readonly #unselected = new Set<string>();
  /** Parts that do not fit into one message. */
  readonly #divided = new WeakSet<Run>();
  readonly #waitingSince = new WeakMap<Run, number>();

  constructor(core: CoreEnvironment, environment: BundlesEnvironment) {
    this.#core = core;
    this.#environment = environment;
  }

  linkUp(): void {
    this.#obstacles.clear();
    this.#unselected.clear();
  }

  onAccess(key: string, answer: AccessAnswer): void {
    if (answer === "full") this.#unselected.add(key);
    else this.#unselected.delete(key);
    if (answer === "unavailable") this.obstruct(key, "the server does not serve a group of its transaction");
  }

  obstruct(key: string, reason: string): void {
    this.#obstacles.set(key, reason);
  }

  /** The note of a run's first event. */
  noteOf(group: Group, run: Run): WriteNote | undefined {
    return this.#core.notes.of(group, firstOf(run));
  }

  /** Divides a run so that each part of a transaction, and each omitted write, is a run of its own. */
  isolate(group: Group, run: Run): readonly Run[] {
    const { notes } = this.#core;
    const isAlone = (seq: number): boolean => {
      const note = notes.of(group, { actor: run.actor, seq });
      return (note?.parts ?? note?.omit) !== undefined;
    };
    let seq = run.count > 1 && notes.in(group).size > 0 ? run.lastSeq : 0;
    while (seq >= run.firstSeq && !isAlone(seq)) seq--;
    if (seq < run.firstSeq) return [run];
    const collector = new RunCollector(Number.POSITIVE_INFINITY);
    const runs: Run[] = [];
    for (const event of eventsOf(run)) {
      if (isAlone(event.seq) || isAlone(event.seq - 1)) runs.push(...collector.take());
      collector.add(event);
    }
    return [...runs, ...collector.take()];
  }

  /**
   * The message for a part that is next in its group; undefined while it must wait. Tabs can put two transactions into two groups
   * in opposite orders. Then every group waits at a part, and the message takes all of them.
   */
  gather(server: Peer, group: Group, run: Run): Bundle | undefined {
    const bundle: Bundle = new Map([[run, group]]);
    if (!server.features.has("bundle") || this.#divided.has(run)) {
      if (!this.#mayGoAlone(server, group, run)) return undefined;
      this.#core.notes.add(group, firstOf(run), { wentAlone: true });
      return bundle;
    }
    const seen = new Set<unknown>();
    let bytes = 0;
    for (const [each, owner] of bundle) {
      bytes += each.bytes.length + (owner.engine?.messageHeadBytes ?? 0);
      const parts = this.#partsOf(owner, each);
      if (seen.has(parts)) continue;
      seen.add(parts);
      const open = this.#unconfirmed(server, owner, each);
      if (open === undefined) return undefined;
      for (const [part, other] of open) {
        const runs = bundle.has(part) ? [part] : this.#environment.through(other, part);
        if (runs === undefined) return undefined;
        if (!runs.includes(part)) bytes = Number.POSITIVE_INFINITY;
        for (const needed of runs) bundle.set(needed, other);
      }
    }
    if (bytes <= server.sentBytesMax) return bundle;
    for (const [each, owner] of bundle) {
      this.#divided.add(each);
      if (owner !== group) this.#environment.resume(owner);
    }
    return this.gather(server, group, run);
  }

  /** A part that removes rows waits for the confirmation of those that remove none, so that a refused move keeps its row. */
  #mayGoAlone(server: Peer, group: Group, run: Run): boolean {
    if (this.noteOf(group, run)?.removes !== true) return true;
    const open = this.#unconfirmed(server, group, run);
    if (open === undefined) return false;
    if ([...open].every(([part, other]) => this.noteOf(other, part)?.removes)) return true;
    this.held.add(group);
    // Two moves from different tabs may wait for each other.
    return this.#hasWaited(run, 2 * OBSTACLE_INTERVALS * this.#environment.syncIntervalMs);
  }

  #partsOf(group: Group, run: Run): NonNullable<WriteNote["parts"]> {
    return this.#core.notes.partsOf(this.noteOf(group, run));
  }

  /** The parts of a run's transaction that the server lacks. Undefined if that is not known yet, or if the run is now omitted. */
  #unconfirmed(server: Peer, owner: Group, run: Run): Bundle | undefined {
    const { notes, groups } = this.#core;
    const { heartbeatMs, syncIntervalMs } = this.#environment;
    const omit = (note: WriteNote): undefined => {
      notes.add(owner, firstOf(run), note);
      this.#environment.blocked(server, owner);
    };
    const open: Bundle = new Map();
    const wasLost = this.noteOf(owner, run)?.wasLost === true;
    for (const [key, , number] of this.#partsOf(owner, run)) {
      const [group, note] = [groups.get(key), notes.in({ key }).get(number)];
      // The server may refuse the deletion of the part's group.
      const isDeleting = note?.isNeedless === true && !note.omit && group && this.#environment.owesEpoch(group);
      if (isDeleting && !this.#hasWaited(run, OBSTACLE_INTERVALS * syncIntervalMs)) return undefined;
      if (note?.isNeedless === true || this.#unselected.has(key)) continue;
      if (note?.omit !== undefined) return omit({ omit: note.omit, reason: note.reason });
      if (group?.hasJournalTail === true && group.phase !== "failed") {
        this.#core.load(group, () => this.#environment.resume(owner));
        return undefined;
      }
      // The epoch does not matter: a new device's first writes pass into the server's epoch, and a restored state may have the part.
      const seqUnder = ({ actor }: Pick<Dot, "actor">): number => (number - actorNumber(actor) + NUMBERS) % NUMBERS;
      const runs = group?.engine?.ownRuns() ?? [];
      const part = runs.find((each) => each.firstSeq <= seqUnder(each) && seqUnder(each) <= each.lastSeq);
      if (group !== undefined && part !== undefined) {
        const reason = this.#obstacles.get(key);
        if (reason !== undefined && this.#hasWaited(runs[0] ?? part, OBSTACLE_INTERVALS * syncIntervalMs))
          return omit({ omit: "aside", reason });
        open.set(part, group);
        continue;
      }
      // A server that has lost one part may have lost the others, although it has confirmed them.
      const held = wasLost ? this.#environment.served(key) : (group?.vector ?? []);
      if (held === undefined) return undefined;
      if ([...held].some(([actor, seq]) => seqUnder({ actor }) > 0 && seqUnder({ actor }) <= seq)) continue;
      // A new leader takes the groups of a tab one by one.
      if (!this.#hasWaited(run, heartbeatMs)) return undefined;
      return omit({ omit: "aside", reason: "a group of its transaction was deleted or restored" });
    }
    return open;
  }

  #hasWaited(run: Run, ms: number): boolean {
    const now = this.#core.now();
    const since = this.#waitingSince.get(run) ?? now;
    this.#waitingSince.set(run, since);
    return now - since >= ms;
  }
}

function firstOf({ actor, firstSeq }: Run): Dot {
  return { actor, seq: firstSeq };
}
