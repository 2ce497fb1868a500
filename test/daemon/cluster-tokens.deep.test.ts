/** @module-tag deep */
import { once } from "node:events";
import { cp, mkdir, readFile, readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { WebSocket } from "ws";
import { ask } from "./ask.test-support.ts";
import { Daemon, temporaryDirectory, until } from "./daemon.test-support.ts";

const start = async (name: string, ...args: string[]): Promise<Daemon> =>
  await Daemon.start(await temporaryDirectory(), "--name", name, ...args);
const create = async (at: Daemon, ...args: string[]): Promise<string> =>
  (await ask(at, "token", "create", ...args)).split("\n")[0] ?? "";
const revoke = (at: Daemon, token: string, ...args: string[]): Promise<string> =>
  ask(at, "token", "revoke", token.slice(4, 16), ...args);
const invite = async (at: Daemon): Promise<string> => (await ask(at, "invite")).split("\n")[0] ?? "";
const get = (at: Daemon, token: string, path = "/v1/groups"): Promise<Response> =>
  fetch(`${at.ready.url}${path}`, { headers: { authorization: `Bearer ${token}` } });
const statuses = (token: string, ...daemons: Daemon[]): Promise<number[]> =>
  Promise.all(daemons.map(async (at) => (await get(at, token)).status));
const lists = (at: Daemon, row: RegExp): Promise<void> => until(async () => row.test(await ask(at, "members")));

test("invited members share a token, and its revocation outlasts an old disk", { timeout: 300_000 }, async () => {
  const ann = await start("ann");
  const [token, spare, local] = [await create(ann, "--cluster"), await create(ann, "--cluster"), await create(ann)];
  await ask(ann, "add", "views/home", "1");
  const bob = await start("bob", "--join", await invite(ann));
  const environment = { COPPICE_DATA: await temporaryDirectory(), COPPICE_TOKEN: token };
  let cat = await Daemon.startWith(environment, "--name", "cat", "--join", await invite(bob));
  await lists(bob, /cat +linked/);
  expect(await statuses(token, ann, bob, cat)).toEqual([200, 200, 200]);
  expect(await statuses(local, ann, bob)).toEqual([200, 401]);
  expect((await get(cat, token, "/v1/tokens")).status).toBe(403);
  expect((await ask(bob, "token", "list")).match(/ (cluster|node)\b/g)?.join("")).toBe(" cluster cluster node node");
  for (const file of await readdir(bob.data, { recursive: true })) {
    const text = await readFile(join(bob.data, file), "latin1").catch(() => "");
    expect([text.includes(token.slice(17)), text.includes(token.slice(4, 16))]).toEqual([
      false,
      file === "cluster-tokens.json",
    ]);
  }

  await cat.stop();
  const oldDisk = await temporaryDirectory();
  await cp(cat.data, oldDisk, { recursive: true });
  const watch = await get(ann, token, "/v1/groups/views%2Fhome/watch");
  const socket = new WebSocket(`${ann.ready.url}/v1/yjs/notes%2Fa`, ["coppice", `bearer.${token}`]);
  await once(socket, "open");
  const closed = once(socket, "close");
  expect(await revoke(bob, token, "--strict")).toMatch(/^not reached: cat: it is not connected.*\n.*\nexit 8$/);
  expect(await statuses(token, ann, bob)).toEqual([401, 401]);
  expect(await watch.text()).toContain("TOKEN_REVOKED");
  await closed;

  cat = await Daemon.start(oldDisk, "--name", "cat");
  await until(async () => (await revoke(bob, token, "--strict")) === "");
  expect(await statuses(token, ann, bob, cat)).toEqual([401, 401, 401]);

  await ask(ann, "members", "remove", "cat");
  await until(async () => (await get(cat, spare)).status === 503);
  expect((await get(cat, spare, "/v1/metrics")).status).toBe(200);
  expect(await ask(cat, "token", "create", "--cluster")).toMatch(/removed.*exit \d$/s);

  await bob.stop();
  expect(await revoke(bob, spare)).toMatch(/^not reached: ann: .*$/);
  await Daemon.start(bob.data);
  await until(async () => (await get(ann, spare)).status === 401);
});

test(
  "tokens pass through a member without HTTP, and only stored changes are confirmed",
  { timeout: 300_000 },
  async () => {
    const hub = await start("hub", "--allow-any", "--cluster-tokens", "on", "--http", "off");
    const spoke = ["--peer", hub.listenAddress, "--introductions", "off"];
    const [ann, bob, cat] = await Promise.all([
      start("ann", ...spoke),
      start("bob", ...spoke, "--interest", "notes"),
      start("cat", ...spoke, "--allow-any"),
    ]);
    await lists(ann, /bob +indirect.*cat +indirect/s);
    const [token, other] = await Promise.all([create(ann, "--cluster", "--scope", "admin"), create(bob, "--cluster")]);
    expect(await statuses(token, ann, bob, cat)).toEqual([200, 200, 401]);
    expect(await ask(cat, "token", "create", "--cluster")).toMatch(/takes no cluster tokens.*exit 2/s);
    expect(await revoke(hub, other)).not.toContain("exit");
    await expect.poll(() => statuses(other, ann, bob)).toEqual([401, 401]);
    await revoke(ann, other);

    const file = join(bob.data, "cluster-tokens.json");
    await rm(file);
    await mkdir(file);
    const response = await fetch(`${ann.ready.url}/v1/tokens/${token.slice(4, 16)}`, {
      method: "DELETE",
      headers: { authorization: `Bearer ${token}` },
    });
    const { unreached } = (await response.json()) as { unreached: { name: string; reason: string }[] };
    expect(unreached.map(({ name, reason }) => `${name} ${reason}`).toSorted()).toEqual([
      "bob unconfirmed",
      "cat unsupported",
    ]);
    expect(await statuses(token, ann, bob)).toEqual([401, 401]);
    await rm(file, { recursive: true });
    await until(async () => !(await revoke(ann, token)).includes("bob"));
  },
);
