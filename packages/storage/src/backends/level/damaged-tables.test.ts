import { cp, mkdtemp, readdir, readFile, rm, unlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { checkStorage } from "../../maintenance/check.ts";
import { repairStorage } from "../../maintenance/repair.ts";
import { collect, meta, openStore, record, snapshot } from "../../store/group-store.test-support.ts";
import { Inventory, readInventory } from "../../store/inventory.ts";
import { scanSlots } from "../../store/record-slots.ts";
import type { GroupStorage } from "../../store/storage-types.ts";
import { levelStorage } from "./index.ts";
import { isWholeTable, salvageTable } from "../../platform/level-logs/table-file.ts";

const GROUPS = 200;
const ids = Array.from({ length: GROUPS }, (_, index) => `g${1000 + index}`);
let directory: string;
let whole: string;
let copies = 0;

/** Groups without a journal, with one, with a body apart, and a deleted one among ten; in several tables. */
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "coppice-tables-"));
  whole = join(directory, "whole");
  const { store } = await openStore(levelStorage(whole, { writeBufferBytes: 64 << 10 }));
  for (const [index, id] of ids.entries()) {
    await store.commit({ created: [meta(id)], records: index % 3 === 0 ? [] : [record(id, 0)] });
    const body = new TextEncoder().encode(`${id} `.repeat(index % 7 === 0 ? 900 : 3));
    await store.commit({ snapshots: [{ ...snapshot(id, 1, index % 3 === 0 ? 0 : 1), body }] });
    if (index % 10 === 9) await store.commit({ deletions: [meta(id, 1, 2)] });
  }
  await store.close();
  const again = await openStore(levelStorage(whole));
  await again.store.close();
});

afterAll(async () => {
  await rm(directory, { recursive: true });
});

async function tables(location: string): Promise<string[]> {
  return (await readdir(join(location, "db"))).filter((name) => name.endsWith(".ldb")).toSorted();
}

/** Numbers that look drawn at random, the same in each run. */
function drawn(seed: number): (below: number) => number {
  let state = seed;
  return (below) => {
    state = (Math.imul(state, 1_103_515_245) + 12_345) & 0x7fff_ffff;
    return Math.floor((state / 0x8000_0000) * below);
  };
}

type Damage = (table: Uint8Array, draw: (below: number) => number) => Uint8Array | undefined;
const fill =
  (value: () => number): Damage =>
  (table, draw) => {
    const at = draw(table.length);
    return table.map((byte, index) => (index >= at && index < at + 4096 ? value() : byte));
  };
const DAMAGES: Readonly<Record<string, Damage>> = {
  "a flipped bit": (table, draw) => {
    const at = draw(table.length);
    return table.with(at, (table[at] ?? 0) ^ (1 << draw(8)));
  },
  "many flipped bits": (table, draw) => {
    const copy = table.slice();
    for (let flips = 0; flips < 100; flips++) copy[draw(copy.length)] = draw(256);
    return copy;
  },
  "a lost page": fill(() => 0),
  "a page of something else": fill(() => 0xa5),
  "a lost index": (table) => table.map((byte, index) => (index > table.length - 60 ? 0 : byte)),
  "a lost end": (table, draw) => table.slice(0, draw(table.length)),
  "an empty table": () => new Uint8Array(0),
  "a lost table": () => undefined,
};

const SEEDS = 2;

