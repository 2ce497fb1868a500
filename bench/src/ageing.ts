/**
 * Old groups and slow networks, beside y-websocket, Hocuspocus and automerge-repo in the same run.
 *
 * Run: `npm run bench -- ageing [row…] [--systems name,…] [--json FILE]`.
 */
import { parseArgs } from "node:util";
import { ROWS } from "./ageing/rows.ts";
import { SEALED_SYSTEMS, SYSTEMS } from "./ageing/system.ts";
import { installPeers } from "./peers/install.ts";
import { SECTION_OPTIONS, choose, runSections } from "./replication/sections.ts";

installPeers();
// The clients of all systems run in this process, so it needs the Node.js that all of them support.

const command = parseArgs({ options: { ...SECTION_OPTIONS, systems: { type: "string" } }, allowPositionals: true });
const systems = [...SYSTEMS, ...SEALED_SYSTEMS];
const chosen = choose("system", command.values.systems?.split(",") ?? systems, systems);
await runSections(
  new Map(
    Object.entries(ROWS).map(([name, row]) => [name, () => row((...all) => all.filter((it) => chosen.includes(it)))]),
  ),
  command,
);
// Some clients of other systems keep timers after they are closed.
process.exit();
