// @module-tag deep
import { Client } from "pg";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { backendSuite } from "../../testing/backend-suite.ts";
import type { Op } from "../../backend.ts";
import { meta, openStore, record } from "../../store/group-store.test-support.ts";
import { parseStorageTarget, resolveStorage } from "../registry/index.ts";
import { postgresStorage } from "./index.ts";

/** `.ci/run` starts a server and names it here; without one these tests are skipped. */
const address = process.env["COPPICE_POSTGRES"] ?? "";
let schemas = 0;

async function subject() {
  const schema = `test_${process.pid}_${++schemas}`;
  const another = () => postgresStorage(address, { schema });
  return {
    schema,
    backend: another(),
    another,
    cleanup: async () => void (await query(`DROP SCHEMA IF EXISTS ${schema} CASCADE`)),
  };
}

/** A backend reconnects at once, so `expire` holds its next login back until the other backend has opened. */
async function expiring() {
  const { schema, another, cleanup } = await subject();
  let takeover: Promise<void> | undefined;
  let isExpired = false;
  const password = async (): Promise<string> => {
    if (isExpired) await (takeover ??= vi.waitUntil(hasSecondOwner, { timeout: 60_000 }).then(() => {}));
    return new URL(address).password;
  };
  const hasSecondOwner = async () => (await query(`SELECT 1 FROM ${schema}.owner WHERE epoch > 1`)).length > 0;
  const expire = async (): Promise<void> => {
    isExpired = true;
    await endOwner(schema);
  };
  return { backend: postgresStorage(address, { schema, password }), another, expire, cleanup };
}

/** Ends the session that holds a schema, as when its process is gone. */
async function endOwner(schema: string): Promise<void> {
  await query(`SELECT pg_terminate_backend(pid) FROM pg_locks WHERE locktype = 'advisory'
    AND (classid::bigint << 32 | objid::bigint) = hashtextextended('coppice ${schema}', 0)`);
}

async function query(text: string): Promise<readonly Record<string, unknown>[]> {
  const client = new Client(address);
  await client.connect();
  const { rows } = await client.query<Record<string, unknown>>(text);
  await client.end();
  return rows;
}

/** A session that holds a lock until it ends. */
async function holding(lock: string): Promise<Client> {
  const client = new Client(address);
  await client.connect();
  await client.query(`BEGIN; ${lock}`);
  return client;
}

const put = (key: string, ...bytes: number[]): Op => ({ op: "put", key, value: Uint8Array.from(bytes) });

it("shows no password, and refuses what it cannot use without telling it", () => {
  const backend = postgresStorage("postgres://ann:pass-word@db.example:5433/app?schema=notes&sslmode=require");
  expect(backend.name).toBe("postgres://ann@db.example:5433/app?schema=notes");
  for (const [location, options] of [
    ["postgres://ann:pass/word@db.example/app", {}],
    ["./data", {}],
    ["postgres://ann:pass-word@db.example/app", { schema: 'x"; DROP' }],
    ["postgres://ann:pass-word@db.example/app", { shema: "x" }],
    ["postgres://ann:pass-word@db.example/app?schema=a&schema=b", {}],
    ["postgres://ann:pass-word@db.example/app", { timeoutMs: 0 }],
  ] as const) {
    const refused = expect.objectContaining({
      code: "INVALID_OPTIONS",
      message: expect.not.stringMatching(/pass.word/),
    });
    expect(() => postgresStorage(location, options as object)).toThrow(refused);
  }
});

it("is found by its address in the registry, with what is for the server", async () => {
  const backend = await resolveStorage("postgresql://ann:p%40ss@db.example/app?schema=notes&sslmode=disable");
  expect(backend.name).toBe("postgres://ann@db.example/app?schema=notes");
});

