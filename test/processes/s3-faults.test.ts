// @module-tag deep
import { randomUUID } from "node:crypto";
import { s3Storage } from "coppice/s3";
import type { StorageBackend } from "coppice";
import { describe, expect, it } from "vitest";
import { ObjectProxy } from "../support/object-proxy.ts";

const address = process.env["COPPICE_S3"] ?? "";
const credentials = () => ({ accessKeyId: "test", secretAccessKey: "test-secret" });

/** A storage behind a proxy. */
function behind(
  proxy: ObjectProxy,
  location = `${new URL(address).pathname.slice(1)}/${randomUUID()}`,
): StorageBackend {
  return s3Storage(location, { endpoint: proxy.address, commitMs: 0, leaseMs: 1000, timeoutMs: 10_000, credentials });
}

const write = (backend: StorageBackend, key: string): Promise<void> => {
  return backend.write([{ op: "put", key, value: Uint8Array.of(1) }], { sync: true });
};

// `npm run explore` starts a server and names it in COPPICE_S3.
describe.skipIf(address === "")("a bucket behind a bad network", () => {
  it("is refused when its server ignores conditions", async () => {
    await using proxy = await ObjectProxy.open(address);
    proxy.fate = ({ headers }) => ("if-none-match" in headers && headers["if-none-match"] === "*" ? "accept" : "pass");
    await expect(behind(proxy).open()).rejects.toMatchObject({ code: "INVALID_OPTIONS", message: /ignores If-Match/ });
  });

  it("takes writes again after errors, lost requests and lost answers, each once", async () => {
    await using proxy = await ObjectProxy.open(address);
    await using backend = behind(proxy);
    await backend.open();
    for (const fate of [503, 500, "drop", "drop-answer"] as const) {
      let times = 2;
      proxy.fate = () => (times-- > 0 ? fate : "pass");
      await write(backend, `k${String(fate)}`);
    }
    const keys: string[] = [];
    for await (const page of backend.scan()) keys.push(...page.map(({ key }) => key));
    expect(keys).toEqual(["k500", "k503", "kdrop", "kdrop-answer"]);
  });

  it.each([200, 204, 304, 403, 404, 412])("loses no write when the proxy itself responds with %i", async (status) => {
    await using proxy = await ObjectProxy.open(address);
    await using backend = behind(proxy);
    // The first try of every request stops at the proxy.
    const refused = new Set<string>();
    proxy.fate = ({ method, path }) => (refused.delete(method + path) ? "pass" : (refused.add(method + path), status));
    await backend.open();
    for (const key of ["a", "b"]) await write(backend, key);
    await backend.close();
    await backend.open();
    expect(await backend.getMany(["a", "b"])).toEqual([Uint8Array.of(1), Uint8Array.of(1)]);
  });

  it("costs two requests for a commit, whatever goes into it", async () => {
    await using proxy = await ObjectProxy.open(address);
    await using backend = behind(proxy);
    await backend.open();
    expect(proxy.requests.length).toBeLessThanOrEqual(16);
    proxy.requests.length = 0;
    await write(backend, "a");
    expect(proxy.requests.map(({ method }) => method)).toEqual(["PUT", "GET"]);
    proxy.requests.length = 0;
    // The first goes alone, and the others while it is under way.
    await Promise.all(Array.from({ length: 64 }, (_, index) => write(backend, `b${index}`)));
    expect(proxy.requests.length).toBeLessThanOrEqual(4);
  });

  it("that was out of reach for longer than it waits goes on with what is really there", async () => {
    await using proxy = await ObjectProxy.open(address);
    const location = `${new URL(address).pathname.slice(1)}/${randomUUID()}`;
    const options = { endpoint: proxy.address, commitMs: 0, timeoutMs: 3000, credentials };
    await using backend = s3Storage(location, options);
    await backend.open();
    await write(backend, "before");
    proxy.fate = ({ path }) => (path.includes("/log/") ? "drop-answer" : 503);
    await expect(write(backend, "doubtful")).rejects.toMatchObject({ code: "IO" });
    expect(await backend.get("before")).toEqual(Uint8Array.of(1));
    proxy.fate = () => "pass";
    // It was stored, though nobody heard so.
    expect(await backend.get("doubtful")).toEqual(Uint8Array.of(1));
    await write(backend, "after");
    await backend.close();
    await backend.open();
    expect((await backend.getMany(["before", "doubtful", "after"])).includes(undefined)).toBe(false);
  });
});
