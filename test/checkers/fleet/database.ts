import { type ChildProcess, spawn } from "node:child_process";
import { rmSync, writeFileSync } from "node:fs";
import { adopt } from "../../harness/children.ts";
import { until } from "../../harness/waiting.ts";
import { LoopbackProxy } from "../../support/loopback-proxy.ts";
import { PGBOUNCER, type PostgresServer, sqlAt, startStandby } from "../../support/postgres-server.ts";
import { unusedPort } from "../../support/reverse-proxy.ts";

const START_MS_MAX = 180_000;

/** A primary, optionally with a synchronous standby and a pooler. */
export class Database {
  primary: PostgresServer;
  #standby: { readonly server: PostgresServer; readonly way: LoopbackProxy } | undefined;
  #pooler: { readonly port: number; readonly child: ChildProcess; readonly way: LoopbackProxy } | undefined;

  constructor(primary: PostgresServer) {
    this.primary = primary;
  }

  /** Where servers connect. */
  get port(): number {
    return this.#pooler?.port ?? this.primary.port;
  }

  async addPooler(): Promise<void> {
    const [port, way] = [await unusedPort(), await LoopbackProxy.open(0, () => this.primary.port)];
    const { asOwner } = this.primary;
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
    this.#pooler = { port, way, child: adopt(spawn(PGBOUNCER, ["pgbouncer.ini"], { ...asOwner, stdio: "ignore" })) };
    await untilTrue(port, "SELECT true");
  }

  /** The standby inherits the setting, so after its promotion it confirms nothing until it has a standby itself. */
  async addStandby(): Promise<void> {
    await this.primary.sql("ALTER SYSTEM SET synchronous_standby_names = 'walreceiver'");
    await this.primary.sql("ALTER SYSTEM SET wal_keep_size = '256MB'");
    await this.primary.sql("ALTER SYSTEM SET wal_retrieve_retry_interval = '200ms'");
    await this.primary.sql("SELECT pg_reload_conf()");
    const way = await LoopbackProxy.open(0, this.primary.port);
    this.#standby = { way, server: await startStandby(this.primary, way.port) };
    await this.#synchronous();
  }

  #synchronous(): Promise<void> {
    return untilTrue(this.primary.port, "SELECT true FROM pg_stat_replication WHERE sync_state = 'sync'");
  }

  /** Promotes the standby. With `whileCutOff`, the standby first loses its connection, and the primary then crashes. */
  async promote(whileCutOff?: () => Promise<void>): Promise<void> {
    if (this.#standby === undefined) throw new Error("the database has no standby");
    const [former, { server, way }] = [this.primary, this.#standby];
    await this.#synchronous();
    if (whileCutOff !== undefined) await way.close().then(whileCutOff);
    await former.stop(whileCutOff === undefined ? "fast" : "immediate");
    [this.primary, this.#standby] = [server, undefined];
    await server.sql("SELECT pg_promote(true, 180)");
    await way.close();
    rmSync(former.data, { recursive: true });
    await this.addStandby();
  }

  async close(): Promise<void> {
    this.#pooler?.child.kill("SIGKILL");
    await Promise.all([this.#pooler?.way.close(), this.#standby?.way.close()]);
    await Promise.all([this.primary.stop("immediate"), this.#standby?.server.stop("immediate")]);
  }
}

async function untilTrue(port: number, query: string): Promise<void> {
  const isTrue = async (): Promise<boolean> => (await sqlAt(port, query).catch(() => "")) === "t";
  if (!(await until(isTrue, START_MS_MAX, 200))) throw new Error(`no result for: ${query}`);
}
