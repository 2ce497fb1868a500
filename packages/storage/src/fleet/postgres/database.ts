// Runs statements in a fleet's database, and turns failures into `StorageError`s.
import { setMaxListeners } from "node:events";
import { hasCode } from "../../backend.ts";
import { StatementTimeout } from "../../backends/postgres/connection.ts";
import { explainError } from "../../backends/postgres/errors.ts";
import type { PostgresPlace } from "../../backends/postgres/options.ts";
import { StorageError, aborted, throwIfAborted } from "../../error.ts";
import { abortable } from "../../waiting.ts";
import { EraEnded, StatementFailed } from "../failures.ts";
import { ANOTHER_ERA, CLAIM_LOST } from "./functions.ts";
import { Pool } from "./pool.ts";
import { type Joined, joinFleet } from "./schema.ts";

export type Rows = readonly (readonly unknown[])[];

/** A connection that is silent for this long during a statement is given up, unless `timeoutMs` is above its default. */
const SILENCE_MS = 10_000;
/** A schema, table, column or function is missing, as during a restore. */
const MISSING = ["3F000", "42P01", "42703", "42883"];
/** Errors that the groups of a statement can cause: bad data, memory, limits, locks, timeouts, I/O, triggers and corruption. */
const OF_STATEMENT = /^(22|23|53200|54|55P03|57014|58|P0|XX)/;

/** Whether PostgreSQL itself has ended a statement for a reason that precedes its commit. */
export function wasRolledBack(error: unknown): boolean {
  const { code } = ((error as Error).cause ?? {}) as { code?: unknown };
  return code === CLAIM_LOST || OF_STATEMENT.test(String(code));
}

export class Database {
  readonly schema: string;
  readonly #place: PostgresPlace;
  readonly #stop = new AbortController();
  readonly #urgent: Pool;
  readonly #other: Pool;
  readonly #silenceMs: number;

  constructor(place: PostgresPlace) {
    this.schema = place.schema;
    this.#place = place;
    this.#silenceMs = Math.min(place.timeoutMs, Math.max(SILENCE_MS, Math.ceil(place.timeoutMs / 3)));
    setMaxListeners(0, this.#stop.signal);
    const login = { ...place, servers: [...place.servers], timeoutMs: this.#silenceMs };
    this.#urgent = new Pool(login, 3, this.#stop.signal);
    this.#other = new Pool(login, 2, this.#stop.signal);
  }

  async join(create: boolean, signal?: AbortSignal): Promise<Joined> {
    throwIfAborted(signal);
    try {
      const joining = this.#urgent.use((connection) => joinFleet(connection, this.#place, create));
      return await abortable(joining, signal, aborted);
    } catch (error) {
      throw this.#explain(error);
    }
  }

  async close(): Promise<void> {
    this.#stop.abort(new StorageError("NOT_OPEN", `${this.#place.name} is closed`));
    await Promise.all([this.#urgent.close(), this.#other.close()]);
  }

  async ask(
    text: string,
    values: readonly unknown[],
    { isUrgent, isSlow }: { readonly isUrgent: boolean; readonly isSlow: boolean },
  ): Promise<Rows> {
    const { name, parameters } = this.#place;
    const timeoutMs = Number(parameters["query_timeout"]) || this.#place.timeoutMs;
    const limits = { timeoutMs, silenceMs: isSlow ? timeoutMs : this.#silenceMs };
    try {
      return await (isUrgent ? this.#urgent : this.#other).use((connection) =>
        connection.askWithin(limits, text, values),
      );
    } catch (error) {
      // What has silenced one connection has often silenced all, and each would take as long to show it.
      if (error instanceof StatementTimeout) for (const pool of [this.#urgent, this.#other]) pool.dropIdle();
      throw [ANOTHER_ERA, ...MISSING].some((code) => hasCode(error, code))
        ? new EraEnded(name, error)
        : this.#explain(error);
    }
  }

  #explain(cause: unknown): StorageError {
    const { name } = this.#place;
    if (cause instanceof StorageError) return cause;
    if (hasCode(cause, CLAIM_LOST)) {
      const reason = "another server has taken over a claim of this one, which was stalled";
      return new StorageError("LOCKED", `${name}: ${reason}`, { cause });
    }
    const message = cause instanceof Error ? cause.message : String(cause);
    if (cause instanceof StatementTimeout || OF_STATEMENT.test(String((cause as { code?: unknown }).code)))
      return new StatementFailed(`${name}: ${message}`, cause);
    return explainError(name, cause) ?? new StorageError("IO", `${name}: ${message}`, { cause });
  }
}
