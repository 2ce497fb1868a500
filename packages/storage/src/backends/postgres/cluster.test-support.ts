// A PostgreSQL server and PgBouncer on loopback, for tests that reconfigure or stop them.
import { execFile, spawn, spawnSync } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { chmodSync, chownSync, existsSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { Client } from "pg";
import { expect, onTestFinished } from "vitest";

const run = promisify(execFile);
const VERSIONS = "/usr/lib/postgresql";
const START = fileURLToPath(new URL("../../../../../test/services/start-postgres.sh", import.meta.url));
const PGBOUNCER = "/usr/sbin/pgbouncer";
const bin = existsSync(VERSIONS) ? `${VERSIONS}/${readdirSync(VERSIONS).toSorted().at(-1)}/bin` : "";

export const hasPostgres = existsSync(`${bin}/initdb`) && spawnSync("openssl", ["version"]).status === 0;
export const hasPgBouncer = existsSync(PGBOUNCER);

/** The port is below those that the system assigns, so no connection takes it before the server starts. */
export async function freePort(): Promise<number> {
  for (let attempt = 0; attempt < 100; attempt++) {
    const port = randomInt(12_000, 32_000);
    const server = createServer().listen(port, "127.0.0.1");
    if ((await once(server, "listening").catch(() => undefined)) === undefined) continue;
    await once(server.close(), "close");
    return port;
  }
  throw new Error("found no free port");
}

export async function query(address: string, text: string): Promise<readonly Record<string, unknown>[]> {
  const client = new Client(address);
  await client.connect();
  try {
    return (await client.query<Record<string, unknown>>(text)).rows;
  } finally {
    await client.end();
  }
}

/** A server with a self-signed certificate for `localhost`, and a socket in `directory`. */
export async function startCluster() {
  const work = mkdtempSync(`${tmpdir()}/coppice-pg-`);
  chmodSync(work, 0o755);
  const [directory, data, port] = [`${work}/pg`, `${work}/pg/data`, await freePort()];
  await run(START, [directory, String(port)], { cwd: work });
  const { uid, gid } = statSync(data);
  const asOwner = { uid, gid, cwd: work };
  const control = (...args: string[]) =>
    run(`${bin}/pg_ctl`, ["-D", data, "-w", "-l", `${directory}/log`, ...args], asOwner);
  const address = `postgres://test:test-secret@127.0.0.1:${port}/postgres?sslmode=disable`;
  const certify = async (path: string, name: string): Promise<void> => {
    const args = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=${name} -addext subjectAltName=DNS:${name}`;
    await run("openssl", [...args.split(" "), "-keyout", `${path}.key`, "-out", `${path}.crt`]);
  };
  await Promise.all([certify(`${data}/server`, "localhost"), certify(`${work}/client`, "certified")]);
  chownSync(`${data}/server.key`, uid, gid);
  const start = async (ssl = "on"): Promise<void> => {
    await control(
      "-o",
      `-h 127.0.0.1 -p ${port} -k ${directory} -c fsync=off -c ssl=${ssl} -c ssl_ca_file=${work}/client.crt`,
      "start",
    );
  };
  const stop = async (): Promise<void> => void (await control("-m", "fast", "stop"));
  await query(address, "CREATE USER tls_only SUPERUSER PASSWORD 'a+b?c#d e'");
  await query(
    address,
    "CREATE USER clear SUPERUSER PASSWORD 'x'; CREATE USER trusted SUPERUSER; CREATE USER certified SUPERUSER",
  );
  await stop();
  const methods = ["hostnossl all tls_only all reject", "host all clear all password", "host all trusted all trust"];
  const rest = ["hostssl all certified all cert", "host all all all scram-sha-256", "local all,replication all trust"];
  writeFileSync(`${data}/pg_hba.conf`, `${[...methods, ...rest].join("\n")}\n`);
  await start();
  const remove = async (): Promise<void> => {
    await stop().catch(() => {});
    rmSync(work, { recursive: true, force: true });
  };
  return { work, directory, data, port, address, asOwner, psql: `${bin}/psql`, start, stop, remove };
}

export type Cluster = Awaited<ReturnType<typeof startCluster>>;

/** Returns the address of a PgBouncer that runs until the test ends. It never resets a session. */
export async function startPgBouncer(
  cluster: Cluster,
  settings: Readonly<Record<string, string | number>>,
): Promise<string> {
  const port = await freePort();
  const file = `${cluster.work}/pgbouncer-${port}`;
  const all = {
    listen_addr: "127.0.0.1",
    listen_port: port,
    unix_socket_dir: "",
    auth_type: "any",
    server_reset_query: "",
    ...settings,
  };
  const database = `postgres = host=127.0.0.1 port=${cluster.port} user=trusted`;
  const lines = Object.entries(all).map(([name, value]) => `${name} = ${value}`);
  writeFileSync(file, ["[databases]", database, "[pgbouncer]", ...lines, ""].join("\n"));
  const child = spawn(PGBOUNCER, [file], { ...cluster.asOwner, stdio: "ignore" });
  const exited = once(child, "exit");
  onTestFinished(async () => {
    child.kill("SIGKILL");
    await exited;
  });
  const address = `postgres://trusted@127.0.0.1:${port}/postgres`;
  await expect.poll(() => query(address, "SELECT 1")).toHaveLength(1);
  return address;
}
