// A client's writes reach the server once, whatever happens on the way, and the save state is true meanwhile.
import { gCounter, orLog } from "@coppice/crdt";
import { yjsDoc } from "@coppice/crdt/yjs";
import { type GroupId, StorageError } from "@coppice/storage";
import { SimulatedDisk } from "@coppice/storage/testing";
import { describe, expect, test } from "vitest";
import type { BaseNode } from "../../node/base-node.ts";
import type { NodeOptions } from "../../node/node-options.ts";
import { notes } from "../../node/nodes.test-support.ts";
import { saveState } from "../../node/save-state.ts";
import { shareWith } from "../../testing/shared-storage.ts";
import { Application } from "./clients.test-support.ts";
import { Line } from "./line.test-support.ts";

const ID = ["notes", "n1"];
const TAKEN = { ack: { replicas: 1 }, timeoutMs: 60_000 } as const;
const DOOR = "memory:/server-clients";
const SAVED = { status: "saved on the server", isOnline: true, hasUnsent: false, setAside: 0 };
const HOUR = 3_600_000;
const log = orLog<string>();
const text = yjsDoc({ text: "text" });
const types = [notes, gCounter, log, text];

/** One server and one device, each with a disk that outlives its process. Ann and Bob may do everything. */
class Site extends Application {
  serverDisk = new SimulatedDisk();
  deviceDisk = new SimulatedDisk();

  async serve(options: NodeOptions = {}) {
    for (const id of ["ann", "bob"]) this.users.set(id, { id, rules: { delete: [["notes"]] } });
    await this.stop("server").catch(() => {});
    return await this.server({ types, storage: this.serverDisk.backend(), ...options });
  }

  /** Starts offline. It waits 0.6 s for events that the server lacks. */
  async device(options: NodeOptions = {}) {
    await this.stop("device");
    const defaults = {
      types,
      storage: this.deviceDisk.backend(),
      user: "ann",
      credential: "ann",
      heartbeatMs: 20,
      syncIntervalMs: 10,
    };
    return await this.start("device", [], { ...defaults, ...options });
  }

  async shared(user: string) {
    await this.stop("device");
    await shareWith(this.deviceDisk.backend(), user);
    return await this.device({ user, credential: user });
  }
}

const stateOf = (node: BaseNode) => () => saveState(node).getSnapshot();
const ahead = (ms: number) => ({ now: () => Date.now() + ms });

async function set(node: BaseNode, key: string, value = "x", id: GroupId = ID): Promise<void> {
  using note = await node.open(id, notes);
  await note.mutate((map) => map.set(key, value));
}

async function add(node: BaseNode, amount: number): Promise<void> {
  using counter = await node.open(ID, gCounter);
  await counter.mutate((value) => value.increment(amount));
}

describe("a server whose storage fails", () => {
  /** The device acts while the storage fails. Returns the server that takes over. */
  async function replacementAfter(site: Site, act: (device: BaseNode) => Promise<unknown>) {
    const first = await site.serve();
    const device = await site.device();
    await device.connect(DOOR);
    await (await device.open(ID, gCounter)).mutate((value) => value.increment(1), TAKEN);
    site.serverDisk.faults.fail = (operation) => (operation === "write" ? new StorageError("FULL", "full") : undefined);
    await act(device);
    await expect.poll(() => site.codes()).toContain("STORAGE_FAILED");
    expect(stateOf(device)()).toMatchObject({ status: "saved here", hasUnsent: true });
    await first.close().catch(() => {});
    site.serverDisk = site.serverDisk.afterPowerCut().clone();
    const next = await site.serve();
    await expect.poll(stateOf(device)).toEqual(SAVED);
    return next;
  }

  test("confirms no write, which reaches its replacement", async () => {
    await using site = new Site();
    const next = await replacementAfter(site, async (device) => {
      const counter = await device.open(ID, gCounter);
      const write = counter.mutate((value) => value.increment(10), { ...TAKEN, timeoutMs: 500 });
      await expect(write).rejects.toMatchObject({ code: "TIMEOUT" });
    });
    expect((await next.open(ID, gCounter)).value()).toBe(11);
  });

  test("confirms no deletion, which reaches its replacement", async () => {
    await using site = new Site();
    const next = await replacementAfter(site, (device) => device.delete(ID));
    expect(next.group(ID)?.epoch).toBe(2);
  });
});

