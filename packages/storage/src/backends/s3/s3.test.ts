// @module-tag deep
import { randomUUID } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { backendSuite } from "../../testing/backend-suite.ts";
import { S3Backend, s3Storage } from "./index.ts";
import { MemoryObjects } from "./memory-objects.test-support.ts";

/** `http://127.0.0.1:PORT/bucket`: `npm run explore` starts a server and names it here; without one its tests are skipped. */
const address = process.env["COPPICE_S3"] ?? "";
const settings = { memoryBytes: 1 << 28, commitMs: 0, leaseMs: 60_000, keepMs: 0 };

backendSuite({
  describe,
  it,
  name: "s3 over objects in memory",
  async create() {
    const objects = new MemoryObjects();
    const another = () => new S3Backend("s3://memory/", objects.client(), settings, async () => {});
    const expire = async () => void (objects.now += settings.leaseMs);
    return { backend: another(), another, expire };
  },
});

describe.skipIf(address === "")("S3", () => {
  const url = new URL(address || "http://127.0.0.1/bucket");
  const credentials = () => ({ accessKeyId: "test", secretAccessKey: "test-secret" });
  for (const isCached of [false, true]) {
    backendSuite({
      describe,
      it,
      name: `s3${isCached ? " with a cache" : ""}`,
      async create() {
        const location = `${url.pathname.slice(1)}/${randomUUID()}`;
        const directory = await mkdtemp(join(tmpdir(), "coppice-s3-"));
        let caches = 0;
        const another = () => {
          const cache = isCached ? { cache: join(directory, String(caches++)) } : {};
          return s3Storage(location, { endpoint: url.origin, commitMs: 0, credentials, ...cache });
        };
        return { backend: another(), another, cleanup: () => rm(directory, { recursive: true, force: true }) };
      },
    });
  }
});

it("refuses options that make no sense", () => {
  for (const [location, options] of [
    ["", {}],
    ["Bucket", {}],
    ["bucket", { region: "" }],
    ["bucket", { endpoint: "example" }],
    ["bucket", { leaseMs: 0 }],
    ["bucket", { cash: "./dir" }],
    ["bucket", { credentials: "secret" }],
  ] as const) {
    expect(() => s3Storage(location, options as object)).toThrow(expect.objectContaining({ code: "INVALID_OPTIONS" }));
  }
});
