import { GroupFilter } from "./group-filter.ts";
import type { GroupId } from "../group-id.ts";
import { readSlots, type SlotValues, wholeRecords } from "./record-slots.ts";
import { emptyState, type WriteState, stateOf } from "./write-state.ts";
import type { PackedGroup, PackedSnapshot } from "./pack-commit.ts";
import type { StoreEngine } from "./store-engine.ts";
import { journalLog } from "./formats/store-keys.ts";

/** Reads a group with care, and repairs what is damaged. */
type Repair = (slots: SlotValues, id: GroupId) => Promise<WriteState | undefined>;

/** The states of the groups in use, and what it takes to know those of others. */
export class WriteStateCache {
  readonly #engine: StoreEngine;
  readonly #repair: Repair;
  readonly #cache = new StateCache();
  /** The groups that may be stored. A listing of all groups completes it. */
  filter: GroupFilter = new GroupFilter();
  /** Since a group that was there before was written to. */
  #newInARow = 0;

  constructor(engine: StoreEngine, repair: Repair) {
    this.#engine = engine;
    this.#repair = repair;
  }

  set(key: string, state: WriteState): void {
    this.#cache.set(key, state);
  }

  delete(key: string): void {
    this.#cache.delete(key);
  }

  /** Drops what was not used for a while; not while a commit is under way. */
  trim(): void {
    this.#cache.trim();
  }

  clear(): void {
    this.#cache.clear();
    // A new one: a listing that is still under way completes the old one.
    this.filter = new GroupFilter();
  }

  /** Gives each group its state, if that is known. Returns the others by key, for {@link read}. */
  assign(lists: readonly (readonly PackedGroup[])[]): Map<string, PackedGroup[]> {
    const missing = new Map<string, PackedGroup[]>();
    let passing: PassingStates | undefined;
    for (const groups of lists) {
      for (const group of groups) {
        if (this.#isNew(group)) {
          group.state = emptyState();
          if (++this.#newInARow > NEW_MAX) (passing ??= new PassingStates()).add(group);
          else this.#cache.set(group.key, group.state);
          continue;
        }
        const state = passing?.get(group.key) ?? this.#cache.get(group.key);
        if (state !== undefined) {
          group.state = state;
          continue;
        }
        this.#newInARow = 0;
        const others = missing.get(group.key);
        if (others === undefined) missing.set(group.key, [group]);
        else others.push(group);
      }
    }
    return missing;
  }

  /** Whether it is known without reading that nothing is stored of a group that is to be written; asked once of each. */
  #isNew({ seed }: PackedGroup): boolean {
    const isAbsent = this.filter.lacks(seed);
    if (isAbsent) this.filter.add(seed);
    return isAbsent;
  }

  async read(missing: ReadonlyMap<string, readonly PackedGroup[]>): Promise<void> {
    await this.#engine.journals.ready();
    const all = await readSlots(this.#engine, [...missing.keys()]);
    const behind = all.filter((slots) => {
      const state = wholeState(this.#engine, slots, missing.get(slots.key) ?? []);
      if (state !== undefined) this.#assign(slots.key, state, missing);
      return state === undefined;
    });
    // One after the other, each would wait for the backend.
    for (let from = 0; from < behind.length; from += JOURNALS_AT_ONCE) {
      const read = behind.slice(from, from + JOURNALS_AT_ONCE).map(async (slots) => {
        const { key } = slots;
        const state = await this.#repair(slots, missing.get(key)?.[0]?.id ?? key);
        this.#assign(key, state ?? emptyState(), missing);
      });
      await Promise.all(read);
    }
  }

  #assign(key: string, state: WriteState, missing: ReadonlyMap<string, readonly PackedGroup[]>): void {
    this.#cache.set(key, state);
    for (const group of missing.get(key) ?? []) {
      group.state = state;
      this.filter.add(group.seed);
    }
  }
}

/** The state of a group of which whole records tell all that a commit must know; undefined when its journal must be read. */
function wholeState(
  { journals }: StoreEngine,
  slots: SlotValues,
  groups: readonly PackedGroup[],
): WriteState | undefined {
  if (slots.values[0] === undefined && slots.values[1] === undefined) return emptyState();
  const records = wholeRecords(slots);
  if (records === undefined) return undefined;
  const { newest, other } = records;
  const log = journalLog(newest.key, newest.epoch);
  const last = journals.last(log);
  const state = stateOf(newest, other);
  if (last < newest.seq) return state;
  const end = journals.ends?.position(log) ?? 0;
  if (groups.length !== 1 || !groups.every((group) => isSnapshotAt(group, newest.epoch, end))) return undefined;
  // The snapshot takes the place of the journal's tail, so the positions in that do not matter.
  state.nextSeq = last + 1;
  state.nextPosition = end;
  state.tail = Array.from({ length: state.nextSeq - newest.seq }, () => newest.journalPosition);
  return state;
}

function isSnapshotAt(group: PackedGroup & Partial<PackedSnapshot>, epoch: number, position: number): boolean {
  return "apart" in group && group.epoch === epoch && group.position === position && position > 0;
}

/** Journals that are read at the same time. */
const JOURNALS_AT_ONCE = 500;

/**
 * New groups in a row whose states are kept: more of them are an import, which goes on to others before it comes back to
 * these.
 */
const NEW_MAX = 10_000;

/** States that are needed within one commit only: mostly no group comes twice, and none is looked for. */
class PassingStates {
  readonly #groups: PackedGroup[] = [];
  readonly #index = new Map<string, WriteState>();

  add(group: PackedGroup): void {
    this.#groups.push(group);
  }

  get(key: string): WriteState | undefined {
    for (const group of this.#groups.splice(0)) this.#index.set(group.key, group.state);
    return this.#index.get(key);
  }
}

/** From this many on, states that were not used for a while are dropped; each takes about 400 bytes. */
const STATES_MAX = 20_000;

/** States by group key, in two ages: when the young are too many they become the old, and the old ones go. */
class StateCache {
  #young = new Map<string, WriteState>();
  #old = new Map<string, WriteState>();

  get(key: string): WriteState | undefined {
    const young = this.#young.get(key);
    if (young !== undefined) return young;
    const old = this.#old.get(key);
    if (old !== undefined) this.#young.set(key, old);
    return old;
  }

  set(key: string, state: WriteState): void {
    this.#young.set(key, state);
  }

  delete(key: string): void {
    this.#young.delete(key);
    this.#old.delete(key);
  }

  /** Drops what was not used for a while. Between two calls nothing goes. */
  trim(): void {
    if (this.#young.size < STATES_MAX / 2) return;
    this.#old = this.#young;
    this.#young = new Map();
  }

  clear(): void {
    this.#young.clear();
    this.#old.clear();
  }
}
