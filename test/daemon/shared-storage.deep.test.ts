// Commands, maps and takeovers on PostgreSQL and S3. `npm run explore` starts the servers; without one its tests are skipped.
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { join } from "node:path";
import { openMap } from "coppice/collections";
import { openStorage } from "coppice/registry";
import { beforeEach, describe, expect, test, vi } from "vitest";
import { Daemon, coppice, temporaryDirectory } from "./daemon.test-support.ts";
import { LoopbackProxy } from "../support/loopback-proxy.ts";

const postgres = process.env["COPPICE_POSTGRES"] ?? "";
const bucket = process.env["COPPICE_S3"] ?? "";
const SECRET = "test-secret";

beforeEach(() => {
  vi.stubEnv("AWS_ACCESS_KEY_ID", "test").stubEnv("AWS_SECRET_ACCESS_KEY", SECRET);
  return () => void vi.unstubAllEnvs();
});

const newName = (): string => `t${randomBytes(6).toString("hex")}`;
const newSchema = (): string => `${postgres}?schema=${newName()}`;

function newPrefix(): string {
  const { origin, pathname } = new URL(bucket);
  return `s3:/${pathname}/my data+ü/${newName()}?endpoint=${origin}&commitMs=0&leaseMs=2000`;
}

/** What a command prints, which never has the secret in it. */
async function run(args: readonly string[], expected = 0): Promise<string> {
  const { status, out, err } = await coppice(args);
  expect({ status, err }).toEqual({ status: expected, err });
  expect(out + err).not.toContain(SECRET);
  return out + err;
}

/** A proxy in front of the server, and the URI of the same storage through it. */
async function behindProxy(uri: string, server: string): Promise<[LoopbackProxy, string]> {
  const { port } = new URL(server);
  const proxy = await LoopbackProxy.open(0, Number(port));
  return [proxy, uri.replace(`:${port}`, `:${proxy.port}`)];
}

for (const [name, server, newUri] of [
  ["postgres", postgres, newSchema],
  ["s3", bucket, newPrefix],
] as const) {
  describe.skipIf(server === "")(name, { timeout: 240_000 }, () => {
    test("holds a node and a domain of its own, for every command, also without the data directory", async () => {
      const [data, home, domain, restored] = [await temporaryDirectory(), newUri(), newUri(), newUri()];
      const domains = JSON.stringify({ orders: { storage: domain } });
      const node = await Daemon.start(data, "--storage", home, "--domains", domains);
      await run(["add", "counter/views", "5", "--data", data]);
      await run(["add", "orders/count", "7", "--data", data]);
      expect((await node.stop("SIGKILL")).out).not.toContain(SECRET);
      const file = join(data, "backup.coppice");
      expect(await run(["backup", file, "--data", data])).toContain("2 groups");
      expect(await run(["restore", file, "--storage", restored])).toContain("2 restored");
      expect(await run(["check", "--storage", restored])).toMatch(/^2 groups.*no damage/);
      expect(await run(["repair", "--storage", home])).toContain("0 damaged before");
      expect(await run(["export", file, "--storage", domain])).toContain("1 group");
      expect(await run(["import", file, "--storage", restored])).toContain("1 present");
      expect(await run(["backup", file, "--storage", newUri()], 2)).toContain("nothing is stored");
    });

    test("is taken over from a node that was frozen, which then ends", async () => {
      const uri = newUri();
      const [proxy, indirect] = await behindProxy(uri, server);
      await using _ = proxy;
      const first = await Daemon.start(await temporaryDirectory(), "--storage", indirect);
      await run(["add", "views", "5", "--data", first.data]);
      const ended = once(first.child, "exit");
      first.child.kill("SIGSTOP");
      proxy.reset();
      await vi.waitFor(async () => await (await openStorage(uri)).close(), { timeout: 60_000, interval: 500 });
      const second = await Daemon.start(await temporaryDirectory(), "--storage", uri);
      expect(second.ready.peerId).toBe(first.ready.peerId);
      first.child.kill("SIGCONT");
      expect((await coppice(["add", "views", "100", "--data", first.data])).status).not.toBe(0);
      expect(await ended).toEqual([6, null]);
      expect(await run(["get", "views", "--data", second.data])).toBe("5\n");
    });

    test.runIf(name === "postgres")("is not ready while the server is unreachable, also without a write", async () => {
      const [proxy, indirect] = await behindProxy(newUri(), server);
      await using _ = proxy;
      const node = await Daemon.start(await temporaryDirectory(), "--storage", indirect);
      const status = async (): Promise<number> => (await fetch(`${node.ready.url}/v1/ready`)).status;
      await expect.poll(status).toBe(200);
      proxy.cut();
      await expect.poll(status).toBe(503);
      proxy.heal();
      await expect.poll(status).toBe(200);
    });

    test("holds a map, which goes on after the network was silent within a commit", async () => {
      const uri = newUri();
      const [proxy, indirect] = await behindProxy(uri, server);
      await using _ = proxy;
      const map = await openMap(`${indirect}&timeoutMs=3000`);
      await map.set("key", 1);
      proxy.cut();
      await expect(map.set("key", 2)).rejects.toMatchObject({ code: "APPLIED_NOT_DURABLE" });
      proxy.heal();
      await vi.waitFor(() => map.set("key", 3), { timeout: 60_000 });
      await map.close();
      await using again = await openMap(uri);
      expect(await again.get("key")).toBe(3);
    });
  });
}
