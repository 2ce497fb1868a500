// The procedure of docs/operations/fleet.md, with the commands as they stand there.
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { type NodeOptions, createMemoryNetwork, createNode, gCounter, parseShareLink } from "coppice";
import { levelStorage } from "coppice/level";
import { expect, test } from "vitest";
import { NO_FLEETS, canRunFleets, fleetUrl } from "../support/fleet-database.ts";
import { Daemon, coppice, temporaryDirectory } from "./daemon.test-support.ts";
import { INCREMENT, TOKEN, call, fleetDatabase, startClient, startServer, users } from "./fleet.test-support.ts";
import { unusedPort } from "../support/ports.ts";

const page = await readFile(join(import.meta.dirname, "../../docs/operations/fleet.md"), "utf8");
const [there = [], back = []] = [...page.slice(page.indexOf("## Moving")).matchAll(/^```sh\n(.*?)^```$/gms)].map(
  ([, commands = ""]) => commands.trim().split("\n"),
);

test.skipIf(!canRunFleets)(
  `a node moves into a fleet and back, and clients keep unsent writes (${NO_FLEETS})`,
  async () => {
    const [database, work, port] = [await fleetDatabase(), await temporaryDirectory(), await unusedPort()];
    const address = fleetUrl(database.pooled, "moved");
    const run = async (line = "") => {
      const words = line.split(" ").slice(1);
      return await coppice(
        words.map((word) => (word === '"$DATABASE_URL"' ? address : word.replace(/^\.\//, `${work}/`))),
      );
    };
    const runAll = async (lines: readonly string[]): Promise<string> => {
      let printed = "";
      for (const line of lines) {
        const { status, out, err } = await run(line);
        expect({ line, status, err }).toEqual({ line, status: 0, err: "" });
        printed += out;
      }
      return printed;
    };
    const { flags, sign } = await users();
    flags.push("--http", `127.0.0.1:${port}`, "--drain", "off");
    const startNode = (name: string) =>
      Daemon.startWith({ COPPICE_DATA: join(work, name), COPPICE_TOKEN: TOKEN }, ...flags);
    const url = `http://127.0.0.1:${port}`;
    const listed = async (server: Daemon, token: unknown): Promise<unknown> => {
      const { body } = await call(server, "GET /v1/groups?prefix=kept/", undefined, {
        authorization: `Bearer ${token as string}`,
      });
      return (body["groups"] as { id: string; epoch: number; digest: string }[]).map(({ id, epoch, digest }) => [
        id,
        epoch,
        digest,
      ]);
    };

    const share = await shareIn({ storage: levelStorage(join(work, "data")) }, url);
    const node = await startNode("data");
    const write = (server: Daemon, id: string, more = {}) =>
      call(server, `POST /v1/groups/kept%2F${id}/operations`, { ...INCREMENT, ...more });
    for (const id of ["snapshot", "both", "deleted", "again"]) await write(node, id);
    await call(node, "POST /v1/snapshots", {});
    for (const id of ["deleted", "again"]) await call(node, `DELETE /v1/groups/kept%2F${id}`);
    for (const id of ["both", "both", "journal", "journal", "again"]) await write(node, id, { recreate: true });
    const { token } = (await call(node, "POST /v1/tokens", { scope: "read" })).body;
    const clients = [await startClient(url, await sign("ann")), await startClient(url, share)];
    const replicas = await Promise.all(clients.map((client) => client.open(["shared", "count"], gCounter)));
    const increment = (): void => replicas.forEach((replica) => void replica.mutate((counter) => counter.increment(1)));
    const reaches = async (server: Daemon, value: number): Promise<void> => {
      const stored = async () => (await call(server, "GET /v1/groups/shared%2Fcount/value")).body["value"];
      await expect
        .poll(async () => [await stored(), ...replicas.map((one) => one.value())])
        .toEqual([value, value, value]);
    };
    increment();
    await reaches(node, 2);
    let before = await listed(node, token);
    // Killed, so that groups have journals.
    await node.stop("SIGKILL");
    increment();
    expect(await runAll(there)).toMatch(/4 tokens and 1 share copied\n.*no damage/s);
    expect((await run(there[1])).out).toMatch(/^6 groups: 0 imported, 0 replaced, 6 present/);

    const server = await startServer(address, ...flags);
    await reaches(server, 4);
    expect(await listed(server, token)).toEqual(before);
    expect((await write(server, "deleted")).status).toBe(410);
    for (const id of ["both", "journal", "new"]) await write(server, id);
    await call(server, "POST /v1/snapshots", { group: "kept/both" });
    await write(server, "both");
    const { token: newer } = (await call(server, "POST /v1/tokens", { scope: "read" })).body;
    before = await listed(server, newer);
    await server.stop("SIGKILL");
    increment();
    // An append that was repeated after a lost answer.
    await database.sql(`INSERT INTO moved.journal SELECT key, position + 1, entry FROM moved.journal JOIN moved.groups USING (key)
    WHERE position = head; UPDATE moved.groups SET head = head + 1 WHERE epoch % 2 = 1`);
    await runAll(back);

    const again = await startNode("new");
    await reaches(again, 6);
    for (const id of ["both", "journal", "new", "again"]) await call(again, `GET /v1/groups/kept%2F${id}/value`);
    expect([await listed(again, token), await listed(again, newer)]).toEqual([before, before]);
    expect((await write(again, "both", { value: true })).body["value"]).toBe(6);

    await database.sql("UPDATE moved.journal SET entry = entry || 'x' WHERE key = 'tskept!snew!!'");
    expect(await run(there[2])).toMatchObject({ status: 8, out: expect.stringMatching(/^journal +kept\/new: /) });
  },
);

/** Makes a sharing link as a program does, and returns its secret. */
async function shareIn(options: NodeOptions, url: string): Promise<string> {
  const clients = createMemoryNetwork().transport("server");
  await using node = await createNode({
    ...options,
    clients,
    access: { identify: () => undefined },
  });
  const { link } = await node.share(["shared", "count"], "write", { addresses: [`${url}/v1/link`] });
  return parseShareLink(link).credential;
}
