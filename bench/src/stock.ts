/**
 * `take` beside writes that wait for a durable majority, at one of three members with LevelDB and libp2p. The members share this process.
 *
 * Run: `node bench/dist/stock.js`. The two kinds of calls take turns, and each figure is the median of its rounds.
 */
import { join } from "node:path";
import { createNode, pnCounter } from "coppice";
import { levelStorage } from "coppice/level";
import { libp2pTransport } from "coppice/libp2p";
import { inDirectory } from "./replication/directory.ts";

const ROUNDS = 5;
const ROUND_MS = 1000;
const MAJORITY = { ack: { replicas: "majority", durable: true } } as const;

function startMember(path: string, roster?: readonly string[]): ReturnType<typeof createNode> {
  const transport = libp2pTransport({ listen: ["/ip4/127.0.0.1/tcp/0"], allow: "any" });
  return createNode({
    types: [pnCounter],
    storage: levelStorage(path),
    transport,
    ...(roster && { rosters: { stock: roster } }),
  });
}

async function idOf(path: string): Promise<string> {
  await using node = await startMember(path);
  return node.id;
}

/** Calls per second, if each caller waits for its last call. */
async function rateOf(callers: number, call: () => PromiseLike<unknown>): Promise<number> {
  const began = performance.now();
  let count = 0;
  const repeat = async (): Promise<void> => {
    for (; performance.now() - began < ROUND_MS; count++) await call();
  };
  await Promise.all(Array.from({ length: callers }, repeat));
  return (count * 1000) / (performance.now() - began);
}

const median = (figures: readonly number[]): number => figures.toSorted((a, b) => a - b)[figures.length >> 1] ?? NaN;

await inDirectory(async (directory) => {
  const paths = ["a", "b", "c"].map((name) => join(directory, name));
  const roster = await Promise.all(paths.map(idOf));
  await using a = await startMember(paths[0] as string, roster);
  await using b = await startMember(paths[1] as string, roster);
  await using c = await startMember(paths[2] as string, roster);
  for (const [from, to] of [
    [a, b],
    [a, c],
    [b, c],
  ] as const)
    await from.connect(to.addresses()[0] as string);
  const stock = await a.open(["stock", "tea"], pnCounter);
  await stock.mutate((counter) => counter.increment(1e12), MAJORITY);
  const write = (): PromiseLike<void> => stock.mutate((counter) => counter.decrement(1), MAJORITY);
  const take = async (): Promise<void> => {
    if (!(await stock.take(1))) throw new Error("a take was refused");
  };
  console.log("| callers | majority writes per second | takes per second | ratio |\n|---|---|---|---|");
  for (const callers of [1, 64]) {
    const rounds: (readonly [writes: number, takes: number])[] = [];
    for (let round = 0; round <= ROUNDS; round++)
      rounds.push([await rateOf(callers, write), await rateOf(callers, take)]);
    // The first round warms up.
    const [writes, takes] = ([0, 1] as const).map((kind) => median(rounds.slice(1).map((round) => round[kind]))) as [
      number,
      number,
    ];
    console.log(`| ${callers} | ${writes.toFixed(0)} | ${takes.toFixed(0)} | ${(takes / writes).toFixed(2)} |`);
  }
});
