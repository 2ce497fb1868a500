import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { chmodSync } from "node:fs";
import { describe, expect, onTestFinished, test } from "vitest";
import { hasPostgres } from "../support/postgres-server.ts";
import { temporaryDirectory } from "../support/temporary.ts";
import { IS_FULL } from "../support/depth.ts";

const MAIN = fileURLToPath(new URL("../dist/checkers/main.js", import.meta.url));
const SEED = process.env["SEED"] ?? "1";
/** Above the checkers' own limits, so that a hang ends with their report. */
const LIMIT = { timeout: 900_000 };

/** One planted error shows that a checker can fail. */
const sliced = <Plant>(plants: readonly Plant[]): readonly Plant[] => (IS_FULL ? plants : plants.slice(0, 1));

function run(command: string): Promise<{ status: unknown; output: string }> {
  // A round with violations keeps its files, so they go where the test removes them. PostgreSQL must be able to enter.
  const folder = temporaryDirectory("checker");
  chmodSync(folder, 0o755);
  const args = [MAIN, ...command.split(" "), "--seed", SEED];
  return new Promise((resolve) => {
    const child = execFile(process.execPath, args, { env: { ...process.env, TMPDIR: folder } }, (error, out, err) =>
      resolve({ status: error === null ? 0 : error.code, output: out + err }),
    );
    onTestFinished(() => void child.kill());
  });
}

async function expectToHold(command: string): Promise<void> {
  const { status, output } = await run(command);
  expect(output).toMatch(/^0 violations$/m);
  expect(status).toBe(0);
}

async function expectViolation(command: string, kind: string): Promise<void> {
  const { status, output } = await run(command);
  expect(output).toMatch(new RegExp(`^violations: .*\\b${kind} \\d`, "m"));
  expect(status).toBe(1);
}

describe("the members' checker", LIMIT, () => {
  const short = "members --members 3 --round-seconds 0";

  test("holds under each default fault", () => expectToHold(short));

  test.each(
    sliced([
      ["drop", "none", "LOST"],
      ["double", "none", "DOUBLED"],
      ["skip-restore", "restore", "WRONG_EPOCH"],
    ] as const),
  )("notices the planted error %s", (plant, faults, kind) =>
    expectViolation(`${short} --faults ${faults} --plant ${plant}`, kind),
  );
});

describe("the clients' checker", LIMIT, () => {
  test("holds under the default faults", () => expectToHold("clients"));

  test("sets nothing aside under everyday faults", () =>
    expectToHold("clients --faults links,client-restart,client-kill,server-restart,server-kill,idle,tokens"));

  // A client that is cut off never recovers, so waiting for it would only cost time.
  test.each(
    sliced([
      ["drop", "LOST", 120],
      ["double", "DOUBLED", 120],
      ["mute", "STUCK", 1],
    ] as const),
  )("notices the planted error %s", (plant, kind, patience) =>
    expectViolation(`clients --steps 10 --faults none --patience ${patience} --plant ${plant}`, kind),
  );
});

describe.runIf(hasPostgres)("the fleet's checker", LIMIT, () => {
  test("holds under each default fault", () => expectToHold("fleet --servers 2 --round-seconds 0"));

  test.each(
    sliced([
      ["drop", "LOST"],
      ["double", "DOUBLED"],
      ["exit", "EXITED"],
    ] as const),
  )("notices the planted error %s", (plant, kind) =>
    expectViolation(`fleet --servers 1 --round-seconds 0 --faults none --patience 2 --plant ${plant}`, kind),
  );
});
