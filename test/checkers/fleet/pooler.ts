import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, writeFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { adopt } from "../../harness/children.ts";
import type { Report } from "../../harness/report.ts";
import { LoopbackProxy } from "../../support/loopback-proxy.ts";
import { PGBOUNCER, type PostgresServer } from "../../support/postgres-server.ts";
import { unusedPort } from "../../support/ports.ts";

const STARTS_MAX = 100;

/** PgBouncer in transaction mode, with a supervisor: version 1.18 exits if a connection ends while its cancel request is passed on. */
export class Pooler {
  readonly port: number;
  readonly #way: LoopbackProxy;
  readonly #supervised: Promise<void>;
  #child: ChildProcess | undefined;
  #isStopped = false;

  private constructor(port: number, way: LoopbackProxy, asOwner: PostgresServer["asOwner"], report: Report) {
    this.port = port;
    this.#way = way;
    this.#supervised = this.#supervise(asOwner, report);
  }

  static async start(primary: () => PostgresServer, report: Report): Promise<Pooler> {
    const [port, way] = [await unusedPort(), await LoopbackProxy.open(0, () => primary().port)];
    const { asOwner } = primary();
    const lines = [
      "[databases]",
      `postgres = host=127.0.0.1 port=${way.port} user=test password=test-secret`,
      "[pgbouncer]",
      "listen_addr = 127.0.0.1",
      `listen_port = ${port}`,
      "unix_socket_dir =",
      "auth_type = any",
      "pool_mode = transaction",
      "server_login_retry = 1",
    ];
    writeFileSync(`${asOwner.cwd}/pgbouncer.ini`, lines.join("\n"));
    return new Pooler(port, way, asOwner, report);
  }

  async #supervise(asOwner: PostgresServer["asOwner"], report: Report): Promise<void> {
    for (let starts = 0; starts < STARTS_MAX && !this.#isStopped; starts++) {
      const child = adopt(spawn(PGBOUNCER, ["pgbouncer.ini"], { ...asOwner, stdio: ["ignore", "ignore", "pipe"] }));
      this.#child = child;
      let last = "";
      createInterface({ input: child.stderr }).on("line", (line) =>
        appendFileSync(`${asOwner.cwd}/pgbouncer.log`, `${(last = line)}\n`),
      );
      const [status, signal] = (await once(child, "close")) as [number | null, string | null];
      if (this.#isStopped) return;
      report.count("exits of PgBouncer", last.replace(/^.*?\] /, ""));
      report.note(`PgBouncer ended with ${signal ?? status}: ${last}`);
      await sleep(300);
    }
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#child?.kill("SIGKILL");
    await Promise.all([this.#supervised, this.#way.close()]);
  }
}
