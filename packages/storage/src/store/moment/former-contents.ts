// What a scan remembers of the groups that were written to before it reached them.
import type { GroupContents } from "../storage-types.ts";

/** Estimates of the memory beside the bodies: of a map entry or a journal record, and of a group's metadata. */
const ENTRY_BYTES = 200;
const GROUP_BYTES = 1000;

export class FormerContents {
  /** Undefined for a group that did not exist. */
  readonly #kept = new Map<string, GroupContents | undefined>();
  /** The position at which each journal ended. */
  readonly #ends = new Map<string, number>();
  #keptBytes = 0;

  get bytes(): number {
    return this.#keptBytes + ENTRY_BYTES * (this.#kept.size + this.#ends.size);
  }

  /** Whether the group need not be read from the storage. */
  has(key: string): boolean {
    return this.#kept.has(key);
  }

  keep(key: string, contents: GroupContents | undefined): void {
    this.#kept.set(key, contents);
    this.#keptBytes += bytesOf(contents);
  }

  /** Only the first call for a group counts. */
  noteEnd(key: string, position: number): void {
    if (!this.#ends.has(key)) this.#ends.set(key, position);
  }

  /** Returns a group as it was, and forgets it. `stored` counts unless the group was kept. */
  take(key: string, stored: GroupContents | undefined): GroupContents | undefined {
    const [kept, end] = [this.#kept.get(key), this.#ends.get(key)];
    const contents = this.#kept.delete(key) ? kept : stored;
    this.#keptBytes -= bytesOf(kept);
    this.#ends.delete(key);
    if (contents === undefined || end === undefined) return contents;
    const records = contents.group.records.filter(({ position }) => position < end);
    return { ...contents, group: { ...contents.group, records } };
  }
}

function bytesOf(contents: GroupContents | undefined): number {
  if (contents === undefined) return 0;
  const { older, newest, records } = contents.group;
  const journalBytes = records.reduce((sum, { bytes }) => sum + ENTRY_BYTES + bytes.length, 0);
  return GROUP_BYTES + (older?.body.length ?? 0) + (newest?.body.length ?? 0) + journalBytes;
}
