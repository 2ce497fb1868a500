// Keeps the records of feeds as kept records of the kind `feed`, named feed + `/` + kind + group key + tag.
import { type KeptRecord, type SharedAppend, type SharedJournal, allKept } from "@coppice/storage/fleet";
import { encodeJson } from "../../basics/bytes.ts";
import type { FleetServer } from "../../roles/fleet/fleet-server.ts";
import type { Driver } from "../../node/driver.ts";
import type { Authors } from "./authors.ts";
import { type FeedRecord, type RecordKind, USERS, decodeBody } from "./records.ts";
import { type FeedBoard, type FeedSource, LEASE_MS, type SourceEvents, type UserRecord } from "./source.ts";

const [KIND, CLAIM, BOARD] = ["feed", "consumer", "feed-status"];
const PAGE = 1000;
/** No key begins with this. Holding it keeps the server polling, without reading any group. */
const NO_GROUP = "~";

export class FleetSource implements FeedSource {
  /** Less than on a node, because polls and reads add to the delay. */
  readonly batchMs: number = 100;
  readonly isExclusive: boolean = false;
  readonly board: FeedBoard = {
    read: async <Body>(name: string) => {
      const body = await this.#fleet.journal.readKept(BOARD, name);
      return body && (decodeBody(body) as Body);
    },
    post: async (name, body, lifetimeMs) => {
      await this.#fleet.journal.keep({ kind: BOARD, name, body: encodeJson(body) }, { lifetimeMs });
    },
  };
  readonly #driver: Driver;
  readonly #fleet: FleetServer;
  /** The feeds that this server delivers. */
  readonly #claimed = new Map<string, { readonly selection: string; readonly release: () => void }>();

  constructor(driver: Driver, fleet: FleetServer) {
    this.#driver = driver;
    this.#fleet = fleet;
  }

  get generation(): number {
    return this.#fleet.stats().reloads;
  }

  eraOf(): string | undefined {
    return this.#fleet.journal.era;
  }

  isCleanRestart(former: string | undefined, era: string | undefined): boolean {
    return former !== era && former?.split(" ")[0] === era?.split(" ")[0];
  }

