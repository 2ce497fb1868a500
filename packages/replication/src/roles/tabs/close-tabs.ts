// Closes the nodes of all tabs, so that their storage can be erased.
import { type BaseNode, roleOf } from "../../node/base-node.ts";
import { openChannel, postOnce, takeLock } from "./browser.ts";

/** Closes a tab's node when another tab asks for it. Closing stores the tab's remaining writes. */
export function closeOnRequest(name: string, node: BaseNode, signal: AbortSignal): void {
  openChannel(`${name} close`, signal, () => {
    roleOf(node).driver.notice("CLOSED_BY_TAB", "another tab has closed this node in order to erase its storage");
    node.close().catch(() => {});
  });
}

/**
 * Resolves when all tabs have closed, to a function that lets new tabs start. Every tab holds the lock or waits for it, and
 * locks are granted in order.
 */
export function closeTabs(name: string, signal: AbortSignal): Promise<() => void> {
  postOnce(`${name} close`, null);
  return takeLock(name, signal);
}
