// The journal of a fleet in PostgreSQL.
import { randomUUID } from "node:crypto";
import { parseAddress } from "../../backends/postgres/address.ts";
import { type PostgresOptions, type PostgresPlace, postgresPlace } from "../../backends/postgres/options.ts";
import { checkOptions } from "../../check-options.ts";
import { StorageError } from "../../error.ts";
import { decodeGroupKey, domainOf } from "../../group-id.ts";
import type { Interest } from "../interest.ts";
import type * as Shared from "../shared-journal.ts";
import { ClaimBatches } from "./claim-batches.ts";
import { Database } from "./database.ts";
import { Era } from "./era.ts";
import { Exchanges } from "./exchanges.ts";
import { Feed } from "./feed.ts";
import type { Joined } from "./schema.ts";
import { arrayOf, asBuffer, asBytes, encodeClaims, encodeNotes, groupsOf, rowOf, slices, wordsOf } from "./values.ts";

export interface PostgresFleetOptions extends Pick<PostgresOptions, "timeoutMs" | "password"> {
  /** The schema that holds the fleet. Default: the parameter `schema` of the address, then `coppice_fleet`. */
  readonly schema?: string;
  /** Whether to create the fleet if it does not exist, instead of failing with `INVALID_OPTIONS`. Default true. */
  readonly create?: boolean;
}

/**
 * The option `fleet` of `createNode`: any number of servers share one schema of PostgreSQL 13 or later. It needs the optional
 * package `pg`. `address` is a connection string as for `postgresStorage`, and may name a pooler in transaction mode. Each
 * server needs its own result of this function, and opens up to five connections.
 *
 * Throws `INVALID_OPTIONS`.
 */
export function postgresFleet(address: string, options: PostgresFleetOptions = {}): Shared.SharedJournal {
  checkOptions("postgresFleet", options, ["schema", "create", "timeoutMs", "password"]);
  const { create = true, ...connecting } = options;
  try {
    const { schema = "coppice_fleet", secrets, holder } = parseAddress(address);
    if (secrets !== undefined || holder !== undefined || typeof create !== "boolean") {
      const reason =
        typeof create === "boolean" ? "a fleet has no parameters secrets and holder" : "create is a boolean";
      throw new StorageError("INVALID_OPTIONS", `postgresFleet: ${reason}`);
    }
    return new PostgresJournal(postgresPlace(address, { ...connecting, schema: options.schema ?? schema }), create);
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    throw new StorageError(error.code, error.message.replace(/^postgresStorage/, "postgresFleet"));
  }
}

/** `pg` receives bytes as a hexadecimal string, whose length is limited. */
const PART_BYTES = 4 << 20;

interface SnapshotPart {
  readonly key: string;
  readonly id: string;
  readonly index: number;
  readonly meta: Buffer | undefined;
  readonly body: Buffer;
}

/** What a handle has for the length of one era. */
interface Session {
  readonly id: string;
  readonly era: Era;
  readonly exchanges: Exchanges;
  readonly claims: ClaimBatches;
}

class PostgresJournal implements Shared.SharedJournal {
  readonly name: string;
  readonly #place: PostgresPlace;
  readonly #create: boolean;
  readonly #feed = new Feed();
  #database: Database | undefined;
  #joined: Session | undefined;

  constructor(place: PostgresPlace, create: boolean) {
    this.name = place.name;
    this.#place = place;
    this.#create = create;
  }

  async open({ signal }: { signal?: AbortSignal } = {}): Promise<{ readonly id: string }> {
    if (this.#database !== undefined) {
      throw new StorageError("IN_USE", `this handle of ${this.name} is open: call postgresFleet for each node`);
    }
    const database = (this.#database = new Database(this.#place));
    try {
      const joined = await database.join(this.#create, signal);
      this.#enter(database, joined);
      return { id: joined.id };
    } catch (error) {
      await this.close();
      throw error;
    }
  }

  async rejoin(): Promise<void> {
    const [database, id] = [this.#database, this.#joined?.id];
    if (database === undefined) throw this.#notOpen();
    const joined = await database.join(false);
    if (joined.id !== id)
      throw new StorageError("IO", `${this.name} holds another fleet now: restore this one, or restart the server`);
    if (database === this.#database) this.#enter(database, joined);
  }

  #enter(database: Database, joined: Joined): void {
    const era = new Era(database, joined);
    this.#joined = { id: joined.id, era, exchanges: new Exchanges(era, this.#feed.me), claims: new ClaimBatches(era) };
  }

  async close(): Promise<void> {
    const database = this.#database;
    this.#database = this.#joined = undefined;
    await database?.close();
  }

  get era(): string | undefined {
    return this.#joined?.era.name;
  }

  /** A method with several statements reads this once, so that all of them run in the same era. */
  get #session(): Session {
    if (this.#joined === undefined) throw this.#notOpen();
    return this.#joined;
  }

  get #era(): Era {
    return this.#session.era;
  }

  #notOpen(): StorageError {
    return new StorageError("NOT_OPEN", `${this.name} is not open`);
  }

  async confirm(): Promise<void> {
    await this.#era.confirm();
  }

  async #durably(name: string, ...values: unknown[]): Promise<unknown> {
    const era = this.#era;
    const value = await era.value(name, ...values);
    await era.owe().confirm();
    return value;
  }

