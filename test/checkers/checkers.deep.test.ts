import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { chmodSync, existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFailed, onTestFinished, test } from "vitest";
import { firstSeed } from "../../scripts/seeds.mjs";
import { PGBOUNCER, hasPostgres } from "../support/postgres-server.ts";
import { temporaryDirectory } from "../support/temporary.ts";
import { FAULTS as FLEET_FAULTS } from "./fleet/faults.ts";
import { FAULTS as MEMBER_FAULTS } from "./members/faults.ts";
import { FAULTS as SERVICE_FAULTS } from "./members/services/faults.ts";
import { SmallDisk } from "./members/small-disk.ts";

const MAIN = fileURLToPath(new URL("../dist/checkers/main.js", import.meta.url));
/** Above the checkers' own limits, so that a hang ends with their report. */
const LIMIT = { timeout: 900_000 };

function run(command: string, seed: number): Promise<{ status: unknown; output: string }> {
  // A round with violations keeps its files, so they go where the test removes them. PostgreSQL must be able to enter.
  const folder = temporaryDirectory("checker");
  chmodSync(folder, 0o755);
  const seeded = `${command} --seed ${seed}`;
  onTestFailed(() => console.error(`To repeat this round: npm run checker -- ${seeded}`));
  const args = [MAIN, ...seeded.split(" ")];
  return new Promise((resolve) => {
    const child = execFile(process.execPath, args, { env: { ...process.env, TMPDIR: folder } }, (error, out, err) =>
      resolve({ status: error === null ? 0 : error.code, output: out + err }),
    );
    onTestFinished(() => void child.kill());
  });
}

/** Runs a round, in which each of `faults` must happen. */
async function expectToHold(name: string, flags: string, faults: readonly string[] = []): Promise<void> {
  const { status, output } = await run(`${name} ${flags}`, firstSeed());
  // A seed does not repeat the timing, and the round's folder goes with the test.
  const kept = /^kept: (.+)$/m.exec(output)?.[1];
  if (kept !== undefined) console.error(readFileSync(join(kept, "log.txt"), "utf8"));
  expect(output).toMatch(/^0 violations$/m);
  expect(status).toBe(0);
  for (const fault of faults) expect(output).toMatch(new RegExp(`^faults:.* ${fault} \\d`, "m"));
}

/** The seed is fixed, because the subject is the oracle. */
function testPlant(name: string, plant: string, kind: string, flags: string): void {
  test(`notices the planted error ${plant}`, async () => {
    const { status, output } = await run(`${name} ${flags} --plant ${plant}`, 1);
    expect(output).toMatch(new RegExp(`^violations: .*\\b${kind} \\d`, "m"));
    expect(status).toBe(1);
  });
}

function mayMount(): boolean {
  const disk = SmallDisk.mount(join(temporaryDirectory("mount"), "disk"));
  disk?.unmount();
  return disk !== undefined;
}

describe("the members' checker", LIMIT, () => {
  const short = "--members 3 --round-seconds 0";

  test("holds under each default fault", async () => {
    const faults = MEMBER_FAULTS.filter((fault) => fault !== "full-disk" || mayMount());
    if (!faults.includes("full-disk")) console.warn("The fault full-disk is left out: it needs the right to mount.");
    await expectToHold("members", short, faults);
  });

  testPlant("members", "drop", "LOST", `${short} --faults none`);
  testPlant("members", "double", "DOUBLED", `${short} --faults none`);
  testPlant("members", "no-sync", "LOST", "--members 3 --round-seconds 20 --faults power-cut-all");
  testPlant("members", "skip-restore", "WRONG_EPOCH", `${short} --faults restore`);
});

describe("the members' checker with services", LIMIT, () => {
  const [name, short] = ["members --services", "--round-seconds 0 --faults none"];

  // Twice the stated time, because CI shares its cores.
  test("holds under each default fault", () => expectToHold(name, "--round-seconds 0 --recovery 60", SERVICE_FAULTS));

  testPlant(name, "drop", "LOST", short);
  testPlant(name, "skip-removal", "REVIVED", short);
  testPlant(name, "double", "DOUBLED", short);
  testPlant(name, "deny", "APPLIED", short);
  testPlant(name, "stay", "STUCK", "--round-seconds 0 --faults cut --recovery 3");
});

describe("the clients' checker", LIMIT, () => {
  const short = "--steps 10 --faults none";

  test("holds under the default faults", () => expectToHold("clients", "--faults default"));

  // A round has one restore, and its outcome depends on which client returns first.
  test("holds after restores", () => expectToHold("clients", "--faults restore --steps 110 --seconds 20", ["restore"]));

  test("sets nothing aside under everyday faults", () =>
    expectToHold("clients", "--faults links,client-restart,client-kill,server-restart,server-kill,idle,tokens"));

  testPlant("clients", "drop", "LOST", short);
  testPlant("clients", "double", "DOUBLED", short);
  // A client that is cut off never recovers, so waiting for it would only cost time.
  testPlant("clients", "mute", "STUCK", `${short} --patience 1`);
});

describe.runIf(hasPostgres)("the fleet's checker", LIMIT, () => {
  const short = "--servers 1 --round-seconds 0 --faults none --patience 2";

  test("holds under each default fault", () => expectToHold("fleet", "--servers 2 --round-seconds 0", FLEET_FAULTS));

  test.runIf(existsSync(PGBOUNCER))("holds behind PgBouncer", () => {
    const faults = ["kill", "freeze", "cut-database", "silence", "terminate"];
    return expectToHold("fleet", `--servers 2 --round-seconds 0 --pgbouncer --faults ${faults.join(",")}`, faults);
  });

  testPlant("fleet", "drop", "LOST", short);
  testPlant("fleet", "double", "DOUBLED", short);
  testPlant("fleet", "exit", "EXITED", short);
});
