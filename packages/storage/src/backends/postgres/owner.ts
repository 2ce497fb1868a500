import { setTimeout as sleep } from "node:timers/promises";
import type { Op } from "../../backend.ts";
import { StorageError } from "../../error.ts";
import type { Connection } from "./connection.ts";
import type { Connector } from "./connector.ts";
import type { PostgresPlace } from "./options.ts";
import { createTables, FORMAT, writeStatements } from "./statements.ts";
import { backoffMs } from "../../waiting.ts";

/** Waits between tries to connect again grow from the first to the second, in milliseconds. */
const RETRY_MS = [50, 2000] as const;
/** For this long, a response of the server counts as proof that it is up. */
const FRESH_MS = 500;

/**
 * The session that writes. It holds a lock that nobody else gets before the session has ended, and its last statement with
 * it, so no write of a former owner comes late.
 */
export class Owner {
  readonly #place: PostgresPlace;
  readonly #connector: Connector;
  readonly #holder: string;
  readonly #onLost: (error: StorageError) => void;
  #connection: Connection | undefined;
  #session = 0;
  #epoch = 0;
  /** Writes of all owners, as far as this one knows of them. */
  #writes = 0;
  #isInDoubt = false;
  #respondedAt = Number.NEGATIVE_INFINITY;
  /** Why this owner can never write again. */
  #ended: StorageError | undefined;

  constructor(place: PostgresPlace, connector: Connector, holder: string, onLost: (error: StorageError) => void) {
    this.#onLost = onLost;
    this.#place = place;
    this.#connector = connector;
    this.#holder = holder;
  }

