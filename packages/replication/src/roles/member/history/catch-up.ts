// Fetches what the connected members have of some groups.
import { type GroupId, domainOf, encodeGroupId } from "@coppice/storage";
import { ReplicationError } from "../../../error.ts";
import type { LocalRole } from "../../../node/local-role.ts";
import { ReadBarrier } from "../../../node/replica/read-barrier.ts";
import type { PeerId } from "../../../transport.ts";

const TIMEOUT_MS = 5000;
export const GROUPS_AT_ONCE = 256;

/**
 * Resolves to whether all of them have answered in time, and gives up at the first that has not. The members in `due` must answer
 * even if their links are gone.
 */
export async function catchUp(
  role: LocalRole,
  ids: readonly GroupId[],
  signal: AbortSignal | undefined,
  due: readonly PeerId[] = [],
): Promise<boolean> {
  const { core } = role.driver;
  const fetch = async (id: GroupId): Promise<void> => {
    const name = { id, key: encodeGroupId(id), domain: domainOf(id) };
    if (!core.peersOf(name).some(({ isTransient }) => !isTransient) && due.every((peer) => core.peers.has(peer)))
      return;
    await new ReadBarrier(core, role, name).from(1, { timeoutMs: TIMEOUT_MS, signal }, due);
  };
  try {
    for (let at = 0; at < ids.length; at += GROUPS_AT_ONCE)
      await Promise.all(ids.slice(at, at + GROUPS_AT_ONCE).map(fetch));
    return true;
  } catch (error) {
    if (error instanceof ReplicationError && error.code === "TIMEOUT") return false;
    throw error;
  }
}
