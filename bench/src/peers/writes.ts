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

type Round = (name: SystemName, host: Worker, client: Worker) => Promise<number>;

/**
 * Each round has fresh processes, because some systems go on storing long after the last write. With `isCounted`, the result is
 * the kilobytes that the client has sent through a proxy.
 */
function rounds(
  names: readonly SystemName[],
  count: number,
  isCounted: boolean,
  round: Round,
): Promise<Map<SystemName, number[]>> {
  return inTurns(names, count, async (name, cluster) => async () => {
    using proxy = new CountingProxy();
    const hosted = await cluster.host(name, { maps: 1, keys: 1 });
    const address = isCounted ? await proxy.before(hosted.address) : hosted.address;
    const { client } = await cluster.join(name, { ...hosted, address });
    proxy.reset();
    const value = await round(name, hosted.host, client);
    if (isCounted) await proxy.quiet();
    await Promise.all([client.kill(), hosted.host.kill()]);
    return isCounted ? proxy.up / 1000 : value;
  });
}

async function uploads(names: readonly SystemName[], row: Row, upload: Round): Promise<Figure[]> {
  return [
    ...compare(row, await rounds(names, 3, false, upload), median),
    ...compare({ name: `${row.name}, sent`, unit: "kB", ratio: 1 }, await rounds(names, 1, true, upload), median),
  ];
}

/** Writes per second. */
async function rateOfBurst(name: SystemName, writer: Worker, reader: Worker): Promise<number> {
  const keys = name === "automerge-repo" ? FEW_WRITES : WRITES;
  await reader.ask("watch");
  await reader.ask("expect", { key: `new${keys - 1}` });
  const startNs = await writer.ask<number>("write", { prefix: "new", keys });
  return (keys * 1e9) / ((await reader.ask<number>("reached")) - startNs);
}

export async function burst(names: readonly SystemName[]): Promise<Figure[]> {
  const row = (way: Way): Row => ({ name: `${WRITES} single writes ${way}`, unit: "/s", ratio: 4, isMoreBetter: true });
  return [
    ...compare(row("from the host to a client"), await rounds(names, 3, false, rateOfBurst), median),
    ...(await uploads(names, row("from a client to the host"), (name, host, client) =>
      rateOfBurst(name, client, host),
    )),
  ];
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
