// The journal in memory behind an unreliable connection, with a feed that orders commits as PostgreSQL does.
import { StorageError } from "@coppice/storage";
import {
  type MemoryFleet,
  type SharedAppend,
  type SharedChanges,
  type SharedJournal,
  memoryFleet,
} from "@coppice/storage/fleet";
import type { Random } from "../random.ts";
import { sleep } from "./virtual-time.ts";

/** Longer than a claim lasts. */
export const LONG_FREEZE_MS = 40_000;

interface FeedRow extends Pick<SharedChanges, "keys" | "notes"> {
  readonly id: number;
  readonly writer: Connection;
}

export class Database {
  readonly contents: MemoryFleet = memoryFleet(() => Date.now());
  readonly random: Random;
  readonly count: (fault: string) => void;
  readonly #feed: FeedRow[] = [];
  readonly #running = new Set<number>();
  #nextId = 1;
  /** Nothing is confirmed while a crash is near. */
  #crashing = 0;
  /** Returns to what is durable. Later commits are visible, but a crash loses them. */
  #restore = this.contents.backUp();
  /** How often a call fails, in one of three ways. */
  faultChance = 0;
  /** How often a server freezes between a claim and the append that depends on it. */
  stallChance = 0;
  crashChance = 0;
  awayUntil = 0;

  constructor(random: Random, count: (fault: string) => void) {
    this.random = random;
    this.count = count;
  }

  crash(): void {
    this.#restore();
  }

  /** `writer` has just appended. */
  async confirm(journal: SharedJournal, writer?: Connection): Promise<void> {
    await sleep(this.random.between(1, this.random.chance(0.1) ? 300 : 10));
    if (this.random.chance(this.crashChance)) {
      this.count("crash before a confirmation");
      // Others read the append meanwhile, and nobody repeats it.
      this.#crashing++;
      await sleep(this.random.between(1, 600));
      this.#crashing--;
      if (this.random.chance(0.5)) writer?.kill();
      this.crash();
    }
    while (this.#crashing > 0) await sleep(50);
    // Fails in another era.
    await journal.poll(undefined);
    this.#restore = this.contents.backUp();
  }

  /** A transaction gets its id when it begins, so commits become visible out of order. */
  async append(writer: Connection, journal: SharedJournal, append: SharedAppend): Promise<ReadonlyMap<string, number>> {
    const id = this.#nextId++;
    this.#running.add(id);
    try {
      await sleep(this.random.between(1, this.random.chance(0.1) ? 300 : 10));
      const heads = await journal.append(append);
      this.#feed.push({ id, writer, keys: [...heads.keys()], notes: append.notes ?? [] });
      return heads;
    } finally {
      this.#running.delete(id);
    }
  }

  /** A cursor is the next id, a colon, and the ids that were running. */
  poll(reader: Connection, since: string | undefined): SharedChanges {
    const [next, running = ""] = since?.split(":") ?? [];
    const late = new Set(running.split(",").map(Number));
    const rows = this.#feed.filter(({ id, writer }) => writer !== reader && (id >= Number(next) || late.has(id)));
    const hasGap = since === undefined || this.random.chance(this.faultChance / 20);
    const seen = hasGap ? [] : rows;
    const cursor = `${this.#nextId}:${[...this.#running].join()}`;
    return {
      cursor,
      hasGap,
      kinds: [],
      keys: seen.flatMap(({ keys }) => keys),
      notes: seen.flatMap(({ notes }) => notes),
    };
  }
}

/** Two entries are enough for some reads, and too few for others. */
async function withTails(changes: SharedChanges, journal: SharedJournal): Promise<SharedChanges> {
  const groups = await journal.read([...new Set(changes.keys)].map((key) => ({ key, after: -1 })));
  const tails = groups.map((group) => ({
    ...group,
    snapshot: undefined,
    entries: group.entries.slice(-2),
    isUnconfirmed: true,
  }));
  return { ...changes, tails };
}

/** What one server has of the database. */
export class Connection {
  readonly journal: SharedJournal;
  readonly #database: Database;
  /** No call begins or returns before this time; infinite once the server was killed. */
  frozenUntil = 0;
  /** Until then calls take no time, and do not fail. */
  isStarted = false;
  kill: () => void = () => {};

  constructor(database: Database) {
    this.#database = database;
    const inner = database.contents.journal();
    const own: Partial<SharedJournal> = {
      append: async (append) => {
        if (append.claims?.length && database.random.chance(database.stallChance)) await this.#stall();
        const heads = await database.append(this, inner, append);
        if (append.notes === undefined) await database.confirm(inner, this);
        return heads;
      },
      read: async (reads) => (await inner.read(reads)).map((group) => ({ ...group, isUnconfirmed: true })),
      confirm: () => database.confirm(inner),
      claim: async (claim) => {
        const answer = await inner.claim(claim);
        if (typeof answer !== "string") await database.confirm(inner);
        return answer;
      },
      poll: (cursor) => inner.poll(undefined).then(() => withTails(database.poll(this, cursor), inner)),
    };
    this.journal = new Proxy(inner, {
      get: (target, name) => {
        const value: unknown = Reflect.get(own, name) ?? Reflect.get(target, name);
        if (typeof value !== "function") return value;
        const call = (...values: unknown[]): Promise<unknown> => value.apply(target, values) as Promise<unknown>;
        return !this.isStarted ? call : (...values: unknown[]) => this.#call(() => call(...values));
      },
    });
  }

  async #call(run: () => Promise<unknown>): Promise<unknown> {
    const { random, faultChance, awayUntil, count } = this.#database;
    await this.#travel();
    const fault = random.chance(faultChance) ? random.pick(["lost call", "lost answer", "late call"]) : undefined;
    if (fault !== undefined) count(fault);
    if (performance.now() < awayUntil || fault === "lost call") throw new StorageError("IO", "the database is away");
    if (fault === "late call")
      sleep(random.between(10, 1500))
        .then(run)
        .catch(() => {});
    const result = fault === "late call" ? undefined : await run();
    await this.#travel();
    if (fault !== undefined) throw new StorageError("IO", fault);
    return result;
  }

  async #stall(): Promise<void> {
    this.#database.count("stall with a claim");
    this.frozenUntil = Math.max(this.frozenUntil, performance.now() + LONG_FREEZE_MS);
    await this.#travel();
  }

  async #travel(): Promise<void> {
    const { random } = this.#database;
    await sleep(random.between(1, random.chance(0.05) ? 200 : 4));
    while (performance.now() < this.frozenUntil) await sleep(this.frozenUntil - performance.now() + 1);
  }
}
