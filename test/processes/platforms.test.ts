// @module-tag deep
// A member has the same guards with the modules that a bundler selects for browsers.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";

const PROGRAM = join(import.meta.dirname, "../support/moving-member.mjs");

test.for(["node", "browser"])(
  "a peer has a moved row once while the storage of a %s member fails",
  async (platform) => {
    const args = [`--conditions=${platform}`, PROGRAM];
    const { stdout } = await promisify(execFile)(process.execPath, args, { timeout: 120_000 });
    expect(JSON.parse(stdout)).toEqual({ during: ["from"], after: ["to"] });
  },
);
