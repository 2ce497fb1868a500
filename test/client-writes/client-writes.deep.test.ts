import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { it } from "vitest";
import { FAULTS } from "./faults.ts";

const MAIN = fileURLToPath(new URL("../dist/client-writes/main.js", import.meta.url));
const TIMEOUT_MS = 1_200_000;

// A virtual clock takes a whole process, so each fault gets its own.
it.for(FAULTS)(
  "every case of up to three writes holds with the fault %s",
  { timeout: TIMEOUT_MS },
  async (fault, { expect, signal }) => {
    const output = await new Promise<string>((resolve) => {
      execFile(process.execPath, [MAIN, "--faults", fault], { signal }, (_, stdout, stderr) =>
        resolve(stdout + stderr),
      );
    });
    expect(output).toMatch(/^0 of 1732 runs fail\n$/m);
  },
);
