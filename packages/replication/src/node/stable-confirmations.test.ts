// A node gives up its copy only when a peer has it on stable storage, whatever the durability of that peer is.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type GroupId, createDomains, createGroupStore, memoryStorage } from "@coppice/storage";
import { levelStorage } from "@coppice/storage/level";
import { SimulatedDisk } from "@coppice/storage/testing";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { createNode } from "../create-node.ts";
import { eraseClient } from "../erase-client.ts";
import { Application } from "../roles/client/clients.test-support.ts";
import type { BaseNode } from "./base-node.ts";
import type { NodeOptions } from "./node-options.ts";
import { Grove, notes } from "./nodes.test-support.ts";
import { saveState } from "./save-state.ts";

const IDS = [
  ["notes", "a"],
  ["notes", "b"],
  ["lists", "c"],
];
const [ID] = IDS as [string[]];
const WRITTEN = { text: "a day of work" };
const REFUSED = { code: "NOT_REPLICATED" };

async function write(node: BaseNode, ids: readonly GroupId[] = IDS): Promise<void> {
  for (const id of ids) {
    using note = await node.open(id, notes);
    await note.mutate((map) => map.set("text", WRITTEN.text));
  }
}

async function afterPowerCut(disk: SimulatedDisk, ids: readonly GroupId[] = IDS): Promise<unknown[]> {
  await using node = await createNode({ storage: disk.afterPowerCut().backend() });
  return await Promise.all(ids.map(async (id) => (await node.open(id, notes)).value()));
}

const confirmed = (node: BaseNode) => expect.poll(() => saveState(node).getSnapshot().hasUnsent).toBe(false);
const onDisk = (): NodeOptions => ({ storage: new SimulatedDisk().backend() });

async function disconnect(node: BaseNode): Promise<void> {
  for (const { id } of node.peers()) await node.disconnect(id);
  await expect.poll(() => node.peers()).toEqual([]);
}

