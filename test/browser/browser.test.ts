// @module-tag deep
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { gCounter, orMap, struct } from "@coppice/crdt";
import { createNode } from "@coppice/replication";
import { libp2pTransport } from "@coppice/replication/libp2p";
import { createGroupStore, exportGroups, importGroups, memoryStorage } from "@coppice/storage";
import { levelStorage } from "@coppice/storage/level";
import { backendSuite } from "@coppice/storage/testing";
import { findChromium, Profile, tabOf } from "./chromium.ts";
import type { Device, Tab } from "./device.ts";
import { describeInEngines } from "./engines.ts";
import type { PageApi, PageGroup } from "./page.ts";
import { bundlePage, leaveAndReturn, PageServer } from "./page-server.ts";

const words = struct({ words: orMap(gCounter), total: gCounter });

let bundled: Promise<string> | undefined;
const pageCode = (): Promise<string> => (bundled ??= bundlePage());

/** Calls a function of `page.ts` in a tab. */
function call<Name extends keyof PageApi>(
  tab: Tab,
  method: Name,
  ...args: Parameters<PageApi[Name]>
): Promise<Awaited<ReturnType<PageApi[Name]>>> {
  return tab.evaluate(`coppice.${method}(...${JSON.stringify(args)})`);
}

describeInEngines("storage", (engine) => {
  let device: Device;
  let server: PageServer;
  let address: string;
  let page: Tab;

  beforeAll(async () => {
    server = new PageServer(await pageCode());
    address = await server.listen();
    device = await engine.start();
    page = await newPage();
  });

  afterAll(async () => {
    await device?.remove();
    await server?.close();
  });

  const newPage = (): Promise<Tab> => device.open(address);

  const names: string[] = [];
  backendSuite({
    describe,
    it: (title) => {
      names.push(title);
      it(title, { tags: "deep" }, () => call(page, "runSuiteTest", title));
    },
    name: "IndexedDB",
    create: () => Promise.reject(new Error("the suite runs in the page")),
  });

  it("the built suite in the page is the one that ran", async () => {
    expect(await call(page, "suiteNames")).toEqual(names);
  });

  it(
    "groups are listed and loaded again, in a reloaded page and in a restarted browser",
    { tags: "deep" },
    async () => {
      await call(page, "fill", "round-trip");
      const first = await call(page, "read", "round-trip");
      expect(first.map(({ id }) => id)).toEqual(["large", "small"]);
      for (const { id, body, records, nextPosition, damage } of first) {
        expect(body).toEqual(bytes(id === "small" ? 10 : 20_000, 3));
        expect(records).toEqual([4, 5].map((event) => bytes(id === "small" ? 10 : 20_000, event)));
        expect({ nextPosition, damage }).toEqual({ nextPosition: 6, damage: [] });
      }
      await page.reload();
      expect(await call(page, "read", "round-trip")).toEqual(first);
      await device.restart();
      page = await newPage();
      expect(await call(page, "read", "round-trip")).toEqual(first);
      expect(await call(page, "check", "round-trip")).toEqual({ damaged: 0, groups: 2 });
    },
  );

  it(
    "a flipped bit in a snapshot is found, and the older one with the journal loses nothing",
    { tags: "deep" },
    async () => {
      await call(page, "fill", "damage");
      expect(await call(page, "damage", "damage")).toBe(2);
      expect(await call(page, "check", "damage")).toEqual({ damaged: 2, groups: 2 });
      for (const { id, body, records, nextPosition, damage, degraded } of await call(page, "read", "damage")) {
        const length = id === "small" ? 10 : 20_000;
        expect(damage).not.toEqual([]);
        expect(body).toEqual(bytes(length, 1));
        expect(records).toEqual([2, 3, 4, 5].map((event) => bytes(length, event)));
        expect({ nextPosition, degraded }).toEqual({ nextPosition: 6, degraded: true });
      }
      expect((await call(page, "read", "damage")).flatMap(({ damage }) => damage)).toEqual([]);
    },
  );

  it("a group of 12 MB is stored in parts, which go with it", { tags: "deep" }, async () => {
    const body = await call(page, "fillLarge", "parts");
    await page.reload();
    expect(await call(page, "countParts", "parts")).toBe(2 * 12);
    expect(await call(page, "read", "parts")).toMatchObject([{ body, damage: [] }]);
    expect(await call(page, "check", "parts")).toEqual({ damaged: 0, groups: 1 });
    await call(page, "forget", "parts", "large");
    expect(await call(page, "countParts", "parts")).toBe(0);
  });

  it("one tab has a store; another is refused, until the first closes it or goes away", { tags: "deep" }, async () => {
    const other = await newPage();
    expect(await call(page, "hold", "tabs")).toBe("open");
    expect(await call(page, "hold", "tabs")).toMatch(/^LOCKED .*tabs.*another/);
    expect(await call(other, "hold", "tabs")).toMatch(/^LOCKED .*tabs.*another/);
    await call(page, "release");
    expect(await call(other, "hold", "tabs")).toBe("open");
    expect(await call(page, "hold", "tabs")).toMatch(/^LOCKED /);
    await other.close();
    // The lock goes when the tab's process has ended, which takes a moment.
    await expect.poll(() => call(page, "hold", "tabs")).toBe("open");
    await call(page, "release");
  });

  it("what a browser exports, Node.js imports, and the other way round", async () => {
    await call(page, "fill", "export");
    const exported = Uint8Array.from((await call(page, "export", "export")).split(","), Number);
    const directory = await mkdtemp(join(tmpdir(), "coppice-from-browser-"));
    const store = createGroupStore(levelStorage(directory));
    await store.open();
    expect(await importGroups(store, chunks(exported))).toMatchObject({ groups: 2, imported: 2 });
    const again: Uint8Array[] = [];
    for await (const chunk of exportGroups(store)) again.push(chunk);
    await store.close();
    await rm(directory, { recursive: true });
    expect(await call(page, "import", "import", Buffer.concat(again).join())).toBe(2);
    const plain = (groups: readonly PageGroup[]): unknown => groups.map(({ body, records }) => ({ body, records }));
    expect(plain(await call(page, "read", "import"))).toEqual(plain(await call(page, "read", "export")));
  });

  it("two replicas become equal, and each has all of it again after a reload", { tags: "deep" }, async () => {
    const value = { words: { leaf: 2, tree: 4 }, total: 6 };
    expect(await call(page, "replicate", ["node-a", "node-b"])).toEqual(value);
    await page.reload();
    for (const place of ["node-a", "node-b"]) {
      const counts = { recovered: 2, degraded: 0, failed: 0, events: 7 };
      expect(await call(page, "recover", place)).toEqual({ ...counts, value, notes: { kept: "yes" } });
    }
  });

  it(
    "a page that has counted alone becomes equal with a node over a WebSocket, after a reload too",
    { tags: "deep" },
    async () => {
      const transport = libp2pTransport({ listen: ["/ip4/127.0.0.1/tcp/0/ws"], allow: "any" });
      await using node = await createNode({ types: [words], storage: memoryStorage(), transport });
      const [peer = ""] = node.addresses();
      const replica = await node.open(["w", 1], words);
      replica.mutate((group) => group.total.increment(1));
      await call(page, "count", "linked", "alone");
      expect(await call(page, "count", "linked", "tree", peer, 3)).toEqual({ words: { alone: 1, tree: 1 }, total: 4 });
      expect(replica.value()).toEqual({ words: { alone: 1, tree: 1 }, total: 4 });
      await page.reload();
      expect(await call(page, "count", "linked", "tree", peer, 5)).toEqual({ words: { alone: 1, tree: 2 }, total: 6 });
      expect(replica.value()).toEqual({ words: { alone: 1, tree: 2 }, total: 6 });
    },
  );

  it("several tabs are one member, which takes in what each had stored for itself", { tags: "deep" }, async () => {
    const transport = libp2pTransport({ listen: ["/ip4/127.0.0.1/tcp/0/ws"], allow: "any" });
    await using node = await createNode({ types: [words], storage: memoryStorage(), transport });
    const [peer = ""] = node.addresses();
    for (const place of ["app-1", "app-2"]) await call(page, "count", place, "alone");
    const tabs = [await newPage(), await newPage()];
    const [first, second] = [
      await call(tabs[0] ?? page, "startTab", peer),
      await call(tabs[1] ?? page, "startTab", peer),
    ];
    expect(second).toEqual({ id: first.id, value: { words: { alone: 2 }, total: 4 } });
    expect((await node.open(["w", 1], words)).value()).toEqual(second.value);
    for (const tab of tabs) await tab.close();
  });

  it("a page is told that a peer could not be reached, as far as a browser tells", async () => {
    const address = "/ip4/127.0.0.1/tcp/1/ws";
    const reason = "the WebSocket did not open, and does not reveal why";
    expect(await call(page, "dial", address)).toBe(`could not reach ${address}: ${reason}`);
  });

  it("a table with partitions stores a row that is compressed, and has it after a reload", async () => {
    const text = "Minutes of the meeting. ".repeat(200);
    expect(await call(page, "addCard", "cards", text)).toBe(1);
    await page.reload();
    expect(await call(page, "addCard", "cards", text)).toBe(2);
  });

  it("the WebSocket link makes its key also from random bytes that begin with zero", async () => {
    const other = await newPage();
    expect(await call(other, "startWithZeros")).toMatch(/^12D3KooW/);
    await other.close();
  });

  it(
    "a page that returns from the back/forward cache has its lock again, or stops writing if the store was used",
    { tags: "deep" },
    async () => {
      const tab = await newPage();
      const reopen = async (): Promise<void> => {
        await expect.poll(() => call(tab, "hold", "cached")).toBe("open");
      };
      await reopen();
      // A browser that loads the page again instead has nothing to get wrong.
      if (!(await leaveAndReturn(tab))) await reopen();
      expect(await call(tab, "addGroup", "first")).toBe("stored");
      expect(await call(page, "hold", "cached")).toMatch(/^LOCKED /);
      const isRestored = await leaveAndReturn(tab, async () => {
        await expect.poll(() => call(page, "hold", "cached")).toBe("open");
        expect(await call(page, "addGroup", "second")).toBe("stored");
        await call(page, "release");
      });
      if (!isRestored) await reopen();
      expect(await call(tab, "addGroup", "third")).toMatch(isRestored ? /^LOCKED .*reload the page/ : "stored");
      await tab.close();
    },
  );

  it("without Ed25519, the error names the browser versions that have it", { tags: "deep" }, async () => {
    const other = await newPage();
    expect(await call(other, "startWithoutEd25519")).toMatch(/^INVALID_OPTIONS .*Ed25519.*Safari 17/);
    await other.close();
  });

  it("nothing failed aside", () => {
    expect(device.errors).toEqual([]);
  });

  it("the driver does report uncaught errors and unhandled rejections", async () => {
    await call(page, "failAside");
    await expect
      .poll(() => page.evaluate("0").then(() => device.errors.join()))
      .toMatch(/(?=.*thrown aside)(?=.*rejected aside)/s);
  });
});

