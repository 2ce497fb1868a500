/**
 * Keeps the own runs that a server has confirmed, so that they can be sent again after it was restored.
 *
 * The journal has a run until the next snapshot or stored end, so the run is copied only with that commit. A group has these notes:
 *
 * | name        | content                                                                      |
 * |-------------|------------------------------------------------------------------------------|
 * | `i`         | the index, as JSON: the epoch, and `[at, bytes, user, pieces]` of each batch |
 * | `rAT.PIECE` | the runs that one commit has added to a batch, as in a journal record        |
 *
 * An own deletion is one empty batch in the epoch of the tombstone. The index ends with the group's type, which repeating it needs.
 */
import { type GroupId, type GroupNote, encodeGroupId } from "@coppice/storage";
import { decodeJson, encodeJson } from "../../../basics/bytes.ts";
import type { Group } from "../../../core/directory/group.ts";
import { type Run, decodeRuns, encodeRuns } from "../../../core/events/run.ts";
import type { Commit } from "../../../core/lifecycle/commit-contents.ts";
import type { CoreEnvironment } from "../../../core/peers/core-environment.ts";

export const RETAINED_INDEX = "i";
export const RETAINED_BATCH = "r";

/** Each checkpoint stores the index, so runs share a row of it up to this size or age. */
const BATCH_BYTES = 8 * 1024;
const LARGE_BYTES = 64 * 1024;
const BATCH_MS = 3_600_000;
const KEPT_MS = 7 * 24 * 3_600_000 + BATCH_MS;
const GROUP_BYTES_MAX = 1024 * 1024;

/** Runs of one user, in the order in which they were confirmed. */
export interface Batch {
  /** When it began, in Unix milliseconds of the server. It is unique in its group. */
  readonly at: number;
  /** Empty if the server does not name its users. */
  readonly user: string;
  bytes: number;
  /** How many notes hold its runs. */
  pieces: number;
  /** The runs that no note holds yet. */
  readonly fresh: Run[];
  /** Undefined while they are only in the storage. */
  runs?: Run[] | undefined;
}

interface Retained {
  readonly id: GroupId;
  readonly epoch: number;
  readonly type: string;
  readonly batches: Batch[];
  /** Stored batches that are to be removed with the next change of the index. */
  readonly removed: Batch[];
  /** Whether the next sweep can skip it: the group was not loaded at the last one. */
  rests: boolean;
  isReading?: boolean;
}

export interface RetainedRunsEnvironment {
  /** Reads the notes of a group that hold batches. Calls back later; with undefined if that has failed. */
  readRetained(id: GroupId, done: (notes: readonly GroupNote[] | undefined) => void): void;
}

export class RetainedRuns {
  /** By group key. */
  readonly groups: Map<string, Retained> = new Map();
  readonly #core: CoreEnvironment;
  readonly #environment: RetainedRunsEnvironment;
  /** The large batches that the last commit has stored. An upload leaves no quiet moment for `sweep` to free them. */
  readonly #large: Batch[] = [];

  constructor(core: CoreEnvironment, environment: RetainedRunsEnvironment) {
    this.#core = core;
    this.#environment = environment;
  }

  /** Takes an index from the storage. */
  take({ id, bytes: index }: GroupNote): void {
    if (index === undefined) return;
    const [epoch, rows, type] = decodeJson(index) as [number, [number, number, string, number][], string];
    const batches = rows.map(([at, bytes, user, pieces]) => ({ at, user, bytes, pieces, fresh: [] }));
    this.groups.set(encodeGroupId(id), { id, epoch, type, batches, removed: [], rests: false });
  }

  /** Without a run, it adds the deletion of the group. */
  add({ id, key, epoch, typeName: type }: Group, run: Run | undefined, user: string, now: number): void {
    if (this.groups.get(key)?.epoch !== epoch) {
      this.#store(key, true);
      this.groups.set(key, { id, epoch, type, batches: [], removed: [], rests: false });
    }
    const retained = this.groups.get(key) as Retained;
    const { batches } = retained;
    let last = batches.at(-1);
    if (last?.runs === undefined || last.user !== user || last.bytes >= BATCH_BYTES || now - last.at > BATCH_MS)
      batches.push((last = { at: Math.max(now, (last?.at ?? 0) + 1), user, bytes: 0, pieces: 0, fresh: [], runs: [] }));
    if (run === undefined) return this.#store(key);
    last.runs?.push(run);
    last.fresh.push(run);
    last.bytes += run.bytes.length;
    retained.rests = false;
    // Without any batch the group would not be compared with a restored server.
    while (batches.length > 1 && batches.reduce((sum, { bytes }) => sum + bytes, 0) > GROUP_BYTES_MAX)
      removeOldest(retained);
  }

  deletionOf(key: string): Retained | undefined {
    const retained = this.groups.get(key);
    return retained && retained.epoch % 2 === 0 ? retained : undefined;
  }

