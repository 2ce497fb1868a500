// Web Locks, channels and the life cycle of a page.
import { onAbort } from "@coppice/storage/basics";
import { invalid } from "../../basics/option-checks.ts";

// The compiler's library for Node.js lacks the names that only browsers have.
interface Browser extends Partial<EventTarget> {
  readonly navigator?: {
    readonly locks?: {
      request(name: string, options: { signal: AbortSignal }, hold: () => unknown): Promise<unknown>;
      query(): Promise<{ readonly held: readonly { readonly name: string }[] }>;
    };
  };
  /** Absent in workers. */
  readonly document?: EventTarget & { readonly hidden: boolean };
}

export const browser = globalThis as Browser;

/** Waits for a lock, and resolves to what releases it. */
export function takeLock(name: string, signal: AbortSignal): Promise<() => void> {
  return new Promise((resolve, reject) => {
    const locks = browser.navigator?.locks;
    if (locks === undefined) throw invalid("tabs needs Web Locks: serve the page over HTTPS, or from localhost");
    locks.request(name, { signal }, () => new Promise<void>((release) => resolve(release))).catch(reject);
  });
}

/** Calls `fn` when the page enters (`pagehide`) or leaves (`pageshow`) the back/forward cache, where WebKit drops its locks. */
export function onPageCache(type: "pagehide" | "pageshow", signal: AbortSignal, fn: () => void): void {
  browser.addEventListener?.(type, (event) => "persisted" in event && event.persisted && fn(), { signal });
}

/** Listens on a channel until the signal fires; returns how to send on it. */
export function openChannel<Incoming, Outgoing>(
  name: string,
  signal: AbortSignal,
  receive: (message: Incoming) => void,
): (message: Outgoing) => void {
  const channel = new BroadcastChannel(name);
  channel.onmessage = (event) => receive((event as { data: Incoming }).data);
  onAbort(signal, () => channel.close());
  return (message) => {
    if (!signal.aborted) channel.postMessage(message);
  };
}

/** Sends on a channel without listening: each message wakes every tab that has the channel open. */
export function postOnce(name: string, message: unknown): void {
  const channel = new BroadcastChannel(name);
  channel.postMessage(message);
  channel.close();
}