it.each([
  ["postgres://ann:p@ss?word@[::1]:5433,db.example/my%20app", "ann@[::1]:5433,db.example/my%20app"],
  ["postgres://db.example?user=ann@corp&dbname=app&password=pass-word", "ann%40corp@db.example/app"],
  ["postgresql://ann@/app?host=/run/postgresql", "ann@%2Frun%2Fpostgresql/app"],
  ["host=db.example user='o\\'neil' password=pass\\ word dbname=app", "o'neil@db.example/app"],
])("reads %s alike in code and in the registry", async (given, shown) => {
  const name = `postgres://${shown}?schema=coppice`;
  expect([postgresStorage(given).name, (await resolveStorage(given)).name]).toEqual([name, name]);
});

it("distinguishes a list of keywords from a directory, and refuses a misspelt schema", () => {
  expect(parseStorageTarget("user=ann")).toEqual({ scheme: "level", location: "user=ann" });
  expect(() => parseStorageTarget("host=a password='pass-word")).toThrow(/single quotes$/);
  expect(() => parseStorageTarget("postgres://db.example/app?scheme=notes")).toThrow('no parameter "scheme"');
});

it("says what to do where nothing listens", async () => {
  const failure = { code: "IO", message: expect.stringMatching(/start PostgreSQL/) };
  await expect(postgresStorage("postgres://ann@127.0.0.1:9/app").open()).rejects.toMatchObject(failure);
});

