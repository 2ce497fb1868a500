// Stops the accounts that fill the heap, and no others.
import type { GroupDirectory } from "../../core/directory/group-directory.ts";
import type { Group } from "../../core/directory/group.ts";
import type { Account } from "./account.ts";
import { heapBytesMax, isHeapShort } from "./heap.ts";

/** Less than this part of the heap in encoded bytes cannot fill it. */
const HEAVY_PART = 1 / 512;
/** How long a sum is used, and how long an admitted load may take to begin. */
const MOMENT_MS = 50;

/** What one write may take of the heap, by {@link decodedBytes}. */
export const WRITE_PART: number = 1 / 4;
const TAG_BYTES = 48;

/** A high estimate for the delta of a built-in type. Each operation and object has tags, which text lacks. */
export function decodedBytes(delta: Uint8Array): number {
  let tags = 0;
  for (let at = 0; at < delta.length; at++) if ((delta[at] as number) < 16) tags++;
  return delta.length + TAG_BYTES * tags;
}

interface Groups {
  readonly groups: Pick<GroupDirectory, "get">;
  readonly active: ReadonlySet<Group>;
}

export class MemoryGuard {
  readonly #core: Groups;
  readonly #heavyBytes = HEAVY_PART * heapBytesMax();
  readonly #loaded = new WeakMap<Account, { readonly at: number; readonly bytes: number }>();
  /** When each load was admitted. */
  readonly #loads = new WeakMap<Account, Map<string, number>>();

  constructor(core: Groups) {
    this.#core = core;
  }

  /** Whether a write of so many bytes may be too large to decode. */
  isLarge(bytes: number): boolean {
    return (1 + TAG_BYTES) * bytes > WRITE_PART * heapBytesMax();
  }

  /** Whether an account must not add so many bytes to the memory. */
  isFull(account: Account, bytes: number): boolean {
    if (account.bytes + bytes < this.#heavyBytes || !isHeapShort()) return false;
    let loaded = this.#loaded.get(account);
    if (loaded === undefined || performance.now() - loaded.at > MOMENT_MS) {
      let sum = 0;
      for (const { key, engine } of this.#core.active)
        sum += Math.min(account.shares.get(key) ?? 0, engine?.bytes ?? 0);
      this.#loaded.set(account, (loaded = { at: performance.now(), bytes: sum }));
    }
    return loaded.bytes + bytes >= this.#heavyBytes;
  }

  /** An account's large groups are loaded one after the other, so that the heap shows the effect of each. */
  mayLoad(account: Account, key: string): boolean {
    const { groups } = this.#core;
    if (account.bytes < this.#heavyBytes || !account.shares.has(key) || groups.get(key)?.phase !== "stored")
      return true;
    if (this.isFull(account, 0)) return false;
    const loads = this.#loads.get(account) ?? new Map<string, number>();
    let bytes = 0;
    for (const [other, at] of loads) {
      if (performance.now() - at > MOMENT_MS && groups.get(other)?.phase !== "loading") loads.delete(other);
      else if (other !== key) bytes += account.shares.get(other) ?? 0;
    }
    if (bytes >= this.#heavyBytes) return false;
    this.#loads.set(account, loads.set(key, performance.now()));
    return true;
  }
}
