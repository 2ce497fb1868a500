// Finds the groups that the inventory names and the engine has lost.
import { orDamaged } from "../error.ts";
import { decodeGroupKey } from "../group-id.ts";
import type { GroupReads } from "./group-reads.ts";
import type { Inventory } from "./inventory.ts";
import type { LossRecord } from "./loss-record.ts";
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
  readonly #losses: LossRecord;
  #hasFound = false;
  /** Ends the comparison with the inventory. */
  #stopComparing = new AbortController();
  #comparing: Promise<void> | undefined;

  constructor(engine: StoreEngine, reads: GroupReads, onDamage: (damage: Damage) => void, losses: LossRecord) {
    this.#losses = losses;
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
    const lost = await inventory.compare(scanSlots(this.#engine.backend, "", signal));
    const reason = "nothing is left of it but its name in the inventory";
    const ids = lost.map(({ key }) => orDamaged(() => decodeGroupKey(key)));
    this.#hasFound = lost.length > 0;
    await this.#losses.add(ids.map((id) => ({ id, reason: "groups that the inventory names are gone" })));
    for (const id of ids) this.#onDamage({ id, record: "catalogue", action: "quarantined", reason });
  }

  /** Takes back the names of the groups that are still gone, or each start would report them again. */
  async forget(): Promise<void> {
    const { inventory, backend } = this.#engine;
    await this.#comparing;
    if (!this.#hasFound || inventory === undefined) return;
    await backend.sync();
    const lost = await inventory.compare(scanSlots(backend, "", this.#stopComparing.signal));
    await inventory.remove(
      lost.map(({ key }) => key),
      backend,
    );
    this.#hasFound = false;
  }

  async stop(): Promise<void> {
    this.#stopComparing.abort();
    await this.#comparing;
  }
}
