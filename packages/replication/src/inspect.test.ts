import { gCounter, lwwMap, orSet } from "@coppice/crdt";
import { yjsDoc } from "@coppice/crdt/yjs";
import { StorageError } from "@coppice/storage";
import { levelStorage } from "@coppice/storage/level";
import { SimulatedDisk } from "@coppice/storage/testing";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { shareWith } from "./testing/shared-storage.ts";
import { Application } from "./roles/client/clients.test-support.ts";
import { type BaseNode, checkEntries, createNode, inspect } from "./index.ts";
import { internalsOf } from "./internal.ts";
import { silentLogger } from "./basics/logger.ts";

const map = lwwMap<string>();
const [ID, SERVER] = [["notes", "ann"], "memory:/server-clients"];
const SILENT = { onNotice: undefined as never };
const checks = [checkEntries(["notes"], map, ({ after }) => (after === "bad" ? "no bad words" : undefined))];
const first = (node: BaseNode) => async () => (await inspect(node))[0];

function stored() {
  const directory = mkdtempSync(join(tmpdir(), "coppice-inspect-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return () => ({ storage: levelStorage(directory) });
}

function warnings(): () => unknown[] {
  const warn = vi.spyOn(console, "warn").mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  return () => warn.mock.calls.flat();
}

test("the unsent writes of a closed group show after a restart, until the server has them", async () => {
  const storage = stored();
  await using app = new Application();
  const server = await app.server({ transport: undefined as never });
  app.grant("ann", ID, "write");
  const replica = await (await app.client("ann", storage(), [])).open(ID, map);
  for (const key of ["a", "b"]) await replica.mutate((m) => m.set(key, "1"));
  await app.stop("ann");
  const ann = await app.client("ann", storage(), []);
  const rows = await inspect(ann);
  expect(rows).toEqual([
    {
      group: "notes/ann",
      access: "unknown",
      bytes: expect.any(Number),
      unsent: 2,
      setAside: 0,
      waitingFor: "connection",
      reason: "no server is connected",
    },
  ]);
  expect(rows[0]?.bytes).toBeGreaterThan(0);
  await ann.connect(SERVER);
  await ann.open(ID, map);
  await expect.poll(first(ann)).toMatchObject({ access: "write", unsent: 0, waitingFor: null, reason: "" });
  expect(await inspect(server)).toMatchObject([{ group: "notes/ann", unsent: 0, waitingFor: null }]);
  await app.stop("ann");
  await expect.poll(first(await app.client("ann", storage()))).toMatchObject({ waitingFor: "open" });
  await expect(inspect(ann)).rejects.toMatchObject({ code: "CLOSED" });
});

test("a write waits for the login, and then for the decision", async () => {
  await using app = new Application();
  await app.server();
  app.users.set("ann", undefined);
  const ann = await app.client("ann", {}, []);
  (await ann.open(ID, map)).mutate((m) => m.set("a", "1"));
  await ann.connect(SERVER);
  await expect.poll(first(ann)).toMatchObject({
    unsent: 1,
    waitingFor: "login",
    reason: "the server has refused the credential, which is wrong or has expired",
  });
  app.beforeDecision = () => new Promise(() => {});
  app.users.delete("ann");
  ann.renewCredential();
  await expect.poll(first(ann)).toMatchObject({ unsent: 1, waitingFor: "permission", access: "unknown" });
});

test("a closed group below a pinned prefix waits for nothing", async () => {
  await using app = new Application();
  const server = await app.server();
  await (await server.open(ID, map)).mutate((m) => m.set("a", "1"));
  app.users.set("ann", { id: "ann", rules: { read: [["notes"]] } });
  const ann = await app.client("ann");
  await ann.pin(["notes"]);
  await expect.poll(first(ann)).toMatchObject({ group: "notes/ann", unsent: 0, waitingFor: null });
});

test("a type that the server lacks is named, and warned of once", async () => {
  const printed = warnings();
  await using app = new Application();
  await app.server();
  app.grant("ann", ID, "write");
  const ann = await app.client("ann", SILENT);
  (await ann.open(ID, orSet<string>())).mutate((set) => set.add("a"));
  const reason = expect.stringContaining("the server has no code of type orset");
  await expect.poll(first(ann)).toMatchObject({ unsent: 1, waitingFor: "server", reason });
  expect(printed()).toEqual([reason]);
});

test("a document waits for the budget", async () => {
  await using app = new Application();
  const types = [yjsDoc()];
  await app.server({ types });
  app.users.set("ann", { id: "ann", rules: { write: [ID] }, budget: { bytesMax: 2000 } });
  const ann = await app.client("ann", { types });
  (await ann.open(ID, yjsDoc())).mutate(({ doc }) => doc.getText("t").insert(0, "x".repeat(20_000)));
  await expect.poll(first(ann)).toMatchObject({ unsent: 1, waitingFor: "budget" });
});

test("the writes of another user in a shared storage wait for that user", async () => {
  const storage = stored();
  await using app = new Application();
  await app.server();
  for (const user of ["ann", "bob"]) app.grant(user, ID, "write");
  const ann = await app.client("ann", { ...storage(), user: "ann" });
  const replica = await ann.open(ID, map);
  await replica.synced();
  await ann.disconnect(ann.peers()[0]?.id as never);
  await replica.mutate((m) => m.set("a", "1"));
  await app.stop("ann");
  await shareWith(storage().storage, "bob");
  // The name of the device stays the same.
  const bob = await app.client("ann", { ...storage(), user: "bob", credential: "bob" });
  await expect.poll(first(bob)).toMatchObject({ unsent: 1, waitingFor: "another user" });
});

test("a server that has lost another client's writes", async () => {
  await using app = new Application();
  const server = await app.server();
  await app.server({}, "empty");
  app.grant("ann", ID, "read");
  await (await server.open(ID, gCounter)).mutate((counter) => counter.increment());
  const ann = await app.client("ann");
  await (await ann.open(ID, gCounter)).synced();
  await ann.disconnect(ann.peers()[0]?.id as never);
  await ann.connect("memory:/empty-clients");
  await expect.poll(first(ann)).toMatchObject({ unsent: 0, waitingFor: "lost writes" });
});

test("a rate limit shows as a missing confirmation", async () => {
  await using app = new Application();
  await app.server({ limits: { clientNewGroupsPerMinuteMax: 1 } });
  app.users.set("ann", { id: "ann", rules: { write: [["notes"]] } });
  const ann = await app.client("ann");
  for (const id of [1, 2, 3]) (await ann.open(["notes", id], map)).mutate((m) => m.set("a", "1"));
  await expect.poll(() => app.codes()).toContain("LIMIT_EXCEEDED");
  expect((await inspect(ann)).at(-1)).toMatchObject({
    waitingFor: "confirmation",
    reason: expect.stringContaining("rate limit"),
  });
});

test("a member's writes wait for a peer", async () => {
  await using node = await createNode({});
  await (await node.open(ID, map)).mutate((m) => m.set("a", "1"));
  expect(await inspect(node)).toMatchObject([{ unsent: 1, waitingFor: "connection" }]);
});

test.for([
  { given: "nothing", options: SILENT, count: 1 },
  { given: "onNotice", options: {}, count: 0 },
  { given: "a logger", options: { ...SILENT, logger: silentLogger }, count: 0 },
])("with $given, a refused write prints $count warnings, and is listed", async ({ options, count }) => {
  const printed = warnings();
  await using app = new Application();
  await app.server({ ...SILENT, access: { ...app.access, checks } });
  app.grant("ann", ID, "write");
  const ann = await app.client("ann", options);
  const replica = await ann.open(ID, map);
  replica.mutate((m) => m.set("a", "bad"));
  await expect
    .poll(first(ann))
    .toMatchObject({ unsent: 0, setAside: 1, waitingFor: null, reason: "set aside: no bad words" });
  await replica.mutate((m) => m.set("a", "good"), { ack: { replicas: 1 } });
  expect(printed()).toEqual(Array(count).fill(expect.stringMatching(/WRITE_REFUSED: group notes\/ann.*no bad words/)));
});

test("a write that has lost its permission prints one warning", async () => {
  const printed = warnings();
  await using app = new Application();
  await app.server();
  const ann = await app.client("ann", SILENT, []);
  (await ann.open(ID, map)).mutate((m) => m.set("a", "1"));
  await ann.connect(SERVER);
  await expect.poll(first(ann)).toMatchObject({ access: "none", unsent: 0, setAside: 1, waitingFor: "permission" });
  expect(printed()).toEqual([expect.stringContaining('the access level is "none"')]);
});

test("a write waits for the rebase until the server's state arrives", async () => {
  await using app = new Application();
  const transport = app.network.transport("ann");
  const send = transport.send.bind(transport);
  let held: Parameters<typeof send>[] | undefined;
  const sending = vi
    .spyOn(transport, "send")
    .mockImplementation((...frame) => (held ? held.push(frame) > 0 : send(...frame)));
  const refuse = checkEntries(["notes"], map, () => ((held ??= []), "no"));
  // The link must outlast the silence.
  const patient = { heartbeatMs: 60_000 };
  await app.server({ ...patient, access: { ...app.access, checks: [refuse] } });
  app.grant("ann", ID, "write");
  const ann = await app.client("ann", { ...patient, transport });
  const replica = await ann.open(ID, map);
  await replica.synced();
  replica.mutate((m) => m.set("a", "1"));
  await expect.poll(first(ann)).toMatchObject({ unsent: 1, setAside: 0, waitingFor: "rebase" });
  sending.mockRestore();
  for (const frame of held ?? []) send(...frame);
  await expect.poll(first(ann)).toMatchObject({ unsent: 0, setAside: 1, waitingFor: null });
});

test.for([
  { whose: "client", waitingFor: "storage", reason: "this device's storage" },
  { whose: "server", waitingFor: "confirmation", reason: "the server's storage" },
])("a full storage of the $whose shows as $waitingFor, and is warned of", async ({ whose, waitingFor, reason }) => {
  const printed = warnings();
  await using app = new Application();
  const disk = new SimulatedDisk();
  const failing = { ...SILENT, storage: disk.backend() };
  await app.server(whose === "server" ? failing : {});
  app.grant("ann", ID, "write");
  const ann = await app.client("ann", whose === "client" ? failing : {});
  const replica = await ann.open(ID, map);
  await replica.mutate((m) => m.set("a", "1"), { ack: { replicas: 1 } });
  disk.faults.fail = (operation) => (operation === "write" ? new StorageError("FULL", "no space") : undefined);
  replica.mutate((m) => m.set("b", "1")).catch(() => {});
  await expect.poll(printed).toContainEqual(expect.stringMatching(/STORAGE_FAILED.*no space/));
  await expect.poll(first(ann)).toMatchObject({ waitingFor, reason: expect.stringContaining(reason) });
  disk.faults.fail = () => undefined;
  await expect.poll(first(ann)).toMatchObject({ unsent: 0, waitingFor: null });
});

const fail = (): never => {
  throw new Error("no database");
};

test.for([
  { code: "CREDENTIAL_REFUSED", identify: () => undefined },
  { code: "CREDENTIAL_UNAVAILABLE", credential: fail },
  { code: "ACCESS_UNAVAILABLE", identify: fail },
])("a login that fails prints $code", async ({ code, identify, credential }) => {
  const printed = warnings();
  await using app = new Application();
  await app.server({ ...SILENT, access: { ...app.access, ...(identify && { identify }) } });
  await app.client("ann", { ...SILENT, ...(credential && { credential }) });
  await expect.poll(printed).toContainEqual(expect.stringContaining(`coppice: ${code}: `));
});

test("the warning omits a credential that the error of identify quotes", async () => {
  const printed = warnings();
  await using app = new Application();
  const identify = (credential: string): never => {
    throw new Error(`no session "${credential}"`);
  };
  await app.server({ ...SILENT, access: { identify } });
  await app.client("ann", { credential: "a secret token" });
  await expect.poll(printed).toEqual([expect.stringContaining('no session "[credential]"')]);
});

test("NOT_ADMITTED is printed by the client that is refused, and not by the node that refuses", async () => {
  const printed = warnings();
  await using app = new Application();
  internalsOf(await app.server(SILENT)).notice("NOT_ADMITTED", "a stranger");
  internalsOf(await app.client("ann", SILENT)).notice("NOT_ADMITTED", "another host");
  expect(printed()).toEqual(["coppice: NOT_ADMITTED: another host"]);
});
