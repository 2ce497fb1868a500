/**
 * The functions in a fleet's schema. Each call of a server is one of them, and a transaction of its own: it needs no session
 * state, which a pooler would lose, and a frozen server cannot keep its locks. The first argument is the server's era.
 */

/** The SQLSTATE of a call from another era, and of an append whose claim was taken over or whose required part was refused. */
export const ANOTHER_ERA = "CP001";
export const CLAIM_LOST = "CP002";

/** Plans are made once, often while the tables are still empty, and must use the indexes all the same. */
export const PLANS = `LANGUAGE plpgsql SET plan_cache_mode = force_generic_plan SET jit = off
  SET enable_seqscan = off SET enable_hashjoin = off SET enable_mergejoin = off`;
/** An acknowledged write must be durable, whatever the default of the database is. Stricter settings stay. */
export const DURABLY = `IF current_setting('synchronous_commit') = 'off' THEN PERFORM set_config('synchronous_commit', 'on', true); END IF;`;
/** A crash that loses a claim also begins another era, in which its owner checks it. One that loses a compaction keeps the entries. */
export const WITHOUT_FLUSH = `PERFORM set_config('synchronous_commit', 'off', true);`;
const until = (ms: string): string => `coalesce(now() + ${ms} * interval '1 millisecond', 'infinity')`;
/** Keys and names are printable ASCII. */
const inRange = (column: string): string =>
  `${column} >= prefix AND ${column} < prefix || chr(127) AND ${column} > after`;

/** `s` is the quoted name of the schema. */
export function createFunctions(s: string): string {
  return [eras, appends, reads, snapshots, kept, sweeps].map((part) => part(s, eraCheck(s))).join("\n");
}

export function eraCheck(s: string): string {
  return `IF NOT EXISTS (SELECT FROM ${s}.era e WHERE e.one AND e.id = my_era AND e.xmin = e.writer::xid) THEN
    RAISE 'another era' USING ERRCODE = '${ANOTHER_ERA}'; END IF;`;
}

function eras(s: string): string {
  return `
CREATE FUNCTION ${s}.join_era() RETURNS text ${PLANS} AS $f$ BEGIN
  DELETE FROM ${s}.era WHERE xmin <> writer::xid;
  INSERT INTO ${s}.era DEFAULT VALUES ON CONFLICT DO NOTHING;
  IF FOUND THEN
    ${WITHOUT_FLUSH}
    -- Restored rows have the transaction ids of another cluster.
    DELETE FROM ${s}.feed;
    -- The release of a claim may be among the lost commits. An owner that still needs its claim renews it when it joins.
    UPDATE ${s}.kept SET until = now() + interval '3 seconds' WHERE (kind, name) IN (
      SELECT kind, name FROM ${s}.kept WHERE until BETWEEN now() + interval '3 seconds' AND now() + interval '1 minute'
      AND body IS NULL AND kind IN ('lock', 'receipt') FOR UPDATE SKIP LOCKED);
  END IF;
  RETURN (SELECT id FROM ${s}.era);
END $f$;`;
}

