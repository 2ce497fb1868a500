import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { gCounter } from "@coppice/crdt";
import { yjsDoc } from "@coppice/crdt/yjs";
import type { GroupId } from "@coppice/storage";
import { levelStorage } from "@coppice/storage/level";
import { lmdbStorage } from "@coppice/storage/lmdb";
import { SimulatedDisk } from "@coppice/storage/testing";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { Peer } from "../../core/peers/peer.ts";
import { Client } from "../../clients/serving/client.ts";
import { ClientGate } from "../../clients/serving/gate.ts";
import type { Level } from "../../core/wire/messages.ts";
import type { Node } from "../member/node.ts";
import { gate, notes } from "../../node/nodes.test-support.ts";
import { Application } from "./clients.test-support.ts";
import { createNode } from "../../create-node.ts";

const NOTE = ["notes", "ann", "n1"];
const OTHER = ["notes", "ann", "n2"];
const TAKEN = { ack: { replicas: 1 } } as const;
const FORBIDDEN = { code: "FORBIDDEN" };
const ANN = { id: "ann", rules: { delete: [["notes", "ann"]] } };
const DOOR = "server-clients";
const SOON = { timeout: 60_000, interval: 10 };

async function write(node: Node, id: GroupId, key: string, value = "x"): Promise<void> {
  using note = await node.open(id, notes);
  await note.mutate((map) => map.set(key, value));
}

async function read(node: Node, id: GroupId): Promise<unknown> {
  using note = await node.open(id, notes);
  return note.value();
}

