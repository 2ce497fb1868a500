import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { formatGroupId } from "coppice";
import { SignJWT, exportJWK, generateKeyPair } from "jose";
import { expect, test } from "vitest";
import { WebSocket } from "ws";
import { ask } from "./ask.test-support.ts";
import { Daemon, coppice, temporaryDirectory, until } from "./daemon.test-support.ts";

const { publicKey, privateKey } = await generateKeyPair("ES256");

async function keysFile(): Promise<string> {
  const file = join(await temporaryDirectory(), "keys.json");
  await writeFile(file, JSON.stringify({ keys: [await exportJWK(publicKey)] }));
  return file;
}

/** The status of a write to a group, by a token with these claims. */
async function write(node: Daemon, claims: object, ...id: string[]): Promise<number> {
  const token = new SignJWT({ iss: "login", ...claims }).setProtectedHeader({ alg: "ES256" }).setExpirationTime("1h");
  const response = await fetch(`${node.ready.url}/v1/groups/${encodeURIComponent(formatGroupId(id))}/operations`, {
    method: "POST",
    headers: { authorization: `Bearer ${await token.sign(privateKey)}`, "content-type": "application/json" },
    body: JSON.stringify({ type: "gcounter", operations: [{ op: "increment", args: [1] }] }),
  });
  return response.status;
}

test("flags alone give each user a folder, with several audiences and other claim names", async () => {
  const flags =
    "--access-audience web phone --access-user-claim oid --access-rules-claim app.rules --access-write notes/{user}/";
  const node = await Daemon.start(await temporaryDirectory(), "--access-keys", await keysFile(), ...flags.split(" "));
  expect(await write(node, { oid: "ann", aud: "web" }, "notes", "ann", "diary")).toBe(200);
  expect(await write(node, { oid: "ann", aud: "phone" }, "notes", "ann", "diary")).toBe(200);
  expect(await write(node, { oid: "ann", aud: "mail" }, "notes", "ann", "diary")).toBe(401);
  expect(
    await write(node, { oid: "bob", aud: "web", app: { rules: '{"write":["notes/ann/"]}' } }, "notes", "ann", "diary"),
  ).toBe(200);
  for (const oid of ["bob", "*", "ann/diary"]) {
    expect(await write(node, { oid, aud: "web" }, "notes", "ann", "diary")).toBe(403);
    expect(await write(node, { oid, aud: "web" }, "notes", oid, "diary")).toBe(200);
  }
});

test("an issuer replaces the audience, and the access group's entry for every user may contain {user}", async () => {
  const data = await temporaryDirectory();
  const node = await Daemon.start(
    data,
    "--access-keys",
    await keysFile(),
    "--access-issuer",
    "login",
    "--access-group",
    "access/rules",
  );
  expect((await coppice(["set", "--data", data, "access/rules", "*", '{"write":["notes/{user}/"]}'])).status).toBe(0);
  expect(await write(node, { sub: "ann" }, "notes", "ann", "diary")).toBe(200);
  expect(await write(node, { sub: "ann", iss: "other" }, "notes", "ann", "diary")).toBe(401);
  expect(await write(node, { sub: "*" }, "notes", "ann", "diary")).toBe(403);
  expect(await write(node, { sub: "*" }, "notes", "{user}", "diary")).toBe(403);
});

test.each([
  [[], "--access-issuer"],
  [["--access-issuer", "login", "--access-write", "{user}/"], "whole element after the first"],
])("a start with the keys and %j is refused", async (flags, advice) => {
  const { status, err } = await coppice([
    "start",
    "--data",
    await temporaryDirectory(),
    "--access-keys",
    await keysFile(),
    ...flags,
  ]);
  expect({ status, err }).toEqual({ status: 2, err: expect.stringContaining(advice) });
});

const RULES = "/v1/groups/access%2Frules";
const GRANT = { type: "lwwmap", recreate: true, operations: [{ op: "set", args: ["eve", { read: ["notes/"] }] }] };

/** The statuses of all requests that could change the access group. */
async function attempts({ ready: { url } }: Daemon, token: string): Promise<unknown[]> {
  const send = (
    method: string,
    path: string,
    body: string | null = null,
    type = "application/json",
  ): Promise<Response> =>
    fetch(url + path, {
      method,
      body,
      headers: { authorization: `Bearer ${token}`, ...(body && { "content-type": type }) },
    });
  const batch = { requests: [{ group: "access/rules", write: GRANT }] };
  return [
    (await send("POST", `${RULES}/operations`, JSON.stringify(GRANT))).status,
    Number(/"status":(\d+)/.exec(await (await send("POST", "/v1/batch", JSON.stringify(batch))).text())?.[1]),
    (await send("POST", `${RULES}/document`, "x", "application/octet-stream")).status,
    (await send("DELETE", RULES)).status,
  ];
}

test("members without --access-group protect the group, also after a restart alone", async () => {
  const access = ["--access-keys", await keysFile(), "--access-issuer", "login", "--cluster-tokens", "on"];
  const ann = await Daemon.start(
    await temporaryDirectory(),
    ...access,
    "--access-group",
    "access/rules",
    "--allow-any",
  );
  const create = async (at: Daemon, ...args: string[]): Promise<string> =>
    (await ask(at, "token", "create", "--scope", "write", "--domain", "access", ...args)).split("\n")[0] ?? "";
  const token = await create(ann, "--cluster");
  let bob = await Daemon.start(await temporaryDirectory(), "--peer", ann.address, "--allow-any", ...access);
  // It knows the group as soon as it knows the token.
  const headers = { authorization: `Bearer ${token}` };
  await until(async () => (await fetch(`${bob.ready.url}/v1/status`, { headers })).ok);
  expect(await attempts(bob, token)).toEqual([403, 403, 403, 403]);
  await Promise.all([ann.stop(), bob.stop()]);

  bob = await Daemon.start(bob.data, "--allow-any", ...access);
  expect(await attempts(bob, token)).toEqual([403, 403, 403, 403]);
  // A user's rule that covers the group is ignored, which also holds on the link of a client.
  const claims = { sub: "eve", coppice: { write: ["access/", "notes/"] } };
  expect([await write(bob, claims, "access", "other"), await write(bob, claims, "notes", "n")]).toEqual([403, 200]);

  const cat = await Daemon.start(await temporaryDirectory(), "--peer", bob.address, "--cluster-tokens", "off");
  await until(async () => cat.events.includes("access-group-learnt"));
  const local = await create(cat);
  expect(await attempts(cat, local)).toEqual([403, 403, 403, 403]);
  // An editor must not create it with another type.
  const socket = new WebSocket(`${cat.ready.url}/v1/yjs/access%2Frules`, ["coppice", `bearer.${local}`]);
  expect(String(await Promise.race([once(socket, "close"), once(socket, "message")]))).toContain("UNKNOWN_GROUP");
  expect(await ask(cat, "set", "access/rules", "eve", "{}")).not.toContain("exit");
});
