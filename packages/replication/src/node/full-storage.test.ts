// Random writes, transactions and deletions on a storage with a quota. Whatever was acknowledged must survive a crash.
import { randomBytes } from "node:crypto";
import { setImmediate } from "node:timers/promises";
import { gCounter, lwwMap } from "@coppice/crdt";
import { StorageError, createGroupStore, memoryStorage } from "@coppice/storage";
import { SimulatedDisk } from "@coppice/storage/testing";
import * as fc from "fast-check";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { readOutbox } from "../roles/client/stored-outbox.ts";
import { type BaseNode, type ReplicaOf, createClient, createMemoryNetwork, createNode, saveState } from "../index.ts";

const map = lwwMap<Uint8Array>();
const QUOTA = 500_000;
const options = { types: [map], onNotice() {} };
const noise = (bytes: number): Uint8Array => new Uint8Array(randomBytes(bytes));
const codeOf = (call: () => PromiseLike<unknown>): Promise<string> =>
  (async () => await call())().then(
    () => "done",
    ({ code }: { code: string }) => code,
  );

async function start(role: string): Promise<{ node: BaseNode; disk: SimulatedDisk }> {
  const disk = new SimulatedDisk();
  disk.faults.bytesMax = QUOTA;
  const storage = disk.backend();
  if (role === "member") return { disk, node: await createNode({ ...options, storage }) };
  const network = createMemoryNetwork();
  const access = { identify: (id: string) => ({ id, rules: { delete: [["g"]] } }) };
  const server = await createNode({
    storage: memoryStorage(),
    ...options,
    clients: network.transport("server"),
    access,
  });
  onTestFinished(() => server.close());
  const node = await createClient({
    ...options,
    storage,
    transport: network.transport("ann"),
    user: "ann",
    credential: "ann",
  });
  await node.connect("memory:/server");
  await expect.poll(() => node.login, { interval: 1 }).toBe("accepted");
  if (role === "offline client") await node.disconnect(server.id);
  return { node, disk };
}

async function keysAfterCrash(disk: SimulatedDisk, names: readonly string[]): Promise<Map<string, string[]>> {
  const copy = disk.clone();
  delete copy.faults.bytesMax;
  const hasUser = await createClient({ ...options, storage: copy.clone().backend() }).then(
    (guest) => guest.close(),
    () => true,
  );
  await using node = await createClient({
    ...options,
    storage: copy.backend(),
    ...(hasUser && { user: "ann", credential: [] }),
  });
  const found = new Map<string, string[]>();
  for (const name of names) {
    const isThere = (node.group(["g", name])?.phase ?? "deleted") !== "deleted";
    found.set(name, isThere ? Object.keys((await node.open(["g", name], map)).value()).sort() : []);
  }
  return found;
}

