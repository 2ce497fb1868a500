// Finds the groups that the inventory names and the engine has lost.
import { orDamaged } from "../error.ts";
import { decodeGroupKey } from "../group-id.ts";
import type { GroupReads } from "./group-reads.ts";
import type { Inventory } from "./inventory.ts";
import { scanSlots } from "./record-slots.ts";
import type { Damage } from "./storage-types.ts";
import type { StoreEngine } from "./store-engine.ts";

/** How often a pause in reading is looked for, and how many times at most. */
const PAUSE_MS = 50;
const PAUSES_MAX = 200;

export class LostGroups {
  readonly #engine: StoreEngine;
  readonly #reads: GroupReads;
  readonly #onDamage: (damage: Damage) => void;
  /** Ends the comparison with the inventory. */
  #stopComparing = new AbortController();
  #comparing: Promise<void> | undefined;

  constructor(engine: StoreEngine, reads: GroupReads, onDamage: (damage: Damage) => void) {
    this.#engine = engine;
    this.#reads = reads;
    this.#onDamage = onDamage;
  }

  /** Tells of groups that are gone, when not as many are stored as there should be. Nobody waits for that. */
  listed(groups: number, sum: number): void {
    const { inventory } = this.#engine;
    if (this.#comparing !== undefined || inventory?.differs(groups) !== true) return;
    this.#stopComparing = new AbortController();
    this.#comparing = this.#findLost(inventory, groups, sum, this.#stopComparing.signal).catch(() => undefined);
  }

  async #findLost(inventory: Inventory, groups: number, sum: number, signal: AbortSignal): Promise<void> {
    const { end } = inventory;
    await this.#engine.backend.sync();
    // The groups that are needed after a start are read first.
    for (let left = PAUSES_MAX; left > 0 && this.#reads.isBusy && !signal.aborted; left--) {
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    }
    if (await inventory.confirm(groups, sum, end)) return;
    for (const { key } of await inventory.compare(scanSlots(this.#engine.backend, "", signal))) {
      const id = orDamaged(() => decodeGroupKey(key));
      const reason = "nothing is left of it but its name in the inventory";
      this.#onDamage({ id, record: "catalogue", action: "quarantined", reason });
    }
  }

  async stop(): Promise<void> {
    this.#stopComparing.abort();
    await this.#comparing;
  }
}
