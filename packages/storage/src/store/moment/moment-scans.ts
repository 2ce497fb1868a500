// The scans that are under way in one store, and the limit on their memory.
import { warnOnce } from "../../warn-once.ts";
import type { PackedCommit } from "../pack-commit.ts";
import type { GroupContents, MomentOptions } from "../storage-types.ts";
import { type MomentEnvironment, MomentScan } from "./moment-scan.ts";

/** Without a limit, a stalled download would end up holding the whole store in memory. */
export const KEPT_BYTES_MAX: number = 128 << 20;

export class MomentScans {
  readonly #store: MomentEnvironment;
  readonly #scans = new Set<MomentScan>();

  constructor(store: MomentEnvironment) {
    this.#store = store;
  }

  get isScanning(): boolean {
    return this.#scans.size > 0;
  }

  async *scan(options: MomentOptions): AsyncGenerator<readonly GroupContents[]> {
    const scan = new MomentScan(this.#store, options);
    await this.#store.engine.journals.ready();
    try {
      await this.#store.alone(async () => this.#scans.add(scan));
      yield* scan.pages();
    } finally {
      this.#scans.delete(scan);
    }
  }

  /** Never rejects: a backup must not fail a write. */
  async keepBefore(commits: readonly PackedCommit[]): Promise<void> {
    for (const scan of this.#scans) {
      await scan
        .keepBefore(commits, () => this.#trim())
        .catch(() => this.#giveUp(scan, "the storage failed to read a group; check the disk"));
    }
  }

  #trim(): void {
    const scans = [...this.#scans];
    if (scans.reduce((sum, { keptBytes }) => sum + keptBytes, 0) <= KEPT_BYTES_MAX) return;
    const largest = scans.reduce((a, b) => (b.keptBytes > a.keptBytes ? b : a));
    this.#giveUp(largest, "too much was replaced while it ran; write it to a faster target, or select a prefix");
  }

  #giveUp(scan: MomentScan, reason: string): void {
    scan.giveUpMoment();
    this.#scans.delete(scan);
    warnOnce(`an export or backup has some groups as of a later moment than its start, because ${reason}`);
  }
}
