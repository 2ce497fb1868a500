// Installs the other systems when they are first needed, so that nobody else waits for them.
import { execSync } from "node:child_process";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { PEERS_FOLDER } from "./system.ts";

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
