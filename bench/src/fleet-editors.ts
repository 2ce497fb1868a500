/**
 * Editors of Yjs documents on two servers: a fleet beside Hocuspocus with its Redis extension, both on one PostgreSQL that
 * syncs its commits. It measures CPU time per keystroke with a cursor, memory per editor, and what survives `kill -9`.
 * The sizing table of the manual is computed from the same figures.
 * Needs Linux, the programs of PostgreSQL, and `redis-server` on the path.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { type CpuTimes, sizing } from "./fleet-editors/sizing.ts";
import {
  type Editor,
  type EditorServer,
  type EditorSystem,
  type Services,
  startServices,
  systemsOn,
} from "./fleet-editors/systems.ts";
import { installPeers } from "./peers/install.ts";
import { inDirectory } from "./replication/directory.ts";
import { cpuMsOf, residentBytesOf } from "./servers.ts";

const DOCUMENTS = 20;
/** Between two keystrokes of one editor. */
const KEYSTROKE_MS = 200;
const WARM_UP_KEYSTROKES = 25;
const MEASURED_KEYSTROKES = 40;
const KILLED_KEYSTROKES = 25;
const IDLE_DOCUMENTS = 500;
const OPENED_AT_ONCE = 25;
const IDLE_MS = 15_000;
const PATIENCE_MS = 120_000;

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

/** Opens documents, each once for every entry of `urls`. */
async function open(system: EditorSystem, urls: readonly string[], name: string, count: number): Promise<Editor[]> {
  const editors: Editor[] = [];
  for (let first = 0; first < count; first += OPENED_AT_ONCE) {
    const names = Array.from(
      { length: Math.min(OPENED_AT_ONCE, count - first) },
      (_, index) => `${name}-${first + index}`,
    );
    editors.push(...(await Promise.all(names.flatMap((one) => urls.map((url) => system.connect(url, one))))));
  }
  return editors;
}

/** The editors type evenly spread over time: bursts would make commits cheaper than they are. */
async function type(editors: readonly Editor[], keystrokes: number): Promise<void> {
  const startedAt = performance.now();
  for (let index = 0; index < editors.length * keystrokes; index++) {
    const aheadMs = startedAt + (index * KEYSTROKE_MS) / editors.length - performance.now();
    if (aheadMs > 0) await sleep(aheadMs);
    editors[index % editors.length]?.type();
  }
}

async function until(isDone: () => boolean): Promise<void> {
  const signal = AbortSignal.timeout(PATIENCE_MS);
  while (!isDone()) await sleep(20, undefined, { signal });
}

type Row = CpuTimes & Record<string, unknown>;

/** Two servers of one system. */
interface Pair {
  readonly system: EditorSystem;
  readonly first: EditorServer;
  readonly second: EditorServer;
  /** So far: of both servers, of PostgreSQL, and of Redis. */
  cpuMs(): number[];
}

async function keystrokes({ system, first, second, ...pair }: Pair, documents: number): Promise<Row> {
  const editors = await open(system, [first.url, second.url], `typed${documents}`, documents);
  const arrived = (count: number): Promise<void> => until(() => editors.every((one) => one.length() === 2 * count));
  await type(editors, WARM_UP_KEYSTROKES);
  await arrived(WARM_UP_KEYSTROKES);
  const [before, startedAt, count] = [pair.cpuMs(), performance.now(), editors.length * MEASURED_KEYSTROKES];
  await type(editors, MEASURED_KEYSTROKES);
  await arrived(WARM_UP_KEYSTROKES + MEASURED_KEYSTROKES);
  const rate = Math.round((1000 * count) / (performance.now() - startedAt));
  const micros = pair.cpuMs().map((ms, index) => (1000 * (ms - (before[index] ?? 0))) / count);
  // The keystrokes of an overloaded system share commits, so each seems to cost less.
  const isOverloaded = rate < (0.97 * 1000 * editors.length) / KEYSTROKE_MS;
  for (const editor of editors) editor.close();
  const [servers = 0, PostgreSQL = 0, Redis] = micros.map(Math.round);
  return {
    system: system.name,
    "keystrokes/s": rate,
    servers,
    PostgreSQL,
    Redis,
    total: Math.round(sum(micros)),
    isOverloaded,
  };
}

async function idle({ system, first, second, ...pair }: Pair): Promise<Row> {
  const bytes = (): number => residentBytesOf(first.pid) + residentBytesOf(second.pid);
  const empty = bytes();
  const editors = await open(system, [first.url, second.url], "idle", IDLE_DOCUMENTS);
  const before = pair.cpuMs();
  await sleep(IDLE_MS);
  const [servers = 0, PostgreSQL = 0, Redis] = pair
    .cpuMs()
    .map((ms, index) => Math.round((1e6 * (ms - (before[index] ?? 0))) / IDLE_MS / editors.length));
  const kB = Math.round((bytes() - empty) / editors.length / 1000);
  for (const editor of editors) editor.close();
  return { system: system.name, kB, servers, PostgreSQL, Redis };
}

/** The editors are discarded at the kill, as when their tabs are closed: what they still hold is not sent again. */
async function kill({ system, first: victim, second: survivor }: Pair): Promise<object[]> {
  const writers = await open(system, [victim.url], "killed", 2 * DOCUMENTS);
  const watchers = await open(system, [survivor.url], "killed", DOCUMENTS);
  await type(writers, KILLED_KEYSTROKES);
  const confirmed = writers.map((editor) => editor.confirmed());
  await victim.kill();
  for (const editor of writers) editor.close();
  const readers = await open(system, [survivor.url], "killed", 2 * DOCUMENTS);
  await sleep(3000);
  const kept = readers.map((editor) => editor.length());
  const lost = confirmed.map((one, index) => Math.max(0, one - (kept[index] ?? 0)));
  for (const editor of [...watchers, ...readers]) editor.close();
  return ["both servers", "the killed server"].map((place, half) => {
    const of = (values: readonly number[]): number => sum(values.slice(half * DOCUMENTS, (half + 1) * DOCUMENTS));
    const counts = { typed: KILLED_KEYSTROKES * DOCUMENTS, confirmed: of(confirmed), kept: of(kept) };
    return { system: system.name, "open on": place, ...counts, "confirmed and lost": of(lost) };
  });
}

async function compare(services: Services): Promise<void> {
  const [idling, typing, killing]: [Row[], Row[], object[]] = [[], [], []];
  for (const system of await systemsOn(services)) {
    const servers = await Promise.all([system.start(), system.start()]);
    await using first = servers[0];
    await using second = servers[1];
    const cpuMs = (): number[] => [cpuMsOf(first.pid) + cpuMsOf(second.pid), services.postgresMs(), services.redisMs()];
    const pair = { system, first, second, cpuMs };
    idling.push(await idle(pair));
    typing.push(await keystrokes(pair, DOCUMENTS), await keystrokes(pair, 2 * DOCUMENTS));
    killing.push(...(await kill(pair)));
  }
  console.log("CPU time per keystroke with a cursor, in µs; each document has one editor on each server");
  console.table(typing);
  console.log(`Each of ${2 * IDLE_DOCUMENTS} idle editors: memory, and CPU time in µs a second`);
  console.table(idling);
  console.log("Keystrokes of five seconds, then kill -9");
  console.table(killing);
  console.log("Sizing of a fleet, from the first rows of the first two tables");
  if (typing[0] && idling[0]) console.table(sizing(typing[0], idling[0]));
}

installPeers();
await inDirectory(async (directory) => {
  await using services = await startServices(directory);
  await compare(services);
});
// Providers keep timers.
process.exit();
