import { describe, expect, it, vi } from "vitest";
import type { StorageBackend } from "../../backend.ts";
import { checkStorage } from "../../maintenance/check.ts";
import { inspectGroup } from "../../maintenance/inspect.ts";
import { repairStorage } from "../../maintenance/repair.ts";
import { SimulatedDisk } from "../../testing/simulated-disk.ts";
import { readBackup } from "../../transfer/backup.ts";
import { exportGroups } from "../../transfer/export.ts";
import { importGroups } from "../../transfer/import.ts";
import { collect, meta, type Opened, openStore, record, snapshot } from "../group-store.test-support.ts";
import type { GroupCommit, GroupSnapshot } from "../storage-types.ts";
import { markLoose } from "./loose-parts.ts";
import { UNDIVIDED_BYTES_MAX } from "./snapshot-parts.ts";

const G = "g";
const PARTS = 5;
/** Seeded noise, which stays large in an export. */
const NOISE = new Uint8Array(UNDIVIDED_BYTES_MAX + 200);
for (let at = 0, seed = 1; at < NOISE.length; at++) NOISE[at] = (seed = Math.imul(seed, 747_796_405) + 1) >>> 24;

function large(seq: number, position = seq): GroupSnapshot {
  return { ...snapshot(G, seq, position), body: NOISE.subarray(seq, seq + UNDIVIDED_BYTES_MAX + 100) };
}

function next(seq: number): GroupCommit {
  return { created: [meta(G)], records: [record(G, seq - 1)], snapshots: [large(seq)] };
}

/** Which of the large snapshots this is, after a look at every byte. */
function seqOf(found: GroupSnapshot | undefined): number | undefined {
  if (found === undefined) return undefined;
  const seq = found.vector.total();
  expect(Buffer.compare(found.body, large(seq).body)).toBe(0);
  return seq;
}

async function keys(backend: StorageBackend, prefix: string): Promise<string[]> {
  return (await collect(backend.scan({ prefix, values: false }))).map(({ key }) => key);
}

async function twoGenerations(disk = new SimulatedDisk()): Promise<Opened> {
  const opened = await openStore(disk.backend(), { compression: "none" });
  for (const seq of [1, 2]) await opened.store.commit(next(seq), { sync: true });
  return opened;
}

async function lastPartOf(backend: StorageBackend, generation: number): Promise<string> {
  const { snapshots = [] } = (await inspectGroup(backend, G)) ?? {};
  return snapshots.findLast((each) => each.generation === generation && each.key.startsWith("p"))?.key ?? "";
}

