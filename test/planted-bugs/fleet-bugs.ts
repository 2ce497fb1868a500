// Faults in the servers of a fleet, which its worlds must notice.
import type { PlantedBug } from "./bugs.ts";

const bug = (name: string, file: string, find: string, replace: string): PlantedBug => ({
  name: `fleet: ${name}`,
  file: file.includes("/") ? file : `replication/dist/fleet/${file}.js`,
  find,
  replace,
  isOfFleet: true,
});

export const FLEET_BUGS: readonly PlantedBug[] = [
  bug(
    "the journal is cut at its head",
    "committer",
    "head === mark.position + 1 ? head : mark.position",
    "head ?? mark.position",
  ),
  bug("the cursor ignores running transactions", "polls", "[changes.cursor,", '[changes.cursor.replace(/[^:]*$/, ""),'),
  bug(
    "a failed commit is acknowledged",
    "committer",
    "if (retries === 0)",
    "if (retries === 0) return new Map(); else",
  ),
  bug("a client is answered before the look-up", "fleet-clients", "this.#open.has(client) ||", ""),
  bug("an append does not check its claims", "storage/dist/fleet/memory-fleet.js", "?.owner !== owner", "=== null"),
  bug("an evicted group gets a new actor", "intake", "if (seq > 0 &&", "if (false &&"),
];
