/** @module-tag deep */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createNode, gCounter, memoryStorage } from "coppice";
import { libp2pTransport } from "coppice/libp2p";
import { expect, test } from "vitest";
import { ask } from "./ask.test-support.ts";
import { Daemon, temporaryDirectory, until } from "./daemon.test-support.ts";

const start = async (name: string, ...args: string[]): Promise<Daemon> =>
  await Daemon.start(await temporaryDirectory(), "--name", name, ...args);
const lists = (at: Daemon, row: RegExp): Promise<void> => until(async () => row.test(await ask(at, "members")));

async function call(at: Daemon, method: string, path: string, body?: object): Promise<Response> {
  const authorization = `Bearer ${(await readFile(join(at.data, "token"), "utf8")).trim()}`;
  const headers = { authorization, ...(body && { "content-type": "application/json" }) };
  const response = await fetch(`${at.ready.url}${path}`, { method, headers, body: body ? JSON.stringify(body) : null });
  await response.arrayBuffer();
  return response;
}

async function write(at: Daemon): Promise<number> {
  const body = { type: "gcounter", operations: [{ op: "increment", args: [1] }] };
  return (await call(at, "POST", "/v1/groups/count/operations", body)).status;
}

test("every write that a member acknowledges outlasts its removal by a member that has no link to it", async () => {
  const ann = await start("ann", "--allow-any");
  const bob = await start("bob", "--peer", ann.address);
  await lists(ann, /bob +linked +yes/);
  const cat = await start("cat", "--peer", ann.address);
  await lists(bob, /cat +indirect/);
  let acknowledged = 0;
  const keepWriting = async (): Promise<void> => {
    while ((await write(cat)) === 200) acknowledged++;
  };
  const [printed] = await Promise.all([ask(bob, "members", "remove", "cat"), keepWriting(), keepWriting()]);
  await until(async () => (await ask(cat, "doctor")).includes("was removed"));
  expect([await ask(ann, "get", "count"), await write(cat)]).toEqual([`${acknowledged}`, 503]);
  expect(printed).toBe("removed cat");
  await ask(ann, "members", "add", cat.address);
  await until(async () => (await write(cat)) === 200);
});

test("a removal says what it could not take over", async () => {
  const ann = await start("ann", "--allow-any");
  const [bob, cat] = [await start("bob", "--peer", ann.address), await start("cat", "--peer", ann.address)];
  const transport = libp2pTransport({ listen: ["/ip4/127.0.0.1/tcp/0"], peers: [ann.address] });
  await using program = await createNode({
    types: [gCounter],
    storage: memoryStorage(),
    transport,
    onNotice: () => {},
  });
  await lists(ann, new RegExp(`^(?=.*bob +linked)(?=.*cat +linked)(?=.*${program.id})`, "s"));
  await bob.stop();
  await lists(ann, /bob +missing/);
  expect(await ask(ann, "members", "remove", "bob", "--force")).toMatch(
    /^removed bob\nwarning: .*could not be reached.*INCOMPLETE\)/,
  );
  const { status, headers } = await call(ann, "DELETE", `/v1/members/${program.id}?force=true`);
  expect([status, headers.get("member-handover")]).toEqual([204, "unsupported"]);
  // It never answers.
  cat.child.kill("SIGSTOP");
  expect(await ask(ann, "members", "remove", "cat", "--force", "--json")).toContain('"code":"HANDOVER_INCOMPLETE"');
  expect(await ask(ann, "members")).not.toContain("cat");
});

test("a member takes writes again if its remover has crashed", async () => {
  const ann = await start("ann", "--allow-any");
  const [bob, cat] = [
    await start("bob", "--peer", ann.address, "--allow-any"),
    await start("cat", "--peer", ann.address),
  ];
  await ask(cat, "connect", bob.address);
  await lists(bob, /cat +linked/);
  // The drain cannot end while a member does not confirm.
  ann.child.kill("SIGSTOP");
  await write(cat);
  const removing = ask(bob, "members", "remove", "cat", "--force");
  await until(async () => (await write(cat)) === 503);
  await Promise.all([bob.stop("SIGKILL"), removing]);
  ann.child.kill("SIGCONT");
  await until(async () => (await write(cat)) === 200);
});

test("members exchange removals and reports beside thousands of earlier removals", async () => {
  const data = await temporaryDirectory();
  const removed = Array.from({ length: 2500 }, (_, n) => ({
    peer: `${n}`.replaceAll("0", "o").padStart(52, "P"),
    label: "x".repeat(100),
    removedAt: n + 1,
    isBanned: true,
  }));
  const record = { version: 1, invites: [], admitted: [], joined: [], removed };
  await writeFile(join(data, "admission.json"), JSON.stringify(record));
  const ann = await Daemon.start(data, "--name", "ann", "--allow-any");
  const bob = await start("bob", "--peer", ann.address);
  await lists(ann, /bob +linked +yes/);
  await start("cat", "--peer", ann.address);
  await lists(bob, /ann +linked.*cat +indirect/s);
  expect(await ask(ann, "members", "remove", "cat")).toBe("removed cat");
  await until(async () => JSON.parse(await readFile(join(bob.data, "admission.json"), "utf8")).removed.length === 2501);
});
