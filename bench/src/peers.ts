/**
 * Coppice beside other systems, in one run: the same maps, in processes of their own on loopback. A host stores them, and
 * clients hold them in memory.
 *
 * Run: `npm run bench -- peers [SECTION…] [--systems name,…] [--json FILE]`.
 */
import { parseArgs } from "node:util";
import { installPeers } from "./peers/install.ts";
import { disk, lateJoiner, restart } from "./peers/many-maps.ts";
import { reconnection } from "./peers/reconnection.ts";
import { OURS, PEERS, type SystemName } from "./peers/system.ts";
import { burst, importing, latency } from "./peers/writes.ts";
import { SECTION_OPTIONS, choose, runSections } from "./replication/sections.ts";

const known: SystemName[] = [...OURS, ...PEERS];
const command = parseArgs({ options: { ...SECTION_OPTIONS, systems: { type: "string" } }, allowPositionals: true });
// automerge-repo takes longer than all others together, so it runs only when it is named.
const named = command.values.systems?.split(",") ?? known.filter((name) => name !== "automerge-repo");
const all = choose("system", named, known);
/** These take part only in the rows in which they differ. */
const VARIANTS: readonly SystemName[] = ["coppice-at-once", "coppice-snapshots"];
const systems = (...variants: SystemName[]): SystemName[] =>
  all.filter((name) => !VARIANTS.includes(name) || variants.includes(name));

installPeers();
await runSections(
  new Map([
    ["burst", () => burst(systems())],
    ["import", () => importing(systems())],
    ["large-joiner", () => lateJoiner(systems(), { maps: 1, keys: 10_000 })],
    ["late-joiner", () => lateJoiner(systems(), { maps: 1_000, keys: 10 })],
    // Not y-websocket: it would still be closing the thousand sockets of the client before.
    [
      "warm-joiner",
      () =>
        lateJoiner(
          systems().filter((name) => name !== "yjs"),
          { maps: 1_000, keys: 10 },
          3,
        ),
    ],
    ["latency", () => latency(systems("coppice-at-once"), "from the host to a client")],
    ["upstream", () => latency(systems(), "from a client to the host")],
    ["relay", () => latency(systems("coppice-at-once"), "through a third process")],
    ["reconnection", () => reconnection(systems())],
    ["restart", () => restart(systems())],
    ["disk", () => disk(systems("coppice-snapshots"))],
  ]),
  command,
);
