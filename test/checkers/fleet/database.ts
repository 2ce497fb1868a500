import { rmSync } from "node:fs";
import type { Report } from "../../harness/report.ts";
import { until } from "../../harness/waiting.ts";
import { LoopbackProxy } from "../../support/loopback-proxy.ts";
import { type PostgresServer, sqlAt, startStandby } from "../../support/postgres-server.ts";
import { Pooler } from "./pooler.ts";

const START_MS_MAX = 180_000;

/** A primary, optionally with a synchronous standby and a pooler. */
export class Database {
  primary: PostgresServer;
  #standby: { readonly server: PostgresServer; readonly way: LoopbackProxy } | undefined;
  #pooler: Pooler | undefined;

  constructor(primary: PostgresServer) {
    this.primary = primary;
  }

  /** Where servers connect. */
  get port(): number {
    return this.#pooler?.port ?? this.primary.port;
  }

  async addPooler(report: Report): Promise<void> {
    this.#pooler = await Pooler.start(() => this.primary, report);
    await untilTrue(this.port, "SELECT true");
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
    await Promise.all([this.#pooler?.stop(), this.#standby?.way.close()]);
    await Promise.all([this.primary.stop("immediate"), this.#standby?.server.stop("immediate")]);
  }
}

async function untilTrue(port: number, query: string): Promise<void> {
  const isTrue = async (): Promise<boolean> => (await sqlAt(port, query).catch(() => "")) === "t";
  if (!(await until(isTrue, START_MS_MAX, 200))) throw new Error(`no result for: ${query}`);
}
