/** @module-tag deep */
import { cp, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createNode, memoryStorage, orMap, pnCounter } from "coppice";
import { webSocketTransport } from "coppice/websocket";
import { expect, test } from "vitest";
import { steadyAddresses } from "../support/ports.ts";
import { ask } from "./ask.test-support.ts";
import { Daemon, temporaryDirectory } from "./daemon.test-support.ts";
import { users } from "./fleet.test-support.ts";

const stock = orMap(pnCounter);
const STORED = { ack: { replicas: 1 }, timeoutMs: 120_000 };
const STRANGER = "12D3KooWGzh3UkLxWKbQkYbW2VQqyYhWYbFVXnNZ4cVVaUAQLCGc";
const INDEX = new URL("../../packages/server/dist/index.js", import.meta.url).href;

/** Refuses the key `banned`. With `dies`, the daemon is killed as it meets that key. */
const checks = (dies: boolean): string => `
  import { checkEntries, orMap, pnCounter } from ${JSON.stringify(INDEX)};
  export const checks = [checkEntries(["shared"], orMap(pnCounter), ({ key }) => {
    if (key === "banned" && ${dies}) process.kill(process.pid, "SIGKILL");
    return key === "banned" ? "no" : undefined;
  })];`;

/** What becomes of an increment that was sent behind a refused write when the daemon crashed. */
async function outcomeAt(data: string, ...args: string[]): Promise<string> {
  const [{ flags, sign }, addresses, work] = [await users(), await steadyAddresses(), await temporaryDirectory()];
  const start = async (dies: boolean): Promise<Daemon> => {
    await writeFile(join(work, "checks.mjs"), checks(dies));
    return await Daemon.start(data, ...flags, ...addresses, "--access-checks", join(work, "checks.mjs"), ...args);
  };
  const first = await start(true);
  await using client = await createNode({
    types: [stock],
    storage: memoryStorage(),
    transport: webSocketTransport([`${first.ready.url}/v1/link`]),
    credential: await sign("ann"),
    onNotice: () => {},
  });
  const replica = await client.open(["shared", "stock"], stock);
  const add = (key: string): Promise<string> =>
    replica
      .mutate((map) => map.at(key).increment(), STORED)
      .then(
        () => "counts",
        () => "set aside",
      );
  await add("lamp");
  const writes = Promise.all([add("banned"), add("lamp")]);
  await first.exited;
  await start(false);
  const [, outcome] = await writes;
  return outcome;
}

/** Runs a daemon on a directory once. */
async function run(data: string, args: readonly string[] = [], ...command: string[]): Promise<string> {
  const daemon = await Daemon.start(data, "--drain", "off", ...args);
  await ask(daemon, "add", "count", "1");
  if (command.length > 0) await ask(daemon, ...command);
  await daemon.stop(command.length > 0 ? "SIGKILL" : "SIGTERM");
  return data;
}

async function restored(into: string): Promise<string> {
  const file = join(await temporaryDirectory(), "backup");
  expect(await ask({ data: await run(await temporaryDirectory()) }, "backup", file)).not.toContain("exit");
  expect(await ask({ data: into }, "restore", file, "--overwrite")).not.toContain("exit");
  return into;
}

type History = (data: string) => Promise<string>;

test.for<[string, History]>([
  ["is new", async (data) => data],
  ["has run alone", (data) => run(data)],
  ["has run alone without the file", (data) => run(data).then(() => rm(join(data, "sole")).then(() => data))],
])("a daemon that %s is sole", async ([, history]) => {
  expect(await outcomeAt(await history(await temporaryDirectory()))).toBe("counts");
});

test.for<[string, History]>([
  ["an invite", (data) => run(data, [], "invite")],
  [
    "an invite, without the file",
    (data) => run(data, [], "invite").then(() => rm(join(data, "sole")).then(() => data)),
  ],
  ["members add", (data) => run(data, [], "members", "add", STRANGER)],
  ["a run with --allow", (data) => run(data, ["--allow", STRANGER])],
  ["a run with --allow-any", (data) => run(data, ["--allow-any"])],
  ["a run with --peer", async (data) => run(data, ["--peer", (await steadyAddresses())[1] ?? ""])],
  ["a restore into a new directory", restored],
  ["a restore over its data", (data) => run(data).then(restored)],
  [
    "a copy of its directory",
    async (data) => {
      await cp(await run(await temporaryDirectory()), data, { recursive: true });
      return data;
    },
  ],
])("a daemon is not sole after %s", async ([, history]) => {
  expect(await outcomeAt(await history(await temporaryDirectory()))).toBe("set aside");
});

test("--sole-member declares a restored daemon sole", async () => {
  expect(await outcomeAt(await restored(await temporaryDirectory()), "--sole-member")).toBe("counts");
});
