import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { Client } from "pg";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import {
  type Cluster,
  freePort,
  hasPgBouncer,
  hasPostgres,
  query,
  startCluster,
  startPgBouncer,
} from "../../backends/postgres/cluster.test-support.ts";
import { postgresStorage } from "../../backends/postgres/index.ts";
import { encodeGroupId } from "../../group-id.ts";
import { journalSuite } from "../../testing/journal-suite.ts";
import { EraEnded, StatementFailed } from "../failures.ts";
import { Interest } from "../interest.ts";
import type { SharedJournal, SharedPart } from "../shared-journal.ts";
import { postgresFleet } from "./index.ts";

const run = promisify(execFile);
let cluster: Cluster;
let schemas = 0;

const part = (key: string, epoch = 1): SharedPart => ({ key, type: "map", epoch, entry: Uint8Array.of(1) });
const snapshot = (bytes = 1) => ({ meta: Uint8Array.of(1), body: new Uint8Array(bytes) });
const sql = (text: string) => query(cluster.address, text);
const pooled = (): Promise<string> => startPgBouncer(cluster, { pool_mode: "transaction", default_pool_size: 3 });

async function opened(schema: string, address = cluster.address): Promise<SharedJournal> {
  const journal = postgresFleet(address, { schema });
  onTestFinished(() => journal.close());
  await journal.open();
  return journal;
}

async function count(table: string): Promise<number> {
  return (await sql(`SELECT FROM ${table}`)).length;
}

function suiteAt(name: string, address: () => Promise<string>): void {
  journalSuite({ describe, it }, name, async () => {
    const [schema, url] = [`suite_${++schemas}`, await address()];
    return {
      journal: () => postgresFleet(url, { schema }),
      crash: async () => void (await sql(`TRUNCATE ${schema}.era`)),
    };
  });
}

function program(name: string, ...args: string[]): Promise<unknown> {
  return run(cluster.psql.replace(/psql$/, name), args, cluster.asOwner);
}

async function standbys(names: string): Promise<void> {
  await sql(`ALTER SYSTEM SET synchronous_standby_names = '${names}'`);
  await cluster.stop();
  await cluster.start();
}

async function session(statements: string): Promise<Client> {
  const client = new Client(cluster.address);
  await client.connect();
  onTestFinished(() => client.end());
  await client.query(statements);
  return client;
}

/** A handle that follows the groups `x` and `y`. */
async function following(schema: string, address?: string) {
  const [journal, interest] = [await opened(schema, address), new Interest()];
  for (const key of ["x", "y"]) interest.set(key, false, true);
  let { cursor } = await journal.poll(undefined, interest);
  const poll = async () => {
    const changes = await journal.poll(cursor, interest);
    cursor = changes.cursor;
    return changes;
  };
  return { journal, poll };
}

/** Stops the clock, so that every commit counts as quick and no exchange as late. Returns the spy of all statements. */
function stopClock() {
  const statements = vi.spyOn(Client.prototype, "query");
  vi.useFakeTimers({ toFake: ["performance", "setTimeout", "clearTimeout"] });
  onTestFinished(() => {
    vi.useRealTimers();
    statements.mockRestore();
  });
  return statements;
}

const notes = (...keys: string[]) => ({ notes: keys.map((key) => ({ key, body: Uint8Array.of(7) })) });