describe("rights", () => {
  test("a writer, a reader and a stranger", async () => {
    await using app = new Application();
    app.users.set("ann", ANN);
    app.grant("bob", NOTE, "read");
    const server = await app.server();
    await write(server, NOTE, "title");
    await write(server, OTHER, "title");
    const [ann, bob] = [await app.client("ann"), await app.client("bob")];
    const [hers, his] = [await ann.open(NOTE, notes), await bob.open(NOTE, notes)];
    expect([hers.access, his.access, his.value()]).toEqual(["delete", "read", { title: "x" }]);
    await hers.mutate((map) => map.set("title", "y"), TAKEN);
    await expect.poll(() => his.value(), SOON).toEqual({ title: "y" });
    expect(() => his.mutate((map) => map.set("title", "z"))).toThrow(expect.objectContaining(FORBIDDEN));
    await expect(bob.open(OTHER, notes)).rejects.toMatchObject(FORBIDDEN);
    await expect(bob.delete(NOTE)).rejects.toMatchObject(FORBIDDEN);
    expect([...bob.groups()]).toHaveLength(1);
    expect(app.asked).toEqual([[NOTE], [OTHER]]);
    await expect
      .poll(() => server.clients(), SOON)
      .toMatchObject([
        { id: "ann", users: ["ann"], events: 1 },
        { id: "bob", selections: 1 },
      ]);
    expect([server.peers(), server.members(NOTE), app.codes()]).toEqual([[], ["server"], []]);
  });

  test("a pin brings what rules cover, and its own group by a decision", async () => {
    await using app = new Application();
    app.users.set("ann", ANN);
    app.grant("ann", ["shared", 1], "read");
    const server = await app.server();
    for (const id of [NOTE, ["notes", "bob", "n1"], ["shared", 1], ["shared", 1, "below"]])
      await write(server, id, "title");
    const ann = await app.client("ann", { replicate: [["notes"]] });
    await ann.pin(["shared", 1]);
    await write(server, OTHER, "title");
    await expect
      .poll(() => new Set([...ann.groups()].map(({ id }) => id)), SOON)
      .toEqual(new Set([NOTE, OTHER, ["shared", 1]]));
  });

  test("a level falls and rises on an open link, by a recheck two members away", async () => {
    await using app = new Application();
    app.grant("ann", NOTE, "write");
    const server = await app.server();
    await app.start("between", ["server"]);
    const far = await app.start("far", ["between"]);
    const ann = await app.client("ann");
    const note = await ann.open(NOTE, notes);
    const levels: Level[] = [];
    note.onAccess((level) => levels.push(level));
    app.grant("ann", NOTE, "none", far);
    await expect.poll(() => levels, SOON).toEqual(["none"]);
    await write(server, NOTE, "secret");
    await expect(note.synced()).rejects.toMatchObject(FORBIDDEN);
    expect(() => note.value()).toThrow(expect.objectContaining(FORBIDDEN));
    app.grant("ann", NOTE, "read", far);
    await expect.poll(() => [levels, note.value()], SOON).toEqual([["none", "read"], { secret: "x" }]);
  });

  test("groups of one turn are one question, and one that makes decide throw holds up nothing else", async () => {
    await using app = new Application();
    app.beforeDecision = (groups) => (groups.includes("bad") ? Promise.reject(new Error("no uuid")) : undefined);
    app.grant("ann", "good", "write");
    const server = await app.server();
    const ann = await app.client("ann", { replicate: ["bad", "good"] });
    const good = await ann.open("good", notes);
    await expect.poll(() => good.access, SOON).toBe("write");
    expect(app.asked[0]).toEqual(["bad", "good"]);
    app.grant("ann", "good", "read");
    server.recheckAccess();
    await expect.poll(() => good.access, SOON).toBe("read");
    expect(app.codes()).toContain("ACCESS_UNAVAILABLE");
  });

  test("more groups than may wait for a decision open with their content", async () => {
    await using app = new Application();
    const server = await app.server({ heartbeatMs: 1e6 });
    const ids = Array.from({ length: 300 }, (_, index) => [index]);
    for (const id of ids) app.grant("ann", id, "read");
    await write(server, [299], "title");
    // Without heartbeats nothing is repeated by time.
    const ann = await app.client("ann", { heartbeatMs: 1e6, syncIntervalMs: 1e6 });
    await ann.open([0], notes);
    const opened = await Promise.all(ids.map((id) => ann.open(id, notes)));
    await expect.poll(() => opened[299]?.value(), SOON).toEqual({ title: "x" });
  });

  test("a late decision takes nothing away, and levels are asked for again without a recheck", async () => {
    await using app = new Application();
    app.grant("ann", NOTE, "write");
    await app.server({ access: { ...app.access, timeoutMs: 20, recheckIntervalMs: 100 } });
    const note = await (await app.client("ann")).open(NOTE, notes);
    const database = gate();
    app.beforeDecision = () => database.opened;
    app.grant("ann", NOTE, "read");
    await expect.poll(() => app.codes(), SOON).toContain("ACCESS_UNAVAILABLE");
    await note.mutate((map) => map.set("a", "x"), TAKEN);
    database.open();
    await expect.poll(() => note.access, SOON).toBe("read");
  });

  test("the level holds offline, and a forbidden copy is removed after seven days", async () => {
    await using app = new Application();
    app.grant("ann", NOTE, "read");
    const server = await app.server();
    await write(server, NOTE, "title");
    const disk = new SimulatedDisk();
    await read(await app.client("ann", { storage: disk.backend() }), NOTE);
    await app.stop("ann");
    let days = 0;
    const ann = await app.client("ann", { storage: disk.backend(), now: () => Date.now() + days * 86_400_000 }, []);
    const note = await ann.open(NOTE, notes);
    expect([note.access, note.value()]).toEqual(["read", { title: "x" }]);
    app.grant("ann", NOTE, "none");
    await ann.connect(`memory:/${DOOR}`);
    await expect.poll(() => note.access, SOON).toBe("none");
    note.close();
    expect(ann.group(NOTE)).toBeDefined();
    days = 7;
    await expect.poll(() => ann.group(NOTE), SOON).toBeUndefined();
  });

  test("clients are no replicas, and only read under a roster", async () => {
    await using app = new Application();
    app.users.set("ann", ANN);
    const server = await app.server({ rosters: { notes: ["server"] } });
    expect((await (await app.client("ann")).open(NOTE, notes)).access).toBe("read");
    const written = (await server.open(NOTE, notes)).mutate((map) => map.set("a", "x"), { ...TAKEN, timeoutMs: 100 });
    await expect(written).rejects.toMatchObject({ code: "TIMEOUT" });
  });

  test("a group that the server does not replicate is reported", async () => {
    await using app = new Application();
    app.users.set("ann", ANN);
    await app.server({ domains: ["other"] });
    const note = await (await app.client("ann")).open(NOTE, notes);
    await expect(note.synced()).rejects.toMatchObject({ code: "NOT_REPLICATED" });
  });
});

