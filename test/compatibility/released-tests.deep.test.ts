// The last release's tests of the public API, against the checkout's build.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";

const MAIN = join(import.meta.dirname, "released-tests/main.mjs");
const TIMEOUT_MS = 3_600_000;

test("the last release's tests differ only as listed", { timeout: TIMEOUT_MS }, async ({ signal }) => {
  const { error, output } = await new Promise<{ error: unknown; output: string }>((resolve) => {
    execFile(process.execPath, [MAIN, "--workers", "1"], { signal, maxBuffer: 2 ** 26 }, (error, stdout) =>
      resolve({ error, output: stdout.replaceAll(/^passed .*\n/gm, "") }),
    );
  });
  console.log(output);
  expect(error).toBeNull();
  expect(output).toMatch(/^problems: 0$/m);
});