describe.skipIf(address === "")("PostgreSQL", () => {
  backendSuite({ describe, it, name: "postgres", create: expiring });

  it("connects again when its sessions were ended, and has all that was acknowledged", async () => {
    const { schema, backend, cleanup } = await subject();
    await backend.open();
    const acknowledged: number[] = [];
    for (let round = 0; round < 20; round++) {
      const write = backend.write([put(`k${round}`, round)]).then(
        () => acknowledged.push(round),
        (error: unknown) => expect(error).toMatchObject({ code: "IO" }),
      );
      if (round % 5 === 0) await endOwner(schema);
      await write;
    }
    expect(acknowledged.length).toBeGreaterThanOrEqual(16);
    for (const round of acknowledged) expect(await backend.get(`k${round}`)).toEqual(Uint8Array.of(round));
    await backend.close();
    await cleanup();
  });

  it("refuses a former holder after a takeover, and what it writes is nowhere", async () => {
    const { schema, backend, cleanup } = await subject();
    await backend.open();
    await backend.write([put("a", 1)]);
    // Another process had the storage while this one had lost its connection.
    await query(`UPDATE ${schema}.owner SET epoch = epoch + 1, holder = 'the other machine'`);
    const refused = { code: "LOCKED", message: expect.stringMatching(/the other machine/) };
    await expect(backend.write([put("a", 2)])).rejects.toMatchObject(refused);
    await expect(backend.write([put("b", 2)])).rejects.toMatchObject(refused);
    expect(await backend.getMany(["a", "b"])).toEqual([Uint8Array.of(1), undefined]);
    await backend.close();
    await cleanup();
  });

  it("notices a database that went back in time", async () => {
    const { schema, backend, cleanup } = await subject();
    await backend.open();
    await backend.write([put("a", 1)]);
    await backend.write([put("a", 2)]);
    await query(`UPDATE ${schema}.owner SET writes = writes - 1`);
    await endOwner(schema);
    await expect(backend.write([put("a", 3)])).rejects.toMatchObject({ code: "IO" });
    const failure = { code: "IO", message: expect.stringMatching(/lacks the last 1 writes.*Restart this node/) };
    await expect(backend.write([put("a", 3)])).rejects.toMatchObject(failure);
    await backend.close();
    await cleanup();
  });

  it("takes its password from a function, or from a parameter", async () => {
    const { schema, cleanup } = await subject();
    const url = new URL(address);
    const { password } = url;
    url.password = "";
    for (const backend of [
      postgresStorage(url.href, { schema, password: async () => password }),
      await resolveStorage(`${url.href}?schema=${schema}&password=${password}`),
    ]) {
      await backend.open();
      expect(await backend.get("a")).toBeUndefined();
      await backend.close();
    }
    await cleanup();
  });

  it("needs no rights beyond a schema of its own, which may be called as a keyword", async () => {
    const url = new URL(address);
    url.username = `plain_${process.pid}`;
    await query(
      `CREATE USER ${url.username} PASSWORD '${url.password}'; CREATE SCHEMA "user" AUTHORIZATION ${url.username}`,
    );
    onTestFinished(async () => void (await query(`DROP SCHEMA "user" CASCADE; DROP USER ${url.username}`)));
    await using backend = postgresStorage(url.href, { schema: "user" });
    await backend.open();
    await backend.write([put("a", 1)]);
    expect(await backend.get("a")).toEqual(Uint8Array.of(1));
  });

  it("refuses a database whose advisory locks keep nobody out", async () => {
    const { schema, cleanup } = await subject();
    await query(`CREATE SCHEMA ${schema};
      CREATE FUNCTION ${schema}.pg_try_advisory_lock(bigint) RETURNS boolean AS 'SELECT true' LANGUAGE sql`);
    const backend = postgresStorage(`${address}?options=-c search_path=${schema},pg_catalog`, { schema });
    await expect(backend.open()).rejects.toThrow(/Connect to PostgreSQL directly/);
    await cleanup();
  });

  it("leaves the tables of another program alone", async () => {
    const { schema, backend, cleanup } = await subject();
    await query(`CREATE SCHEMA ${schema}; CREATE TABLE ${schema}.logs (value text)`);
    await expect(backend.open()).rejects.toThrow(/tables of another program/);
    await cleanup();
  });

  it("opens while a dump reads its tables", async () => {
    const { schema, backend, cleanup } = await subject();
    await backend.open();
    await backend.close();
    const dump = await holding(`LOCK ${schema}.entries IN ACCESS SHARE MODE`);
    await expect(backend.open()).resolves.toBeUndefined();
    await Promise.all([dump.end(), backend.close()]);
    await cleanup();
  });

  it("commits what it acknowledges after a transaction has timed out", async () => {
    const { schema, cleanup } = await subject();
    const backend = postgresStorage(address, { schema, timeoutMs: 4000 });
    await backend.open();
    const blocker = await holding(`LOCK ${schema}.logs`);
    // Two statements, of which the second waits.
    const ops: Op[] = Array.from({ length: 50_000 }, () => put("half", 1));
    ops.push({ op: "append", log: "l", seq: 0, value: Uint8Array.of(1) });
    await expect(backend.write(ops)).rejects.toMatchObject({ code: "IO" });
    await blocker.end();
    await backend.write([put("after", 1)]);
    expect(await query(`SELECT key FROM ${schema}.entries`)).toEqual([{ key: "after" }]);
    await backend.close();
    await cleanup();
  });

  it("refuses a format that it does not know", async () => {
    const { schema, backend, cleanup } = await subject();
    await backend.open();
    await backend.close();
    await query(`UPDATE ${schema}.owner SET format = 2`);
    await expect(backend.open()).rejects.toMatchObject({ code: "UNSUPPORTED_FORMAT" });
    await cleanup();
  });

  it("writes what is too large for one statement as one transaction", async () => {
    const { backend, cleanup } = await subject();
    await backend.open();
    const ops = Array.from({ length: 60_000 }, (_, index) => put(`k${index}`, index & 255));
    await backend.write([...ops, { op: "del", key: "k0" }]);
    expect(await backend.getMany(["k0", "k59999"])).toEqual([undefined, Uint8Array.of(59_999 & 255)]);
    await backend.close();
    await cleanup();
  });

  it("holds a group store, which another process goes on with", async () => {
    const { backend, another, cleanup } = await subject();
    const { store } = await openStore(backend);
    const id = ["words", "a"];
    await store.commit({ created: [meta(id)] });
    await store.commit({ records: [record(id, 0, 3), record(id, 3)] }, { sync: true });
    await store.close();
    const next = await openStore(another());
    const loaded = await next.store.load(id);
    expect(loaded?.records.map(({ position }) => position)).toEqual([0, 3]);
    await next.store.close();
    await cleanup();
  });
});
