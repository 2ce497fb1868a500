import type { Damage, GroupId, StoredGroup } from "@coppice/storage";
import { nextTurn } from "@coppice/storage/basics";
import type { GroupView } from "../../core/directory/group.ts";
import type { OptionNames } from "../../basics/option-checks.ts";
import type { GroupStatus } from "../../node/replica/group-status.ts";
import type { SetAsideGroup } from "../../node/replica/set-aside.ts";

/** Groups loaded at the same time: the storage reads those of one turn together. */
const LOADS_AT_ONCE = 256;
/** From this share of all groups on, reading all of them takes less time than loading these one by one. */
const SCAN_SHARE = 0.25;
/** Groups looked at in one turn of the event loop. */
const GROUPS_A_TURN = 1000;

/** The progress of a recovery. */
export interface RecoveryProgress {
  readonly done: number;
  readonly total: number;
  readonly group: GroupStatus;
}

export interface RecoverOptions {
  /** Reports what is stored without loading it. Corrupt records are still quarantined. Default false. */
  readonly dryRun?: boolean;
  /**
   * Returns a priority for each group; higher numbers load first, after the groups with a journal to replay. Default:
   * key order.
   */
  readonly priority?: (group: GroupStatus) => number;
  /** Called periodically with the progress. */
  readonly onProgress?: (progress: RecoveryProgress) => void;
  /** Aborts the call, which then rejects with the signal's reason. */
  readonly signal?: AbortSignal;
}

export const RECOVER_OPTIONS: OptionNames<RecoverOptions> = {
  dryRun: true,
  priority: true,
  onProgress: true,
  signal: true,
};

/** What is stored of one group. */
export interface StoredContents {
  readonly id: GroupId;
  readonly type: string;
  readonly epoch: number;
  /** The stored size of the newest intact snapshot, and its time in Unix milliseconds; 0 before the first. */
  readonly snapshotBytes: number;
  readonly snapshotAt: number;
  /** The events in the journal after that snapshot. */
  readonly journalEvents: number;
  readonly journalBytes: number;
  /** Records that did not pass their checks. */
  readonly damage: readonly Damage[];
  /** Whether the group has lost data that no peer has supplied yet. */
  readonly degraded: boolean;
}

/** What a recovery found. */
export interface RecoveryReport {
  /** The number of stored groups. */
  readonly groups: number;
  /** The number of groups that were loaded intact. */
  readonly recovered: number;
  /** Loaded from an older snapshot or an incomplete journal: peers may have more. */
  readonly degraded: readonly GroupStatus[];
  /** Stored but not readable; left as they are. */
  readonly failed: readonly GroupStatus[];
  /**
   * The damaged records and files that the storage has found since the start; absent if there are none. A damaged
   * file can lose writes and whole groups that no other field names.
   */
  readonly damage?: readonly Damage[];
  /** Groups whose type this node lacks. */
  readonly unknown: readonly GroupStatus[];
  /** The states that were set aside; see `Node.listSetAside`. */
  readonly setAside: readonly SetAsideGroup[];
  /** What is stored of each group; with `dryRun` only. */
  readonly stored: readonly StoredContents[];
  /** Events in all groups. */
  readonly events: number;
  readonly durationMs: number;
}

/** What a recovery works on. */
export interface RecoveryEnvironment {
  /** Throws `CLOSED` once the node has closed. */
  checkOpen(): void;
  /** All groups known here. */
  groups(): Iterable<GroupView>;
  group(key: string): GroupView;
  status(group: GroupView): GroupStatus;
  isKnownType(name: string): boolean;
  /** What is stored of all of them. */
  contents(signal: AbortSignal | undefined): AsyncIterable<readonly StoredGroup[]>;
  setAside(signal: AbortSignal | undefined): Promise<readonly SetAsideGroup[]>;
  /** Loads a group; rejects when it cannot be read. */
  load(key: string, signal: AbortSignal | undefined): Promise<void>;
  /** Takes groups for loaded, as they were read; returns the keys of those that need not be loaded any more. */
  adopt(page: readonly StoredGroup[]): readonly string[];
}

/** A group that is to be recovered. */
interface RankedGroup {
  readonly key: string;
  /** Whether its journal is still to be replayed. */
  readonly hasJournalTail: boolean;
  readonly rank: number;
}

/**
 * Loads the groups, many at a time. One that cannot be read does not stop the others. Rejects with the signal's reason, or
 * with `CLOSED`.
 */
export async function recoverGroups(source: RecoveryEnvironment, options: RecoverOptions): Promise<RecoveryReport> {
  try {
    return await recover(source, options);
  } catch (error) {
    // Whatever the storage says when it is told to stop.
    options.signal?.throwIfAborted();
    source.checkOpen();
    throw error;
  }
}

async function recover(source: RecoveryEnvironment, options: RecoverOptions): Promise<RecoveryReport> {
  const startedAt = performance.now();
  const ranked = await inOrder(source, options);
  const stored = options.dryRun ? await readContents(source, ranked.length, options) : [];
  const loaded = options.dryRun ? new Set<string>() : await loadAll(source, ranked, options);
  const setAside = await source.setAside(options.signal);
  const found = await lookAt(source, ranked, loaded);
  return { groups: ranked.length, ...found, setAside, stored, durationMs: performance.now() - startedAt };
}

