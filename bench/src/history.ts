/**
 * What the history costs on LevelDB, beside a node with `historyMs: 0`, and how far it reaches after a week of steady writes.
 *
 * Run: `node bench/dist/history.js [hot] [groups] [week]`. The two nodes take turns, and each figure is the lowest CPU time of its rounds.
 */
import { cp } from "node:fs/promises";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { NodeInternals } from "@coppice/replication/internal";
import { type Node, type NodeOptions, createNode, lwwMap, pnCounter } from "coppice";
import { levelStorage } from "coppice/level";
import { inDirectory } from "./replication/directory.ts";

const GROUPS = 100_000;
const MINUTES = 9 * 24 * 60;
const MAP = lwwMap<string>();
const SIDES = [{ historyMs: 0 }, {}] as const;

function start(path: string, options: NodeOptions): Promise<Node> {
  return createNode({ types: [pnCounter, MAP], storage: levelStorage(path), ...options });
}

/** Includes the threads of LevelDB and of the compression. */
async function cpuMs(work: () => Promise<unknown>): Promise<number> {
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000;
}

async function compare(name: string, rounds: number, work: (side: number) => Promise<unknown>): Promise<void> {
  const lowest = [Infinity, Infinity];
  for (let round = 0; round < 2 * rounds; round++) {
    const side = (round + (round >> 1)) % 2;
    lowest[side] = Math.min(lowest[side] as number, await cpuMs(() => work(side)));
  }
  const [without = 0, kept = 0] = lowest;
  console.log(`| ${name} | ${without.toFixed(0)} ms | ${kept.toFixed(0)} ms | ${(kept / without).toFixed(2)} |`);
}

async function hot(directory: string): Promise<void> {
  const nodes = await Promise.all(SIDES.map((options, side) => start(join(directory, `hot${side}`), options)));
  const counters = await Promise.all(nodes.map((node) => node.open("count", pnCounter)));
  const increments =
    (total: number, together: number) =>
    async (side: number): Promise<void> => {
      for (let done = 1; done <= total; done++) {
        const write = counters[side]?.mutate((counter) => counter.increment(1));
        if (done % together === 0) await write;
      }
    };
  await compare("a million increments, 1 000 to a commit", 7, increments(1_000_000, 1000));
  await compare("100 000 increments, 64 to a commit", 7, increments(100_000, 64));
  await compare("5 000 increments, each awaited", 7, increments(5000, 1));
  await Promise.all(nodes.map((node) => node.close()));
}

async function writeAll(node: Node): Promise<void> {
  for (let from = 0; from < GROUPS; from += 1000) {
    const write = async (_: unknown, at: number): Promise<void> => {
      using counter = await node.open(["counts", from + at], pnCounter);
      await counter.mutate((value) => value.increment(1));
    };
    await Promise.all(Array.from({ length: 1000 }, write));
    await node.snapshot();
  }
}

async function groups(directory: string): Promise<void> {
  const pathOf = (side: number): string => join(directory, `groups${side}`);
  const session = async (side: number, work: (node: Node) => Promise<unknown>, path = pathOf(side)): Promise<void> => {
    await using node = await start(path, SIDES[side] ?? {});
    await work(node);
  };
  for (const side of [0, 1]) await session(side, writeAll);
  await compare("100 000 groups: a write and a snapshot of each", 3, (side) => session(side, writeAll));
  // A copy of a running node's directory is what a kill leaves.
  const killed = (side: number): string => `${pathOf(side)}-killed`;
  for (const side of [0, 1]) {
    await session(side, async (node) => {
      using counter = await node.open(["counts", 0], pnCounter);
      await counter.mutate((value) => value.increment(1));
      await cp(pathOf(side), killed(side), { recursive: true });
    });
  }
  await compare("start and list them", 7, (side) => session(side, async (node) => [...node.groups()].length));
  await compare("recover them", 3, (side) => session(side, (node) => node.recover()));
  let copies = 0;
  const copyOf = async (side: number): Promise<string> => {
    const path = join(directory, `copy${copies++}`);
    await cp(killed(side), path, { recursive: true });
    return path;
  };
  const prepared = [0, 1].map((side) => [0, 1, 2].map(() => copyOf(side)));
  await Promise.all(prepared.flat());
  const open: Node[] = [];
  await compare("start after a kill", 3, async (side) => {
    open.push(await start(await (prepared[side]?.pop() as Promise<string>), SIDES[side] ?? {}));
  });
  await Promise.all(open.map((node) => node.close()));
}

/** Each minute has 100 writes to 10 of 1 000 maps with 50 keys, and a snapshot of each. */
async function week(directory: string): Promise<void> {
  let now = Date.now();
  await using node = await start(join(directory, "week"), { now: () => now, durability: "log" });
  const maps = await Promise.all(Array.from({ length: 1000 }, (_, at) => node.open(["maps", at], MAP)));
  for (let minute = 0; minute < MINUTES; minute++, now += 60_000) {
    for (let write = 0; write < 100; write++) {
      const map = maps[(minute * 10 + (write % 10)) % maps.length];
      map?.mutate((keys) => keys.set(`key ${(minute + write * 7) % 50}`, `the value ${minute} ${write}`));
    }
    await node.snapshot();
    await (minute % 60 === 0 ? new NodeInternals(node).history?.tick() : nextTurn());
  }
  const timed = async (work: () => Promise<unknown>): Promise<string> => `${(await cpuMs(work)).toFixed(0)} ms`;
  const from = now - 7 * 24 * 3_600_000;
  console.log(`after nine days with ${100 * MINUTES} writes:`);
  console.log(`- read a map as of a week ago: ${await timed(() => node.history.read(["maps", 1], { at: from }))}`);
  console.log(`- list the last changes of all: ${await timed(() => node.history.changes())}`);
  console.log(`- take all 1 000 back by a week: ${await timed(() => node.history.revert(["maps"], { from }))}`);
  await node.close();
  await using backend = levelStorage(join(directory, "week"));
  await backend.open();
  for (const [name, prefixes] of [
    ["history", "hi"],
    ["present", "cs"],
  ] as const) {
    let bytes = 0;
    for (const prefix of prefixes)
      for await (const page of backend.scan({ prefix }))
        for (const { key, value } of page) bytes += key.length + value.length;
    console.log(`- ${name}: ${(bytes / 2 ** 20).toFixed(1)} MiB`);
  }
}

const asked = process.argv.slice(2);
console.log("| work | without | with history | ratio |\n|---|---|---|---|");
for (const [name, part] of Object.entries({ hot, groups, week }))
  if (asked.length === 0 || asked.includes(name)) await inDirectory(part);