/** Entries are slices of `bytes`. Groups are locked in the order of their keys, so that two appends cannot deadlock. */
function appends(s: string, check: string): string {
  return `
CREATE FUNCTION ${s}.append(my_era text, me text, ks text[], types text[], epochs bigint[], starts int[], lengths int[],
  imported uuid[], bytes bytea, my_notes bytea, claims json) RETURNS text ${PLANS} AS $f$
DECLARE heads text; renewed text[]; claim record; BEGIN
  ${check} ${DURABLY}
  IF claims IS NOT NULL THEN
    FOR claim IN SELECT * FROM json_to_recordset(claims) c(kind text, name text, owner text, ms float8, body text) LOOP
      UPDATE ${s}.kept SET until = ${until("claim.ms")}, body = decode(claim.body, 'base64')
      WHERE kind = claim.kind AND name = claim.name AND owner = claim.owner;
      IF NOT FOUND THEN RAISE 'a claim was taken over' USING ERRCODE = '${CLAIM_LOST}'; END IF;
    END LOOP;
  END IF;
  WITH moved AS (
    INSERT INTO ${s}.groups AS g (key, type, epoch, head, base, cut, newest)
    SELECT k, t, e, num_nonnulls(i) + 1, num_nonnulls(i), num_nonnulls(i), i
    FROM unnest(ks, types, epochs, imported) n(k, t, e, i) ORDER BY k COLLATE "C"
    ON CONFLICT (key) DO UPDATE SET head = g.head + excluded.head, type = excluded.type, epoch = excluded.epoch,
      base = CASE WHEN excluded.epoch > g.epoch THEN g.head + excluded.base ELSE g.base END,
      cut = CASE WHEN excluded.epoch > g.epoch THEN g.head + excluded.base ELSE g.cut END,
      newest = CASE WHEN excluded.epoch > g.epoch THEN excluded.newest ELSE g.newest END,
      older = CASE WHEN excluded.epoch = g.epoch THEN g.older END
    WHERE excluded.epoch > g.epoch
      OR (excluded.epoch = g.epoch AND g.epoch % 2 = 1 AND excluded.type = g.type AND excluded.newest IS NULL)
    RETURNING key, head, base, cut),
  added AS (
    -- Grouping instead of a join, which these settings would make quadratic.
    INSERT INTO ${s}.journal SELECT key, max(head), substr(bytes, max(a), max(l)) FROM (
      SELECT key, head, NULL::int AS a, NULL::int AS l FROM moved
      UNION ALL SELECT k, NULL, a, l FROM unnest(ks, starts, lengths) n(k, a, l)) both_sides
    GROUP BY key HAVING max(head) IS NOT NULL AND max(l) IS NOT NULL),
  fed AS (
    INSERT INTO ${s}.feed (server, keys, notes)
    SELECT me, string_agg(key, ' '), my_notes FROM moved HAVING count(*) > 0 OR my_notes IS NOT NULL)
  SELECT string_agg(key || ' ' || head, ' '), array_agg(key) FILTER (WHERE cut > 0 AND cut = base AND head = base + 1)
  INTO heads, renewed FROM moved;
  IF claims IS NOT NULL THEN
    FOR claim IN SELECT * FROM json_to_recordset(claims) c(kind text, name text, part text)
    WHERE c.part IS NOT NULL AND c.part <> ALL (string_to_array(coalesce(heads, ''), ' ')) LOOP
      UPDATE ${s}.kept SET until = now() + interval '30 seconds', body = NULL WHERE kind = claim.kind AND name = claim.name;
    END LOOP;
  END IF;
  -- Statements of their own, which also see what was committed while the one above waited for its locks.
  IF renewed IS NOT NULL THEN
    DELETE FROM ${s}.journal j USING ${s}.groups g WHERE g.key = ANY (renewed) AND j.key = g.key AND j.position <= g.cut;
    DELETE FROM ${s}.snapshots p WHERE p.key = ANY (renewed) AND p.staged IS NULL;
    UPDATE ${s}.snapshots p SET staged = NULL FROM ${s}.groups g WHERE g.key = ANY (renewed) AND p.key = g.key AND p.id = g.newest;
  END IF;
  RETURN heads;
END $f$;`;
}

/**
 * A cursor is a snapshot of PostgreSQL. New to it are the transactions that were running then or began later, so no commit
 * is missed however late it comes. A STABLE function reads everything with one snapshot.
 */
