// Finds the groups of a node, and waits for them to load.
import { type GroupId, encodeGroupId, formatGroupId } from "@coppice/storage";
import { abortable } from "@coppice/storage/basics";
import type { Group } from "../core/directory/group.ts";
import { ReplicationError } from "../error.ts";
import { checkLoaded } from "./replica/group-host.ts";
import type { Driver } from "./driver.ts";

/** A group that is known here. Throws `UNKNOWN_GROUP`. */
export function known({ core }: Driver, id: GroupId): Group {
  return core.groups.get(encodeGroupId(id)) ?? unknown(id);
}

export function unknown(id: GroupId): never {
  throw new ReplicationError("UNKNOWN_GROUP", `no group ${formatGroupId(id)} is known here`);
}

/** Loads a group. Rejects with `GROUP_DELETED`, `GROUP_DEGRADED`, `STORAGE_FAILED`, `CLOSED`. */
export async function activate(driver: Driver, group: Group, signal?: AbortSignal, isAwaited = true): Promise<void> {
  driver.core.table.load(group, undefined, isAwaited);
  while (group.isLoading) {
    await nextMove(driver, group, signal, isAwaited);
    driver.checkOpen();
  }
  checkLoaded(group);
}

/** Loads a group as far as that is possible: it may be deleted or unreadable afterwards. Rejects with `CLOSED`. */
export async function tryToLoad(driver: Driver, group: Group, signal?: AbortSignal): Promise<void> {
  driver.core.load(group, () => {}, true);
  while (group.phase === "loading") await nextMove(driver, group, signal, true);
}

/** Resolves when the phase of a group that is to be loaded may have changed. Throws `CLOSED`. */
export function nextMove(
  driver: Driver,
  group: Group,
  signal: AbortSignal | undefined,
  isAwaited: boolean,
): Promise<void> {
  driver.checkOpen();
  const moved = driver.subscriptions.nextMove(group);
  // It was unloaded again before the caller went on.
  if (group.phase === "stored") driver.core.table.load(group, undefined, isAwaited);
  return abortable(moved, signal);
}

/** Loads a group unless it is deleted; rejects if it cannot be read. */
export async function loadUnlessDeleted(driver: Driver, group: Group): Promise<void> {
  await tryToLoad(driver, group);
  if (group.phase !== "deleted") checkLoaded(group);
}
