// What the comparison needs of each system, in the words that all of them share.
export type Value = number | string;

/** A map of a group or document, as this process has it. */
export interface SharedMap {
  /** One change: an event or a transaction of its own. */
  set(entries: readonly (readonly [key: string, value: Value])[]): void;
  get(key: string): Value | undefined;
  /** Calls the listener after changes, whoever made them. */
  onChange(listener: () => void): void;
  /** Frees the memory of a map, without any effect on what is stored. */
  free?(): void;
}

/** The process that stores maps and serves them; it uses them, too. */
export interface Host {
  readonly address: string;
  /** Of systems that choose the id of a new map themselves. */
  newId?(): string;
  /** A stored map, or a new one. */
  open(id: string): Promise<SharedMap>;
  /** The ids of all stored maps. Only the systems of the row `listing` have it. */
  list?(): Promise<string[]>;
  /** Resolves when everything written is in the storage. */
  flush(): Promise<void>;
  close(): Promise<void>;
}

/** A process that holds maps of a host in memory. */
export interface Client {
  connect(): Promise<void>;
  disconnect(): Promise<void>;
  /** What the map holds may come later. */
  open(id: string): Promise<SharedMap>;
}

export interface System {
  host(directory: string): Promise<Host>;
  /** Not connected yet. */
  client(address: string): Promise<Client>;
}

/** The other systems have their code and their dependencies here, outside the workspace. */
export const PEERS_FOLDER: URL = new URL("../../peers/", import.meta.url);

export const OURS = ["coppice", "coppice-at-once", "coppice-clients", "coppice-snapshots"] as const;
export const PEERS = ["yjs", "hocuspocus", "loro", "automerge-repo"] as const;

export type SystemName = (typeof OURS | typeof PEERS)[number];

export function isOurs(name: string): name is (typeof OURS)[number] {
  return name.startsWith("coppice");
}

const HOST_OPTIONS = {
  coppice: {},
  "coppice-at-once": { publish: "at-once" },
  "coppice-snapshots": { durability: "snapshot" },
} as const;

/** Loads nothing but the system that is asked for. */
export async function load(name: SystemName): Promise<System> {
  if (name === "coppice-clients") return (await import("./coppice-clients.ts")).system;
  if (isOurs(name)) return (await import("./coppice-members.ts")).members(HOST_OPTIONS[name]);
  return ((await import(new URL(`${name}.mjs`, PEERS_FOLDER).href)) as { system: System }).system;
}
