// Creates the schema of a fleet once, however many servers start at the same time, and checks its version.
import { hasCode } from "../../backend.ts";
import type { Connection } from "../../backends/postgres/connection.ts";
import type { PostgresPlace } from "../../backends/postgres/options.ts";
import { StorageError } from "../../error.ts";
import { createAdditions } from "./additions.ts";
import { WITHOUT_FLUSH, createFunctions } from "./functions.ts";
import { SHORTCUTS, createShortcuts } from "./shortcuts.ts";
import { SCHEMA_VERSION, createTables } from "./tables.ts";

/** `pg_current_snapshot` and `gen_random_uuid` came with version 13. */
const SERVER_VERSION_MIN = 130_000;

const TABLES = ["fleet", "groups", "journal", "snapshots", "kept", "feed", "era"];

export interface Joined {
  /** The id of the fleet. */
  readonly id: string;
  readonly era: string;
  /** When the database server was started, in ISO 8601. */
  readonly startedAt: string;
}

/** Rejects with `INVALID_OPTIONS` or `UNSUPPORTED_FORMAT`. */
export async function joinFleet(
  connection: Connection,
  { schema, name }: PostgresPlace,
  create: boolean,
): Promise<Joined> {
  const refuse = (reason: string): StorageError => new StorageError("INVALID_OPTIONS", `${name}: ${reason}`);
  const [[serverVersion, isolation, readOnly, hasFleet, hasNode] = []] = await connection.ask(
    `SELECT current_setting('server_version_num')::int, current_setting('transaction_isolation'),
      current_setting('transaction_read_only'), ${hasTable(schema, "fleet")}, ${hasTable(schema, "owner")}`,
  );
  if ((serverVersion as number) < SERVER_VERSION_MIN) throw refuse("a fleet needs PostgreSQL 13 or later");
  if (readOnly === "on") throw Object.assign(new Error("read-only server"), { code: "25006" });
  if (isolation !== "read committed") {
    throw refuse("a fleet needs the isolation level read committed: set default_transaction_isolation for this user");
  }
  if (hasNode === true) throw refuse('this schema belongs to a single node: use another, and "coppice import --fleet"');
  if (hasFleet !== true) {
    if (!create) throw refuse("there is no fleet here: check the database and the schema");
    await connection.execute(createSchema(schema));
  }
  const [[isComplete, isExtended] = []] = await connection.ask(`SELECT ${hasKeys(schema)}, ${hasAdditions(schema)}`);
  if (isComplete !== true)
    throw new StorageError("IO", `${name} lacks tables or their keys: wait until its restore has ended`);
  const [[version, id] = []] = await connection.ask(`SELECT version, id FROM ${schema}.fleet`);
  if (version !== SCHEMA_VERSION) {
    const message = `${name} has version ${String(version)} of a fleet's schema, not ${SCHEMA_VERSION}: upgrade Coppice`;
    throw new StorageError("UNSUPPORTED_FORMAT", message);
  }
  try {
    if (isExtended !== true) await connection.execute(extendSchema(schema));
    await connection.execute(addShortcuts(schema));
  } catch (error) {
    if (!hasCode(error, "42501")) throw error;
    const remedy = 'run "coppice check --fleet" once as its owner, and let this role execute all its functions';
    throw refuse(`this release adds to the schema: ${remedy}`);
  }
  const [[era, startedAt] = []] = await connection.ask(
    `SELECT ${schema}.join_era(), to_json(pg_postmaster_start_time())`,
  );
  return { id, era, startedAt } as Joined;
}

function canCallShortcuts(schema: string): string {
  return `(SELECT count(*) = ${SHORTCUTS.length} FROM pg_proc WHERE pronamespace = '${schema}'::regnamespace
    AND proname IN ('${SHORTCUTS.join("', '")}') AND has_function_privilege(oid, 'EXECUTE'))`;
}

/** Locks no table. */
function addShortcuts(schema: string): string {
  return `DO $add$ BEGIN
    IF ${canCallShortcuts(schema)} THEN RETURN; END IF;
    PERFORM pg_advisory_xact_lock(hashtextextended('coppice fleet ${schema}', 0));
    IF ${canCallShortcuts(schema)} THEN RETURN; END IF;
    ${WITHOUT_FLUSH}
    ${createShortcuts(schema)}
  END $add$`;
}

/** A restore of a dump adds the primary key of a table after its rows. */
function hasKeys(schema: string): string {
  return `(SELECT count(*) = ${TABLES.length} FROM pg_index JOIN pg_class c ON c.oid = indrelid
    WHERE indisprimary AND relnamespace = '${schema}'::regnamespace AND relname IN ('${TABLES.join("', '")}'))`;
}

function hasAdditions(schema: string): string {
  return `EXISTS (SELECT FROM pg_attribute WHERE attrelid = to_regclass('${schema}.feed') AND attname = 'note_keys')`;
}

/** Running servers wait behind a request for the lock of the feed, which a dump may hold for long. */
function extendSchema(schema: string): string {
  return `DO $extend$ DECLARE given record; BEGIN
    PERFORM pg_advisory_xact_lock(hashtextextended('coppice fleet ${schema}', 0));
    IF ${hasAdditions(schema)} THEN RETURN; END IF;
    SET LOCAL lock_timeout = '3s';
    ${createFunctions(schema).replaceAll("CREATE FUNCTION", "CREATE OR REPLACE FUNCTION")}
    ${createAdditions(schema)}
    -- Running servers may have another role, and need the additions at once.
    FOR given IN SELECT privilege_type, coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC') AS role
    FROM pg_class, aclexplode(coalesce(relacl, acldefault('r', relowner))) WHERE oid = '${schema}.feed'::regclass LOOP
      EXECUTE format('GRANT %s ON ${schema}.interests TO %s', given.privilege_type, given.role);
      IF given.privilege_type = 'INSERT' THEN EXECUTE 'GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA ${schema} TO ' || given.role; END IF;
    END LOOP;
  END $extend$`;
}

/** `schema` has only letters, digits and `_`. Unlike `to_regclass`, this sees what was created while a lock was awaited. */
function hasTable(schema: string, table: string): string {
  return `EXISTS (SELECT FROM pg_tables WHERE schemaname = '${schema.slice(1, -1)}' AND tablename = '${table}')`;
}

/** One statement, so its lock also works behind a pooler. Even `CREATE SCHEMA IF NOT EXISTS` needs a permission on the database. */
function createSchema(schema: string): string {
  return `DO $create$ BEGIN
    PERFORM pg_advisory_xact_lock(hashtextextended('coppice fleet ${schema}', 0));
    IF ${hasTable(schema, "fleet")} THEN RETURN; END IF;
    IF NOT EXISTS (SELECT FROM pg_namespace WHERE nspname = '${schema.slice(1, -1)}') THEN CREATE SCHEMA ${schema}; END IF;
    ${createTables(schema)}
    ${createFunctions(schema)}
    ${createAdditions(schema)}
  END $create$`;
}