describe("credentials", () => {
  test("are renewed on the same link, and writes wait while there is none", { tags: "deep" }, async () => {
    await using app = new Application();
    const server = await app.server();
    let [issued, isDown] = [0, false];
    const credential = (): string => {
      if (isDown) throw new Error("offline");
      app.users.set(`token ${++issued}`, { ...ANN, expiresAt: Date.now() + 600 });
      return `token ${issued}`;
    };
    const ann = await app.client("ann", { credential });
    const events: string[] = [];
    ann.onPeer((event) => events.push(event));
    const note = await ann.open(NOTE, notes);
    await expect.poll(() => issued > 1 && ann.login, SOON).toBe("accepted");
    isDown = true;
    // The last token may still be on its way.
    await expect.poll(() => Date.now() > (app.users.get(`token ${issued}`)?.expiresAt ?? 0), SOON).toBe(true);
    await expect.poll(() => server.clients()[0]?.users, SOON).toEqual([]);
    const written = note.mutate((map) => map.set("a", "x"), TAKEN);
    await expect
      .poll(() => app.codes(), SOON)
      .toEqual(expect.arrayContaining(["CREDENTIAL_EXPIRED", "CREDENTIAL_UNAVAILABLE"]));
    expect(server.group(NOTE)).toBeUndefined();
    isDown = false;
    await written;
    expect(events).toEqual([]);
  });

  test("add up, and are revoked one by one", async () => {
    await using app = new Application();
    app.users.set("link", { id: "guest", rules: { write: [NOTE] } });
    const server = await app.server();
    const credentials = ["bob"];
    const bob = await app.client("bob", { credential: () => credentials });
    await expect(bob.open(NOTE, notes)).rejects.toMatchObject(FORBIDDEN);
    credentials.push("link");
    bob.renewCredential();
    const note = await bob.open(NOTE, notes);
    expect(note.access).toBe("write");
    app.users.set("link", undefined);
    server.recheckAccess({ user: "guest" });
    await expect.poll(() => [note.access, bob.login], SOON).toEqual(["none", "accepted"]);
    const logins: string[] = [];
    bob.onLogin((status) => logins.push(status));
    app.users.set("bob", undefined);
    server.recheckAccess({ user: "bob" });
    await expect.poll(() => logins, SOON).toEqual(["refused"]);
    await expect((await bob.open(OTHER, notes)).synced()).rejects.toMatchObject(FORBIDDEN);
  });

  test.each([
    { credential: 7 },
    { credential: "x".repeat(8193) },
    { credential: "a", domains: [] },
    { access: {} },
    { clients: {} },
  ])("wrong options %# are refused", async (options) => {
    await expect(createNode(options as never)).rejects.toMatchObject({ code: "INVALID_OPTIONS" });
  });
});

