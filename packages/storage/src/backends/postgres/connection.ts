// One connection to PostgreSQL.
import type { Socket } from "node:net";
import type { Client, DatabaseError } from "pg";
import { loadPg } from "../../platform/load-engine.ts";
import { cancelStatement } from "./cancel.ts";
import { logIn, type LoginOptions } from "./login.ts";
import type { PostgresPlace, Server } from "./options.ts";
import type { Statement } from "./statements.ts";

/** What every connection sets for itself: rows are always found by an index, however little the server knows of them. */
const SETTINGS = `(VALUES ('synchronous_commit', 'on'), ('jit', 'off'), ('enable_seqscan', 'off'), ('enable_hashjoin', 'off'),
  ('enable_mergejoin', 'off'), ('statement_timeout', '0'), ('idle_session_timeout', '0'), ('client_min_messages', 'warning'),
  ('tcp_keepalives_idle', '10'), ('tcp_keepalives_interval', '5'), ('tcp_keepalives_count', '3')) AS wanted(name, value)
  WHERE current_setting(name, true) IS NOT NULL`;
const APPLY = `SELECT set_config(name, value, false) FROM ${SETTINGS}`;
/** A pooler passes the session on to its next client, and need not reset it. NULL restores a setting's default. */
const UNDO = `SELECT pg_advisory_unlock_all(); DEALLOCATE ALL; SELECT set_config(name, NULL, false) FROM ${SETTINGS}`;

/** Errors after which a session is of no use: it is being ended, or its server has become a standby. */
const SESSION_ENDS = /^(08|57P|25006)/;

/** How long to wait for the server to confirm the end of a session. */
const CLOSE_MS = 5000;

/** The message of `pg`, which has no code. */
const TIMEOUT_MESSAGE = "Query read timeout";

export class StatementTimeout extends Error {}

/** One connection to the server, until it is lost or closed. */
export class Connection {
  readonly #client: Client;
  readonly #ServerError: typeof DatabaseError;
  #isLost = false;
  #isConfigured = false;
  #session = 0;
  /** Whether the server may still be running a statement of `askWithin`. */
  #isUnfinished = false;
  #wasWaitCancelled = false;
  /** Resolves when the connection has ended, for whatever reason. */
  readonly ended: Promise<void>;

  private constructor(client: Client, ServerError: typeof DatabaseError) {
    this.#ServerError = ServerError;
    this.#client = client;
    client.on("error", () => this.destroy());
    client.on("end", () => (this.#isLost = true));
    // Only a warning tells of this. Its text may be translated, and its code is that of any warning.
    client.on("notice", ({ routine }) => (this.#wasWaitCancelled ||= routine === "SyncRepWaitForLSN"));
    this.ended = new Promise((resolve) => client.once("end", resolve));
  }

  /** Changes nothing in the session, which a pooler may share with other clients. */
  static async open(place: PostgresPlace, options: LoginOptions): Promise<Connection> {
    const pg = await loadPg();
    const connection = new Connection(await logIn(place, options), pg.DatabaseError);
    try {
      connection.#session = await connection.#currentSession();
    } catch (error) {
      connection.destroy();
      throw error;
    }
    return connection;
  }

  /** The id of the server process that ran the first statement. */
  get session(): number {
    return this.#session;
  }

  /** A pooler has to invent the process id that it reports at login. */
  get isProxied(): boolean {
    return this.#session !== (this.#client as { processID?: unknown }).processID;
  }

  async hasSameSession(): Promise<boolean> {
    return (await this.#currentSession()) === this.#session;
  }

  async #currentSession(): Promise<number> {
    return (await this.ask("SELECT pg_backend_pid()"))[0]?.[0] as number;
  }

  async configure(): Promise<void> {
    this.#isConfigured = true;
    // A client that crashed may have left prepared statements with our names.
    await this.execute(this.isProxied ? `DEALLOCATE ALL; ${APPLY}` : APPLY);
  }

  get isLost(): boolean {
    return this.#isLost;
  }

  /** Rows as arrays of their columns. */
  async run({ name, text, values }: Statement): Promise<readonly (readonly unknown[])[]> {
    const query = { name, text, values: [...values], rowMode: "array" } as const;
    return (await this.#client.query<unknown[]>(query).catch(this.#failed)).rows;
  }

  /** Statements without parameters or a plan to keep. */
  async ask(text: string, ...values: unknown[]): Promise<readonly (readonly unknown[])[]> {
    return (await this.#client.query<unknown[]>({ text, values, rowMode: "array" }).catch(this.#failed)).rows;
  }

  /**
   * As `ask`, but also rejects if a standby may lack the commit, and with `StatementTimeout` at either limit. After a failure,
   * call {@link cancelUnfinished} and {@link destroy}.
   */
  async askWithin(
    { timeoutMs, silenceMs }: { readonly timeoutMs: number; readonly silenceMs: number },
    text: string,
    values: readonly unknown[],
  ): Promise<readonly (readonly unknown[])[]> {
    const socket = this.#client.connection.stream as Socket;
    const query = { text, values: [...values], rowMode: "array" as const, query_timeout: timeoutMs };
    let silent = (): void => {};
    this.#isUnfinished = true;
    try {
      const { rows } = await new Promise<{ rows: unknown[][] }>((resolve, reject) => {
        silent = () => reject(new StatementTimeout(`the server has sent nothing for ${silenceMs} ms`));
        socket.setTimeout(silenceMs, silent);
        this.#client.query<unknown[]>(query).then(resolve, reject);
      });
      this.#isUnfinished = false;
      this.checkStandby();
      return rows;
    } catch (error) {
      if (error instanceof this.#ServerError) this.#isUnfinished = false;
      throw isTimeout(error) ? new StatementTimeout(`a statement took more than ${timeoutMs} ms`) : error;
    } finally {
      socket.setTimeout(0, silent);
    }
  }

  /** Throws if a standby may lack a commit of this session, and ends the session then. */
  checkStandby(): void {
    if (!this.#wasWaitCancelled) return;
    this.destroy();
    throw new Error("the wait for a synchronous standby was cancelled");
  }

  async cancelUnfinished(): Promise<void> {
    if (this.#isUnfinished) await cancelStatement(this.#client);
  }

  isTo({ host, port }: Server): boolean {
    return this.#client.host === host && this.#client.port === port;
  }

  async execute(text: string): Promise<void> {
    await this.#client.query(text).catch(this.#failed);
  }

  /** After a timeout the statement may still run, and the state of the session is unknown: it is not used again. */
  readonly #failed = (error: unknown): never => {
    if (isTimeout(error)) void cancelStatement(this.#client);
    if (!(error instanceof this.#ServerError) || SESSION_ENDS.test(error.code ?? "")) this.destroy();
    throw error;
  };

  /** Ends it without waiting for the server. */
  destroy(): void {
    this.#isLost = true;
    this.#client.connection.stream.destroy();
  }

  async close(): Promise<void> {
    if (this.#isLost) return this.destroy();
    this.#isLost = true;
    const timer = setTimeout(() => this.destroy(), CLOSE_MS);
    if (this.#isConfigured && this.isProxied) await this.#client.query(UNDO).catch(() => undefined);
    await this.#client.end().catch(() => undefined);
    clearTimeout(timer);
  }
}

function isTimeout(error: unknown): boolean {
  return error instanceof Error && error.message === TIMEOUT_MESSAGE;
}
