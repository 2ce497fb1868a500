// The same imports and table writes on each release that has tables and on the checkout.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { isDeepStrictEqual, promisify } from "node:util";
import { beforeAll, expect, test } from "vitest";
import { buildReleased } from "./lib/released.mjs";
import { CASES } from "./tables/cases.mjs";
import { ROW_CASES } from "./tables/row-cases.mjs";

type Results = Record<string, unknown>;

const CHECKOUT = join(import.meta.dirname, "../..");
const stored: Record<string, Results> = {};

async function run<Result>(name: string, ...args: string[]): Promise<Record<string, Result>> {
  // In UTC, a local time could not be told from one that the importer reads.
  const env = { ...process.env, TZ: "Asia/Tokyo" };
  const program = join(import.meta.dirname, `tables/run-${name}.mjs`);
  return JSON.parse(
    (await promisify(execFile)(process.execPath, [program, ...args], { env, maxBuffer: 2 ** 26 })).stdout,
  ) as Record<string, Result>;
}

beforeAll(async () => {
  for (const release of ["d1668e8", "0.2.0"]) stored[release] = await run("cases", await buildReleased(release));
  stored["checkout"] = await run("cases", CHECKOUT);
  stored["former"] = await run("cases", CHECKOUT, "--former");
}, 900_000);

test.for(Object.entries<{ like?: string; former?: object }>(CASES))("%s", ([name, { like, former }]) => {
  const rowsOf = (build: string): unknown => stored[build]?.[name];
  expect(rowsOf("d1668e8")).toEqual(expect.arrayContaining([expect.anything()]));
  expect(isDeepStrictEqual(rowsOf("0.2.0"), rowsOf("d1668e8"))).toBe(like === undefined);
  expect(rowsOf("checkout")).toEqual(rowsOf(like ?? "0.2.0"));
  expect(rowsOf("former")).toEqual(rowsOf(former === undefined ? "checkout" : "d1668e8"));
});

test.for(["d1668e8", "0.2.0"])("a member of %s reads a file once that two newer ones have loaded", async (release) => {
  const args = [join(import.meta.dirname, "tables/mixed-loads.mjs"), CHECKOUT, await buildReleased(release)];
  const { stdout } = await promisify(execFile)(process.execPath, args, { timeout: 60_000 });
  const rows = (visits: number): unknown[] => Array.from({ length: 3 }, () => ({ id: "home", visits, steps: ["a"] }));
  expect(JSON.parse(stdout)).toEqual({ loaded: rows(5), reset: rows(0) });
});

test.for(["0.4.0", "0.5.0", "checkout"])("programs with row that were right store their rows on %s", async (build) => {
  const root = build === "checkout" ? CHECKOUT : await buildReleased(build);
  const results = await run<{ v: unknown }[] | string>("cases", root, "--row");
  for (const [name, { right, meant }] of Object.entries<{ right: string[]; meant: unknown[] }>(ROW_CASES)) {
    const rows = results[name];
    const values = Array.isArray(rows) ? rows.map(({ v }) => v) : rows;
    expect.soft(isDeepStrictEqual(values, meant), name).toBe(build === "checkout" || right.includes(build));
  }
});

interface Imported {
  readonly rows: Results;
  /** The number of rows in the file. */
  readonly length: number;
  readonly bad: readonly string[];
}

// An import cannot wait for a line that shows a format. It presumes more than 0.2.0 only if one batch is the whole file.
test("generated imports store what 0.2.0 stores, except for lines that it refuses", async () => {
  const seeds = [process.env["SEED"] ?? "1", "400"];
  const released = await run<Imported>("generated", await buildReleased("0.2.0"), ...seeds);
  const current = await run<Imported>("generated", CHECKOUT, ...seeds);
  expect(Object.values(released).filter(({ bad }) => bad.length === 0).length).toBeGreaterThan(100);
  for (const [seed, { rows, bad, length }] of Object.entries(released)) {
    const now = current[seed] as Imported;
    expect(bad, `seed ${seed}`).toEqual(expect.arrayContaining([...now.bad]));
    // With `replace`, a line that is no longer bad may have spared a row that the file lacks.
    const isCompared = ([key]: [string, unknown]): boolean =>
      now.bad.length === bad.length || (!bad.includes(key) && Number(key) < length);
    expect(Object.entries(now.rows).filter(isCompared), `seed ${seed}`).toEqual(
      Object.entries(rows).filter(isCompared),
    );
  }
});