describe.skipIf(!hasPostgres)("a fleet in PostgreSQL (needs its programs)", () => {
  beforeAll(async () => void (cluster = await startCluster()));
  afterAll(() => cluster.remove());

  suiteAt("PostgreSQL", async () => cluster.address);
  describe.skipIf(!hasPgBouncer)("with PgBouncer (needs it)", () => {
    suiteAt("transaction mode", pooled);

    it("twelve servers that start at once create the schema once", async () => {
      const address = await pooled();
      const journals = Array.from({ length: 12 }, (_, n) => postgresFleet(n % 2 ? address : cluster.address));
      onTestFinished(async () => void (await Promise.all(journals.map((journal) => journal.close()))));
      const ids = await Promise.all(journals.map(async (journal) => (await journal.open()).id));
      expect(await sql("SELECT id, version FROM coppice_fleet.fleet")).toEqual([{ id: ids[0], version: 1 }]);
      expect(new Set(ids).size).toBe(1);
    });
  });

  it("refuses another version, a single node's schema, and a missing fleet without `create`", async () => {
    await opened("newer");
    await sql("UPDATE newer.fleet SET version = 2");
    await expect(opened("newer")).rejects.toMatchObject({ code: "UNSUPPORTED_FORMAT" });
    await using node = postgresStorage(cluster.address, { schema: "single" });
    await node.open();
    await expect(opened("single")).rejects.toThrow("belongs to a single node");
    await expect(postgresFleet(`${cluster.address}&schema=typo`, { create: false }).open()).rejects.toThrow(
      /^postgres:\/\/test@.*schema=typo: there is no fleet/,
    );
    expect(() => postgresFleet("mysql://a:secret@b")).toThrow(/^postgresFleet: needs an address/);
  });

  it("a commit that comes late is polled once, even across a sweep; two sweeps make a gap", async () => {
    const [a, b] = [await opened("late"), await opened("late")];
    const sweep = () => sql("UPDATE late.era SET marked = '2000-01-01', writer = DEFAULT").then(callSweep);
    const callSweep = () => sql("SELECT late.sweep((SELECT id FROM late.era))");
    const slow = new Client(cluster.address);
    await slow.connect();
    onTestFinished(() => slow.end());
    const first = await b.poll(undefined);
    await slow.query("BEGIN; INSERT INTO late.feed (server, keys) VALUES ('other', 'slow')");
    await a.append({ parts: [part("fast")] });
    await sweep();
    const second = await b.poll(first.cursor);
    await slow.query("COMMIT");
    await sweep();
    const third = await b.poll(second.cursor);
    expect([second, third, await b.poll(third.cursor)]).toMatchObject([
      { keys: ["fast"], hasGap: false },
      { keys: ["slow"], hasGap: false },
      { keys: [], hasGap: false },
    ]);
    expect([(await b.poll(first.cursor)).hasGap, await count("late.feed")]).toEqual([true, 1]);
  });

  it("compaction, deletion and sweeps leave no rows behind", async () => {
    const journal = await opened("tidy");
    const compact = (position: number) =>
      journal.compact({ key: "x", epoch: 1, position, snapshot: snapshot(5 << 20) });
    for (const position of [1, 2, 3]) await journal.append({ parts: [part("x")] }).then(() => compact(position));
    expect([await compact(3), await count("tidy.snapshots"), await count("tidy.journal")]).toEqual([false, 4, 1]);
    await journal.append({
      parts: [
        { ...part("x"), snapshot: snapshot() },
        { ...part("y"), snapshot: snapshot() },
      ],
    });
    await journal.append({ parts: [{ key: "x", type: "map", epoch: 2 }] });
    await journal.keep({ kind: "session", name: "old", body: Uint8Array.of(1) }, { lifetimeMs: -7_200_000 });
    await sql("UPDATE tidy.snapshots SET staged = staged - interval '2 days'");
    await sql("UPDATE tidy.era SET marked = '2000-01-01', writer = DEFAULT");
    await sql("SELECT tidy.sweep((SELECT id FROM tidy.era))");
    const left = await sql("SELECT key FROM tidy.snapshots UNION ALL SELECT key FROM tidy.journal");
    expect([left, await count("tidy.kept WHERE kind <> 'confirm'")]).toEqual([[{ key: "y" }, { key: "y" }], 0]);
  });

  it("a poll returns only the keys and notes of its interest, also after its list was removed", async () => {
    const [a, b, interest] = [await opened("chosen"), await opened("chosen"), new Interest()];
    const keys = ["x", "xy", "p!1", "q!1"];
    let { cursor } = await b.poll(undefined, interest);
    const heard = async (): Promise<string[]> => {
      await a.append({ parts: keys.map((key) => part(key)) });
      await a.append({ notes: ["", ...keys].map((key) => ({ key, body: new Uint8Array(99) })) });
      const changes = await b.poll(cursor, interest);
      cursor = changes.cursor;
      return [changes.keys.toSorted().join(), changes.notes.map(({ key }) => key).join()];
    };
    interest.set("x", false, true);
    interest.set("p!", true, true);
    expect(await heard()).toEqual(["p!1,x", ",x,p!1"]);
    interest.set("x", false, false);
    expect(await heard()).toEqual(["p!1", ",p!1"]);
    await sql("TRUNCATE chosen.interests");
    expect(await heard()).toEqual(["p!1", ",p!1"]);
  });

  it("a poll, notes and an append of one turn are one statement, which also reads and confirms", async () => {
    const statements = stopClock();
    const [a, b] = [await following("shared"), await following("shared")];
    const write = ({ journal }: typeof a, byte: number) =>
      journal.append({ parts: [{ ...part("x"), entry: Uint8Array.of(byte) }] });
    await write(a, 1);
    await a.poll();
    await write(b, 2);
    await b.journal.append({ parts: [{ ...part("y"), entry: new Uint8Array(100_000) }, part("z")] });
    statements.mockClear();
    const [changes, , heads] = await Promise.all([a.poll(), a.journal.append(notes("x", "z")), write(a, 3)]);
    await a.journal.confirm?.();
    expect([statements.mock.calls.length, heads.get("x"), changes.keys.toSorted()]).toEqual([1, 3, ["x", "y"]]);
    expect(changes.tails).toMatchObject([{ key: "x", head: 3, entries: [Uint8Array.of(2), Uint8Array.of(3)] }]);
    expect(await b.poll()).toMatchObject({ notes: [{ key: "x" }], tails: [{ head: 3, isUnconfirmed: true }] });
  });

  it.each(["fails", "hangs"])("a poll succeeds and notes arrive once if the append beside them %s", async (way) => {
    stopClock();
    const [a, b] = [await following(way), await following(way)];
    await a.journal.append({ parts: [part("x")] });
    await b.journal.append({ parts: [part("y")] });
    const locker = await session(`BEGIN; SELECT FROM ${way}.groups WHERE key = 'x' FOR UPDATE`);
    const polled = a.poll();
    const told = a.journal.append(notes("x")).catch(() => {});
    const appended = a.journal
      .append({ parts: [part("x")], lockMs: way === "fails" ? 1 : 0 })
      .then(() => "stored", String);
    if (way === "hangs") await vi.advanceTimersByTimeAsync(1000);
    expect((await polled).keys).toEqual(["y"]);
    await told;
    await locker.query("COMMIT");
    expect(await appended).toContain(way === "fails" ? "lock timeout" : "stored");
    expect((await b.poll()).notes).toHaveLength(1);
  });

  it("concurrent claims share a statement, as do their releases", async () => {
    const statements = stopClock();
    const journal = await opened("batched");
    const claim = (name: string, owner = "a") => ({ kind: "lock", name, owner, lifetimeMs: 60_000 });
    const free = ["p", 'q"', "r"].map((name) => claim(name));
    await journal.claim(claim("held", "b"));
    statements.mockClear();
    expect(await Promise.all(free.map((each) => journal.claim(each)))).toEqual(free.map(() => "claimed"));
    await Promise.all([...free, claim("held")].map((each) => journal.release(each)));
    expect(statements).toHaveBeenCalledTimes(2);
    const rivals = [claim("held"), claim("p", "c"), claim("p", "d")];
    const [held, ...answers] = await Promise.all(rivals.map((each) => journal.claim(each)));
    expect([held, new Set(answers)]).toEqual(["busy", new Set(["busy", "claimed"])]);
  });

  it("a role that cannot add functions to the schema of release 0.3.0 is refused until the owner has added them", async () => {
    const writer = await opened("plain");
    await sql(`DROP FUNCTION plain.exchange, plain.poll_tails, plain.claim_free, plain.release_all; CREATE ROLE plain;
      GRANT USAGE ON SCHEMA plain TO plain; GRANT ALL ON ALL TABLES IN SCHEMA plain TO plain`);
    const address = `${cluster.address}&options=-c%20role%3Dplain`;
    await expect(opened("plain", address)).rejects.toThrow("once as its owner");
    await opened("plain");
    const { journal, poll } = await following("plain", address);
    await writer.append({ parts: [part("x")] });
    const claims = ["p", "q"].map((name) => journal.claim({ kind: "lock", name, owner: "a", lifetimeMs: 9 }));
    expect(await Promise.all([poll(), ...claims])).toMatchObject([{ keys: ["x"] }, "claimed", "claimed"]);
  });

  it("a bounded read defers the largest groups, and tells what is not confirmed", async () => {
    const [a, b] = [await opened("bounded"), await opened("bounded")];
    await a.append({ parts: [3000, 10, 2000].map((bytes) => ({ ...part(`${bytes}`), snapshot: snapshot(bytes) })) });
    const read = async () =>
      (
        await b.read(
          ["3000", "10", "2000"].map((key) => ({ key, after: -1 })),
          1000,
        )
      ).map(
        (group) =>
          `${group.snapshot?.body.length ?? group.isDeferred} ${group.entries.length} ${group.isUnconfirmed ?? false}`,
      );
    expect(await read()).toEqual(["10 1 true", "2000 1 true", "true 0 false"]);
    await b.confirm?.();
    expect(await read()).toEqual(["10 1 false", "2000 1 false", "true 0 false"]);
  });

  it.each(hasPgBouncer ? ["directly", "pooled"] : ["directly"])(
    "a statement that times out is cancelled: %s",
    async (way) => {
      await opened(way);
      const journal = await opened(
        way,
        `${way === "pooled" ? `${await pooled()}?` : `${cluster.address}&`}timeoutMs=3000`,
      );
      await session(`BEGIN; LOCK ${way}.journal IN SHARE MODE`);
      await expect(journal.append({ parts: [part("x")], lockMs: 1 })).rejects.toThrow("lock timeout");
      await expect(journal.append({ parts: [part("x")] })).rejects.toBeInstanceOf(StatementFailed);
      await expect.poll(() => count("pg_stat_activity WHERE wait_event_type = 'Lock'")).toBe(0);
    },
  );

  it("commits wait for the standby without locking a contended group, and fail if that wait is cancelled", async () => {
    const address = `${cluster.address}&options=-c%20client_min_messages%3Derror`;
    const [a, b] = [await opened("waiting", address), await opened("waiting", address)];
    await standbys("absent");
    onTestFinished(() => standbys(""));
    await Promise.all([a.rejoin?.(), b.rejoin?.()]);
    const calls = [
      ...[a, b].map((each) => each.append({ parts: [part("x")], isContended: true })),
      a.append({ parts: [part("y")] }),
      a.removeKept("token", "gone"),
    ];
    const outcomes = Promise.all(calls.map((call) => call.then(() => "acknowledged", String)));
    const waiting = "pg_stat_activity WHERE wait_event = 'SyncRep' AND application_name = 'coppice'";
    await expect.poll(() => count(waiting)).toBe(4);
    await sql(`SELECT pg_cancel_backend(pid) FROM ${waiting}`);
    expect(await outcomes).toEqual(calls.map(() => expect.stringContaining("standby was cancelled")));
  });

  it("a new era shortens claims, whose release it may have lost, but not receipts", async () => {
    const journal = await opened("freed");
    for (const kind of ["lock", "receipt"]) await journal.claim({ kind, name: "x", owner: "a", lifetimeMs: 60_000 });
    await journal.keep({ kind: "receipt", name: "done", body: Uint8Array.of(1) }, { lifetimeMs: 60_000 });
    await sql("TRUNCATE freed.era");
    await journal.rejoin?.();
    const shortened = await sql("SELECT name FROM freed.kept, freed.era WHERE until = marked + interval '3 seconds'");
    expect(shortened).toEqual([{ name: "x" }, { name: "x" }]);
  });

  it("the additions to a released schema are granted to the roles that use it", async () => {
    await opened("granted");
    await sql(`DROP TABLE granted.interests; ALTER TABLE granted.feed DROP note_keys; CREATE ROLE "Server";
      REVOKE ALL ON FUNCTION granted.confirm FROM PUBLIC;
      GRANT USAGE ON SCHEMA granted TO "Server"; GRANT ALL ON ALL TABLES IN SCHEMA granted TO "Server"`);
    const address = `${cluster.address}&options=-c%20role%3DServer`;
    await expect(opened("granted", address)).rejects.toThrow("once as its owner");
    await opened("granted");
    const journal = await opened("granted", address);
    await journal.poll(undefined, new Interest());
    expect(await journal.removeKept("token", "gone")).toBe(false);
  });

  it("a handle rejoins neither a schema that is half restored nor another fleet", async () => {
    const journal = await opened("replaced");
    await sql("ALTER TABLE replaced.journal DROP CONSTRAINT journal_pkey");
    await expect(journal.rejoin?.()).rejects.toThrow("until its restore has ended");
    await sql("DROP SCHEMA replaced CASCADE");
    await expect(journal.poll(undefined)).rejects.toBeInstanceOf(EraEnded);
    await expect(journal.rejoin?.()).rejects.toThrow("there is no fleet");
    await opened("replaced");
    await expect(journal.rejoin?.()).rejects.toThrow("another fleet");
  });

  it("counts the groups of each domain", async () => {
    const journal = await opened("counted");
    const ids = [["a", 1], ["a", "b"], ["ab"], "a", [7]];
    await journal.append({ parts: [...ids.map((id) => part(encodeGroupId(id))), part(encodeGroupId(["c"]), 2)] });
    expect(Object.fromEntries((await journal.countByDomain?.()) ?? [])).toEqual({ a: 2, ab: 1, "": 2 });
    expect(Math.abs(((await journal.now?.()) ?? 0) - Date.now())).toBeLessThan(600_000);
  });

  it("a restart ends the era, as does a restored dump", async () => {
    const journal = await opened("dumped");
    await journal.append({ parts: [part("x")] });
    const file = `${cluster.directory}/dump`;
    await program("pg_dump", "-Fc", "-n", "dumped", "-f", file, cluster.address);
    await cluster.stop();
    await expect(journal.poll(undefined)).rejects.toMatchObject({ code: "IO" });
    await cluster.start();
    await expect(journal.poll(undefined)).rejects.toBeInstanceOf(EraEnded);
    await journal.rejoin?.();
    expect(await journal.append({ parts: [part("x")] })).toEqual(new Map([["x", 2]]));
    await program("pg_restore", "--clean", "-d", cluster.address, file);
    await expect(journal.append({ parts: [part("x")] })).rejects.toMatchObject({ code: "LOCKED" });
    const next = await opened("dumped");
    expect([await count("dumped.feed"), await next.list({ limit: 9 })]).toMatchObject([0, [{ head: 1 }]]);
  });

  it("a promoted standby that is behind has another era", async () => {
    const [data, port] = [`${cluster.directory}/standby`, await freePort()];
    const address = `postgres://trusted@127.0.0.1:${cluster.port},127.0.0.1:${port}/postgres?sslmode=disable`;
    const journal = await opened("promoted", address);
    await journal.append({ parts: [part("x")] });
    await program(
      "pg_basebackup",
      "-D",
      data,
      "-N",
      "-c",
      "fast",
      "-h",
      cluster.directory,
      "-p",
      `${cluster.port}`,
      "-U",
      "trusted",
    );
    await run("touch", [`${data}/standby.signal`], cluster.asOwner);
    const control = (...args: string[]) => program("pg_ctl", "-D", data, "-w", "-l", `${data}.log`, ...args);
    await control("-o", `-h 127.0.0.1 -p ${port} -k '' -c fsync=off`, "start");
    onTestFinished(async () => void (await control("-m", "immediate", "stop")));
    await journal.append({ parts: [part("x")] });
    await cluster.stop();
    onTestFinished(() => cluster.start());
    await expect(journal.poll(undefined)).rejects.toMatchObject({ code: "IO" });
    await control("promote");
    await expect(journal.append({ parts: [part("x")] })).rejects.toMatchObject({ code: "LOCKED" });
    expect(await (await opened("promoted", address)).list({ limit: 9 })).toMatchObject([{ key: "x", head: 1 }]);
  });
});
