// What the consumer of a feed knows about its sink, and how it notices that the sink is ahead of a restored storage.
import { encodeGroupId } from "@coppice/storage";
import type { FeedVersion } from "../node/feed.ts";
import { DELIVERED, DOUBT, type Delivered, type FeedRecord, type FeedState, STATE, doubtOf } from "./records.ts";
import type { FeedSource } from "./source.ts";
import { ABSENT } from "./versions.ts";

/** A node stores notes only for groups, so the state is that of a group which need not exist. */
const STATE_KEY = encodeGroupId("feeds");
/** Positions start at the time in microseconds, so that they also rise across a restore. This is a tenth of a second. */
const RESERVED_POSITIONS = 100_000;
const WRITTEN_MAX = 1000;

/** Writes any number of records in order, but not atomically. */
export async function writeAll(source: FeedSource, records: readonly FeedRecord[], owner?: string): Promise<void> {
  for (let at = 0; at < records.length; at += WRITTEN_MAX)
    await source.write(records.slice(at, at + WRITTEN_MAX), owner);
}

/** Lasts as long as one claim. */
export class Ledger {
  readonly delivered: Map<string, Delivered> = new Map();
  /** The stored doubts, by group and tag. */
  readonly doubts: Map<string, Map<string, FeedRecord>> = new Map();
  /** Groups of which the sink may have more than it has acknowledged. */
  readonly unanswered: Set<string> = new Set();
  position = 0;
  /** Whether this describes the sink. */
  isComplete = false;
  readonly #feed: string;
  readonly #source: FeedSource;
  readonly #owner: string;
  readonly #generation: number;
  #state: FeedState = { ceiling: 0, era: undefined };
  #turn: Promise<unknown> = Promise.resolve();

  constructor(feed: string, source: FeedSource, owner: string) {
    this.#feed = feed;
    this.#source = source;
    this.#owner = owner;
    this.#generation = source.generation;
  }

  /**
   * @param held what the sink says that it has, if it can tell
   * @param isWitnessed whether the last consumer has compared its memory with this era of the storage
   */
  async load(floor: number, held: readonly FeedVersion[] | undefined, isWitnessed: boolean): Promise<void> {
    const [source, feed] = [this.#source, this.#feed];
    const { era } = source;
    const state = (await source.list<FeedState>(feed, STATE))[0]?.body;
    for (const { key, body } of await source.list<Delivered>(feed, DELIVERED)) this.delivered.set(key, body);
    await this.readDoubts();
    this.position = (held ?? []).reduce(
      (max, { position }) => Math.max(max, position),
      Math.max(floor, state?.ceiling ?? 0),
    );
    if (held !== undefined)
      await this.doubt(this.#differences(new Map(held.map((each) => [encodeGroupId(each.group), each]))));
    else if (state?.era !== era && !isWitnessed) await this.doubt([...this.delivered.keys()]);
    this.#state = { ceiling: 0, era };
    await this.reserve();
    this.isComplete = true;
  }

  /** After the storage may have lost commits: the groups of which it does not know what was sent. */
  async forgotten(): Promise<string[]> {
    const stored = await this.#source.list<Delivered>(this.#feed, DELIVERED);
    const differing = this.#differences(new Map(stored.map(({ key, body }) => [key, body])));
    return [...differing, ...this.unanswered, ...this.doubts.keys()];
  }

  #differences(other: ReadonlyMap<string, { readonly version: string }>): string[] {
    // A sink need not remember deleted groups.
    const content = (version = ABSENT): string => (/^\d+$/.test(version) ? ABSENT : version);
    const keys = new Set([...this.delivered.keys(), ...other.keys()]);
    return [...keys].filter((key) => content(this.delivered.get(key)?.version) !== content(other.get(key)?.version));
  }

  /** Returns the groups of which other servers have stored new doubts. */
  readDoubts(): Promise<string[]> {
    return this.#inTurn(async () => {
      const all = await this.#source.list(this.#feed, DOUBT);
      const added = all.filter(({ key, tag }) => this.doubts.get(key)?.has(tag) !== true);
      this.#apply(added);
      return added.map(({ key }) => key);
    });
  }

  /** The next change of each group will be whole, also after a crash. */
  doubt(keys: readonly string[]): Promise<void> {
    return this.write(keys.filter((key) => !this.doubts.has(key)).map((key) => doubtOf(this.#feed, key)));
  }

  /** Makes sure that no successor uses the positions so far. */
  async reserve(): Promise<void> {
    if (this.position <= this.#state.ceiling) return;
    const body = { ...this.#state, ceiling: this.position + RESERVED_POSITIONS };
    await this.write([{ feed: this.#feed, kind: STATE, key: STATE_KEY, tag: "", body }]);
    this.#state = body;
  }

  async write(records: readonly FeedRecord[]): Promise<void> {
    if (records.length === 0) return;
    await this.#inTurn(async () => {
      // A restored database may have the same claim, but other events at the same positions.
      if (this.#generation !== this.#source.generation)
        throw new Error("the database has restarted, failed over or been restored");
      await writeAll(this.#source, records, this.#owner);
      this.#apply(records);
    });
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
      const tags = this.doubts.get(key) ?? new Map<string, FeedRecord>();
      if (body !== undefined) this.doubts.set(key, tags.set(tag, record));
      else if (tags.delete(tag) && tags.size === 0) this.doubts.delete(key);
    }
  }
}
