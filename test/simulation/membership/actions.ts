// What programs, operators and failures do to a site of a membership world.
import { gCounter } from "@coppice/crdt";
import type { Node } from "@coppice/replication";
import { NodeInternals } from "@coppice/replication/internal";
import { type GroupId, encodeGroupId } from "@coppice/storage";
import { sleep } from "../fleet/virtual-time.ts";
import { MAP, type Site, addAll } from "./site.ts";
import type { MembershipWorld } from "./world.ts";

/** In two domains. The last one is too large to be sent at once. */
export const GROUPS: readonly GroupId[] = [0, 1, 2, 3, 4].map((index) => [index % 2 === 0 ? "even" : "odd", index]);
const WAIT_MS = 1500;

export type Action = readonly [
  weight: number,
  name: string,
  run: (world: MembershipWorld, site: Site, node: Node) => Promise<unknown>,
];

export async function write(world: MembershipWorld, site: Site, node: Node, id?: GroupId): Promise<void> {
  // With as many groups as the cluster, a new member would pass for its founder.
  const group = id ?? world.random.pick(node.phase === "new" ? GROUPS.slice(0, 2) : GROUPS);
  using map = group === GROUPS.at(-1) ? await node.open(group, MAP) : undefined;
  using counter = map === undefined ? await node.open(group, gCounter) : undefined;
  const text = (): string => Buffer.from(world.random.bytes(600)).toString("hex");
  const written = map?.mutate((it) => it.set("text", text())) ?? counter?.mutate((it) => it.increment());
  if (site.removedBy !== undefined) world.oracles.violate("removal", `${site.name} takes a write`);
  const held = site.holdings([group]);
  await written;
  if (site.node === node) addAll(site.acknowledged, held);
}

/** `AbortSignal.timeout` runs on real time. */
function timeout(ms: number): AbortSignal {
  const controller = new AbortController();
  setTimeout(() => controller.abort(), ms);
  return controller.signal;
}

/** A member may refuse these questions, or wait. */
async function ask(world: MembershipWorld, site: Site, node: Node): Promise<void> {
  const { oracles, random } = world;
  const id = random.pick(GROUPS);
  const [key, how] = [encodeGroupId(id), random.pick(["find", "listGroups", "isCompared"])];
  // Longer than a member waits before it refuses.
  const signal = timeout(3 * WAIT_MS);
  world.count(`${how} while ${node.phase}`, site.name);
  let holds: (key: string) => boolean;
  if (how === "find") {
    const exists = await node.find(id, { signal });
    holds = (each) => each !== key || exists;
  } else if (how === "listGroups") {
    const keys = (await node.listGroups({ signal })).map((group) => encodeGroupId(group.id));
    holds = (each) => keys.includes(each);
  } else {
    using replica = await (id === GROUPS.at(-1) ? node.open(id, MAP) : node.open(id, gCounter));
    await replica.synced({ signal });
    const { isCompared, events } = replica.status;
    const founded = new Map([...oracles.foundation].filter(([each]) => each === key));
    holds = (each) => each !== key || !isCompared || (events > 0 && site.lacks(founded) === undefined);
  }
  if (site.node === node) oracles.answered(site, how, holds);
}

async function restart(world: MembershipWorld, site: Site, node: Node): Promise<void> {
  const how = world.random.pick(site.isEphemeral ? ["kill"] : ["kill", "kill", "power cut", "close"]);
  if (site.node !== node) return;
  world.count(`restart while ${node.phase}`, `${site.name}: ${how}`);
  if (how === "close") await node.close().catch(() => {});
  if (site.node !== node) return;
  site.kill(how === "power cut");
  await sleep(world.random.between(1, 600));
  await world.start(site);
}

async function drain(world: MembershipWorld, site: Site, node: Node): Promise<void> {
  const [internals, acknowledged] = [new NodeInternals(node), new Map(site.acknowledged)];
  const { unreplicated } = await internals.drain({
    signal: timeout(WAIT_MS),
    missing: () => internals.membership.absent(),
    writesEnded: () => node.sync(),
    onProgress() {},
  });
  if (unreplicated.length > 0 || site.node !== node) return;
  world.count("drained", site.name);
  world.oracles.handedOver(
    site,
    acknowledged,
    world.sites.filter((other) => other !== site && !other.isEphemeral),
  );
}

