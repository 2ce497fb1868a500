// What the rows need of each system.
import type { NodeOptions, createClient } from "coppice";
import { PEERS_FOLDER } from "../peers/system.ts";
import type { Figure } from "../replication/figure.ts";

/** `coppice-*` are a server and its clients over WebSockets; `member-*` are members over libp2p, with TLS. */
export const SYSTEMS = [
  "coppice-table",
  "coppice-yjs",
  "coppice-automerge",
  "member-table",
  "member-yjs",
  "member-automerge",
  "y-websocket",
  "hocuspocus",
  "automerge-repo",
] as const;
/** Encrypted groups, which only some rows measure. The byte goals do not apply to them. */
export const SEALED_SYSTEMS = ["coppice-sealed-table", "coppice-sealed-yjs"] as const;
export type SystemName = (typeof SYSTEMS)[number] | (typeof SEALED_SYSTEMS)[number];

/** A measurement. `select` returns those of the given systems that `--systems` allows. */
export type Row = (select: (...names: SystemName[]) => SystemName[]) => Promise<Figure[]>;

/** What members and clients have in common. */
export type AnyNode = Awaited<ReturnType<typeof createClient>>;

export type Entry = readonly [key: string, row: Readonly<Record<string, Uint8Array | string | number | boolean>>];

/** A group or document with rows by key. */
export interface Document {
  /** Other clients open the document by this id; automerge-repo chooses its own. */
  readonly id: string;
  /** Writes the rows as one change. */
  put(entries: readonly Entry[]): void;
  /** Writes each row as another writer would. Only the Yjs peers have it. */
  putAsWriters?(entries: readonly Entry[]): void;
  has(key: string): boolean;
}

/** Holds its documents in memory. It connects at the first `open`, and reconnects after a cut as its system does. */
export interface Client {
  /** Only Coppice has one. */
  readonly node?: AnyNode;
  /** The content may arrive later. */
  open(id: string): Promise<Document>;
  disconnect(): Promise<void>;
  /** Starts to connect after `disconnect`. */
  connect(): void;
  close(): Promise<void>;
}

/** Stores on disk, with the defaults of its system. */
export interface Host {
  readonly address: string;
  /** Resolves when pending writes are in the storage. */
  flush(): Promise<void>;
  close(): Promise<void>;
}

/** Only Coppice takes the options. Those of a host are sent to its process as JSON. */
export interface System {
  host(directory: string, options: NodeOptions): Promise<Host>;
  client(address: string, options: NodeOptions): Promise<Client>;
}

export function isOurs(name: SystemName): boolean {
  return /^(coppice|member)-/.test(name);
}

export async function load(name: SystemName): Promise<System> {
  if (isOurs(name)) return await (await import("./coppice.ts")).coppice(name);
  return ((await import(new URL(`ageing/${name}.mjs`, PEERS_FOLDER).href)) as { system: System }).system;
}
