// Stops the accounts that fill the heap, and no others.
import type { GroupDirectory } from "../../core/directory/group-directory.ts";
import type { Group } from "../../core/directory/group.ts";
import type { Account } from "./account.ts";
import { heapBytesMax, isHeapShort } from "./heap.ts";
import { isAutomerge } from "./write-memory.ts";

/** Less than this part of the heap in encoded bytes cannot fill it. */
const HEAVY_PART = 1 / 512;
/** The record of a group takes up to this much, with the longest key and a share. */
const RECORD_BYTES = 2048;
const RECORDS_PART = 1 / 16;
/** How long a sum is used, and how long an admitted load may take to begin. */
const MOMENT_MS = 50;

/** A snapshot is stored compressed, and its catalogue row has only that size. */
const COMPRESSION_MAX = 256;

/** A high estimate for a group that is not loaded. */
export function encodedBytes({ engine, stateBytes, journalBytes }: Group): number {
  return engine?.bytes ?? COMPRESSION_MAX * stateBytes + journalBytes;
}

/** An account's part of a loaded group. A share of Automerge reflects its operations, which its size does not. */
function writtenBytes(account: Account, group: Group | undefined): number {
  if (group?.engine === undefined) return 0;
  return Math.min(account.shares.get(group.key) ?? 0, isAutomerge(group.typeName) ? Infinity : group.engine.bytes);
}

interface Groups {
  readonly groups: Pick<GroupDirectory, "get">;
  readonly active: ReadonlySet<Group>;
  unloadIdle(): void;
}

/** Encoded bytes in loaded groups. */
interface Loaded {
  readonly at: number;
  /** What the account has written. */
  written: number;
  /** That, and the groups that were loaded for it. */
  used: number;
  /** Whether its idle groups were unloaded after these sums. */
  isReleased: boolean;
}

/** The loads that were admitted, and may not have ended. */
interface Loads {
  readonly groups: Map<string, { readonly at: number; readonly bytes: number }>;
  bytes: number;
}

export class MemoryGuard {
  readonly #core: Groups;
  readonly #heavyBytes = HEAVY_PART * heapBytesMax();
  readonly #loaded = new WeakMap<Account, Loaded>();
  readonly #loads = new WeakMap<Account, Loads>();
  readonly #loadedFor = new WeakMap<Group, Account>();

  constructor(core: Groups) {
    this.#core = core;
  }

  isShort(): boolean {
    return isHeapShort();
  }

  /** Whether an account must not add so many bytes to a loaded group. */
  isFull(account: Account, key: string, bytes: number): boolean {
    if (account.bytes + bytes < this.#heavyBytes || !this.isShort()) return false;
    // The group may have been loaded after the sum.
    const own = writtenBytes(account, this.#core.groups.get(key));
    return Math.max(own, this.#loadedOf(account).written) + bytes >= this.#heavyBytes;
  }

  /** Whether the heap is short, and may hold many records of an account's groups, deleted ones included. */
  hasManyRecords({ created, groups }: Account): boolean {
    return RECORD_BYTES * Math.max(created, groups) >= RECORDS_PART * heapBytesMax() && this.isShort();
  }

  /** Whether the heap is short, and much of it is there for an account. */
  isFilledBy(account: Account): boolean {
    return this.isShort() && this.#loadedOf(account).used >= this.#heavyBytes;
  }

  #loadedOf(account: Account): Loaded {
    const known = this.#loaded.get(account);
    if (known !== undefined && performance.now() - known.at <= MOMENT_MS) return known;
    const loaded = { at: performance.now(), written: 0, used: 0, isReleased: false };
    for (const group of this.#core.active) {
      const bytes = group.engine?.bytes ?? 0;
      const written = writtenBytes(account, group);
      loaded.written += written;
      loaded.used += this.#loadedFor.get(group) === account ? Math.max(bytes, written) : written;
    }
    this.#loaded.set(account, loaded);
    return loaded;
  }

  /** An account's groups are loaded a few at a time, so that the heap shows the effect of each. */
  mayLoad(account: Account, key: string): boolean {
    const group = this.#core.groups.get(key);
    if (group?.phase !== "stored") return true;
    if (this.isFilledBy(account)) {
      this.#release(account);
      return false;
    }
    const loads = this.#loads.get(account) ?? { groups: new Map(), bytes: 0 };
    this.#loads.set(account, loads);
    if (loads.bytes >= this.#heavyBytes) this.#dropEnded(loads);
    const former = loads.groups.get(key)?.bytes ?? 0;
    if (loads.bytes - former >= this.#heavyBytes) return false;
    // The entry of a small group counts too, which bounds the map.
    const bytes = Math.max(encodedBytes(group), account.shares.get(key) ?? 0, this.#heavyBytes / 1024);
    loads.groups.set(key, { at: performance.now(), bytes });
    loads.bytes += bytes - former;
    this.#loadedFor.set(group, account);
    return true;
  }

  #dropEnded(loads: Loads): void {
    for (const [key, { at, bytes }] of loads.groups) {
      const phase = this.#core.groups.get(key)?.phase;
      if (phase === "loading" || (phase === "stored" && performance.now() - at <= MOMENT_MS)) continue;
      loads.groups.delete(key);
      loads.bytes -= bytes;
    }
  }

  /** Unloads the idle groups of an account, so that it can go on with others. */
  #release(account: Account): void {
    const loaded = this.#loadedOf(account);
    if (loaded.isReleased) return;
    loaded.isReleased = true;
    for (const group of this.#core.active)
      if (this.#loadedFor.get(group) === account || account.shares.has(group.key)) group.usedAt = -Infinity;
    // The caller may be within the core.
    queueMicrotask(() => this.#core.unloadIdle());
  }
}
