// What one user has stored, and has open.
import { Authorship, type StoredAuthorship } from "./authorship.ts";

const HOUR_MS = 3_600_000;
/** Receipts last for 24 hours from their write. */
const KEPT_HOURS = 25;
/** The directory's share of a group. */
export const GROUP_BYTES = 200;

/** Bytes by group key. Kept results are under a space and their hour, with which no group key begins. */
export type Shares = readonly Share[];
type Share = readonly [key: string, bytes: number, authorship?: StoredAuthorship];

export class Account {
  readonly id: string;
  readonly shares: Map<string, number> = new Map();
  /** By group key, for the types that show who has written what. */
  readonly authorships: Map<string, Authorship> = new Map();
  /** By group key, the keys under which the last review has found the most. */
  readonly largestKeys: Map<string, readonly string[]> = new Map();
  /** The changes of `shares` since they were saved. */
  unsaved: Map<string, number> = new Map();
  unsavedBytes = 0;
  bytes = 0;
  groups = 0;
  connections = 0;
  watchers = 0;
  /** The groups that it has begun since the server started. Their records outlast their deletion. */
  created = 0;
  /** By `performance.now()`. */
  savedAt: number = performance.now();
  recountAt = 0;
  readonly #hours = new Set<string>();
  /** What a fleet has stored, as of the last exchange. */
  #base = new Map<string, Share>();

  constructor(id: string) {
    this.id = id;
  }

  /** A share ends at zero. */
  add(key: string, bytes: number): void {
    const former = this.shares.get(key) ?? 0;
    const change = Math.max(bytes, -former);
    if (change === 0) return;
    this.#set(key, former + change);
    this.unsaved.set(key, (this.unsaved.get(key) ?? 0) + change);
    this.unsavedBytes += Math.abs(change);
  }

  /** A new one is not kept. */
  authorshipOf(key: string): Authorship {
    return this.authorships.get(key) ?? authorshipIn([key, this.shares.get(key) ?? 0]);
  }

  /** Undefined for a write whose parts cannot be told from others. */
  setAuthorship(key: string, authorship: Authorship | undefined): void {
    if (authorship === undefined) this.authorships.delete(key);
    else this.authorships.set(key, authorship);
    this.unsaved.set(key, this.unsaved.get(key) ?? 0);
  }

  #set(key: string, bytes: number): void {
    const former = this.shares.get(key) ?? 0;
    if (bytes > 0) this.shares.set(key, bytes);
    else this.shares.delete(key);
    const authorship = this.authorships.get(key);
    if (bytes <= GROUP_BYTES) this.largestKeys.delete(key);
    if (bytes === 0) this.authorships.delete(key);
    else if (authorship) authorship.unknownBytes = Math.min(authorship.unknownBytes, Math.max(0, bytes - GROUP_BYTES));
    if (key.startsWith(" ")) return void (bytes > 0 ? this.#hours.add(key) : this.#hours.delete(key));
    this.bytes += bytes - former;
    this.groups += Math.sign(bytes) - Math.sign(former);
  }

  /** Continues from what is stored, with the changes that are not. */
  adopt(stored: Shares): void {
    const theirs = new Map(stored.map((share) => [share[0], share]));
    for (const key of new Set([...this.shares.keys(), ...theirs.keys()])) {
      const [share = [key, 0] as const, base, change] = [theirs.get(key), this.#base.get(key), this.unsaved.get(key)];
      if (change !== undefined) this.authorships.get(key)?.merge(authorshipIn(share), base && authorshipIn(base));
      else if (share[2] === undefined) this.authorships.delete(key);
      else this.authorships.set(key, authorshipIn(share));
      // Two servers may have given back the same room. What this one has found stays until the next review.
      const least = (change ?? 0) < 0 && this.authorships.has(key) ? (this.shares.get(key) ?? 0) : 0;
      this.#set(key, Math.max(least, share[1] + (change ?? 0)));
    }
    this.#base = theirs;
  }

  /** Returns all shares, which count as saved from now on. */
  save(isShared: boolean): Shares {
    const shares = Array.from(this.shares, ([key, bytes]): Share => {
      const authorship = this.authorships.get(key);
      return authorship === undefined ? [key, bytes] : [key, bytes, authorship.encode()];
    });
    this.#base = new Map(isShared ? shares.map((share) => [share[0], share]) : []);
    [this.unsaved, this.unsavedBytes, this.savedAt] = [new Map(), 0, performance.now()];
    return shares;
  }

  keep(bytes: number, now: number): void {
    this.add(` ${Math.floor(now / HOUR_MS)}`, bytes);
  }

  keptBytes(now: number): number {
    let bytes = 0;
    for (const hour of this.#hours) {
      if (now / HOUR_MS - Number(hour) >= KEPT_HOURS) this.add(hour, -Infinity);
      bytes += this.shares.get(hour) ?? 0;
    }
    return bytes;
  }
}

function authorshipIn([, bytes, stored]: Share): Authorship {
  return stored === undefined ? new Authorship(Math.max(0, bytes - GROUP_BYTES)) : Authorship.decode(stored);
}
