// What the commands say after a restore from a file that was cut short, in a directory and in a fleet.
import { readdirSync } from "node:fs";
import { randomBytes } from "node:crypto";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createNode, lwwMap } from "coppice";
import { levelStorage } from "coppice/level";
import { expect, test } from "vitest";
import { NO_FLEETS, canRunFleets, fleetUrl } from "../support/fleet-database.ts";
import { Daemon, coppice, temporaryDirectory } from "./daemon.test-support.ts";
import { TOKEN, call, fleetDatabase, startServer } from "./fleet.test-support.ts";

const map = lwwMap();
const FAILURE = { status: 8, err: expect.stringMatching(/has not finished.*run it again.*--acknowledge-loss/) };

async function files() {
  const work = await temporaryDirectory();
  const [source, whole, half] = ["source", "whole", "half"].map((name) => join(work, name)) as [string, string, string];
  await using node = await createNode({ storage: levelStorage(source) });
  for (let n = 0; n < 10; n++)
    await (await node.open(["orders", n], map)).mutate((order) => order.set("note", randomBytes(99).toString("hex")));
  await node.close();
  await coppice(["backup", whole, "--data", source]);
  const bytes = await readFile(whole);
  await writeFile(half, bytes.subarray(0, bytes.length >> 1));
  return { work, whole, half };
}

test("a directory is not ready, and is neither checked nor backed up, until the restore is repeated", async () => {
  const { work, whole, half } = await files();
  const data = join(work, "data");
  const run = (...args: string[]) => coppice([...args, "--data", data]);
  expect((await run("restore", half)).status).not.toBe(0);
  for (const command of [["check"], ["backup", join(work, "offline")]])
    expect(await run(...command)).toMatchObject(FAILURE);
  expect(await run("recover", "--dry-run")).toMatchObject({
    status: 8,
    out: expect.stringContaining("has not finished"),
  });

  const daemon = await Daemon.start(data, "--backup-to", join(work, "backups"));
  expect((await fetch(`${daemon.ready.url}/v1/ready`)).status).toBe(503);
  for (const command of [["backup", whole], ["backups", "now"], ["recover"]])
    expect(await run(...command)).toMatchObject(FAILURE);
  // A script that names its backups by date must not be left with a file that looks like one.
  expect(await run("backup", join(work, "monday"))).toMatchObject(FAILURE);
  expect(readdirSync(work).filter((name) => name.startsWith("monday"))).toEqual(["monday.incomplete"]);
  expect(await run("doctor")).toMatchObject({ status: 8, out: expect.stringContaining("repeat it") });
  for (const command of [["groups"], ["get", "orders/:9"], ["delete", "orders/:9"]])
    expect(await run(...command)).toMatchObject(FAILURE);
  for (const id of ["orders/:0", "orders/:9"])
    expect((await run("set", id, "later", "1", "--type", "lwwmap")).status).toBe(0);
  await daemon.stop();

  expect(await run("restore", whole)).toMatchObject({ status: 0, err: "" });
  expect((await run("check")).status).toBe(0);
  await Daemon.start(data);
  expect((await run("ready")).status).toBe(0);
  for (const id of ["orders/:0", "orders/:9"])
    expect(Object.keys(JSON.parse((await run("get", id)).out) as object).toSorted()).toEqual(["later", "note"]);
});

test("an operator can accept the part", async () => {
  const { work, half } = await files();
  const run = (...args: string[]) => coppice([...args, "--data", join(work, "data")]);
  await run("restore", half);
  await Daemon.start(join(work, "data"));
  for (const command of [["recover", "--acknowledge-loss"], ["ready"], ["backup", join(work, "next")]])
    expect(await run(...command)).toMatchObject({ status: 0 });
});

test.skipIf(!canRunFleets)(`a fleet says the same (${NO_FLEETS})`, async () => {
  const { work, whole, half } = await files();
  const address = fleetUrl((await fleetDatabase()).direct, "f");
  const run = (...args: string[]) => coppice([...args, "--fleet", address]);
  const server = await startServer(address);
  const status = async () => (await call(server, "GET /v1/ready")).status;
  await run("import", half);
  expect(await status()).toBe(503);
  for (const command of [["check"], ["export", join(work, "part")]])
    expect(await run(...command)).toMatchObject(FAILURE);
  expect(await run("import", whole)).toMatchObject({ status: 0 });
  expect([await status(), (await run("check")).status]).toEqual([200, 0]);

  await run("import", half, "--overwrite", "--renew");
  expect([await status(), (await run("check")).status]).toEqual([200, 8]);
  const accepted = await coppice(["recover", "--acknowledge-loss", "--url", server.ready.url ?? ""], {
    COPPICE_TOKEN: TOKEN,
  });
  expect([accepted.status, (await run("check")).status]).toEqual([0, 0]);
});
