import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { it } from "vitest";
import { IS_FULL } from "../support/depth.ts";
import { FAULTS } from "./faults.ts";

const MAIN = fileURLToPath(new URL("../dist/client-writes/main.js", import.meta.url));
const TIMEOUT_MS = 1_200_000;
const SLICE = IS_FULL ? [] : ["--slice"];
const RUNS = IS_FULL ? 1732 : 324;

// A virtual clock takes a whole process, so each fault gets its own.
it.for(FAULTS)(
  `${RUNS} cases of up to three writes hold with the fault %s`,
  { timeout: TIMEOUT_MS },
  async (fault, { expect, signal }) => {
    const output = await new Promise<string>((resolve) => {
      execFile(process.execPath, [MAIN, "--faults", fault, ...SLICE], { signal }, (_, stdout, stderr) =>
        resolve(stdout + stderr),
      );
    });
    expect(output).toContain(`\n0 of ${RUNS} runs fail\n`);
  },
);
