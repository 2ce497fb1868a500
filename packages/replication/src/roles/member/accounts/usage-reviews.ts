// Reads the usage of an account again before its budget refuses a write. Other users and other servers may have made room.
import { type GroupId, decodeGroupKey } from "@coppice/storage";
import { abortable, nextTurn } from "@coppice/storage/basics";
import type { SharedJournal } from "@coppice/storage/fleet";
import type { Driver } from "../../../node/driver.ts";
import { tryToLoad } from "../../../node/groups.ts";
import { type Account, GROUP_BYTES } from "./account.ts";
import type { Ledger } from "./ledger.ts";

/** A longer review continues, but writes are judged without it. This is below the default timeout of a write. */
const WAIT_MS = 3000;
const PAGE_GROUPS = 1000;
const LOADS_MAX = 8;
/** The groups of an account are not searched again for a time that grows with the cost of the last search. */
const REST_MS_PER_GROUP = 1 / 4;
const REST_MS_PER_BYTE = 1 / 10_000;
/** A shorter rest is skipped, so that an ordinary account is reviewed before every refusal. */
const FREE_REST_MS = 250;
/** A write waits for so much of a rest, because it could otherwise be refused for data that is gone. */
const AWAITED_REST_MS = 2000;
const REST_MS_MAX = 60_000;

export interface UsageReviewsEnvironment {
  readonly ledger: Ledger;
  readonly fleet: { readonly journal: SharedJournal; find(id: GroupId): Promise<void> } | undefined;
  /** Measures a share. Returns the number of bytes that were encoded. */
  recount(account: Account, key: string): number;
}

interface Review {
  /** For each group that was measured, its version and the share that resulted. */
  readonly measured: Map<string, string>;
  isRunning: boolean;
  needsSizes: boolean;
  /** Set while writes wait for it. */
  awaited: Promise<void> | undefined;
  endedAt: number;
  restMs: number;
}

/** The version is undefined for a deleted group. */
type GroupVersion = readonly [key: string, version: string | undefined];

export class UsageReviews {
  readonly #driver: Driver;
  readonly #environment: UsageReviewsEnvironment;
  readonly #reviews = new WeakMap<Account, Review>();

  constructor(driver: Driver, environment: UsageReviewsEnvironment) {
    this.#driver = driver;
    this.#environment = environment;
  }

  /**
   * Begins a review, or joins the running one. Never rejects. Returns undefined if the review is overdue.
   *
   * @param needsSizes false if only the number of groups matters, for which none has to be loaded
   */
  review(account: Account, needsSizes: boolean): Promise<void> | undefined {
    const review = this.#reviewOf(account);
    review.needsSizes ||= needsSizes;
    if (review.isRunning) return review.awaited;
    review.isRunning = true;
    const overdue = new AbortController();
    const timer = setTimeout(() => overdue.abort(), WAIT_MS).unref();
    const running = this.#run(account, review).finally(() => {
      clearTimeout(timer);
      review.isRunning = review.needsSizes = false;
    });
    // After a failure, which the storage reports, the known usage applies.
    const awaited: Promise<void> = abortable(running, overdue.signal).catch(() => {
      if (review.awaited === awaited) review.awaited = undefined;
    });
    return (review.awaited = awaited);
  }

  /** Reviews one account after the other, for as long as a write would wait. */
  async reviewAll(accounts: readonly Account[]): Promise<void> {
    const endsAt = performance.now() + WAIT_MS;
    for (const account of accounts) if (performance.now() < endsAt) await this.review(account, true);
  }

  isRecent(account: Account): boolean {
    return performance.now() - this.#reviewOf(account).endedAt < WAIT_MS;
  }

  #reviewOf(account: Account): Review {
    const review = this.#reviews.get(account) ?? {
      measured: new Map(),
      isRunning: false,
      needsSizes: false,
      awaited: undefined,
      endedAt: -Infinity,
      restMs: 0,
    };
    this.#reviews.set(account, review);
    return review;
  }

  async #run(account: Account, review: Review): Promise<void> {
    const { ledger } = this.#environment;
    await ledger.refresh(account);
    const leftMs = review.endedAt + Math.min(review.restMs - FREE_REST_MS, REST_MS_MAX) - performance.now();
    if (leftMs > AWAITED_REST_MS) return;
    if (leftMs > 0) await new Promise<void>((resolve) => void this.#driver.startTimer(leftMs, resolve));
    this.#driver.checkOpen();
    // The largest shares can make the most room.
    const shares = [...account.shares].filter(([key]) => !key.startsWith(" ")).sort(([, a], [, b]) => b - a);
    for (const key of review.measured.keys()) if (!account.shares.has(key)) review.measured.delete(key);
    review.restMs = REST_MS_PER_GROUP * shares.length;
    try {
      for (let at = 0; at < shares.length; at += PAGE_GROUPS) {
        if (at > 0) await nextTurn();
        const groups = (await this.#versionsOf(shares.slice(at, at + PAGE_GROUPS).map(([key]) => key))).values();
        const work = async (): Promise<void> => {
          // A group that cannot be read keeps its share.
          for (const group of groups) await this.#recount(account, review, group).catch(() => this.#driver.checkOpen());
        };
        await Promise.all(Array.from({ length: LOADS_MAX }, work));
      }
    } finally {
      review.endedAt = performance.now();
      ledger.touch(account, account.unsaved.size > 0);
    }
  }

  async #versionsOf(keys: readonly string[]): Promise<GroupVersion[]> {
    const { fleet } = this.#environment;
    if (fleet !== undefined) {
      // The directory has only the groups that this server follows. No entry follows this position, so only rows are read.
      const rows = await fleet.journal.read(keys.map((key) => ({ key, after: Number.MAX_SAFE_INTEGER })));
      return rows.map(({ key, epoch, head }) => [key, epoch % 2 === 0 ? undefined : String(head)]);
    }
    return keys.map((key) => {
      const group = this.#driver.core.groups.view(key);
      return [key, group?.phase === "deleted" ? undefined : group?.digest().join()];
    });
  }

  async #recount(account: Account, review: Review, [key, version]: GroupVersion): Promise<void> {
    const { groups } = this.#driver.core;
    const share = (): number => account.shares.get(key) ?? 0;
    if (version === undefined) {
      // Otherwise this server is behind, or has created the group again and not stored it yet.
      if ((groups.view(key)?.phase ?? "deleted") === "deleted") return account.add(key, -share());
    } else if (!review.needsSizes || share() <= GROUP_BYTES || review.measured.get(key) === `${version} ${share()}`)
      return;
    await this.#environment.fleet?.find(decodeGroupKey(key));
    // Other users are served between the groups that are encoded.
    await nextTurn();
    const group = groups.get(key);
    if (group !== undefined) await tryToLoad(this.#driver, group);
    review.restMs += REST_MS_PER_BYTE * this.#environment.recount(account, key);
    if (group?.engine?.hasUnknownType === false && !group.engine.hasPending)
      review.measured.set(key, `${version} ${share()}`);
  }
}
