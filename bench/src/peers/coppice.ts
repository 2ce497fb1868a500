// A node as a host or a client of the comparison, whatever its transport.
// A node loads its engine when it starts. The other systems have loaded theirs before the time is taken.
// oxlint-disable-next-line import/no-unassigned-import -- see above
import "classic-level";
import { type Node, type NodeOptions, createNode, lwwMap, memoryStorage } from "coppice";
import { levelStorage } from "coppice/level";
import type { Client, Host, SharedMap, Value } from "./system.ts";

const TYPE = lwwMap<Value>();
export const DOMAIN = "m";

async function open(node: Node, id: string): Promise<SharedMap> {
  const replica = await node.open([DOMAIN, id], TYPE);
  return {
    set: (entries) =>
      void replica.mutate((map) => {
        for (const [key, value] of entries) map.set(key, value);
      }),
    get: (key) => replica.read((map) => map.get(key)),
    onChange: (listener) => void replica.subscribe(listener),
  };
}

/** Only the ids, as the other system lists them. `node.groups()` would also compute the status of each. */
async function list(node: Node): Promise<string[]> {
  const ids: string[] = [];
  for (let page = await node.listGroups(); page.length > 0;) {
    for (const { id } of page) ids.push(String(id.at(-1)));
    page = await node.listGroups({ after: [DOMAIN, ids.at(-1) ?? ""] });
  }
  return ids;
}

/** Stores in LevelDB, with a journal. */
export async function startHost(directory: string, options: NodeOptions): Promise<Host> {
  const node = await createNode({ ...options, types: [TYPE], storage: levelStorage(directory) });
  return {
    address: node.addresses()[0] ?? "",
    open: (id) => open(node, id),
    list: () => list(node),
    flush: () => node.sync(),
    close: () => node.close(),
  };
}

export async function startClient(address: string, options: NodeOptions): Promise<Client> {
  const node = await createNode({ ...options, types: [TYPE], storage: memoryStorage() });
  return {
    open: (id) => open(node, id),
    connect: async () => void (await node.connect(address)),
    async disconnect() {
      for (const { id } of node.peers()) await node.disconnect(id);
    },
  };
}
