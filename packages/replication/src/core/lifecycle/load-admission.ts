// What the core asks before it decodes a group. The implementation is in `node/heap`, which pages do not load.
import type { GroupId, StoredGroup } from "@coppice/storage";
import type { Group } from "../directory/group.ts";
import type { Steps } from "../steps.ts";

/** Work that takes memory. Exactly one of `run` and `refuse` is called, at once or later. */
export interface Load {
  readonly id: GroupId;
  /** The encoded size of what `run` decodes. */
  readonly bytes: number;
  /** The memory that it is known to take in one step. */
  readonly leastBytes?: number;
  /** Replaces the usual time after which it is refused. */
  readonly waitMs?: number;
  /** Once this is false, `run` is called without room, and only tidies up. */
  isWanted(): boolean;
  run(): void;
  refuse(error: Error): void;
}

export function storedBytes({ snapshot, records }: StoredGroup): number {
  return records.reduce((sum, { bytes }) => sum + bytes.length, snapshot?.body.length ?? 0);
}

export interface LoadAdmission {
  /** Whether so many encoded bytes may be decoded without waiting. */
  admitsNow(bytes: number, leastBytes?: number): boolean;
  admit(load: Load): void;
  /** The same steps, which throw `MEMORY_SHORT` instead of exhausting the heap. */
  watch<Result>(id: GroupId, decoding: Steps<Result>): Steps<Result>;
  /** Throws `MEMORY_SHORT` if the whole value of a loaded group may not fit beside its state. `isKept`: it keeps an earlier one. */
  checkValue(group: Group, isKept?: boolean): void;
  /** A group was loaded, and those who have waited for it are about to use it. */
  activated(group: Group): void;
}
