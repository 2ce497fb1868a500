import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type StorageBackend, memoryStorage } from "@coppice/storage";
import { levelStorage } from "@coppice/storage/level";
import { SimulatedDisk } from "@coppice/storage/testing";
import { expect, onTestFinished, test } from "vitest";
import type { BaseNode } from "./node/base-node.ts";
import { notes } from "./node/nodes.test-support.ts";
import { saveState } from "./node/save-state.ts";
import { Application } from "./roles/client/clients.test-support.ts";
import { eraseClient } from "./erase-client.ts";

const ID = ["notes", "n1"];
const REFUSED = { code: "NOT_REPLICATED" };
const stateOf = (node: BaseNode) => () => saveState(node).getSnapshot();

function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), "coppice-erase-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

/** Ann's client, offline, with one unsent write. */
async function offlineWriter(application: Application, storage: StorageBackend) {
  await application.server({ storage: new SimulatedDisk().backend() });
  const node = await application.client("ann", { storage }, []);
  const note = await node.open(ID, notes);
  await note.mutate((map) => map.set("title", "Plan"));
  return { node, note };
}

test("a client is erased only after the server has its writes, and other files stay", async () => {
  const directory = temporaryDirectory();
  writeFileSync(join(directory, "other.txt"), "");
  await using application = new Application();
  application.grant("ann", ID, "write");
  const { node, note } = await offlineWriter(application, levelStorage(directory));
  await expect(eraseClient(node)).rejects.toMatchObject(REFUSED);
  expect(note.value()).toEqual({ title: "Plan" });

  await node.connect("memory:/server-clients");
  await expect.poll(stateOf(node)).toMatchObject({ hasUnsent: false });
  await eraseClient(node);
  expect(readdirSync(directory)).toEqual(["other.txt"]);
  await expect(eraseClient(node)).rejects.toMatchObject({ code: "CLOSED" });

  const next = await application.client("ann", { storage: levelStorage(directory) });
  expect([...next.groups()]).toEqual([]);
  expect((await next.open(ID, notes)).value()).toEqual({ title: "Plan" });
});

test("a set-aside write prevents erasing until it is removed", async () => {
  await using application = new Application();
  application.grant("ann", ID, "read");
  const { node } = await offlineWriter(application, memoryStorage());
  await node.connect("memory:/server-clients");
  await expect.poll(stateOf(node)).toMatchObject({ hasUnsent: false, setAside: 1 });
  await expect(eraseClient(node)).rejects.toThrow("set aside");
  for (const { id, epoch, serial } of await node.listSetAside()) await node.removeSetAside(id, epoch, serial);
  await expect(eraseClient(node)).resolves.toBeUndefined();
});

test("an unsent deletion prevents erasing", async () => {
  await using application = new Application();
  application.grant("ann", ID, "delete");
  const { node } = await offlineWriter(application, memoryStorage());
  const server = await node.connect("memory:/server-clients");
  await expect.poll(stateOf(node)).toMatchObject({ hasUnsent: false });
  await node.disconnect(server);
  await node.delete(ID);
  await expect(eraseClient(node)).rejects.toMatchObject(REFUSED);
});

test.for(["another device", "the client"])("a deletion by %s of an open group permits erasing", async (author) => {
  await using application = new Application();
  for (const user of ["ann", "bob"]) application.grant(user, ID, "delete");
  const { node } = await offlineWriter(application, memoryStorage());
  await node.connect("memory:/server-clients");
  await expect.poll(stateOf(node)).toMatchObject({ hasUnsent: false });
  await (author === "the client" ? node : await application.client("bob")).delete(ID);
  await expect.poll(() => [...node.groups()]).toEqual([]);
  await expect.poll(stateOf(node)).toMatchObject({ hasUnsent: false });
  await expect(eraseClient(node)).resolves.toBeUndefined();
});

test("unsent writes of an earlier run prevent erasing, unless it is forced", async () => {
  await using application = new Application();
  const storage = levelStorage(temporaryDirectory());
  await offlineWriter(application, storage);
  await application.stop("ann");
  const node = await application.client("ann", { storage }, []);
  await expect(eraseClient(node)).rejects.toMatchObject(REFUSED);
  await eraseClient(node, { force: true });
  expect([...(await application.client("ann", { storage }, [])).groups()]).toEqual([]);
});

test("a storage in memory is emptied, and keeps later writes", async () => {
  await using application = new Application();
  const storage = memoryStorage();
  await eraseClient((await offlineWriter(application, storage)).node, { force: true });
  const node = await application.client("ann", { storage }, []);
  expect([...node.groups()]).toEqual([]);
  await (await node.open("other", notes)).mutate((map) => map.set("title", "Later"));
  await application.stop("ann");
  expect([...(await application.client("ann", { storage }, [])).groups()]).toHaveLength(1);
});

test("bad arguments are refused before the node is closed", async () => {
  await using application = new Application();
  const other = await application.client("ann", { storage: new SimulatedDisk().backend() }, []);
  const member = await application.start("member");
  await expect(eraseClient(other)).rejects.toThrow("only a levelStorage or a memoryStorage");
  await expect(eraseClient(member)).rejects.toThrow("no credential");
  await expect(eraseClient(member, { froce: true } as never)).rejects.toThrow("froce");
  await expect(eraseClient(member, { force: "no" } as never)).rejects.toThrow("true or false");
  await expect(eraseClient(member, { force: true, signal: AbortSignal.abort(new Error("no")) })).rejects.toThrow("no");
  await expect(Promise.all([other.sync(), member.sync()])).resolves.toHaveLength(2);
});
