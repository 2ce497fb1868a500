// Bounds the time that `reseal` waits for the partitions of a table.
import { type GroupId, formatGroupId } from "@coppice/storage";
import { onAbort } from "@coppice/storage/basics";
import { IS_PAGE } from "#page";
import { ReplicationError } from "../error.ts";
import { isFetchingGroups, knowBelow } from "../node/groups-below.ts";
import type { Role } from "../node/role.ts";
import type { TabDriver } from "../tabs/tab-driver.ts";
import { checkTimeout } from "../waiting.ts";

/** How many peers must list their groups, and how long they may take. */
export interface ListDemand {
  readonly from: number;
  /** Whether each linked peer must list them too. */
  readonly readsAll?: boolean;
  readonly timeoutMs?: number | undefined;
}

/** {@link knowBelow} with a timeout. It starts again whenever a listed group arrives, because the download may be long. */
export async function knowBelowInTime(
  role: Role,
  id: GroupId,
  signal: AbortSignal | undefined,
  { from, timeoutMs, readsAll }: ListDemand,
): Promise<void> {
  const { driver } = role;
  const [limitMs, ended] = [checkTimeout(timeoutMs), new AbortController()];
  const message = `the groups below ${formatGroupId(id)} were not listed within ${limitMs} ms`;
  const start = (): (() => void) =>
    driver.startTimer(limitMs, () => ended.abort(new ReplicationError("TIMEOUT", message)));
  // A busy node gains groups all the time. Only those that are fetched count; a server of a fleet fetches from its database.
  const isFetching = (): boolean =>
    (!IS_PAGE && role.findBelow !== undefined) ||
    ("holder" in driver ? (driver as TabDriver).holder.isFetchingGroups : isFetchingGroups(driver));
  let [stopTimer, size, fetches] = [start(), driver.core.groups.size, isFetching()];
  const stopWatching = driver.subscriptions.ticks.add(() => {
    const hasFetched = fetches && driver.core.groups.size > size;
    [size, fetches] = [driver.core.groups.size, isFetching()];
    if (!hasFetched) return;
    stopTimer();
    stopTimer = start();
  });
  const stopListening = onAbort(signal, () => ended.abort(signal?.reason));
  try {
    await knowBelow(role, id, ended.signal, from, readsAll);
  } finally {
    for (const stop of [stopTimer, stopWatching, stopListening]) stop();
  }
}
