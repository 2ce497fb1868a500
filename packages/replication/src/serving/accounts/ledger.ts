// The accounts that a server has in memory, and when their usage is saved.
import { abortable } from "@coppice/storage/basics";
import type { SharedJournal } from "@coppice/storage/fleet";
import type { Driver } from "../../node/driver.ts";
import { Account } from "./account.ts";
import { type UsageStore, usageInFleet, usageInSecrets } from "./usage-store.ts";

const SYNC_MS = 1000;
/** Small changes wait so long. */
const UNSAVED_MS = 5 * 60_000;
const WAIT_MS = 2000;
/** One sync looks up so many groups, of all accounts together. */
const SEARCHED_MAX = 2000;

export class Ledger {
  readonly accounts: Map<string, Account> = new Map();
  readonly #driver: Driver;
  readonly #store: UsageStore;
  readonly #isShared: boolean;
  readonly #recount: (account: Account, key: string) => void;
  /** Those that may have to be saved or forgotten. */
  readonly #recent = new Set<Account>();
  readonly #urgent = new Set<Account>();
  readonly #reads = new WeakMap<Account, Promise<void>>();
  /** The groups that are still to be looked up for accounts at their limit. */
  readonly #searches = new Map<Account, string[]>();
  #syncing: Promise<void> | undefined;
  #syncedAt = performance.now();
  #isFailing = false;

  constructor(driver: Driver, shared: SharedJournal | undefined, recount: (account: Account, key: string) => void) {
    this.#driver = driver;
    this.#isShared = shared !== undefined;
    this.#store = shared === undefined ? usageInSecrets(driver.storage) : usageInFleet(shared);
    this.#recount = recount;
  }

  async open(): Promise<void> {
    for (const [user, shares] of await this.#store.readAll()) this.of(user).adopt(shares);
    this.#recent.clear();
    this.#driver.subscriptions.ticks.add(() => {
      if (this.#syncing !== undefined || performance.now() - this.#syncedAt < SYNC_MS) return;
      this.#syncing = this.#sync(false).finally(() => (this.#syncing = undefined));
    });
  }

  of(user: string): Account {
    let account = this.accounts.get(user);
    if (account === undefined) {
      this.accounts.set(user, (account = new Account(user)));
      this.touch(account, this.#isShared);
    }
    return account;
  }

  /** In a fleet, waits for the stored usage of an account that is new here. After a failure or a delay, the next sync brings it. */
  async read(user: string): Promise<Account> {
    const account = this.of(user);
    if (!this.#isShared) return account;
    if (!this.#reads.has(account)) {
      const reading = abortable(this.#store.sync([account], []), AbortSignal.timeout(WAIT_MS));
      this.#reads.set(
        account,
        reading.catch(() => {}),
      );
    }
    await this.#reads.get(account);
    return account;
  }

  /** @param isUrgent whether to save it, and to read what other servers have saved, within a second */
  touch(account: Account, isUrgent: boolean): void {
    this.#recent.add(account);
    if (isUrgent) this.#urgent.add(account);
  }

  /** Begins to free the shares of groups that were deleted on other servers, or before this one started. */
  searchDeleted(account: Account): void {
    if (!this.#isShared || this.#searches.has(account)) return;
    const keys = [...account.shares.keys()].filter((key) => !key.startsWith(" "));
    this.#searches.set(account, keys);
  }

  async #search(): Promise<void> {
    const { groups } = this.#driver.core;
    const count = Math.ceil(SEARCHED_MAX / this.#searches.size);
    const shares: { account: Account; key: string; bytes: number }[] = [];
    for (const [account, keys] of this.#searches) {
      for (const key of keys.splice(0, count)) shares.push({ account, key, bytes: account.shares.get(key) ?? 0 });
      if (keys.length === 0) this.#searches.delete(account);
    }
    const deleted = new Set(await this.#store.findDeleted?.([...new Set(shares.map(({ key }) => key))]));
    for (const { account, key, bytes } of shares) {
      // This server may have created the group again, and not stored it yet.
      if (!deleted.has(key) || (groups.view(key)?.phase ?? "deleted") !== "deleted") continue;
      account.add(key, -bytes);
      this.touch(account, true);
    }
  }

  async #sync(isLast: boolean): Promise<void> {
    const now = (this.#syncedAt = performance.now());
    const due = new Set(isLast ? [] : this.#urgent);
    this.#urgent.clear();
    for (const account of this.#recent) {
      if (due.has(account) || (!isLast && now - account.savedAt < UNSAVED_MS)) continue;
      if (account.unsaved.size > 0) due.add(account);
      else if (account.connections + account.watchers === 0 && !this.#searches.has(account)) {
        this.#recent.delete(account);
        if (this.#isShared || account.shares.size + account.created === 0) this.accounts.delete(account.id);
      }
    }
    for (const account of due) for (const key of account.unsaved.keys()) this.#recount(account, key);
    try {
      await this.#store.sync([...due], this.accounts.values());
      if (!isLast && this.#searches.size > 0) await this.#search();
      this.#isFailing = false;
    } catch (error) {
      if (!this.#isFailing)
        this.#driver.options.logger.warn(
          { event: "usage-not-saved" },
          `the usage of accounts was not saved: ${String(error)}`,
        );
      this.#isFailing = true;
    }
    for (const account of due)
      if (this.#isFailing || (account.savedAt < now && account.unsaved.size > 0)) this.#urgent.add(account);
  }

  async close(): Promise<void> {
    const saving = Promise.resolve(this.#syncing).then(() => this.#sync(true));
    await (this.#isShared ? abortable(saving, AbortSignal.timeout(WAIT_MS)).catch(() => {}) : saving);
  }
}
