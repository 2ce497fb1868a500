// One server of the benchmark, which answers the calls of its parent.
import { NodeInternals } from "@coppice/replication/internal";
import { type NodeOptions, type ReplicaOf, createNode, gCounter, lwwMap } from "coppice";
import { postgresFleet, postgresStorage } from "coppice/postgres";
import { cpuNs, nowNs } from "../replication/figure.ts";
import { heapBytes } from "../replication/heap.ts";
import { sent } from "./statements.ts";

export interface ServerSettings {
  readonly url: string;
  readonly schema: string;
  /** A single node on `postgresStorage`, for comparison. */
  readonly isSingle?: boolean;
  /** Whether it serves clients and editors. */
  readonly hasUsers?: boolean;
  readonly options?: Pick<NodeOptions, "idleGraceMs" | "snapshotIntervalMs">;
}

const { url, schema, isSingle, hasUsers, options } = JSON.parse(process.argv[2] ?? "") as ServerSettings;
const map = lwwMap<string | number>();
const place =
  isSingle === true ? { storage: postgresStorage(url, { schema }) } : { fleet: postgresFleet(url, { schema }) };
const http = hasUsers === true ? await import("coppice/http") : undefined;
const types = [map, gCounter, ...(http === undefined ? [] : [(await import("coppice/yjs")).yjsDoc({ body: "text" })])];
const users = http && {
  clients: http.webSocketClients(),
  access: { identify: (id: string) => ({ id, rules: { write: [["counts"], ["docs"]] } }) },
};
const beforeNs = cpuNs();
const node = await createNode({ types, ...place, ...users, ...options });
const startNs = cpuNs() - beforeNs;
const gateway = users && (await http?.startGateway({ node, types, clients: users.clients }));
const { fleet, receipts } = new NodeInternals(node);
const held = new Map<string, ReplicaOf<typeof map>>();
const delaysNs: number[] = [];
let written = 0;

function replicaOf(name: string): ReplicaOf<typeof map> {
  const replica = held.get(name);
  if (replica === undefined) throw new TypeError(`${name} is not held`);
  return replica;
}

async function write(replica: ReplicaOf<typeof map>): Promise<void> {
  await replica.mutate((fields) => fields.set(`k${written++ % 7}`, `a value of about forty bytes, no ${written}`));
}

export interface Calls {
  stats(): { cpuNs: number; startNs: number; statements: number; polls: number; followed: number };
  /** For WebSockets. */
  address(): string;
  heapBytes(): Promise<number>;
  hold(names: readonly string[]): Promise<void>;
  write(names: readonly string[]): Promise<void>;
  /** How many events the held groups have, after a round. */
  events(): Promise<number>;
  /** Opens and closes groups, and writes to every tenth. */
  use(names: readonly string[]): Promise<void>;
  stamp(name: string): Promise<void>;
  listen(name: string): void;
  delaysNs(): number[];
  /** Increments a counter once for each key. */
  count(name: string, key: string): Promise<void>;
  total(name: string): Promise<number>;
  close(): Promise<void>;
}

const calls: Calls = {
  stats: () => ({ cpuNs: cpuNs(), startNs, ...sent, followed: fleet?.stats().followed ?? 0 }),
  address: () => gateway?.url.replace("http", "ws") ?? "",
  heapBytes,
  async hold(names) {
    await Promise.all(names.map(async (name) => held.set(name, await node.open(["g", name], map))));
  },
  async write(names) {
    await Promise.all(names.map((name) => write(replicaOf(name))));
  },
  async events() {
    await fleet?.round();
    return [...node.groups()].reduce((sum, { events }) => sum + events, 0);
  },
  async use(names) {
    const replicas = await Promise.all(names.map((name) => node.open(["g", name], map)));
    await Promise.all(replicas.filter((_, index) => index % 10 === 0).map(write));
    for (const replica of replicas) replica.close();
  },
  async stamp(name) {
    await replicaOf(name).mutate((fields) => fields.set("at", nowNs()));
  },
  listen: (name) => void replicaOf(name).subscribe(({ value }) => void delaysNs.push(nowNs() - Number(value["at"]))),
  delaysNs: () => delaysNs,
  async count(name, key) {
    const id = ["counts", name];
    const counter = await node.open(id, gCounter);
    try {
      if ((await receipts.find(id, key)) !== undefined) return await node.sync();
      const counted = counter.mutate((count) => count.increment(1));
      receipts.keep(id, key, "");
      await counted;
    } finally {
      receipts.release(id, key);
      counter.close();
    }
  },
  total: async (name) => (await node.open(["counts", name], gCounter)).value(),
  close: () => node.close(),
};

process.on("message", ([id, name, ...values]: [number, keyof Calls, ...unknown[]]) => {
  Promise.resolve()
    .then((): unknown => Reflect.apply(Reflect.get(calls, name), calls, values))
    .then(
      (result) => process.send?.([id, result]),
      (error: unknown) => process.send?.([id, undefined, String(error)]),
    );
});
process.on("disconnect", () => process.exit());
process.send?.([0]);
