// Starts PostgreSQL, Redis and the servers of the two systems, all on loopback.
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { chmodSync, existsSync, readFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { PEERS_FOLDER } from "../peers/system.ts";
import { COMMAND, cpuMsOf, firstLine, stop } from "../servers.ts";

const START_POSTGRES = fileURLToPath(new URL("../../../test/services/start-postgres.sh", import.meta.url));

export interface Editor {
  /** Appends one character and moves the cursor. */
  type(): void;
  length(): number;
  /** How many of its own keystrokes the server has acknowledged. */
  confirmed(): number;
  close(): void;
}

export interface EditorServer extends AsyncDisposable {
  readonly url: string;
  readonly pid: number;
  kill(): Promise<void>;
}

export interface EditorSystem {
  readonly name: string;
  start(): Promise<EditorServer>;
  connect(url: string, document: string): Promise<Editor>;
}

export interface Services extends AsyncDisposable {
  readonly postgres: string;
  readonly redisPort: number;
  /** CPU time so far. */
  postgresMs(): number;
  redisMs(): number;
}

export async function startServices(directory: string): Promise<Services> {
  if (spawnSync("redis-server", ["--version"]).status !== 0) {
    throw new Error("Hocuspocus needs redis-server on the path: install the package of that name");
  }
  const [port, redisPort] = [await freePort(), await freePort()];
  chmodSync(directory, 0o755);
  execFileSync(START_POSTGRES, [`${directory}/postgres`, String(port), "on"], { cwd: directory });
  const pidFile = `${directory}/postgres/data/postmaster.pid`;
  const postmaster = Number.parseInt(readFileSync(pidFile, "utf8"), 10);
  const redis = spawn("redis-server", ["--bind", "127.0.0.1", "--port", String(redisPort), "--save", ""]);
  await firstLine(redis, (line) => line.includes("Ready to accept"));
  return {
    postgres: `postgres://test:test-secret@127.0.0.1:${port}/postgres`,
    redisPort,
    postgresMs: () => familyCpuMs(postmaster),
    redisMs: () => cpuMsOf(redis.pid ?? 0),
    async [Symbol.asyncDispose]() {
      process.kill(postmaster, "SIGINT");
      await stop(redis);
      for (let looks = 0; looks < 300 && existsSync(pidFile); looks++) await sleep(100);
    },
  };
}

export async function systemsOn({ postgres, redisPort }: Services): Promise<EditorSystem[]> {
  type Connect = (url: string, document: string, token?: string) => Promise<Editor>;
  const editors = new URL("fleet-editors.mjs", PEERS_FOLDER).href;
  const { coppice, hocuspocus } = (await import(editors)) as Record<"coppice" | "hocuspocus", Connect>;
  const token = randomBytes(32).toString("hex");
  const theirs = fileURLToPath(new URL("fleet-hocuspocus.mjs", PEERS_FOLDER));
  return [
    {
      name: "Coppice",
      start: () => startServer([COMMAND, "start", "--fleet", postgres, "--http", "127.0.0.1:0"], token),
      connect: (url, document) => coppice(url, document, token),
    },
    { name: "Hocuspocus", start: () => startServer([theirs, postgres, String(redisPort)], token), connect: hocuspocus },
  ];
}

async function startServer(args: readonly string[], token: string): Promise<EditorServer> {
  const env = { ...process.env, COPPICE_TOKEN: token };
  const child = spawn(process.execPath, args, { env, stdio: ["ignore", "pipe", "inherit"] });
  const { url } = JSON.parse(await firstLine(child, (line) => line.includes('"event":"ready"'))) as { url: string };
  const kill = (): Promise<void> => stop(child, "SIGKILL");
  return { url: url.replace("http", "ws"), pid: child.pid ?? 0, kill, [Symbol.asyncDispose]: kill };
}

/** Of a process, its children, and those that have exited. */
function familyCpuMs(pid: number): number {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").split(" ").filter(Boolean).map(Number);
  const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1]?.split(" ") ?? [];
  const exitedMs = 10 * (Number(fields[13]) + Number(fields[14]));
  return [pid, ...children].reduce((total, one) => total + (cpuMsOf(one) || 0), exitedMs);
}

async function freePort(): Promise<number> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  await once(server.close(), "close");
  return port;
}
