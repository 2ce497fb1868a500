// Changes kept records in the statement of an append. That needs no new function, and so no migration of the schema.
import type { SharedAppend } from "../shared-journal.ts";
import { arrayOf, slices } from "./values.ts";

export type RecordChanges = NonNullable<SharedAppend["records"]>;

/** Returns a WITH clause in which `r` is the result of `call`, and its parameters, which follow `used` others. */
export function withRecords(s: string, call: string, used: number, records: RecordChanges): [string, unknown[]] {
  const [kind, names, parts, starts, lengths, bytes, removed] = [1, 2, 3, 4, 5, 6, 7].map((at) => `$${used + at}`);
  // Both changes depend on `r`, so they take their locks after those of the claims.
  const text = `WITH r AS MATERIALIZED (SELECT * FROM ${call} r(heads)),
    stored AS (
      INSERT INTO ${s}.kept SELECT ${kind}::text, n, NULL, 'infinity', substr(${bytes}::bytea, a, l)
      FROM r, unnest(${names}::text[], ${parts}::text[], ${starts}::int[], ${lengths}::int[]) u(n, p, a, l)
      WHERE p = '' OR p IN (SELECT unnest(string_to_array(heads, ' ')) FROM r)
      ON CONFLICT (kind, name) DO UPDATE SET body = excluded.body),
    removed AS (DELETE FROM ${s}.kept USING r WHERE kind = ${kind} AND name = ANY (${removed}::text[]))`;
  const stored = records.changes.filter(({ body }) => body !== undefined);
  const values = [
    records.kind,
    arrayOf(stored.map(({ name }) => name)),
    arrayOf(stored.map(({ part = "" }) => part)),
    ...slices(stored.map(({ body }) => body)),
    arrayOf(records.changes.flatMap(({ name, body }) => (body === undefined ? name : []))),
  ];
  return [text, values];
}
