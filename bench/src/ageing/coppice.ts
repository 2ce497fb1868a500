// Coppice as a system of the benchmark: clients or members, with tables, Yjs or Automerge documents.
import { webSocketClients } from "@coppice/replication/http";
import {
  type AnyCrdtType,
  type ClientOptions,
  type NodeOptions,
  createClient,
  createNode,
  memoryStorage,
  rowMap,
} from "coppice";
import { levelStorage } from "coppice/level";
import { webSocketTransport } from "coppice/websocket";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { AnyNode, Client, Document, Host, System, SystemName } from "./system.ts";

/** The document `id` is the group `[DOMAIN, id]`. */
export const DOMAIN = "d";

interface Kind {
  readonly type: AnyCrdtType;
  open(node: AnyNode, id: string): Promise<Document>;
}

/** Encrypts a type, or returns it as it is. */
type Wrap = <Type extends AnyCrdtType>(type: Type) => Type;

function table(wrap: Wrap): Kind {
  const type = wrap(rowMap());
  return {
    type,
    async open(node, id) {
      const replica = await node.open([DOMAIN, id], type);
      return {
        id,
        put: (entries) => void replica.mutate((map) => entries.forEach(([key, row]) => map.set(key, row))),
        has: (key) => replica.read((map) => map.has(key)),
      };
    },
  };
}

async function yjs(wrap: Wrap): Promise<Kind> {
  const type = wrap((await import("coppice/yjs")).yjsDoc());
  return {
    type,
    async open(node, id) {
      const doc = (await node.open([DOMAIN, id], type)).read((view) => view.doc);
      const map = doc.getMap("rows");
      return {
        id,
        put: (entries) => doc.transact(() => entries.forEach(([key, row]) => map.set(key, row))),
        has: (key) => map.has(key),
      };
    },
  };
}

async function automerge(): Promise<Kind> {
  const { ImmutableString } = await import("@automerge/automerge");
  const type = (await import("coppice/automerge")).automergeDoc<Record<string, unknown>>();
  return {
    type,
    async open(node, id) {
      const replica = await node.open([DOMAIN, id], type);
      return {
        id,
        put: (entries) =>
          void replica.mutate((mutator) => {
            mutator.change((doc) => {
              for (const [key, row] of entries) doc[key] = new ImmutableString(JSON.stringify(row));
            });
          }),
        has: (key) => replica.read(({ doc }) => doc[key] !== undefined),
      };
    },
  };
}

function hostOf(node: AnyNode, address: string): Host {
  return { address, flush: () => node.sync(), close: () => node.close() };
}

function clientOf(node: AnyNode, address: string, kind: Kind): Client {
  // A row may cut the link while it opens.
  const connect = (retries = 5): void =>
    void node.connect(address).catch(() => retries > 0 && setTimeout(connect, 500, retries - 1));
  let isDialled = false;
  return {
    node,
    connect: () => connect(),
    open(id) {
      if (!isDialled) connect();
      isDialled = true;
      return kind.open(node, id);
    },
    async disconnect() {
      for (const { id } of node.peers()) await node.disconnect(id);
    },
    close: () => node.close(),
  };
}

function withClients(kind: Kind, defaults: NodeOptions): System {
  return {
    async host(directory, options) {
      const clients = webSocketClients();
      const access = { identify: (id: string) => ({ id, rules: { delete: [[DOMAIN]] } }) };
      const node = await createNode({ ...defaults, storage: levelStorage(directory), clients, access, ...options });
      const server = createServer();
      await once(server.listen(0, "127.0.0.1", 4096), "listening");
      // Any host name, since a proxy stands before the server.
      server.on("upgrade", (request, socket, head) =>
        clients.upgrade(request, socket, head, { hosts: [request.headers.host ?? ""] }),
      );
      return hostOf(node, `ws://127.0.0.1:${(server.address() as AddressInfo).port}/`);
    },
    async client(address, options) {
      const own = { storage: memoryStorage(), credential: "ann", transport: webSocketTransport([]) };
      return clientOf(await createClient({ ...defaults, ...own, ...options } as ClientOptions), address, kind);
    },
  };
}

async function withMembers(kind: Kind, defaults: NodeOptions): Promise<System> {
  const { libp2pTransport } = await import("coppice/libp2p");
  // Members that learned the host's own address would bypass the proxy.
  const common = { ...defaults, peerExchange: false };
  return {
    async host(directory, options) {
      const transport = libp2pTransport({ listen: ["/ip4/127.0.0.1/tcp/0"], allow: "any" });
      const node = await createNode({ ...common, storage: levelStorage(directory), transport, ...options });
      return hostOf(node, node.addresses()[0] ?? "");
    },
    client: async (address, options) =>
      clientOf(
        await createNode({ storage: memoryStorage(), ...common, transport: libp2pTransport(), ...options }),
        address,
        kind,
      ),
  };
}

export async function coppice(name: SystemName): Promise<System> {
  const crypto = name.includes("-sealed-") ? await import("coppice/sealed") : undefined;
  const wrap: Wrap = (type) => (crypto?.sealed(type, [new Uint8Array(32)]) as AnyCrdtType as typeof type) ?? type;
  const kind = name.endsWith("-table") ? table(wrap) : await (name.endsWith("-yjs") ? yjs(wrap) : automerge());
  if (crypto !== undefined) {
    // The server has no key.
    const server = withClients(kind, { types: [crypto.sealedLog] });
    return { ...withClients(kind, { types: [kind.type] }), host: (...given) => server.host(...given) };
  }
  return await (name.startsWith("member-") ? withMembers : withClients)(kind, { types: [kind.type] });
}
