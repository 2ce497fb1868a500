// Fills a real small disk through a node, and empties it again. A seed chooses the disk, the writes and the restarts.
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { readdirSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Node, createNode, lwwRegister } from "coppice";
import { levelStorage } from "coppice/level";
import { lmdbStorage } from "coppice/lmdb";
import { sqliteStorage } from "coppice/sqlite";
import * as fc from "fast-check";
import { expect, onTestFinished, test } from "vitest";
import { seeds } from "../../scripts/seeds.mjs";
import { temporaryDirectory } from "../daemon/daemon.test-support.ts";
import { FILE_SYSTEMS, mountDisk } from "./file-systems.ts";

const MIB = 2 ** 20;
const HANG = { timeout: 60_000, interval: 200 };
const register = lwwRegister<Uint8Array>();
const STORAGES = { level: levelStorage, lmdb: lmdbStorage, sqlite: sqliteStorage };
const ENGINES = ["level", "lmdb", "sqlite"] as const;
const plans = fc.record({
  diskMib: fc.constantFrom(8, 24, 60, 130),
  valueBytes: fc.constantFrom(20_000, 200_000, 900_000),
  restarts: fc.constantFrom(0, 1, 2),
  isScattered: fc.boolean(),
  // What remains must be rewritten, so deleting little needs more room than deleting much.
  deletes: fc.constantFrom("two of three", "the oldest quarter"),
});
const ASCENDING = { restarts: 1, isScattered: false, deletes: "two of three" } as const;
const SCATTERED = { restarts: 1, isScattered: true, deletes: "the oldest quarter" } as const;
/** Plans that have left a storage unable to delete, start, write again or close. */
const FOUND = [
  { diskMib: 8, valueBytes: 20_000, ...ASCENDING },
  { diskMib: 8, valueBytes: 20_000, ...SCATTERED },
  { diskMib: 24, valueBytes: 20_000, ...ASCENDING, isScattered: true },
  { diskMib: 60, valueBytes: 200_000, ...SCATTERED, isScattered: false, restarts: 2 },
];
/** Its deletions overwrite more pages than the reserve has room for. It takes a minute, and only a quota on btrfs shows that. */
const MANY_DELETIONS = { diskMib: 60, valueBytes: 20_000, ...ASCENDING, restarts: 0 };

/** Resolves to the code of the storage's error, or to "stored". */
async function put(node: Node, id: string, bytes: Uint8Array): Promise<string> {
  using group = await node.open(id, register);
  try {
    await group.mutate((it) => it.set(bytes));
    return "stored";
  } catch (error) {
    return ((error as Error).cause as { code: string }).code;
  }
}

const drawn = await Promise.all(
  seeds(Number(process.env["RUNS"] ?? 1)).map(async (seed) => ({
    seed,
    ...(await fc.sample(fc.noBias(plans), { seed, numRuns: 1 }))[0],
  })),
);
const cases = FILE_SYSTEMS.flatMap((system) =>
  ENGINES.flatMap((engine) =>
    [...drawn, ...FOUND, ...(system === "quota" ? [MANY_DELETIONS] : [])].map((plan) => ({
      system,
      engine,
      seed: 0,
      ...plan,
    })),
  ),
);

