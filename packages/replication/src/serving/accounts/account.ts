// What one user has stored, and has open.
const HOUR_MS = 3_600_000;
/** Receipts last for 24 hours from their write. */
const KEPT_HOURS = 25;
/** The directory's share of a group. */
export const GROUP_BYTES = 200;

/** Bytes by group key. Kept results are under a space and their hour, with which no group key begins. */
export type Shares = readonly (readonly [key: string, bytes: number])[];

export class Account {
  readonly id: string;
  readonly shares: Map<string, number> = new Map();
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

  #set(key: string, bytes: number): void {
    const former = this.shares.get(key) ?? 0;
    if (bytes > 0) this.shares.set(key, bytes);
    else this.shares.delete(key);
    if (key.startsWith(" ")) return void (bytes > 0 ? this.#hours.add(key) : this.#hours.delete(key));
    this.bytes += bytes - former;
    this.groups += Math.sign(bytes) - Math.sign(former);
  }

  /** Continues from what is stored, with the changes that are not. */
  adopt(stored: Shares): void {
    for (const key of this.shares.keys()) this.#set(key, 0);
    for (const [key, bytes] of withChanges(stored, this.unsaved)) this.#set(key, bytes);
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

export function withChanges(stored: Shares, changes: ReadonlyMap<string, number>): Shares {
  const sums = new Map(stored);
  for (const [key, change] of changes) sums.set(key, (sums.get(key) ?? 0) + change);
  return [...sums].filter(([, bytes]) => bytes > 0);
}
