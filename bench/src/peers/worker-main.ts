// One process of a system that is compared: takes commands from its parent, one at a time; see `worker.ts`.
import { setTimeout as sleep } from "node:timers/promises";
import { answerCommands } from "../replication/commands.ts";
import { cpuNs, nowNs } from "../replication/figure.ts";
import { PROBE } from "../replication/shared.ts";
import type { Times } from "./many-maps.ts";
import { type Client, type Host, type SharedMap, type System, type SystemName, type Value, load } from "./system.ts";

/** In which what a start has set off is over. */
const SETTLE_MS = 200;
const STORED_AT_ONCE = 200;

interface Contents {
  readonly ids: readonly string[];
  readonly keys: number;
}

let system: System;
let host: Host;
let client: Client;
/** All open maps; single writes go to the first. */
let maps: SharedMap[] = [];
/** Nanoseconds that each probe has travelled. */
const samples: number[] = [];
let awaited: { readonly key: string; readonly reached: (atNs: number) => void } | undefined;
let reachedAt: Promise<number> = Promise.resolve(0);

/** Eight digits that differ from key to key: equal values would compress to nothing. */
function valueOf(map: number, key: number): string {
  return (Math.imul(map * 10_007 + key + 1, 0x9e_37_79_b1) >>> 6).toString().padStart(8, "0");
}

/** Opens the maps, waits for their contents and reads every key. */
async function readAll(member: Host | Client, { ids, keys }: Contents): Promise<void> {
  maps = await Promise.all(ids.map((id) => member.open(id)));
  for (const [index, map] of maps.entries()) {
    for (let key = 0; key < keys; key++) while (map.get(`key${key}`) !== valueOf(index, key)) await sleep(1);
  }
}

async function timed(run: () => Promise<void>): Promise<Times> {
  await sleep(SETTLE_MS);
  const [startNs, startCpuNs] = [nowNs(), cpuNs()];
  await run();
  return { ms: (nowNs() - startNs) / 1e6, cpuMs: (cpuNs() - startCpuNs) / 1e6 };
}

answerCommands({
  async load({ name }: { name: SystemName }) {
    system = await load(name);
  },
  async host({ directory }: { directory: string }) {
    host = await system.host(directory);
    return host.address;
  },
  /** Answers with the ids of new maps once they are stored. */
  async fill({ maps: count, keys }: { maps: number; keys: number }) {
    const ids = Array.from({ length: count }, (_, index) => host.newId?.() ?? `map-${index}`);
    maps = await Promise.all(ids.map((id) => host.open(id)));
    for (const [index, map] of maps.entries()) {
      map.set(Array.from({ length: keys }, (_, key) => [`key${key}`, valueOf(index, key)]));
    }
    await host.flush();
    return ids;
  },
  /** As `fill`, for a host that is killed next. Loro takes minutes to create many documents that all stay in memory. */
  async store({ maps: count, keys }: { maps: number; keys: number }) {
    const ids = Array.from({ length: count }, (_, index) => host.newId?.() ?? `map-${index}`);
    for (let from = 0; from < count; from += STORED_AT_ONCE) {
      const batch = await Promise.all(ids.slice(from, from + STORED_AT_ONCE).map((id) => host.open(id)));
      for (const [index, map] of batch.entries())
        map.set(Array.from({ length: keys }, (_, key) => [`key${key}`, valueOf(from + index, key)]));
      await host.flush();
      for (const map of batch) map.free?.();
    }
    return ids;
  },
  /** The time until a host that starts on what is stored has read all of it. */
  restart: ({ directory, ...contents }: Contents & { directory: string }) =>
    timed(async () => await readAll((host = await system.host(directory)), contents)),
  /** The same until it has listed all ids. */
  list: ({ directory, ids }: Contents & { directory: string }) =>
    timed(async () => {
      const listed = await (host = await system.host(directory)).list?.();
      if (listed?.length !== ids.length) throw new Error(`${listed?.length} of ${ids.length} maps were listed`);
    }),
  flush: () => host.flush(),
  close: () => host.close(),

  /** Milliseconds from the dial until a new client has read everything. */
  async join({ address, ...contents }: Contents & { address: string }) {
    client = await system.client(address);
    return (await timed(() => client.connect().then(() => readAll(client, contents)))).ms;
  },
  disconnect: () => client.disconnect(),
  /** Milliseconds from the dial until the expected key is there. */
  async reconnect() {
    const startNs = nowNs();
    await client.connect();
    return ((await reachedAt) - startNs) / 1e6;
  },

  /** From now on this process is told all changes, and looks what has come. */
  watch() {
    const [map] = maps;
    let last: Value | undefined;
    map?.onChange(() => {
      const probe = map.get(PROBE);
      const atNs = nowNs();
      if (typeof probe === "number" && probe !== last) samples.push(atNs - probe);
      last = probe;
      if (awaited !== undefined && map.get(awaited.key) !== undefined) awaited.reached(atNs);
    });
  },
  /** Answers at once; `reached` then waits until there is such a key, and tells when it came. */
  expect({ key }: { key: string }) {
    reachedAt = new Promise((resolve) => (awaited = { key, reached: resolve }));
  },
  reached: () => reachedAt,
  samples: () => samples.splice(0),

  /** Writes the time, with a pause before each write. */
  async probe({ probes, pauseMs }: { probes: number; pauseMs: number }) {
    for (let probe = 0; probe < probes; probe++) {
      await sleep(pauseMs);
      maps[0]?.set([[PROBE, nowNs()]]);
    }
    await sleep(pauseMs);
  },
  /** Single writes without a pause; answers when the first was made. */
  write({ prefix, keys }: { prefix: string; keys: number }) {
    const startNs = nowNs();
    for (let key = 0; key < keys; key++) maps[0]?.set([[`${prefix}${key}`, valueOf(0, key)]]);
    return startNs;
  },

  /** Creates maps at a client; answers when it began. */
  async importAll({ ids, keys }: Contents) {
    const startNs = nowNs();
    const fill = async (id: string, index: number): Promise<void> =>
      (await client.open(id)).set(Array.from({ length: keys }, (_, key) => [`key${key}`, valueOf(index, key)]));
    await Promise.all(ids.map(fill));
    return startNs;
  },
  /** Answers when the host has read them. It opens the others only once the last is there, so the client creates them. */
  async imported(contents: Contents) {
    const last = await host.open(contents.ids.at(-1) ?? "");
    while (last.get("key0") === undefined) await sleep(1);
    await readAll(host, contents);
    return nowNs();
  },

  /** Resident bytes, which have those of WebAssembly and of native code, after garbage was collected. */
  async memory() {
    // This kind of collection also gives free pages back to the system, as an idle process does after a while.
    // Twice: what a start has set off in the background makes garbage after the first.
    for (let round = 0; round < 2; round++) {
      gc?.({ type: "major", execution: "sync", flavor: "last-resort" });
      await sleep(SETTLE_MS);
    }
    return process.memoryUsage.rss();
  },
});
