// What programs, clients and HTTP callers do in a fleet's world. An action may fail or never end; then nothing is acknowledged.
import { gCounter } from "@coppice/crdt";
import type { BaseNode, Node, ReplicaOf } from "@coppice/replication";
import { NodeInternals } from "@coppice/replication/internal";
import { encodeGroupId } from "@coppice/storage";
import type { Seen } from "./ledger.ts";
import { sleep, within } from "./virtual-time.ts";
import type { FleetWorld } from "./world.ts";

export const LASTING: readonly string[] = ["a", "b", "c"];
export const DELETED: readonly string[] = ["x", "y"];
/** Written with idempotency keys; and under a lock, as with `If-Match`. */
export const KEYED = "keyed";
export const LOCKED = "locked";
export const GROUPS: readonly string[] = [...LASTING, ...DELETED, KEYED, LOCKED];
const PATIENCE_MS = 4000;

export const idOf = (group: string): string[] => ["g", group];

/** What a node holds of a group, without asking anybody. */
export function seenIn(node: BaseNode, group: string, counter: ReplicaOf<typeof gCounter> | undefined): Seen {
  const epoch = node.group(idOf(group))?.epoch ?? 1;
  return { epoch, value: epoch % 2 === 0 ? 0 : (counter?.value() ?? 0) };
}

function unlessDeleted(error: unknown): undefined {
  if ((error as { code?: string }).code !== "GROUP_DELETED") throw error;
}

/** `isCurrent` is false on a client that is offline, for which `synced` does not wait. */
export async function read(node: BaseNode, group: string): Promise<Seen & { readonly isCurrent: boolean }> {
  const counter = await node.open(idOf(group), gCounter).catch(unlessDeleted);
  if (node.login !== undefined) await counter?.synced().catch(unlessDeleted);
  const isCurrent = node.login === undefined || node.group(idOf(group))?.isCompared === true;
  const seen = seenIn(node, group, counter);
  counter?.close();
  return { ...seen, isCurrent };
}

async function write({ ledger, random }: FleetWorld, node: BaseNode, group: string): Promise<void> {
  const counter = await node.open(idOf(group), gCounter, { recreate: node.login === undefined });
  try {
    for (let left = 1 + random.int(2); left > 0; left--) {
      const [amount, epoch] = [ledger.amount(group), node.group(idOf(group))?.epoch ?? 1];
      if (amount === undefined) return;
      const options = node.login === undefined ? {} : { ack: { replicas: 1 }, timeoutMs: 10_000 };
      const written = counter.mutate((count) => count.increment(amount), options);
      // Without waiting, so that the snapshot shares the commit of the write.
      if (node.login === undefined && random.chance(0.4)) node.snapshot().catch(() => {});
      await written;
      ledger.acknowledge(group, epoch, amount);
      await sleep(random.between(1, 300));
    }
  } finally {
    counter.close();
  }
}

async function readFresh({ ledger }: FleetWorld, node: BaseNode, group: string): Promise<void> {
  const expected = ledger.expected(group);
  const seen = await read(node, group);
  if (seen.isCurrent) ledger.check("fresh", node.id, group, expected, seen);
}

/** Sums leave deleted groups out, so a client may count as synced just before it learns of a deletion. */
async function visit(world: FleetWorld): Promise<void> {
  const client = await world.client();
  await within(PATIENCE_MS, readFresh(world, client, world.random.pick([...LASTING, KEYED])));
  await client.close();
}

async function remove({ ledger }: FleetWorld, node: Node, group: string): Promise<void> {
  if (!(await node.find(idOf(group)))) return;
  const epoch = node.group(idOf(group))?.epoch ?? 1;
  const { fleet } = new NodeInternals(node);
  await fleet?.found(() => node.delete(idOf(group)));
  ledger.acknowledge(group, epoch + 1, 0);
}

/** Sends the same request to any servers, sometimes to two at once, until one answers. */
async function writeWithKey(world: FleetWorld): Promise<void> {
  const amount = world.ledger.amount(KEYED);
  if (amount === undefined) return;
  const attempt = async (node: Node): Promise<true> => {
    const [{ receipts }, id, name] = [new NodeInternals(node), idOf(KEYED), `key${amount}`];
    const counter = await node.open(id, gCounter);
    try {
      if ((await receipts.find(id, name)) === undefined) {
        counter.mutate((count) => count.increment(amount), { ack: "memory" });
        receipts.keep(id, name, "done");
      }
      await node.sync();
      return true;
    } finally {
      receipts.release(id, name);
      counter.close();
    }
  };
  for (let tries = 0; tries < 12 && !world.isOver; tries++) {
    const nodes = world.random.chance(0.3) ? [world.server(), world.server()] : [world.server()];
    const answers = await Promise.all(nodes.map((node) => within(PATIENCE_MS, attempt(node))));
    if (answers.includes(true)) return world.ledger.acknowledge(KEYED, 1, amount);
    await sleep(PATIENCE_MS / 2);
  }
}

/** Turns 2ⁿ − 1 into 2ⁿ⁺¹ − 1. Two writers that see the same value break that form. */
async function writeConditionally({ ledger }: FleetWorld, node: Node): Promise<void> {
  const release = await new NodeInternals(node).fleet?.lock(encodeGroupId(idOf(LOCKED)));
  try {
    const counter = await node.open(idOf(LOCKED), gCounter);
    const amount = counter.value() + 1;
    const written =
      ledger.amount(LOCKED) === undefined ? undefined : counter.mutate((count) => count.increment(amount));
    counter.close();
    await written;
    if (written !== undefined) ledger.acknowledge(LOCKED, 1, amount);
  } finally {
    await release?.();
  }
}

export const ACTIONS: readonly (readonly [weight: number, name: string, run: (world: FleetWorld) => Promise<void>])[] =
  [
    [6, "write", (world) => write(world, world.server(), world.random.pick([...LASTING, ...DELETED]))],
    [
      4,
      "client writes",
      (world) => write(world, world.random.pick(world.clients), world.random.pick([...LASTING, ...DELETED])),
    ],
    [4, "read", (world) => readFresh(world, world.server(), world.random.pick(GROUPS))],
    [1, "visit", visit],
    [1, "delete", (world) => remove(world, world.server(), world.random.pick(DELETED))],
    [2, "write with a key", writeWithKey],
    [2, "write conditionally", (world) => writeConditionally(world, world.server())],
  ];
