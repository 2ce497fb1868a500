// How fast single writes reach another process: one by one, and in a burst.
import { type Figure, median, quantile } from "../replication/figure.ts";
import type { Worker } from "../replication/worker.ts";
import { inTurns } from "./cluster.ts";
import { type Row, compare } from "./compare.ts";
import { CountingProxy } from "./counting-proxy.ts";
import type { SystemName } from "./system.ts";

const TURNS = 20;
const PROBES = { probes: 50, pauseMs: 3 };
const WRITES = 20_000;
/** Of automerge-repo: each takes it more than a millisecond, and longer the larger the map is. */
const FEW_WRITES = 500;

type Way = "from the host to a client" | "from a client to the host" | "through a third process";

/** The first thousand writes of fresh processes, without a warm-up. */
export async function latency(names: readonly SystemName[], way: Way): Promise<Figure[]> {
  const results = await inTurns(names, TURNS, async (name, cluster) => {
    const hosted = await cluster.host(name, { maps: 1, keys: 1 });
    const reader = way === "from a client to the host" ? hosted.host : (await cluster.join(name, hosted)).client;
    const writer = way === "from the host to a client" ? hosted.host : (await cluster.join(name, hosted)).client;
    await reader.ask("watch");
    return async () => {
      await writer.ask("probe", PROBES);
      return await reader.ask<number[]>("samples");
    };
  });
  return Object.entries({ p50: 0.5, p99: 0.99, slowest: 1 }).flatMap(([rank, fraction]) =>
    compare(
      { name: `one write visible ${way}, ${rank}`, unit: "ms", ratio: 1 },
      results,
      (turns) => quantile(turns.flat(), fraction) / 1e6,
    ),
  );
}

type Upload = (name: SystemName, host: Worker, client: Worker) => Promise<number>;

/**
 * Each round has fresh processes, because some systems go on storing long after the last write. A further round counts the
 * client's bytes at a proxy.
 */
async function uploads(names: readonly SystemName[], row: Row, upload: Upload): Promise<Figure[]> {
  const measure = (rounds: number, isCounted: boolean): Promise<Map<SystemName, number[]>> =>
    inTurns(names, rounds, async (name, cluster) => async () => {
      using proxy = new CountingProxy();
      const hosted = await cluster.host(name, { maps: 1, keys: 1 });
      const address = isCounted ? await proxy.before(hosted.address) : hosted.address;
      const { client } = await cluster.join(name, { ...hosted, address });
      proxy.reset();
      const value = await upload(name, hosted.host, client);
      if (isCounted) await proxy.quiet();
      await Promise.all([client.kill(), hosted.host.kill()]);
      return isCounted ? proxy.up / 1000 : value;
    });
  return [
    ...compare(row, await measure(3, false), median),
    ...compare({ name: `${row.name}, sent`, unit: "kB", ratio: 1 }, await measure(1, true), median),
  ];
}

/** From a client to the host. */
export function burst(names: readonly SystemName[]): Promise<Figure[]> {
  const row: Row = { name: `${WRITES} single writes reach a peer`, unit: "/s", ratio: 4, isMoreBetter: true };
  return uploads(names, row, async (name, host, client) => {
    const keys = name === "automerge-repo" ? FEW_WRITES : WRITES;
    await host.ask("watch");
    await host.ask("expect", { key: `new${keys - 1}` });
    const startNs = await client.ask<number>("write", { prefix: "new", keys });
    return (keys * 1e9) / ((await host.ask<number>("reached")) - startNs);
  });
}

/** A client creates many maps. Not for automerge-repo, which chooses the ids itself. */
export function importing(names: readonly SystemName[]): Promise<Figure[]> {
  const contents = { ids: Array.from({ length: 1000 }, (_, index) => `imported-${index}`), keys: 10 };
  const able = names.filter((name) => name !== "automerge-repo");
  const row = { name: `a client imports ${contents.ids.length} maps`, unit: "ms", ratio: 1 };
  return uploads(able, row, async (_name, host, client) => {
    const [endNs, startNs] = await Promise.all([
      host.ask<number>("imported", contents),
      client.ask<number>("importAll", contents),
    ]);
    return (endNs - startNs) / 1e6;
  });
}
