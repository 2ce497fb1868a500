// @module-tag deep
import { randomBytes } from "node:crypto";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gCounter, lwwMap, orSet } from "@coppice/crdt";
import { BaseGroupStore, type StorageBackend, memoryStorage } from "@coppice/storage";
import { levelStorage } from "@coppice/storage/level";
import { SimulatedDisk } from "@coppice/storage/testing";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { abortable } from "@coppice/storage/basics";
import {
  type Access,
  type BaseNode,
  type Level,
  type Node,
  type NodeOptions,
  createClient,
  createMemoryNetwork,
  createNode,
  eraseClient,
  inspect,
  saveState,
} from "../../index.ts";
import { type SharedTabsOptions, sharedTabs } from "./index.ts";
import { internalsOf } from "../../internal.ts";
import { agedCounter } from "../client/aged.test-support.ts";
import { GroupState } from "../../core/group/group-state.ts";
import { roleOf } from "../../node/base-node.ts";
import { takeLock } from "./browser.ts";

const map = lwwMap<number>();
const types = [map, gCounter];
let directory: string;
let nodes: BaseNode[];

/** Web Locks that other tests do not share. */
function locks(): unknown {
  const lines = new Map<string, Promise<unknown>>();
  return {
    request(name: string, { signal }: { signal: AbortSignal }, hold: () => unknown) {
      const before = lines.get(name) ?? Promise.resolve();
      const held = abortable(before, signal).then(hold);
      lines.set(name, Promise.allSettled([before, held]));
      return held;
    },
  };
}

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "coppice-tabs-"));
  nodes = [];
  vi.stubGlobal("navigator", { locks: locks() });
});

afterEach(async () => {
  for (const node of nodes.reverse()) await node.close().catch(() => {});
  vi.unstubAllGlobals();
  rmSync(directory, { recursive: true });
});

const store = (name = "app"): StorageBackend => levelStorage(join(directory, name));

async function start(options: NodeOptions): Promise<Node> {
  const user = typeof options.credential === "string" ? { user: "ann" } : {};
  const node = await createNode({
    types,
    storage: new SimulatedDisk().backend(),
    heartbeatMs: 50,
    ...user,
    ...options,
  });
  nodes.push(node);
  return node;
}

async function tab(options: NodeOptions = {}, shared: SharedTabsOptions = {}) {
  const [document, storage, notices] = [new EventTarget(), store(), [] as string[]];
  vi.stubGlobal("document", document);
  const node = await start({
    storage,
    tabs: sharedTabs(shared),
    onNotice: ({ code }) => notices.push(code),
    ...options,
  });
  return Object.assign(node, { storage, notices, fire: (name: string) => document.dispatchEvent(new Event(name)) });
}

/** A server, and the options of its clients. */
async function serve(options: NodeOptions = {}) {
  const network = createMemoryNetwork();
  let level: Level = "delete";
  const access = {
    identify: (id: string) => ({ id, rules: { read: [["list"]] } }),
    decide: (_: unknown, groups: readonly unknown[]) => groups.map(() => level),
  };
  const server = await start({ clients: network.transport("server"), access, ...options });
  const transport = () => network.transport("page");
  const grant = (next: Level): void => {
    level = next;
    server.recheckAccess();
  };
  return { server, grant, transport, client: () => tab({ credential: "ann" }, { transport }) };
}

describe("a tab of 0.4.0", () => {
  type Posted = { method?: string; args?: [{ places?: unknown }[]]; status?: { save: { obstacles?: unknown } } } | null;

  /** Changes what the tabs send, until the returned function is called. */
  function forge(change: (message: Posted) => void): () => void {
    const post = Reflect.get(BroadcastChannel.prototype, "postMessage");
    const spy = vi.spyOn(BroadcastChannel.prototype, "postMessage");
    spy.mockImplementation(function (this: InstanceType<typeof BroadcastChannel>, message: unknown) {
      const copy = structuredClone(message) as Posted;
      change(copy);
      post.call(this, copy);
    });
    onTestFinished(() => spy.mockRestore());
    return () => spy.mockRestore();
  }

  it("is refused by the leader, and keeps its write until it leads", async () => {
    const [leader, old] = [await tab(), await tab()];
    const stop = forge((message) => {
      if (message?.method === "write") for (const copy of message.args?.[0] ?? []) delete copy.places;
    });
    const written = (await old.open("m", map)).mutate((it) => it.set("a", 1));
    await expect(Promise.resolve(written)).rejects.toMatchObject({
      cause: { message: expect.stringMatching(/reload the tabs/) },
    });
    expect(leader.notices).toEqual(["VERSION_MISMATCH"]);
    expect(leader.group("m")?.events ?? 0).toBe(0);
    stop();
    await leader.close();
    const next = await tab();
    await expect.poll(() => next.group("m")?.events).toBe(1);
  });

  it("is refused as a leader", async () => {
    await tab();
    forge((message) => delete message?.status?.save.obstacles);
    await expect(tab()).rejects.toMatchObject({ code: "VERSION_MISMATCH", message: expect.stringMatching(/reload/) });
  });

  it("that takes over gets no write of a newer tab, which stores it when it leads", async () => {
    const [first, old, newer] = [await tab(), await tab(), await tab()];
    const replica = await newer.open("m", map);
    const stop = forge((message) => delete message?.status?.save.obstacles);
    await first.close();
    await expect.poll(() => newer.notices).toEqual(["VERSION_MISMATCH"]);
    const written = replica.mutate((it) => it.set("a", 1));
    await old.sync();
    expect(old.group("m")?.events ?? 0).toBe(0);
    stop();
    await old.close();
    await written;
    const next = await tab();
    expect(next.group("m")?.events).toBe(1);
  });
});

