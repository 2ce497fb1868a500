import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createNode } from "@coppice/replication";
import { afterAll, describe, expect, it } from "vitest";
import { type PersistentMap, openMap } from "../index.ts";

const folders: string[] = [];
function folder(name = "map"): string {
  const path = mkdtempSync(join(tmpdir(), `coppice-${name}-`));
  folders.push(path);
  return path;
}
afterAll(() => folders.forEach((path) => rmSync(path, { recursive: true, force: true })));

const codeOf = async (promise: Promise<unknown>): Promise<unknown> => {
  try {
    await promise;
  } catch (error) {
    return (error as { code?: unknown }).code ?? (error as Error).name;
  }
  return undefined;
};

async function all(map: PersistentMap, range = {}): Promise<unknown[]> {
  const found: unknown[] = [];
  for await (const [key] of map.entries(range)) found.push(key);
  return found;
}

describe("a persistent map", () => {
  it("keeps every kind of value, also when it is opened again", async () => {
    const path = folder();
    const values = { text: "é", bytes: Uint8Array.of(1), json: { a: [1, null] }, date: new Date(5), big: 2n ** 70n };
    {
      await using map = await openMap(`level:${path}`);
      for (const [key, value] of Object.entries(values)) await map.set(key, value);
      expect(await map.size()).toBe(5);
      await map.sync();
    }
    await using map = await openMap(path);
    for (const [key, value] of Object.entries(values)) expect(await map.get(key)).toEqual(value);
    expect([await map.get("none"), await map.has("none"), await map.delete("none")]).toEqual([undefined, false, false]);
    expect(await map.delete("text")).toBe(true);
    expect(await all(map)).toEqual(["big", "bytes", "date", "json"]);
    expect(await all(map, { prefix: "b" })).toEqual(["big", "bytes"]);
    expect(await all(map, { gt: "big", limit: 2, reverse: true })).toEqual(["json", "date"]);
  });

  it("scans more than a page", async () => {
    await using map = await openMap("memory:");
    await Promise.all(Array.from({ length: 700 }, (_, index) => map.set(`k${String(index).padStart(3, "0")}`, index)));
    expect(await all(map)).toHaveLength(700);
    expect((await all(map, { reverse: true, limit: 600 })).at(-1)).toBe("k100");
  });

  it("refuses what it cannot keep", async () => {
    await using map = await openMap("memory:", { autoEncode: false });
    expect(await codeOf(map.set("a", 5))).toBe("TypeError");
    expect(await codeOf(map.set("", "a"))).toBe("INVALID_KEY");
    await map.set("a", "b");
    await map.close();
    await map.close();
    for (const use of [map.get("a"), map.set("a", "b"), map.size(), map.sync(), all(map)]) {
      expect(await codeOf(use)).toBe("CLOSED");
    }
  });

  it("updates by functions, and deletes for undefined", async () => {
    await using map = await openMap("memory:");
    await Promise.all(Array.from({ length: 20 }, () => map.update("runs", (runs) => Number(runs ?? 0) + 1)));
    expect(await map.get("runs")).toBe(20);
    expect(await map.update("runs", () => undefined)).toBeUndefined();
    expect(await map.has("runs")).toBe(false);
  });

  it("lies on a node that runs, beside others", async () => {
    await using node = await createNode({});
    const [one, two] = [await openMap(node, { name: "one" }), await openMap(node, { name: "two" })];
    await one.set("a", 1);
    expect([await one.size(), await two.size()]).toEqual([1, 0]);
    await one.close();
    expect([...node.groups({ prefix: ["one"] })].some(({ events }) => events > 0)).toBe(true);
  });
});

describe("several that have one directory open", () => {
  // A path that is too long for a socket has it elsewhere.
  for (const path of [folder(), join(folder(), "x".repeat(100))]) {
    it(
      `share it, and go on when the first closes: path of ${path.length > 100 ? "any" : "usual"} length`,
      { tags: "deep" },
      async () => {
        const first = await openMap(path);
        const others = [await openMap(path), await openMap(path)];
        const maps = [first, ...others];
        const add = (map: PersistentMap): Promise<unknown> => map.update("runs", (runs) => Number(runs ?? 0) + 1);
        await Promise.all(maps.flatMap((map) => Array.from({ length: 30 }, () => add(map))));
        expect(await others[0]?.get("runs")).toBe(90);
        expect(await codeOf(others[0]?.set("a", (() => 1) as never) ?? Promise.resolve())).toBe("TypeError");
        const going = others.flatMap((map) => Array.from({ length: 30 }, () => add(map)));
        await first.close();
        await Promise.all(going);
        expect(await others[1]?.get("runs")).toBe(150);
        for (const map of others) await map.close();
      },
    );
  }
});

describe("a persistent map, like a Map,", () => {
  async function collect<Item>(items: AsyncIterable<Item>): Promise<Item[]> {
    const found: Item[] = [];
    for await (const item of items) found.push(item);
    return found;
  }

  it("iterates and clears, also through another owner that was opened with options", async () => {
    const location = folder();
    await using owner = await openMap({ scheme: "level", location });
    await using map = await openMap(location);
    await Promise.all(Array.from({ length: 600 }, (_, index) => owner.set(`n/${index}`, index)));
    await map.set("a", 1);
    await expect(map.clear({ prefx: "n/" } as never)).rejects.toThrow("prefx");
    expect(await codeOf(map.clear({ prefix: undefined } as never))).toBe("INVALID_RANGE");
    expect(await collect(map.keys({ limit: 2 }))).toEqual(["a", "n/0"]);
    expect(await collect(map.values({ reverse: true, limit: 2 }))).toEqual([99, 98]);
    await map.clear({ prefix: "n/" });
    expect(await collect(owner)).toEqual([["a", 1]]);
    await map.clear();
    expect(await owner.size()).toBe(0);
  });

  it("refuses options without a scheme", async () => {
    expect(await codeOf(openMap({ location: "./data" } as never))).toBe("INVALID_OPTIONS");
  });
});
