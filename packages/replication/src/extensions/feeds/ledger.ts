// What the consumer of a feed knows about its sink, and how it notices that the sink is ahead of a restored storage.
import { encodeGroupId } from "@coppice/storage";
import type { FeedSink, FeedVersion } from "../../node/feed.ts";
import {
  DELIVERED,
  DOUBT,
  type Delivered,
  type FeedRecord,
  type FeedState,
  START_OVER,
  STATE,
  doubtOf,
  removal,
} from "./records.ts";
import type { FeedSource, UserRecord } from "./source.ts";
import { ABSENT } from "./versions.ts";

const RESERVED_POSITIONS = 1_000_000;
const WRITTEN_MAX = 1000;
/** Notes of users are read again until their removal is stored. */
const UNSTORED_MAX = 200;

/** Writes any number of records in order, but not atomically. */
export async function writeAll(source: FeedSource, records: readonly FeedRecord[], owner?: string): Promise<void> {
  for (let at = 0; at < records.length; at += WRITTEN_MAX)
    await source.write(records.slice(at, at + WRITTEN_MAX), owner);
}

/** Has the sink store a position, and returns the highest that it was ever given. */
export type Reserve = (position: number) => Promise<number>;

/** The acknowledgements that a term could not store. Each term has another ceiling. */
export interface Unstored {
  readonly ceiling: number;
  readonly records: readonly FeedRecord[];
}

/** What a new term knows apart from the stored records. */
export interface Evidence {
  /** The highest position of which the sink or this process knows. */
  readonly floor: number;
  /** What the sink says that it has, if it can tell. */
  readonly held: readonly FeedVersion[] | undefined;
  /** Whether the storage had none of the feed's groups when this node started. */
  readonly wasEmpty: boolean;
  /** The era from which this server has seen the database restart into the present one. */
  readonly formerEra: string | undefined;
  /** Of this server's last term. */
  readonly unstored: Unstored | undefined;
}

/** Lasts as long as one claim. */
export class Ledger {
  readonly delivered: Map<string, Delivered> = new Map();
  /** The stored doubts, by group and tag. */
  readonly doubts: Map<string, Map<string, FeedRecord>> = new Map();
  /** The requests to start over that the next term must carry out. */
  readonly restarts: Map<string, FeedRecord> = new Map();
  position = 0;
  /** Whether this describes the sink. */
  isComplete = false;
  readonly #feed: string;
  readonly #sink: FeedSink;
  readonly #source: FeedSource;
  readonly #owner: string;
  readonly #generation: number;
  readonly #reserve: Reserve | undefined;
  #state: FeedState = { ceiling: 0, selection: "", era: undefined };
  /** Acknowledgements that count already, by {@link nameOf}. */
  readonly #unstored = new Map<string, FeedRecord>();
  #turn: Promise<unknown> = Promise.resolve();

  constructor(feed: string, sink: FeedSink, source: FeedSource, owner: string, reserve: Reserve | undefined) {
    this.#reserve = reserve;
    this.#sink = sink;
    this.#feed = feed;
    this.#source = source;
    this.#owner = owner;
    this.#generation = source.generation;
  }

