// Keeps the directory in step with the shared journal, for the groups that this server needs.
import { StorageError, decodeGroupKey, formatGroupId, groupKeyPrefixes } from "@coppice/storage";
import { backoffMs } from "@coppice/storage/basics";
import { Interest, type SharedChanges } from "@coppice/storage/fleet";
import { membersOf } from "../../core/member-protocol.ts";
import type { Group } from "../../core/directory/group.ts";
import { ReplicationError, isMemoryShort } from "../../error.ts";
import { clientsOf } from "../../clients/serving/protocol.ts";
import type { FleetEnvironment } from "./environment.ts";
import { Followed } from "./followed.ts";
import type { GroupReader, Reading } from "./group-reader.ts";
import { Intake } from "./intake.ts";
import type { Tails } from "./tails.ts";

/** Rows in one page of a prefix. */
const PAGE_ROWS = 1000;
/** A group that was looked up stays this long. */
const KEEP_MS = 5000;
/** A group that has failed is tried again after a pause, which is also several times as long as it has held up the others. */
const RETRY_MS = 1000;
const RETRY_MS_MAX = 30_000;
const PAUSE_FACTOR = 3;

interface Prefix {
  /** How many callers hold it. Clients are not counted. */
  holders: number;
  /** The last key that was listed; undefined once all were. */
  after: string | undefined;
  usedAt: number;
}

/** Has no timers: `Rounds` calls `note`, `catchUp` and `sweep` in turn, so nothing falls between reading a group and following it. */
export class Follower {
  /** The keys of the groups that permissions depend on; see `Fleet.require`. */
  readonly required: Set<string> = new Set();
  readonly intake: Intake;
  readonly reader: GroupReader;
  readonly interest: Interest = new Interest();
  /** See `Followed.isSuspect` and `Followed.failure`. */
  readonly suspects: Set<Followed> = new Set();
  readonly failed: Set<Followed> = new Set();
  /** Rises whenever a round has read a group. */
  taken = 0;
  readonly #environment: FleetEnvironment;
  readonly #groups = new Map<string, Followed>();
  readonly #prefixes = new Map<string, Prefix>();
  /** Groups that must be read. */
  readonly #stale = new Set<Followed>();
  /** Those of them that the last round has had to leave out. */
  readonly #behind = new Set<Followed>();
  /** Groups that wait for their turn or for memory, or that the core is still decoding. */
  readonly #restoring = new Set<Followed>();

  constructor(environment: FleetEnvironment, reader: GroupReader) {
    this.reader = reader;
    this.#environment = environment;
    this.intake = new Intake(environment);
  }

  get size(): number {
    return this.#groups.size;
  }

  /** The groups that wait to be decoded, or for room in a statement. */
  get loading(): number {
    return this.#restoring.size + this.#behind.size;
  }

  get isEmpty(): boolean {
    return this.#groups.size + this.#prefixes.size === 0;
  }

  get(key: string): Followed | undefined {
    return this.#groups.get(key);
  }

  follow(key: string): Followed {
    let followed = this.#groups.get(key);
    if (followed === undefined) {
      this.#groups.set(key, (followed = new Followed(key)));
      this.interest.set(key, false, true);
      this.#stale.add(followed);
    }
    return followed;
  }

  /** Follows a group, or all below a prefix, for some seconds at least. */
  use(selection: string, isPrefix: boolean): void {
    (isPrefix ? this.#prefix(selection) : this.follow(selection)).usedAt = performance.now();
  }

  /** Follows the groups whose keys start with a prefix until the returned function is called. */
  hold(selection: string): () => void {
    const prefix = this.#prefix(selection);
    prefix.holders++;
    let isHeld = true;
    return () => {
      if (isHeld) prefix.holders--;
      isHeld = false;
    };
  }

  #prefix(selection: string): Prefix {
    const prefix = this.#prefixes.get(selection) ?? { holders: 0, after: "", usedAt: 0 };
    this.#prefixes.set(selection, prefix);
    this.interest.set(selection, true, true);
    return prefix;
  }

  isBelowPrefix(key: string): boolean {
    return this.#prefixes.size > 0 && groupKeyPrefixes(key).some((prefix) => this.#prefixes.has(prefix));
  }

