// Stores snapshots in the background. They only shorten the journal, so one that fails is dropped.
import { type GroupSnapshot, formatGroupId } from "@coppice/storage";
import { encodeSharedSnapshot } from "@coppice/storage/fleet";
import { type FleetEnvironment, isFatal } from "./environment.ts";
import type { Followed } from "./followed.ts";

/** With more than this waiting, commits wait too. */
const WAITING_BYTES_MAX = 64 * 1024 * 1024;
const SNAPSHOT_OVERHEAD_BYTES = 1024;
/** A journal with so many entries is compacted by any server, not only by the last writer. */
const ENTRIES_MAX = 4096;

export class Compactor {
  readonly #environment: FleetEnvironment;
  #last: Promise<void> = Promise.resolve();
  #waitingBytes = 0;
  #hasFailed = false;

  constructor(environment: FleetEnvironment) {
    this.#environment = environment;
  }

  get isFull(): boolean {
    return this.#waitingBytes > WAITING_BYTES_MAX;
  }

  /** Resolves once the snapshots added so far were stored or dropped. */
  done(): Promise<void> {
    return this.#last;
  }

  /** The snapshot holds all entries up to `position`. */
  add(followed: Followed, snapshot: GroupSnapshot, position: number): void {
    if (position <= followed.base || !(followed.isLastWriter || position - followed.base >= ENTRIES_MAX)) return;
    const bytes = snapshot.body.length + SNAPSHOT_OVERHEAD_BYTES;
    const { eras } = this.#environment;
    const era = eras.count;
    this.#waitingBytes += bytes;
    this.#last = this.#last.then(async () => {
      await this.#store(followed, snapshot, position, () => era === eras.count);
      this.#waitingBytes -= bytes;
    });
  }

  async #store(followed: Followed, state: GroupSnapshot, position: number, isInEra: () => boolean): Promise<void> {
    const { journal, counts, ended } = this.#environment;
    if (ended.aborted || position <= followed.base) return;
    try {
      const snapshot = await encodeSharedSnapshot(followed.key, state);
      if (!isInEra()) return;
      if (await journal.compact({ key: followed.key, epoch: state.epoch, position, snapshot })) counts.compactions++;
      if (isInEra()) followed.base = Math.max(followed.base, position);
      this.#hasFailed = false;
    } catch (error) {
      if (isFatal(error) || ended.aborted) return this.#environment.lose(error);
      const message = `a snapshot of group ${formatGroupId(state.id)} was not stored; its journal is complete: ${String(error)}`;
      if (!this.#hasFailed) this.#environment.notice("STORAGE_FAILED", message, { group: state.id });
      this.#hasFailed = true;
    }
  }
}
