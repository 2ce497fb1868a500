// What programs, operators and failures do to a site of a membership world.
import { gCounter } from "@coppice/crdt";
import type { Node } from "@coppice/replication";
import { NodeInternals } from "@coppice/replication/internal";
import type { GroupId } from "@coppice/storage";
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
  const [internals, controller, acknowledged] = [
    new NodeInternals(node),
    new AbortController(),
    new Map(site.acknowledged),
  ];
  setTimeout(() => controller.abort(), WAIT_MS);
  const { unreplicated } = await internals.drain({
    signal: controller.signal,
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
  [4, "join", (world, site) => world.join(site)],
  [4, "restart", restart],
  [2, "cut", cut],
  [1, "dial", async (world, site) => void (site.isOfCluster && world.random.pick(world.sites).dial(site.name))],
  [1, "full disk", fillDisk],
  [1, "drain", drain],
  [2, "leave", leave],
  [1, "remove", remove],
];
