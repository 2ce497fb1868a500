// Reads groups as they were at one moment, while commits go on. A commit first lets the scan keep what it is about to replace.
import { decodeGroupKey, encodeGroupPrefix, type GroupId } from "../../group-id.ts";
import { groupsOf, type PackedCommit } from "../pack-commit.ts";
import { readSlots, scanSlots, type SlotValues } from "../record-slots.ts";
import type { GroupContents, MomentOptions } from "../storage-types.ts";
import type { StoreEngine } from "../store-engine.ts";
import { FormerContents } from "./former-contents.ts";
import { type CheckedSlots, inBatches, readContents } from "./read-contents.ts";

export interface MomentEnvironment {
  readonly engine: StoreEngine;
  /** Runs between two commits. */
  alone<Result>(work: () => Promise<Result>): Promise<Result>;
  readAndRepair(key: string, id: GroupId): Promise<unknown>;
}

export class MomentScan {
  readonly #store: MomentEnvironment;
  readonly #prefix: string;
  readonly #withHistory: boolean;
  readonly #signal: AbortSignal | undefined;
  /** Undefined once the moment is given up. */
  #former: FormerContents | undefined = new FormerContents();
  /** Groups that were removed without a tombstone, which the backend's scan may not find. */
  readonly #forgotten = new Set<string>();
  /** The key of the last group that was read. */
  #passed = "";

  constructor(store: MomentEnvironment, { prefix, history = false, signal }: MomentOptions) {
    this.#store = store;
    this.#prefix = prefix === undefined ? "" : encodeGroupPrefix(prefix);
    this.#withHistory = history;
    this.#signal = signal;
  }

  get keptBytes(): number {
    return this.#former?.bytes ?? 0;
  }

  /** Frees what was kept. The remaining groups are read as they are when the scan reaches them. */
  giveUpMoment(): void {
    this.#former = undefined;
  }

  /** Call in the turn of the commits, before they are planned. `onGrown` may give up the moment. */
  async keepBefore(commits: readonly PackedCommit[], onGrown: () => void): Promise<void> {
    const former = this.#former;
    if (former === undefined) return;
    const isNeeded = (key: string): boolean => key > this.#passed && key.startsWith(this.#prefix) && !former.has(key);
    for (const { key, state } of groupsOf(commits).flat()) {
      if (!isNeeded(key)) continue;
      if (state.epoch === 0) former.keep(key, undefined);
      else former.noteEnd(key, state.nextPosition);
    }
    for (const { key } of commits.flatMap(({ forgotten }) => forgotten)) this.#forgotten.add(key);
    onGrown();
    const replaced = [...new Set(commits.flatMap(replacedKeys))].filter(isNeeded);
    if (replaced.length === 0) return;
    for (const batch of inBatches(await readSlots(this.#store.engine, replaced))) {
      if (this.#former === undefined) return;
      await Promise.all(
        batch.map(async (group) => {
          const { contents } = await readContents(this.#store.engine, group, this.#withHistory);
          if (isNeeded(group.slots.key)) former.keep(group.slots.key, contents);
        }),
      );
      onGrown();
    }
  }

  async *pages(): AsyncGenerator<readonly GroupContents[]> {
    for await (const { groups } of scanSlots(this.#store.engine.backend, this.#prefix, this.#signal)) {
      const last = groups.at(-1)?.key ?? "";
      yield* this.#read(this.#withForgotten(groups, (key) => key <= last));
    }
    yield* this.#read(this.#withForgotten([], () => true));
  }

  #withForgotten(groups: readonly SlotValues[], isDue: (key: string) => boolean): readonly SlotValues[] {
    const due = [...this.#forgotten].filter(isDue);
    if (due.length === 0) return groups;
    for (const key of due) this.#forgotten.delete(key);
    const found = new Set(groups.map(({ key }) => key));
    const missing = due
      .filter((key) => this.#former?.has(key) === true && key > this.#passed && !found.has(key))
      .map((key): SlotValues => ({ key, values: [undefined, undefined] }));
    return [...groups, ...missing].sort((a, b) => (a.key < b.key ? -1 : 1));
  }

  async *#read(groups: readonly SlotValues[]): AsyncGenerator<readonly GroupContents[]> {
    for (const batch of inBatches(groups)) {
      const found = (await this.#readAtMoment(batch)) ?? (await this.#readPresent(batch));
      const page = found.filter((contents) => contents !== undefined);
      if (page.length > 0) yield page;
    }
  }

  /** Holds up no commit: one that overlaps the read of a group has kept that group first. Undefined if the moment is given up. */
  async #readAtMoment(batch: readonly CheckedSlots[]): Promise<(GroupContents | undefined)[] | undefined> {
    const former = this.#former;
    if (former === undefined) return undefined;
    const readings = await Promise.all(
      batch.map((group) =>
        former.has(group.slots.key)
          ? Promise.resolve(undefined)
          : readContents(this.#store.engine, group, this.#withHistory),
      ),
    );
    if (this.#former === undefined) return undefined;
    const damaged = batch.filter(({ slots }, at) => readings[at]?.isDamaged === true && !former.has(slots.key));
    const found = batch.map(({ slots }, at) => former.take(slots.key, readings[at]?.contents));
    this.#passed = batch.at(-1)?.slots.key ?? this.#passed;
    for (const { slots } of damaged) await this.#repair(slots.key);
    return found;
  }

  #readPresent(batch: readonly CheckedSlots[]): Promise<(GroupContents | undefined)[]> {
    const { engine } = this.#store;
    const keys = batch.map(({ slots }) => slots.key);
    return this.#store.alone(async () => {
      const groups = [...inBatches(await readSlots(engine, keys))].flat();
      const readings = await Promise.all(groups.map((group) => readContents(engine, group, this.#withHistory)));
      return readings.map(({ contents }) => contents);
    });
  }

  /** The repair also reports the damage. A full disk refuses it, which must not cost the backup. */
  async #repair(key: string): Promise<void> {
    await this.#store.alone(() => this.#store.readAndRepair(key, decodeGroupKey(key))).catch(() => undefined);
  }
}

/** The groups of which a commit overwrites or removes something. A journal record only adds. */
function replacedKeys({ created, snapshots, repaired, forgotten, deletions }: PackedCommit): string[] {
  return [...created, ...snapshots, ...repaired, ...forgotten, ...deletions].map(({ key }) => key);
}
