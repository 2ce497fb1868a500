// A PostgreSQL server for fleets, and a PgBouncer in transaction mode before it, both on loopback. Also a global setup of vitest.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestProject } from "vitest/node";
import { type PostgresServer, PGBOUNCER, hasPostgres, postgresUrl, startPostgres } from "./postgres-server.ts";
import { isInstalled } from "./reverse-proxy.ts";
import { unusedPort } from "./ports.ts";

export const canRunFleets: boolean = hasPostgres && existsSync(PGBOUNCER) && isInstalled("nginx");
export const NO_FLEETS = "needs PostgreSQL, PgBouncer and nginx";

export interface FleetPorts {
  readonly direct: number;
  readonly pooled: number;
}

export interface FleetDatabase extends FleetPorts, Pick<PostgresServer, "sql" | "stop" | "start"> {
  remove(): Promise<void>;
}

declare module "vitest" {
  interface ProvidedContext {
    fleetPorts: FleetPorts | undefined;
  }
}

export function fleetUrl(port: number, schema: string): string {
  return `${postgresUrl(port)}&schema=${schema}`;
}

export async function startFleetDatabase(): Promise<FleetDatabase> {
  const work = mkdtempSync(join(tmpdir(), "coppice-fleet-"));
  chmodSync(work, 0o755);
  const { port: direct, asOwner, sql, stop, start } = await startPostgres(work);
  const pooled = await unusedPort();
  const database = `postgres = host=127.0.0.1 port=${direct} user=test password=test-secret`;
  const settings = ["listen_addr = 127.0.0.1", `listen_port = ${pooled}`, "unix_socket_dir =", "auth_type = any"];
  const pooling = ["pool_mode = transaction", "default_pool_size = 8", "server_login_retry = 0", "log_connections = 0"];
  writeFileSync(`${work}/pgbouncer`, ["[databases]", database, "[pgbouncer]", ...settings, ...pooling, ""].join("\n"));
  const bouncer = spawn(PGBOUNCER, [`${work}/pgbouncer`], { ...asOwner, stdio: ["ignore", "ignore", "pipe"] });
  const exited = once(bouncer, "exit");
  await new Promise((resolve, reject) => {
    let log = "";
    bouncer.stderr.on("data", (chunk: Buffer) => (log += String(chunk)).includes("process up") && resolve(undefined));
    void exited.then(() => reject(new Error(`PgBouncer did not start: ${log}`)));
  });
  return {
    direct,
    pooled,
    sql,
    stop,
    start,
    async remove() {
      bouncer.kill("SIGKILL");
      await Promise.allSettled([exited, stop("immediate")]);
      rmSync(work, { recursive: true, force: true, maxRetries: 5 });
    },
  };
}

export async function setup(project: TestProject): Promise<() => Promise<void>> {
  const database = canRunFleets ? await startFleetDatabase() : undefined;
  project.provide("fleetPorts", database && { direct: database.direct, pooled: database.pooled });
  return async () => await database?.remove();
}
