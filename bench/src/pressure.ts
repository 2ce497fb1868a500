/**
 * The latency of an ordinary user's writes while another account presses against a limit, compared with an idle server.
 *
 * Run: `npm run bench -- pressure [KIND…]`. The server has default limits. Idle and pressed rounds alternate.
 */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { createClient, lwwMap, memoryStorage } from "coppice";
import { webSocketTransport } from "coppice/websocket";
import { PRESSURES } from "./pressure/pressures.ts";
import { type Figure, formatTable, median, quantile } from "./replication/figure.ts";
import { Worker } from "./replication/worker.ts";

const WORKER = new URL("pressure/worker-main.js", import.meta.url);
const RATIO_MAX = 2;
const [ROUNDS, ROUND_MS, PAUSE_MS] = [2, 5000, 10];
/** The other account has used up its burst by then, also on a busy machine. */
const ONSET_MS = 15_000;

async function measure(kind: string, stops: (() => Promise<unknown>)[]): Promise<Figure> {
  const path = await mkdtemp(join(tmpdir(), "coppice-pressure-"));
  const server = new Worker(WORKER);
  stops.push(
    () => rm(path, { recursive: true, force: true }),
    () => server.kill(),
  );
  const url = await server.ask<string>("serve", { path });
  const transport = webSocketTransport([`${url.replace("http", "ws")}/v1/link`]);
  const ann = await createClient({ storage: memoryStorage(), transport, credential: "ann" });
  stops.push(() => ann.close());
  const note = await ann.open(["notes", "ann"], lwwMap());
  const probe = async (ms: number): Promise<number[]> => {
    const samples: number[] = [];
    for (const end = performance.now() + ms; performance.now() < end; await sleep(PAUSE_MS)) {
      const start = performance.now();
      await note.mutate((map) => map.set("at", start), { ack: { replicas: 1 }, timeoutMs: 120_000 });
      samples.push(performance.now() - start);
    }
    return samples;
  };
  const [idle, pressed]: [number[], number[]] = [[], []];
  let busy = 0;
  for (let round = 0; round < ROUNDS; round++) {
    const bob = new Worker(WORKER);
    stops.push(() => bob.kill());
    await bob.ask("ready");
    await probe(ROUND_MS / 3);
    idle.push(...(await probe(ROUND_MS)));
    await bob.ask("press", { url, kind, user: `bob${round}` });
    await probe(ONSET_MS);
    await server.ask("utilization");
    pressed.push(...(await probe(ROUND_MS)));
    busy += (await server.ask<number>("utilization")) / ROUNDS;
    await bob.kill();
  }
  const [base, value] = [median(idle), median(pressed)];
  const tail = (samples: number[]): string => [0.9, 0.99].map((at) => quantile(samples, at).toFixed(1)).join("; ");
  return {
    name: `a stored write beside ${kind}`,
    measures: "mode log",
    value,
    unit: "ms",
    raw: { name: "idle", value: base },
    goal: { text: `at most ${RATIO_MAX} x`, isMet: value <= RATIO_MAX * base },
    note: `p90; p99: ${tail(pressed)} ms, idle ${tail(idle)} ms; the server was busy for ${Math.round(100 * busy)} %`,
  };
}

const figures: Figure[] = [];
for (const kind of process.argv.length > 2 ? process.argv.slice(2) : [...Object.keys(PRESSURES), "all"]) {
  const stops: (() => Promise<unknown>)[] = [];
  try {
    figures.push(await measure(kind, stops));
  } finally {
    for (const stop of stops.toReversed()) await stop();
  }
}
console.log(formatTable(figures));
