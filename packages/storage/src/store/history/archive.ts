// The history of the groups in one backend. It is written before each commit and apart from it, so it can fail no commit.
import type { Codec } from "#platform";
import type { Discarded, Op } from "../../backend.ts";
import { StorageError, orDamaged } from "../../error.ts";
import { type GroupId, decodeGroupKey, encodeGroupId } from "../../group-id.ts";
import { readSummary } from "../formats/chapter.ts";
import { decodeNote } from "../formats/group-note.ts";
import { AUTHOR_SPACE, SUMMARY_SPACE } from "../formats/store-keys.ts";
import type { PackedCommit, PackedEpoch } from "../pack-commit.ts";
import type { GroupNote } from "../storage-types.ts";
import { type LookupsEnvironment, readPresent } from "../store-lookups.ts";
import { ChapterWriter, type Replaced, WRITE_BYTES, type WriterEnvironment } from "./chapter-writer.ts";
import { type Chapter, readChapters } from "./chapters.ts";
import { BYTES_MIN, HISTORY_SPACES, type Removal, Sweep, removalOf } from "./sweeper.ts";

const WEEK_MS = 7 * 24 * 3_600_000;
/** Sweeps for age are at least this part of the shortest time apart. */
const SWEEP_PART = 1 / 32;
/** After a full disk, nothing is kept for this long: not every backend can tell when there is room again. */
const PAUSE_MS = 600_000;
/** A program that always closes at once must make progress with its sweeps, too. */
const CLOSING_MS = 1000;
const GROUPS_AT_ONCE = 500;

/** @internal For the other packages of this project. */
export interface ArchiveEnvironment extends LookupsEnvironment {
  readonly codec: Codec;
  reclaim(discarded: readonly Discarded[]): Promise<void> | undefined;
}

/** @internal For the other packages of this project. */
export interface ArchiveOptions extends Pick<WriterEnvironment, "timesOf"> {
  now(): number;
  /** How long a group's history is kept. Default: a week, or nothing where writes wait in memory. */
  keepMs(id: GroupId, key: string): number | undefined;
  /** Whether a group's history is being erased, so that nothing is to be added. */
  isErasing(key: string): boolean;
  /** Something was dropped or not kept. `group` is set for a deletion. */
  lost(reason: string, group?: GroupId): void;
}

/** @internal For the other packages of this project. */
export class Archive {
  readonly #store: ArchiveEnvironment;
  readonly #options: ArchiveOptions;
  /** What the last sweep has counted, and what was added or removed since. */
  #bytes = 0;
  #addedBytes = 0;
  #dataBytes = BYTES_MIN;
  #dueAt = -Infinity;
  #sweptAt = -Infinity;
  #shortestMs = WEEK_MS;
  #pausedAt = -Infinity;
  #sweeping: Promise<void> | undefined;
  #closesAt = Infinity;

  constructor(store: ArchiveEnvironment, options: ArchiveOptions) {
    this.#store = store;
    this.#options = options;
  }

  get isOpen(): boolean {
    return this.#closesAt === Infinity;
  }