/** An operator stops the members in turn, and the next one takes a write before its own drain. */
async function drainInTurn(world: MembershipWorld, site: Site, node: Node): Promise<void> {
  await drain(world, site, node);
  // The comparison that ends a drain.
  await sleep(200);
  const next = world.staying().find((other) => other !== site && other.node !== undefined);
  const nextNode = next?.node;
  if (site.node !== node || next === undefined || nextNode === undefined) return;
  site.kill();
  world.run(sleep(world.random.between(300, 1000)).then(() => world.start(site)));
  await sleep(100);
  await write(world, next, nextNode);
  await drain(world, next, nextNode);
}

async function leave(world: MembershipWorld, site: Site, node: Node): Promise<void> {
  const { random, oracles } = world;
  // An heir may be removed, or hand everything on, before this call resolves.
  const gone = world.sites.filter((other) => other === site || other.hasLeft);
  const removals = world.removals;
  for (const [chance, action] of [
    [0.3, restart],
    [1, write],
    [1, write],
  ] as const)
    if (random.chance(chance)) world.run(sleep(random.between(1, 150)).then(() => action(world, site, node)));
  await node.leave({ timeoutMs: WAIT_MS }).catch((error: unknown) => {
    // Nobody has confirmed it, so the operator starts it again.
    if (node.phase === "left") world.run(restart(world, site, node));
    throw error;
  });
  if (site.node !== node) return;
  world.count("left", site.name);
  oracles.handedOver(
    site,
    site.acknowledged,
    world.sites.filter((other) => !gone.includes(other) && !other.isEphemeral),
  );
  if (world.removals === removals) addAll(oracles.bequeathed, site.acknowledged);
  if (random.chance(0.2)) return await restart(world, site, node);
  site.hasLeft = true;
  site.kill();
}

async function remove(world: MembershipWorld, site: Site, node: Node): Promise<void> {
  const { random } = world;
  // A careful operator keeps a member that has the data.
  const keeper = world.staying().find((other) => other !== site && other.isSettled);
  if (keeper === undefined || world.banned.has(site.name)) return;
  world.count("removed", site.name);
  world.setBanned(site, true);
  world.tellBan(keeper, site.name);
  await sleep(random.between(1, 100));
  site.removedBy = keeper.name;
  if (random.chance(0.3)) world.run(restart(world, site, node));
  await sleep(random.between(100, 800));
  if (random.chance(0.6)) return;
  site.removedBy = undefined;
  world.setBanned(site, false);
}

async function cut(world: MembershipWorld, site: Site): Promise<void> {
  const other = world.random.pick(world.sites);
  if (other === site) return;
  world.network.reset(site.name, other.name);
  world.network.partition(site.name, other.name);
  await sleep(world.random.between(1, 1000));
  if (!world.banned.has(site.name) && !world.banned.has(other.name)) world.network.heal(site.name, other.name);
}

async function fillDisk(world: MembershipWorld, site: Site): Promise<void> {
  const { faults } = site.disk;
  site.hadFullDisk = true;
  faults.fail = (operation) => (operation === "write" ? new Error("simulated: the disk is full") : undefined);
  await sleep(world.random.between(100, 1500));
  faults.fail = undefined;
}

export const ACTIONS: readonly Action[] = [
  [5, "write", write],
  [5, "ask", ask],
  [4, "join", (world, site) => world.join(site)],
  [4, "restart", restart],
  [2, "cut", cut],
  [1, "dial", async (world, site) => void (site.isOfCluster && world.random.pick(world.sites).dial(site.name))],
  [1, "full disk", fillDisk],
  [1, "drain", drain],
  [1, "drain in turn", drainInTurn],
  [2, "leave", leave],
  [1, "remove", remove],
];
