// The clients of `bench/src/editors.ts` that are not ours.
import { setTimeout as sleep } from "node:timers/promises";
import { WebSocket } from "ws";
import { Y } from "./ageing/y-document.mjs";

const { HocuspocusProvider, HocuspocusProviderWebsocket } = await import("@hocuspocus/provider");
const { WebsocketProvider } = await import("y-websocket");

// Each provider of y-websocket listens for the end of the process.
process.setMaxListeners(0);

function yWebsocket(url, name, protocols) {
  const options = { WebSocketPolyfill: WebSocket, disableBc: true, protocols };
  const provider = new WebsocketProvider(url, name, new Y.Doc(), options);
  return { Y, doc: provider.doc, awareness: provider.awareness, isSynced: () => provider.synced };
}

export const clients = {
  "coppice-gateway": async (address, user, id) =>
    yWebsocket(`${address}/v1/yjs`, `d/${id}`, ["coppice", `bearer.${user}`]),
  "y-websocket": async (address, _user, id) => yWebsocket(address, id, []),
  async hocuspocus(url, _user, name) {
    const socket = new HocuspocusProviderWebsocket({ url, WebSocketPolyfill: WebSocket });
    const provider = new HocuspocusProvider({ websocketProvider: socket, name, document: new Y.Doc() });
    provider.attach();
    return { Y, doc: provider.document, awareness: provider.awareness, isSynced: () => provider.isSynced };
  },
  async uploadAutomerge(url, saved) {
    const { getHeads, decodeSyncMessage } = await import("@automerge/automerge");
    const { Repo } = await import("@automerge/automerge-repo");
    const { WebSocketClientAdapter } = await import("@automerge/automerge-repo-network-websocket");
    const adapter = new WebSocketClientAdapter(url);
    let theirs = [];
    adapter.on("message", ({ type, data }) => void (type === "sync" && (theirs = decodeSyncMessage(data).heads)));
    const [head] = getHeads(new Repo({ network: [adapter] }).import(saved).doc());
    while (!theirs.includes(head)) await sleep(10);
  },
};
