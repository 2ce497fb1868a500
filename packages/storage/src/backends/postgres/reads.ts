import type { Entry, LogEntry, LogRange, ScanRange } from "../../backend.ts";
import { NO_VALUE, PAGE_BYTES, PAGE_ENTRIES_MAX } from "../../backend.ts";
import type { Statement } from "./statements.ts";

/** Runs a statement on a connection for reading, and gives its rows as arrays. */
export type Read = (statement: Statement) => Promise<readonly (readonly unknown[])[]>;

/** The client hands out buffers, of which some share their memory. */
const bytes = (value: unknown): Uint8Array => new Uint8Array(value as Uint8Array);

/** Above all that begins with a character of a key. */
const END = "\u007f";

/** A page ends with the row whose value takes it to so many bytes of values. */
const isWithinPage = `total - octet_length(value) < ${PAGE_BYTES}`;

export async function getMany(
  read: Read,
  schema: string,
  keys: readonly string[],
): Promise<(Uint8Array | undefined)[]> {
  // A comparison with an array takes the server longer to plan and to run.
  if (keys.length === 1) {
    const text = `SELECT value FROM ${schema}.entries WHERE key = $1::text`;
    const [row] = await read({ name: "coppice get one", text, values: keys });
    return [row === undefined ? undefined : bytes(row[0])];
  }
  const rows = await read({
    name: "coppice get",
    text: `SELECT key, value FROM ${schema}.entries WHERE key = ANY(string_to_array($1::text, ' '))`,
    values: [keys.join(" ")],
  });
  const found = new Map(rows.map(([key, value]) => [key as string, value]));
  return keys.map((key) => (found.has(key) ? bytes(found.get(key)) : undefined));
}

export async function* scan(read: Read, schema: string, range: ScanRange): AsyncGenerator<readonly Entry[]> {
  const upto = range.prefix + END;
  let after = range.after !== undefined && range.after >= range.prefix ? range.after : undefined;
  let left = range.limit;
  while (left > 0) {
    const limit = Math.min(left, PAGE_ENTRIES_MAX);
    const from = after === undefined ? "key >= $1" : "key > $1";
    const rows = `FROM ${schema}.entries WHERE ${from}::text AND key < $2::text ORDER BY key LIMIT $3::int`;
    const page = await read({
      name: `coppice scan ${after === undefined ? "first" : "next"} ${range.values ? "values" : "keys"}`,
      text: range.values
        ? `SELECT key, value FROM (SELECT *, sum(octet_length(value)) OVER (ORDER BY key) AS total
             FROM (SELECT key, value ${rows}) AS page) AS summed WHERE ${isWithinPage} ORDER BY key`
        : `SELECT key ${rows}`,
      values: [after ?? range.prefix, upto, limit],
    });
    const last = page.at(-1);
    if (last === undefined) return;
    yield page.map(([key, value]) => ({ key: key as string, value: range.values ? bytes(value) : NO_VALUE }));
    left -= page.length;
    after = last[0] as string;
  }
}

export async function* readLog(
  read: Read,
  schema: string,
  log: string,
  from: number,
): AsyncGenerator<readonly LogEntry[]> {
  for (let next = from; ;) {
    const page = await read({
      name: "coppice log",
      text: `SELECT seq::float8, value FROM (SELECT *, sum(octet_length(value)) OVER (ORDER BY seq) AS total
               FROM (SELECT seq, value FROM ${schema}.logs WHERE log = $1::text AND seq >= $2::bigint
                     ORDER BY seq LIMIT ${PAGE_ENTRIES_MAX}) AS page) AS summed WHERE ${isWithinPage} ORDER BY seq`,
      values: [log, next],
    });
    const last = page.at(-1);
    if (last === undefined) return;
    yield page.map(([seq, value]) => ({ seq: seq as number, value: bytes(value) }));
    next = (last[0] as number) + 1;
  }
}

export async function readLogs(read: Read, schema: string, ranges: readonly LogRange[]): Promise<LogEntry[][]> {
  const rows = await read({
    name: "coppice log ranges",
    // The inner order keeps the planner from joining with a scan of the whole table.
    text: `SELECT place::int, seq::float8, value
             FROM unnest(string_to_array($1, ' '), string_to_array($2, ' ')::bigint[], string_to_array($3, ' ')::bigint[])
               WITH ORDINALITY AS wanted (name, low, high, place),
             LATERAL (SELECT seq, value FROM ${schema}.logs WHERE log = name AND seq BETWEEN low AND high ORDER BY seq) AS entries
             ORDER BY 1, 2`,
    values: (["log", "first", "last"] as const).map((field) => ranges.map((range) => range[field]).join(" ")),
  });
  const logs = ranges.map((): LogEntry[] => []);
  for (const [place, seq, value] of rows)
    logs[(place as number) - 1]?.push({ seq: seq as number, value: bytes(value) });
  return logs;
}

export async function* listLogs(read: Read, schema: string, prefix: string): AsyncGenerator<readonly LogRange[]> {
  for (let after = prefix, isFirst = true; ; isFirst = false) {
    const page = await read({
      name: `coppice logs ${isFirst ? "first" : "next"}`,
      text: `SELECT log, min(seq)::float8, max(seq)::float8 FROM ${schema}.logs
               WHERE log ${isFirst ? ">=" : ">"} $1::text AND log < $2::text
               GROUP BY log ORDER BY log LIMIT ${PAGE_ENTRIES_MAX}`,
      values: [after, prefix + END],
    });
    const last = page.at(-1);
    if (last === undefined) return;
    yield page.map(([log, first, end]) => ({ log: log as string, first: first as number, last: end as number }));
    after = last[0] as string;
  }
}
