// A server with a gateway, and its own clients, with default options.
import { type AnyCrdtType, createClient, createNode, memoryStorage } from "coppice";
import { startGateway, webSocketClients } from "coppice/http";
import { levelStorage } from "coppice/level";
import { webSocketTransport } from "coppice/websocket";
import { awareness, yjsDoc } from "coppice/yjs";
import * as Y from "yjs";
import type { Host } from "../ageing/system.ts";
import type { OpenEditor } from "./system.ts";

const TYPE = yjsDoc();

export async function startHost(directory: string, hasAutomerge: boolean): Promise<Host> {
  const types: AnyCrdtType[] = [hasAutomerge ? (await import("coppice/automerge")).automergeDoc() : TYPE];
  const clients = webSocketClients();
  const access = { identify: (id: string) => ({ id, rules: { write: [["d"], ["automerge"]] } }) };
  const node = await createNode({ types, storage: levelStorage(directory), clients, access });
  const gateway = await startGateway({ node, types, clients, port: 0 });
  return {
    address: gateway.url.replace("http", "ws"),
    flush: () => node.sync(),
    close: () => gateway.close().then(() => node.close()),
  };
}

export const openEditor: OpenEditor = async (address, credential, id) => {
  const transport = webSocketTransport([]);
  const node = await createClient({ types: [TYPE], storage: memoryStorage(), credential, transport });
  await node.connect(`${address}/v1/link`);
  const replica = await node.open(["d", id], TYPE);
  let isSynced = false;
  void replica.synced().then(() => (isSynced = true));
  return { Y, doc: replica.read(({ doc }) => doc), awareness: awareness(replica), isSynced: () => isSynced };
};