test("a server stores the deletion of a group that the client has opened again and left empty", async () => {
  await using site = new Site();
  const first = await site.serve();
  const device = await site.device();
  await device.connect(DOOR);
  await (await device.open(ID, gCounter)).mutate((value) => value.increment(1), TAKEN);
  await first.close();
  await device.delete(ID);
  await device.open(ID, gCounter, { recreate: true });
  const second = await site.serve();
  await expect.poll(stateOf(device)).toEqual(SAVED);
  await device.close();
  await second.close();
  expect((await site.serve()).group(ID)?.epoch).toBeGreaterThan(1);
});

describe("large writes", () => {
  test("of one tick are divided, also those that were stored before the limit was known", async () => {
    await using site = new Site();
    const server = await site.serve({ limits: { clientMessageBytesMax: 2000 } });
    const offline = await (await site.device()).open(ID, notes);
    for (let n = 0; n < 100; n++) offline.mutate((map) => map.set(`k${n}`, "x".repeat(n === 50 ? 3000 : 500)));
    const device = await site.device();
    await device.connect(DOOR);
    await expect.poll(stateOf(device)).toEqual({ ...SAVED, status: "set aside", setAside: 1 });
    const keys = Object.keys((await server.open(ID, notes)).value());
    expect([keys.length, keys.includes("k50")]).toEqual([99, false]);
    expect((await device.readSetAside(ID, 1))?.value).toHaveProperty("k50");
    const restarted = await site.device();
    expect(stateOf(restarted)().setAside).toBe(1);
    await expect(set(restarted, "large", "x".repeat(3000))).rejects.toMatchObject({ code: "LIMIT_EXCEEDED" });
    await restarted.removeSetAside(ID, 1);
    expect(stateOf(restarted)()).toMatchObject({ hasUnsent: false, setAside: 0 });
  });

  test("wait at a server that lacks their type, and arrive when it has it", async () => {
    await using site = new Site();
    const server = await site.serve({ types: [] });
    const device = await site.device();
    await device.connect(DOOR);
    await add(device, 3);
    await expect.poll(() => site.codes()).toContain("NOT_REPLICATED");
    expect(stateOf(device)()).toMatchObject({ hasUnsent: true, setAside: 0 });
    const counter = await server.open(ID, gCounter);
    await expect.poll(() => counter.value()).toBe(3);
  });
});

