// While a restore has reached only some groups of a transaction, a synchronous call throws and an asynchronous one waits.
import { type BaseNode, ReplicationError } from "@coppice/replication";
import { internalsOf } from "@coppice/replication/internal";
import { checkAborted } from "@coppice/storage/basics";
import type { TableStore } from "./store.ts";

/** A restore ends with a pause, which no event announces. */
const LOOK_MS = 50;

/** For each refusal: whether it would be repeated now. */
const refused = new WeakMap<object, () => boolean>();

/** Throws `RESTORE_PENDING` if a restore may drop the writes to only some of these groups. */
export function checkTogether(node: BaseNode, keys: readonly string[]): void {
  const isPending = (): boolean => internalsOf(node).isSplitByRestore(keys);
  if (!isPending()) return;
  const message = "a restore has reached only some groups of this transaction: retry in a few seconds";
  const error = new ReplicationError("RESTORE_PENDING", message);
  refused.set(error, isPending);
  throw error;
}

export interface RestoreWait {
  /** Returns the table's store. Throws `CLOSED`. */
  readonly store: () => TableStore;
  readonly signal: AbortSignal | undefined;
  /** The keys of the groups to check before an attempt, so that a refusal does not repeat its calls of the program. */
  readonly groups?: (() => readonly string[]) | undefined;
  /** Called before an attempt. Returns how to take back what that counts. */
  readonly mark?: () => () => void;
}

/** Runs a transaction, and again after each restore that refuses it. The first attempt is synchronous. */
export async function afterRestore(wait: RestoreWait, attempt: () => unknown): Promise<void> {
  for (;;) {
    const takeBack = wait.mark?.();
    try {
      if (wait.groups !== undefined) checkTogether(wait.store().node, wait.groups());
      await attempt();
      return;
    } catch (error) {
      const isPending = refused.get(error as object);
      if (isPending === undefined) throw error;
      takeBack?.();
      do {
        await new Promise((resolve) => setTimeout(resolve, LOOK_MS));
        // The restore may have brought further partitions.
        await wait.store().opened();
        checkAborted(wait.signal);
      } while (isPending());
    }
  }
}
