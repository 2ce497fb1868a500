import { execFile } from "node:child_process";
import { appendFileSync, existsSync, readdirSync, statSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { unusedPort } from "./ports.ts";

const run = promisify(execFile);
const VERSIONS = "/usr/lib/postgresql";
const bin = existsSync(VERSIONS) ? `${VERSIONS}/${readdirSync(VERSIONS).toSorted().at(-1)}/bin` : "";
// This file also runs from `dist`, which has no scripts.
const SCRIPT = fileURLToPath(import.meta.url).replace(/(dist\/)?support\/[^/]+$/, "services/start-postgres.sh");

export const hasPostgres: boolean = existsSync(`${bin}/initdb`);
export const PSQL: string = `${bin}/psql`;
export const PGBOUNCER = "/usr/sbin/pgbouncer";

export interface PostgresServer {
  readonly port: number;
  readonly data: string;
  /** For running a program as the owner of the database. */
  readonly asOwner: { readonly uid: number; readonly gid: number; readonly cwd: string };
  sql(text: string): Promise<string>;
  /** `immediate` is a crash. */
  stop(mode: "fast" | "immediate"): Promise<void>;
  start(): Promise<void>;
}

export function postgresUrl(port: number): string {
  return `postgres://test:test-secret@127.0.0.1:${port}/postgres?sslmode=disable`;
}

/** Starts a new server on loopback, with its files in `work`, which other users must be able to enter. */
export async function startPostgres(work: string): Promise<PostgresServer> {
  const port = await unusedPort();
  await run(SCRIPT, [`${work}/pg`, String(port)], { cwd: work });
  return serverAt(work, `${work}/pg/data`, port);
}

/** Starts a copy of a server, which follows it through the port `way`. */
export async function startStandby({ asOwner }: PostgresServer, way: number): Promise<PostgresServer> {
  const port = await unusedPort();
  const data = `${asOwner.cwd}/pg/standby${port}`;
  await run(`${bin}/pg_basebackup`, ["-D", data, "-d", postgresUrl(way), "-R", "-N", "-c", "fast"], asOwner);
  const standby = serverAt(asOwner.cwd, data, port);
  await standby.start();
  return standby;
}

/** Returns a function that starts the backup as a new server, which recovers up to a time and then promotes itself. */
export async function takeBaseBackup(primary: PostgresServer): Promise<(time: Date) => Promise<PostgresServer>> {
  const { asOwner } = primary;
  const port = await unusedPort();
  const data = `${asOwner.cwd}/pg/backup${port}`;
  // The primary's own log serves as the archive.
  await primary.sql("ALTER SYSTEM SET wal_keep_size = '256MB'");
  await primary.sql("SELECT pg_reload_conf()");
  await run(`${bin}/pg_basebackup`, ["-D", data, "-d", postgresUrl(primary.port), "-N", "-c", "fast"], asOwner);
  return async (time) => {
    await primary.sql("SELECT pg_switch_wal()");
    const settings = [
      `restore_command = 'cp ${primary.data}/pg_wal/%f %p'`,
      `recovery_target_time = '${time.toISOString().replace("T", " ").replace("Z", "+00")}'`,
      "recovery_target_action = promote",
    ];
    appendFileSync(`${data}/postgresql.auto.conf`, `${settings.join("\n")}\n`);
    await run("touch", [`${data}/recovery.signal`], asOwner);
    const server = serverAt(asOwner.cwd, data, port);
    await server.start();
    return server;
  };
}

export async function sqlAt(port: number, text: string): Promise<string> {
  return (await run(PSQL, ["-XAtc", text, postgresUrl(port)])).stdout.trim();
}

function serverAt(work: string, data: string, port: number): PostgresServer {
  const { uid, gid } = statSync(data);
  const asOwner = { uid, gid, cwd: work };
  const control = async (...args: string[]): Promise<void> =>
    void (await run(`${bin}/pg_ctl`, ["-D", data, "-w", "-t", "180", "-l", `${work}/pg/log`, ...args], asOwner));
  return {
    port,
    asOwner,
    data,
    sql: (text) => sqlAt(port, text),
    stop: (mode) => control("-m", mode, "stop"),
    start: () => control("-o", `-h 127.0.0.1 -p ${port} -k '' -c fsync=off`, "start"),
  };
}
