// The example's SQL table equals its source after kills under load.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cp } from "node:fs/promises";
import { createRequire } from "node:module";
import { createInterface } from "node:readline";
import { setTimeout as delay } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import type { Feed, FeedStatus } from "coppice/feeds";
import { describe, expect, onTestFinished, test } from "vitest";
import { temporaryDirectory, until } from "../daemon/daemon.test-support.ts";
import { type PostgresServer, hasPostgres, postgresUrl } from "../support/postgres-server.ts";
import { WAIT, database } from "./sink.test-support.ts";

const DIST = new URL("../../examples/sql-mirror/dist/", import.meta.url);
const MAIN = fileURLToPath(new URL("main.js", DIST));

interface Server {
  /** Undefined once it was killed. */
  ask(line: string): Promise<string | undefined>;
  status(): Promise<FeedStatus>;
  kill(): Promise<unknown>;
}

function start({ port }: PostgresServer, ...flags: string[]): Server {
  const child = spawn(process.execPath, [MAIN, "--sql", postgresUrl(port), ...flags], {
    stdio: ["pipe", "pipe", "ignore"],
  });
  const exited = once(child, "exit");
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  child.stdin.on("error", () => {});
  const kill = (): Promise<unknown> => (child.kill("SIGKILL"), exited);
  onTestFinished(async () => void (await kill()));
  const ask: Server["ask"] = async (line) => (
    child.stdin.write(`${line}\n`),
    (await lines.next()).value as string | undefined
  );
  return { ask, kill, status: async () => JSON.parse((await ask("status")) ?? "") as FeedStatus };
}

/** Writes until the server is killed. Most rows are written once, so that no later write hides a lost change. */
async function load(server: Server, round: number): Promise<void> {
  for (let step = 0; step < 1_000_000; step++) {
    if (step % 10 === 9) await delay(20);
    const row = (at: number): string => `b${at % 7} ${round * 1_000_000 + at}`;
    if ((await server.ask(step % 3 === 2 ? `delete ${row(step >> 1)}` : `put ${row(step)} t${step}`)) === undefined)
      return;
  }
}

async function expectEqual(postgres: PostgresServer, server: Server): Promise<void> {
  const differences = async (): Promise<string[]> => {
    const rows = JSON.parse((await server.ask("list")) ?? "") as { board: string; id: number; title: string }[];
    expect(rows.length).toBeGreaterThan(5);
    const copy = new Set((await postgres.sql("SELECT * FROM cards")).split("\n"));
    return [
      ...rows.map(({ board, id, title }) => `${board}|${id}|${title}`).filter((row) => !copy.delete(row)),
      ...copy,
    ];
  };
  await expect.poll(differences, { ...WAIT, interval: 200 }).toEqual([]);
}

describe.runIf(hasPostgres)("the SQL mirror", { timeout: 480_000 }, () => {
  test("of a node survives kills, and follows a restored directory", async () => {
    const [postgres, work] = [await database(), await temporaryDirectory()];
    const flags = ["--data", `${work}/data`];
    for (let round = 0; round < 4; round++) {
      const server = start(postgres, ...flags);
      const loading = load(server, round);
      await until(async () => (await server.status()).delivered > 20 + 3 * round);
      await Promise.all([server.kill(), loading]);
      if (round === 1) await cp(`${work}/data`, `${work}/backup`, { recursive: true });
    }
    const last = start(postgres, ...flags);
    await last.ask("put later 1 lost");
    await expectEqual(postgres, last);
    await last.kill();
    await expectEqual(postgres, start(postgres, "--data", `${work}/backup`));
  });

  test("keeps a refused card through a resend, and sweeps a stale one", async () => {
    const [postgres, work] = [await database(), await temporaryDirectory()];
    const first = start(postgres, "--data", `${work}/data`);
    for (let id = 0; id < 6; id++) await first.ask(`put a ${id} t`);
    await expectEqual(postgres, first);
    await postgres.sql("ALTER TABLE cards ADD CHECK (title <> 'bad'); INSERT INTO cards VALUES ('a', 9, 'stale')");
    await first.ask("put a 2 bad");
    await first.kill();
    await cp(`${work}/data`, `${work}/backup`, { recursive: true });
    const server = start(postgres, "--data", `${work}/backup`);
    await expect.poll(() => postgres.sql("SELECT count(*) FROM prunes"), WAIT).toBe("1");
    await expect.poll(() => postgres.sql("SELECT string_agg(title, '') FROM cards"), WAIT).toBe("tttttt");
    await server.ask("put a 2 good");
    await expectEqual(postgres, server);
  });

  test("ignores a late batch for a board that a restore has removed", async () => {
    const [postgres, work] = [await database(), await temporaryDirectory()];
    // The built example is imported by its URL, since it is no dependency of the tests.
    const { mirror } = (await import(new URL("mirror.js", DIST).href)) as { mirror(pool: object): Feed };
    const { Pool } = createRequire(MAIN)("pg") as { Pool: new (options: object) => { end(): Promise<void> } };
    const server = start(postgres, "--data", `${work}/data`);
    for (let id = 0; id < 6; id++) await server.ask(`put a ${id} t`);
    await expectEqual(postgres, server);
    const position = Number(await postgres.sql("SELECT position FROM boards")) + 1;
    await server.kill();
    await cp(`${work}/data`, `${work}/backup`, { recursive: true });
    const restored = start(postgres, "--data", `${work}/backup`);
    await expect.poll(() => postgres.sql("SELECT count(*) FROM prunes"), WAIT).toBe("1");
    const pool = new Pool({ connectionString: postgresUrl(postgres.port) });
    const late = { group: ["cards", "lost"], version: "1.0", position, rows: [{ board: "lost", id: 1, title: "t" }] };
    await mirror(pool)["~sink"].deliver([late], undefined as never, new AbortController().signal);
    await pool.end();
    await expectEqual(postgres, restored);
  });

  test("of a fleet survives kills of writers, consumers and the database", async () => {
    const postgres = await database();
    const flags = ["--fleet", postgresUrl(postgres.port)];
    const loaded = (round: number): Server => {
      const server = start(postgres, ...flags);
      void load(server, round);
      return server;
    };
    // Spares the test the ten seconds of each claim.
    const expire = (): Promise<string> =>
      postgres.sql("UPDATE coppice_fleet.kept SET until = now() WHERE kind = 'consumer'");
    let consumer = loaded(0);
    for (let round = 1; round < 4; round++) {
      await until(async () => (await consumer.status()).isActive);
      const other = loaded(round);
      await other.status();
      const { delivered } = await consumer.status();
      await until(async () => (await consumer.status()).delivered > delivered + 20);
      await (round === 2 ? other : consumer).kill();
      if (round === 2) await postgres.stop("immediate").then(() => postgres.start());
      else await expire();
      if (round !== 2) consumer = other;
    }
    await consumer.kill();
    await expire();
    await expectEqual(postgres, start(postgres, ...flags));
  });
});
