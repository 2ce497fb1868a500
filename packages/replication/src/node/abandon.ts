// Ends a node in a tab that freezes.
import type { StorageBackend } from "@coppice/storage";
import { type BaseNode, openRole } from "./base-node.ts";

/**
 * Ends a node without snapshots, since a tab that freezes gets no further task. The journals have everything.
 *
 * @param onClosed called once another tab can open the backend
 */
export async function abandon(node: BaseNode, backend: StorageBackend, onClosed?: () => void): Promise<void> {
  const { driver } = openRole(node);
  const { transport } = driver.options;
  driver.stopClock();
  driver.stop();
  transport?.abandon?.();
  await Promise.allSettled([transport?.stop(), backend.close().finally(onClosed)]);
  await driver.storage.close();
}
