// Waits for the groups below an id that `knowBelow` does not wait for. Only tables load this file.
import { type GroupId, domainOf, encodeGroupPrefix } from "@coppice/storage";
import type { Peer } from "../core/peers/peer.ts";
import { Listing } from "../core/sync/listing.ts";
import { isFetchingGroups } from "./groups-below.ts";
import type { Role } from "./role.ts";

/**
 * Follows `knowBelow`, while the id is selected. Resolves once `from` of the linked peers have listed their groups, however slow
 * they are, and peers have answered about the groups that are deleted here, which they may have begun anew.
 */
export async function awaitLateGroups(
  role: Role,
  id: GroupId,
  signal: AbortSignal | undefined,
  from: number,
): Promise<void> {
  if (role.knowBelow !== undefined) return;
  const { driver, waits } = role;
  const { core } = driver;
  const { isPartial } = core.selection;
  const [domain, prefix] = [domainOf(id), encodeGroupPrefix(id)];
  const listing = new Listing(isPartial ? undefined : domain, prefix);
  const isDeleted = (key: string): boolean => key.startsWith(prefix) && core.groups.get(key)?.phase === "deleted";
  const mayRecreate = ({ requests }: Peer): boolean =>
    [...requests.asked.keys(), ...requests.offers.keys()].some(isDeleted);
  for (;;) {
    driver.checkOpen();
    const peers = waits.peers((peer) => peer.isInterestedIn(domain) && (!isPartial || peer.knowsSelections));
    const listed = from > 1 ? peers.filter((peer) => listing.advance(peer, performance.now())) : peers;
    if (listed.length >= Math.min(from, peers.length) && !isFetchingGroups(driver) && !peers.some(mayRecreate)) return;
    core.flush();
    await waits.wait(signal, (wake) => [driver.subscriptions.ticks.add(wake)]);
  }
}
