// A small change to a large group costs the disk about its own size.
import { createGroupStore } from "@coppice/storage";
import { SimulatedDisk } from "@coppice/storage/testing";
import { describe, expect, test } from "vitest";
import { Application } from "../roles/client/clients.test-support.ts";
import { createNode } from "../create-node.ts";
import { createMemoryNetwork } from "../transports/memory/memory-transport.ts";
import { type BaseNode, roleOf } from "./base-node.ts";
import { ID, KINDS, UNTIMED, edit, fill, keysOf, meter, noise } from "./large-group.test-support.ts";
import type { NodeOptions } from "./node-options.ts";
import { saveState } from "./save-state.ts";

const { map } = KINDS;
const types = [map.type];
const [HOUR, DAY] = [3_600_000, 24 * 3_600_000];

const start = (disk: SimulatedDisk, options: NodeOptions = {}) =>
  createNode({ types, storage: disk.backend(), ...UNTIMED, ...options });

async function filledDisk(): Promise<SimulatedDisk> {
  const disk = new SimulatedDisk();
  await using node = await start(disk);
  await fill(node, map);
  return disk;
}

async function tick(node: BaseNode): Promise<void> {
  roleOf(node).driver.core.tick();
  await node.sync();
}

describe("a member", () => {
  test("writes no snapshot at a stop, and starts without loading the group", async () => {
    const disk = await filledDisk();
    const written = meter(disk);
    const node = await start(disk);
    await edit(node, map, "edit", 10);
    const { digest, events, journalBytes } = node.group(ID) ?? {};
    await node.close();
    expect(written()).toBeLessThan(3000);
    await using again = await start(disk);
    expect(again.group(ID)).toMatchObject({ phase: "stored", digest, events, journalBytes });
    expect(await again.recover()).toMatchObject({ recovered: 1, events });
    expect(await keysOf(again, map)).toContain("edit9");
  });

  test("writes no snapshot when it unloads the group, and nothing after a read", async () => {
    const disk = await filledDisk();
    await using node = await start(disk, { limits: { idleBytesMax: 1 } });
    const unload = async (): Promise<unknown> => {
      roleOf(node).driver.core.unloadIdle();
      await node.sync();
      return node.group(ID)?.phase;
    };
    const written = meter(disk);
    await edit(node, map, "edit", 10);
    await expect.poll(unload, { interval: 1 }).toBe("stored");
    const bytes = written();
    expect(bytes).toBeLessThan(3000);
    expect(await keysOf(node, map)).toContain("edit9");
    await expect.poll(unload, { interval: 1 }).toBe("stored");
    expect(written()).toBe(bytes);
    await node.snapshot(ID);
    expect(node.group(ID)?.journalBytes).toBe(0);
  });

  test(
    "loses nothing in a crash at any write, and never lists a group with a wrong digest",
    { tags: "deep" },
    async () => {
      const disk = await filledDisk();
      const first = disk.history.length;
      for (const name of ["a", "b"]) {
        await using node = await start(disk, { durability: "sync" });
        await edit(node, map, name, 1);
      }
      for (let writes = first; writes <= disk.history.length; writes++) {
        const appended = disk.history.slice(first, writes).filter(({ ops }) => ops.some(({ op }) => op === "append"));
        await using node = await start(disk.afterPowerCut({ writes }));
        const listed = node.group(ID);
        expect(await keysOf(node, map)).toHaveLength(800 + appended.length);
        expect(listed?.phase === "stored" ? listed.digest : node.group(ID)?.digest).toBe(node.group(ID)?.digest);
      }
    },
  );

  test("takes a snapshot once the journal is an eighth of the state", async () => {
    const disk = await filledDisk();
    const node = await start(disk);
    await edit(node, map, "edit", 100);
    await node.close();
    await using store = createGroupStore(disk.backend());
    await store.open();
    expect((await store.load(ID))?.records).toEqual([]);
  });

  test("keeps only 16 KiB of an Automerge journal, which is slow to replay", { tags: "deep" }, async () => {
    const { automerge } = KINDS;
    const disk = new SimulatedDisk();
    const journalAfter = async (bytes: number): Promise<number | undefined> => {
      const node = await start(disk, { types: [automerge.type] });
      const replica = await node.open(ID, automerge.type);
      await replica.mutate((mutator) => automerge.set(mutator, [[`k${bytes}`, noise("", bytes)]]));
      await node.close();
      await using again = await start(disk);
      return again.group(ID)?.journalBytes;
    };
    await journalAfter(400_000);
    expect(await journalAfter(10_000)).toBeGreaterThan(10_000);
    expect(await journalAfter(9000)).toBe(0);
  });

  test("takes a snapshot an hour after a change to a loaded group, or at a visit a week after it", async () => {
    const disk = await filledDisk();
    let ahead = 365 * DAY;
    const visit = async (laterMs: number, edits: number, stayMs: number): Promise<number | undefined> => {
      ahead += laterMs;
      await using node = await start(disk, { now: () => Date.now() + ahead });
      using _open = await node.open(ID, map.type);
      await edit(node, map, "edit", edits);
      ahead += stayMs;
      await tick(node);
      return node.group(ID)?.journalBytes;
    };
    expect(await visit(0, 1, HOUR / 2)).toBeGreaterThan(0);
    expect(await visit(6 * DAY, 1, HOUR / 2)).toBeGreaterThan(0);
    expect(await visit(DAY, 0, 0)).toBe(0);
    expect(await visit(0, 1, HOUR)).toBe(0);
  });
});

describe("a page with a save state", () => {
  test("stores no snapshot, and after a reload shows only unconfirmed writes as unsent", async () => {
    await using site = new Application();
    site.users.set("ann", { id: "ann", rules: { write: [["notes"]] } });
    await fill(await site.server({ types }), map);
    const disk = new SimulatedDisk();
    const page = await site.client("ann", { types, storage: disk.backend() });
    using replica = await page.open(ID, map.type);
    await replica.synced();
    await page.snapshot();
    const status = (node: BaseNode) => saveState(node).getSnapshot();
    status(page);
    const written = meter(disk);
    await edit(page, map, "edit", 10);
    await expect.poll(() => status(page).status, { interval: 5 }).toBe("saved on the server");
    await roleOf(page).checkpoint();
    expect(written((key) => !key.startsWith("m"))).toBeLessThan(3000);
    // The notes retain the confirmed runs, without the records of the journal around them.
    expect(written((key) => key.startsWith("m"))).toBeLessThan(written() / 2);

    // A copy of the disk, since a page gets no time to close its node.
    const reloadedDisk = disk.clone();
    const reload = () =>
      start(reloadedDisk, { user: "ann", credential: "ann", transport: createMemoryNetwork().transport("ann") });
    await using reloaded = await reload();
    expect(status(reloaded).hasUnsent).toBe(false);
    expect(await keysOf(reloaded, map)).toContain("edit9");
    expect(status(reloaded).hasUnsent).toBe(false);

    await edit(reloaded, map, "offline", 1);
    await reloaded.close();
    await using last = await reload();
    using _open = await last.open(ID, map.type);
    expect(status(last).hasUnsent).toBe(true);
    expect([...roleOf(last).driver.core.active].flatMap(({ engine }) => engine?.ownRuns())).toHaveLength(1);
  });
});
