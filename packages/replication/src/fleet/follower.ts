// Keeps the directory in step with the shared journal, for the groups that this server needs.
import { StorageError, groupKeyPrefixes } from "@coppice/storage";
import type { SharedChanges } from "@coppice/storage/fleet";
import { membersOf } from "../core/member-protocol.ts";
import type { Group } from "../core/directory/group.ts";
import { type Decoded, decodeGroup } from "./decoded.ts";
import type { FleetEnvironment } from "./environment.ts";
import { Followed } from "./followed.ts";
import { Intake } from "./intake.ts";

/** Groups in one read, and rows in one page of a prefix. */
const READS_MAX = 256;
const PAGE_ROWS = 1000;
/** A group that was looked up stays this long. */
const KEEP_MS = 5000;

interface Prefix {
  /** How many callers hold it. Clients are not counted. */
  holders: number;
  /** The last key that was listed; undefined once all were. */
  after: string | undefined;
  usedAt: number;
}

/** Has no timers: `Rounds` calls `note`, `catchUp` and `sweep` in turn, so nothing falls between reading a group and following it. */
export class Follower {
  readonly intake: Intake;
  readonly #environment: FleetEnvironment;
  readonly #groups = new Map<string, Followed>();
  readonly #prefixes = new Map<string, Prefix>();
  /** Groups that must be read. */
  readonly #stale = new Set<Followed>();
  /** Large groups that the core is still decoding. */
  readonly #restoring = new Set<Followed>();

  constructor(environment: FleetEnvironment) {
    this.#environment = environment;
    this.intake = new Intake(environment);
  }

  get size(): number {
    return this.#groups.size;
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
    return prefix;
  }

  isBelowPrefix(key: string): boolean {
    return this.#prefixes.size > 0 && groupKeyPrefixes(key).some((prefix) => this.#prefixes.has(prefix));
  }

  markStale(followed: Followed): void {
    this.#stale.add(followed);
  }

  /** The core needs the content of a group. */
  load({ key }: Group): void {
    const followed = this.follow(key);
    followed.needsLoad = true;
    this.#stale.add(followed);
  }

  /** The core asks again when it next needs these groups. */
  failLoads(cause: unknown): void {
    const { core } = this.#environment;
    for (const { key, needsLoad } of this.#stale) {
      const group = needsLoad ? core.groups.get(key) : undefined;
      if (group !== undefined) core.loadFailed(group, new StorageError("IO", String(cause), { cause }));
    }
  }