describe("own writes", () => {
  test("outlive a restart and the limits, and arrive unopened", { tags: "deep" }, async () => {
    await using app = new Application();
    app.users.set("ann", ANN);
    const server = await app.server({ limits: { clientEventsPerSecondMax: 400 } });
    const disk = new SimulatedDisk();
    const counter = await (await app.client("ann", { storage: disk.backend() }, [])).open(NOTE, gCounter);
    for (let count = 0; count < 600; count++) await counter.mutate((value) => value.increment(1));
    await app.stop("ann");
    await app.client("ann", { storage: disk.backend(), types: [] });
    const there = await server.open(NOTE, gCounter);
    await expect.poll(() => there.value(), SOON).toBe(600);
    await expect.poll(() => server.clients()[0]?.selections, SOON).toBe(0);
  });

  test.each([
    ["LevelDB", levelStorage],
    ["LMDB", lmdbStorage],
  ])("that are refused are moved aside each time, on %s", async (_, storage) => {
    const folder = mkdtempSync(join(tmpdir(), "coppice-client-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    await using app = new Application();
    app.grant("ann", NOTE, "write");
    const server = await app.server();
    const ann = await app.client("ann", { storage: storage(folder) });
    const note = await ann.open(NOTE, notes);
    const changed: string[] = [];
    note.subscribe(({ keys, origin }) => origin === "remote" && changed.push(...keys));
    for (const round of ["1", "2"]) {
      await note.mutate((map) => map.set("kept", round), TAKEN);
      app.grant("ann", NOTE, "read", server);
      await expect(note.mutate((map) => map.set("refused", round), TAKEN)).rejects.toMatchObject(FORBIDDEN);
      expect(note.value()).toEqual({ kept: round });
      app.grant("ann", NOTE, "write", server);
      await expect.poll(() => note.access, SOON).toBe("write");
    }
    expect(changed).toContain("refused");
    expect(app.codes()).toEqual(["WRITE_REFUSED", "WRITE_REFUSED"]);
    await app.stop("ann");
    const again = await app.client("ann", { storage: storage(folder) }, []);
    expect([await read(again, NOTE), await read(server, NOTE)]).toEqual([{ kept: "2" }, { kept: "2" }]);
    const [first] = await again.listSetAside();
    expect((await again.readSetAside(NOTE, 1, first?.serial))?.value).toEqual({ kept: "1", refused: "1" });
    expect((await again.readSetAside(NOTE, 1))?.value).toEqual({ kept: "2", refused: "2" });
    expect(await again.removeSetAside(NOTE, 1)).toBe(true);
    expect(await again.listSetAside()).toEqual([first]);
  });

  test("that were moved aside during their commit are not sent when the right is back", { tags: "deep" }, async () => {
    await using app = new Application();
    app.grant("ann", NOTE, "write");
    const server = await app.server();
    const storage = new SimulatedDisk().backend();
    const note = await (await app.client("ann", { storage })).open(NOTE, notes);
    await note.mutate((map) => map.set("kept", "x"), TAKEN);
    const [disk, store] = [gate(), storage.write.bind(storage)];
    storage.write = (...args) => disk.opened.then(() => store(...args));
    const refused = note.mutate((map) => map.set("refused", "x"), TAKEN).then(undefined, (error: unknown) => error);
    // Long enough for the request for an acknowledgement to be repeated.
    await sleep(1200);
    app.grant("ann", NOTE, "read", server);
    await expect.poll(() => app.codes(), SOON).toContain("WRITE_REFUSED");
    app.grant("ann", NOTE, "write", server);
    await expect.poll(() => note.access, SOON).toBe("write");
    disk.open();
    expect(await refused).toMatchObject(FORBIDDEN);
    await note.mutate((map) => map.set("later", "x"), TAKEN);
    expect(await read(server, NOTE)).toEqual({ kept: "x", later: "x" });
  });

  test("that are too large, or of another type, are refused while other groups go on", async () => {
    await using app = new Application();
    app.users.set("ann", ANN);
    await write(await app.server({ limits: { clientMessageBytesMax: 1000 } }), OTHER, "title");
    const ann = await app.client("ann", {}, []);
    const mistaken = (await ann.open(OTHER, gCounter)).mutate((counter) => counter.increment(1), TAKEN);
    await ann.connect(`memory:/${DOOR}`);
    await expect(mistaken).rejects.toMatchObject(FORBIDDEN);
    expect(await read(ann, OTHER)).toEqual({ title: "x" });
    const note = await ann.open(NOTE, notes);
    expect(() => note.mutate((map) => map.set("a", "x".repeat(2000)))).toThrow(/clientMessageBytesMax/);
    expect(note.value()).toEqual({});
    await note.mutate((map) => map.set("a", "short"), TAKEN);
  });

  test("that follow what the members have lost are rebased in the end", { tags: "deep" }, async () => {
    await using app = new Application();
    app.users.set("ann", ANN);
    await write(await app.server(), NOTE, "lost");
    const note = await (await app.client("ann", { syncIntervalMs: 10 })).open(NOTE, notes);
    await app.stop("server");
    const server = await app.server();
    await note.mutate((map) => map.set("a", "x"), TAKEN);
    await note.mutate((map) => map.set("b", "x"), TAKEN);
    expect(await read(server, NOTE)).toEqual({ a: "x", b: "x" });
  });

  test("count again once a copy with what the members have lost is moved aside", async () => {
    await using app = new Application();
    app.users.set("ann", ANN);
    await write(await app.server(), NOTE, "lost");
    const ann = await app.client("ann", { syncIntervalMs: 10 });
    const note = await ann.open(NOTE, notes);
    await expect.poll(() => note.value(), SOON).toEqual({ lost: "x" });
    await app.stop("server");
    await write(await app.server(), NOTE, "new");
    await expect.poll(() => note.value(), SOON).toEqual({ new: "x" });
    await note.mutate((map) => map.set("a", "x"), TAKEN);
    expect(app.codes()).toContain("SET_ASIDE");
    expect((await ann.readSetAside(NOTE, 1))?.value).toMatchObject({ lost: "x" });
  });

  test("count again once a copy of an epoch that the members have lost is moved aside", { tags: "deep" }, async () => {
    await using app = new Application();
    app.grant("ann", NOTE, "write");
    const server = await app.server();
    await write(server, NOTE, "deleted");
    await server.delete(NOTE);
    await (await server.open(NOTE, notes, { recreate: true })).mutate((map) => map.set("lost", "x"));
    const ann = await app.client("ann", { syncIntervalMs: 10 });
    const note = await ann.open(NOTE, notes);
    await expect.poll(() => note.value(), SOON).toEqual({ lost: "x" });
    await app.stop("server");
    await write(await app.server(), NOTE, "new");
    await expect.poll(() => note.value(), SOON).toEqual({ new: "x" });
    await note.mutate((map) => map.set("a", "x"), TAKEN);
    expect(app.codes()).toContain("SET_ASIDE");
    expect((await ann.readSetAside(NOTE, 3))?.value).toEqual({ lost: "x" });
  });

  test.each(["before", "after"])(
    "made %s it gave up on events count if those arrive",
    { tags: "deep" },
    async (when) => {
      await using app = new Application();
      app.users.set("ann", ANN);
      const [server, behind] = [await app.server(), await app.server({}, "behind")];
      await write(server, NOTE, "late");
      const ann = await app.client("ann", { syncIntervalMs: 10 }, []);
      const first = await ann.connect(`memory:/${DOOR}`);
      const note = await ann.open(NOTE, notes);
      await expect.poll(() => note.value(), SOON).toEqual({ late: "x" });
      await ann.disconnect(first);
      if (when === "before") await write(ann, NOTE, "own");
      // The link ends before the request for the server's state is answered.
      const take = Reflect.get(ClientGate.prototype, "take");
      let hasGivenUp = false;
      using spy = vi.spyOn(ClientGate.prototype, "take");
      spy.mockImplementation(function (this: ClientGate, client, message, bytes) {
        hasGivenUp ||= message.kind === "vector" && message.group.epoch === 0;
        if (!hasGivenUp) take.call(this, client, message, bytes);
      });
      await write(behind, NOTE, "other");
      const link = await ann.connect("memory:/behind-clients");
      await expect.poll(() => hasGivenUp, SOON).toBe(true);
      await ann.disconnect(link);
      spy.mockRestore();
      if (when === "after") await write(ann, NOTE, "own");
      await behind.connect("memory:/server");
      await expect.poll(() => read(behind, NOTE), SOON).toHaveProperty("late");
      await ann.connect("memory:/behind-clients");
      await note.mutate((map) => map.set("last", "x"), TAKEN);
      expect(await read(behind, NOTE)).toEqual({ late: "x", other: "x", own: "x", last: "x" });
      expect(await ann.listSetAside()).toEqual([]);
    },
  );

  test("follow the server's clock, and go to the next server when one is lost", async () => {
    await using app = new Application();
    app.users.set("ann", ANN);
    await app.server();
    const next = await app.server({}, "next", ["server"]);
    const ann = await app.client("ann", { now: () => Date.now() + 86_400_000 }, ["server", "next"]);
    const note = await ann.open(NOTE, notes);
    expect(next.clients()).toEqual([]);
    await app.stop("server");
    await note.mutate((map) => map.set("a", "x"), TAKEN);
    expect(await read(next, NOTE)).toEqual({ a: "x" });
  });

  test("a deletion needs no copy, and a refused one is taken back", async () => {
    await using app = new Application();
    const server = await app.server();
    for (const id of [NOTE, OTHER]) {
      app.grant("ann", id, "delete");
      await write(server, id, "title");
    }
    const ann = await app.client("ann");
    await ann.delete(OTHER);
    await expect.poll(() => [server.group(OTHER)?.epoch, ann.group(OTHER)], SOON).toEqual([2, undefined]);
    await expect(ann.open(OTHER, notes)).rejects.toMatchObject({ code: "GROUP_DELETED" });
    const note = await ann.open(NOTE, notes);
    await ann.disconnect(DOOR);
    await ann.delete(NOTE);
    app.grant("ann", NOTE, "write");
    await ann.connect(`memory:/${DOOR}`);
    await expect.poll(() => note.value(), SOON).toEqual({ title: "x" });
    expect(app.codes()).toContain("WRITE_REFUSED");
  });

  test("a reader of rich text makes none, and what it types stays in its document", async () => {
    await using app = new Application();
    const type = yjsDoc({ text: "text" });
    app.users.set("ann", ANN);
    app.grant("bob", NOTE, "read");
    const server = await app.server({ types: [type] });
    const original = await server.open(NOTE, type);
    original.mutate(({ doc }) => doc.getText("text").insert(0, "some words"));
    const hers = await (await app.client("ann")).open(NOTE, type);
    const his = await (await app.client("bob")).open(NOTE, type);
    for (const replica of [original, hers])
      replica.mutate(({ doc }) => doc.getText("text").format(0, 4, { bold: true }));
    await hers.mutate(({ doc }) => doc.getText("text").insert(10, "!"), TAKEN);
    await expect.poll(() => his.digest() === original.digest(), SOON).toBe(true);
    expect(app.codes()).toEqual([]);
    app.grant("bob", NOTE, "write", server);
    await expect.poll(() => his.access, SOON).toBe("write");
    await his.mutate(({ doc }) => doc.getText("text").format(5, 5, { bold: true }), TAKEN);
    await expect.poll(() => his.contentHash() === original.contentHash(), SOON).toBe(true);
    app.grant("bob", NOTE, "read", server);
    await expect.poll(() => his.access, SOON).toBe("read");
    his
      .read(({ doc }) => doc)
      .getText("text")
      .insert(0, "typed ");
    await expect.poll(() => app.codes(), SOON).toEqual(["WRITE_REFUSED"]);
    expect([his.value(), his.digest()]).toEqual([{ text: "typed some words!" }, original.digest()]);
  });
});

test("a server keeps no tables of requests for its clients, since it asks them for nothing", async () => {
  const requests = vi.spyOn(Peer.prototype, "requests", "get");
  onTestFinished(() => requests.mockRestore());
  await using app = new Application();
  for (const user of ["ann", "bob"]) app.grant(user, NOTE, "write");
  await write(await app.server(), NOTE, "title");
  const [ann, bob] = [await app.client("ann"), await app.client("bob")];
  const [hers, his] = [await ann.open(NOTE, notes), await bob.open(NOTE, notes)];
  await hers.mutate((map) => map.set("title", "y"), TAKEN);
  await expect.poll(() => his.value(), SOON).toEqual({ title: "y" });
  const users = requests.mock.contexts;
  expect(users.length).toBeGreaterThan(0);
  expect(users.filter((peer) => peer instanceof Client)).toHaveLength(0);
});

test("presence in an empty group carries the user's name, reaches who comes later, and ends with the right", async () => {
  await using app = new Application();
  for (const user of ["ann", "bob"]) app.grant(user, NOTE, "write");
  const server = await app.server();
  const hers = await (await app.client("ann")).open(NOTE, notes);
  hers.presence.set("here", { user: "tab" });
  const his = await (await app.client("bob")).open(NOTE, notes);
  await expect.poll(() => [...his.presence.states().keys()].join(), SOON).toMatch(/^ann\/[0-9a-f]{8}\/tab$/);
  app.grant("ann", NOTE, "read", server);
  await expect.poll(() => his.presence.states().size, SOON).toBe(0);
});