function reads(s: string, check: string): string {
  return `
CREATE FUNCTION ${s}.poll(my_era text, me text, since pg_snapshot,
  OUT taken text, OUT swept int, OUT changed text, OUT kinds text, OUT all_notes bytea) STABLE ${PLANS} AS $f$ BEGIN
  ${check}
  SELECT pg_current_snapshot()::text, sweeps INTO taken, swept FROM ${s}.era WHERE one;
  SELECT string_agg(keys, ' ') FILTER (WHERE server <> me), string_agg(kind, ' '),
    string_agg(notes, '' ORDER BY xid) FILTER (WHERE server <> me AND notes IS NOT NULL)
  INTO changed, kinds, all_notes FROM (
    SELECT * FROM ${s}.feed WHERE xid >= pg_snapshot_xmax(since)
    UNION ALL SELECT * FROM ${s}.feed WHERE xid = ANY (ARRAY(SELECT pg_snapshot_xip(since)))) f;
END $f$;

CREATE FUNCTION ${s}.read(my_era text, ks text[], afters bigint[], olders boolean[])
RETURNS TABLE (k text, t text, e float8, h float8, b float8, c float8, is_entry boolean, m bytea, bytes bytea) ${PLANS} AS $f$ BEGIN
  ${check}
  RETURN QUERY SELECT g.key, g.type, g.epoch::float8, g.head::float8, g.base::float8, g.cut::float8, r.is_entry, r.meta, r.body
  FROM unnest(ks, afters, olders) n(key, after, older) JOIN ${s}.groups g ON g.key = n.key
  LEFT JOIN LATERAL (
    SELECT false AS is_entry, p.part::bigint AS at, p.meta, p.body FROM ${s}.snapshots p
    WHERE n.after < g.cut AND p.key = g.key AND p.id = CASE WHEN n.older AND g.cut < g.base THEN g.older ELSE g.newest END
    UNION ALL SELECT true, j.position, NULL, j.entry FROM ${s}.journal j
    WHERE j.key = g.key AND j.position > CASE WHEN n.after >= g.cut THEN n.after WHEN n.older THEN g.cut ELSE g.base END
    ORDER BY 1, 2) r ON true;
END $f$;

CREATE FUNCTION ${s}.list(my_era text, prefix text, after text, most int, deleted boolean)
RETURNS TABLE (k text, t text, e float8, h float8, b float8, c float8, m bytea) ${PLANS} AS $f$ BEGIN
  ${check}
  RETURN QUERY SELECT g.key, g.type, g.epoch::float8, g.head::float8, g.base::float8, g.cut::float8,
    (SELECT p.meta FROM ${s}.snapshots p WHERE g.head = g.base AND p.key = g.key AND p.id = g.newest AND p.part = 0)
  FROM ${s}.groups g WHERE ${inRange("g.key")} AND (deleted OR g.epoch % 2 = 1) ORDER BY g.key LIMIT most;
END $f$;

CREATE FUNCTION ${s}.count_by_domain(my_era text) RETURNS TABLE (k text, n float8) STABLE LANGUAGE plpgsql AS $f$ BEGIN
  ${check}
  RETURN QUERY SELECT min(key), count(*)::float8 FROM ${s}.groups WHERE epoch % 2 = 1
  GROUP BY CASE WHEN starts_with(key, 'ts') THEN split_part(key, '!', 1) END;
END $f$;`;
}

/** Large snapshots are staged part by part, so that the row of their group is locked only briefly. */
function snapshots(s: string, check: string): string {
  return `
CREATE FUNCTION ${s}.stage(my_era text, ks text[], ids uuid[], parts int[], metas bytea[], starts int[], lengths int[], bytes bytea)
RETURNS void ${PLANS} AS $f$ BEGIN
  ${check}
  INSERT INTO ${s}.snapshots SELECT k, i, p, now(), m, substr(bytes, a, l)
  FROM unnest(ks, ids, parts, metas, starts, lengths) n(k, i, p, m, a, l);
END $f$;

CREATE FUNCTION ${s}.compact(my_era text, k text, e bigint, upto bigint, i uuid, m bytea, first_part bytea)
RETURNS boolean ${PLANS} AS $f$ DECLARE g record; BEGIN
  ${check} ${WITHOUT_FLUSH}
  INSERT INTO ${s}.snapshots VALUES (k, i, 0, NULL, m, first_part);
  UPDATE ${s}.groups SET cut = base, base = upto, older = newest, newest = i
  WHERE key = k AND epoch = e AND base < upto AND upto <= head RETURNING cut, older INTO g;
  IF NOT FOUND THEN DELETE FROM ${s}.snapshots WHERE key = k AND id = i; RETURN false; END IF;
  DELETE FROM ${s}.snapshots WHERE key = k AND staged IS NULL AND id <> i AND id IS DISTINCT FROM g.older;
  UPDATE ${s}.snapshots SET staged = NULL WHERE key = k AND id = i AND part > 0;
  DELETE FROM ${s}.journal WHERE key = k AND position <= g.cut;
  RETURN true;
END $f$;`;
}

