// The expected failures on disks below 60 MiB. Each plan fills a real disk with values of 20 kB, restarts the node, and deletes groups.
import { createHash } from "node:crypto";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Node, createNode, lwwRegister } from "coppice";
import { levelStorage } from "coppice/level";
import { lmdbStorage } from "coppice/lmdb";
import { sqliteStorage } from "coppice/sqlite";
import { type TestContext, expect, test } from "vitest";
import { SmallDisk } from "../checkers/members/small-disk.ts";
import { temporaryDirectory } from "../daemon/daemon.test-support.ts";
import { expectKnownLimit } from "../harness/known-limit.ts";

const register = lwwRegister<Uint8Array>();
const STORAGES = { level: levelStorage, lmdb: lmdbStorage, sqlite: sqliteStorage };
/** A storage that can resume does so at one of the first attempts. */
const ATTEMPTS = 10;

interface Plan {
  readonly engine: keyof typeof STORAGES;
  readonly diskMib: number;
  readonly ids: "ascending" | "scattered";
  readonly deletes: "two of three" | "the oldest quarter";
}

/** The same bytes in each run, which no storage can compress. */
function noise(text: string, outputLength: number): Uint8Array {
  return new Uint8Array(createHash("shake128", { outputLength }).update(text).digest());
}

/** False if a step fails for lack of space. Any other error is thrown. */
async function fits(step: () => Promise<unknown>): Promise<boolean> {
  try {
    await step();
    return true;
  } catch (error) {
    const { code, cause } = error as { code?: string; cause?: { code?: string } };
    if (code !== "FULL" && cause?.code !== "FULL") throw error;
    return false;
  }
}

async function put(node: Node, id: string, bytes: number): Promise<void> {
  using group = await node.open(id, register);
  await group.mutate((it) => it.set(noise(id, bytes)));
}

/** Returns the ids of the groups that were stored. */
async function fill(node: Node, { ids, diskMib }: Plan): Promise<string[]> {
  const stored: string[] = [];
  for (let count = 0; ; count++) {
    const id = ids === "ascending" ? `g${1e6 + count}` : Buffer.from(noise(`${count}`, 18)).toString("hex");
    if (!(await fits(() => put(node, id, 20_000)))) break;
    stored.push(id);
  }
  // A journal and a snapshot each hold a value.
  expect(2 * stored.length * 20_000).toBeGreaterThan(0.35 * diskMib * 2 ** 20);
  return stored;
}

async function resumes(node: Node, bytes: number): Promise<boolean> {
  for (let count = 0; count < ATTEMPTS; count++, await sleep(200))
    if (await fits(() => node.sync().then(() => put(node, "afterwards", bytes)))) return true;
  return false;
}

/** Returns the first step that fails for lack of space, or "nothing". */
async function whatFails(plan: Plan, { skip, onTestFinished }: TestContext): Promise<string> {
  const disk =
    SmallDisk.mount(join(await temporaryDirectory(), "disk"), plan.diskMib) ?? skip("mounting is not permitted");
  onTestFinished(() => disk.discard());
  const start = (): Promise<Node> =>
    createNode({ types: [register], storage: STORAGES[plan.engine](join(disk.path, "data")), onNotice() {} });
  let node = await start();
  onTestFinished(() => node.close().catch(() => {}));
  const stored = await fill(node, plan);
  // The write that was refused may still be in memory.
  await fits(() => node.close());

  const doomed = stored.filter((_, at) => (plan.deletes === "two of three" ? at % 3 !== 2 : at <= stored.length / 4));
  const empty = async (): Promise<void> => {
    node = await start();
    for (const id of doomed) await node.delete(id);
  };
  if (!(await fits(empty))) return "the start or a deletion";
  if (!(await resumes(node, plan.diskMib * 20_000))) return "a later write";
  return (await fits(() => node.close())) ? "nothing" : "close";
}

// LevelDB compacts in a thread of its own, so only some runs fail, and not always at the same step.
// The limit is gone once a long series succeeds.
test.for([
  { ids: "ascending", deletes: "two of three" },
  { ids: "scattered", deletes: "the oldest quarter" },
] as const)(
  "known limit: a compaction of LevelDB fills 8 MiB with $ids ids, so they cannot be emptied",
  { timeout: 600_000 },
  async (plan, context) => {
    const today = "the start or a deletion";
    let failed = "nothing";
    for (let runs = 0; runs < 200 && failed !== today; runs++)
      failed = await whatFails({ engine: "level", diskMib: 8, ...plan }, context);
    expectKnownLimit(failed, { right: "nothing", today });
  },
);

test.for([
  { ids: "ascending", deletes: "two of three" },
  { ids: "scattered", deletes: "the oldest quarter" },
] as const)(
  "known limit: LMDB on 8 MiB takes no write after $deletes of the groups are deleted",
  async (plan, context) => {
    expectKnownLimit(await whatFails({ engine: "lmdb", diskMib: 8, ...plan }, context), {
      right: "nothing",
      today: "a later write",
    });
  },
);

test.for([
  { engine: "lmdb", diskMib: 24, ids: "scattered", deletes: "two of three" },
  { engine: "sqlite", diskMib: 8, ids: "scattered", deletes: "the oldest quarter" },
] as const)(
  "known limit: $engine on $diskMib MiB takes writes again, but the last commit of close does not fit",
  async (plan, context) => {
    expectKnownLimit(await whatFails(plan, context), { right: "nothing", today: "close" });
  },
);
