// How each key-value store is started and reached. Every address is on loopback, and all other settings are the defaults.
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { pathToFileURL } from "node:url";
import type * as Http from "coppice/http-client";
import { PEERS_FOLDER } from "../peers/system.ts";

export interface Client {
  /** Resolves once two nodes have the value. */
  put(key: string, value: string): Promise<unknown>;
  putAll(entries: readonly (readonly [string, string])[]): Promise<unknown>;
  get(key: string): Promise<unknown>;
  /** Of a counter that is a group by itself. The other systems have none. */
  increment?(key: string): Promise<unknown>;
  isLeader?(): Promise<boolean>;
  close?(): Promise<void>;
}

export interface Place {
  readonly name: string;
  readonly data: string;
  readonly port: number;
  readonly peerPort: number;
}

export type Command = readonly [file: string, ...args: string[]];

export interface System {
  readonly name: string;
  /** Whether a write is synced to the disks of two nodes before it resolves. */
  readonly syncs: boolean;
  server(place: Place, all: readonly Place[]): Command;
  connect(place: Place, isFirst?: boolean): Promise<Client>;
  /** Prints the value of a key. Debian has no command for NATS. */
  get?(place: Place, key: string): Command;
}

export interface Coppice extends System {
  readonly bundle: string;
  http(place: Place): Http.HttpClient;
}

const url = (port: number): string => `http://127.0.0.1:${port}`;
const GROUP = "kv/all";
const ACK = { replicas: 1, durable: true };

/** @param bundle the folder `bundle` of a package */
export async function coppice(name: string, bundle: string): Promise<Coppice> {
  const library = (await import(pathToFileURL(join(bundle, "http-client.js")).href)) as typeof Http;
  const script = join(bundle, "bin.coppice.js");
  const http = ({ port, data }: Place): Http.HttpClient =>
    library.createHttpClient({
      urls: [url(port)],
      token: readFileSync(join(data, "token"), "utf8").trim(),
    });
  const invite = ({ data }: Place): string =>
    execFileSync(process.execPath, [script, "invite", "--data", data], { encoding: "utf8", stdio: "pipe" }).trim();
  return {
    name,
    // Release 0.6.0 does not sync at the node that takes the write.
    syncs: name !== "release",
    bundle,
    http,
    server: (place, [first = place]) => [
      process.execPath,
      script,
      "start",
      `--data=${place.data}`,
      `--http=127.0.0.1:${place.port}`,
      `--listen=/ip4/127.0.0.1/tcp/${place.peerPort}`,
      ...(place === first || existsSync(place.data) ? [] : [`--join=${invite(first)}`]),
    ],
    get: ({ data }, key) => [process.execPath, script, "get", GROUP, key, "--data", data],
    async connect(place) {
      const client = http(place);
      const putAll: Client["putAll"] = (entries) =>
        client.write(GROUP, {
          type: "lwwmap",
          ack: ACK,
          operations: entries.map((args) => ({ op: "set", args })),
        });
      return {
        putAll,
        put: (key, value) => putAll([[key, value]]),
        get: async (key) => (await client.read(GROUP, { key })).value,
        increment: (key) =>
          client.write(`counters/${key}`, { type: "gcounter", ack: ACK, operations: [{ op: "increment" }] }),
      };
    },
  };
}

export function etcd(): System {
  const [server, command] = [program("etcd"), program("etcdctl")];
  return {
    name: "etcd",
    syncs: true,
    server: ({ name, data, port, peerPort }, all) => [
      server,
      `--name=${name}`,
      `--data-dir=${data}`,
      ...["listen-client", "advertise-client"].map((kind) => `--${kind}-urls=${url(port)}`),
      ...["listen-peer", "initial-advertise-peer"].map((kind) => `--${kind}-urls=${url(peerPort)}`),
      `--initial-cluster=${all.map((each) => `${each.name}=${url(each.peerPort)}`).join(",")}`,
    ],
    get: ({ port }, key) => [command, "get", key, `--endpoints=${url(port)}`, "--consistency=s"],
    connect: peerClient("etcd"),
  };
}

export function nats(): System {
  const server = program("nats-server");
  return {
    name: "NATS",
    syncs: false,
    server: ({ name, data, port, peerPort }, all) => [
      server,
      `--server_name=${name}`,
      "--addr=127.0.0.1",
      `--port=${port}`,
      "--jetstream",
      `--store_dir=${data}`,
      "--cluster_name=bench",
      `--cluster=nats://127.0.0.1:${peerPort}`,
      `--routes=${all.map((each) => `nats://127.0.0.1:${each.peerPort}`).join(",")}`,
    ],
    connect: peerClient("nats"),
  };
}

/** The same systems on a disk whose sync takes so much longer. Compiles a program into `directory`. */
export function onSlowDisk(systems: readonly System[], delayMs: number, directory: string): System[] {
  const slow = join(directory, "slow-sync");
  execFileSync(program("cc"), ["-O2", "-o", slow, join(import.meta.dirname, "../../src/stores/slow-sync.c")]);
  return systems.map((system) => ({
    ...system,
    name: `${system.name}-slow`,
    server: (...where) => [slow, String(1000 * delayMs), ...system.server(...where)],
  }));
}

function peerClient(name: string): System["connect"] {
  return async ({ port }, isFirst) => {
    type Adapter = { connect(port: number, isFirst?: boolean): Promise<Client> };
    return await ((await import(new URL(`stores/${name}.mjs`, PEERS_FOLDER).href)) as Adapter).connect(port, isFirst);
  };
}

function program(name: string): string {
  const folders = [...(process.env["PATH"] ?? "").split(delimiter), "/usr/sbin"];
  const path = folders.map((folder) => join(folder, name)).find((each) => existsSync(each));
  if (path !== undefined) return path;
  console.error(`${name} was not found. On Debian: apt-get install etcd-server etcd-client nats-server gcc`);
  process.exit(2);
}