describe.each(["member", "client", "offline client"])("a %s whose storage is full", (role) => {
  test("stores smaller writes beside one that does not fit, and recovers when that is deleted", async () => {
    const { node, disk } = await start(role);
    await using _ = node;
    const [photo, row] = [await node.open(["g", "photo"], map), await node.open(["g", "row"], map)];
    expect(await codeOf(() => photo.mutate((it) => it.set("a", noise(QUOTA))))).toBe("APPLIED_NOT_DURABLE");
    await row.mutate((it) => it.set("title", noise(10)));
    expect(await codeOf(() => node.sync())).toBe("STORAGE_FAILED");
    await row.mutate((it) => it.set("text", noise(10)));
    expect((await keysAfterCrash(disk, ["row"])).get("row")).toEqual(["text", "title"]);
    await node.delete(photo.id);
    await node.sync();
  });

  test("refuses writes once a small one has failed, and still deletes", async () => {
    const { node, disk } = await start(role);
    await using _ = node;
    const [photo, row] = [await node.open(["g", "photo"], map), await node.open(["g", "row"], map)];
    await photo.mutate((it) => it.set("a", noise(QUOTA - 30_000)));
    expect(await codeOf(() => row.mutate((it) => it.set("a", noise(40_000))))).toBe("APPLIED_NOT_DURABLE");
    expect(await codeOf(() => row.mutate((it) => it.set("b", noise(1))))).toBe("STORAGE_FAILED");
    await node.delete(photo.id);
    await node.sync();
    expect(await keysAfterCrash(disk, ["photo", "row"])).toEqual(new Map(Object.entries({ photo: [], row: ["a"] })));
  });

  const NAMES = ["a", "b", "c", "d", "e"];
  const name = fc.constantFrom(...NAMES);
  const step = fc.oneof(
    {
      weight: 4,
      arbitrary: fc.record({
        writes: fc.uniqueArray(name, { minLength: 1, maxLength: 2 }),
        bytes: fc.constantFrom(9, 9, 9, 90_000, QUOTA),
        waits: fc.boolean(),
      }),
    },
    fc.record({ deletes: name }),
    fc.record({ syncs: fc.constant(true) }),
  );

  test("keeps what it has acknowledged, and stores the writes of one tick together", { tags: "deep" }, async () => {
    const property = fc.property(fc.array(step, { minLength: 8, maxLength: 20 }), async (steps) => {
      const { node, disk } = await start(role);
      const groups = new Map(
        await Promise.all(NAMES.map(async (one) => [one, await node.open(["g", one], map)] as const)),
      );
      const writes: { key: string; names: string[]; outcome: Promise<string[]> }[] = [];
      const deleted = new Map<string, string>();
      for (const [index, one] of steps.entries()) {
        if ("syncs" in one) await codeOf(() => node.sync());
        else if ("deletes" in one) deleted.set(one.deletes, await codeOf(() => node.delete(["g", one.deletes])));
        else {
          const [key, names] = [`k${index}`, one.writes.filter((each) => !deleted.has(each))];
          const write = (each: string): Promise<string> =>
            codeOf(() => (groups.get(each) as ReplicaOf<typeof map>).mutate((it) => it.set(key, noise(one.bytes))));
          writes.push({ key, names, outcome: Promise.all(names.map(write)) });
          await (one.waits ? writes.at(-1)?.outcome : Promise.resolve());
        }
      }
      await Promise.all(writes.map(({ outcome }) => outcome));
      const found = await keysAfterCrash(disk, NAMES);
      const violations = [...deleted]
        .filter(([each, outcome]) => outcome === "done" && found.get(each)?.length)
        .map(([each]) => `${each} is back`);
      for (const { key, names, outcome } of writes) {
        const isStored = names.filter((each) => !deleted.has(each)).map((each) => found.get(each)?.includes(key));
        if (new Set(isStored).size > 1) violations.push(`${key} is divided`);
        if ((await outcome).includes("done") && isStored.includes(false)) violations.push(`${key} is lost`);
      }
      expect(violations).toEqual([]);
      for (const each of NAMES) await codeOf(() => node.delete(["g", each]));
      await node.close();
    });
    await fc.assert(property, { seed: Number(process.env["SEED"] ?? 1), numRuns: Number(process.env["RUNS"] ?? 8) });
  });
});

describe("a start on a storage above its quota", () => {
  async function setUp() {
    const [network, disk] = [createMemoryNetwork(), new SimulatedDisk()];
    const access = { identify: (id: string) => ({ id, rules: { write: [["g"]] } }) };
    const common = { ...options, types: [gCounter] };
    const server = await createNode({
      storage: memoryStorage(),
      ...common,
      clients: network.transport("server"),
      access,
    });
    onTestFinished(() => server.close());
    const startClient = (on: SimulatedDisk, name = "ann"): Promise<BaseNode> =>
      createClient({
        ...common,
        storage: on.backend(),
        transport: network.transport(name),
        user: "ann",
        credential: "ann",
      });
    const first = await startClient(disk);
    await first.connect("memory:/server");
    const counter = await first.open(["g", "n"], gCounter);
    await counter.mutate((it) => it.increment(1), { ack: { replicas: 1 } });
    await first.disconnect(server.id);
    await counter.mutate((it) => it.increment(10));
    const crashed = disk.clone();
    await first.close();
    for (const each of [disk, crashed]) each.faults.bytesMax = 1;
    return { server, startClient, disks: { close: disk, crash: crashed } };
  }

  test.each(["close", "crash"] as const)("lets a client read after a %s, and send each write once", async (end) => {
    const { server, startClient, disks } = await setUp();
    const disk = disks[end];
    const reader = await startClient(disk);
    expect((await reader.open(["g", "n"], gCounter)).value()).toBe(11);
    await reader.connect("memory:/server");
    await expect.poll(() => reader.login).toBe("accepted");
    await reader.close().catch(() => {});

    const writer = await startClient(disk);
    delete disk.faults.bytesMax;
    await (await writer.open(["g", "n"], gCounter)).mutate((it) => it.increment(100));
    await writer.close();
    // Otherwise a guest's start would give the record the number that the outbox has, and go unnoticed.
    await using store = createGroupStore(disk.clone().backend());
    await store.open();
    expect((await readOutbox(store, 0))?.start).toBe((await store.readNode())?.starts);

    await using last = await startClient(disk);
    await last.connect("memory:/server");
    await expect.poll(() => saveState(last).getSnapshot()).toMatchObject({ hasUnsent: false, setAside: 0 });
    expect((await server.open(["g", "n"], gCounter)).value()).toBe(111);
  });

  test("fails for a member, and a client with another id", async () => {
    const { startClient, disks } = await setUp();
    const disk = disks.close;
    expect(await codeOf(() => createNode({ ...options, storage: disk.backend() }))).toBe("FULL");
    expect(await codeOf(() => startClient(disk, "other"))).toBe("FULL");
  });
});

