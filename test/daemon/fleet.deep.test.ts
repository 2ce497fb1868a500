// Two processes of `coppice start --fleet`, one of them behind PgBouncer.
import { createNode, gCounter } from "coppice";
import { postgresFleet } from "coppice/postgres";
import { describe, expect, test } from "vitest";
import { NO_FLEETS, canRunFleets, fleetUrl } from "../support/fleet-database.ts";
import { LoopbackProxy } from "../support/loopback-proxy.ts";
import { type Daemon, coppice } from "./daemon.test-support.ts";
import { INCREMENT, TOKEN, call, fleetDatabase, startServer } from "./fleet.test-support.ts";

const OPERATIONS = "POST /v1/groups/n%2F1/operations";
const bearer = (token: unknown): Record<string, string> => ({ authorization: `Bearer ${token as string}` });
const run = ({ ready }: Daemon, ...args: string[]) =>
  coppice([...args, "--url", ready.url ?? ""], { COPPICE_TOKEN: TOKEN });

test("settings that a fleet cannot honour are refused together, each with its reason", async () => {
  const flags =
    "--peer /ip4/127.0.0.1/tcp/1 --durability snapshot --backup-to b --domains a.inMemory=true a.type=gcounter";
  const start = ["start", "--fleet", "postgres://u:secret@127.0.0.1:1/none"];
  const { status, err } = await coppice([...start, ...flags.split(" ")], { COPPICE_DATA: "data" });
  const refused = [...err.matchAll(/([^:;]+) cannot be used in a fleet: \w/g)].map(([, name = ""]) => name.trim());
  expect([status, refused]).toEqual([
    2,
    ["COPPICE_DATA", "--peer", "--durability snapshot", "--backup-to", '"domains.a.inMemory"'],
  ]);
  expect(await coppice(start, { COPPICE_TOKEN: "short" })).toMatchObject({
    status: 2,
    err: expect.stringContaining("openssl rand"),
  });
  const unreachable = await coppice(start, { COPPICE_TOKEN: TOKEN });
  expect(unreachable).toMatchObject({ status: 8, err: expect.stringContaining("nothing listens there") });
  expect(unreachable.out + unreachable.err).not.toContain("secret");
  const waited = await coppice([...start, "--fleet-wait", "2"], { COPPICE_TOKEN: TOKEN });
  expect(waited).toMatchObject({ status: 8, err: expect.stringContaining("nothing listens there") });
  expect(await coppice(["start", "--fleet-wait", "2"])).toMatchObject({
    status: 2,
    err: expect.stringContaining("needs --fleet"),
  });
});

describe.skipIf(!canRunFleets)(`a fleet (${NO_FLEETS})`, () => {
  test("shares credentials, keys and conditions, reports an outage, and continues after a crash", async () => {
    const database = await fleetDatabase();
    const address = fleetUrl(database.direct, "f");
    const [a, b] = await Promise.all([startServer(address), startServer(fleetUrl(database.pooled, "f"))]);
    await checkCredentials(a, b);
    await checkRaces(a, b);

    await using program = await createNode({ types: [gCounter], fleet: postgresFleet(address) });
    await (await program.open(["other", 1], gCounter)).mutate((counter) => counter.increment(1));
    await program.close();
    expect((await run(b, "status")).out).toMatch(/^groups +3 in the fleet, \d at this server\nfleet +\w{32}$/m);
    expect((await call(b, "GET /v1/groups?after=n/1&limit=1")).body).toMatchObject({
      groups: [{ id: "n/2" }],
      next: "n/2",
    });
    expect((await call(a, "GET /v1/metrics")).body["text"]).toMatch(/^coppice_fleet_appends_total [1-9]/m);
    expect((await call(a, "POST /v1/verifications", {})).body["detail"]).toContain("coppice check --fleet");

    await database.stop("fast");
    await expect.poll(async () => (await fetch(`${a.ready.url}/v1/ready`)).status).toBe(503);
    expect(await call(a, "GET /v1/groups/never%2Fseen/value")).toMatchObject({ status: 503 });
    expect((await fetch(`${a.ready.url}/v1/live`)).status).toBe(200);
    expect(await run(a, "doctor")).toMatchObject({ status: 8, out: expect.stringMatching(/^error +database/) });
    await database.start();
    for (const server of [a, b]) await expect.poll(async () => (await call(server, "GET /v1/ready")).status).toBe(200);
    expect((await call(b, "GET /v1/groups/other%2F:1/value")).body["value"]).toBe(1);

    await database.stop("immediate");
    await database.start();
    for (const server of [a, b]) {
      await expect.poll(async () => (await call(server, "GET /v1/ready")).status).toBe(200);
      expect((await call(server, "GET /v1/groups/other%2F:1/value")).body["value"]).toBe(1);
    }
  });

  test("a server that starts during an outage waits for the database if asked to", async () => {
    const database = await fleetDatabase();
    let refusals = 3;
    await using way = await LoopbackProxy.open(0, () => (refusals-- > 0 ? undefined : database.direct));
    const server = await startServer(fleetUrl(way.port, "f"), "--fleet-wait", "600");
    expect(server.events).toContain("start-delayed");
    expect([(await call(server, OPERATIONS, INCREMENT)).status, (await server.stop()).status]).toEqual([200, 0]);
  });

  test("accepts one of two requests that create a group with different types", async () => {
    const address = fleetUrl((await fleetDatabase()).direct, "f");
    const [a, b] = await Promise.all([startServer(address), startServer(address)]);
    const add = { type: "gset", operations: [{ op: "add", args: ["x"] }] };
    for (let round = 0; round < 20; round++) {
      const path = `/v1/groups/raced${round}`;
      const answers = await Promise.all([
        call(a, `POST ${path}/operations`, INCREMENT),
        call(b, `POST ${path}/operations`, add),
      ]);
      const outcomes = answers.map(({ status, body }) =>
        status === 200 ? "stored" : `${status} ${String(body["code"])}`,
      );
      expect(outcomes.toSorted()).toEqual(["409 TYPE_CONFLICT", "stored"]);
      const expected = outcomes[0] === "stored" ? 1 : ["x"];
      for (const server of [a, b]) expect((await call(server, `GET ${path}/value`)).body["value"]).toEqual(expected);
    }
  });
});