function directory(): string {
  const path = mkdtempSync(join(tmpdir(), "coppice-stable-"));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

describe("by default", () => {
  test("an awaited write outlasts a power cut, also on the peers that have acknowledged it", async () => {
    await using grove = new Grove();
    const [own, other] = [new SimulatedDisk(), new SimulatedDisk()];
    await grove.start("b", [], { storage: other.backend() });
    const node = await grove.start("a", ["b"], { storage: own.backend() });
    const note = await node.open(ID, notes);
    await note.mutate((map) => map.set("text", "first"));
    expect(await afterPowerCut(own, [ID])).toEqual([{ text: "first" }]);
    await note.mutate((map) => map.set("text", "second"), { ack: { replicas: 1 } });
    expect(await afterPowerCut(other, [ID])).toEqual([{ text: "second" }]);
  });

  test("the writes of one tick share a sync, and a domain in memory has none", async () => {
    const storage = createDomains({ adapter: new SimulatedDisk().backend() });
    storage.configureDomain("views", { adapter: new SimulatedDisk().backend(), inMemory: true });
    await using node = await createNode({ storage });
    const [note, views] = [await node.open(ID, notes), await node.open(["views", "a"], notes)];
    const commit = vi.spyOn(storage, "commit");
    const syncs = (): number => commit.mock.calls.filter(([, options]) => options?.sync).length;
    await Promise.all(Array.from({ length: 1000 }, (_, count) => note.mutate((map) => map.set("text", `${count}`))));
    expect(syncs()).toBe(1);
    await views.mutate((map) => map.set("text", "1"));
    await expect.poll(() => commit.mock.calls.length).toBe(2);
    expect(syncs()).toBe(1);
  });

  test("a client syncs its own writes, and not the events that it receives", async () => {
    await using application = new Application();
    application.grant("ann", ID, "write");
    const [disk, server] = [new SimulatedDisk(), await application.server()];
    const storage = createGroupStore(disk.backend());
    const note = await (await application.client("ann", { storage })).open(ID, notes);
    await note.mutate((map) => map.set("text", WRITTEN.text), { ack: { replicas: 1 } });
    expect(await afterPowerCut(disk, [ID])).toEqual([WRITTEN]);
    const commit = vi.spyOn(storage, "commit");
    await (await server.open(ID, notes)).mutate((map) => map.set("title", "Plan"));
    const received = () => commit.mock.calls.find(([{ records = [] }]) => records.length > 0)?.[1];
    await expect.poll(received).toEqual({ sync: false });
  });
});

describe.for(["sync", "log", "snapshot"] as const)("a peer with the durability %s", (durability) => {
  test.for(["deliver", "leave"] as const)("has every group on its disk after %s", async (call) => {
    await using grove = new Grove();
    const disk = new SimulatedDisk();
    await grove.start("desktop", [], { storage: disk.backend(), durability });
    const node = await grove.start("laptop", ["desktop"], onDisk());
    await write(node);
    expect(await node[call]()).toEqual(call === "deliver" ? true : { peers: 1, outdated: [] });
    expect(await afterPowerCut(disk)).toEqual(IDS.map(() => WRITTEN));
  });
});

test("a peer with log syncs again for a second delivery, and for a node that is in memory", async () => {
  await using grove = new Grove();
  const disk = new SimulatedDisk();
  await grove.start("desktop", [], { storage: disk.backend(), durability: "log" });
  const node = await grove.start("job", ["desktop"]);
  for (const id of IDS) {
    await write(node, [id]);
    expect(await node.deliver()).toBe(true);
    expect(await afterPowerCut(disk, [id])).toEqual([WRITTEN]);
  }
});

describe("a peer in memory", () => {
  const start = (grove: Grove, options: NodeOptions = {}) =>
    createNode({ transport: grove.network.transport("desktop"), ...options });

  test.for<[string, () => NodeOptions]>([
    ["without a storage", () => ({})],
    ["with memoryStorage", () => ({ storage: memoryStorage() })],
  ])("%s lets no node give up a copy on a disk", async ([, options]) => {
    await using grove = new Grove();
    await using _ = await start(grove, options());
    const phone = await grove.start("phone", ["desktop"], { ...onDisk(), replicate: "opened" });
    await write(phone, [ID]);
    await confirmed(phone);
    await expect(phone.forget(ID)).rejects.toMatchObject(REFUSED);
    const laptop = await grove.start("laptop", ["desktop"], onDisk());
    await write(laptop);
    expect(await laptop.deliver()).toBe(false);
    await expect(laptop.leave()).rejects.toMatchObject({ code: "NO_MEMBERSHIP" });
    await grove.start("nas", ["laptop"], onDisk());
    expect(await laptop.leave()).toMatchObject({ peers: 1 });
  });

  test("is enough for a node that is in memory, too", async () => {
    await using grove = new Grove();
    await using _ = await start(grove);
    const phone = await grove.start("phone", ["desktop"], { replicate: "opened" });
    await write(phone, [ID]);
    expect(await phone.deliver()).toBe(true);
    await confirmed(phone);
    await phone.forget(ID);
    expect([...phone.groups()]).toEqual([]);
  });
});

describe("forget", () => {
  async function confirmedAndOffline(grove: Grove, options: NodeOptions): Promise<BaseNode> {
    const own = { storage: levelStorage(directory()), replicate: "opened" } as const;
    await grove.start("desktop", [], options);
    const phone = await grove.start("phone", ["desktop"], own);
    await write(phone, [ID]);
    await confirmed(phone);
    await grove.stop("phone");
    return await grove.start("phone", [], { ...own, redialKnownPeers: false });
  }

  test("needs no link after the confirmation of a peer that syncs", async () => {
    await using grove = new Grove();
    const disk = new SimulatedDisk();
    await (await confirmedAndOffline(grove, { storage: disk.backend() })).forget(ID);
    expect(await afterPowerCut(disk, [ID])).toEqual([WRITTEN]);
  });

  test("has a peer with log sync, and refuses without a link, also after a restart", async () => {
    await using grove = new Grove();
    const disk = new SimulatedDisk();
    const phone = await confirmedAndOffline(grove, { storage: disk.backend(), durability: "log" });
    await expect(phone.forget(ID)).rejects.toThrow("no other has confirmed group notes/a on stable storage");
    expect(await afterPowerCut(disk, [ID])).toEqual([{}]);
    await phone.connect("memory:/desktop");
    await phone.forget(ID);
    expect([...phone.groups()]).toEqual([]);
    expect(await afterPowerCut(disk, [ID])).toEqual([WRITTEN]);
  });
});

describe("eraseClient", () => {
  async function saved(application: Application, options: NodeOptions, storage = levelStorage(directory())) {
    for (const id of IDS) application.grant("ann", id, "write");
    const server = await application.server(options);
    const client = await application.client("ann", { storage });
    await write(client);
    await confirmed(client);
    return { server, client, storage };
  }

  test.for<[string, (disk: SimulatedDisk) => NodeOptions]>([
    ["log", (disk) => ({ storage: disk.backend(), durability: "log" })],
    ["log in one domain", (disk) => ({ storage: disk.backend(), policies: { notes: { durability: "log" } } })],
  ])("has a server with %s sync", async ([, options]) => {
    await using application = new Application();
    const disk = new SimulatedDisk();
    await eraseClient((await saved(application, options(disk))).client);
    expect(await afterPowerCut(disk)).toEqual(IDS.map(() => WRITTEN));
  });

  test("needs no link after the confirmation of a server that syncs", async () => {
    await using application = new Application();
    const disk = new SimulatedDisk();
    const { client } = await saved(application, { storage: disk.backend() });
    await disconnect(client);
    await eraseClient(client);
    expect(await afterPowerCut(disk)).toEqual(IDS.map(() => WRITTEN));
  });

  test("refuses without a link after the confirmation of a server with log", async () => {
    await using application = new Application();
    const { client } = await saved(application, { ...onDisk(), durability: "log" });
    await disconnect(client);
    await expect(eraseClient(client)).rejects.toMatchObject(REFUSED);
    expect((await client.open(ID, notes)).value()).toEqual(WRITTEN);
  });

  test("refuses beside a server in memory, unless it is forced", async () => {
    await using application = new Application();
    const { client } = await saved(application, { storage: memoryStorage() });
    await expect(eraseClient(client)).rejects.toMatchObject(REFUSED);
    await eraseClient(client, { force: true });
  });

  test("does not wait for a group that the user may no longer read", async () => {
    await using application = new Application();
    const disk = new SimulatedDisk();
    const { client, server } = await saved(application, { storage: disk.backend(), durability: "log" });
    application.grant("ann", ID, "none", server);
    await eraseClient(client);
    expect(await afterPowerCut(disk)).toEqual(IDS.map(() => WRITTEN));
  });

  test("refuses a write that a server with log has confirmed while the client was closing", async () => {
    await using application = new Application();
    const { client } = await saved(application, { ...onDisk(), durability: "log" });
    const close = client.close.bind(client);
    vi.spyOn(client, "close").mockImplementationOnce(async () => {
      const note = await client.open(ID, notes);
      await note.mutate((map) => map.set("title", "Late"), { ack: { replicas: 1 } });
      await close();
    });
    await expect(eraseClient(client)).rejects.toThrow("on stable storage");
  });
});