  async readDelivered(): Promise<void> {
    for (const { key, body } of await this.#source.list<Delivered>(this.#feed, DELIVERED))
      this.delivered.set(key, body);
  }

  get unstored(): Unstored {
    return { ceiling: this.#state.ceiling, records: [...this.#unstored.values()] };
  }

  /** Returns whether the storage may have been restored. */
  async load(evidence: Evidence): Promise<boolean> {
    const { floor, held, wasEmpty, unstored } = evidence;
    const [source, feed, { home, selection }] = [this.#source, this.#feed, this.#sink];
    const era = source.eraOf(this.#sink);
    // There are several after a crash while the feed moved to another domain.
    const states = await source.list<FeedState>(feed, STATE);
    const state = states.toSorted((a, b) => b.body.ceiling - a.body.ceiling)[0]?.body;
    await this.readDelivered();
    await this.readDoubts();
    const isRestarted = state !== undefined && this.#hasOnlyRestarted(state, era, evidence);
    if (isRestarted && unstored?.ceiling === state.ceiling) await this.write(unstored.records);
    // The stored ceiling counts too, because the sink may have been restored.
    this.position = Math.max(floor, state?.ceiling ?? 0);
    if (held !== undefined) await this.doubt(this.#differences(held, (this.#reserve && state?.staleBelow) ?? 0));
    // Nothing that was stored or remembered in another era describes the sink: a restore erases the traces of later deliveries.
    const isRestored = state !== undefined && state.era !== era && !isRestarted;
    // A storage that was restored from an export has groups, but no records of feeds. An empty one may be the wrong one, or a
    // member that has yet to join. It must not prune, because the right one would not know that the sink was emptied.
    const isNew = state === undefined ? !wasEmpty : state.selection !== selection;
    const isUnordered = this.#reserve === undefined;
    // A sink that has had positions before has acknowledged the changes without one, but ignored them.
    const gainsOrder = state?.isUnordered === true && !isUnordered;
    const startsOver = isRestored || isNew || gainsOrder || this.restarts.size > 0;
    if (startsOver) await this.doubt([...this.delivered.keys()]);
    this.#state = {
      ...(startsOver ? { staleBelow: this.nextPosition() } : state),
      ceiling: 0,
      selection,
      era,
      formerEra: state?.era === era ? state?.formerEra : state?.era,
      isUnordered,
    };
    await this.#raiseCeiling();
    await this.write([...this.restarts.values(), ...states.filter(({ key }) => key !== home)].map(removal));
    this.isComplete = true;
    return isRestored;
  }

  /**
   * A copy of a cleanly stopped database looks like the original, which may have had later terms. Each of those has reserved
   * higher positions at the sink. Without `reserve`, only a server that has seen the restart can vouch for it.
   */
  #hasOnlyRestarted(state: FeedState, era: string | undefined, { floor, formerEra }: Evidence): boolean {
    if (this.#source.isCleanRestart?.(state.era, era) !== true) return false;
    return this.#reserve === undefined ? formerEra === state.era : floor <= state.ceiling;
  }

  /** Without the sink's help, positions would fall in a restore. They are then all 0, so that no sink ignores a change. */
  nextPosition(): number {
    return this.#reserve === undefined ? 0 : ++this.position;
  }

  /** The position for a prune that is due; see {@link FeedState.staleBelow}. */
  get staleBelow(): number | undefined {
    return this.#state.isPruned === true ? undefined : this.#state.staleBelow;
  }

  async pruned(): Promise<void> {
    await this.#storeState({ isPruned: true });
  }

  #differences(held: readonly FeedVersion[], staleBelow: number): string[] {
    const other = new Map(held.map((each) => [encodeGroupId(each.group), each]));
    // A sink need not remember deleted groups.
    const content = (version = ABSENT): string => (/^\d+$/.test(version) ? ABSENT : version);
    const keys = new Set([...this.delivered.keys(), ...other.keys()]);
    return [...keys].filter((key) => {
      const delivered = this.delivered.get(key);
      const [own, theirs] = [content(delivered?.sent ?? delivered?.version), other.get(key)];
      // All unfinished deliveries have the empty version. Only the position shows that the sink has kept its part.
      if (own === "" && (theirs?.position ?? 0) < (delivered?.rest?.position || Infinity)) return true;
      // A restored sink may have the right content at a position that a due or late prune removes.
      return own !== content(theirs?.version) || (own !== ABSENT && (theirs?.position ?? 0) < staleBelow);
    });
  }

  /** Returns the groups of which other servers have stored new doubts. */
  readDoubts(): Promise<string[]> {
    return this.#inTurn(async () => {
      const all = this.#remaining(await this.#source.list(this.#feed, DOUBT));
      const added = all.filter(({ key, tag }) => this.doubts.get(key)?.has(tag) !== true);
      this.#apply(added);
      return added.map(({ key }) => key);
    });
  }

  /** The notes of some groups that have not been acknowledged. */
  users(keys: readonly string[]): Promise<UserRecord[]> {
    return this.#inTurn(async () => this.#remaining(await this.#source.users(this.#feed, keys)));
  }

  #remaining<Stored extends FeedRecord>(records: Stored[]): Stored[] {
    return this.#unstored.size === 0 ? records : records.filter((record) => !this.#unstored.has(nameOf(record)));
  }

