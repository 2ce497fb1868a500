// A few connections, each lent for one call. `pg.Pool` cannot log in as `login.ts` does, with several hosts and TLS fallbacks.
import { hasCode } from "../../backend.ts";
import { Connection } from "../../backends/postgres/connection.ts";
import type { PostgresPlace, Server } from "../../backends/postgres/options.ts";

const LOCK_TIMEOUT = "55P03";

/** The pools of a handle share the order of its hosts. */
type Place = PostgresPlace & { readonly servers: Server[] };

export class Pool {
  readonly #place: Place;
  readonly #signal: AbortSignal;
  readonly #idle: Connection[] = [];
  readonly #busy = new Set<Connection>();
  readonly #waiting: (() => void)[] = [];
  #free: number;

  /** @param signal is aborted before {@link close} */
  constructor(place: Place, size: number, signal: AbortSignal) {
    this.#place = place;
    this.#free = size;
    this.#signal = signal;
  }

  async use<Result>(call: (connection: Connection) => Promise<Result>): Promise<Result> {
    const deadline = performance.now() + this.#place.timeoutMs;
    if (this.#free > 0) this.#free--;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    try {
      // While the server does not respond, each waiting call would otherwise add its own timeout to those of the others.
      if (performance.now() > deadline) throw new Error(`no connection was free for ${this.#place.timeoutMs} ms`);
      return await this.#lend(this.#takeIdle() ?? (await this.#connect()), call);
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#free++;
      else next();
    }
  }

  async #lend<Result>(connection: Connection, call: (connection: Connection) => Promise<Result>): Promise<Result> {
    this.#busy.add(connection);
    try {
      this.#signal.throwIfAborted();
      const result = await call(connection);
      this.#idle.push(connection);
      return result;
    } catch (error) {
      await connection.cancelUnfinished();
      // After other errors its server may have become a standby, and the next login looks for the primary.
      if (hasCode(error, LOCK_TIMEOUT) && !this.#signal.aborted) this.#idle.push(connection);
      else connection.destroy();
      throw error;
    } finally {
      this.#busy.delete(connection);
    }
  }

  #takeIdle(): Connection | undefined {
    let connection = this.#idle.pop();
    while (connection?.isLost === true) connection = this.#idle.pop();
    return connection;
  }

  /** The next login begins with the same host, because a former primary may take a whole timeout to fail. */
  async #connect(): Promise<Connection> {
    const connection = await Connection.open(this.#place, { pipeline: false, signal: this.#signal });
    const { servers } = this.#place;
    servers.push(
      ...servers.splice(
        0,
        servers.findIndex((server) => connection.isTo(server)),
      ),
    );
    return connection;
  }

  dropIdle(): void {
    for (const connection of this.#idle.splice(0)) connection.destroy();
  }

  async close(): Promise<void> {
    const ending = [...this.#busy].map((connection) => connection.cancelUnfinished().then(() => connection.destroy()));
    await Promise.all([...ending, ...this.#idle.splice(0).map((connection) => connection.close())]);
  }
}