test.for(cases)(
  "$system, $engine, seed $seed: $diskMib MiB that values of $valueBytes bytes have filled can be emptied of $deletes",
  { timeout: 1_800_000 },
  async ({ system, engine, diskMib = 0, valueBytes = 0, restarts = 0, isScattered, deletes }, context) => {
    const path = await mountDisk(system, diskMib, context);
    const start = (): Promise<Node> =>
      createNode({ types: [register], storage: STORAGES[engine](join(path, "data")), onNotice() {} });
    let node = await start();
    onTestFinished(() => node.close().catch(() => {}));
    const stored = new Map<string, Uint8Array>();
    let [outcome, wasWarned] = ["stored", false];
    for (let n = 0; outcome === "stored"; n++) {
      const [id, bytes] = [isScattered ? crypto.randomUUID() : `g${1e6 + n}`, new Uint8Array(randomBytes(valueBytes))];
      wasWarned = node.conditions().some(({ kind }) => kind === "low-space");
      outcome = await put(node, id, bytes);
      if (outcome === "stored") stored.set(id, bytes);
    }
    expect(outcome).toBe("FULL");
    // One large value can take all that lies between the warning and the reserve. Nothing announces the end of a quota.
    expect(wasWarned || system === "quota" || valueBytes > (diskMib * MIB) / 100).toBe(true);
    // A journal and a snapshot each hold a value.
    expect(2 * stored.size * valueBytes).toBeGreaterThan(0.35 * diskMib * MIB);

    for (let n = 0; n < restarts; n++) node = await node.close().then(start, start);
    const count = stored.size;
    for (const [index, id] of [...stored.keys()].entries()) {
      if (deletes === "two of three" ? index % 3 === 2 : index > count / 4) continue;
      await node.delete(id);
      stored.delete(id);
    }
    const large = new Uint8Array(randomBytes(Math.min(diskMib * 20_000, 1e6)));
    await expect.poll(() => node.sync().then(() => "synced", String), HANG).toBe("synced");
    await expect.poll(() => put(node, "afterwards", large), HANG).toBe("stored");
    stored.set("afterwards", large);
    await expect.poll(() => node.conditions().filter(({ blocksReadiness }) => blocksReadiness), HANG).toEqual([]);

    node = await node.close().then(start);
    for (const [id, bytes] of stored) {
      using group = await node.open(id, register);
      expect([id, Buffer.compare(group.value() ?? new Uint8Array(), bytes)]).toEqual([id, 0]);
    }
    await node.close();
  },
);

test.for(FILE_SYSTEMS.flatMap((system) => ENGINES.map((engine) => ({ system, engine }))))(
  "$system, $engine: the history goes before a write fails",
  { timeout: 600_000 },
  async ({ system, engine }, context) => {
    const storage = STORAGES[engine](join(await mountDisk(system, 40, context), "data"));
    await using node = await createNode({ types: [register], storage, onNotice() {} });
    for (let n = 0; n < 300; n++)
      expect([n, await put(node, `g${n % 10}`, new Uint8Array(randomBytes(200_000)))]).toEqual([n, "stored"]);
  },
);

test.for(ENGINES)("%s: a disk that never had room for a reserve takes writes", async (engine, context) => {
  const path = await mountDisk("tmpfs", 600, context);
  const start = (): Promise<Node> => createNode({ types: [register], storage: STORAGES[engine](join(path, "data")) });
  {
    await using node = await start();
    for (let n = 0; n < 40; n++) await put(node, `g${n}`, new Uint8Array(randomBytes(200_000)));
  }
  await (await start()).close();
  // As an earlier release leaves it.
  for (const name of ["reserve", "reserved"]) rmSync(join(path, "data", name));
  const used = Number(execFileSync("df", ["--output=used", "-k", path]).toString().split("\n")[1]);
  execFileSync("mount", ["-o", `remount,size=${used + 700}k`, path]);
  await using node = await start();
  expect(node.conditions()).toMatchObject([{ kind: "low-space", blocksReadiness: false }]);
  expect(await put(node, "small", new Uint8Array(randomBytes(1000)))).toBe("stored");
});

test("a new node occupies little space for its reserve", async () => {
  const path = await temporaryDirectory();
  await using node = await createNode({ types: [register], storage: levelStorage(path) });
  await put(node, "small", new Uint8Array(10));
  const sizes = readdirSync(path, { recursive: true, encoding: "utf8" }).map((name) => statSync(join(path, name)).size);
  expect(sizes.reduce((sum, size) => sum + size)).toBeLessThan(100_000);
});

test("snapshots by time do not fill a low disk", async (context) => {
  const path = await mountDisk("tmpfs", 8, context);
  const start = (snapshotIntervalMs: number): Promise<Node> =>
    createNode({ types: [register], storage: levelStorage(join(path, "data")), snapshotIntervalMs });
  {
    await using node = await start(3_600_000);
    for (let n = 0; n < 175; n++) await put(node, `g${n}`, new Uint8Array(randomBytes(20_000)));
  }
  await using node = await start(100);
  for (let n = 0; n < 175; n++) await node.open(`g${n}`, register);
  await sleep(1000);
  await node.sync();
  expect(node.conditions().map(({ kind }) => kind)).toEqual(["low-space"]);
});
