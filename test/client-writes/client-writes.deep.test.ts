import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { it } from "vitest";
import { firstSeed } from "../../scripts/seeds.mjs";
import { HAS_VARIATIONS } from "../support/depth.ts";
import { FAULTS } from "./faults.ts";

const MAIN = fileURLToPath(new URL("../dist/client-writes/main.js", import.meta.url));
const TIMEOUT_MS = 1_200_000;
const RUNS = 324;

// A virtual clock takes a whole process, so each fault gets its own.
it.for(FAULTS.filter((fault) => fault === "none" || HAS_VARIATIONS))(
  `${RUNS} cases of up to three writes hold with the fault %s`,
  { timeout: TIMEOUT_MS },
  async (fault, { expect, signal }) => {
    const args = [MAIN, "--faults", fault, "--slice", "--shift", String(firstSeed() - 1)];
    const output = await new Promise<string>((resolve) => {
      execFile(process.execPath, args, { signal }, (_, stdout, stderr) => resolve(stdout + stderr));
    });
    expect(output).toContain(`\n0 of ${RUNS} runs fail\n`);
  },
);