  /**
   * Dates a deletion again until the server, whose epoch is `theirs`, has it. It may have waited offline for over a week,
   * and a device that has not heard a server dates it by its own clock.
   */
  renewDeletion(key: string, theirs: number, now: number): void {
    const retained = this.deletionOf(key);
    const last = retained?.batches.at(-1);
    if (!retained || !last || theirs >= retained.epoch || Math.abs(now - last.at) <= BATCH_MS) return;
    while (retained.batches.length > 0) removeOldest(retained);
    retained.batches.push({ ...last, at: now, pieces: 0 });
    this.#store(key);
  }

  /** The server's state has replaced the group. */
  replaced(key: string): void {
    if (this.deletionOf(key)) this.#store(key, true);
  }

  /** The batches of a loaded group with their runs; undefined if they are being read, after which `then` is called. */
  read({ id, key, epoch }: Group, then: () => void): readonly Batch[] | undefined {
    const retained = this.groups.get(key);
    if (retained?.epoch !== epoch) return [];
    if (retained.batches.every(({ runs }) => runs)) return retained.batches;
    if (retained.isReading === true) return undefined;
    retained.isReading = true;
    this.#environment.readRetained(id, (notes) => {
      retained.isReading = retained.rests = false;
      if (notes === undefined) return;
      const stored = new Map(notes.map(({ name, bytes }) => [name, bytes]));
      // A damaged piece is missing.
      for (const batch of retained.batches)
        batch.runs ??= namesOf(batch).flatMap((name) => decodeRuns(stored.get(name) ?? new Uint8Array()));
      then();
    });
    return undefined;
  }

  /** Adds to a commit the runs that it takes out of the journal, and the removal of those whose group it ends. */
  committing({ parts, changes }: Omit<Commit, "ticket">): void {
    if (this.#core.storage.failure === undefined)
      for (const batch of this.#large.splice(0)) if (batch.fresh.length === 0) batch.runs = undefined;
    for (const [{ key }, { snapshot, end }] of parts) {
      if ((snapshot ?? end) === undefined) continue;
      const changed = this.groups.get(key)?.batches.filter(({ fresh }) => fresh.length > 0) ?? [];
      this.#large.push(...changed.filter(({ bytes }) => bytes >= LARGE_BYTES));
      this.#store(key);
    }
    for (const id of changes.forgotten) this.#store(encodeGroupId(id));
    for (const { id } of changes.deletions) this.#store(encodeGroupId(id));
  }

  /**
   * Removes what has expired, and frees memory. Call only while everything is stored.
   *
   * @param forgottenAt the notes of writes up to this time are gone, so those writes must not be sent again
   */
  sweep(isUnsettled: (group: Group) => boolean, forgottenAt: number, now: number): void {
    for (const [key, retained] of this.groups) {
      const { batches, removed } = retained;
      if (!retained.rests) {
        const group = this.#core.groups.get(key);
        const isLoaded = group?.phase === "active" && group.epoch === retained.epoch;
        const isNeeded = retained.isReading === true || (group !== undefined && isUnsettled(group));
        for (const batch of isNeeded ? [] : isLoaded ? batches.slice(0, -1) : batches)
          if (batch.fresh.length === 0) batch.runs = undefined;
        if (!isLoaded) this.#store(key);
        retained.rests = !isLoaded && !batches.some(({ runs }) => runs);
      }
      const count = removed.length;
      while (batches[0] && batches[0].at <= Math.max(now - KEPT_MS, forgottenAt)) removeOldest(retained);
      if (removed.length > count) this.#store(key);
    }
  }

  /** Brings the notes of a group up to date. */
  #store(key: string, isOver?: boolean): void {
    const retained = this.groups.get(key);
    if (retained === undefined) return;
    const { id, epoch, type, batches, removed } = retained;
    const note = (name: string, bytes?: Uint8Array): void => this.#core.storage.note({ id, name, bytes });
    isOver ??= epoch % 2 === 1 && this.#core.groups.view(key)?.epoch !== epoch;
    while (isOver && batches.length > 0) removeOldest(retained);
    if (batches.length === 0) this.groups.delete(key);
    const changed = batches.filter(({ fresh, pieces }) => fresh.length > 0 || pieces === 0);
    if (changed.length + removed.length === 0) return;
    for (const name of removed.splice(0).flatMap(namesOf)) note(name);
    for (const batch of changed) note(nameOf(batch, batch.pieces++), encodeRuns(batch.fresh.splice(0)));
    const rows = batches.map(({ at, bytes, user, pieces }) => [at, bytes, user, pieces]);
    note(RETAINED_INDEX, rows.length > 0 ? encodeJson([epoch, rows, type]) : undefined);
  }
}

function nameOf({ at }: Batch, piece: number): string {
  return `${RETAINED_BATCH}${at}.${piece}`;
}

function namesOf(batch: Batch): string[] {
  return Array.from({ length: batch.pieces }, (_, piece) => nameOf(batch, piece));
}

function removeOldest({ batches, removed }: Retained): void {
  const oldest = batches.shift() as Batch;
  if (oldest.pieces > 0) removed.push(oldest);
}
