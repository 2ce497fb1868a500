// What a schema of release 0.2.0 lacks, although it has the same version. A server adds it when it joins.
import { CLAIM_LOST, DURABLY, PLANS, WITHOUT_FLUSH, eraCheck } from "./functions.ts";

/** `s` is the quoted name of the schema. Some of this remains when an older dump is restored over it. */
export function createAdditions(s: string): string {
  return [interests, polls, confirmations, boundedReads, requiredParts].map((part) => part(s, eraCheck(s))).join("\n");
}

/** Each list has the selection "". Lists are removed after two hours, and their servers then register them again. */
function interests(s: string, check: string): string {
  return `
CREATE UNLOGGED TABLE IF NOT EXISTS ${s}.interests (
  list text COLLATE "C", selection text COLLATE "C", added timestamptz NOT NULL DEFAULT now(), PRIMARY KEY (list, selection));
CREATE INDEX IF NOT EXISTS interests_added ON ${s}.interests (added) WHERE selection = '';

CREATE OR REPLACE FUNCTION ${s}.follow(my_era text, my_list text, wanted text[], unwanted text[], former text)
RETURNS void ${PLANS} AS $f$ BEGIN
  ${check} ${WITHOUT_FLUSH}
  IF former IS NOT NULL THEN
    DELETE FROM ${s}.interests WHERE list = ANY (former || ARRAY(
      SELECT list FROM ${s}.interests WHERE selection = '' AND added < now() - interval '2 hours' FOR UPDATE SKIP LOCKED));
  END IF;
  DELETE FROM ${s}.interests WHERE list = my_list AND selection = ANY (unwanted);
  INSERT INTO ${s}.interests SELECT my_list, unnest(wanted) ON CONFLICT DO NOTHING;
END $f$;`;
}

/**
 * `tell` stores notes with the key and the place of each. `poll_list` is `poll` for the groups of one list, and returns NULL if
 * that is gone. Its result is one text with tabs, because the description of five columns is longer than most results.
 */
function polls(s: string, check: string): string {
  const isListed = (selection: string): string =>
    `(SELECT true FROM ${s}.interests i WHERE i.list = my_list AND i.selection = ${selection})`;
  const isWanted = `(${isListed("k")} OR cardinality(lengths) > 0 AND EXISTS (
    SELECT FROM unnest(lengths) l WHERE ${isListed("left(k, l) || ' '")}))`;
  return `
ALTER TABLE ${s}.feed ADD IF NOT EXISTS note_keys text[], ADD IF NOT EXISTS note_starts int[], ADD IF NOT EXISTS note_lengths int[];

CREATE OR REPLACE FUNCTION ${s}.tell(my_era text, me text, ks text[], starts int[], lengths int[], bytes bytea)
RETURNS void ${PLANS} AS $f$ BEGIN
  ${check} ${WITHOUT_FLUSH}
  INSERT INTO ${s}.feed (server, notes, note_keys, note_starts, note_lengths) VALUES (me, bytes, ks, starts, lengths);
END $f$;

CREATE OR REPLACE FUNCTION ${s}.poll_list(my_era text, me text, since pg_snapshot, my_list text, lengths int[])
RETURNS text STABLE ${PLANS} AS $f$ DECLARE swept int; BEGIN
  ${check}
  SELECT sweeps INTO swept FROM ${s}.era WHERE one AND ${isListed("''")};
  IF NOT FOUND THEN RETURN NULL; END IF;
  RETURN (SELECT format(E'%s\\t%s\\t%s\\t%s\\t%s', pg_current_snapshot(), swept,
    string_agg((SELECT string_agg(k, ' ') FROM unnest(string_to_array(keys, ' ')) k WHERE ${isWanted}), ' '),
    string_agg(kind, ' '),
    encode(string_agg(CASE WHEN note_keys IS NULL THEN notes ELSE (
      SELECT string_agg(substr(notes, a, n), '' ORDER BY a) FROM unnest(note_keys, note_starts, note_lengths) u(k, a, n)
      WHERE ${isWanted}) END, '' ORDER BY xid), 'base64'))
  FROM (
    SELECT * FROM ${s}.feed WHERE xid >= pg_snapshot_xmax(since)
    UNION ALL SELECT * FROM ${s}.feed WHERE xid = ANY (ARRAY(SELECT pg_snapshot_xip(since)))) f WHERE server <> me);
END $f$;`;
}

