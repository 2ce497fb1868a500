// The last release's tests of the public API, against the checkout's build.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";
import { IS_FULL } from "../support/depth.ts";

const MAIN = join(import.meta.dirname, "released-tests/main.mjs");
const TIMEOUT_MS = 3_600_000;

/** A file for each package, and one for clients. The paths are those of the release. */
const SLICE = [
  "packages/crdt/src/types/plain-data.test.ts",
  "packages/storage/src/store/group-store.test.ts",
  "packages/replication/src/replica/replica.test.ts",
  "packages/collections/src/table/table.test.ts",
  "packages/server/src/http/routes/groups.test.ts",
  "test/client-writes/users.test.ts",
];

test("the last release's tests differ only as listed", { timeout: TIMEOUT_MS }, async ({ signal }) => {
  const args = IS_FULL ? [] : ["--workers", "1", ...SLICE];
  const { error, output } = await new Promise<{ error: unknown; output: string }>((resolve) => {
    execFile(process.execPath, [MAIN, ...args], { signal, maxBuffer: 2 ** 26 }, (error, stdout) =>
      resolve({ error, output: stdout.replaceAll(/^passed .*\n/gm, "") }),
    );
  });
  console.log(output);
  expect(error).toBeNull();
  expect(output).toMatch(/^problems: 0$/m);
});