describe("without a network", () => {
  it.each(["leader", "follower"])(
    "a %s's write above the quota blocks no smaller one, and can be deleted",
    async (role) => {
      const disk = new SimulatedDisk();
      disk.faults.bytesMax = 300_000;
      // Like IndexedDB, it cannot sync.
      const storage = (): StorageBackend => {
        const backend = disk.backend();
        return Object.assign(backend, { capabilities: { ...backend.capabilities, sync: false } });
      };
      const files = lwwMap<Uint8Array>();
      const [leader, follower] = [await tab({ storage: storage() }), await tab({ storage: storage() })];
      const page = role === "leader" ? leader : follower;
      const [photo, row] = [await page.open("photo", files), await page.open("row", map)];
      const written = photo.mutate((it) => it.set("a", new Uint8Array(randomBytes(400_000))));
      await expect(Promise.resolve(written)).rejects.toMatchObject({ code: "APPLIED_NOT_DURABLE" });
      for (const n of [1, 2]) await row.mutate((it) => it.set("n", n));
      await using afterCrash = await createNode({ types, storage: disk.clone().backend() });
      expect((await afterCrash.open("row", map)).value()).toEqual({ n: 2 });
      await page.delete("photo");
      await page.sync();
    },
  );

  it("tabs see each other's groups and writes, and the store has them", async () => {
    const [a, b] = [await tab(), await tab()];
    expect(b.id).toBe(a.id);
    const changed: unknown[] = [];
    a.onChange((ids) => changed.push(...ids));
    const theirs = await b.open("m", map);
    await theirs.mutate((m) => m.set("b", 1));
    await expect.poll(() => a.group("m")?.events).toBe(1);
    expect(changed).toContain("m");
    expect(await a.recover()).toMatchObject({ recovered: 1, events: 1 });
    const ours = await a.open("m", map);
    expect(ours.value()).toEqual({ b: 1 });
    ours.mutate((m) => m.set("a", 2));
    await theirs.atLeast(ours.sessionToken());
    expect(theirs.value()).toEqual({ a: 2, b: 1 });
    theirs.mutate((m) => m.set("last", 3));
    await Promise.all([a.close(), b.close()]);
    expect((await (await start({ storage: store() })).open("m", map)).value()).toEqual({ a: 2, b: 1, last: 3 });
  });

  it.each([1, 2, 3])("each write counts once while holders change and handles come and go (seed %i)", async (seed) => {
    let state = seed;
    const below = (count: number): number => (state = (state * 48_271) % 2_147_483_647) % count;
    const tabs = [await tab(), await tab(), await tab()];
    await Promise.all(
      tabs.map(async (node) => {
        let replica = await node.open("c", gCounter);
        for (let step = 0; step < 80; step++) {
          const write = replica.mutate((counter) => counter.increment());
          if (below(15) === 0) for (const event of ["freeze", "resume"]) node.fire(event);
          if (below(2) === 0) await write;
          if (below(5) > 0) continue;
          replica.close();
          replica = await node.open("c", gCounter);
        }
        await expect.poll(() => replica.value()).toBe(240);
        expect(Object.keys(replica.status.vector)).toHaveLength(3);
        expect(node.notices).toEqual([]);
      }),
    );
  });

  it("a deletion reaches every tab, a write that meets it is moved aside, and the group can begin anew", async () => {
    const [a, b] = [await tab(), await tab()];
    const [ours, theirs] = [await a.open("m", map), await b.open("m", map)];
    await ours.mutate((m) => m.set("a", 1));
    await theirs.atLeast(ours.sessionToken());
    const write = a.storage.write.bind(a.storage);
    vi.spyOn(a.storage, "write").mockImplementationOnce((...args) => {
      theirs.mutate((m) => m.set("late", 2));
      return write(...args);
    });
    await Promise.all([new Promise<void>((resolve) => theirs.onDelete(resolve)), a.delete("m")]);
    await expect(b.open("m", map)).rejects.toMatchObject({ name: "ReplicationError", code: "GROUP_DELETED" });
    expect((await b.readSetAside("m", 1))?.value).toEqual({ a: 1, late: 2 });
    await (await b.open("m", map, { recreate: true })).mutate((m) => m.set("new", 3));
    await expect.poll(() => ours.value()).toEqual({ new: 3 });
  });

  it("presence outlives a holder and ends with its tab; broadcasts reach the other tabs", async () => {
    const [a, b, c] = [await tab(), await tab(), await tab()];
    const [theirs, ours] = [await b.open("m", map), await c.open("m", map)];
    theirs.presence.set("b");
    await a.close();
    await Promise.all([ours.synced(), theirs.synced()]);
    const heard = new Promise((resolve) => ours.onBroadcast(resolve));
    theirs.broadcast(Uint8Array.of(7));
    expect(await heard).toEqual(Uint8Array.of(7));
    expect([...ours.presence.states().values()]).toEqual(["b"]);
    ours.presence.set("c");
    await expect.poll(() => theirs.presence.states().size).toBe(2);
    await c.close();
    await expect.poll(() => theirs.presence.states().size).toBe(1);
  });

  it("a write that the holder cannot store is rejected and shown, and the next holder stores it", async () => {
    const [a, b] = [await tab(), await tab()];
    const replica = await b.open("m", map);
    vi.spyOn(a.storage, "write").mockRejectedValue(new Error("full"));
    await expect(replica.mutate((m) => m.set("k", 1))).rejects.toMatchObject({ code: "APPLIED_NOT_DURABLE" });
    expect(saveState(b).getSnapshot().status).toBe("not saved");
    a.fire("freeze");
    await expect.poll(() => saveState(b).getSnapshot().status).toBe("offline");
    expect((await (await tab()).open("m", map)).value()).toEqual({ k: 1 });
    await a.close();
  });

  it("former stores are taken in once, with their deletions; one that is in use is taken in later", async () => {
    const former = [
      await start({ storage: store() }),
      await start({ storage: store("2") }),
      await start({ storage: store("3") }),
    ];
    for (const node of former)
      for (const id of ["c", "gone"]) await (await node.open(id, gCounter)).mutate((c) => c.increment());
    await former[1]?.delete("gone");
    for (const node of former.slice(0, 2)) await node.close();
    const first = await tab({}, { formerStores: [store("2"), store("3")] });
    expect((await first.open("c", gCounter)).value()).toBe(2);
    expect(first.notices).toContain("FORMER_STORE_SKIPPED");
    await Promise.all([first.close(), former[2]?.close()]);
    const second = await tab({}, { formerStores: [store("2"), store("3")] });
    expect((await second.open("c", gCounter)).value()).toBe(3);
    expect(second.group("gone")?.phase).toBe("deleted");
  });

  it("says what is wrong with its options", async () => {
    const transport = createMemoryNetwork().transport("a");
    await expect(tab({ storage: memoryStorage() })).rejects.toThrow(/durable backend/);
    await expect(tab({ transport })).rejects.toThrow(/sharedTabs\(\{ transport/);
    await expect(tab({}, { transport } as never)).rejects.toThrow(/a function that creates one/);
    await expect(tab({ tabs: true } as never)).rejects.toThrow(/sharedTabs\(\)/);
    const alone = await start({ storage: store() });
    await expect(tab()).rejects.toMatchObject({ code: "LOCKED" });
    await alone.close();
    await expect((await tab()).open("s", orSet())).rejects.toThrow(/types names every type/);
    vi.stubGlobal("navigator", {});
    await expect(tab()).rejects.toThrow(/HTTPS/);
  });
});

describe("as a client", () => {
  it("what a tab wrote offline reaches the server after that tab has gone, over one link", async () => {
    const { server, client } = await serve();
    const [a, b] = [await client(), await client()];
    for (const node of [a, b]) await (await node.open("c", gCounter)).mutate((c) => c.increment());
    await Promise.all([a.close(), b.close()]);
    const [, c] = [await client(), await client()];
    expect(saveState(c).getSnapshot()).toEqual({ status: "offline", isOnline: false, hasUnsent: true, setAside: 0 });
    await c.connect("memory:/server");
    await expect.poll(() => saveState(c).getSnapshot().status).toBe("saved on the server");
    const counter = await server.open("c", gCounter);
    expect([counter.value(), server.clients().length, c.login, c.peers().length]).toEqual([2, 1, "accepted", 1]);
    const replica = await c.open("c", gCounter);
    await replica.mutate((m) => m.increment(), { ack: { replicas: 1 } });
    expect(counter.value()).toBe(3);
    replica.close();
    await c.forget("c");
    expect(c.group("c")).toBeUndefined();
  });

  it("a refused write is taken back in every tab, and levels count in all", async () => {
    const { server, client, grant } = await serve();
    const [a, b] = [await client(), await client()];
    const peer = await a.connect("memory:/server");
    const [ours, theirs] = [await a.open("m", map), await b.open("m", map)];
    await theirs.mutate((m) => m.set("kept", 1), { ack: { replicas: 1 } });
    await a.disconnect(peer);
    await theirs.mutate((m) => m.set("refused", 2));
    grant("read");
    await a.connect("memory:/server");
    await expect.poll(() => [ours.value(), theirs.value()]).toEqual([{ kept: 1 }, { kept: 1 }]);
    expect(b.notices).toContain("WRITE_REFUSED");
    expect((await b.readSetAside("m", 1))?.value).toEqual({ kept: 1, refused: 2 });
    expect(() => theirs.mutate((m) => m.set("k", 3))).toThrow(/may not write/);
    grant("write");
    expect(await new Promise((resolve) => theirs.onAccess(resolve))).toBe("write");
    await theirs.mutate((m) => m.set("k", 3), { ack: { replicas: 1 } });
    expect((await server.open("m", map)).value()).toEqual({ kept: 1, k: 3 });
    grant("none");
    await expect(b.open("other", map)).rejects.toMatchObject({ code: "FORBIDDEN" });
  });

  it("what the members have lost is moved aside in every tab, and all write on", { tags: "deep" }, async () => {
    const network = createMemoryNetwork();
    const access = { identify: (id: string) => ({ id, rules: { write: [["m"]] } }) };
    for (const name of ["lost", "new"]) {
      const server = await start({ clients: network.transport(name), access });
      await (await server.open(["m", 1], map)).mutate((m) => m.set(name, 1));
    }
    const client = () => tab({ credential: "ann", syncIntervalMs: 10 }, { transport: () => network.transport("page") });
    const [a, b] = [await client(), await client()];
    const peer = await a.connect("memory:/lost");
    const replicas = [await a.open(["m", 1], map), await b.open(["m", 1], map)];
    const values = () => replicas.map((replica) => replica.value());
    await expect.poll(values).toEqual([{ lost: 1 }, { lost: 1 }]);
    await a.disconnect(peer);
    await a.connect("memory:/new");
    await expect.poll(values).toEqual([{ new: 1 }, { new: 1 }]);
    for (const replica of replicas) await replica.mutate((m) => m.set("k", 2), { ack: { replicas: 1 } });
    expect(b.notices).toContain("SET_ASIDE");
    expect((await b.readSetAside(["m", 1], 1))?.value).toMatchObject({ lost: 1 });
  });

  it("tabs that write all through a rebase lose nothing and count nothing twice", async () => {
    const { server, transport } = await serve();
    const client = () => tab({ credential: "ann", now: () => Date.now() + 7_200_000 }, { transport });
    const [a, b] = [await client(), await client()];
    const counters = [await a.open("c", gCounter), await b.open("c", gCounter)];
    const there = await server.open("c", gCounter);
    let written = 0;
    const write = async (): Promise<void> => {
      for (const counter of counters) counter.mutate((c) => c.increment());
      written += counters.length;
      await new Promise(setImmediate);
    };
    await write();
    await a.sync();
    void a.connect("memory:/server");
    while (there.value() === 0 && written < 20_000) await write();
    await expect
      .poll(() => [there, ...counters].map((counter) => counter.value()))
      .toEqual([written, written, written]);
    await expect.poll(() => saveState(b).getSnapshot()).toMatchObject({ hasUnsent: false, setAside: 0 });
  });

  it("a follower inspects closed groups, and prints one warning for a refused write", async ({ onTestFinished }) => {
    const warn = vi.spyOn(console, "warn").mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const { client, grant, transport } = await serve();
    const [leader, follower] = [
      await client(),
      await tab({ credential: "ann", onNotice: undefined as never }, { transport }),
    ];
    const replica = await follower.open("m", map);
    for (const key of ["a", "b"]) await replica.mutate((m) => m.set(key, 1));
    replica.close();
    const rows = await inspect(follower);
    expect(rows).toMatchObject([{ group: "m", access: "unknown", unsent: 2, waitingFor: "connection" }]);
    expect(rows).toEqual(await inspect(leader));
    grant("read");
    await leader.connect("memory:/server");
    await expect.poll(() => inspect(follower)).toMatchObject([{ access: "read", unsent: 0, setAside: 2 }]);
    expect(warn.mock.calls).toEqual([[expect.stringContaining('the access level is "read"')]]);
  });

  it("inspect says that it is waiting for a blocked leader", { tags: "deep" }, async ({ onTestFinished }) => {
    const warn = vi.spyOn(console, "warn").mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const { client } = await serve();
    await client();
    const follower = await client();
    const warned = new Promise((resolve) => warn.mockImplementation(resolve));
    vi.spyOn(follower, "listSetAside").mockReturnValue(warned.then(() => []));
    expect(await inspect(follower)).toEqual([]);
    expect(await warned).toContain("waiting for the leader tab");
  });

  it("a leader prints one warning for a refused write", async ({ onTestFinished }) => {
    const warn = vi.spyOn(console, "warn").mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const { grant, transport } = await serve();
    const leader = await tab({ credential: "ann", onNotice: undefined as never }, { transport });
    await (await leader.open("m", map)).mutate((m) => m.set("a", 1));
    grant("read");
    await leader.connect("memory:/server");
    await expect.poll(() => inspect(leader)).toMatchObject([{ unsent: 0, setAside: 1 }]);
    expect(warn.mock.calls).toEqual([[expect.stringContaining("WRITE_REFUSED")]]);
  });

  it("every tab knows the server's size limit, and what was set aside", async () => {
    const { client, grant } = await serve({ limits: { clientMessageBytesMax: 1000 } });
    const [a, b] = [await client(), await client()];
    const peer = await a.connect("memory:/server");
    const replica = await b.open("m", map);
    await replica.mutate((m) => m.set("k", 1), { ack: { replicas: 1 } });
    expect(() => replica.mutate((m) => m.set("k".repeat(1000), 1))).toThrow(/clientMessageBytesMax/);
    await a.disconnect(peer);
    await replica.mutate((m) => m.set("refused", 1));
    grant("read");
    await a.connect("memory:/server");
    await expect.poll(() => saveState(replica).getSnapshot().setAside).toBe(1);
    await a.removeSetAside("m", 1);
    await expect.poll(() => saveState(b).getSnapshot().setAside).toBe(0);
  });

  it("any tab can wait for a pin", async () => {
    const { server, client } = await serve();
    const [a, b] = [await client(), await client()];
    await (await server.open(["list", 1], map)).mutate((m) => m.set("k", 1));
    await b.pin(["list"]);
    await Promise.all([b.whenPinned(["list"]), a.connect("memory:/server")]);
    expect(b.group(["list", 1])?.events).toBe(1);
  });

  it("all below an id stays selected while any tab wants it", async () => {
    const { server, client } = await serve();
    const [a, b] = [await client(), await client()];
    await a.connect("memory:/server");
    const [letGo] = [internalsOf(a).selectBelow(["list"]), internalsOf(b).selectBelow(["list"])];
    await Promise.all([a.sync(), b.sync()]);
    letGo();
    await a.sync();
    (await server.open(["list", 1], map)).mutate((m) => m.set("k", 1));
    await expect.poll(() => b.group(["list", 1])?.events).toBe(1);
  });
});

describe("the save state", () => {
  it.each(["tab", "client", "member"])("of a %s follows a write to the server", async (kind) => {
    const { client, transport } = await serve();
    const members = createMemoryNetwork();
    await start({ transport: members.transport("server"), syncIntervalMs: 1e6 });
    const role =
      kind === "client"
        ? { transport: transport(), credential: "ann" }
        : { transport: members.transport("page"), syncIntervalMs: 1e6 };
    const node = await (kind === "tab" ? client() : start({ storage: store(), ...role }));
    const [replica, other] = [await node.open("m", map), await node.open("other", map)];
    const state = saveState(replica);
    const seen: string[] = [];
    state.subscribe(() => seen.push(state.getSnapshot().status));
    await replica.mutate((m) => m.set("k", 1));
    expect(seen).toEqual(["saving", "offline"]);
    expect([replica, other, node].map((of) => saveState(of).getSnapshot().hasUnsent)).toEqual([true, false, true]);
    await node.connect("memory:/server");
    await expect.poll(() => seen.at(-1)).toBe("saved on the server");
    seen.length = 0;
    replica.mutate((m) => m.set("k", 2));
    await expect.poll(() => seen).toEqual(["saving", "saved here", "saved on the server"]);
  });

  it("does not call saved what is in memory only", async () => {
    const node = await start({ storage: memoryStorage() });
    await (await node.open("m", map)).mutate((m) => m.set("k", 1));
    expect(saveState(node).getSnapshot().status).toBe("not saved");
  });
});

describe("a page that was a member, and becomes a client", () => {
  /** Leaves a store with a write that the server has, and with two writes and a deletion that it lacks. */
  async function wasMember() {
    const network = createMemoryNetwork();
    const access = {
      identify: (id: string) => ({ id }),
      decide: (_: unknown, ids: readonly unknown[]) => ids.map((): Level => "delete"),
    };
    const server = await start({ transport: network.transport("server"), clients: network.transport("door"), access });
    const member = () => start({ storage: store("old"), transport: network.transport("old"), redialKnownPeers: false });
    const old = await member();
    await old.connect("memory:/server");
    for (const id of ["sent", "ahead", "gone"])
      await (await old.open(id, map)).mutate((m) => m.set("a", 1), { ack: { replicas: 1 } });
    await old.disconnect("server");
    for (const id of ["ahead", "new"]) await (await old.open(id, map)).mutate((m) => m.set("b", 2));
    await old.delete("gone");
    await old.close();
    const notices: string[] = [];
    const client = async (name: string, formerStores: StorageBackend[] = []): Promise<BaseNode> => {
      const node = await createClient({
        types,
        heartbeatMs: 20,
        user: "ann",
        credential: "ann",
        storage: store(name),
        tabs: sharedTabs({ transport: () => network.transport(name), formerStores }),
        onNotice: ({ code, group }) => notices.push(`${code} ${String(group)}`),
      });
      nodes.push(node);
      await node.connect("memory:/door");
      return node;
    };
    return { server, member, client, notices };
  }

  it("gets what the server lacks of its former stores once, and writes on", async () => {
    const { server, client, notices } = await wasMember();
    const visit = async (): Promise<BaseNode> => {
      const former = store("old");
      const closing = vi.spyOn(former, "close");
      const node = await client("app", [former]);
      await vi.waitFor(() => expect(closing).toHaveResolved(), 30_000);
      return node;
    };
    const page = await visit();
    await expect.poll(() => notices).toEqual(["SET_ASIDE ahead", "SET_ASIDE new"]);
    await expect.poll(() => server.group("gone")?.phase).toBe("deleted");
    for (const { id, epoch, serial } of await page.listSetAside()) {
      expect((await page.readSetAside(id, epoch, serial))?.value).toMatchObject({ b: 2 });
      await (await page.open(id, map)).mutate((m) => m.set("b", 2), { ack: { replicas: 1 } });
      await page.removeSetAside(id, epoch, serial);
    }
    expect((await server.open("ahead", map)).value()).toEqual({ a: 1, b: 2 });
    await page.close();
    expect(await (await visit()).listSetAside()).toEqual([]);
  });

  it("on the same store says that writes are unsent, until it has linked as a member", async () => {
    const { member, client, notices, server } = await wasMember();
    const page = await client("old");
    const [sent, ahead] = [await page.open("sent", map), await page.open("ahead", map), await page.open("new", map)];
    await expect.poll(() => notices.toSorted()).toEqual(["NOT_REPLICATED ahead", "NOT_REPLICATED new"]);
    expect([sent, ahead].map((replica) => saveState(replica).getSnapshot().status)).toEqual([
      "saved on the server",
      "saved here",
    ]);
    await expect(page.forget("ahead")).rejects.toMatchObject({ code: "NOT_REPLICATED" });
    await page.close();
    const once = await member();
    await once.connect("memory:/server");
    await expect.poll(() => saveState(once).getSnapshot().status).toBe("saved on the server");
    expect((await server.open("new", map)).value()).toEqual({ b: 2 });
  });
});

describe("eraseClient", () => {
  const isStored = (): boolean => existsSync(join(directory, "app"));
  const saved = (node: BaseNode) => expect.poll(() => saveState(node).getSnapshot().status).toBe("saved on the server");

  it.each([0, 1])("in tab %i closes all tabs and deletes the store", async (index) => {
    const { client, server } = await serve();
    const tabs = [await client(), await client(), await client()] as const;
    await tabs[0].connect("memory:/server");
    for (const node of tabs) await (await node.open("n", gCounter)).mutate((counter) => counter.increment());
    for (const node of tabs) await saved(node);
    await eraseClient(tabs[index] as BaseNode);
    expect(isStored()).toBe(false);
    expect(tabs.map(({ notices }) => notices.includes("CLOSED_BY_TAB"))).toEqual(tabs.map((_, at) => at !== index));
    expect((await server.open("n", gCounter)).value()).toBe(3);
    expect([...(await client()).groups()]).toEqual([]);
  });

  it("refuses for the unsent write of another tab, and closes none", async () => {
    const { client } = await serve();
    const [, writer, eraser] = [await client(), await client(), await client()];
    const counter = await writer.open("n", gCounter);
    await counter.mutate((value) => value.increment());
    await expect(eraseClient(eraser)).rejects.toMatchObject({ code: "NOT_REPLICATED" });
    expect((await eraser.open("n", gCounter)).value()).toBe(counter.value());
    await eraseClient(eraser, { force: true });
    expect(isStored()).toBe(false);
  });

  it("keeps a write that another tab makes while the tabs are closing", async () => {
    const { client } = await serve();
    const eraser = await client();
    const onNotice = (): void => void counter.mutate((value) => value.increment());
    const counter = await (await tab({ credential: "ann", onNotice })).open("n", gCounter);
    await expect(eraseClient(eraser)).rejects.toMatchObject({ code: "NOT_REPLICATED" });
    expect((await (await client()).open("n", gCounter)).value()).toBe(1);
  });

  it("erases nothing while a tab does not close", async () => {
    const eraser = await (await serve()).client();
    const [stuck, waiting] = [new AbortController(), new AbortController()];
    void takeLock(`coppice-tabs ${eraser.storage.name}`, stuck.signal).then(() => waiting.abort(new Error("gave up")));
    await expect(eraseClient(eraser, { signal: waiting.signal })).rejects.toThrow("gave up");
    expect(isStored()).toBe(true);
  });
});

it("a tab accepts a group id that is a proxy, as one from Vue state is", async () => {
  const [node, id] = [await tab(), new Proxy(["notes", "1"], {})];
  await (await node.open(id, gCounter)).mutate((counter) => counter.increment());
  await node.delete(id);
  await expect.poll(() => node.group(id)?.phase).toBe("deleted");
});

it("tabs send each other only the changes of a long vector, also after the holder has changed", async () => {
  const { server, client } = await serve({ storage: await agedCounter(["d", "old"], 1000) });
  const [a, b, c] = [await client(), await client(), await client()];
  await a.connect("memory:/server");
  const [own, ours, theirs] = await Promise.all([
    server.open(["d", "old"], gCounter),
    b.open(["d", "old"], gCounter),
    c.open(["d", "old"], gCounter),
  ]);
  await expect.poll(() => [ours.value(), theirs.value()], { timeout: 30_000 }).toEqual([1000, 1000]);
  const write = async (): Promise<void> => {
    await ours.mutate((counter) => counter.increment());
    await theirs.atLeast(ours.sessionToken());
  };
  await write();
  const posted = vi.spyOn(BroadcastChannel.prototype, "postMessage");
  await write();
  const lengths = posted.mock.calls.map(([message]) => JSON.stringify(message).length);
  posted.mockRestore();
  // The whole vector takes 39 000 characters.
  expect(Math.max(...lengths)).toBeLessThan(10_000);
  await own.atLeast(ours.sessionToken());
  await a.close();
  await write();
  await write();
  expect([ours.value(), theirs.value()]).toEqual([1004, 1004]);
  await expect.poll(() => c.group(["d", "old"])?.events, { timeout: 30_000 }).toBe(1004);
});

describe("a leader that lacks a type", () => {
  it("stores the writes of other tabs, which see each other", async () => {
    const [first, old, a] = [await tab(), await tab({ types: [gCounter] }), await tab()];
    const ours = await a.open("m", map);
    await ours.mutate((m) => m.set("before", 1));
    await first.close();
    await ours.mutate((m) => m.set("after", 2));
    await (await a.open("new", map)).mutate((m) => m.set("a", 3));
    const theirs = await (await tab()).open("m", map);
    await theirs.mutate((m) => m.set("other", 4));
    await expect.poll(() => ours.value()).toEqual({ before: 1, after: 2, other: 4 });
    for (const node of [...nodes.filter((each) => each !== old), old]) await node.close();
    const later = await start({ storage: store() });
    expect((await later.open("m", map)).value()).toEqual({ before: 1, after: 2, other: 4 });
    expect((await later.open("new", map)).value()).toEqual({ a: 3 });
  });

  it("replicates with the server, also a whole state", async () => {
    const { server, transport, client } = await serve({ limits: { tailBytesMax: 1 } });
    const there = await server.open("m", map);
    await there.mutate((m) => m.set("server", 1));
    await tab({ types: [gCounter], credential: "ann" }, { transport });
    const a = await client();
    const ours = await a.open("m", map);
    await a.connect("memory:/server");
    await expect.poll(() => ours.value()).toEqual({ server: 1 });
    await ours.mutate((m) => m.set("tab", 2), { ack: { replicas: 1 }, timeoutMs: 60_000 });
    expect(there.value()).toEqual({ server: 1, tab: 2 });
  });

  it("passes the store on when a write must be rebased", async () => {
    const { server, transport } = await serve();
    const page = { credential: "ann", now: () => Date.now() + 7_200_000 };
    await tab({ ...page, types: [gCounter] }, { transport });
    const a = await tab(page, { transport });
    await (await a.open("m", map)).mutate((m) => m.set("early", 1));
    const there = await server.open("m", map);
    // A takeover forgets the address.
    await expect.poll(() => a.connect("memory:/server").then(() => there.value())).toEqual({ early: 1 });
  });
});

it("a tab refuses groups outside its domains", async () => {
  await tab();
  const b = await tab({ domains: ["a"] });
  await expect(b.open(["b", "x"], map)).rejects.toMatchObject({ code: "INVALID_OPTIONS" });
  expect((await b.open(["a", "x"], map)).value()).toEqual({});
});

it("a tab's credential replaces the leader's ended one, unless it is another account's", async () => {
  const [ended, authors] = [new Set<string>(), [] as string[]];
  const access: Access = {
    identify: (token) => (ended.has(token) ? undefined : { id: token.slice(0, 3), rules: { write: ["m"] } }),
    onWrite: (write) => void authors.push(write.user.id),
  };
  const { server, transport } = await serve({ access });
  const as = (credential: string) => tab({ credential }, { transport });
  const end = (token: string): void => {
    ended.add(token);
    server.recheckAccess();
  };
  const old = await as("ann1");
  await old.connect("memory:/server");
  const replica = await old.open("m", map);
  await expect.poll(() => old.login).toBe("accepted");
  end("ann1");
  await expect.poll(() => old.notices).toEqual(["CREDENTIAL_REFUSED"]);
  await replica.mutate((m) => m.set("a", 1));
  await as("bob1");
  await expect.poll(() => old.notices.length).toBeGreaterThan(1);
  await as("ann2");
  await expect.poll(() => authors).toEqual(["ann"]);
  await as("ann3");
  const { length } = old.notices;
  end("ann2");
  await expect.poll(() => old.notices.length).toBeGreaterThan(length);
  await replica.mutate((m) => m.set("b", 1));
  await expect.poll(() => authors).toEqual(["ann", "ann"]);
});

it.for(["running", "frozen", "closed"])("another user's tab does not start beside one that is %s", async (state) => {
  const { transport } = await serve();
  const as = (user: string) => tab({ credential: user, user }, { transport });
  const ann = await as("ann");
  await (await ann.open("m", map)).mutate((m) => m.set("k", 1));
  if (state === "frozen") ann.fire("freeze");
  if (state === "closed") await ann.close();
  await expect(as("bob")).rejects.toMatchObject({ code: "INVALID_OPTIONS", message: /another user/ });
  if (state === "frozen") ann.fire("resume");
  expect((await (await as("ann")).open("m", map)).value()).toEqual({ k: 1 });
});

it("guest tabs give way to a tab with a credential", async () => {
  const { server, transport, client } = await serve();
  const guest = await tab({ credential: [] }, { transport });
  await tab({ credential: [] }, { transport });
  await (await guest.open("m", map)).mutate((m) => m.set("a", 1));
  const ann = await client();
  const login = (): Promise<unknown> => ann.connect("memory:/server").then(() => ann.login);
  await expect.poll(login).toBe("accepted");
  await expect.poll(() => server.group("m")?.events).toBe(1);
});

describe("a large group in the leader tab", () => {
  const rows = lwwMap<{ text: string }>();
  const options = { types: [rows], limits: { stepBytesMax: 1000 } };

  it("is decoded once, and stored as it came", async () => {
    const { server, transport } = await serve(options);
    const theirs = await server.open("rows", rows);
    await theirs.mutate((m) => {
      for (let key = 0; key < 500; key++) m.set(`k${key}`, { text: `row ${key}` });
    });
    // Without recent runs, the server sends its state.
    roleOf(server).driver.core.active.forEach(({ engine }) => engine?.recent.reset(engine.vector));
    const encodings = (["snapshot", "encodeInSteps", "stateFor"] as const).map((name) =>
      vi.spyOn(GroupState.prototype, name),
    );
    const reads = vi.spyOn(BaseGroupStore.prototype, "load");
    onTestFinished(() => [...encodings, reads].forEach((spy) => spy.mockRestore()));
    const served = [...roleOf(server).driver.core.active].map(({ engine }) => engine as unknown);
    const encoders = (): unknown[] =>
      encodings.flatMap(({ mock }) => mock.contexts).filter((it) => !served.includes(it));

    const first = await tab({ ...options, user: "ann", credential: "ann" }, { transport });
    await first.connect("memory:/server");
    const ours = await first.open("rows", rows);
    await ours.synced();
    await first.sync();
    expect([ours.value(), encoders()]).toEqual([theirs.value(), []]);
    await first.close();

    reads.mockClear();
    const again = await tab({ ...options, user: "ann", credential: "ann" });
    const stored = await again.open("rows", rows);
    expect(stored.value()).toEqual(theirs.value());
    expect(reads).toHaveBeenCalledTimes(1);

    await stored.mutate((m) => m.set("k2", { text: "written" }));
    const other = await (await tab({ ...options, user: "ann", credential: "ann" })).open("rows", rows);
    expect(other.value()).toEqual({ ...theirs.value(), k2: { text: "written" } });
    expect(other.contentHash()).toBe(stored.contentHash());
  });
});