describe("a wrong clock", () => {
  test.each([2 * HOUR, 365 * 24 * HOUR])("that was %i ms ahead offline beats only earlier writes", async (ms) => {
    await using site = new Site();
    let now = Date.now();
    const server = await site.serve({ now: () => now });
    const clock = { now: () => now + ms };
    await set(server, "earlier", "server");
    now += 60_000;
    const offline = await site.device(clock);
    for (const key of ["earlier", "later"]) await set(offline, key, "device");
    now += 60_000;
    await set(server, "later", "server");
    now += 60_000;
    // Timers follow the clock, so it has to run from here on.
    const ticking = setInterval(() => (now += 5), 5);
    using _ = { [Symbol.dispose]: () => clearInterval(ticking) };
    const device = await site.device(clock);
    await device.connect(DOOR);
    await expect.poll(stateOf(device)).toEqual(SAVED);
    expect((await server.open(ID, notes)).value()).toEqual({ earlier: "device", later: "server" });
  });

  test("is corrected in many large groups without a retry for each", { tags: "deep" }, async () => {
    await using site = new Site();
    const server = await site.serve();
    const ids = Array.from({ length: 100 }, (_, n) => ["notes", `n${n}`]);
    for (const id of ids) await set(server, "large", "x".repeat(20_000), id);
    const device = await site.device({ ...ahead(2 * HOUR), heartbeatMs: 1000, syncIntervalMs: 5000 });
    for (const id of ids) await set(device, "offline", "device", id);
    await device.connect(DOOR);
    await expect.poll(stateOf(device)).toEqual(SAVED);
    for (const id of ids) expect((await server.open(id, notes)).value()).toHaveProperty("offline", "device");
  });

  test.each([0, 24 * HOUR])("counts an increment once if the device is restored %i ms after its rebase", async (ms) => {
    await using site = new Site();
    await site.serve();
    await add(await site.device(ahead(2 * HOUR)), 1);
    await site.stop("device");
    const backup = site.deviceDisk.clone();
    const device = await site.device(ahead(2 * HOUR));
    await device.connect(DOOR);
    await expect.poll(stateOf(device)).toEqual(SAVED);
    site.deviceDisk = backup;
    await site.stop("device");
    const server = await site.serve(ahead(ms));
    const restored = await site.device(ahead(ms + 2 * HOUR));
    await restored.connect(DOOR);
    await expect.poll(stateOf(restored)).toEqual(SAVED);
    expect((await server.open(ID, gCounter)).value()).toBe(1);
  });

  test("that jumps on a working link loses no entry and no acknowledgement", async () => {
    await using site = new Site();
    const server = await site.serve();
    let ms = 0;
    const device = await site.device({ now: () => Date.now() + ms });
    await device.connect(DOOR);
    const entries = await device.open(ID, log);
    await entries.mutate((all) => all.append("before"), TAKEN);
    ms = 5 * HOUR;
    await Promise.all(["one", "two"].map((entry) => entries.mutate((all) => all.append(entry), TAKEN)));
    expect((await server.open(ID, log)).value()).toEqual(["before", "one", "two"]);
    await expect.poll(stateOf(device)).toEqual(SAVED);
  });

  test("leaves an editor bound to its document", async () => {
    await using site = new Site();
    const server = await site.serve();
    const device = await site.device(ahead(2 * HOUR));
    const note = await device.open(ID, text);
    const body = note.read(({ doc }) => doc).getText("text");
    body.insert(0, "offline");
    await device.connect(DOOR);
    const there = await server.open(ID, text);
    await expect.poll(() => there.value()).toEqual({ text: "offline" });
    body.insert(7, " online");
    await expect.poll(() => there.value()).toEqual({ text: "offline online" });
  });
});

