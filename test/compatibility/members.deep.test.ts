import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { temporaryDirectory } from "../support/temporary.ts";
import { buildReleased } from "./lib/released.mjs";

test("members of 0.4.0 and of the checkout join and leave beside each other", { timeout: 900_000 }, async () => {
  const here = import.meta.dirname;
  const args = [join(here, "members/succession.mjs"), await buildReleased("0.4.0"), join(here, "../..")];
  const { stdout } = await promisify(execFile)(process.execPath, args, { timeout: 120_000 });
  const reports = Array.from({ length: 4 }, () => ({ peers: 1, outdated: [] }));
  expect(JSON.parse(stdout)).toEqual({ copied: [300, 900], reports, events: 1500 });
});

test.for([
  ["of 0.5.0 works with new daemons", false, {}],
  ["works with daemons of 0.5.0", true, { keys: ["last", "seen"], groups: ["count"] }],
] as const)("the HTTP client %s", { timeout: 900_000 }, async ([, isNew, expected]) => {
  const here = import.meta.dirname;
  const roots = [await buildReleased("0.5.0"), join(here, "../..")];
  const args = [
    join(here, "members/http-clients.mjs"),
    ...(isNew ? roots.toReversed() : roots),
    temporaryDirectory("http"),
  ];
  const { stdout } = await promisify(execFile)(process.execPath, args, { timeout: 400_000 });
  expect(JSON.parse(stdout)).toEqual({ lost: 0, last: true, ...expected });
});
