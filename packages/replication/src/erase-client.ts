// Deletes a client's local storage, as an application does when its user signs out.
import type { Erasable } from "@coppice/storage";
import { abortable } from "@coppice/storage/basics";
import { createClient } from "./create-client.ts";
import { ReplicationError } from "./error.ts";
import { type BaseNode, openRole } from "./node/base-node.ts";
import { inDoubt, notStable, ownWritesOf } from "./node/files/stable-writes.ts";
import { isErasable } from "./node/node-storage.ts";
import { saveState } from "./node/save-state.ts";
import { startOptions } from "./node/start-node.ts";
import { type OptionNames, type SignalOptions, checkNames, invalid } from "./basics/option-checks.ts";

/** Options of `eraseClient`. */
export interface EraseOptions extends SignalOptions {
  /** Erases unsent and set-aside writes, too. Default false. */
  readonly force?: boolean;
}

const OPTIONS: OptionNames<EraseOptions> = { force: true, signal: true };
const TIMEOUT_MS = 30_000;

/**
 * Closes a client, in all tabs that share it, and deletes its storage: a `levelStorage` or a `memoryStorage`.
 *
 * Rejects with `NOT_REPLICATED` while the storage has unsent writes, or set-aside ones that the user has not corrected. It does
 * the same if the server does not sync each write, and cannot be asked to do so now. The client then stays open, unless the write
 * was made while it was closing. Also rejects with `INVALID_OPTIONS`, `CLOSED`, `STORAGE_FAILED`, the signal's reason, or, without a
 * signal, `TIMEOUT` when another tab has not closed after 30 seconds.
 */
export async function eraseClient(node: BaseNode, options: EraseOptions = {}): Promise<void> {
  checkNames("eraseClient", options, OPTIONS);
  const { force = false, signal = AbortSignal.timeout(TIMEOUT_MS) } = options;
  if (typeof force !== "boolean") throw invalid("force must be true or false");
  const role = openRole(node);
  const { types } = role.driver.options;
  const { storage, tabs } = startOptions.get(node) ?? {};
  if (!isErasable(storage)) throw invalid("eraseClient can erase only a levelStorage or a memoryStorage");
  if (node.login === undefined && !force) {
    throw invalid("this node has no credential, so no server confirms its writes: pass force: true to erase them");
  }
  let release: (() => void) | undefined;
  let proved: readonly string[] = [];
  try {
    signal.throwIfAborted();
    if (!force) {
      // A tab knows the writes of other tabs only after a round trip to the holder.
      await node.sync({ signal });
      checkSaved(node);
      proved = await role.proveWrites(signal);
    }
    await abortable(force ? node.close().catch(() => {}) : node.close(), signal);
    release = await tabs?.closeAll?.(storage, signal);
    // This tab or another may have written since the check. The storage decides, under its lock and without a link.
    const offline = force
      ? undefined
      : await createClient({ storage, types, user: role.user, credential: [] }, { signal });
    await erase(storage, offline, new Set(proved));
  } catch (error) {
    if (options.signal !== undefined || error !== signal.reason) throw error;
    throw new ReplicationError("TIMEOUT", "nothing was erased, because a tab did not respond: close the other tabs");
  } finally {
    release?.();
  }
}

async function erase(storage: Erasable, offline: BaseNode | undefined, proved: ReadonlySet<string>): Promise<void> {
  try {
    if (offline === undefined) await storage.open();
    else {
      checkSaved(offline);
      await checkProved(offline, proved);
    }
    storage.eraseOnClose();
  } finally {
    await (offline ?? storage).close();
  }
}

async function checkProved(node: BaseNode, proved: ReadonlySet<string>): Promise<void> {
  const { driver } = openRole(node);
  for (const group of await inDoubt(driver, driver.core.groups.values()))
    if (!proved.has(ownWritesOf(driver, group))) throw notStable(group);
}

function checkSaved(node: BaseNode): void {
  const { hasUnsent, setAside } = saveState(node).getSnapshot();
  // A reader's held edits do not count: an editor makes some by itself, when it removes what it does not know.
  if (!hasUnsent && setAside === 0 && openRole(node).driver.heldEdits.size === 0) return;
  const reason = hasUnsent
    ? 'the server has not confirmed every write: wait for the status "saved on the server"'
    : setAside > 0
      ? "some writes were set aside: recover or remove the states in node.listSetAside()"
      : "a provider holds edits that are not saved: connect or destroy it";
  throw new ReplicationError(
    "NOT_REPLICATED",
    `nothing was erased, because ${reason}, or pass force: true to discard them`,
  );
}
