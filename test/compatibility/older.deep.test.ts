// Nodes of the real release 0.4.0 beside the checkout: they are refused, and lose nothing.
import { join } from "node:path";
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { temporaryDirectory } from "../support/temporary.ts";
import { buildReleased } from "./lib/released.mjs";

test("nodes of 0.4.0 are refused, and their writes arrive once after the upgrade", { timeout: 900_000 }, async () => {
  const here = import.meta.dirname;
  const args = [
    join(here, "older.mjs"),
    await buildReleased("0.4.0"),
    join(here, "../.."),
    temporaryDirectory("older"),
  ];
  const { stdout } = await promisify(execFile)(process.execPath, args, { timeout: 120_000 });
  const outcome = { refusals: 1, whileRefused: [1, 10], upgraded: [11, 11], setAside: 0 };
  expect(JSON.parse(stdout)).toEqual({ member: outcome, client: outcome, server: outcome });
});