describe("a server that was restored", () => {
  test("gets the confirmed writes again that the client still has", async () => {
    await using site = new Site();
    await site.serve();
    const device = await site.device({ syncIntervalMs: 60_000 });
    await device.connect(DOOR);
    const counter = await device.open(ID, gCounter);
    await counter.mutate((value) => value.increment(1), TAKEN);
    site.serverDisk = new SimulatedDisk();
    const there = await (await site.serve()).open(ID, gCounter);
    await expect.poll(() => there.value()).toBe(1);
    await expect.poll(stateOf(device)).toEqual(SAVED);
  });

  test.each([false, true])(
    "is not called saved while it lacks a write of another (pinned: %s)",
    { tags: "deep" },
    async (isPinned) => {
      await using site = new Site();
      await set(await site.serve(), "only copy");
      let device = await site.device();
      if (isPinned) await device.pin(["notes"]);
      await device.connect(DOOR);
      const replica = await device.open(ID, notes);
      await expect.poll(() => replica.value()).toEqual({ "only copy": "x" });
      await expect.poll(stateOf(device)).toEqual(SAVED);
      device = await site.device({ syncIntervalMs: 60_000 });
      site.serverDisk = new SimulatedDisk();
      await site.serve();
      if (!isPinned) await device.open(ID, notes);
      await device.connect(DOOR);
      await expect.poll(stateOf(device)).toMatchObject({ status: "saved here", hasUnsent: true });
      device = await site.device();
      expect(stateOf(device)()).toMatchObject({ status: "offline", hasUnsent: true });
      await device.connect(DOOR);
      await expect.poll(stateOf(device)).toEqual({ ...SAVED, status: "set aside", setAside: 1 });
      expect((await device.readSetAside(ID, 1))?.value).toEqual({ "only copy": "x" });
    },
  );

  test("gets a document back without the wait, and the editor stays bound", async () => {
    await using site = new Site();
    await (await (await site.serve()).open(ID, text)).mutate(({ doc }) => doc.getText("text").insert(0, "lost"));
    const device = await site.device({ syncIntervalMs: 60_000 });
    await device.connect(DOOR);
    const body = (await device.open(ID, text)).read(({ doc }) => doc).getText("text");
    await expect.poll(() => body.length).toBe(4);
    site.serverDisk = new SimulatedDisk();
    const there = await (await site.serve()).open(ID, text);
    await expect.poll(() => there.value()).toEqual({ text: "lost" });
    body.insert(4, " and found");
    await expect.poll(() => there.value()).toEqual({ text: "lost and found" });
    await expect.poll(stateOf(device)).toEqual(SAVED);
  });

  /** The device has seen an increment of 100, which only the returned disk has. */
  async function losing(site: Site) {
    await add(await site.serve(), 100);
    const device = await site.device();
    await device.connect(DOOR);
    const counter = await device.open(ID, gCounter);
    await expect.poll(() => counter.value()).toBe(100);
    return { device, counter, former: site.serverDisk };
  }

  test(
    "gets increments that were never sent, also after a restart, and counts them once",
    { tags: "deep" },
    async () => {
      await using site = new Site();
      const { device, former } = await losing(site);
      await site.stop("server");
      await expect.poll(() => device.login).toBe("offline");
      await add(device, 1);
      const restarted = await site.device();
      await add(restarted, 2);
      site.serverDisk = new SimulatedDisk();
      const there = await (await site.serve()).open(ID, gCounter);
      await restarted.connect(DOOR);
      await expect.poll(() => there.value()).toBe(3);
      await site.server({ storage: former.backend() }, "returned", ["server"]);
      await expect.poll(() => there.value()).toBe(103);
    },
  );

  test.for([
    ["its own group", false],
    ["its own group", true],
    ["another group", false],
    ["another group", true],
  ] as const)(
    "gets an entry that has waited behind a large write to %s (restart: %s)",
    { tags: "deep" },
    async ([where, restarts]) => {
      await using site = new Site();
      const line = new Line();
      await (await (await site.serve()).open(ID, log)).mutate((entries) => entries.append("lost"));
      let device = await site.device({ transport: line.wrap(site.network.transport("device")) });
      await device.connect(DOOR);
      const small = await device.open(ID, log);
      const large = await device.open(where === "its own group" ? ID : ["notes", "n2"], log);
      await large.mutate((entries) => entries.append("first"), TAKEN);
      await expect.poll(() => small.value()).toContain("lost");
      // Writes of one group meet in the queue if they are a backlog.
      const isBacklog = where === "its own group";
      if (isBacklog) await site.stop("server");
      await expect.poll(() => device.login).toBe(isBacklog ? "offline" : "accepted");
      line.isNarrow = true;
      // A shorter entry would pass the write of another group.
      const entry = isBacklog ? "small" : "small".repeat(4000);
      await Promise.all([
        large.mutate((entries) => entries.append("x".repeat(400_000))),
        small.mutate((entries) => entries.append(entry)),
      ]);
      if (isBacklog) await site.serve().then(() => device.connect(DOOR));
      for (let fragments = 1; fragments < 6; fragments++) {
        await expect.poll(() => line.bytes, { interval: 5 }).toBeGreaterThan(fragments * 32_000);
        line.drain();
      }
      await site.stop("server");
      // Otherwise the last drain could still send the entry.
      await expect.poll(() => device.login).toBe("offline");
      line.isNarrow = false;
      if (restarts) device = await site.device();
      site.serverDisk = new SimulatedDisk();
      const there = await (await site.serve()).open(ID, log);
      await device.connect(DOOR);
      await expect.poll(() => there.value()).toContain(entry);
    },
  );

  test("does not get a new copy of an increment that another member may hold", { tags: "deep" }, async () => {
    await using site = new Site();
    const { device, former } = await losing(site);
    site.network.setFaults({ loss: 1 }, "server-clients", "device");
    await add(device, 1);
    const holder = await (site.nodes()[0] as BaseNode).open(ID, gCounter);
    await expect.poll(() => holder.value()).toBe(101);
    await site.stop("server");
    await site.stop("device");
    site.network.clearFaults();
    const restarted = await site.device();
    await add(restarted, 2);
    site.serverDisk = new SimulatedDisk();
    const there = await (await site.serve()).open(ID, gCounter);
    await restarted.connect(DOOR);
    await expect.poll(() => there.value()).toBe(2);
    expect(site.codes()).toContain("WRITE_REFUSED");
    await site.server({ storage: former.backend() }, "returned", ["server"]);
    await expect.poll(() => there.value()).toBe(103);
  });

  test("gets no increment from a store that a version without the outbox has used", { tags: "deep" }, async () => {
    await using site = new Site();
    const { device } = await losing(site);
    await site.stop("server");
    await expect.poll(() => device.login).toBe("offline");
    await add(device, 1);
    await site.stop("device");
    // Like a released client, a node without a credential counts its start and leaves the outbox as it is.
    await site.start("other", [], { storage: site.deviceDisk.backend(), replicate: "opened" });
    await site.stop("other");
    site.serverDisk = new SimulatedDisk();
    const server = await site.serve();
    const restarted = await site.device();
    await restarted.connect(DOOR);
    await expect.poll(stateOf(restarted)).toEqual({ ...SAVED, status: "set aside", setAside: 1 });
    expect((await server.open(ID, gCounter)).value()).toBe(0);
  });
});

