// The accounts that a server has in memory, and when their usage is saved.
import { abortable } from "@coppice/storage/basics";
import type { SharedJournal } from "@coppice/storage/fleet";
import type { Driver } from "../../../node/driver.ts";
import { Account } from "./account.ts";
import { type UsageStore, usageInFleet, usageInSecrets } from "./usage-store.ts";

const SYNC_MS = 1000;
/** Small changes wait so long. */
const UNSAVED_MS = 5 * 60_000;
const WAIT_MS = 2000;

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

  /** The account of a user, unless it is unknown here and has nothing stored. */
  async find(user: string): Promise<Account[]> {
    if (this.accounts.has(user)) return [this.of(user)];
    const stored = new Account(user);
    await abortable(this.refresh(stored), AbortSignal.timeout(WAIT_MS)).catch(() => {});
    return stored.shares.size === 0 ? [] : [await this.read(user)];
  }

  /** @param isUrgent whether to save it, and to read what other servers have saved, within a second */
  touch(account: Account, isUrgent: boolean): void {
    this.#recent.add(account);
    if (isUrgent) this.#urgent.add(account);
  }

  /** In a fleet, exchanges the usage of an account with the database now. */
  async refresh(account: Account): Promise<void> {
    if (this.#isShared) await this.#store.sync([account], []);
  }

  async #sync(isLast: boolean): Promise<void> {
    const now = (this.#syncedAt = performance.now());
    const due = new Set(isLast ? [] : this.#urgent);
    this.#urgent.clear();
    for (const account of this.#recent) {
      if (due.has(account) || (!isLast && now - account.savedAt < UNSAVED_MS)) continue;
      if (account.unsaved.size > 0) due.add(account);
      else if (account.connections + account.watchers === 0) {
        this.#recent.delete(account);
        if (this.#isShared || account.shares.size + account.created === 0) this.accounts.delete(account.id);
      }
    }
    for (const account of due) for (const key of account.unsaved.keys()) this.#recount(account, key);
    try {
      await this.#store.sync([...due], this.accounts.values());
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
