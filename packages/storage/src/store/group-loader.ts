// Loads the groups that are asked for in one turn together: promises and engine calls cost more than a small group does.
import type { LogEntry, LogRange } from "../backend.ts";
import type { GroupId } from "../group-id.ts";
import { blockCopy } from "../checksum.ts";
import { journalLog } from "./formats/store-keys.ts";
import type { GroupReads, Reading } from "./group-reads.ts";
import { smallGroup } from "./load-group.ts";
import { readSlots, type SlotValues, type WholeRecords, wholeRecords } from "./record-slots.ts";
import type { StoredGroup } from "./storage-types.ts";
import { SHORT_LOG_MAX, type StoreEngine } from "./store-engine.ts";
import { stateOf, type WriteState } from "./write-state.ts";

/** Most groups whose records are kept from a listing, about 700 bytes each. */
const LISTED_MAX = 20_000;

/** A load under way. */
export interface Load {
  readonly id: GroupId;
  readonly key: string;
  readonly signal: AbortSignal | undefined;
  readonly reading: Reading;
  slots?: SlotValues | undefined;
}

interface JointLoad extends Load {
  readonly resolve: (group: StoredGroup | Promise<StoredGroup | undefined>) => void;
  readonly reject: (error: unknown) => void;
  records: WholeRecords | undefined;
  /** Of the journal behind the newest record; undefined when that is long, or its end is not known. */
  tail: LogRange | undefined;
}

interface LoaderEnvironment {
  readonly engine: StoreEngine;
  readonly reads: GroupReads;
  /** For a group that is large, damaged, deleted, or was written to meanwhile. */
  loadAlone(load: Load): Promise<StoredGroup | undefined>;
  /** A group was read while nothing was written to it. */
  remember(key: string, state: WriteState): void;
}

export class GroupLoader {
  readonly #environment: LoaderEnvironment;
  readonly #waiting: JointLoad[] = [];

  constructor(environment: LoaderEnvironment) {
    this.#environment = environment;
  }

  /** Keeps the present records of a group that is about to be loaded. */
  keepListed(key: string, { newest, other, seed }: WholeRecords): void {
    const { listed } = this.#environment.reads;
    if (listed.size >= LISTED_MAX) return;
    const isSame = other === newest.bytes;
    // Each value of an engine has native memory of its own, which the process keeps once it was in use at the same time.
    newest.bytes = blockCopy(newest.bytes);
    listed.set(key, { newest, other: isSame ? newest.bytes : other && blockCopy(other), seed });
  }

  load(id: GroupId, key: string, signal: AbortSignal | undefined): Promise<StoredGroup | undefined> {
    const { reads } = this.#environment;
    return new Promise((resolve, reject) => {
      const reading = reads.begin(key);
      const records = reads.listed.get(key);
      if (records !== undefined) reads.listed.delete(key);
      this.#waiting.push({ id, key, signal, reading, resolve, reject, slots: undefined, records, tail: undefined });
      if (this.#waiting.length === 1) queueMicrotask(() => void this.#loadAll(this.#waiting.splice(0)));
    });
  }

  async #loadAll(loads: readonly JointLoad[]): Promise<void> {
    const { engine, reads } = this.#environment;
    let tails: LogEntry[][];
    try {
      const unread = loads.filter(({ records }) => records === undefined);
      const slots = await readSlots(
        engine,
        unread.map(({ key }) => key),
      );
      unread.forEach((load, index) => (load.slots = slots[index]));
      const ranges = loads.map((load) => this.#findTail(load)).filter(hasEntries);
      tails = ranges.length === 0 ? [] : await engine.backend.readLogs(ranges);
    } catch (error) {
      for (const { key, reading, reject } of loads) {
        reads.end(key, reading);
        reject(error);
      }
      return;
    }
    let at = 0;
    for (const load of loads) {
      const group = this.#assemble(load, hasEntries(load.tail) ? tails[at++] : []);
      if (group !== undefined) reads.end(load.key, load.reading);
      load.resolve(group ?? this.#environment.loadAlone(load).finally(() => reads.end(load.key, load.reading)));
    }
  }

  #findTail(load: JointLoad): LogRange | undefined {
    const { journals } = this.#environment.engine;
    if (journals.ends === undefined) return undefined;
    load.records ??= unlessFailing(() => load.slots && wholeRecords(load.slots));
    const newest = load.records?.newest;
    if (newest === undefined || newest.isApart || newest.epoch % 2 === 0) return undefined;
    const log = journalLog(load.key, newest.epoch);
    const last = journals.last(log);
    return last - newest.seq < SHORT_LOG_MAX ? (load.tail = { log, first: newest.seq, last }) : undefined;
  }

  #assemble(
    { id, key, records, tail, reading }: JointLoad,
    entries: readonly LogEntry[] = [],
  ): StoredGroup | undefined {
    if (records === undefined || tail === undefined || reading.isOverlapped) return undefined;
    return unlessFailing(() => {
      const state = stateOf(records.newest, records.other);
      const group = smallGroup(id, records.newest, state, tail.log, entries);
      if (group !== undefined) this.#environment.remember(key, state);
      return group;
    });
  }
}

function hasEntries(range: LogRange | undefined): range is LogRange {
  return range !== undefined && range.last >= range.first;
}

/** A group that cannot be decoded fails again when it is loaded alone, and takes no other with it. */
function unlessFailing<Result>(decode: () => Result): Result | undefined {
  try {
    return decode();
  } catch {
    return undefined;
  }
}