/**
 * PostgreSQL flushes and replicates its log in order, so a durable commit makes all that it could see durable. It waits only for
 * a transaction that has written to the log. Each session writes its own row, so that none waits for another.
 */
function confirmations(s: string, check: string): string {
  return `
CREATE OR REPLACE FUNCTION ${s}.confirm(my_era text) RETURNS text ${PLANS} AS $f$ BEGIN
  ${check} ${DURABLY}
  PERFORM set_config('client_min_messages', 'warning', true);
  INSERT INTO ${s}.kept VALUES ('confirm', pg_backend_pid(), NULL, date_trunc('hour', now()), NULL)
  ON CONFLICT (kind, name) DO UPDATE SET until = excluded.until;
  RETURN pg_current_snapshot();
END $f$;`;
}

/** Takes the result of `append`, and rolls it back unless it has accepted certain parts. */
function requiredParts(s: string): string {
  return `
CREATE OR REPLACE FUNCTION ${s}.require_parts(heads text, ks text[]) RETURNS text LANGUAGE plpgsql AS $f$ BEGIN
  IF EXISTS (SELECT unnest(ks) EXCEPT SELECT unnest(string_to_array(heads, ' '))) THEN
    RAISE 'a required part was refused' USING ERRCODE = '${CLAIM_LOST}'; END IF;
  RETURN heads;
END $f$;`;
}

/** As `read`, the smallest groups first, until `most` bytes are reached. `octet_length` does not fetch a value. */
function boundedReads(s: string, check: string): string {
  const contents = `
    SELECT false AS is_entry, p.part::bigint AS at, p.meta, p.body FROM ${s}.snapshots p
    WHERE g.snapshot IS NOT NULL AND p.key = g.key AND p.id = g.snapshot
    UNION ALL SELECT true, j.position, NULL, j.entry FROM ${s}.journal j WHERE j.key = g.key AND j.position > g.start`;
  return `
CREATE OR REPLACE FUNCTION ${s}.read_some(my_era text, ks text[], afters bigint[], olders boolean[], most float8)
RETURNS TABLE (k text, t text, e float8, h float8, b float8, c float8, is_entry boolean, m bytea, bytes bytea, x xid, fits boolean)
STABLE ${PLANS} AS $f$ BEGIN
  ${check}
  RETURN QUERY WITH wanted AS (
    SELECT g.*, g.xmin AS writer,
      CASE WHEN n.after >= g.cut THEN NULL WHEN n.older AND g.cut < g.base THEN g.older ELSE g.newest END AS snapshot,
      CASE WHEN n.after >= g.cut THEN n.after WHEN n.older THEN g.cut ELSE g.base END AS start
    FROM unnest(ks, afters, olders) n(key, after, older) JOIN ${s}.groups g ON g.key = n.key),
  sized AS (
    SELECT g.*, sum(z.size) OVER (ORDER BY z.size ROWS UNBOUNDED PRECEDING) - z.size < most AS has_room
    FROM wanted g, LATERAL (SELECT coalesce(sum(octet_length(r.body)), 0) AS size FROM (${contents}) r WHERE cardinality(ks) > 1) z)
  SELECT g.key, g.type, g.epoch::float8, g.head::float8, g.base::float8, g.cut::float8, r.is_entry, r.meta, r.body, g.writer, g.has_room
  FROM sized g LEFT JOIN LATERAL (SELECT * FROM (${contents}) r WHERE g.has_room ORDER BY 1, 2) r ON true;
END $f$;`;
}
