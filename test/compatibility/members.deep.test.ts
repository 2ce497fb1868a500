import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { buildReleased } from "./lib/released.mjs";

test("members of 0.4.0 and of the checkout join and leave beside each other", { timeout: 900_000 }, async () => {
  const here = import.meta.dirname;
  const args = [join(here, "members/succession.mjs"), await buildReleased("0.4.0"), join(here, "../..")];
  const { stdout } = await promisify(execFile)(process.execPath, args, { timeout: 120_000 });
  const reports = Array.from({ length: 4 }, () => ({ peers: 1, outdated: [] }));
  expect(JSON.parse(stdout)).toEqual({ copied: [300, 900], reports, events: 1500 });
});
