// The round trips that a member needs to catch up after a break, over libp2p with TLS.
import { setTimeout as sleep } from "node:timers/promises";
import { type Node, createNode, lwwMap, memoryStorage } from "coppice";
import { libp2pTransport } from "coppice/libp2p";
import { CountingProxy } from "../peers/counting-proxy.ts";
import { type Figure, median } from "./figure.ts";

/** Long enough that CPU time disappears in the rounding. */
const ROUND_TRIP_MS = 500;
const ROUNDS = 3;
const MISSED = 10;
const GOAL = 5;
const GROUP = ["bench", "round-trips"] as const;

function start(): Promise<Node> {
  const transport = libp2pTransport({ listen: ["/ip4/127.0.0.1/tcp/0"], allow: "any" });
  return createNode({
    types: [lwwMap()],
    storage: memoryStorage(),
    transport,
    heartbeatMs: 1_000_000,
    syncIntervalMs: 1_000_000,
  });
}

/** The member with the higher id begins a comparison, so the order of the ids matters. */
async function measure(order: "lower" | "higher"): Promise<Figure> {
  await using one = await start();
  await using other = await start();
  const [leaf, hub] = one.id < other.id === (order === "lower") ? [one, other] : [other, one];
  using proxy = new CountingProxy({ roundTripMs: ROUND_TRIP_MS });
  const address = await proxy.before(hub.addresses()[0] ?? "");
  const [written, copy] = [await hub.open(GROUP, lwwMap<number>()), await leaf.open(GROUP, lwwMap<number>())];
  const [trips, bytes]: [number[], number[]] = [[], []];
  for (let round = 0; round <= ROUNDS; round++) {
    for (let key = 0; key < MISSED; key++) written.mutate((map) => map.set(`key${key}`, round));
    proxy.reset();
    const [startedAt, signal] = [performance.now(), AbortSignal.timeout(60_000)];
    await leaf.connect(address);
    while (copy.digest() !== written.digest()) await sleep(2, undefined, { signal });
    trips.push((performance.now() - startedAt) / ROUND_TRIP_MS - 1);
    await proxy.quiet(2 * ROUND_TRIP_MS);
    bytes.push(proxy.bytes);
    await leaf.disconnect(hub.id);
    await proxy.quiet(2 * ROUND_TRIP_MS);
  }
  const exact = Math.min(...trips.slice(1));
  return {
    name: `round trips until a member has caught up after a reconnect, ${order} id`,
    measures: "replica in memory",
    value: Math.round(exact),
    unit: "",
    goal: { text: `<= ${GOAL}`, isMet: Math.round(exact) <= GOAL },
    note: `${exact.toFixed(2)} times ${ROUND_TRIP_MS} ms after TCP's handshake; ${median(bytes.slice(1))} B`,
  };
}

export async function roundTrips(): Promise<Figure[]> {
  return [await measure("lower"), await measure("higher")];
}
