// A PostgreSQL server of the benchmark's own, so that its log and its CPU time belong to nobody else.
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { chmod } from "node:fs/promises";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import pg from "pg";
import { inDirectory } from "../replication/directory.ts";

const START = fileURLToPath(new URL("../../../test/services/start-postgres.sh", import.meta.url));

export interface Postgres {
  readonly url: string;
  /** Its data directory. */
  readonly data: string;
  readonly client: pg.Client;
  /** The end of the write-ahead log. */
  logBytes(): Promise<number>;
  /** Returns a function that returns the CPU time which the server's processes have used since, in nanoseconds. */
  stopwatch(): () => number;
}

export async function freePort(): Promise<number> {
  const probe = createServer().listen(0, "127.0.0.1");
  await once(probe, "listening");
  const { port } = probe.address() as AddressInfo;
  await once(probe.close(), "close");
  return port;
}

export async function withPostgres<Result>(run: (postgres: Postgres) => Promise<Result>): Promise<Result> {
  const port = await freePort();
  return await inDirectory(async (path) => {
    await chmod(path, 0o755);
    execFileSync("bash", [START, join(path, "postgres"), String(port), "on"], { cwd: path, stdio: "inherit" });
    const pidFile = join(path, "postgres", "data", "postmaster.pid");
    const pid = Number.parseInt(readFileSync(pidFile, "utf8"), 10);
    const url = `postgres://test:test-secret@127.0.0.1:${port}/postgres`;
    const client = new pg.Client(url).on("error", () => {});
    // PostgreSQL has left the process group, so it would outlive an interrupted run.
    const interrupted = (): never => (process.kill(pid, "SIGQUIT"), process.exit(1));
    process.once("SIGINT", interrupted).once("SIGTERM", interrupted);
    try {
      await client.connect();
      const logBytes = async (): Promise<number> =>
        Number((await client.query<{ n: string }>("SELECT pg_current_wal_insert_lsn() - '0/0' AS n")).rows[0]?.n);
      return await run({
        url,
        data: join(path, "postgres", "data"),
        client,
        logBytes,
        stopwatch: () => stopwatch(pid),
      });
    } finally {
      await client.end();
      process.off("SIGINT", interrupted).off("SIGTERM", interrupted);
      if (existsSync(pidFile)) process.kill(pid, "SIGQUIT");
      for (let left = 100; left > 0 && existsSync(pidFile); left--) await sleep(100);
    }
  });
}

function stopwatch(pid: number): () => number {
  const read = (): Map<string, number> => {
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").trim().split(" ");
    return new Map(children.map((child) => [child, cpuNsOf(child)]));
  };
  const before = read();
  return () => [...read()].reduce((sum, [child, ns]) => sum + Math.max(0, ns - (before.get(child) ?? 0)), 0);
}

function cpuNsOf(pid: string): number {
  try {
    return Number.parseInt(readFileSync(`/proc/${pid}/schedstat`, "utf8"), 10);
  } catch {
    // The connection has ended.
    return 0;
  }
}
