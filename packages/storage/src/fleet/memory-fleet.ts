// The journal of a fleet within one process, for tests.
import { StorageError } from "../error.ts";
import { EraEnded } from "./failures.ts";
import type {
  ClaimAnswer,
  KeepOptions,
  KeptRecord,
  ListedRow,
  SharedAppend,
  SharedChanges,
  SharedClaim,
  SharedCompaction,
  SharedGroup,
  SharedJournal,
  SharedNote,
  SharedPart,
  SharedRange,
  SharedRead,
  SharedSnapshot,
} from "./shared-journal.ts";

/** How long the feed keeps a commit. */
const FEED_MS = 240_000;

interface HeldGroup {
  readonly key: string;
  readonly type: string;
  readonly epoch: number;
  head: number;
  base: number;
  cut: number;
  /** By position. */
  readonly entries: Map<number, Uint8Array>;
  newest?: SharedSnapshot | undefined;
  older?: SharedSnapshot | undefined;
}

interface HeldRecord {
  readonly owner?: string | undefined;
  readonly body?: Uint8Array | undefined;
  readonly until: number;
}

interface FeedRow extends Pick<SharedChanges, "keys" | "notes" | "kinds"> {
  readonly writer: SharedJournal;
  readonly time: number;
}

/** What stands for the database. Each server gets its own handle from {@link MemoryFleet.journal}. */
export interface MemoryFleet {
  journal(): SharedJournal;
  /** Begins another era, as a crash of the database does: every open handle fails with `LOCKED` until it rejoins. */
  crash(): void;
  /** Copies the contents. The returned function restores that copy, and begins another era. */
  backUp(): () => void;
}

/** A fleet in memory, for tests. `now` is the clock by which records, claims and cursors expire; default `Date.now`. */
export function memoryFleet(now: () => number = Date.now): MemoryFleet {
  const contents = new Contents(now);
  return {
    journal: () => new MemoryJournal(contents),
    crash: () => void contents.era++,
    backUp: () => contents.backUp(),
  };
}

class Contents {
  readonly id = Array.from(crypto.getRandomValues(new Uint8Array(32)), (byte) => (byte % 16).toString(16)).join("");
  groups = new Map<string, HeldGroup>();
  /** By kind, then by name. */
  #kept = new Map<string, Map<string, HeldRecord>>();
  readonly #feed: FeedRow[] = [];
  /** How many rows were removed from the start of the feed. */
  #trimmed = 0;
  era = 0;
  readonly now: () => number;

  constructor(now: () => number) {
    this.now = now;
  }