  /** The next change of each group will be whole, also after a crash. */
  doubt(keys: readonly string[]): Promise<void> {
    return this.write(keys.filter((key) => !this.doubts.has(key)).map((key) => doubtOf(this.#feed, key)));
  }

  /** Makes sure that no successor uses the positions so far. */
  async reserve(): Promise<void> {
    if (this.position > this.#state.ceiling) await this.#raiseCeiling();
  }

  /** The sink gets the reservation first. The write then proves that the claim still held, so every successor asks the sink later. */
  async #raiseCeiling(): Promise<void> {
    const ceiling = this.position + RESERVED_POSITIONS;
    await this.#reserve?.(ceiling);
    await this.#storeState({ ceiling });
  }

  /** One at a time, so that no change undoes another. */
  #storeState(change: Partial<FeedState>): Promise<void> {
    return this.#inTurn(async () => {
      const body = { ...this.#state, ...change, ceiling: Math.max(this.#state.ceiling, change.ceiling ?? 0) };
      await this.#store([{ feed: this.#feed, kind: STATE, key: this.#sink.home, tag: "", body }]);
      this.#state = body;
    });
  }

  /** Counts at once, and is stored with a later write. A crash before that only repeats the delivery. */
  async acknowledge(records: readonly FeedRecord[]): Promise<void> {
    this.#checkGeneration();
    this.#apply(records);
    for (const record of records) this.#unstored.set(nameOf(record), record);
    if (this.#unstored.size > UNSTORED_MAX) await this.flush();
  }

  async flush(): Promise<void> {
    if (this.#unstored.size > 0) await this.#inTurn(() => this.#store([]));
  }

  async write(records: readonly FeedRecord[]): Promise<void> {
    if (records.length > 0) await this.#inTurn(() => this.#store(records));
  }

  async #store(records: readonly FeedRecord[]): Promise<void> {
    this.#checkGeneration();
    const acknowledged = [...this.#unstored];
    await writeAll(this.#source, [...acknowledged.map(([, record]) => record), ...records], this.#owner);
    for (const [name, record] of acknowledged) if (this.#unstored.get(name) === record) this.#unstored.delete(name);
    this.#apply(records);
  }

  /** A restored database may have the same claim, but other events at the same positions. */
  #checkGeneration(): void {
    if (this.#generation !== this.#source.generation)
      throw new Error("the database has restarted, failed over or been restored");
  }

  #inTurn<Result>(work: () => Promise<Result>): Promise<Result> {
    const result = this.#turn.then(work);
    this.#turn = result.catch(() => {});
    return result;
  }

  #apply(records: readonly FeedRecord[]): void {
    for (const record of records) {
      const { kind, key, tag, body } = record;
      if (kind === DELIVERED && body === undefined) this.delivered.delete(key);
      else if (kind === DELIVERED) this.delivered.set(key, body as Delivered);
      if (kind !== DOUBT) continue;
      if (tag.startsWith(START_OVER)) {
        if (body === undefined) this.restarts.delete(tag);
        else this.restarts.set(tag, record);
        continue;
      }
      const tags = this.doubts.get(key) ?? new Map<string, FeedRecord>();
      if (body !== undefined) this.doubts.set(key, tags.set(tag, record));
      else if (tags.delete(tag) && tags.size === 0) this.doubts.delete(key);
    }
  }
}

function nameOf({ kind, key, tag }: FeedRecord): string {
  return kind + key + tag;
}