  markStale(followed: Followed): void {
    this.#stale.add(followed);
  }

  /** Has the current commit, or the next, compare a group with the journal. */
  doubt(followed: Followed, rejectsOwn = false): void {
    const { core, ended } = this.#environment;
    core.pipeline.ticket(true);
    if (this.suspects.size === 0) queueMicrotask(() => ended.aborted || core.flush());
    followed.isSuspect = true;
    followed.rejectsOwn ||= rejectsOwn;
    followed.revision++;
    this.suspects.add(followed);
    if (followed.failure === undefined) this.#behind.add(followed);
  }

  /** Another era begins. Groups that are not loaded leave the directory, because listing them again costs less than a read. */
  doubtAll(): void {
    this.intake.retireActors();
    for (const prefix of this.#prefixes.values()) prefix.after = "";
    for (const followed of this.#groups.values()) {
      followed.revision++;
      if (!this.#evict(followed)) this.doubt(followed);
    }
  }

  /** A commit has compared the group. Callers who came after its read began need one more. */
  trust(followed: Followed): void {
    followed.discarded = undefined;
    if (this.#isLoading(followed)) this.#restoring.add(followed);
    this.#recovered(followed);
    this.#behind.add(followed);
    this.dismiss(followed);
  }

  /** Hands a suspect group back to the rounds. */
  dismiss(followed: Followed): void {
    followed.isSuspect = followed.rejectsOwn = false;
    this.suspects.delete(followed);
    this.#stale.add(followed);
    this.#environment.wake();
  }

  /** Makes one group unavailable for a time. Returns the error that its callers get. */
  fail(followed: Followed, cause: Error, tookMs: number): Error {
    const group = decodeGroupKey(followed.key);
    const message = `group ${formatGroupId(group)} is unavailable until the database can read and write it: ${cause.message}`;
    const error = isMemoryShort(cause) ? cause : new ReplicationError("STORAGE_FAILED", message, { cause });
    const pauseMs = Math.max(backoffMs(followed.failures++, RETRY_MS, RETRY_MS_MAX), PAUSE_FACTOR * tookMs);
    if (followed.failure === undefined && error !== cause)
      this.#environment.notice("STORAGE_FAILED", message, { group });
    if (followed.failure === undefined && this.required.has(followed.key))
      queueMicrotask(() => this.#environment.interrupt());
    followed.failure = { error, retryAt: performance.now() + pauseMs };
    this.failed.add(followed);
    this.#stale.add(followed);
    this.#behind.delete(followed);
    return error;
  }

  #recovered(followed: Followed): void {
    if (!this.failed.delete(followed)) return;
    const { core } = this.#environment;
    const group = decodeGroupKey(followed.key);
    followed.failure = undefined;
    followed.onRecovered?.();
    followed.onRecovered = undefined;
    this.#environment.notice("STORAGE_RECOVERED", `group ${formatGroupId(group)} is available again`, { group });
    // Its clients were told that it is unavailable, and ask again on their next link.
    for (const { id } of core.peerTable.audience({ key: followed.key, domain: "" }).slice()) clientsOf(core)?.drop(id);
  }

  /** Why a group, or one below a prefix, is unavailable. */
  failureOf(selection: string, isPrefix = false): Error | undefined {
    if (this.failed.size === 0) return undefined;
    return (isPrefix ? [...this.failed].find(({ key }) => key.startsWith(selection)) : this.get(selection))?.failure
      ?.error;
  }

  /** Whether the core is still decoding a large group. */
  isRestoring(followed: Followed): boolean {
    return this.#restoring.has(followed) && this.#isLoading(followed);
  }

  #isLoading({ key, needsLoad }: Followed): boolean {
    return !needsLoad && this.#environment.core.groups.get(key)?.phase === "loading";
  }

  /** The core needs the content of a group. */
  load({ key }: Group): void {
    const followed = this.follow(key);
    followed.needsLoad = true;
    this.#stale.add(followed);
  }

  /** The core asks again when it next needs these groups. */
  failLoads(cause: unknown, all: Iterable<Followed> = this.#stale): void {
    const { core } = this.#environment;
    for (const followed of all) {
      const group = followed.needsLoad ? core.groups.get(followed.key) : undefined;
      followed.owesAnswers ||= group !== undefined;
      if (group !== undefined) core.loadFailed(group, new StorageError("IO", String(cause), { cause }));
    }
  }

  /** Takes the result of a poll. */
  note({ keys, hasGap }: Pick<SharedChanges, "keys" | "hasGap">): void {
    for (const key of keys) {
      const followed = this.#groups.get(key) ?? (this.isBelowPrefix(key) ? this.follow(key) : undefined);
      if (followed === undefined) continue;
      followed.sharedAt = performance.now();
      this.#stale.add(followed);
    }
    if (!hasGap) return;
    for (const followed of this.#groups.values()) this.#stale.add(followed);
    for (const prefix of this.#prefixes.values()) prefix.after = "";
  }

  /** Whether the last `catchUp` has left nothing to do for a group, below a prefix, or for any group that was read before. */
  isCurrent(selection: string | undefined, isPrefix: boolean): boolean {
    if (selection === undefined) return ![...this.#behind].some(({ read }) => read >= 0);
    if (!isPrefix) {
      const followed = this.#groups.get(selection);
      if (followed === undefined || followed.failure !== undefined) return followed !== undefined;
      return followed.read >= 0 && !this.#restoring.has(followed) && !this.#behind.has(followed);
    }
    const prefix = this.#prefixes.get(selection);
    return (
      prefix !== undefined &&
      prefix.after === undefined &&
      ![...this.#restoring, ...this.#behind].some(({ key }) => key.startsWith(selection))
    );
  }

  /** Whether the next round should begin at once. */
  get isBehind(): boolean {
    for (const { after } of this.#prefixes.values()) if (after !== undefined) return true;
    for (const followed of this.#stale)
      if ((followed.needsLoad || this.#behind.has(followed)) && this.#isDue(followed)) return true;
    return false;
  }

  /** Lists one page of each new prefix, and reads the groups that have changed. After a failure they remain to be read. */
  async catchUp(tails: Tails | undefined): Promise<void> {
    // What is followed from here on waits for the next round: a poll that has begun without it would skip its next writes.
    const [prefixes, stale] = [[...this.#prefixes], new Set(this.#stale)];
    const era = this.#environment.eras.count;
    for (const [selection, prefix] of prefixes)
      if (prefix.after !== undefined) for (const followed of await this.#list(selection, prefix)) stale.add(followed);
    for (const followed of this.#restoring) if (!this.isRestoring(followed)) this.#restored(followed);
    // The positions of the tails mean nothing in another era.
    if (era !== this.#environment.eras.count) return;
    const due = [...this.#stale].filter((followed) => stale.has(followed) && this.#isDue(followed));
    for (let again = await this.#read(due, { tails }); again.length > 0;) again = await this.#read(again, {});
    for (const followed of this.failed) {
      const { failure, discarded, isSuspect } = followed;
      this.failLoads(failure?.error, [followed]);
      followed.needsLoad = false;
      if (discarded !== undefined && !isSuspect && (failure?.retryAt ?? 0) <= performance.now()) this.doubt(followed);
    }
  }

  /** The directory lacks what was read of a group that has found no memory, so it must not answer for that group. */
  #restored(followed: Followed): void {
    this.#restoring.delete(followed);
    const group = this.#environment.core.groups.get(followed.key);
    if (!isMemoryShort(group?.failure)) return;
    followed.read = -1;
    this.fail(followed, group.failure, 0);
  }

  /** Reads the groups that permissions depend on, also during a round. `poll` is called before they are applied. */
  async readRequired(poll: () => Promise<void>): Promise<void> {
    const all = [...this.required].flatMap((key) => this.#groups.get(key) ?? []);
    for (let due = all.filter((followed) => followed.read >= 0 && this.#isDue(followed)); due.length > 0;)
      due = await this.#read(due, { poll });
  }

  #isDue(followed: Followed): boolean {
    const { isTrusted, failure } = followed;
    return (
      isTrusted && !this.#restoring.has(followed) && (failure === undefined || failure.retryAt <= performance.now())
    );
  }

  /** Returns the groups of the page. */
  async #list(selection: string, prefix: Prefix): Promise<Followed[]> {
    const range = { prefix: selection, after: prefix.after, limit: PAGE_ROWS, deleted: true };
    const { journal, eras, ended, health } = this.#environment;
    const era = eras.count;
    const rows = await journal.list(range);
    if (rows.length > 0) await this.#environment.pollForUsers();
    // Clients act on a deletion at once.
    if (rows.some(({ epoch }) => epoch % 2 === 0)) await journal.confirm?.();
    ended.throwIfAborted();
    if (era !== eras.count) return [];
    health.progress("rounds");
    for (const row of rows) {
      const followed = this.follow(row.key);
      if (this.#behind.has(followed) || this.failed.has(followed)) continue;
      if (this.intake.describe(followed, row)) this.#stale.delete(followed);
      else if (row.head > followed.read) this.#stale.add(followed);
    }
    prefix.after = rows.length < PAGE_ROWS ? undefined : rows.at(-1)?.key;
    return rows.map(({ key }) => this.follow(key));
  }

  /** Returns the groups that must be read again. */
  async #read(due: readonly Followed[], how: Pick<Reading, "poll" | "tails">): Promise<Followed[]> {
    const [again, left] = [[] as Followed[], new Set(due)];
    // An own append may mark a group again while it is read.
    for (const followed of due) this.#stale.delete(followed);
    try {
      await this.reader.read(due, {
        by: "rounds",
        ...how,
        fail: (...what) => void this.fail(...what),
        take: (followed, decoded) => {
          if (!(decoded === undefined ? this.intake.takeNothing(followed) : this.intake.take(followed, decoded)))
            return void again.push(followed);
          left.delete(followed);
          this.#behind.delete(followed);
          if (followed.failure !== undefined) followed.failures = 0;
          this.#recovered(followed);
          this.taken++;
          if (this.#isLoading(followed)) this.#restoring.add(followed);
        },
      });
    } finally {
      for (const followed of left) {
        if (this.#groups.get(followed.key) !== followed) continue;
        this.#stale.add(followed);
        if (followed.failure === undefined) this.#behind.add(followed);
      }
    }
    return again;
  }

  /** Removes from the directory what nobody needs. `clientPrefixes` are those that clients replicate. */
  sweep(clientPrefixes: ReadonlySet<string>): void {
    const { peerTable } = this.#environment.core;
    const unusedSince = performance.now() - KEEP_MS;
    for (const [selection, { holders, usedAt }] of this.#prefixes) {
      if (holders > 0 || usedAt >= unusedSince || clientPrefixes.has(selection)) continue;
      this.#prefixes.delete(selection);
      this.interest.set(selection, true, false);
    }
    for (const [key, followed] of this.#groups)
      if (!this.isBelowPrefix(key) && peerTable.audience({ key, domain: "" }).length === 0) this.#evict(followed);
  }

  /** Returns false for a group that is in use. */
  #evict(followed: Followed): boolean {
    const { core, counts, ties } = this.#environment;
    const { key, usedAt, needsLoad, isSuspect } = followed;
    if (usedAt >= performance.now() - KEEP_MS || needsLoad || isSuspect) return false;
    const group = core.groups.get(key);
    if (group !== undefined && !canLeave(followed, group)) return false;
    // The deletion of a subdocument counts only if its root is still deleted after a failover.
    if (ties.has(key)) return false;
    if (group !== undefined) {
      core.unseen.leaves(group, undefined);
      core.table.groups.leave(group);
      counts.evictions++;
    }
    membersOf(core)?.changes.drop(key);
    this.#groups.delete(key);
    this.interest.set(key, false, false);
    for (const set of [this.#stale, this.#behind, this.#restoring, this.failed]) set.delete(followed);
    return true;
  }
}

/** The core unloads a group only once it is committed. A deletion is committed once the journal has its epoch. */
function canLeave({ epoch }: Followed, group: Group): boolean {
  if (group.handles > 0 || group.watchers > 0 || group.phase === "active" || group.phase === "loading") return false;
  return epoch >= group.epoch - (group.epoch % 2);
}
