// The groups of a history world, and what writers do to them.
import { type BaseNode, type GroupId, type ReplicaOf, gCounter, lwwMap, pnCounter } from "coppice";
import { isDeepStrictEqual } from "node:util";
import { sleep } from "../fleet/virtual-time.ts";
import { type World, nameOf } from "./world.ts";

export const MAP: ReturnType<typeof lwwMap<string>> = lwwMap<string>();
export const SHOP: GroupId = ["shop"];
export const FLAGS: GroupId = ["shop", "flags"];
export const COUNT: GroupId = ["shop", "count"];
/** No ordinary write can lower it. */
export const TOTAL: GroupId = ["total"];
/** Each write adds a key, and nobody takes one back. So its value says exactly which events a state has. */
export const LOG: GroupId = ["log"];

export interface Shop {
  readonly flags: Readonly<Record<string, string>>;
  readonly count: number;
  readonly total: number;
}

export const PARTS: readonly (readonly [keyof Shop, GroupId])[] = [
  ["flags", FLAGS],
  ["count", COUNT],
  ["total", TOTAL],
];

export async function withMap<Result>(
  node: BaseNode,
  id: GroupId,
  use: (map: ReplicaOf<typeof MAP>) => Result,
): Promise<Awaited<Result>> {
  using replica = await node.open(id, MAP);
  return await use(replica);
}

export async function add(node: BaseNode, amount: number): Promise<void> {
  using replica = await node.open(COUNT, pnCounter);
  await replica.mutate((counter) => (amount > 0 ? counter.increment(amount) : counter.decrement(-amount)));
}

export async function addTotal(node: BaseNode): Promise<void> {
  using replica = await node.open(TOTAL, gCounter);
  await replica.mutate((counter) => counter.increment(1));
}

export async function shopOf(node: BaseNode): Promise<Shop> {
  using count = await node.open(COUNT, pnCounter);
  using total = await node.open(TOTAL, gCounter);
  const flags =
    node.group(FLAGS)?.phase === "deleted"
      ? { deleted: "" }
      : await withMap(node, FLAGS, (map) => ({ ...map.value() }));
  return { flags, count: count.value(), total: total.value() };
}

/** Waits until the members that run and are not cut off have the same groups, and returns their shop. */
export async function converged(world: World): Promise<Shop> {
  const nodes = world.members.flatMap(({ node, isCut }) => (node === undefined || isCut ? [] : [node]));
  const digestsOf = (node: BaseNode): string[] =>
    [...node.groups()].map(({ id, digest }) => `${nameOf(id)} ${digest}`).toSorted();
  for (let quiet = 0, left = 300; quiet < 3 && left > 0; left--) {
    await sleep(200);
    const isLinked = nodes.every((node) => node.peers().length >= nodes.length - 1);
    quiet =
      isLinked && nodes.every((node) => isDeepStrictEqual(digestsOf(node), digestsOf(nodes[0] as BaseNode)))
        ? quiet + 1
        : 0;
    if (left === 1) world.violate(4, `no convergence: ${nodes.map((node) => digestsOf(node).join()).join(" | ")}`);
  }
  const shops = await Promise.all(nodes.map(shopOf));
  if (!shops.every((shop) => isDeepStrictEqual(shop, shops[0])))
    world.violate(4, `the members differ: ${JSON.stringify(shops)}`);
  return shops[0] as Shop;
}
