import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { it } from "vitest";
import { isDue, lapOf } from "../../scripts/turns.mjs";
import { FAULTS } from "./faults.ts";

const MAIN = fileURLToPath(new URL("../dist/client-writes/main.js", import.meta.url));
const TIMEOUT_MS = 1_200_000;
const RUNS = 324;

const nameOf = (fault: string): string => `a client's writes: ${fault}`;

// A virtual clock takes a whole process, so each fault gets its own.
it.for(FAULTS.filter((fault) => fault === "none" || isDue(nameOf(fault))))(
  `${RUNS} cases of up to three writes hold with the fault %s`,
  { timeout: TIMEOUT_MS },
  async (fault, { expect, signal }) => {
    const args = [MAIN, "--faults", fault, "--slice", "--lap", String(lapOf(nameOf(fault)))];
    const output = await new Promise<string>((resolve) => {
      execFile(process.execPath, args, { signal }, (_, stdout, stderr) => resolve(stdout + stderr));
    });
    expect(output).toContain(`\n0 of ${RUNS} runs fail\n`);
  },
);
