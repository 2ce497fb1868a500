// Decides whether something fits into the heap now, and makes room for it.
import type { Core } from "../../core/core.ts";
import type { Group } from "../../core/directory/group.ts";
import { bytesOf } from "../../core/lifecycle/idle-groups.ts";
import { type Heap, heap as threadHeap } from "./heap.ts";

/** A state takes from one to about this many times its encoded size. */
export const EXPANSION = 64;

/** The part of the heap that each kind of demand may fill. The gaps keep the later kinds working when the earlier ones have stopped. */
const CEILINGS = {
  heavy: 0.7,
  heavyEdit: 0.75,
  /** Above this, V8 ends a process that spends most of its time on collections. */
  usual: 0.8,
  small: 0.85,
  edit: 0.9,
};
const EDIT_BYTES = 64 * 1024;
/** The part of the heap up to which a demand is small. */
const SMALL = 1 / 256;
/** A measurement is trusted until the heap has grown by this part. */
const SLACK = 1 / 16;

/** After a collection that has made no room, the next one waits this many times as long. */
const REST_FACTOR = 10;
const REST_MS_MIN = 500;

/** The fake timers of a program's tests would never end the turn. */
const { setImmediate } = globalThis;

export interface Demand {
  /** It is made for an account that has much data in memory. */
  readonly isHeavy?: boolean;
  /** It may use the room that is kept for edits, as work that has begun does. */
  readonly usesReserve?: boolean;
  /** It can wait until idle groups have stored their checkpoints. */
  readonly canWait?: boolean;
}

type Holder = Pick<Core, "active" | "housekeeping">;

export class Room {
  readonly heap: Heap;
  /** The nodes that share the heap. */
  readonly cores: Set<Holder> = new Set();
  /** Groups that are in use in this turn of the event loop, although they have no handle. */
  readonly #spared = new Set<Group>();
  /** The most that the groups unloaded since the last collection can have taken. */
  #freedBytes = 0;
  #trimmed = { liveBytes: 0, usedBytes: 0 };
  #collected = { at: -Infinity, tookMs: 0, hasHelped: true };

  constructor(heap: Heap) {
    this.heap = heap;
  }

  /** What one account may hold in buffers of one kind. Buffers may lie outside the heap, so their owners count them. */
  get shareBytes(): number {
    return Math.max(this.heap.bytesMax - this.heap.liveBytes, SLACK * this.heap.bytesMax) / 4;
  }

  /** What a user's write or response may take. Nothing can interrupt it, and checks and encoders make copies of it. */
  get atOnceBytesMax(): number {
    return this.heap.bytesMax / 4;
  }

  /** Whether so many bytes fit for anybody, without any unloading. */
  isAmple(bytes: number): boolean {
    return this.heap.usesAtMost(CEILINGS.heavy * this.heap.bytesMax - bytes);
  }

  /** Whether the loaded groups take so little that something else must be filling the heap. */
  hasFewGroups(): boolean {
    let left = SLACK * this.heap.bytesMax;
    for (const { active } of this.cores) for (const group of active) if ((left -= memoryOf(group)) < 0) return false;
    return true;
  }

