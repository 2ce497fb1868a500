// `npm run planted-bugs`: each fault of the list must be noticed by the simulation within its budget of seeds, or by its test.
import { fork } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { PLANTED_BUGS, type PlantedBug } from "./bugs.ts";
import type { Catch, Task } from "./planted.ts";

/** For each bug, a seed that has noticed it. It is tried first, which spares the search until the worlds change. */
const SEEDS_FILE = new URL("../../planted-bugs/seeds.json", import.meta.url);
/** Ends a process that a bug has caught in a loop which the simulation does not bound. */
const PROCESS_MS_MAX = 600_000;

const { values } = parseArgs({
  options: {
    seeds: { type: "string", default: "1000" },
    only: { type: "string", default: "" },
    workers: { type: "string", default: "2" },
    record: { type: "boolean", default: false },
  },
});
const recorded = JSON.parse(readFileSync(SEEDS_FILE, "utf8")) as Record<string, number | undefined>;

function tryBug(bug: PlantedBug): Promise<Catch> {
  return new Promise((resolve, reject) => {
    const child = fork(fileURLToPath(new URL("planted.js", import.meta.url)), {
      stdio: ["ignore", "inherit", "inherit", "ipc"],
      timeout: PROCESS_MS_MAX,
    });
    let caught: Catch | undefined;
    child.on("message", (message: Catch) => (caught = message));
    child.on("close", (code, signal) => {
      if (caught !== undefined) resolve(caught);
      else reject(new Error(`planted bug "${bug.name}": its process ended with ${String(signal ?? code)}`));
    });
    child.send({ bug, firstSeed: recorded[bug.name], seedsMax: Number(values.seeds) } satisfies Task);
  });
}

const bugs = PLANTED_BUGS.filter(({ name }) => name.includes(values.only));
if (bugs.length === 0) throw new Error(`no planted bug has "${values.only}" in its name`);
const waiting = bugs.values();
let missed = 0;

async function work(): Promise<void> {
  for (const bug of waiting) {
    const { seed, oracle } = await tryBug(bug).catch((error: unknown) => {
      console.error(error);
      return { seed: 0, oracle: undefined };
    });
    if (oracle === undefined) missed++;
    else recorded[bug.name] = seed;
    const where = bug.test?.name ?? (oracle === undefined ? `${seed} without` : seed);
    console.log(`| ${bug.name} | \`${bug.file}\` | ${oracle ?? "**nothing**"} | ${where} |`);
  }
}

console.log("| planted bug | file | noticed by | at seed, or in test |");
console.log("| --- | --- | --- | --- |");
await Promise.all(Array.from({ length: Number(values.workers) }, work));
console.log(`\n${bugs.length - missed} of ${bugs.length} planted bugs noticed`);
if (values.record) {
  const seeds = Object.fromEntries(PLANTED_BUGS.map(({ name }) => [name, recorded[name]]));
  writeFileSync(SEEDS_FILE, `${JSON.stringify(seeds, undefined, 2)}\n`);
}
if (missed > 0) process.exitCode = 1;