  /** Whether nothing is kept at present, for lack of room. */
  get isPaused(): boolean {
    const isRecent = Math.abs(this.#options.now() - this.#pausedAt) < PAUSE_MS;
    return isRecent || this.#store.engine.backend.space?.shortage !== undefined;
  }

  keepMs(id: GroupId, key: string): number {
    const { capabilities, isBuffered } = this.#store.engine.backend;
    const keepMs = this.#options.keepMs(id, key) ?? (capabilities.durable && !isBuffered ? WEEK_MS : 0);
    if (keepMs > 0) this.#shortestMs = Math.min(this.#shortestMs, keepMs);
    return keepMs;
  }

  /** Call in the turn of the commits, before they are planned. Never rejects. */
  keepBefore(commits: readonly PackedCommit[]): Promise<void> | undefined {
    let replaced: Map<string, Replaced & { readonly id: GroupId }> | undefined;
    const forgotten: string[] = [];
    const consider = ({ id, key, state, epoch }: PackedEpoch): void => {
      const nextEpoch = epoch > state.epoch ? epoch : 0;
      // The first snapshot replaces nothing.
      if (state.epoch % 2 === 0 || epoch < state.epoch || (nextEpoch === 0 && state.newest.generation === 0)) return;
      const keepMs = this.keepMs(id, key);
      if (keepMs === 0 || this.#options.isErasing(key) || (replaced?.get(key)?.nextEpoch ?? 0) > 0) return;
      (replaced ??= new Map()).set(key, { id, key, state, nextEpoch, keepMs });
    };
    for (const commit of commits) {
      for (const op of commit.ops)
        if (op.op === "put" && op.key.startsWith(AUTHOR_SPACE)) this.#added(op.key.length + op.value.length);
      for (const group of commit.deletions) consider(group);
      for (const group of commit.created) if (group.epoch > group.state.epoch) consider(group);
      for (const group of commit.snapshots) consider(group);
      for (const { id, key } of commit.forgotten) if (this.keepMs(id, key) > 0) forgotten.push(key);
    }
    for (const key of forgotten) replaced?.delete(key);
    return replaced === undefined && forgotten.length === 0
      ? undefined
      : this.#keep([...(replaced?.values() ?? [])], forgotten);
  }

  async #keep(groups: readonly (Replaced & { readonly id: GroupId })[], forgotten: readonly string[]): Promise<void> {
    const unkept = (reason: string): void => {
      for (const { id, nextEpoch } of groups) if (nextEpoch > 0) this.#options.lost(reason, id);
    };
    try {
      for (const key of forgotten) await this.#eraseInTurn(key);
      if (this.isPaused) unkept("the disk is low");
      else await this.#copy(groups);
    } catch (error) {
      unkept((error as Error).message);
      if (error instanceof StorageError && error.code === "FULL") await this.giveWay();
    }
    if (this.#sweptAt === -Infinity || this.#isOverBound) void this.sweep();
  }

  async #copy(groups: readonly Replaced[]): Promise<void> {
    const { engine, codec } = this.#store;
    const write = (ops: readonly Op[], bytes: number): Promise<void> => this.#write(ops, bytes);
    const erase = (key: string): Promise<boolean> => this.#eraseInTurn(key);
    const now = Math.floor(this.#options.now());
    const writer = new ChapterWriter({ engine, codec, now, timesOf: this.#options.timesOf, write, erase });
    for (const slice of inSlices(groups)) {
      for (const result of await Promise.allSettled(slice.map((group) => writer.add(group)))) {
        // A damaged group gets a gap, and takes no other with it.
        if (result.status === "rejected" && (result.reason as StorageError).code !== "CORRUPT") throw result.reason;
      }
    }
    await writer.flush();
  }

  /** Until the sweep has caught up, the history may take twice its share of the disk. */
  async #write(ops: readonly Op[], bytes: number): Promise<void> {
    const { engine } = this.#store;
    const { space } = engine.backend;
    if (this.#bytes + bytes > 2 * this.#diskBytes(this.#bytes)) throw new Error("the disk has no room for it");
    await space?.admit(bytes);
    await engine.write(ops);
    this.#added(bytes);
  }

  #added(bytes: number): void {
    this.#bytes += bytes;
    this.#addedBytes += bytes;
    this.#dueAt = Math.min(this.#dueAt, this.#options.now() + this.#shortestMs);
  }

  #diskBytes(historyBytes: number): number {
    const { space } = this.#store.engine.backend;
    return space?.shortage === undefined ? ((space?.freeBytes ?? Infinity) + historyBytes) / 4 : 0;
  }

  get #isOverBound(): boolean {
    return this.#bytes > Math.min(this.#dataBytes, this.#diskBytes(this.#bytes));
  }

  /** Call in the turn of a commit that has failed with `FULL`. Drops all history, and resolves to whether there was any. */
  async giveWay(): Promise<boolean> {
    this.#pausedAt = this.#options.now();
    const hadAny = await this.#eraseInTurn("").catch(() => false);
    if (hadAny) this.#options.lost("the disk is full");
    return hadAny;
  }

  /** Call every few seconds. Resolves when a sweep that was due has ended. Never rejects. */
  async tick(): Promise<void> {
    const now = this.#options.now();
    const isDue = now >= this.#dueAt && Math.abs(now - this.#sweptAt) >= SWEEP_PART * this.#shortestMs;
    await (isDue || this.#isOverBound ? this.sweep() : this.#sweeping);
  }

  sweep(): Promise<void> {
    if (!this.isOpen) return Promise.resolve();
    // After a failure, the next tick that is due tries again.
    return (this.#sweeping ??= this.#sweep()
      .catch(() => undefined)
      .finally(() => (this.#sweeping = undefined)));
  }

  async #sweep(): Promise<void> {
    const { engine, alone } = this.#store;
    const sweep = new Sweep({
      backend: engine.backend,
      now: this.#options.now,
      keepMs: (key) => orDamaged(() => this.keepMs(decodeGroupKey(key), key)) ?? 0,
      change: (plan) => alone(async () => this.#remove(await plan())),
      erase: (key) => this.erase(key),
      checkOpen: () => {
        if (performance.now() > this.#closesAt) throw new StorageError("NOT_OPEN", "the store is closing");
      },
    });
    const [addedBefore, wasLow] = [this.#addedBytes, this.#bytes > 0 && this.#diskBytes(0) === 0];
    this.#sweptAt = this.#options.now();
    await sweep.run((bytes) => this.#diskBytes(bytes));
    const added = this.#addedBytes - addedBefore;
    [this.#bytes, this.#dataBytes] = [sweep.bytes + added, sweep.dataBytes];
    this.#dueAt = Math.min(sweep.dueAt, added > 0 ? this.#sweptAt + this.#shortestMs : Infinity);
    if (wasLow) this.#options.lost("the disk is low");
  }

  async #remove({ ops, freed }: Removal): Promise<void> {
    await this.#store.engine.write(ops);
    this.#bytes = Math.max(0, this.#bytes - freed.reduce((sum, { bytes }) => sum + bytes, 0));
    await this.#store.reclaim(freed);
  }

  /** Removes the history of the groups whose keys have a prefix. Commits pass between its writes. */
  async erase(prefix: string): Promise<void> {
    await this.#erase(prefix, (removal) => this.#store.alone(() => this.#remove(removal)));
  }

  #eraseInTurn(prefix: string): Promise<boolean> {
    return this.#erase(prefix, (removal) => this.#remove(removal));
  }

  async #erase(prefix: string, remove: (removal: Removal) => Promise<void>): Promise<boolean> {
    let hadAny = false;
    for (const space of HISTORY_SPACES) {
      for await (const page of this.#store.engine.backend.scan({ prefix: space + prefix })) {
        hadAny = true;
        await remove(removalOf(space, page));
      }
    }
    return hadAny;
  }

  chapters(id: GroupId): Promise<{ readonly chapters: readonly Chapter[]; readonly epoch: number }> {
    const environment = { engine: this.#store.engine, timesOf: this.#options.timesOf, now: this.#options.now() };
    return readChapters(environment, id, () => readPresent(this.#store, id));
  }

  /** For each group with a prefix that has ended an epoch: a time that is not before the last such end. */
  async ends(prefix: string): Promise<Map<string, number>> {
    const ends = new Map<string, number>();
    for await (const page of this.#store.engine.backend.scan({ prefix: SUMMARY_SPACE + prefix })) {
      for (const { key, value } of page) {
        const { nextEpoch = 0, endedAt = 0, latest = 0, baseTime = 0 } = readSummary(key, value) ?? {};
        const group = key.slice(SUMMARY_SPACE.length, key.lastIndexOf("!") + 1);
        if (nextEpoch > 0) ends.set(group, Math.max((ends.get(group) ?? 0) + 2, endedAt, latest + 1, baseTime + 1));
      }
    }
    return ends;
  }

  /** The notes of authors from a time on. The name of each has its time in 13 digits. */
  async *notes(id: GroupId, fromMs: number): AsyncGenerator<GroupNote> {
    const prefix = AUTHOR_SPACE + encodeGroupId(id);
    const after = prefix + String(Math.max(0, Math.floor(fromMs))).padStart(13, "0");
    for await (const page of this.#store.engine.backend.scan({ prefix, after }))
      yield* page.flatMap(({ key, value }) => orDamaged(() => decodeNote(value, key)) ?? []);
  }

  async close(): Promise<void> {
    this.#closesAt = Math.min(this.#closesAt, performance.now() + CLOSING_MS);
    await this.#sweeping;
  }
}

/** Groups that are copied together are in memory together. */
function* inSlices(groups: readonly Replaced[]): Generator<readonly Replaced[]> {
  for (let from = 0, upto = 0; from < groups.length; from = upto) {
    let bytes = 0;
    while (upto < Math.min(groups.length, from + GROUPS_AT_ONCE) && bytes < 4 * WRITE_BYTES)
      bytes += Math.min(WRITE_BYTES, (groups[upto++] as Replaced).state.bytes);
    yield groups.slice(from, upto);
  }
}