function kept(s: string, check: string): string {
  const record = "kind = k AND until > now() AND body IS NOT NULL";
  const announce = `IF announce THEN INSERT INTO ${s}.feed (server, kind) VALUES ('', k); END IF;`;
  return `
CREATE FUNCTION ${s}.read_kept(my_era text, k text, n text) RETURNS bytea STABLE ${PLANS} AS $f$ BEGIN
  ${check}
  RETURN (SELECT body FROM ${s}.kept WHERE ${record} AND name = n);
END $f$;

CREATE FUNCTION ${s}.list_kept(my_era text, k text, prefix text, after text, most int)
RETURNS TABLE (n text, b bytea) STABLE ${PLANS} AS $f$ BEGIN
  ${check}
  RETURN QUERY SELECT name, body FROM ${s}.kept WHERE ${record} AND ${inRange("name")} ORDER BY name LIMIT most;
END $f$;

CREATE FUNCTION ${s}.keep(my_era text, k text, n text, b bytea, ms float8, if_absent boolean, announce boolean)
RETURNS boolean ${PLANS} AS $f$ BEGIN
  ${check} ${DURABLY}
  INSERT INTO ${s}.kept AS r VALUES (k, n, NULL, ${until("ms")}, b)
  ON CONFLICT (kind, name) DO UPDATE SET owner = NULL, until = excluded.until, body = b WHERE NOT if_absent OR r.until <= now();
  IF NOT FOUND THEN RETURN false; END IF;
  ${announce}
  RETURN true;
END $f$;

CREATE FUNCTION ${s}.remove_kept(my_era text, k text, n text, announce boolean) RETURNS boolean ${PLANS} AS $f$ BEGIN
  ${check} ${DURABLY}
  DELETE FROM ${s}.kept WHERE ${record} AND name = n;
  IF NOT FOUND THEN RETURN false; END IF;
  ${announce}
  RETURN true;
END $f$;

CREATE FUNCTION ${s}.claim(my_era text, k text, n text, o text, ms float8, OUT claimed boolean, OUT b bytea) ${PLANS} AS $f$ BEGIN
  ${check}
  INSERT INTO ${s}.kept AS r VALUES (k, n, o, ${until("ms")}, NULL)
  ON CONFLICT (kind, name) DO UPDATE SET owner = o, until = excluded.until, body = NULL
  WHERE r.until <= now() OR (r.owner = o AND r.body IS NULL);
  claimed := FOUND;
  IF NOT claimed THEN SELECT body INTO b FROM ${s}.kept WHERE kind = k AND name = n; END IF;
  -- A receipt acknowledges its write. The lock of its row is in the log, so this commit waits for the standby.
  IF b IS NULL THEN ${WITHOUT_FLUSH} ELSE ${DURABLY} END IF;
END $f$;

CREATE FUNCTION ${s}.release(my_era text, k text, n text, o text) RETURNS void ${PLANS} AS $f$ BEGIN
  ${check} ${WITHOUT_FLUSH}
  DELETE FROM ${s}.kept WHERE kind = k AND name = n AND owner = o AND body IS NULL;
END $f$;`;
}

/**
 * A sweep of the feed removes only what the sweep before it could see. So a cursor misses nothing until the second sweep after
 * it, whatever the clocks say. Expired claims stay for an hour, since their owner may still append. Returns whether more remains.
 */
function sweeps(s: string, check: string): string {
  return `
CREATE FUNCTION ${s}.sweep(my_era text) RETURNS boolean ${PLANS} AS $f$ DECLARE former pg_snapshot; removed int; BEGIN
  ${check}
  SELECT mark INTO former FROM ${s}.era WHERE one AND now() NOT BETWEEN marked - interval '1 minute' AND marked + interval '4 minutes'
  FOR UPDATE SKIP LOCKED;
  IF FOUND THEN
    DELETE FROM ${s}.feed WHERE xid < pg_snapshot_xmax(former) AND pg_visible_in_snapshot(xid, former);
    DELETE FROM ${s}.snapshots WHERE staged < now() - interval '1 day';
    UPDATE ${s}.era SET sweeps = sweeps + 1, mark = DEFAULT, marked = DEFAULT, writer = DEFAULT WHERE one;
  END IF;
  DELETE FROM ${s}.kept WHERE (kind, name) IN (
    SELECT kind, name FROM ${s}.kept WHERE until < now() - interval '1 hour' LIMIT 5000 FOR UPDATE SKIP LOCKED);
  GET DIAGNOSTICS removed = ROW_COUNT;
  RETURN removed = 5000;
END $f$;`;
}
