// Only tables list the groups below an id, so only a page with a table has that code. Another holder passes the store on.
import { knowBelow } from "../node/groups-below.ts";
import type { Role } from "../node/role.ts";
import { saveFacts } from "../node/unsent-groups.ts";
import { waitFor } from "../waiting.ts";

/** How long a holder may keep the store for its unsent writes. */
const SENDING_MS = 10_000;

/** What the holders of this page can do. */
export const holderListing: { knowBelow?: typeof knowBelow } = {};

/** Lets the holders of this page list groups for the other tabs. */
export function serveListings(): void {
  holderListing.knowBelow = knowBelow;
}

/** The holder may have got the store because only it can rebase some writes. If it gave way at once, neither tab would advance. */
export function whenMayGiveWay(role: Role, signal: AbortSignal): Promise<void> {
  const { driver, waits } = role;
  // A holder expects its link during its first seconds.
  const isIdle = (): boolean => !waits.expectsLink() && saveFacts(role).unsent.length === 0;
  const begin = (done: () => void): (() => void) => driver.subscriptions.ticks.add(() => isIdle() && done());
  return waitFor({ environment: driver, timeoutMs: SENDING_MS, signal, begin });
}
