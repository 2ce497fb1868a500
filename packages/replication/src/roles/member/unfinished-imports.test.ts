// Imports that are cut at random bytes, with a node that writes between the attempts. `SEED` and `REPEATS` choose the seeds.
import { lwwMap, pnCounter } from "@coppice/crdt";
import { Random } from "@coppice/crdt/testing";
import {
  type GroupStorage,
  type ImportOptions,
  type StorageBackend,
  checkStorage,
  createGroupStore,
  exportGroups,
  importGroups,
} from "@coppice/storage";
import { checkFleet, fleetGroups, memoryFleet } from "@coppice/storage/fleet";
import { SimulatedDisk } from "@coppice/storage/testing";
import { expect, it } from "vitest";
import { seeds } from "../../../../../scripts/seeds.mjs";
import { concatBytes } from "../../basics/bytes.ts";
import { type Node, createNode, digestOf } from "../../index.ts";
import { renewal } from "../../node/replica/restore.test-support.ts";
import { contentRules } from "../../node/replica/content-rules.ts";

const map = lwwMap<number>();
const types = [pnCounter, map];
const contents = contentRules(types);
const NAMES = ["a", "b", "c", "d", "e", "f"];
const QUICK = 6;
const AGAIN = { recreate: true };

/** The amounts that were written to each group. A counter shows one that is doubled, and a map one that is lost. */
type Model = Map<string, number[]>;

const disk = (): StorageBackend => new SimulatedDisk().backend();
const isCounter = (name: string): boolean => NAMES.indexOf(name) % 2 === 0;

async function write(node: Node, model: Model, name: string, amount: number): Promise<void> {
  if (isCounter(name)) await (await node.open([name], pnCounter, AGAIN)).mutate((counter) => counter.increment(amount));
  else await (await node.open([name], map, AGAIN)).mutate((entries) => entries.set(`${amount}`, amount));
  model.set(name, [...(model.get(name) ?? []), amount]);
}

async function expectModel(node: Node, model: Model): Promise<void> {
  for (const [name, amounts] of model) {
    const [value, meant] = isCounter(name)
      ? [(await node.open([name], pnCounter)).value(), amounts.reduce((a, b) => a + b)]
      : [new Set(Object.values((await node.open([name], map)).value())), new Set(amounts)];
    expect(value).toEqual(meant);
  }
}

async function withStore<Result>(backend: StorageBackend, use: (store: GroupStorage) => Promise<Result>) {
  await using store = createGroupStore(backend);
  await store.open();
  return await use(store);
}

async function fileOf(store: GroupStorage, options = {}): Promise<Uint8Array> {
  const chunks = [];
  for await (const chunk of exportGroups(store, options)) chunks.push(chunk);
  return concatBytes(...chunks);
}

const exported = (backend: StorageBackend, options = {}) => withStore(backend, (store) => fileOf(store, options));

async function* streamOf(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}

const restore = (backend: StorageBackend, file: Uint8Array, options: ImportOptions = {}) =>
  withStore(backend, (store) => importGroups(store, streamOf(file), { contents, ...options }));

const unfinished = (node: Node): boolean[] =>
  node.conditions().flatMap(({ damage, blocksReadiness }) => (damage === "unfinished" ? blocksReadiness : []));

/** A file with snapshots, journals behind them, tombstones and later epochs. */
async function randomFile(random: Random, model: Model): Promise<Uint8Array> {
  const source = disk();
  for (let run = random.below(2); run < 2; run++) {
    const storage = createGroupStore(source);
    await using node = await createNode({ types, storage });
    for (let step = 0; step < 12; step++) {
      const name = random.pick(NAMES);
      if (!model.has(name) || random.chance(0.85)) await write(node, model, name, 1 + run * 100 + step);
      else await node.delete([name]).then(() => model.delete(name));
    }
    await node.sync();
    if (run === 1 && random.chance(0.5)) return await fileOf(storage);
  }
  return await exported(source);
}

async function check(seed: number): Promise<void> {
  const [random, model, target] = [new Random(seed), new Map() as Model, disk()];
  const file = await randomFile(random, model);
  const isRenewed = random.chance(0.2);
  const { renew, now } = renewal();
  const options = isRenewed ? ({ renew, now } as ImportOptions) : {};
  for (let attempt = random.below(3); attempt < 3; attempt++) {
    await expect(restore(target, file.subarray(0, random.below(file.length)), options)).rejects.toMatchObject({
      code: "CORRUPT",
    });
    await target.open();
    const { records, hasUnfinishedImport = false } = await checkStorage(target);
    await target.close();
    expect(hasUnfinishedImport).toBe(records > 0);
    if (!hasUnfinishedImport) continue;
    await using node = await createNode({ types, storage: target });
    expect(unfinished(node)).toEqual([true]);
    await node.recover();
    for (let step = isRenewed ? 0 : random.below(5); step > 0; step--)
      await write(node, model, random.pick(NAMES), 1000 + attempt * 100 + step);
  }
  await restore(target, file, options);
  for (let start = 0; start < 2; start++) {
    await using node = await createNode({ types, storage: target });
    expect(node.conditions()).toEqual([]);
    expect(await node.recover()).toMatchObject({ groups: model.size, failed: [], degraded: [] });
    await expectModel(node, model);
    await write(node, model, random.pick(NAMES), 2000 + start);
  }
}