  /** Methods that replace those of the server's journal: they add the notes of users to appends, and report changes. */
  observe(journal: SharedJournal, authors: Authors, events: SourceEvents): Pick<SharedJournal, "append" | "poll"> {
    return {
      append: async (append) => {
        const epochs = new Map(append.parts?.map(({ key, epoch }) => [key, epoch]));
        if (epochs.size === 0) return await journal.append(append);
        // Only the commit in progress appends parts.
        const notes = authors.recordsOf(this.#driver.core.pipeline.ticket(false) - 1, (key) => epochs.get(key) ?? 0);
        try {
          return await journal.append(notes.length === 0 ? append : { ...append, records: changesOf(notes, true) });
        } finally {
          for (const key of epochs.keys()) events.changed(key);
        }
      },
      poll: async (cursor, interest) => {
        // Each time, because the follower removes a prefix that it no longer needs itself.
        for (const { selection } of this.#claimed.values()) interest?.set(selection, true, true);
        const changes = await journal.poll(cursor, interest);
        for (const key of changes.keys) events.changed(key);
        if (changes.hasGap) events.missed();
        return changes;
      },
    };
  }

  async claim(feed: string, owner: string, selection: string): Promise<boolean> {
    const fleet = this.#fleet;
    if (fleet.isStalled) return false;
    if ((await fleet.journal.claim({ kind: CLAIM, name: feed, owner, lifetimeMs: LEASE_MS })) !== "claimed")
      return false;
    if (!this.#claimed.has(feed)) this.#claimed.set(feed, { selection, release: fleet.hold(NO_GROUP) });
    return true;
  }

  async release(feed: string, owner: string): Promise<void> {
    this.#claimed.get(feed)?.release();
    this.#claimed.delete(feed);
    await this.#fleet.journal.release({ kind: CLAIM, name: feed, owner });
  }

  async list<Body>(feed: string, kind: RecordKind): Promise<FeedRecord<Body>[]> {
    const kept = await allKept(this.#fleet.journal, KIND, `${feed}/${kind}`);
    return kept.map((record) => recordOf(feed, kind, record));
  }

  /** One statement, unless there is a backlog: then each page begins at the next group that is wanted. */
  async users(feed: string, keys: readonly string[]): Promise<UserRecord[]> {
    const [prefix, wanted, sorted] = [`${feed}/${USERS}`, new Set(keys), keys.toSorted()];
    const limit = Math.min(PAGE, 64 * keys.length);
    const records: UserRecord[] = [];
    for (let [next, after] = [sorted[0], ""]; next !== undefined;) {
      if (after < prefix + next) after = prefix + next;
      const page = await this.#fleet.journal.listKept(KIND, { prefix, after, limit });
      for (const record of page) if (wanted.has(keyIn(feed, record.name))) records.push(recordOf(feed, USERS, record));
      after = page[limit - 1]?.name ?? "";
      const last = keyIn(feed, after);
      next = after === "" ? undefined : sorted.find((key) => key >= last);
    }
    return records;
  }

  async write(records: readonly FeedRecord[], owner?: string): Promise<void> {
    const name = records[0]?.feed ?? "";
    const claims = owner === undefined ? [] : [{ kind: CLAIM, name, owner, lifetimeMs: LEASE_MS }];
    await this.#fleet.journal.append({ claims, records: changesOf(records, false) });
  }

  async scan(...[prefix, delivered, found]: Parameters<FeedSource["scan"]>): Promise<void> {
    // From here on, polls report what the list misses.
    await this.#fleet.round();
    for (let after: string | undefined = ""; after !== undefined;) {
      const range: Parameters<SharedJournal["list"]>[0] = { prefix, after, limit: PAGE, deleted: true };
      const rows = await this.#fleet.journal.list(range);
      for (const { key, head } of rows) found(key, head === delivered.get(key)?.head);
      after = rows[PAGE - 1]?.key;
    }
  }

  async isEmpty(prefix: string): Promise<boolean> {
    return (await this.#fleet.journal.list({ prefix, after: "", limit: 1, deleted: true })).length === 0;
  }

  async find<Result>(key: string, signal: AbortSignal, use: () => Promise<Result>): Promise<Result> {
    await this.#fleet.lookUp(key, false, signal);
    return await this.#fleet.found(use);
  }

  mark(key: string): ReturnType<FeedSource["mark"]> {
    const followed = this.#fleet.follower.follow(key);
    const { revision, isTrusted, read, isDamaged } = followed;
    if (isDamaged) throw new Error('its journal is damaged; run "coppice check --fleet"');
    const { generation } = this;
    const loaded = this.#driver.core.groups.get(key)?.engine;
    // A call may wait for long, and must not keep an unloaded group in memory. A rollback also changes the revision.
    const [weak, latest] = [loaded && new WeakRef(loaded), loaded?.latest ?? []];
    const isRefused = (): boolean => {
      const engine = weak?.deref();
      return engine !== undefined && this.#fleet.refusalOf(engine, latest) !== undefined;
    };
    return {
      head: read,
      holds: () =>
        isTrusted && read >= 0 && revision === followed.revision && generation === this.generation && !isRefused(),
    };
  }

  async sync(): Promise<void> {
    await this.#fleet.journal.confirm?.();
  }
}

function changesOf(records: readonly FeedRecord[], needsPart: boolean): NonNullable<SharedAppend["records"]> {
  const changes = records.map(({ feed, kind, key, tag, body }) => ({
    name: `${feed}/${kind}${key}${tag}`,
    body: body === undefined ? undefined : encodeJson(body),
    part: needsPart ? key : undefined,
  }));
  return { kind: KIND, changes };
}

/** Keys end with `!`, and tags have none. */
function keyIn(feed: string, name: string): string {
  return name.slice(feed.length + 2, name.lastIndexOf("!") + 1);
}

function recordOf<Body>(feed: string, kind: RecordKind, { name, body }: KeptRecord): FeedRecord<Body> {
  const tag = name.slice(name.lastIndexOf("!") + 1);
  return { feed, kind, key: keyIn(feed, name), tag, body: decodeBody(body) as Body };
}
