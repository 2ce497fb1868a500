// Keeps the history of one backend within its bounds of age and bytes.
import { equals } from "uint8arrays/equals";
import { type Entry, type Op, type StorageBackend, isKey } from "../../backend.ts";
import { type Summary, encodeSummary, pieceKey, readSummary } from "../formats/chapter.ts";
import { AUTHOR_SPACE, PIECE_SPACE, SUMMARY_SPACE } from "../formats/store-keys.ts";
import { scanSlots, wholeRecords } from "../record-slots.ts";

/** So much is allowed however little live data there is. */
export const BYTES_MIN: number = 256 << 20;
/** A sweep reads all summaries, so it frees this part of the bound to spare the next one for a while. */
const FREED_PART = 1 / 5;
/** A group with more than this part of the bound is thinned before others lose anything. */
const GROUP_PART = 1 / 16;
const NOTES_PART = 1 / 4;
const HOUR_MS = 3_600_000;
/** Ages are counted in buckets, so many for each doubling. */
const AGE_STEPS = 32;

export interface SweeperEnvironment {
  readonly backend: StorageBackend;
  now(): number;
  keepMs(key: string): number;
  /** Between two commits, calls `plan`, and writes its operations, which free so many bytes of each group. */
  change(plan: () => Promise<Removal>): Promise<void>;
  /** Removes all history of a group. */
  erase(key: string): Promise<void>;
  /** Throws once the store closes. */
  checkOpen(): void;
}

export interface Removal {
  readonly ops: readonly Op[];
  readonly freed: readonly { readonly key: string; readonly bytes: number }[];
}

interface Stored extends Entry {
  readonly group: string;
  readonly summary: Summary;
}

/** How many bytes there are of each age. */
class Ages {
  bytes = 0;
  readonly #buckets: (number | undefined)[] = [];

  add(ageMs: number, bytes: number): void {
    const bucket = Math.floor(AGE_STEPS * Math.log2(1 + Math.max(0, ageMs)));
    this.#buckets[bucket] = (this.#buckets[bucket] ?? 0) + bytes;
    this.bytes += bytes;
  }

  /** The age from which all must go, so that at most so many bytes stay. */
  limitFor(bytesMax: number): number {
    let sum = 0;
    const bucket = this.#buckets.findIndex((bytes = 0) => (sum += bytes) > bytesMax);
    return bucket < 0 ? Infinity : bucket === 0 ? -Infinity : 2 ** (bucket / AGE_STEPS) - 1;
  }
}

/** One sweep. It needs no index and no stored total, because it reads each summary and each note of an author. */
export class Sweep {
  /** When the next part of the history expires. */
  dueAt: number = Infinity;
  /** The bound that the live data sets. */
  dataBytes: number = BYTES_MIN;
  readonly #environment: SweeperEnvironment;
  readonly #now: number;
  #chapters = new Ages();
  #notes = new Ages();
  /** The bytes of the groups that were deleted, by the hour. */
  readonly #deleted = new Map<number, number>();

  constructor(environment: SweeperEnvironment) {
    this.#environment = environment;
    this.#now = environment.now();
  }

  get bytes(): number {
    return this.#chapters.bytes + this.#notes.bytes;
  }

  /** @param diskBytes the bound that the disk sets for a history of so many bytes */
  async run(diskBytes: (bytes: number) => number): Promise<void> {
    await this.#dropChapters(Infinity, Infinity);
    await this.#dropNotes(Infinity);
    if (this.bytes > (1 - FREED_PART) * BYTES_MIN) this.dataBytes = Math.max(BYTES_MIN, await this.#liveBytes());
    const target = (1 - FREED_PART) * Math.min(this.dataBytes, diskBytes(this.bytes));
    if (this.bytes <= target) return;
    if (this.#notes.bytes > NOTES_PART * target) await this.#dropNotes(this.#notes.limitFor(NOTES_PART * target));
    if (this.bytes > target) await this.#dropChapters(Infinity, GROUP_PART * target, this.bytes - target);
    if (this.bytes > target) await this.#dropChapters(this.#chapters.limitFor(target - this.#notes.bytes), Infinity);
  }

  /** What one mistake has deleted counts as live. Otherwise the deletion would lower the bound below its own size. */
  async #liveBytes(): Promise<number> {
    let bytes = Math.max(0, ...this.#deleted.values());
    for await (const { groups } of scanSlots(this.#environment.backend, "", undefined)) {
      this.#environment.checkOpen();
      for (const slots of groups) bytes += wholeRecords(slots)?.newest.snapshotBytes ?? 0;
    }
    return bytes;
  }

  /** Drops what has expired or is `ageMax` old, and thins the groups above `groupBytesMax` by up to `excess` bytes. Counts the rest. */
  async #dropChapters(ageMax: number, groupBytesMax: number, excess = 0): Promise<void> {
    this.#chapters = new Ages();
    this.#deleted.clear();
    for await (const groups of this.#groups()) {
      const changes = new Map<Stored, Summary | undefined>();
      for (const chapters of groups) {
        const keepMs = this.#environment.keepMs((chapters[0] as Stored).group);
        const isOld = ({ summary }: Stored): boolean =>
          keepMs === 0 || this.#now - summary.addedAt >= Math.min(keepMs, ageMax);
        // The chapters of a group go in their order, even if the clock was set back.
        for (const old of chapters.splice(0, chapters.findLastIndex(isOld) + 1)) changes.set(old, undefined);
        const bytes = chapters.reduce((sum, each) => sum + sizeOf(each, each.summary), 0);
        excess -= thin(chapters, Math.min(excess, bytes - groupBytesMax), changes);
        for (const each of chapters) this.#count(each, changes.has(each) ? changes.get(each) : each.summary, keepMs);
      }
      if (changes.size > 0) await this.#environment.change(() => this.#removal(changes));
    }
  }

  #count(stored: Stored, summary: Summary | undefined, keepMs: number): void {
    if (summary === undefined) return;
    this.#chapters.add(this.#now - summary.addedAt, sizeOf(stored, summary));
    this.dueAt = Math.min(this.dueAt, summary.addedAt + keepMs);
    const hour = Math.floor(summary.endedAt / HOUR_MS);
    if (summary.nextEpoch > 0) this.#deleted.set(hour, (this.#deleted.get(hour) ?? 0) + summary.bytes);
  }

  /** Pages of groups, each with all of its chapters. */
  async *#groups(): AsyncGenerator<Stored[][]> {
    let groups: Stored[][] = [];
    for await (const page of this.#environment.backend.scan({ prefix: SUMMARY_SPACE })) {
      this.#environment.checkOpen();
      for (const { key, value } of page.filter((entry) => isKey(entry.key))) {
        const [group, summary] = [key.slice(SUMMARY_SPACE.length, key.lastIndexOf("!") + 1), readSummary(key, value)];
        // Nothing else says which pieces it has.
        if (summary === undefined) await this.#environment.erase(group || key.slice(SUMMARY_SPACE.length));
        else if (groups.at(-1)?.[0]?.group === group) groups.at(-1)?.push({ key, value, group, summary });
        else groups.push([{ key, value, group, summary }]);
      }
      yield groups.slice(0, -1);
      groups = groups.slice(-1);
    }
    yield groups;
  }

