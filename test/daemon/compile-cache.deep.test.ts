import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { startService } from "../support/packaging.ts";
import { COMMAND, temporaryDirectory } from "./daemon.test-support.ts";

test("a killed daemon leaves a compile cache, and only where it was told to", async () => {
  const [data, temporary] = [await temporaryDirectory(), await temporaryDirectory()];
  const filesAfterKill = async (variables: Record<string, string>): Promise<string[]> => {
    const args = ["start", "--data", data, "--http", "127.0.0.1:0", "--listen", "/ip4/127.0.0.1/tcp/0"];
    const daemon = await startService({ TMPDIR: temporary, ...variables }, args, [process.execPath, COMMAND]);
    await daemon.stop("SIGKILL");
    return await readdir(temporary, { recursive: true });
  };
  expect(await filesAfterKill({})).toEqual([]);
  expect((await filesAfterKill({ NODE_COMPILE_CACHE: join(temporary, "cache") })).length).toBeGreaterThan(100);
});
