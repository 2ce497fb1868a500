// Waits for as long as the content of open groups is crossing a link.
import { TransferWatch } from "../core/peers/transfer-watch.ts";
import { pause } from "../basics/waiting.ts";
import type { Driver } from "./driver.ts";

const LOOK_MS = 250;

/** Resolves once no transfer has advanced for `quietMs`. Rejects with `CLOSED`, or the signal's reason. */
export async function whenStalled(driver: Driver, quietMs: number, signal: AbortSignal): Promise<void> {
  const { groups, peers } = driver.core;
  const transfers = new TransferWatch((key) => (groups.get(key)?.handles ?? 0) > 0);
  for (let advancedAt = performance.now(); performance.now() - advancedAt < quietMs;) {
    await pause(driver, LOOK_MS, signal);
    if (transfers.hasAdvanced(peers.values())) advancedAt = performance.now();
  }
}