describe("when another user opens a storage that was shared under release 0.6.0", () => {
  const OTHER = ["notes", "n2"];

  /** Ann has left a write unsent. */
  async function leftByAnn(site: Site) {
    const server = await site.serve();
    const device = await site.device();
    const peer = await device.connect(DOOR);
    await expect.poll(() => device.login).toBe("accepted");
    await device.disconnect(peer);
    await set(device, "ann");
    return { server, device, there: await server.open(ID, notes) };
  }

  test("the unsent writes wait for their author", async () => {
    await using site = new Site();
    const left = await leftByAnn(site);
    const device = await site.shared("bob");
    await set(device, "bob", "x", OTHER);
    await device.connect(DOOR);
    await expect.poll(() => [left.server.group(OTHER)?.events, site.codes()]).toEqual([1, ["NOT_REPLICATED"]]);
    expect([left.there.value(), stateOf(device)().hasUnsent]).toEqual([{}, true]);
    await (await site.device()).connect(DOOR);
    await expect.poll(() => left.there.value()).toEqual({ ann: "x" });
  });

  test("they are set aside if that user writes to the same group", async () => {
    await using site = new Site();
    const { there } = await leftByAnn(site);
    const device = await site.shared("bob");
    await expect(device.open(ID, notes)).rejects.toMatchObject({ code: "FORBIDDEN" });
    await device.connect(DOOR);
    await expect.poll(() => device.login).toBe("accepted");
    await set(device, "bob");
    await expect.poll(stateOf(device)).toEqual({ ...SAVED, status: "set aside", setAside: 1 });
    expect(there.value()).toEqual({ bob: "x" });
  });

  test("an unsent deletion is taken back", async () => {
    await using site = new Site();
    const server = await site.serve();
    await set(server, "kept");
    const first = await site.device();
    const peer = await first.connect(DOOR);
    await (await first.open(ID, notes)).synced();
    await first.disconnect(peer);
    await first.delete(ID);
    const device = await site.shared("bob");
    await device.connect(DOOR);
    await expect.poll(() => site.codes()).toContain("WRITE_REFUSED");
    expect([server.group(ID)?.epoch, (await device.open(ID, notes)).value()]).toEqual([1, { kept: "x" }]);
  });
});
