// Fetches what the connected members have of some groups.
import { type GroupId, domainOf, encodeGroupId } from "@coppice/storage";
import { waitFor } from "../../../basics/waiting.ts";
import type { Driver } from "../../../node/driver.ts";
import type { PeerId } from "../../../transport.ts";

const TIMEOUT_MS = 5000;
export const GROUPS_AT_ONCE = 256;

/**
 * Resolves to whether all of them have answered in time, and gives up after the first that has not. The members in `due` must
 * answer even if their links are gone.
 */
export async function catchUp(
  driver: Driver,
  ids: readonly GroupId[],
  signal: AbortSignal | undefined,
  due: readonly PeerId[] = [],
): Promise<boolean> {
  let fetched = 0;
  const fetch = (id: GroupId): Promise<void> => {
    const [name, level] = [
      { id, key: encodeGroupId(id), domain: domainOf(id) },
      { replicas: 0, among: undefined, due },
    ];
    const begin = (done: () => void): (() => void) =>
      driver.core.readFrom(name, level, () => (fetched++, done())).cancel;
    return waitFor({ environment: driver, timeoutMs: TIMEOUT_MS, signal, begin });
  };
  for (let at = 0; at < ids.length && fetched === at; at += GROUPS_AT_ONCE)
    await Promise.all(ids.slice(at, at + GROUPS_AT_ONCE).map(fetch));
  return fetched === ids.length;
}
