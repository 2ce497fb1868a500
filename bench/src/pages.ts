/**
 * What a page costs, beside Yjs with y-websocket and y-indexeddb: the CPU time until it shows its rows, and that peer's download.
 *
 * Run: `npm run bench -- pages [--only SECTION,…] [--json FILE]`.
 */
import { sizes } from "./pages/sizes.ts";
import { start } from "./pages/start.ts";
import { loadTools } from "./pages/tools.ts";
import { installPeers } from "./peers/install.ts";
import { runSections } from "./replication/sections.ts";

installPeers();
const tools = await loadTools();
await runSections(
  new Map([
    ["size", () => sizes(tools)],
    ["first-row", () => start(tools, { rows: 100, rounds: 5, until: "first row", goal: { ratio: 1.5, of: "yjs" } })],
    ["tabs", () => start(tools, { rows: 10_000, rounds: 3, until: "all rows", goal: { ratio: 1.1, of: "coppice" } })],
  ]),
);
