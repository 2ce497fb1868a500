// Bounds a device's memory for the groups that consist of one large write, as the parts of a file do. They come in thousands,
// and one read of the storage loads each again.
import type { Stamp } from "@coppice/crdt";
import type { Group, ParkedWrite } from "../directory/group.ts";
import type { GroupTable } from "./group-table.ts";

const WRITE_BYTES_MIN = 64 * 1024;
/** A larger confirmed group takes long to decode, so it stays as long as other idle groups do. */
const CONFIRMED_BYTES_MAX = 1024 * 1024;
/** So many bytes of confirmed groups stay loaded, and as many of unconfirmed ones. That is more than a link has under way. */
const ROOM_BYTES = 4 * 1024 * 1024;
const BALANCE_MS = 20;
const RETRY_MS = 1000;

/** What a role knows about an unconfirmed write. A role without this, such as that of a server, keeps its groups loaded. */
export interface LargeWriteRules {
  /** Lower places are sent first. */
  placeOf(group: Group, write: Stamp): number;
  /** Whether the journal has all that the role knows about the write. */
  mayPark(group: Group): boolean;
}

/** For a node that has no server, and so no order to keep. */
export const BY_TIME: LargeWriteRules = { placeOf: (_group, { time }) => time, mayPark: () => true };

export interface LargeWritesEnvironment {
  readonly table: GroupTable;
  rules(): LargeWriteRules | undefined;
  /** Whether all of a group is in its journal, and nothing is still to be told or answered. */
  isJournalled(group: Group): boolean;
  /** Unloads a confirmed group, or stores it first. */
  evict(group: Group): void;
}

export class LargeWrites {
  readonly #environment: LargeWritesEnvironment;
  /** Loaded or parked. */
  readonly #groups = new Set<Group>();
  /** The parked groups that a peer has confirmed. Each must be loaded to record that. */
  readonly #confirmations = new WeakMap<Group, () => void>();
  #balancedAt = -Infinity;
  #retryAt = -Infinity;

  constructor(environment: LargeWritesEnvironment) {
    this.#environment = environment;
  }

  /** A group was loaded or stored, so its size is known. */
  changed(group: Group): void {
    const isLarge = group.bytes >= WRITE_BYTES_MIN && group.engine?.isDocument === false && isOneWrite(group);
    if (isLarge && this.#environment.rules() !== undefined) this.#groups.add(group);
    const record = group.engine && this.#confirmations.get(group);
    if (record && this.#confirmations.delete(group) && group.epoch === 1) record();
  }

  /** Loads a parked group in its turn, and calls back. One comparison may confirm more groups than the memory holds. */
  confirm(group: Group, record: () => void): void {
    this.#confirmations.set(group, record);
  }

  get parked(): Group[] {
    return [...this.#groups].filter(({ parked }) => parked !== undefined);
  }

  /** Keeps loaded the confirmed groups that were used last, and the unconfirmed ones that are sent next. */
  balance(now: number): void {
    const rules = this.#environment.rules();
    if (this.#groups.size === 0 || rules === undefined || now - this.#balancedAt < BALANCE_MS) return;
    this.#balancedAt = now;
    const confirmed: Group[] = [];
    const owed: (readonly [place: number, Group, ParkedWrite])[] = [];
    for (const group of this.#groups) {
      const write = group.parked ?? ownWrite(group);
      if ((group.parked ?? group.engine) === undefined || !isOneWrite(group)) this.#groups.delete(group);
      else if (write !== undefined)
        owed.push([this.#confirmations.has(group) ? -Infinity : rules.placeOf(group, write), group, write]);
      else if (group.bytes <= CONFIRMED_BYTES_MAX) confirmed.push(group);
    }
    let room = ROOM_BYTES;
    for (const group of confirmed.sort((a, b) => b.usedAt - a.usedAt))
      if (isUnused(group) && (room -= group.bytes) < 0) this.#environment.evict(group);
    // A confirmed group leaves once it is stored. While the storage is slower than the link, one write at a time is loaded.
    const roomMin = room < -ROOM_BYTES ? ROOM_BYTES : 1;
    room = ROOM_BYTES;
    for (const [, group, write] of owed.sort(([a], [b]) => a - b || 0)) {
      if (room >= roomMin && group.parked !== undefined) this.#load(group, now);
      else if (room <= 0 && this.#mayPark(group) && rules.mayPark(group)) this.#environment.table.unload(group, write);
      room -= write.bytes;
    }
  }

  /** The storage may have failed to answer, and is not asked again at once. */
  #load(group: Group, now: number): void {
    if (group.phase !== "stored" || (group.failure !== undefined && now < this.#retryAt)) return;
    if (group.failure !== undefined) this.#retryAt = now + RETRY_MS;
    this.#environment.table.load(group);
  }

  /** A parked group returns as it would after a crash, so its write must be in the journal. */
  #mayPark(group: Group): boolean {
    return group.phase === "active" && group.epoch === 1 && isUnused(group) && this.#environment.isJournalled(group);
  }
}

function isOneWrite({ vector }: Group): boolean {
  return vector.size === 1 && vector.total() === 1;
}

function ownWrite({ engine }: Group): ParkedWrite | undefined {
  const [run] = engine?.unacknowledged.runs ?? [];
  return run && { actor: run.actor, seq: run.firstSeq, time: run.timeOf(0), bytes: run.bytes.length };
}

function isUnused({ handles, watchers }: Group): boolean {
  return handles + watchers === 0;
}
