// Finds the items that make a statement fail, so that all others succeed.
import { StatementFailed } from "@coppice/storage/fleet";

const TRIES_ALONE = 3;

export interface Splittable<Item> {
  attempt(items: readonly Item[], isRepeat: boolean): Promise<void>;
  /** The same statement without items. If this rejects, the fault is the database's, and no item is blamed. */
  probe(): Promise<unknown>;
  /** `tookMs` is how long the item alone has held up the others. */
  giveUp(item: Item, cause: Error, tookMs: number): void;
}

export async function splitting<Item>(items: readonly Item[], work: Splittable<Item>): Promise<void> {
  const startedAt = performance.now();
  for (let tries = 1; ; tries++) {
    try {
      return await work.attempt(items, tries > 1);
    } catch (error) {
      if (!(error instanceof StatementFailed)) throw error;
      await work.probe();
      if (items.length > 1) break;
      if (tries === TRIES_ALONE) return work.giveUp(items[0] as Item, error, performance.now() - startedAt);
    }
  }
  await splitting(items.slice(0, items.length >> 1), work);
  await splitting(items.slice(items.length >> 1), work);
}