  /** Takes the result of a poll. */
  note({ keys, hasGap }: SharedChanges): void {
    for (const key of keys) {
      const followed = this.#groups.get(key) ?? (this.isBelowPrefix(key) ? this.follow(key) : undefined);
      if (followed !== undefined) this.#stale.add(followed);
    }
    if (!hasGap) return;
    for (const followed of this.#groups.values()) this.#stale.add(followed);
    for (const prefix of this.#prefixes.values()) prefix.after = "";
  }

  /** Whether the last `catchUp` has left nothing to do for a group, or below a prefix. */
  isCurrent(selection: string, isPrefix: boolean): boolean {
    if (!isPrefix) {
      const followed = this.#groups.get(selection);
      return followed !== undefined && followed.read >= 0 && !this.#restoring.has(followed);
    }
    const prefix = this.#prefixes.get(selection);
    return (
      prefix !== undefined &&
      prefix.after === undefined &&
      ![...this.#restoring].some(({ key }) => key.startsWith(selection))
    );
  }

  /** Whether the next round should begin at once. */
  get isBehind(): boolean {
    for (const { after } of this.#prefixes.values()) if (after !== undefined) return true;
    for (const followed of this.#stale) if (followed.needsLoad) return true;
    return false;
  }

  /** Lists one page of each new prefix, and reads the groups that have changed. After a failure they remain to be read. */
  async catchUp(): Promise<void> {
    for (const [selection, prefix] of this.#prefixes)
      if (prefix.after !== undefined) await this.#list(selection, prefix);
    const { groups } = this.#environment.core;
    for (const followed of this.#restoring)
      if (!isRestoring(followed, groups.get(followed.key))) this.#restoring.delete(followed);
    const due = [...this.#stale].filter((followed) => !this.#restoring.has(followed));
    // A group that must be read again is added to the end.
    for (let at = 0; at < due.length;) {
      const batch = due.slice(at, at + READS_MAX);
      at += batch.length;
      // An own append may mark a group again while it is read.
      for (const followed of batch) this.#stale.delete(followed);
      try {
        due.push(...(await this.#read(batch)));
      } catch (error) {
        for (const followed of due.slice(at - batch.length)) this.#stale.add(followed);
        throw error;
      }
    }
  }

  async #list(selection: string, prefix: Prefix): Promise<void> {
    const range = { prefix: selection, after: prefix.after, limit: PAGE_ROWS, deleted: true };
    const rows = await this.#environment.journal.list(range);
    this.#environment.ended.throwIfAborted();
    for (const row of rows) {
      const followed = this.follow(row.key);
      if (this.intake.describe(followed, row)) this.#stale.delete(followed);
      else if (row.head > followed.read) this.#stale.add(followed);
    }
    prefix.after = rows.length < PAGE_ROWS ? undefined : rows.at(-1)?.key;
  }

  /** Returns the groups that must be read again. */
  async #read(batch: readonly Followed[]): Promise<Followed[]> {
    const { core, journal, counts, ended } = this.#environment;
    const reads = batch.map(({ key, read, needsLoad, needsWhole, needsOlder }) => ({
      key,
      after: needsLoad || needsWhole || needsOlder ? -1 : read,
      older: needsOlder,
    }));
    const whole = new Set(reads.filter(({ after }) => after <= 0).map(({ key }) => key));
    const heads = batch.map(({ head }) => head);
    counts.reads++;
    const found = new Map<string, Decoded>();
    const unpacking: Promise<unknown>[] = [];
    for (const row of await journal.read(reads)) {
      const decoded = decodeGroup(row, whole.has(row.key));
      if (decoded instanceof Promise) unpacking.push(decoded.then((unpacked) => found.set(row.key, unpacked)));
      else found.set(row.key, decoded);
    }
    if (unpacking.length > 0) await Promise.all(unpacking);
    ended.throwIfAborted();
    const again: Followed[] = [];
    let at = 0;
    for (const followed of batch) {
      const decoded = found.get(followed.key);
      if ((decoded?.row.head ?? 0) < (heads[at++] ?? 0))
        throw new StorageError(
          "LOCKED",
          "the fleet's database has lost commits, as after a restore; restart this server",
        );
      if (!(decoded === undefined ? this.intake.takeNothing(followed) : this.intake.take(followed, decoded)))
        again.push(followed);
      if (isRestoring(followed, core.groups.get(followed.key))) this.#restoring.add(followed);
    }
    core.flush();
    return again;
  }

  /** Removes from the directory what nobody needs. `clientPrefixes` are those that clients replicate. */
  sweep(clientPrefixes: ReadonlySet<string>): void {
    const { core, counts } = this.#environment;
    const unusedSince = performance.now() - KEEP_MS;
    for (const [selection, { holders, usedAt }] of this.#prefixes)
      if (holders === 0 && usedAt < unusedSince && !clientPrefixes.has(selection)) this.#prefixes.delete(selection);
    for (const followed of this.#groups.values()) {
      const { key, usedAt, needsLoad } = followed;
      if (
        usedAt >= unusedSince ||
        needsLoad ||
        this.isBelowPrefix(key) ||
        core.peerTable.audience({ key, domain: "" }).length > 0
      )
        continue;
      const group = core.groups.get(key);
      if (group !== undefined && !canLeave(followed, group)) continue;
      if (group !== undefined) {
        core.unseen.leaves(group, undefined);
        core.table.groups.leave(group);
        counts.evictions++;
      }
      membersOf(core)?.changes.drop(key);
      this.#groups.delete(key);
      this.#stale.delete(followed);
      this.#restoring.delete(followed);
    }
  }
}

function isRestoring({ needsLoad }: Followed, group: Group | undefined): boolean {
  return !needsLoad && group?.phase === "loading";
}

/** The core unloads a group only once it is committed. A deletion is committed once the journal has its epoch. */
function canLeave({ epoch }: Followed, group: Group): boolean {
  if (group.handles > 0 || group.watchers > 0 || group.phase === "active" || group.phase === "loading") return false;
  return epoch >= group.epoch - (group.epoch % 2);
}
