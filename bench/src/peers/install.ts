// Installs the other systems when they are first needed, so that nobody else waits for them.
import { execSync, spawnSync } from "node:child_process";
import { existsSync, readFileSync, realpathSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { PEERS_FOLDER } from "./system.ts";

/** The Node.js that every system supports, and that all of them run on. */
export const NODE: string = fileURLToPath(new URL("node_modules/node/bin/node", PEERS_FOLDER));

export function installPeers(): void {
  const manifest = readFileSync(new URL("package.json", PEERS_FOLDER), "utf8");
  const stamp = new URL("node_modules/.installed", PEERS_FOLDER);
  if (existsSync(stamp) && readFileSync(stamp, "utf8") === manifest) return;
  console.error(`Installing the other systems into ${fileURLToPath(PEERS_FOLDER)} ...`);
  execSync("npm install --prefix . --no-audit --no-fund --loglevel error", {
    cwd: PEERS_FOLDER,
    stdio: ["ignore", 2, 2],
  });
  writeFileSync(stamp, manifest);
}

/** Runs this program again on that Node.js and ends with its status, unless it runs there already. */
export function runOnPeersNode(): void {
  if (realpathSync(process.execPath) === realpathSync(NODE)) return;
  process.exit(spawnSync(NODE, ["--expose-gc", ...process.argv.slice(1)], { stdio: "inherit" }).status ?? 1);
}
