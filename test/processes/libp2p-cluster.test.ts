import { createNode } from "coppice";
import type { GroupId } from "coppice";
import { levelStorage } from "coppice/level";
import { libp2pTransport } from "coppice/libp2p";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { type NodeProcess, type ReplicaState, type TypeName, startNode } from "../support/node-process.ts";
import { temporaryDirectory } from "../support/temporary.ts";

const BOOK: GroupId = ["cluster", "book"];
/** So long that whatever arrives was passed on by gossip, or compared when a link came up. */
const NEVER_MS = 2 ** 31 - 1;

interface Member {
  readonly data: string;
  readonly id: string;
  /** Where the others find it; known after its first start. */
  address: string | undefined;
}

/** A directory with an identity, so that others can admit the node before it runs. */
async function member(folder: string, name: string): Promise<Member> {
  const data = join(folder, name);
  const node = await createNode({ types: [], storage: levelStorage(data), transport: libp2pTransport() });
  await node.close();
  return { data, id: node.id, address: undefined };
}

async function members(count: number): Promise<Member[]> {
  const folder = temporaryDirectory("cluster");
  return await Promise.all(Array.from({ length: count }, (_, index) => member(folder, String(index))));
}

/** Starts a member that dials and admits its neighbours and nobody else; at its old address when it has one. */
async function start(self: Member, neighbours: readonly Member[]): Promise<NodeProcess> {
  const node = await startNode({
    data: self.data,
    listen: [self.address?.replace(/\/p2p\/.*/, "") ?? "/ip4/127.0.0.1/tcp/0"],
    peers: neighbours.flatMap(({ address }) => address ?? []),
    allow: neighbours.map(({ id }) => id),
    types: ["book"],
    syncIntervalMs: NEVER_MS,
  });
  expect(node.id).toBe(self.id);
  self.address = node.address;
  return node;
}

function others(all: readonly Member[], index: number): Member[] {
  return all.filter((_, other) => other !== index);
}

async function startAll(all: readonly Member[]): Promise<NodeProcess[]> {
  const nodes: NodeProcess[] = [];
  for (const [index, self] of all.entries()) nodes.push(await start(self, others(all, index)));
  for (const [index, node] of nodes.entries()) {
    const expected = others(all, index).map(({ id }) => id);
    await expect.poll(async () => await linked(node)).toEqual(expected.toSorted());
  }
  return nodes;
}

async function linked(node: NodeProcess): Promise<string[]> {
  return (await node.peers()).map(({ id }) => id).toSorted();
}

/** Waits until all nodes have the same content; returns it. */
async function converged(nodes: readonly NodeProcess[], id: GroupId, type: TypeName): Promise<ReplicaState> {
  const digests = async (): Promise<number> => {
    const states = await Promise.all(nodes.map((node) => node.state(id, type)));
    return new Set(states.map(({ digest }) => digest)).size;
  };
  await expect.poll(digests, { interval: 50 }).toBe(1);
  const [first, ...rest] = await Promise.all(nodes.map((node) => node.state(id, type)));
  if (first === undefined) throw new TypeError("no nodes");
  for (const state of rest) expect(state).toEqual(first);
  return first;
}

function add(node: NodeProcess, key: string): Promise<string> {
  return node.mutate(BOOK, "book", [
    ["entries.set", key, node.id],
    ["count.increment", 1],
  ]);
}

describe("three nodes in a mesh", () => {
  test("converge under writes on every node, and again after one was killed and has restarted", async () => {
    const all = await members(3);
    const nodes = await startAll(all);
    const [a, b, c] = nodes as [NodeProcess, NodeProcess, NodeProcess];
    await Promise.all(nodes.flatMap((node, index) => Array.from({ length: 20 }, (_, n) => add(node, `${index}-${n}`))));
    await converged(nodes, BOOK, "book");
    expect(await c.value(BOOK, "book")).toMatchObject({ count: 60 });

    // What a node has acknowledged before it is killed is there afterwards; its last writes may have reached nobody.
    await add(b, "acknowledged");
    const unacknowledged = Array.from({ length: 20 }, (_, n) => add(b, `perhaps-${n}`).catch(() => "killed"));
    await b.kill();
    await Promise.all(unacknowledged);
    await Promise.all([add(a, "meanwhile-a"), add(c, "meanwhile-c")]);

    const again = await start(all[1] as Member, others(all, 1));
    const report = await again.recover();
    expect(report).toMatchObject({ recovered: 1, degraded: [], failed: [] });
    await Promise.all([add(a, "after-a"), add(again, "after-b"), add(c, "after-c")]);
    await converged([a, again, c], BOOK, "book");
    const value = (await c.value(BOOK, "book")) as { entries: Record<string, string>; count: number };
    expect(value.entries).toMatchObject({
      acknowledged: b.id,
      "meanwhile-a": a.id,
      "after-b": b.id,
      "after-c": c.id,
    });
    expect(value.count).toBe(Object.keys(value.entries).length);
    // Nobody else had to restart: the links came back by themselves.
    expect(await linked(a)).toEqual([b.id, c.id].toSorted());
  });
});