describe("a damaged table", () => {
  it.each(Object.keys(DAMAGES))(
    "%s: all groups are there after the repair, or named",
    { tags: "deep" },
    async (name) => {
      for (let seed = 1; seed <= SEEDS; seed++) {
        const draw = drawn(seed * 7919);
        const copy = join(directory, `copy-${copies++}`);
        await cp(whole, copy, { recursive: true });
        for (let hit = 0; hit < seed; hit++) {
          const all = await tables(copy);
          const path = join(copy, "db", all[draw(all.length)] ?? "");
          const damaged = DAMAGES[name]?.(new Uint8Array(await readFile(path)), draw);
          if (damaged === undefined) await unlink(path);
          else await writeFile(path, damaged);
        }
        const backend = levelStorage(copy);
        // LevelDB itself reports a missing table when it opens.
        const look = backend.checkEngine().then(() => backend.open());
        await expect(look).rejects.toMatchObject({ code: "CORRUPT" });
        expect(await backend.repairEngine()).toBe(true);
        await backend.open();
        const { after, degraded } = await repairStorage(backend);
        expect(after.findings.filter(({ kind }) => kind !== "quarantined")).toEqual([]);
        await backend.close();
        const { store } = await openStore(levelStorage(copy));
        const rows = await collect(store.listGroups({ deleted: true }));
        expect(rows.map(({ id }) => id)).toEqual(ids);
        const unnamed: string[] = [];
        for (const [index, id] of ids.entries()) {
          const group = await store.load(id);
          const isWhole = index % 10 === 9 ? group === undefined : group?.snapshot?.body[0] === 103;
          if (!isWhole && !degraded.includes(id)) unnamed.push(id);
        }
        expect(unnamed).toEqual([]);
        await store.close();
      }
    },
  );

  it("stays in doubt until a repair is through, also for another process", { tags: "deep" }, async () => {
    const copy = join(directory, "interrupted");
    await cp(whole, copy, { recursive: true });
    await unlink(join(copy, "groups"));
    for (const name of await tables(copy)) await unlink(join(copy, "db", name));
    expect(await levelStorage(copy).repairEngine()).toBe(true);
    await using backend = levelStorage(copy);
    await backend.open();
    const found = (await checkStorage(backend)).findings.filter(({ kind }) => kind === "engine");
    expect(found).toMatchObject([{ reason: expect.stringContaining("some may be gone without a trace") }]);
    await backend.close();
    const { store, damage } = await openStore(backend);
    expect(damage).toMatchObject([{ record: "engine", reason: expect.stringContaining("repair it") }]);
    await store.close();
    await backend.open();
    expect((await repairStorage(backend)).after.damaged).toBe(0);
    await backend.close();
    await backend.open();
    expect((await repairStorage(backend)).before.damaged).toBe(0);
  });

  it("is checked without being opened, and not while somebody has it open", async () => {
    const backend = levelStorage(whole);
    await backend.checkEngine();
    expect(backend.status).toBe("closed");
    await backend.open();
    await backend.checkEngine();
    expect((await checkStorage(backend)).damaged).toBe(0);
    await backend.close();
  });

  it("is made anew with every block that is whole, also without its index", async () => {
    const name = (await tables(whole))[0] ?? "";
    const table = new Uint8Array(await readFile(join(whole, "db", name)));
    expect(isWholeTable(table)).toBe(true);
    expect(salvageTable(table, table.length).lost).toEqual([]);
    for (let at = 0; at < table.length; at += 997) {
      const flipped = table.with(at, (table[at] ?? 0) ^ 16);
      expect(isWholeTable(flipped)).toBe(false);
      const { table: mended } = salvageTable(flipped, table.length);
      expect(isWholeTable(mended)).toBe(true);
      expect(mended.length).toBe(table.length);
    }
  });
});

it.each(["CURRENT is gone", "MANIFEST is gone", "MANIFEST is cut short"])(
  "no table is deleted when %s",
  async (how) => {
    const location = join(directory, how);
    await using backend = levelStorage(location, { writeBufferBytes: 64 << 10 });
    await backend.open();
    const keys = ["a", "b", "c", "d"];
    for (const key of keys) await backend.write([{ op: "put", key, value: new Uint8Array(70_000) }]);
    await backend.close();
    const name = (await readdir(join(location, "db"))).find((each) => each.startsWith(how.slice(0, 7)));
    const path = join(location, "db", name ?? "");
    if (how.endsWith("gone")) await unlink(path);
    else await writeFile(path, (await readFile(path)).subarray(0, -60));
    await expect(backend.open()).rejects.toMatchObject({ code: "CORRUPT" });
    await backend.repairEngine();
    await backend.open();
    expect((await backend.getMany(keys)).map((value) => value?.length)).toEqual(keys.map(() => 70_000));
  },
);

