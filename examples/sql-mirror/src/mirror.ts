// The feed that keeps the SQL table `cards` equal to the Coppice table.
import { type Feed, type FeedVersion, type TableChange, changeFeed } from "coppice/feeds";
import type { Pool, PoolClient } from "pg";
import { type Card, cards } from "./cards.ts";

/** One transaction. Its lock lets several servers start at once. */
const CREATE_TABLES = `
  SELECT pg_advisory_xact_lock(hashtext('sql-mirror'));
  CREATE TABLE IF NOT EXISTS cards (board text, id bigint, title text NOT NULL, PRIMARY KEY (board, id));
  CREATE TABLE IF NOT EXISTS boards (board text PRIMARY KEY, version text NOT NULL, position bigint NOT NULL)`;

export function mirror(pool: Pool): Feed {
  return changeFeed({
    name: "sql",
    table: cards,
    async versions() {
      await pool.query(CREATE_TABLES);
      const select = `SELECT ARRAY['cards', board] AS "group", version, position::float8 FROM boards`;
      return (await pool.query<FeedVersion>(select)).rows;
    },
    async handle(changes) {
      const client = await pool.connect();
      try {
        await client.query("BEGIN");
        for (const change of changes) await apply(client, change);
        await client.query("COMMIT");
        client.release();
      } catch (error) {
        // Closing the connection rolls the transaction back.
        client.release(true);
        throw error;
      }
    },
  });
}

async function apply(client: PoolClient, change: TableChange<Card, readonly [string, number]>): Promise<void> {
  const { group, version, position, keys, rows } = change;
  const board = group[1];
  const { rowCount } = await client.query(
    `INSERT INTO boards VALUES ($1, $2, $3)
     ON CONFLICT (board) DO UPDATE SET version = $2, position = $3 WHERE boards.position <= $3`,
    [board, version, position],
  );
  // This server was frozen, and another has delivered a later state.
  if (rowCount === 0) return;
  if (keys === undefined) await client.query("DELETE FROM cards WHERE board = $1", [board]);
  else await client.query("DELETE FROM cards WHERE board = $1 AND id = ANY ($2)", [board, keys.map(([, id]) => id)]);
  // PostgreSQL refuses NUL in text, so one such title would hold back its board.
  const titles = rows.map(({ title }) => title.replaceAll("\0", "\uFFFD"));
  await client.query("INSERT INTO cards SELECT $1, * FROM unnest($2::bigint[], $3::text[])", [
    board,
    rows.map(({ id }) => id),
    titles,
  ]);
}