  /** Leaves out the chapters that have changed since the scan. */
  async #removal(changes: ReadonlyMap<Stored, Summary | undefined>): Promise<Removal> {
    const values = await this.#environment.backend.getMany([...changes.keys()].map(({ key }) => key));
    const [ops, freed] = [[] as Op[], [] as Removal["freed"][number][]];
    for (const [at, [stored, left]] of [...changes].entries()) {
      const [{ key, group, summary }, value] = [stored, values[at]];
      if (value === undefined || !equals(value, stored.value)) continue;
      for (let index = left?.pieces ?? 0; index < summary.pieces; index++)
        ops.push({ op: "del", key: pieceKey(group, summary, index) });
      ops.push(left === undefined ? { op: "del", key } : { op: "put", key, value: encodeSummary(left, key) });
      freed.push({ key: group, bytes: sizeOf(stored, summary) - sizeOf(stored, left) });
    }
    return { ops, freed };
  }

  async #dropNotes(ageMax: number): Promise<void> {
    this.#notes = new Ages();
    let [group, keepMs] = ["", 0];
    for await (const page of this.#environment.backend.scan({ prefix: AUTHOR_SPACE })) {
      this.#environment.checkOpen();
      const old = page.filter(({ key, value }) => {
        const timeAt = key.lastIndexOf("!") + 1;
        const own = key.slice(AUTHOR_SPACE.length, timeAt);
        if (own !== group) [group, keepMs] = [own, this.#environment.keepMs(own)];
        const time = Number.parseInt(key.slice(timeAt), 10);
        if (keepMs === 0 || !(this.#now - time < Math.min(keepMs, ageMax))) return true;
        this.#notes.add(this.#now - time, key.length + value.length);
        this.dueAt = Math.min(this.dueAt, time + keepMs);
        return false;
      });
      if (old.length > 0) await this.#environment.change(async () => removalOf(AUTHOR_SPACE, old));
    }
  }
}

function sizeOf({ key, value }: Stored, summary: Summary | undefined): number {
  return summary === undefined ? 0 : key.length + value.length + summary.bytes;
}

/**
 * Frees about so many bytes of a group, and returns how many. The oldest events go first, and then every second base. The last
 * chapter of each epoch stays whole, because it brings back the group.
 */
function thin(chapters: readonly Stored[], bytes: number, changes: Map<Stored, Summary | undefined>): number {
  if (bytes <= 0) return 0;
  let freed = 0;
  let left = chapters.filter(({ summary }, at) => chapters[at + 1]?.summary.epoch === summary.epoch);
  for (const stored of left) {
    const { summary } = stored;
    if (freed >= bytes || summary.isThinned) continue;
    changes.set(stored, { ...summary, isThinned: true, pieces: summary.basePieces, bytes: summary.baseBytes });
    freed += summary.bytes - summary.baseBytes;
  }
  for (; freed < bytes && left.length > 1; left = left.filter((_, at) => at % 2 === 0)) {
    for (const stored of left.filter((_, at) => at % 2 === 1)) {
      if (freed >= bytes) break;
      freed += sizeOf(stored, changes.get(stored) ?? stored.summary);
      changes.set(stored, undefined);
    }
  }
  return freed;
}

/** The key spaces of the history. The summaries are last, so a sweep finds what an interrupted erasure has left. */
export const HISTORY_SPACES: readonly string[] = [PIECE_SPACE, AUTHOR_SPACE, SUMMARY_SPACE];

export function removalOf(space: string, entries: readonly Entry[]): Removal {
  const own = entries.filter(({ key }) => isKey(key));
  return {
    ops: own.map(({ key }) => ({ op: "del", key })),
    freed: own.map(({ key, value }) => ({
      key: key.slice(space.length, key.lastIndexOf("!") + 1),
      bytes: key.length + value.length,
    })),
  };
}
