// Tells the subscribers of an undo manager when its steps have changed.
import { checkFunction } from "../../error.ts";

/** What the undo managers of replicas and tables have in common. */
export interface UndoSubscription {
  /**
   * Calls `fn` in a microtask after the steps have changed, as by a write, an undo or a refusal. Returns a function that
   * unsubscribes. An exception in `fn` becomes a notice.
   */
  subscribe(fn: () => void): () => void;
}

interface History {
  readonly revision: readonly unknown[];
  changed: () => void;
}

/** Returns the function `subscribe` for a history. `report` gets what a subscriber throws. */
export function watchHistory(history: History, report: (error: unknown) => void): UndoSubscription["subscribe"] {
  const watchers = new Set<{ readonly fn: () => void; told: readonly unknown[] }>();
  let isDue = false;
  const tell = (): void => {
    const { revision } = history;
    isDue = false;
    for (const watcher of watchers) {
      if (revision.every((item, index) => item === watcher.told[index])) continue;
      watcher.told = revision;
      try {
        watcher.fn();
      } catch (error) {
        report(error);
      }
    }
  };
  history.changed = () => {
    if (isDue || watchers.size === 0) return;
    isDue = true;
    // The transaction may still be rolled back.
    queueMicrotask(tell);
  };
  return (fn) => {
    checkFunction(fn, "subscribe");
    const watcher = { fn, told: history.revision };
    watchers.add(watcher);
    return () => void watchers.delete(watcher);
  };
}