// Only Chromium lets a test change the quota of a running page.
it.skipIf(findChromium() === undefined)(
  "a quota that is used up: FULL with advice, reads go on, and so do writes once there is more",
  { tags: "deep" },
  async ({ onTestFinished }) => {
    const [server, profile] = [new PageServer(await pageCode()), new Profile(findChromium() ?? "")];
    onTestFinished(() => profile.remove().then(() => server.close()));
    const page = await (await profile.context()).newPage();
    await page.goto(await server.listen());
    const [other, origin] = [tabOf(page), new URL(page.url()).origin];
    const devtools = await page.context().newCDPSession(page);
    await devtools.send("Storage.overrideQuotaForOrigin", { origin, quotaSize: 2_000_000 });
    const { written, ...failure } = await call(other, "fillUp", "quota", 1000);
    expect(failure).toEqual({ code: "FULL", message: expect.stringContaining("quota") });
    expect(written).toBeGreaterThan(0);
    expect(await call(other, "countFilled")).toBe(written);
    await devtools.send("Storage.overrideQuotaForOrigin", { origin });
    expect(await call(other, "fillUp", "quota", written + 10)).toMatchObject({ written: written + 10 });
    await call(other, "closeFilled");
    expect(await call(other, "fillUp", "quota", 0)).toMatchObject({ code: undefined });
    expect(await call(other, "countFilled")).toBe(written + 10);
    await call(other, "closeFilled");
  },
);

/** The fingerprint of bytes as the page makes them. */
function bytes(length: number, seed: number): string {
  const value = Uint8Array.from({ length }, (_, index) => (seed + (index >> 3)) & 255);
  return `${length} ${value.reduce((hash, byte) => Math.imul(hash ^ byte, 16_777_619), 2_166_136_261)}`;
}

async function* chunks(whole: Uint8Array): AsyncGenerator<Uint8Array> {
  yield whole;
}
