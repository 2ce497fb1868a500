// The feed that keeps the SQL table `cards` equal to the Coppice table.
import { type Feed, type FeedVersion, type TableChange, changeFeed } from "coppice/feeds";
import type { Pool, PoolClient } from "pg";
import { type Card, cards } from "./cards.ts";

/** One transaction. Its lock lets several servers start at once. */
const CREATE_TABLES = `
  SELECT pg_advisory_xact_lock(hashtext('sql-mirror'));
  CREATE TABLE IF NOT EXISTS cards (board text, id bigint, title text NOT NULL, PRIMARY KEY (board, id));
  CREATE TABLE IF NOT EXISTS card_positions (
    board text, id bigint, position bigint NOT NULL, PRIMARY KEY (board, id), FOREIGN KEY (board, id) REFERENCES cards ON DELETE CASCADE);
  CREATE TABLE IF NOT EXISTS boards (board text PRIMARY KEY, version text NOT NULL, position bigint NOT NULL);
  CREATE TABLE IF NOT EXISTS prunes (position bigint PRIMARY KEY);
  CREATE TABLE IF NOT EXISTS reservations (position bigint PRIMARY KEY)`;

const HIGHEST = `
  SELECT max(position)::float8 AS highest
  FROM (SELECT position FROM reservations UNION ALL SELECT position FROM boards UNION ALL SELECT position FROM prunes) AS given`;

/** Batches share this lock and a prune has it alone, so a late batch either ends before the prune or sees it. */
const PRUNE_LOCK = "hashtext('sql-mirror prune')";

export function mirror(pool: Pool): Feed {
  return changeFeed({
    name: "sql",
    table: cards,
    sweep: true,
    async reserve(position) {
      await pool.query(CREATE_TABLES);
      await pool.query("INSERT INTO reservations VALUES ($1) ON CONFLICT DO NOTHING", [position]);
      return (await pool.query<{ highest: number }>(HIGHEST)).rows[0]?.highest ?? position;
    },
    async versions() {
      const select = `SELECT ARRAY['cards', board] AS "group", version, position::float8 FROM boards`;
      return (await pool.query<FeedVersion>(select)).rows;
    },
    handle: (changes) =>
      inTransaction(pool, async (client) => {
        await client.query(`SELECT pg_advisory_xact_lock_shared(${PRUNE_LOCK})`);
        for (const change of changes) await apply(client, change);
      }),
    prune: (position, _signal, except = []) =>
      inTransaction(pool, async (client) => {
        await client.query(`SELECT pg_advisory_xact_lock(${PRUNE_LOCK})`);
        await client.query("INSERT INTO prunes VALUES ($1) ON CONFLICT DO NOTHING", [position]);
        await client.query(
          `WITH gone AS (DELETE FROM boards WHERE position < $1 AND board <> ALL ($2) RETURNING board)
           DELETE FROM cards USING gone WHERE cards.board = gone.board`,
          [position, except.map((group) => group[1])],
        );
      }),
  });
}

async function inTransaction(pool: Pool, work: (client: PoolClient) => Promise<void>): Promise<void> {
  const client = await pool.connect();
  try {
    await client.query("BEGIN");
    await work(client);
    await client.query("COMMIT");
    client.release();
  } catch (error) {
    // Closing the connection rolls the transaction back.
    client.release(true);
    throw error;
  }
}

async function apply(client: PoolClient, change: TableChange<Card, readonly [string, number]>): Promise<void> {
  const { group, version, position, keys, rows, sweep } = change;
  const board = group[1];
  const { rowCount } = await client.query(
    `INSERT INTO boards SELECT $1, $2, $3 WHERE NOT EXISTS (SELECT FROM prunes WHERE position > $3)
     ON CONFLICT (board) DO UPDATE SET version = $2, position = $3 WHERE boards.position <= $3`,
    [board, version, position],
  );
  // This server was frozen, and another has delivered a later state, or has pruned.
  if (rowCount === 0) return;
  if (keys === undefined) await client.query("DELETE FROM cards WHERE board = $1", [board]);
  else await client.query("DELETE FROM cards WHERE board = $1 AND id = ANY ($2)", [board, keys.map(([, id]) => id)]);
  // PostgreSQL refuses NUL in text. The feed would report such a card, and retry it until it is corrected.
  const titles = rows.map(({ title }) => title.replaceAll("\0", "\uFFFD"));
  await client.query(
    `WITH added AS (INSERT INTO cards SELECT $1, * FROM unnest($2::bigint[], $3::text[]) RETURNING board, id)
     INSERT INTO card_positions SELECT board, id, $4 FROM added`,
    [board, rows.map(({ id }) => id), titles, position],
  );
  if (sweep === undefined) return;
  await client.query(
    `DELETE FROM cards WHERE board = $1 AND id <> ALL ($3)
     AND NOT EXISTS (SELECT FROM card_positions p WHERE p.board = $1 AND p.id = cards.id AND position >= $2)`,
    [board, sweep.below, sweep.except.map(([, id]) => id)],
  );
}