  backUp(): () => void {
    const copy = structuredClone([this.groups, this.#kept] as const);
    return () => {
      [this.groups, this.#kept] = structuredClone(copy);
      this.era++;
    };
  }

  kept(kind: string): Map<string, HeldRecord> {
    const records = this.#kept.get(kind) ?? new Map<string, HeldRecord>();
    this.#kept.set(kind, records);
    return records;
  }

  unexpired(kind: string, name: string): HeldRecord | undefined {
    const record = this.kept(kind).get(name);
    return record !== undefined && record.until > this.now() ? record : undefined;
  }

  announce(
    writer: SharedJournal,
    keys: readonly string[],
    notes: readonly SharedNote[],
    kinds: readonly string[],
  ): void {
    const time = this.now();
    this.#feed.push({ writer, keys, notes, kinds, time });
    const expired = this.#feed.findIndex((row) => row.time >= time - FEED_MS);
    this.#trimmed += this.#feed.splice(0, expired).length;
  }

  changes(reader: SharedJournal, since: string | undefined): SharedChanges {
    const cursor = String(this.#trimmed + this.#feed.length);
    const hasGap = since === undefined || Number(since) < this.#trimmed;
    const rows = hasGap ? [] : this.#feed.slice(Number(since) - this.#trimmed);
    const others = rows.filter(({ writer }) => writer !== reader);
    const kinds = rows.flatMap((row) => row.kinds);
    return {
      cursor,
      hasGap,
      kinds,
      keys: others.flatMap(({ keys }) => keys),
      notes: others.flatMap(({ notes }) => notes),
    };
  }

  /** Returns the new head; undefined if the part is refused. */
  refuses({ key, type, epoch, snapshot }: SharedPart): boolean {
    const group = this.groups.get(key);
    if (group === undefined || epoch > group.epoch) return false;
    return epoch < group.epoch || type !== group.type || epoch % 2 === 0 || snapshot !== undefined;
  }

  add(part: SharedPart): number | undefined {
    if (this.refuses(part)) return undefined;
    const { key, type, epoch, entry, snapshot } = part;
    let group = this.groups.get(key);
    if (group === undefined || epoch > group.epoch) {
      const head = (group?.head ?? 0) + (snapshot === undefined ? 0 : 1);
      group = { key, type, epoch, head, base: head, cut: head, entries: new Map(), newest: snapshot };
      this.groups.set(key, group);
    }
    group.head++;
    if (entry !== undefined) group.entries.set(group.head, entry.slice());
    return group.head;
  }
}

class MemoryJournal implements SharedJournal {
  readonly name = "memory";
  readonly #contents: Contents;
  /** Undefined while it is not open. */
  #era: number | undefined;

  constructor(contents: Contents) {
    this.#contents = contents;
  }

  get era(): string | undefined {
    return this.#era?.toString();
  }

  get #checked(): Contents {
    if (this.#era === undefined) throw new StorageError("NOT_OPEN", "the fleet's journal is not open");
    if (this.#era === this.#contents.era) return this.#contents;
    throw new EraEnded("the fleet's database");
  }

  async open(): Promise<{ readonly id: string }> {
    this.#era = this.#contents.era;
    return { id: this.#contents.id };
  }

  async rejoin(): Promise<void> {
    if (this.#era !== undefined) this.#era = this.#contents.era;
  }

  async close(): Promise<void> {
    this.#era = undefined;
  }

  async append(append: SharedAppend): Promise<ReadonlyMap<string, number>> {
    const { parts = [], required = [], notes = [], claims = [], records } = append;
    const contents = this.#checked;
    if (parts.some((part) => contents.refuses(part) && required.includes(part.key)))
      throw new StorageError("LOCKED", "a required part was refused");
    if (claims.some(({ kind, name, owner }) => contents.kept(kind).get(name)?.owner !== owner))
      throw new StorageError("LOCKED", "another server has taken over a claim of this one");
    for (const { kind, name, owner, body, lifetimeMs } of claims)
      contents.kept(kind).set(name, { owner, body, until: contents.now() + lifetimeMs });
    const heads = new Map<string, number>();
    for (const part of parts) {
      const head = contents.add(part);
      if (head !== undefined) heads.set(part.key, head);
    }
    for (const { kind, name, owner, part } of claims)
      if (part !== undefined && !heads.has(part))
        contents.kept(kind).set(name, { owner, body: undefined, until: contents.now() + 30_000 });
    for (const { name, body, part } of records?.changes ?? []) {
      const kept = contents.kept(records?.kind ?? "");
      if (body === undefined) kept.delete(name);
      else if (part === undefined || heads.has(part)) kept.set(name, { body, until: Infinity });
    }
    if (heads.size + notes.length > 0) contents.announce(this, [...heads.keys()], notes, []);
    return heads;
  }

  async poll(cursor: string | undefined): Promise<SharedChanges> {
    return this.#checked.changes(this, cursor);
  }

  async read(reads: readonly SharedRead[]): Promise<readonly SharedGroup[]> {
    const { groups } = this.#checked;
    return reads.flatMap(({ key, after, older = false }) => {
      const group = groups.get(key);
      if (group === undefined) return [];
      const { type, epoch, head, base, cut } = group;
      const start = older ? cut : base;
      const from = after < cut ? start : after;
      const snapshot = after < cut ? group[older && cut < base ? "older" : "newest"] : undefined;
      const entries = [...group.entries].filter(([position]) => position > from).map(([, entry]) => entry);
      return [{ key, type, epoch, head, base, cut, snapshot, entries }];
    });
  }

  async compact({ key, epoch, position, snapshot }: SharedCompaction): Promise<boolean> {
    const group = this.#checked.groups.get(key);
    if (group?.epoch !== epoch || position <= group.base || position > group.head) return false;
    Object.assign(group, { cut: group.base, base: position, older: group.newest, newest: snapshot });
    for (const held of group.entries.keys()) if (held <= group.cut) group.entries.delete(held);
    return true;
  }

  async list(range: SharedRange & { readonly deleted?: boolean | undefined }): Promise<readonly ListedRow[]> {
    const groups = pageOf(this.#checked.groups, range, ({ epoch }) => range.deleted === true || epoch % 2 === 1);
    return groups.map(([key, { type, epoch, head, base, cut, newest }]) => ({
      key,
      type,
      epoch,
      head,
      base,
      cut,
      meta: head === base ? newest?.meta : undefined,
    }));
  }

  async now(): Promise<number> {
    return this.#checked.now();
  }

  async readKept(kind: string, name: string): Promise<Uint8Array | undefined> {
    return this.#checked.unexpired(kind, name)?.body;
  }

  async listKept(kind: string, range: SharedRange): Promise<readonly KeptRecord[]> {
    const contents = this.#checked;
    const records = pageOf(
      contents.kept(kind),
      range,
      ({ body, until }) => body !== undefined && until > contents.now(),
    );
    return records.flatMap(([name, { body }]) => (body === undefined ? [] : [{ kind, name, body }]));
  }

  async keep({ kind, name, body }: KeptRecord, options: KeepOptions = {}): Promise<boolean> {
    const contents = this.#checked;
    if (options.ifAbsent === true && contents.unexpired(kind, name) !== undefined) return false;
    contents.kept(kind).set(name, { body: body.slice(), until: contents.now() + (options.lifetimeMs ?? Infinity) });
    if (options.announce === true) contents.announce(this, [], [], [kind]);
    return true;
  }

  async removeKept(kind: string, name: string, options: Pick<KeepOptions, "announce"> = {}): Promise<boolean> {
    const contents = this.#checked;
    if (contents.unexpired(kind, name)?.body === undefined) return false;
    if (options.announce === true) contents.announce(this, [], [], [kind]);
    return contents.kept(kind).delete(name);
  }

  async claim({ kind, name, owner, lifetimeMs }: SharedClaim): Promise<ClaimAnswer> {
    const contents = this.#checked;
    const held = contents.unexpired(kind, name);
    if (held?.body !== undefined) return held.body;
    if (held !== undefined && held.owner !== owner) return "busy";
    contents.kept(kind).set(name, { owner, until: contents.now() + lifetimeMs });
    return "claimed";
  }

  async release({ kind, name, owner }: Omit<SharedClaim, "lifetimeMs">): Promise<void> {
    const records = this.#checked.kept(kind);
    const held = records.get(name);
    if (held?.owner === owner && held.body === undefined) records.delete(name);
  }
}

function pageOf<Item>(
  items: ReadonlyMap<string, Item>,
  range: SharedRange,
  counts: (item: Item) => boolean,
): [string, Item][] {
  const { prefix = "", after = "", limit } = range;
  const matching = [...items].filter(([name, item]) => name.startsWith(prefix) && name > after && counts(item));
  return matching.toSorted(([a], [b]) => (a < b ? -1 : 1)).slice(0, limit);
}