describe("a large snapshot", () => {
  it("is compressed in parts, and its row tells their size", async () => {
    const { store, backend } = await openStore();
    const body = new Uint8Array(UNDIVIDED_BYTES_MAX + 1).fill(7);
    let told = 0;
    await store.commit({ snapshots: [{ ...snapshot(G, 0), body, onPacked: (bytes) => (told = bytes) }] });
    const values = (await collect(backend.scan())).filter(({ key }) => /^[ps]/.test(key));
    expect(values).toHaveLength(PARTS + 1);
    expect(told).toBe(values.reduce((sum, { value }) => sum + value.length, 0));
    expect(told).toBeLessThan(body.length / 10);
    const [group] = await collect(store.loadGroups());
    expect(group?.row.snapshotBytes).toBe(told);
    expect(Buffer.compare(group?.snapshot?.body ?? NOISE, body)).toBe(0);
  });

  const changes: [string, GroupCommit, seq: number | undefined, generations: number][] = [
    ["the next one", next(3), 3, 2],
    ["a replacement", { forgotten: [G], snapshots: [large(9, 0)] }, 9, 1],
    ["a deletion", { deletions: [meta(G, 2, 2)] }, undefined, 0],
    ["forgetting", { forgotten: [G] }, undefined, 0],
  ];

  it.each(changes)("leaves no unused parts after %s", async (_, commit, seq, generations) => {
    const { store, backend } = await twoGenerations();
    await store.close();
    await store.open();
    await store.commit(commit);
    expect(seqOf((await store.load(G))?.snapshot)).toBe(seq);
    expect(await keys(backend, "p")).toHaveLength(generations * PARTS);
    expect(await keys(backend, "u")).toEqual([]);
  });

  it("is whole after a power cut at any write, whichever unsynced ones survive", { tags: "deep" }, async () => {
    for (const [, commit, seq, generations] of changes) {
      const disk = new SimulatedDisk();
      const { store: writer } = await twoGenerations(disk);
      const start = disk.history.length;
      await writer.commit(commit);
      const seen = new Set<number | undefined>();
      for (let writes = start; writes <= disk.history.length; writes++) {
        for (let choice = 0; choice < 4; choice++) {
          const survives = (index: number): boolean => ((choice >> (writes - 1 - index)) & 1) === 1;
          const backend = disk.afterPowerCut({ writes, survives }).backend();
          await backend.open();
          expect((await checkStorage(backend)).findings).toEqual([]);
          const found = seqOf((await (await openStore(backend)).store.load(G))?.snapshot);
          seen.add(found);
          expect(await keys(backend, "p")).toHaveLength(PARTS * (found === 2 ? 2 : generations));
        }
      }
      expect(seen).toEqual(new Set([2, seq]));
    }
  });

  it("does not pile up parts while its commit fails", async () => {
    const disk = new SimulatedDisk();
    const { store, backend } = await twoGenerations(disk);
    for (let attempt = 0; attempt < 2; attempt++) {
      const start = disk.history.length;
      const hasBegun = (): boolean => disk.history.slice(start).some(({ ops }) => ops[1]?.op === "put");
      disk.faults.fail = (operation) => (operation === "write" && hasBegun() ? new Error("broken") : undefined);
      await expect(store.commit(next(3))).rejects.toMatchObject({ code: "IO" });
      expect(await keys(backend, "p")).toHaveLength(3 * PARTS - 1);
    }
    disk.faults.fail = undefined;
    await store.commit(next(3));
    expect(await keys(backend, "p")).toHaveLength(2 * PARTS);
  });

  it("is not taken for damaged when there is no memory for it", async () => {
    const { store, damage } = await twoGenerations();
    const scarce = new Proxy(Uint8Array, {
      construct(target, args) {
        if (args[0] === UNDIVIDED_BYTES_MAX + 100) throw new RangeError("Array buffer allocation failed");
        return Reflect.construct(target, args);
      },
    });
    vi.stubGlobal("Uint8Array", scarce);
    const failure = await store.load(G).catch((error: unknown) => error);
    vi.unstubAllGlobals();
    expect(damage).toEqual([]);
    expect(failure).toMatchObject({ code: "IO" });
    expect(seqOf((await store.load(G))?.snapshot)).toBe(2);
  });

  it("keeps its parts when their mark comes back", async () => {
    const { store, backend } = await twoGenerations();
    await backend.write([markLoose((await lastPartOf(backend, 2)).slice(1, -2))]);
    await store.close();
    await store.open();
    expect(seqOf((await store.load(G))?.snapshot)).toBe(2);
    expect(await keys(backend, "u")).toEqual([]);
  });

  it.each([
    { what: "a damaged part of the newest", place: 2, isMissing: false, seq: 1, aside: PARTS + 1 },
    { what: "a missing part of the newest", place: 2, isMissing: true, seq: 1, aside: PARTS },
    { what: "a damaged part of the older", place: 1, isMissing: false, seq: 2, aside: PARTS + 1 },
    { what: "a damaged record", place: "csg!0", isMissing: false, seq: 2, aside: 1 },
    { what: "a damaged copy of it", place: "ssg!110", isMissing: false, seq: 1, aside: PARTS + 1 },
  ])("loses nothing with $what", { tags: "deep" }, async ({ place, isMissing, seq, aside }) => {
    const { store, backend } = await twoGenerations();
    const key = typeof place === "string" ? place : await lastPartOf(backend, place);
    await backend.write([isMissing ? { op: "del", key } : { op: "put", key, value: NOISE.slice(0, 99) }]);
    await store.close();
    await backend.open();
    const { before, after } = await repairStorage(backend);
    expect(before.findings[0]?.place).toBe(key);
    expect(after.findings.map(({ kind }) => kind)).toEqual(Array.from({ length: aside }, () => "quarantined"));
    await store.open();
    const group = await store.load(G);
    expect([seqOf(group?.snapshot), group?.nextPosition]).toEqual([seq, 2]);
  });

  it("goes through a backup and an import", { tags: "deep" }, async () => {
    const { store } = await twoGenerations();
    const { value } = await readBackup(exportGroups(store, { history: true })).next();
    expect([seqOf(value.history.older), seqOf(value.history.newest)]).toEqual([1, 2]);
    const other = await openStore();
    await importGroups(other.store, exportGroups(store));
    expect(seqOf((await other.store.load(G))?.snapshot)).toBe(2);
    expect(await keys(other.backend, "p")).toHaveLength(PARTS);
  });
});