async function checkCredentials(a: Daemon, b: Daemon): Promise<void> {
  const { token, id } = (await call(a, "POST /v1/tokens", { scope: "write" })).body;
  expect((await call(b, OPERATIONS, INCREMENT, bearer(token))).status).toBe(200);
  const code = String((await call(a, "POST /v1/dashboard/links", {}, bearer(token))).body["url"]).split("=")[1];
  const opened = await Promise.all([a, b].map((server) => call(server, "POST /v1/dashboard/links/open", { code })));
  expect(opened.map(({ status }) => status).toSorted((x, y) => x - y)).toEqual([204, 401]);
  const secret = /=([^;]+)/.exec(opened.map(({ headers }) => headers.get("set-cookie") ?? "").join(""))?.[1];
  const browse = async (server: Daemon): Promise<number> => {
    // The name of the cookie depends on the port, which behind a balancer is the same for all servers.
    const name = (await call(server, "DELETE /v1/dashboard/sessions")).headers.get("set-cookie")?.split("=")[0];
    return (await call(server, "GET /v1/groups", undefined, { cookie: `${name}=${secret}` })).status;
  };
  expect([await browse(a), await browse(b)]).toEqual([200, 200]);
  const stream = await fetch(`${b.ready.url}/v1/dashboard/stream`, { headers: bearer(token) });
  expect((await call(a, `DELETE /v1/tokens/${id as string}`)).status).toBe(204);
  expect((await call(b, OPERATIONS, INCREMENT, bearer(token))).status).toBe(401);
  expect([await browse(b), await stream.text()]).toEqual([401, expect.stringContaining("TOKEN_REVOKED")]);
}

async function checkRaces(a: Daemon, b: Daemon): Promise<void> {
  const race = async (request: string, headers: Record<string, string>): Promise<number> => {
    const answers = await Promise.all([a, b, a, b].map((server) => call(server, request, INCREMENT, headers)));
    expect(answers.filter(({ status }) => ![200, 412, 503].includes(status))).toEqual([]);
    return answers.filter((answer) => answer.status === 200 && !answer.headers.has("idempotent-replayed")).length;
  };
  expect(await race("POST /v1/groups/n%2F2/operations", { "if-none-match": "*" })).toBe(1);
  for (let round = 0; round < 5; round++) {
    expect(await race(OPERATIONS, { "idempotency-key": `key ${round}` })).toBe(1);
    const { headers, body } = await call(round % 2 === 0 ? a : b, "GET /v1/groups/n%2F1/value");
    expect(body["value"]).toBe(2 + 2 * round);
    expect(await race(OPERATIONS, { "if-match": headers.get("etag") ?? "" })).toBe(1);
  }
  // A refused request leaves its key free for the corrected one, at any server.
  const key = { "idempotency-key": "corrected" };
  expect((await call(a, OPERATIONS, { operations: [{ op: "none" }] }, key)).status).toBe(422);
  await expect.poll(async () => (await call(b, OPERATIONS, INCREMENT, key)).status, { timeout: 20_000 }).toBe(200);
}