  async append(append: Shared.SharedAppend): Promise<ReadonlyMap<string, number>> {
    const { parts = [], notes = [], claims = [], records } = append;
    const [{ era, exchanges }, { me }] = [this.#session, this.#feed];
    if (parts.length + claims.length === 0 && notes.length > 0 && records === undefined) {
      await exchanges.tell(notes);
      return new Map();
    }
    const imported = parts.map(({ key, snapshot }) => snapshot && partsOf(key, snapshot));
    await this.#stage(
      era,
      imported.flatMap((list) => list ?? []),
    );
    const [starts, lengths, bytes] = slices(parts.map(({ entry }) => entry));
    const rows = [parts.map(({ key }) => key), parts.map(({ type }) => type), parts.map(({ epoch }) => epoch)];
    const ids = imported.map((list) => list?.[0]?.id);
    const rest = [starts, lengths, ids, bytes, encodeNotes(notes), encodeClaims(claims)];
    const words = wordsOf(await exchanges.append([me, ...rows, ...rest], append));
    const heads = new Map<string, number>();
    for (let at = 0; at < words.length; at += 2) heads.set(words[at] ?? "", Number(words[at + 1]));
    return heads;
  }

  /** Sends about one full part with each call. */
  async #stage(era: Era, parts: readonly SnapshotPart[]): Promise<void> {
    let [first, bytes] = [0, 0];
    for (const [at, { body }] of parts.entries()) {
      bytes += body.length;
      if (bytes < PART_BYTES && at + 1 < parts.length) continue;
      const batch = parts.slice(first, at + 1);
      const columns = (["key", "id", "index", "meta"] as const).map((name) => batch.map((part) => part[name]));
      await era.call("stage", ...columns, ...slices(batch.map((part) => part.body)));
      [first, bytes] = [at + 1, 0];
    }
  }

  async poll(cursor: string | undefined, interest?: Interest): Promise<Shared.SharedChanges> {
    const { era, exchanges } = this.#session;
    return await this.#feed.poll(era, exchanges, cursor, interest);
  }

  async read(reads: readonly Shared.SharedRead[], bytesMax?: number): Promise<readonly Shared.SharedGroup[]> {
    const era = this.#era;
    const olders = reads.map(({ older = false }) => older);
    const [keys, afters] = [reads.map(({ key }) => key), reads.map(({ after }) => after)];
    const values = [arrayOf(keys), arrayOf(afters), arrayOf(olders)];
    // A single group may have a gigabyte.
    const isSlow = reads.length === 1 && afters[0] === -1;
    const rows = await (bytesMax === undefined
      ? era.call("read", ...values)
      : era.run("read_some", [...values, bytesMax], { isSlow }));
    const groups = groupsOf(rows, (xid) => era.isDurable(xid));
    if (groups.some(({ isUnconfirmed }) => isUnconfirmed)) era.owe();
    return groups;
  }

  async compact({ key, epoch, position, snapshot }: Shared.SharedCompaction): Promise<boolean> {
    const [first, ...rest] = partsOf(key, snapshot);
    const era = this.#era;
    await this.#stage(era, rest);
    return (await era.value("compact", key, epoch, position, first?.id, first?.meta, first?.body)) === true;
  }

  async list(range: Parameters<Shared.SharedJournal["list"]>[0]): Promise<readonly Shared.ListedRow[]> {
    const rows = await this.#era.call("list", ...rangeOf(range), range.deleted === true);
    if (rows.some((row) => rowOf(row).epoch % 2 === 0)) this.#era.owe();
    return rows.map((row) => ({ ...rowOf(row), meta: row[6] === null ? undefined : asBytes(row[6]) }));
  }

  async countByDomain(): Promise<ReadonlyMap<string, number>> {
    const rows = await this.#era.call("count_by_domain");
    return new Map(rows.map(([key, count]) => [domainOf(decodeGroupKey(key as string)), count as number]));
  }

  async now(): Promise<number> {
    return await this.#era.now();
  }

  async readKept(kind: string, name: string): Promise<Uint8Array | undefined> {
    const body = await this.#era.value("read_kept", kind, name);
    return body === null ? undefined : asBytes(body);
  }

  async listKept(kind: string, range: Shared.SharedRange): Promise<readonly Shared.KeptRecord[]> {
    const rows = await this.#era.call("list_kept", kind, ...rangeOf(range));
    return rows.map(([name, body]) => ({ kind, name: name as string, body: asBytes(body) }));
  }

  async keep({ kind, name, body }: Shared.KeptRecord, options: Shared.KeepOptions = {}): Promise<boolean> {
    const { lifetimeMs, ifAbsent = false, announce = false } = options;
    return (await this.#durably("keep", kind, name, asBuffer(body), lifetimeMs, ifAbsent, announce)) === true;
  }

  async removeKept(kind: string, name: string, options: Pick<Shared.KeepOptions, "announce"> = {}): Promise<boolean> {
    return (await this.#durably("remove_kept", kind, name, options.announce === true)) === true;
  }

  async claim(claim: Shared.SharedClaim): Promise<Shared.ClaimAnswer> {
    return await this.#session.claims.claim(claim);
  }

  async release(claim: Omit<Shared.SharedClaim, "lifetimeMs">): Promise<void> {
    await this.#session.claims.release(claim);
  }
}

function partsOf(key: string, { meta, body }: Shared.SharedSnapshot): SnapshotPart[] {
  const id = randomUUID();
  return Array.from({ length: Math.max(1, Math.ceil(body.length / PART_BYTES)) }, (_, index) => {
    const part = asBuffer(body.subarray(index * PART_BYTES, (index + 1) * PART_BYTES));
    return { key, id, index, meta: index === 0 ? asBuffer(meta) : undefined, body: part };
  });
}

function rangeOf({ prefix = "", after = "", limit }: Shared.SharedRange): [string, string, number] {
  return [prefix, after, Math.min(limit, 2 ** 31 - 1)];
}