test("a full member stores the deletions of a peer, and so recovers", async () => {
  const [network, disk] = [createMemoryNetwork(), new SimulatedDisk()];
  disk.faults.bytesMax = QUOTA;
  const fast = { ...options, heartbeatMs: 20 };
  await using full = await createNode({ ...fast, storage: disk.backend(), transport: network.transport("full") });
  await using sound = await createNode({ ...fast, transport: network.transport("sound") });
  await sound.connect("memory:/full");
  const put = async (name: string, bytes: number): Promise<unknown> =>
    (await sound.open(name, map)).mutate((it) => it.set("a", noise(bytes)));
  await put("old", 200_000);
  await expect.poll(() => full.group("old")?.snapshotBytes).toBeGreaterThan(0);
  await put("new", 150_000);
  await expect.poll(() => codeOf(() => full.sync())).toBe("STORAGE_FAILED");
  await sound.delete("old");
  await expect.poll(() => codeOf(() => full.sync())).toBe("done");
});

test("a write behind a failed commit ends although the storage cannot be read either", async () => {
  const disk = new SimulatedDisk();
  const node = await createNode({ ...options, storage: disk.backend(), heartbeatMs: 20 });
  const group = await node.open("a", map);
  const write = (): Promise<string> => codeOf(() => group.mutate((it) => it.set("a", noise(1))));
  await write();
  disk.faults.fail = () => new Error("no");
  const first = write();
  await Promise.resolve();
  expect(await Promise.all([first, write()])).toEqual(["APPLIED_NOT_DURABLE", "APPLIED_NOT_DURABLE"]);
  delete disk.faults.fail;
  await node.close();
});

test("a node closes although the snapshots of several commits do not fit", async () => {
  const disk = new SimulatedDisk();
  const node = await createNode({ ...options, storage: disk.backend() });
  const names = Array.from({ length: 200 }, (_, index) => String(index));
  for (const name of names) await (await node.open(["g", name], map)).mutate((it) => it.set("key", noise(20_000)));
  disk.faults.bytesMax = 200 * 21_000;
  await node.close();
  expect([...(await keysAfterCrash(disk, names)).values()]).toEqual(names.map(() => ["key"]));
});

test("a repeated deletion is tried without the node's clock, which keeps no process alive", async () => {
  vi.useFakeTimers({ toFake: ["setInterval"] });
  onTestFinished(() => void vi.useRealTimers());
  const disk = new SimulatedDisk();
  await using node = await createNode({ ...options, storage: disk.backend() });
  await (await node.open("old", map)).mutate((it) => it.set("a", noise(10)));
  disk.faults.fail = (operation) => (operation === "write" ? new StorageError("FULL", "no space") : undefined);
  const photo = await node.open("photo", map);
  expect(await codeOf(() => photo.mutate((it) => it.set("a", noise(200_000))))).toBe("APPLIED_NOT_DURABLE");
  for (let attempt = 0; attempt < 3; attempt++) {
    // Otherwise the end of the former call's tick would start the commit.
    await setImmediate();
    expect(await codeOf(() => node.delete("old"))).toBe("STORAGE_FAILED");
  }
  delete disk.faults.fail;
  expect(await codeOf(() => node.delete("old"))).toBe("done");
});
