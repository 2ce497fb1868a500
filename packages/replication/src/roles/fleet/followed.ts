// How far this server has read the journal of one group.
import { VersionVector } from "@coppice/crdt";
import type { GroupSnapshot } from "@coppice/storage";
import type { Run } from "../../core/events/run.ts";

/** A position in a journal, with the events up to there. */
export interface Mark {
  readonly position: number;
  readonly vector: VersionVector;
}

export class Followed {
  readonly key: string;
  /** The directory reflects all entries up to here; -1 before the first read. */
  read = -1;
  /** The highest position that is known to exist. */
  head = 0;
  base = 0;
  /** The epoch of the journal; 0 while the group has no row. */
  epoch = 0;
  /** Events of that epoch that are known to be in the journal. They are not appended again. */
  stored: VersionVector = new VersionVector();
  /** Whether the core waits for the whole group. */
  needsLoad = false;
  /** Whether a load has failed, so that requests of clients were dropped. */
  owesAnswers = false;
  /** Whether memory may hold what the journal will never have. Rounds leave the group alone until a commit has compared it. */
  isSuspect = false;
  /** Whether this server's uncommitted writes must not count, because one depends on a claim that is lost. */
  rejectsOwn = false;
  /** Rises when the positions become invalid. */
  revision = 0;
  /** Why the database cannot read or write this group, and when to try again. */
  failure: { readonly error: Error; readonly retryAt: number } | undefined;
  failures = 0;
  /** Called once, when the failure ends. */
  onRecovered: (() => void) | undefined;
  /** Set while the state is removed from memory because of a failure. `shown` is what its watchers last saw. */
  discarded: { readonly shown: GroupSnapshot | undefined } | undefined;
  /** Whether its newest snapshot is damaged. */
  needsOlder = false;
  /** Whether an entry was skipped because it is damaged. A snapshot of this server would then lack it. */
  isDamaged = false;
  /** Whether no other server has appended since this one has, or has loaded the group. */
  isLastWriter = true;
  /** When an append of another server was last noticed, by `performance.now()`. */
  sharedAt: number = Number.NEGATIVE_INFINITY;
  /** Where the reader was when the snapshot in the current commit was taken, if it has moved on since. */
  atSnapshot: Mark | undefined;
  /** Whether the other servers were asked who is present. */
  hasAsked = false;
  /** When it was last looked up, by `performance.now()`. */
  usedAt: number = Number.NEGATIVE_INFINITY;

  constructor(key: string) {
    this.key = key;
  }

  get isTrusted(): boolean {
    return !this.isSuspect && this.discarded === undefined;
  }

  /** The same events may be at other positions now. */
  forgetPositions(): void {
    this.read = -1;
    this.head = this.base = 0;
    this.atSnapshot = undefined;
    this.revision++;
  }

  /** The journal has reached a position in an epoch. */
  saw(epoch: number, head: number): void {
    this.head = Math.max(this.head, head);
    if (epoch <= this.epoch) return;
    this.epoch = epoch;
    this.stored = new VersionVector();
    this.needsOlder = this.isDamaged = false;
    this.atSnapshot = undefined;
  }

  /** These runs are in the journal. */
  store(runs: readonly Run[]): void {
    for (const { actor, lastSeq } of runs) if (lastSeq > this.stored.get(actor)) this.stored.set(actor, lastSeq);
  }

  /** Those runs of an epoch that are not known to be in the journal. */
  unstored<Runs extends readonly Run[]>(epoch: number, runs: Runs): Runs | Run[] {
    return epoch > this.epoch ? runs : runs.filter(({ actor, lastSeq }) => lastSeq > this.stored.get(actor));
  }

  mark(): Mark {
    return { position: this.read, vector: this.stored.clone() };
  }
}
