// The worlds replace the timers of their process, so they run in another one.
import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";

/** Returns what `npm run sim` prints. */
export function simulate(...args: string[]): string {
  const main = fileURLToPath(new URL("../dist/simulation/main.js", import.meta.url));
  return spawnSync(process.execPath, [main, ...args], { encoding: "utf8" }).stdout;
}
