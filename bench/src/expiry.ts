/**
 * Whether heap and disk level off while keys expire. Three members on LevelDB and libp2p serve a million visitors, each with a session
 * and a window of a rate limit. Halfway, one member leaves and an empty one joins.
 *
 * Run: `npm run bench -- expiry [--scale FRACTION]`.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import type { Sample } from "./expiry/member-main.ts";
import { inDirectory } from "./replication/directory.ts";
import { Worker } from "./replication/worker.ts";

const { values } = parseArgs({ options: { scale: { type: "string", default: "1" } } });
const LIFETIME_MS = 5000;
/** In each round, every member serves so many visitors. */
const [VISITORS, ROUND_MS] = [167, 100];
const SAMPLES = 20;
const ROUNDS = Math.ceil((1e6 * Number(values.scale)) / SAMPLES / (3 * VISITORS));

interface Member {
  readonly worker: Worker;
  readonly address: string;
}

const members: Member[] = [];
let served = 0;

async function join(directory: string): Promise<void> {
  const worker = new Worker(new URL("expiry/member-main.js", import.meta.url));
  const peers = members.map(({ address }) => address);
  members.push({ worker, address: await worker.ask("start", { directory, peers, expireAfterMs: LIFETIME_MS }) });
}

async function serve(): Promise<void> {
  for (let round = 0; round < ROUNDS; round++) {
    const serving = members.map(({ worker }) => worker.ask("serve", { first: (served += VISITORS), count: VISITORS }));
    await Promise.all([...serving, sleep(ROUND_MS)]);
  }
}

/** The largest of the members' figures. */
async function sample(): Promise<Sample> {
  const all = await Promise.all(members.map(({ worker }) => worker.ask<Sample>("sample")));
  const most = (name: keyof Sample): number => Math.round(Math.max(...all.map((each) => each[name])));
  const found = { keys: most("keys"), heapMb: most("heapMb"), diskMb: most("diskMb") };
  console.log(`${served} visitors: ${found.keys} keys, heap ${found.heapMb} MB, disk ${found.diskMb} MB`);
  return found;
}

await inDirectory(async (path) => {
  try {
    for (const name of ["a", "b", "c"]) await join(`${path}/${name}`);
    const samples: Sample[] = [];
    while (samples.length < SAMPLES) {
      await serve();
      samples.push(await sample());
      if (samples.length !== SAMPLES / 2) continue;
      await members[2]?.worker.ask("leave");
      await members.pop()?.worker.kill();
      await join(`${path}/d`);
      console.log("one member is replaced");
    }
    await sleep(3 * LIFETIME_MS);
    if ((await sample()).keys > 0) throw new Error("keys have outlived their lifetime");
    for (const name of ["heapMb", "diskMb"] as const) {
      const quarters = [0, 1, 2, 3].map((index) => samples.slice((index * SAMPLES) / 4, ((index + 1) * SAMPLES) / 4));
      const peaks = quarters.map((quarter) => Math.max(...quarter.map((each) => each[name])));
      console.log(`${name}, the peak of each quarter: ${peaks.join(", ")}`);
    }
  } finally {
    await Promise.all(members.map(({ worker }) => worker.kill()));
  }
});