  spare(group: Group): void {
    if (this.#spared.size === 0) setImmediate(() => this.#spared.clear()).unref();
    this.#spared.add(group);
  }

  /** A half decoded state was dropped, so the next collection will make room. */
  abandoned(): void {
    this.#freedBytes = Infinity;
  }

  /** May unload groups, so the caller must have opened or spared those that it is working on. */
  fits(bytes: number, demand: Demand = {}): boolean {
    if (this.isAmple(bytes)) return true;
    this.trim();
    const { bytesMax, liveBytes } = this.heap;
    const { isHeavy = false, canWait = false } = demand;
    const liveMax = this.#ceilingOf(bytes, demand) * bytesMax - bytes;
    const usedBytes = this.heap.usedBytes();
    // The growth is mostly young garbage. Near the limit there is no room to be wrong about that.
    const trustedBytes = Math.min(liveBytes + SLACK * bytesMax, CEILINGS.edit * bytesMax - bytes);
    if (usedBytes <= liveMax || (liveBytes <= liveMax && usedBytes <= trustedBytes)) return true;
    // Otherwise each refused write would unload the groups of all other users.
    if (liveMax <= 0 || (isHeavy && liveBytes > liveMax && this.#isResting())) return false;
    const leavingBytes = this.#unload(1, !canWait);
    // A collection takes time in proportion to what survives it.
    if (canWait && leavingBytes > this.#freedBytes) return false;
    return this.#isWorthCollecting(liveMax) && this.#collect(liveMax);
  }

  #ceilingOf(bytes: number, { isHeavy = false, usesReserve = false }: Demand): number {
    if (isHeavy) return bytes <= EDIT_BYTES ? CEILINGS.heavyEdit : CEILINGS.heavy;
    if (usesReserve || bytes <= EDIT_BYTES) return CEILINGS.edit;
    return bytes <= SMALL * this.heap.bytesMax ? CEILINGS.small : CEILINGS.usual;
  }

  /** Unloads idle groups, at first the older half, whenever a tight heap has grown further. V8 then collects them by itself. */
  trim(): void {
    if (this.isAmple(0)) return;
    const [{ bytesMax, liveBytes }, usedBytes] = [this.heap, this.heap.usedBytes()];
    const before = liveBytes === this.#trimmed.liveBytes ? this.#trimmed.usedBytes : undefined;
    // Pages are not filled evenly, so V8 can run out of them well below the limit.
    const isFull = liveBytes > CEILINGS.heavyEdit * bytesMax;
    if (before !== undefined && usedBytes <= before + (isFull ? SLACK / 4 : SLACK) * bytesMax) return;
    this.#trimmed = { liveBytes, usedBytes };
    this.#unload(isFull ? 1 : 1 / 2, false);
  }

  /** Unloads up to a part of each node's unused groups. Returns how much of that part must be stored first. */
  #unload(part: number, isUrgent: boolean): number {
    let leavingBytes = 0;
    for (const { active, housekeeping } of this.cores) {
      const unused = [...active].filter(({ handles, watchers }) => handles === 0 && watchers === 0);
      let left = part * unused.reduce((sum, group) => sum + memoryOf(group), 0);
      // Loading them again would cost more than their memory is worth.
      if (left < SMALL * this.heap.bytesMax) continue;
      for (const group of unused.sort((a, b) => a.usedAt - b.usedAt)) {
        const bytes = memoryOf(group);
        if (bytes > left) continue;
        left -= bytes;
        if (!this.#spared.has(group) && housekeeping.evict(group, isUrgent)) this.#freedBytes += bytes;
        else leavingBytes += bytes;
      }
    }
    return leavingBytes;
  }

  #isResting(): boolean {
    const { at, tookMs, hasHelped } = this.#collected;
    return !hasHelped && performance.now() - at < Math.max(REST_MS_MIN, REST_FACTOR * tookMs);
  }

  #isWorthCollecting(liveMax: number): boolean {
    const [{ bytesMax, liveBytes }, { at, tookMs }] = [this.heap, this.#collected];
    const leastBytes = liveBytes - this.#freedBytes;
    if (leastBytes > CEILINGS.usual * bytesMax && performance.now() - at < 2 * tookMs) return false;
    return leastBytes <= liveMax || !this.#isResting();
  }

  #collect(liveMax: number): boolean {
    const startedAt = performance.now();
    this.heap.collect();
    const [at, hasHelped] = [performance.now(), this.heap.liveBytes <= liveMax];
    this.#collected = { at, tookMs: at - startedAt, hasHelped };
    this.#freedBytes = 0;
    return hasHelped;
  }
}

/** A high estimate. A group that is not stored yet has its size only in its engine. */
function memoryOf(group: Group): number {
  return bytesOf(group) + EXPANSION * (group.engine?.bytes ?? 0);
}

export const room: Room = new Room(threadHeap);
