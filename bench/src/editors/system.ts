// What the rows need of each system.
import type * as Yjs from "yjs";
import type { Host } from "../ageing/system.ts";
import { PEERS_FOLDER } from "../peers/system.ts";

/** One server of Coppice serves both its own clients and, through its gateway, those of y-websocket and automerge-repo. */
export const SYSTEMS = ["coppice-clients", "coppice-gateway", "y-websocket", "hocuspocus", "automerge-repo"] as const;
export type SystemName = (typeof SYSTEMS)[number];

/** One user with a connection of its own and one Yjs document, whose content may arrive later. */
export interface Editor {
  /** The copy of Yjs that `doc` belongs to. */
  readonly Y: typeof Yjs;
  readonly doc: Yjs.Doc;
  readonly awareness: { setLocalStateField(field: string, value: unknown): void };
  isSynced(): boolean;
}

export type OpenEditor = (address: string, user: string, id: string) => Promise<Editor>;

/** The clients that are not ours. */
interface OtherClients extends Record<Exclude<SystemName, "coppice-clients" | "automerge-repo">, OpenEditor> {
  /** Uploads a saved Automerge document, and resolves when the server reports that it has all of it. */
  uploadAutomerge(url: string, saved: Uint8Array): Promise<void>;
}

export async function otherClients(): Promise<OtherClients> {
  return ((await import(new URL("editors.mjs", PEERS_FOLDER).href)) as { clients: OtherClients }).clients;
}

export async function editorsOf(name: Exclude<SystemName, "automerge-repo">): Promise<OpenEditor> {
  return name === "coppice-clients" ? (await import("./coppice.ts")).openEditor : (await otherClients())[name];
}

export async function startHost(name: SystemName, directory: string, hasAutomerge: boolean): Promise<Host> {
  if (name === "coppice-clients" || name === "coppice-gateway")
    return await (await import("./coppice.ts")).startHost(directory, hasAutomerge);
  const { system } = (await import(new URL(`ageing/${name}.mjs`, PEERS_FOLDER).href)) as {
    system: { host(directory: string): Promise<Host> };
  };
  return await system.host(directory);
}
