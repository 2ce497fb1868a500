// Bounds the time that `reseal` waits for the partitions of a table.
import { type GroupId, domainOf, formatGroupId } from "@coppice/storage";
import { onAbort } from "@coppice/storage/basics";
import type { ReadLevel } from "../../core/sync/consistency/member-reads.ts";
import { ReplicationError } from "../../error.ts";
import { isFetchingGroups } from "../../node/groups-below.ts";
import type { Role } from "../../node/role.ts";
import type { MutateOptions } from "../../node/replica/write.ts";
import type { TabDriver } from "../../roles/tabs/tab-driver.ts";
import { knowBelow } from "../../roles/tabs/through-holder.ts";
import { checkTimeout } from "../../basics/waiting.ts";

/** Which peers must list their groups, and how long they may take. */
export interface ListDemand extends ReadLevel {
  readonly timeoutMs?: number | undefined;
}

/** What `reseal` demands for the groups below an id; undefined if nobody is asked. */
export function listDemand(
  role: Role,
  id: GroupId,
  { ack, timeoutMs }: MutateOptions,
  due: ReadLevel["due"],
): ListDemand | undefined {
  const domain = domainOf(id);
  const demand = { replicas: 1, among: undefined, due, timeoutMs };
  if (role.findBelow !== undefined) return demand;
  if (typeof ack !== "object")
    return role.peers().some(({ domains }) => domains?.includes(domain) ?? true) ? demand : undefined;
  const { replicas } = ack;
  if (typeof replicas === "number") return { ...demand, replicas };
  const roster = role.driver.options.rosters.get(domain);
  const size = roster?.length ?? 2;
  return { ...demand, replicas: replicas === "all" ? size - 1 : size >> 1, among: roster && new Set(roster) };
}

/** {@link knowBelow} with a timeout. It starts again whenever a listed group arrives, because the download may be long. */
export async function knowBelowInTime(
  role: Role,
  id: GroupId,
  signal: AbortSignal | undefined,
  { timeoutMs, ...level }: ListDemand,
): Promise<void> {
  const { driver } = role;
  const [limitMs, ended] = [checkTimeout(timeoutMs), new AbortController()];
  const late = (): void => {
    const linked = role.peers().map((peer) => peer.id);
    const gone = level.due?.filter((peer) => !linked.includes(peer)).join(", ");
    const needed = `${level.due ? "every linked peer must answer, and " : ""}at least ${level.replicas} must have the table`;
    const cause = gone ? `the link to ${gone} has ended` : `${needed}; linked: ${linked.join(", ") || "none"}`;
    const message = `the groups below ${formatGroupId(id)} were not listed within ${limitMs} ms; ${cause}`;
    ended.abort(new ReplicationError("TIMEOUT", message));
  };
  const start = (): (() => void) => driver.startTimer(limitMs, late);
  // A busy node gains groups all the time. Only those that are fetched count; a server of a fleet fetches from its database.
  const isFetching = (): boolean =>
    role.findBelow !== undefined ||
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
    await knowBelow(role, id, ended.signal, level);
  } finally {
    for (const stop of [stopTimer, stopWatching, stopListening]) stop();
  }
}
