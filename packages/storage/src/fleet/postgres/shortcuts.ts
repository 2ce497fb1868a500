// Functions that do the work of several others in one statement. A server adds them to a schema that lacks them.
import { PLANS, WITHOUT_FLUSH, eraCheck } from "./functions.ts";

export const SHORTCUTS: readonly string[] = ["poll_tails", "exchange", "claim_free", "release_all"];

/** Larger changes are left to a read, so that a poll stays quick. */
const TAILS_MAX = 256;
const TAIL_BYTES_MAX = 8192;

/** `s` is the quoted name of the schema. */
export function createShortcuts(s: string): string {
  return [tails(s), exchange(s), claims(s, eraCheck(s))].join("\n");
}

/**
 * `poll_list`, with the tails of the changed groups as a further field in JSON. Each append raises a group's head by one and
 * names the group in the feed, so the feed tells how many entries are new. A row that this transaction has written gets no `xmin`.
 */
function tails(s: string): string {
  const entries = `${s}.journal j WHERE j.key = g.key AND j.position > g.head - c.n`;
  return `
CREATE OR REPLACE FUNCTION ${s}.poll_tails(my_era text, me text, since pg_snapshot, my_list text, lengths int[])
RETURNS text STABLE ${PLANS} AS $f$
DECLARE polled text := ${s}.poll_list(my_era, me, since, my_list, lengths);
  ks text[] := string_to_array(split_part(polled, E'\\t', 3), ' '); BEGIN
  IF polled IS NULL OR cardinality(ks) NOT BETWEEN 1 AND ${TAILS_MAX} THEN RETURN polled; END IF;
  RETURN concat_ws(E'\\t', polled, (
    SELECT json_agg(json_build_array(g.key, g.type, g.epoch, g.head, g.base, g.cut, nullif(g.xmin, pg_current_xact_id_if_assigned()::xid),
      ARRAY(SELECT encode(j.entry, 'base64') FROM ${entries} ORDER BY j.position)))
    FROM (
      SELECT k, count(*) AS n FROM (
        SELECT unnest(ks) AS k, true AS is_listed
        UNION ALL SELECT unnest(string_to_array(keys, ' ')), false FROM (
          SELECT * FROM ${s}.feed WHERE xid >= pg_snapshot_xmax(since)
          UNION ALL SELECT * FROM ${s}.feed WHERE xid = ANY (ARRAY(SELECT pg_snapshot_xip(since)))) f WHERE server = me) appends
      GROUP BY k HAVING bool_or(is_listed)) c,
    -- OFFSET keeps the planner from scanning all groups.
    LATERAL (SELECT *, xmin FROM ${s}.groups WHERE key = c.k OFFSET 0) g
    WHERE (SELECT count(*) = c.n AND sum(octet_length(j.entry)) <= ${TAIL_BYTES_MAX} FROM ${entries})));
END $f$;`;
}

/** `tell` and `poll_tails`. It may follow `append` in one statement; it then sees that append, and shares its row in the feed. */
function exchange(s: string): string {
  return `
CREATE OR REPLACE FUNCTION ${s}.exchange(my_era text, me text, since pg_snapshot, my_list text, prefix_lengths int[],
  ks text[], starts int[], lengths int[], bytes bytea) RETURNS text ${PLANS} AS $f$ BEGIN
  IF cardinality(ks) > 0 THEN
    INSERT INTO ${s}.feed (server, notes, note_keys, note_starts, note_lengths) VALUES (me, bytes, ks, starts, lengths)
    ON CONFLICT (xid) DO UPDATE SET notes = bytes, note_keys = ks, note_starts = starts, note_lengths = lengths;
  END IF;
  RETURN ${s}.poll_tails(my_era, me, since, my_list, prefix_lengths);
END $f$;`;
}

/**
 * `claim_free` takes the names that have no row, and returns them with their owners. It locks no existing row, and inserts in
 * the order of the names, so it cannot deadlock with an append or with itself.
 */
function claims(s: string, check: string): string {
  return `
CREATE OR REPLACE FUNCTION ${s}.claim_free(my_era text, kinds text[], names text[], owners text[], lifetimes float8[])
RETURNS SETOF text ${PLANS} AS $f$ BEGIN
  ${check} ${WITHOUT_FLUSH}
  RETURN QUERY INSERT INTO ${s}.kept SELECT k, n, o, now() + ms * interval '1 millisecond', NULL
  FROM unnest(kinds, names, owners, lifetimes) c(k, n, o, ms)
  WHERE (SELECT true FROM ${s}.kept WHERE kind = k AND name = n) IS NULL ORDER BY k, n
  ON CONFLICT DO NOTHING RETURNING concat_ws(' ', kind, name, owner);
END $f$;

CREATE OR REPLACE FUNCTION ${s}.release_all(my_era text, kinds text[], names text[], owners text[])
RETURNS void ${PLANS} AS $f$ BEGIN
  PERFORM ${s}.release(my_era, k, n, o) FROM unnest(kinds, names, owners) c(k, n, o) ORDER BY k, n;
END $f$;`;
}
