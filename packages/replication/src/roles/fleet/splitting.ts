// Finds the items that make a statement fail, so that all others succeed.
import { StatementFailed } from "@coppice/storage/fleet";

/** How often an item is tried again after it has failed alone. */
export const REPEATS = 2;

/** An attempt with all items, with a part of them, or with one of `suspects` items that have each failed alone. */
type Stage = "whole" | "part" | { readonly suspects: number };

export interface Splittable<Item> {
  attempt(items: readonly Item[], stage: Stage): Promise<void>;
  /** The same statement without items. If this rejects, the fault is the database's, and no item is blamed. */
  probe(): Promise<unknown>;
  /** `tookMs` is how long the item alone has held up the others. */
  giveUp(item: Item, cause: Error, tookMs: number): void;
}

/** Suspects are repeated last and in turn, so that the time that one takes also counts as a wait for the others. */
export async function splitting<Item>(all: readonly Item[], work: Splittable<Item>): Promise<void> {
  const suspects = new Map<Item, { readonly cause: Error; readonly tookMs: number }>();
  const attempt = async (items: readonly Item[], stage: Stage): Promise<void> => {
    const [first, startedAt] = [items[0] as Item, performance.now()];
    try {
      await work.attempt(items, stage);
      suspects.delete(first);
    } catch (cause) {
      if (!(cause instanceof StatementFailed)) throw cause;
      await work.probe();
      const tookMs = (suspects.get(first)?.tookMs ?? 0) + performance.now() - startedAt;
      if (items.length <= 1) return void suspects.set(first, { cause, tookMs });
      await attempt(items.slice(0, items.length >> 1), "part");
      await attempt(items.slice(items.length >> 1), "part");
    }
  };
  await attempt(all, "whole");
  for (let repeats = 0; repeats < REPEATS; repeats++) {
    const stage = { suspects: suspects.size };
    for (const item of suspects.keys()) await attempt([item], stage);
  }
  for (const [item, { cause, tookMs }] of suspects) work.giveUp(item, cause, tookMs);
}
