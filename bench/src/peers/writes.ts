// How fast single writes reach another process: one by one, and in a burst.
import { type Figure, median, quantile } from "../replication/figure.ts";
import { inTurns } from "./cluster.ts";
import { compare } from "./compare.ts";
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

/** From a client to the host, each round in fresh processes: some systems go on storing long after the last write. */
export async function burst(names: readonly SystemName[]): Promise<Figure[]> {
  const results = await inTurns(names, 3, async (name, cluster) => async () => {
    const hosted = await cluster.host(name, { maps: 1, keys: 1 });
    const { host } = hosted;
    const { client } = await cluster.join(name, hosted);
    const keys = name === "automerge-repo" ? FEW_WRITES : WRITES;
    await host.ask("watch");
    await host.ask("expect", { key: `new${keys - 1}` });
    const startNs = await client.ask<number>("write", { prefix: "new", keys });
    const endNs = await host.ask<number>("reached");
    await Promise.all([client.kill(), host.kill()]);
    return (keys * 1e9) / (endNs - startNs);
  });
  return compare(
    { name: `${WRITES} single writes reach a peer`, unit: "/s", ratio: 4, isMoreBetter: true },
    results,
    median,
  );
}

/** A client creates many maps. Not for automerge-repo, which chooses the ids itself. */
export async function importing(names: readonly SystemName[]): Promise<Figure[]> {
  const contents = { ids: Array.from({ length: 1000 }, (_, index) => `imported-${index}`), keys: 10 };
  const able = names.filter((name) => name !== "automerge-repo");
  const results = await inTurns(able, 3, async (name, cluster) => async () => {
    const hosted = await cluster.host(name, { maps: 1, keys: 1 });
    const { client } = await cluster.join(name, hosted);
    const [endNs, startNs] = await Promise.all([
      hosted.host.ask<number>("imported", contents),
      client.ask<number>("importAll", contents),
    ]);
    await Promise.all([client.kill(), hosted.host.kill()]);
    return (endNs - startNs) / 1e6;
  });
  return compare({ name: `a client imports ${contents.ids.length} maps`, unit: "ms", ratio: 1 }, results, median);
}
