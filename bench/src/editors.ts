/**
 * What an editing service costs its server, beside y-websocket, Hocuspocus, automerge-repo and Loro in the same run.
 *
 * Run: `npm run bench -- editors [row…] [--systems name,…] [--scale FRACTION] [--json FILE]`.
 */
import { parseArgs } from "node:util";
import { automergePause, yjsPause } from "./editors/pauses.ts";
import { SYSTEMS } from "./editors/system.ts";
import { crowd, manyDocuments } from "./editors/typing.ts";
import { installPeers } from "./peers/install.ts";
import { listing, readableAfterKill } from "./peers/many-maps.ts";
import { SECTION_OPTIONS, choose, runSections } from "./replication/sections.ts";

installPeers();

const options = { ...SECTION_OPTIONS, systems: { type: "string" }, scale: { type: "string", default: "1" } } as const;
const command = parseArgs({ options, allowPositionals: true });
const known = [...SYSTEMS, "loro"] as const;
const chosen: string[] = choose("system", command.values.systems?.split(",") ?? known, known);
const select = <Name extends string>(...names: Name[]): Name[] => names.filter((name) => chosen.includes(name));
const scale = Number(command.values.scale);
if (!(scale > 0)) {
  console.error(`--scale must be a positive number, not ${command.values.scale}`);
  process.exit(2);
}
const scaled = (count: number): number => Math.ceil(count * scale);

await runSections(
  new Map([
    ["documents", () => manyDocuments(select("coppice-clients", "coppice-gateway", "y-websocket"), scaled(1000))],
    ["crowd", () => crowd(select("coppice-clients", "coppice-gateway", "hocuspocus"), scaled(200))],
    ["yjs-pause", () => yjsPause(select("coppice-clients", "coppice-gateway", "hocuspocus"), scaled(3e6))],
    ["automerge-pause", () => automergePause(select("coppice-gateway", "automerge-repo"), scaled(52e3))],
    ["kill", () => readableAfterKill(select("coppice-clients", "hocuspocus"), scaled(1000))],
    ["listing", () => listing(select("coppice-clients", "loro"), scaled(10_000))],
    ["listing-large", () => listing(select("coppice-clients", "loro"), scaled(100_000))],
  ]),
  command,
);
