// @module-tag deep
import { gCounter } from "@coppice/crdt";
import { type Domains, createDomains } from "@coppice/storage";
import { levelStorage } from "@coppice/storage/level";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { createNode } from "../create-node.ts";
import type { BaseNode } from "./base-node.ts";
import { Grove } from "./nodes.test-support.ts";

const ID = ["tenant", "n"];
let root: string;
let storage: Domains;

function restart(): void {
  storage = createDomains({ adapter: levelStorage(join(root, "home")) });
}

function configure(domain: string = "tenant", fresh: boolean = false): void {
  storage.configureDomain(domain, { adapter: levelStorage(join(root, domain)), fresh });
}

async function increment(node: BaseNode, domain: string = "tenant"): Promise<number> {
  using replica = await node.open([domain, "n"], gCounter);
  await replica.mutate((counter) => counter.increment());
  return replica.value();
}

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), "coppice-unlisted-"));
  restart();
  await using node = await createNode({ storage });
  configure();
  await increment(node);
  await increment(node, "plain");
  restart();
});
afterEach(() => rm(root, { recursive: true, force: true }));

test("a running node finds the groups of a backend, also when it is configured again", async () => {
  await using node = await createNode({ storage });
  configure();
  expect([await increment(node), await increment(node, "plain")]).toEqual([2, 2]);
  await storage.closeDomain("tenant");
  storage.resetDomain("tenant");
  configure();
  expect(await increment(node)).toBe(3);
  expect([...node.groups()]).toHaveLength(2);
});

test.each(["sync", "delete"] as const)("%s waits for the listing", async (call) => {
  await using node = await createNode({ storage });
  configure();
  await (call === "sync" ? node.sync() : node.delete(ID));
  expect(node.group(ID)?.epoch).toBe(call === "sync" ? 1 : 2);
});

test("a domain that is stored elsewhere opens only once it is configured or reset", async () => {
  await using node = await createNode({ storage, onNotice() {} });
  await expect(increment(node)).rejects.toThrow("call configureDomain");
  storage.resetDomain("tenant");
  expect(await increment(node)).toBe(1);
});

test("the groups of peers wait for the domain's backend", async () => {
  await using grove = new Grove();
  const options = { types: [gCounter], syncIntervalMs: 50 };
  await using peer = await createNode({ ...options, transport: grove.network.transport("peer") });
  await using node = await createNode({ ...options, storage, transport: grove.network.transport("node") });
  await node.connect(peer.addresses()[0] ?? "");
  await increment(peer);
  await increment(peer, "later");
  await expect.poll(() => node.group(["later", "n"])).toBeDefined();
  configure();
  await expect.poll(() => [node, peer].map((each) => each.group(ID)?.events)).toEqual([2, 2]);
  expect(await increment(node)).toBe(3);
});

test.each([true, false])(
  "without a record, a group that was opened too early gets its content (closed: %s)",
  async (isClosed) => {
    await rm(join(root, "home/secrets/placement"));
    await using node = await createNode({ storage });
    const early = await node.open(ID, gCounter);
    if (isClosed) early.close();
    configure();
    expect(await increment(node)).toBe(2);
    const handle = isClosed ? await node.open(ID, gCounter) : early;
    expect(handle.value()).toBe(2);
  },
);

test("a locked backend fails only its own domain, until it is free", async () => {
  await using other = levelStorage(join(root, "tenant"));
  await other.open();
  await using node = await createNode({ storage, onNotice() {} });
  configure();
  await expect(increment(node)).rejects.toMatchObject({ code: "LOCKED" });
  expect(await increment(node, "plain")).toBe(2);
  await other.close();
  expect(await increment(node)).toBe(2);
});

test("groups in the default backend are left behind only on request", async () => {
  await using first = await createNode({ storage });
  expect(() => configure("plain")).toThrow("has groups in level:");
  await first.close();
  configure("plain");
  await expect(createNode({ storage })).rejects.toThrow("coppice migrate");
  configure("plain", true);
  await (await createNode({ storage })).close();
  configure("plain");
  await using node = await createNode({ storage });
  expect(await increment(node, "plain")).toBe(1);
});

test.each([true, false])("a deleted directory causes a notice (configured: %s)", async (isConfigured) => {
  await rm(join(root, "tenant"), { recursive: true });
  if (isConfigured) configure();
  const codes: string[] = [];
  await using node = await createNode({ storage, onNotice: ({ code }) => void codes.push(code) });
  expect([await increment(node), codes]).toEqual([1, ["STORAGE_MISSING"]]);
});