  /** Takes the lock and makes what is missing. Throws `LOCKED`, `UNSUPPORTED_FORMAT`. */
  async open(): Promise<void> {
    const { schema, name } = this.#place;
    this.#connection = await this.#connector.open({ pipeline: false });
    if (!(await this.#takeLock())) throw await this.#locked();
    const [[hasSchema, hasTables] = []] = await this.#connection.ask(
      "SELECT to_regnamespace($1) IS NOT NULL, to_regclass($1 || '.owner') IS NOT NULL",
      schema,
    );
    // Only what is missing: even with IF NOT EXISTS these need rights, and wait for every reader, such as pg_dump.
    if (hasSchema !== true) await this.#connection.execute(`CREATE SCHEMA ${schema}`);
    if (hasTables !== true) await this.#connection.execute(createTables(schema));
    const [[format] = []] = await this.#connection.ask(`SELECT format FROM ${schema}.owner`);
    if (format !== FORMAT) {
      throw new StorageError("UNSUPPORTED_FORMAT", `${name} has format ${String(format)}: use a newer version`);
    }
    const [[epoch, writes] = []] = await this.#connection.ask(
      `UPDATE ${schema}.owner SET epoch = epoch + 1, holder = $1 RETURNING epoch::float8, writes::float8`,
      this.#holder,
    );
    [this.#epoch, this.#writes] = [epoch as number, writes as number];
  }

  /** Whether another session is refused the lock. Some databases accept advisory locks and ignore them. */
  async excludes(other: Connection): Promise<boolean> {
    const [[session, isTaken] = []] = await other.ask(`SELECT pg_backend_pid(), pg_try_advisory_lock(${this.#lock()})`);
    return session !== this.#session && isTaken === false;
  }

  /** The connection, unless it is lost. */
  get session(): Connection | undefined {
    return this.#connection?.isLost === false ? this.#connection : undefined;
  }

  /** Whether this owner can never write again. */
  get hasEnded(): boolean {
    return this.#ended !== undefined;
  }

  /** Whether the server has just responded, so that {@link check} is not needed. */
  get isFresh(): boolean {
    return this.session !== undefined && performance.now() - this.#respondedAt < FRESH_MS;
  }

  /** Rejects unless the server responds and this owner has the lock. It does not wait for a server that is down. */
  async check(): Promise<void> {
    const { session } = this;
    await session?.execute("SELECT 1").catch((error: unknown) => {
      if (!session.isLost) throw error;
    });
    await this.#connected({ waitsForServer: false });
    this.#respondedAt = performance.now();
  }

  /** Writes all or nothing; what fails with `IO` may have been written. */
  async write(ops: readonly Op[]): Promise<void> {
    const connection = await this.#connected();
    const statements = [...writeStatements(this.#place.schema, ops, this.#epoch, this.#session)];
    const isTransaction = statements.length > 1;
    if (isTransaction) await connection.execute("BEGIN");
    try {
      let writes: unknown;
      for (const statement of statements) {
        writes = (await connection.run(statement))[0]?.[0];
        if (writes === undefined) throw this.#end(await this.#locked());
      }
      if (isTransaction) await connection.execute("COMMIT");
      connection.checkStandby();
      this.#writes = writes as number;
      this.#respondedAt = performance.now();
    } catch (error) {
      if (isTransaction && !connection.isLost) await connection.execute("ROLLBACK").catch(() => connection.destroy());
      this.#isInDoubt = connection.isLost;
      throw error;
    }
  }

  /** Whether a write that failed may still take effect: {@link settle} before reading. */
  get isInDoubt(): boolean {
    return this.#isInDoubt && this.#ended === undefined;
  }

  /** Resolves once the former session has ended, and its last statement with it. */
  async settle(): Promise<void> {
    await this.#connected();
  }

  async writeSecret(name: string, bytes: Uint8Array): Promise<void> {
    const connection = await this.#connected();
    await connection.run({
      name: "coppice secret",
      text: `INSERT INTO ${this.#place.schema}.secrets VALUES ($1, $2) ON CONFLICT (name) DO UPDATE SET value = excluded.value`,
      values: [name, bytes],
    });
    connection.checkStandby();
  }

  async close(): Promise<void> {
    const connection = this.#connection;
    this.#connection = undefined;
    await connection?.close();
  }

  /** The session; another one when it was lost, which must find everything as the former one left it. */
  async #connected({ waitsForServer } = { waitsForServer: true }): Promise<Connection> {
    if (this.#ended !== undefined) throw this.#ended;
    if (this.#connection !== undefined && !this.#connection.isLost) return this.#connection;
    const until = performance.now() + this.#place.timeoutMs;
    for (let retries = 0; ; retries++) {
      const wait = backoffMs(retries, ...RETRY_MS);
      try {
        await this.#connection?.close();
        this.#connection = await this.#connector.open({ pipeline: false });
        if (await this.#takeLock()) return await this.#resumed(this.#connection);
        const [[epoch] = []] = await this.#connection.ask(`SELECT epoch::float8 FROM ${this.#place.schema}.owner`);
        if (epoch !== this.#epoch) throw this.#end(await this.#locked());
        // The server has not noticed yet that the former session is lost.
        await this.#endFormerSession(this.#connection);
        await this.#connection.close();
      } catch (error) {
        this.#connection?.destroy();
        if (error instanceof StorageError || !waitsForServer || performance.now() + wait > until) throw error;
      }
      if (performance.now() + wait > until) {
        throw new StorageError("IO", `${this.#place.name}: the session that was lost still holds the lock: try again`);
      }
      await sleep(wait);
    }
  }

  async #endFormerSession(connection: Connection): Promise<void> {
    await connection.ask(
      `SELECT pg_terminate_backend(pid) FROM pg_locks WHERE locktype = 'advisory' AND pid = $1
       AND (classid::bigint << 32 | objid::bigint) = ${this.#lock()}`,
      this.#session,
    );
  }

  async #resumed(connection: Connection): Promise<Connection> {
    const { schema, name } = this.#place;
    const [[epoch, writes] = []] = await connection.ask(`SELECT epoch::float8, writes::float8 FROM ${schema}.owner`);
    if ((epoch as number) > this.#epoch) throw this.#end(await this.#locked());
    if (epoch !== this.#epoch || (writes as number) < this.#writes) {
      const lost = this.#writes - (writes as number);
      const reason = `the database lacks the last ${lost} writes: it is a standby that was behind, or a restored backup`;
      throw this.#end(
        new StorageError("IO", `${name}: ${reason}. Restart this node to continue from the remaining data`),
      );
    }
    this.#writes = writes as number;
    this.#isInDoubt = false;
    return connection;
  }

  /** Lets go of the lock for good; every later write fails with the same error. */
  #end(error: StorageError): StorageError {
    this.#ended = error;
    void this.#connection?.close();
    this.#onLost(error);
    return error;
  }

  async #takeLock(): Promise<boolean> {
    const rows = await this.#connection?.ask(`SELECT pg_backend_pid(), pg_try_advisory_lock(${this.#lock()})`);
    const [session, isTaken] = rows?.[0] ?? [];
    if (isTaken === true) this.#session = session as number;
    return isTaken === true;
  }

  #lock(): string {
    return `hashtextextended('coppice ${this.#place.schema.slice(1, -1)}', 0)`;
  }

  async #locked(): Promise<StorageError> {
    const { schema, name } = this.#place;
    const rows = await this.#connection?.ask(`SELECT holder FROM ${schema}.owner`).catch(() => []);
    const holder = (rows?.[0]?.[0] as string | null | undefined) ?? "another process";
    const advice = "stop it, or give this node a schema of its own";
    return new StorageError("LOCKED", `${name} is in use by ${holder}: ${advice}`);
  }
}