async function checkSeeds(list: readonly number[]): Promise<void> {
  for (const seed of list)
    await check(seed).catch((error: Error) => {
      throw Object.assign(error, { message: `seed ${seed}: ${error.message}` });
    });
}

it("an unfinished import is reported, and its repeat keeps the file and the writes since", () =>
  checkSeeds(seeds(QUICK)));

it("so it is with many seeds", { tags: "deep" }, () =>
  checkSeeds(seeds(Number(process.env["REPEATS"] ?? 100)).slice(QUICK)),
);

/** A file of all groups, its first half, and a file of the last group. */
async function files(amount = 1): Promise<{ whole: Uint8Array; half: Uint8Array; other: Uint8Array; model: Model }> {
  const [source, model] = [disk(), new Map() as Model];
  {
    await using node = await createNode({ types, storage: source });
    for (const name of NAMES) await write(node, model, name, amount);
  }
  const whole = await exported(source);
  return { whole, half: whole.subarray(0, whole.length >> 1), other: await exported(source, { prefix: ["f"] }), model };
}

it("neither another file nor a part of the same one ends the report, but an operator does", async () => {
  const [{ whole, half, other }, target] = [await files(), disk()];
  await expect(restore(target, half)).rejects.toMatchObject({ code: "CORRUPT" });
  await restore(target, other);
  await restore(target, whole, { prefix: ["a"] });
  for (const expected of [[true], []]) {
    await using node = await createNode({ types, storage: target });
    expect(unfinished(node)).toEqual(expected);
    await node.acknowledgeLoss();
    expect(node.conditions()).toEqual([]);
  }
});

it("a refusal before the first write leaves no report, and a repeat does not merge with older groups", async () => {
  const [old, { whole, half, other }, target] = [await files(7), await files(), disk()];
  await restore(target, old.other);
  await expect(restore(target, other)).rejects.toMatchObject({ code: "EXISTS" });
  {
    await using node = await createNode({ types, storage: target });
    expect(node.conditions()).toEqual([]);
  }
  await expect(restore(target, half)).rejects.toMatchObject({ code: "CORRUPT" });
  await expect(restore(target, whole)).rejects.toThrow(/^f\/ is already stored with other content/);
  await restore(target, whole, { skipExisting: true });
  await using node = await createNode({ types, storage: target });
  expect(node.conditions()).toEqual([]);
  await expectModel(node, new Map(NAMES.map((name) => [name, [name === "f" ? 7 : 1]])));
});

it.each([
  ["an empty fleet", false],
  ["a fleet in use", true],
])("the servers of %s report an unfinished import until it is repeated or accepted", async (_, isInUse) => {
  const [{ whole, half, model }, database] = [await files(), memoryFleet()];
  const journal = database.journal();
  await journal.open();
  const options = { contents: { ...contents, join: undefined } };
  const into = (file: Uint8Array) => importGroups(fleetGroups(journal, digestOf), streamOf(file), options);
  const server = () => createNode({ types, fleet: database.journal(), fleetPollMs: 2 });
  await using running = await server();
  if (isInUse) await (await running.open(["used"], pnCounter)).mutate((counter) => counter.increment(1));
  await expect(into(half)).rejects.toMatchObject({ code: "CORRUPT" });
  await using started = await server();
  // A probe of readiness makes an idle server read the database, as `sync` does.
  const reports = () => Promise.all([running, started].map((node) => node.sync().then(() => unfinished(node))));
  expect(await reports()).toEqual([[!isInUse], [true]]);
  expect(await checkFleet(journal)).toMatchObject({ hasUnfinishedImport: true });
  if (isInUse) await running.acknowledgeLoss();
  else {
    await write(running, model, "a", 5);
    await running.open(["f"], map);
    await running.sync();
    await into(whole);
    await running.sync();
    await expectModel(running, model);
  }
  expect(await reports()).toEqual([[], []]);
  expect(await checkFleet(journal)).not.toHaveProperty("hasUnfinishedImport");
});