async function inOrder(
  source: RecoveryEnvironment,
  { priority, signal }: RecoverOptions,
): Promise<readonly RankedGroup[]> {
  const ranked: RankedGroup[] = [];
  for await (const group of inTurns(source.groups())) {
    signal?.throwIfAborted();
    if (!group.isStored || group.phase === "deleted") continue;
    const { hasJournalTail } = group;
    const rank = priority === undefined || hasJournalTail ? 0 : priority(source.status(group));
    ranked.push({ key: group.key, hasJournalTail, rank });
  }
  return ranked.sort((a, b) => Number(b.hasJournalTail) - Number(a.hasJournalTail) || b.rank - a.rank);
}

/** The items, with a turn of the event loop after so many of them. */
async function* inTurns<Item>(items: Iterable<Item>): AsyncGenerator<Item> {
  let count = 0;
  for (const item of items) {
    if (++count % GROUPS_A_TURN === 0) await nextTurn();
    yield item;
  }
}

/**
 * Returns the keys of the groups that were loaded. Those that come last are read in one scan, when they are many; what
 * that does not bring is loaded one by one, as are the groups before them.
 */
async function loadAll(
  source: RecoveryEnvironment,
  ranked: readonly RankedGroup[],
  options: RecoverOptions,
): Promise<ReadonlySet<string>> {
  const loaded = new Set<string>();
  let done = 0;
  const note = (key: string, isLoaded: boolean): void => {
    done++;
    if (isLoaded) loaded.add(key);
    options.onProgress?.({ done, total: ranked.length, group: source.status(source.group(key)) });
  };
  const last = ranked.at(-1);
  // Those with a journal tail are being loaded since the start: a scan would read them a second time.
  const start = ranked.findLastIndex(({ rank, hasJournalTail }) => hasJournalTail || rank !== last?.rank) + 1;
  const scanned = ranked.length - start >= SCAN_SHARE * ranked.length ? ranked.slice(start) : [];
  const first = ranked.slice(0, ranked.length - scanned.length).map(({ key }) => key);
  await loadEach(source, first, options.signal, note);
  const left = new Set(scanned.map(({ key }) => key));
  if (left.size > 0) {
    for await (const page of readable(source.contents(options.signal), options.signal)) {
      options.signal?.throwIfAborted();
      for (const key of source.adopt(page)) if (left.delete(key)) note(key, true);
    }
  }
  await loadEach(source, [...left], options.signal, note);
  return loaded;
}

/** Pages as far as they can be read: loading a group that is missing then tells why. */
async function* readable(
  pages: AsyncIterable<readonly StoredGroup[]>,
  signal: AbortSignal | undefined,
): AsyncGenerator<readonly StoredGroup[]> {
  try {
    yield* pages;
  } catch {
    signal?.throwIfAborted();
  }
}

async function loadEach(
  source: RecoveryEnvironment,
  keys: readonly string[],
  signal: AbortSignal | undefined,
  note: (key: string, isLoaded: boolean) => void,
): Promise<void> {
  const waiting = each(keys);
  const work = async (): Promise<void> => {
    for (const key of waiting) {
      signal?.throwIfAborted();
      let isLoaded = true;
      try {
        await source.load(key, signal);
      } catch {
        // The group keeps its failure, and the report lists it.
        signal?.throwIfAborted();
        source.checkOpen();
        isLoaded = false;
      }
      note(key, isLoaded);
    }
  };
  await Promise.all(Array.from({ length: LOADS_AT_ONCE }, work));
}

/** When one of those who share this stops early, there is nothing more for the others. */
function* each<Item>(items: readonly Item[]): Generator<Item> {
  yield* items;
}

async function readContents(
  source: RecoveryEnvironment,
  total: number,
  options: RecoverOptions,
): Promise<StoredContents[]> {
  const contents: StoredContents[] = [];
  for await (const page of source.contents(options.signal)) {
    for (const { row, records, damage } of page) {
      const { id, key, type, epoch, snapshotBytes, snapshotAt, degraded } = row;
      const journalEvents = records.reduce((sum, { count }) => sum + count, 0);
      const journalBytes = records.reduce((sum, { bytes }) => sum + bytes.length, 0);
      contents.push({ id, type, epoch, snapshotBytes, snapshotAt, journalEvents, journalBytes, damage, degraded });
      options.onProgress?.({ done: contents.length, total, group: source.status(source.group(key)) });
    }
  }
  return contents;
}

/** What the groups are now. */
async function lookAt(
  source: RecoveryEnvironment,
  groups: readonly RankedGroup[],
  loaded: ReadonlySet<string>,
): Promise<Pick<RecoveryReport, "recovered" | "degraded" | "failed" | "unknown" | "events">> {
  const [degraded, failed, unknown]: [GroupStatus[], GroupStatus[], GroupStatus[]] = [[], [], []];
  let [recovered, events] = [0, 0];
  for await (const { key } of inTurns(groups)) {
    const group = source.group(key);
    events += group.vector.total();
    if (group.phase === "failed" || group.failure !== undefined) failed.push(source.status(group));
    else if (group.isDegraded) degraded.push(source.status(group));
    else if (loaded.has(key)) recovered++;
    if (!source.isKnownType(group.typeName)) unknown.push(source.status(group));
  }
  return { recovered, degraded, failed, unknown, events };
}
