// Faults in the servers of a fleet, which its worlds must notice.
import type { PlantedBug } from "./bugs.ts";

const bug = (name: string, oracle: string, file: string, find: string, replace: string): PlantedBug => ({
  name: `fleet: ${name}`,
  file: file.includes("/") ? file : `replication/dist/roles/fleet/${file}.js`,
  find,
  replace,
  oracle,
  isOfFleet: true,
});

export const FLEET_BUGS: readonly PlantedBug[] = [
  bug(
    "the journal is cut at its head",
    "fresh",
    "committer",
    "head === mark.position + 1 ? head : mark.position",
    "head ?? mark.position",
  ),
  bug(
    "the cursor ignores running transactions",
    "converged",
    "polls",
    "[changes.cursor,",
    '[changes.cursor.replace(/[^:]*$/, ""),',
  ),
  bug(
    "a failed commit is acknowledged",
    "notices",
    "committer",
    "if (retries === 0)",
    "if (retries === 0) return new Map(); else",
  ),
  bug(
    "an append does not check its claims",
    "durable",
    "storage/dist/fleet/memory-fleet.js",
    "?.owner !== owner",
    "=== null",
  ),
  bug("an evicted group gets a new actor", "actors", "intake", "if (seq > 0 &&", "if (false &&"),
];