describe("the inventory", () => {
  const text = (location: string): Promise<string> => readFile(join(location, "groups"), "latin1");

  it("is made for data that has none, and ends with how many groups there are", async () => {
    const copy = join(directory, "older");
    await cp(whole, copy, { recursive: true });
    await unlink(join(copy, "groups"));
    for (let start = 0; start < 2; start++) {
      const { store, damage } = await openStore(levelStorage(copy));
      await collect(store.listGroups());
      await expect.poll(() => text(copy).catch(() => "")).toContain("g1199");
      await store.close();
      expect(damage).toEqual([]);
    }
    expect(await text(copy)).toMatch(/^[0-9a-f]{8} = 200\n$/m);
    expect((await text(copy)).split("\n")).toHaveLength(GROUPS + 2);
  });

  it("is made whole again where lines of it are damaged, or the last one is cut short", { tags: "deep" }, async () => {
    const copy = join(directory, "rotten");
    await cp(whole, copy, { recursive: true });
    const path = join(copy, "groups");
    const lines = (await text(copy)).split("\n");
    await writeFile(path, lines.with(3, "00000000 nothing").join("\n"));
    const backend = levelStorage(copy);
    await backend.open();
    expect((await repairStorage(backend)).before).toMatchObject({ findings: [{ kind: "catalogue", place: "groups" }] });
    expect((await repairStorage(backend)).before.damaged).toBe(0);
    await backend.close();
    expect((await text(copy)).match(/sg1\d{3}!/g)).toHaveLength(GROUPS);
    await writeFile(path, (await text(copy)).slice(0, -5));
    const { store, damage } = await openStore(backend);
    await store.commit({ created: [meta("more")] });
    await store.close();
    await backend.open();
    expect(await checkStorage(backend)).toMatchObject({ damaged: 0 });
    await backend.close();
    expect(damage).toEqual([]);
    expect(await text(copy)).toMatch(/ smore! 1 .*\n$/m);
  });

  it("names a group only once that is on stable storage, and never twice for one epoch", async () => {
    const location = join(directory, "new");
    const { store } = await openStore(levelStorage(location));
    await store.commit({ created: [meta("a")] });
    await expect(text(location)).rejects.toMatchObject({ code: "ENOENT" });
    await store.commit({ records: [record("a", 0)] }, { sync: true });
    await store.commit({ records: [record("a", 1)], snapshots: [snapshot("a", 2)] }, { sync: true });
    expect((await text(location)).trim().split("\n")).toEqual([
      expect.stringMatching(/^[0-9a-f]{8} sa! 1 \d+ counter$/),
    ]);
    await store.commit({ created: [meta("b")] });
    await store.close();
    expect((await text(location)).trim().split("\n")).toHaveLength(3);
  });

  const forget = { forgotten: ["a"] };
  const REMOVALS: Record<string, [(store: GroupStorage) => Promise<unknown>, string[]]> = {
    "a listed group": [(store) => store.commit(forget), ["b 1"]],
    "a group whose newest epoch still waits for its line": [
      (store) => store.commit({ created: [meta("a", 0, 5)] }).then(() => store.commit(forget)),
      ["b 1"],
    ],
    "a group that is created and removed in one batch": [
      (store) =>
        Promise.all([forget, { created: [meta("c")] }, { forgotten: ["c"] }].map((commit) => store.commit(commit))),
      ["b 1"],
    ],
    "a group that returns in an earlier epoch": [
      (store) => store.commit({ ...forget, created: [meta("a")] }),
      ["a 1", "b 1"],
    ],
  };
  it.each(Object.entries(REMOVALS))("does not miss %s after its copy was removed", async (name, [remove, left]) => {
    const location = join(directory, name);
    const { store, backend } = await openStore(levelStorage(location));
    await store.commit({ created: [meta("a", 0, 3), meta("b")] }, { sync: true });
    await remove(store);
    await store.close();
    await backend.open();
    expect(await checkStorage(backend)).toMatchObject({ damaged: 0 });
    const { entries, isWhole } = await readInventory(backend.inventory);
    await backend.close();
    expect([...entries.values()].map(({ key, epoch }) => `${key.slice(1, -1)} ${epoch}`).sort()).toEqual(left);
    expect(isWhole).toBe(true);
  });

  it.each(["before", "after"])("ignores a removal %s a comparison has seen the group's records", async (when) => {
    const { store, backend } = await openStore(levelStorage(join(directory, when)));
    await store.commit({ created: [meta("a"), meta("b")] });
    await store.close();
    await backend.open();
    const inventory = new Inventory(backend.inventory);
    await inventory.open();
    const remove = async (): Promise<void> => {
      await inventory.remove(["sa!"], backend);
      await backend.write(["0", "1"].map((slot) => ({ op: "del", key: `csa!${slot}` })));
    };
    if (when === "after") await inventory.remove(["sa!"], backend);
    async function* pages() {
      if (when === "before") await remove();
      yield* scanSlots(backend, "", undefined);
    }
    expect(await inventory.compare(pages())).toEqual([]);
    expect([...(await readInventory(backend.inventory)).entries.keys()]).toEqual(["sb!"]);
    await backend.close();
  });

  it("keeps a group known of which both records are damaged, and a deleted one deleted", async () => {
    const copy = join(directory, "both");
    await cp(whole, copy, { recursive: true });
    const backend = levelStorage(copy);
    await backend.open();
    const [living = "", deleted = ""] = [ids[1], ids[9]];
    const value = Uint8Array.of(1);
    for (const id of [living, deleted]) {
      await backend.write(["0", "1"].map((slot) => ({ op: "put", key: `cs${id}!${slot}`, value })));
    }
    await backend.close();
    const { store, damage } = await openStore(levelStorage(copy));
    expect(await store.load(living)).toMatchObject({ nextPosition: 0, row: { degraded: true, type: "counter" } });
    expect(await store.load(deleted)).toBeUndefined();
    expect(await store.row(deleted)).toMatchObject({ epoch: 2, degraded: false });
    expect(damage.map(({ id }) => id)).toEqual([living, living, deleted, deleted]);
    await store.close();
  });

  it("tells a start of groups that are gone, where nothing else does", async () => {
    const copy = join(directory, "gone");
    await cp(whole, copy, { recursive: true });
    const backend = levelStorage(copy);
    await backend.open();
    await backend.write(["0", "1"].map((slot) => ({ op: "del", key: `cs${ids[3]}!${slot}` })));
    await backend.close();
    const { store, damage } = await openStore(levelStorage(copy));
    await collect(store.listGroups());
    await expect.poll(() => damage.map(({ id }) => id)).toEqual([ids[3]]);
    await store.close();
    await backend.open();
    expect(await repairStorage(backend)).toMatchObject({ after: { damaged: 0 }, degraded: [ids[3]] });
    await backend.close();
  });
});
