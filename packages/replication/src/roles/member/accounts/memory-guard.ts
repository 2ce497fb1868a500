// Finds the accounts that have much data in memory, so that they run out of room before the others do.
import type { Core } from "../../../core/core.ts";
import type { Group } from "../../../core/directory/group.ts";
import { EXPANSION, room } from "../../../node/heap/room.ts";
import type { Account } from "./account.ts";
import { isAutomerge } from "./write-memory.ts";

/** An account is heavy if its data may take this part of the heap. */
const HEAVY_PART = 1 / 16;
/** The record of a group takes up to this much, with the longest key and a share. */
const RECORD_BYTES = 2048;
/** How long a sum is used. */
const MOMENT_MS = 50;

export class MemoryGuard {
  readonly #core: Pick<Core, "groups" | "active">;
  readonly #heavyBytes = HEAVY_PART * room.heap.bytesMax;
  /** The encoded bytes of each account in loaded groups. */
  readonly #sums = new WeakMap<Account, { readonly at: number; readonly bytes: number }>();
  readonly #openedFor = new WeakMap<Group, Account>();

  constructor(core: Pick<Core, "groups" | "active">) {
    this.#core = core;
  }

  /** Whether a heavy account must begin nothing new. */
  isShort(): boolean {
    return !room.fits(this.#heavyBytes / 8, { isHeavy: true });
  }

  /** Whether a write of an account may take so much memory. */
  fits(account: Account, key: string, memoryBytes: number): boolean {
    if (room.isAmple(memoryBytes)) return true;
    this.spare(key);
    return room.fits(memoryBytes, { isHeavy: this.#isHeavy(account) });
  }

  /** A write is being judged, and its group must not make room for it. */
  spare(key: string): void {
    const group = this.#core.groups.get(key);
    if (group !== undefined) room.spare(group);
  }

  /** Whether the heap is short, and may hold many records of an account's groups, deleted ones included. */
  hasManyRecords({ created, groups }: Account): boolean {
    return RECORD_BYTES * Math.max(created, groups) >= this.#heavyBytes && this.isShort();
  }

  /** Whether the heap is short, and much of it is there for an account. */
  isFilledBy(account: Account): boolean {
    return !room.isAmple(0) && this.#isHeavy(account) && this.isShort();
  }

  /** A group counts for the first account that opens it, for as long as it stays open. */
  opens(account: Account, key: string): void {
    const group = this.#core.groups.get(key);
    if (group?.handles === 0) this.#openedFor.set(group, account);
  }

  #isHeavy(account: Account): boolean {
    let sum = this.#sums.get(account);
    if (sum === undefined || performance.now() - sum.at > MOMENT_MS) {
      let bytes = 0;
      for (const group of this.#core.active) bytes += this.#partOf(account, group);
      this.#sums.set(account, (sum = { at: performance.now(), bytes }));
    }
    return EXPANSION * sum.bytes >= this.#heavyBytes;
  }

  /** A share of Automerge reflects its operations, which its size does not. */
  #partOf(account: Account, group: Group): number {
    const bytes = group.engine?.bytes ?? 0;
    const written = Math.min(account.shares.get(group.key) ?? 0, isAutomerge(group.typeName) ? Infinity : bytes);
    return group.handles > 0 && this.#openedFor.get(group) === account ? Math.max(bytes, written) : written;
  }
}
