// A client keeps its confirmed writes, and sends them again to a server that was restored.
// @module-tag deep
import { gCounter, orLog } from "@coppice/crdt";
import { yjsDoc } from "@coppice/crdt/yjs";
import { type GroupId, createGroupStore } from "@coppice/storage";
import { SimulatedDisk } from "@coppice/storage/testing";
import { describe, expect, test, vi } from "vitest";
import { checkValue } from "../../clients/access/checks.ts";
import { unpackFrame } from "../../core/wire/frames.ts";
import { decodeAnyMessage } from "../../core/wire/member-codec.ts";
import { createNode } from "../../create-node.ts";
import type { Node } from "../member/node.ts";
import { roleOf } from "../../node/base-node.ts";
import type { NodeOptions } from "../../node/node-options.ts";
import { gate } from "../../node/nodes.test-support.ts";
import { saveState } from "../../node/save-state.ts";
import { shareWith } from "../../testing/shared-storage.ts";
import { Application } from "./clients.test-support.ts";

const ID = ["notes", "n1"];
const TAKEN = { ack: { replicas: 1 }, timeoutMs: 60_000 } as const;
const DOOR = "memory:/server-clients";
const SAVED = { status: "saved on the server", isOnline: true, hasUnsent: false, setAside: 0 };
const DAY = 24 * 3_600_000;
/** A client with this interval waits 0.6 s for absent authors. */
const IMPATIENT = { syncIntervalMs: 10 };
const log = orLog<string>();
const text = yjsDoc({ body: "text" });
const types = [gCounter, log];

/** One server and several devices, whose disks outlive their processes. */
class Site extends Application {
  serverDisk = new SimulatedDisk();
  #server: Node | undefined;
  readonly #disks = new Map<string, SimulatedDisk>();

  constructor() {
    super();
    for (const id of ["ann", "bob"]) this.users.set(id, { id, rules: { delete: [["notes"]] } });
  }

  /** Starts the server again, on a copy of `disk` if one is given. */
  async serve(disk?: SimulatedDisk, options: NodeOptions = {}): Promise<Node> {
    await this.#server?.close();
    this.serverDisk = disk?.clone() ?? this.serverDisk;
    // Without a transport for members, it lets its clients rebase any write.
    const clients = this.network.transport("server-clients");
    const storage = this.serverDisk.backend();
    this.#server = await createNode({ types, clients, storage, access: this.access, heartbeatMs: 50, ...options });
    return this.#server;
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    await super[Symbol.asyncDispose]();
    await this.#server?.close();
  }

  diskOf(name: string): SimulatedDisk {
    this.#disks.set(name, this.#disks.get(name) ?? new SimulatedDisk());
    return this.#disks.get(name) as SimulatedDisk;
  }

  /** Starts a device again, and connects it. */
  async device(name: string, options: NodeOptions = {}): Promise<Node> {
    await this.stop(name);
    const storage = this.diskOf(name).backend();
    const timers = { heartbeatMs: 20, syncIntervalMs: 60_000 };
    const device = await this.start(name, [], { types, storage, user: name, credential: name, ...timers, ...options });
    await device.connect(DOOR);
    return device;
  }

  /** The same as another user, on a storage that was shared under release 0.6.0. */
  async shared(name: string, user: string): Promise<Node> {
    await this.stop(name);
    if (user !== name) await shareWith(this.diskOf(name).backend(), user);
    return await this.device(name, { user, credential: user });
  }

  /** Stops a device, and returns the length of each note that holds retained runs or their index. */
  async retained(name: string): Promise<number[]> {
    await this.stop(name);
    await using store = createGroupStore(this.diskOf(name).backend());
    await store.open();
    const lengths: number[] = [];
    for (const prefix of ["i", "r"])
      for await (const page of store.listNotes?.({ prefix }) ?? [])
        lengths.push(...page.map(({ bytes }) => bytes?.length ?? 0));
    return lengths;
  }
}

const EMPTY = new SimulatedDisk();
const stateOf = (node: Node) => () => saveState(node).getSnapshot();

async function add(node: Node, amount: number, id: GroupId = ID): Promise<void> {
  using counter = await node.open(id, gCounter);
  await counter.mutate((value) => value.increment(amount), TAKEN);
}

async function expectCount(node: Node, total: number, id: GroupId = ID): Promise<void> {
  using counter = await node.open(id, gCounter);
  await expect.poll(() => counter.value()).toBe(total);
}

/** Each increment follows the last one of the other user. Returns their sum. */
async function alternate(ann: Node, bob: Node, rounds: number): Promise<number> {
  using ofAnn = await ann.open(ID, gCounter);
  using ofBob = await bob.open(ID, gCounter);
  for (let total = 0; total < 2 * rounds; total++) {
    const counter = total % 2 === 0 ? ofAnn : ofBob;
    await expect.poll(() => counter.value(), { interval: 1 }).toBe(total);
    await counter.mutate((value) => value.increment(1), TAKEN);
  }
  await expect.poll(() => ofAnn.value()).toBe(2 * rounds);
  return 2 * rounds;
}

describe("a restored server", () => {
  test("that revokes a group while its retained runs are being read lets the client settle", async () => {
    await using site = new Site();
    await site.serve();
    await add(await site.device("ann"), 1);
    await site.stop("ann");
    const server = await site.serve(EMPTY);
    const storage = createGroupStore(site.diskOf("ann").backend());
    const listNotes = storage.listNotes?.bind(storage);
    const [reading, over] = [gate(), gate()];
    storage.listNotes = async function* (query) {
      if (query?.prefix === "r") await (reading.open(), over.opened);
      yield* listNotes?.(query) ?? [];
    };
    const ann = await site.device("ann", { storage });
    const counter = await ann.open(ID, gCounter);
    await reading.opened;
    site.users.set("ann", { id: "ann" });
    server.recheckAccess();
    await expect.poll(() => counter.access).toBe("none");
    over.open();
    await expect.poll(stateOf(ann)).toMatchObject({ status: SAVED.status });
  });

  test.each([400 * DAY, -400 * DAY])("gets the writes of a device whose clock has jumped by %d ms", async (jumpMs) => {
    await using site = new Site();
    await site.serve();
    let skewMs = 0;
    const ann = await site.device("ann", { now: () => Date.now() + skewMs });
    await add(ann, 1);
    skewMs = jumpMs;
    await add(ann, 10);
    await expect.poll(stateOf(ann)).toEqual(SAVED);
    roleOf(ann).driver.serverLink?.sweep();
    await site.stop("ann");
    const server = await site.serve(EMPTY);
    await site.device("ann");
    await expectCount(server, 11);
  });

  test("gets the writes of closed groups from a client that has restarted, and again after a second restore", async () => {
    await using site = new Site();
    await site.serve();
    const ids = Array.from({ length: 34 }, (_, index) => ["notes", index]);
    const first = await site.device("ann");
    for (const id of ids) await add(first, 1, id);
    await add(await site.device("ann"), 2, ["notes", 0]);
    for (let round = 0; round < 2; round++) {
      await site.stop("ann");
      const server = await site.serve(EMPTY);
      const ann = await site.device("ann");
      for (const id of ids) await expectCount(server, id[1] === 0 ? 3 : 1, id);
      await expect.poll(stateOf(ann)).toEqual(SAVED);
    }
  });

  test("gets the writes of a group that was snapshotted and unloaded", async () => {
    await using site = new Site();
    await site.serve();
    const ann = await site.device("ann", { idleGraceMs: 10, limits: { idleBytesMax: 1 } });
    await add(ann, 1);
    await ann.snapshot(ID);
    await add(ann, 2);
    await expect.poll(() => ann.group(ID)?.phase).toBe("stored");
    await expectCount(await site.serve(EMPTY), 3);
  });

  test("heals in causal order, without a wait for each turn of the authors", async () => {
    await using site = new Site();
    await site.serve();
    const total = await alternate(await site.device("ann"), await site.device("bob"), 50);
    await Promise.all([site.stop("ann"), site.stop("bob")]);
    const server = await site.serve(EMPTY);
    const devices = [await site.device("bob", { heartbeatMs: 1000 }), await site.device("ann", { heartbeatMs: 1000 })];
    for (const device of devices) await device.open(ID, gCounter);
    await expectCount(server, total);
    for (const device of devices) await expect.poll(stateOf(device)).toEqual(SAVED);
  });

  test("counts each write once if one author returns after the other has rebased", async () => {
    await using site = new Site();
    await site.serve();
    await alternate(await site.device("ann"), await site.device("bob"), 3);
    await Promise.all([site.stop("ann"), site.stop("bob")]);
    const server = await site.serve(EMPTY);
    const bob = await site.device("bob", IMPATIENT);
    await expectCount(server, 3);
    const ann = await site.device("ann");
    for (const node of [server, bob, ann]) await expectCount(node, 6);
    await expect.poll(stateOf(ann)).toEqual(SAVED);
  });

  test("is waited for, although the client had planned a rebase for copies that the server has lost since", async () => {
    await using site = new Site();
    await site.serve();
    await alternate(await site.device("ann"), await site.device("bob"), 1);
    await Promise.all([site.stop("ann"), site.stop("bob")]);
    const full = site.serverDisk;
    const copier = await site.serve(EMPTY);
    await site.device("bob", IMPATIENT);
    await expectCount(copier, 1);
    await site.stop("bob");
    // Without its fence, the plan lasts until the next server.
    const transport = site.network.transport("held");
    const send = transport.send.bind(transport);
    let fences = 0;
    const held = vi.spyOn(transport, "send").mockImplementation((link, frame) => {
      const isFence = unpackFrame(frame).some((bytes) => decodeAnyMessage(bytes)?.kind === "point");
      return isFence ? ++fences > 0 : send(link, frame);
    });
    const ann = await site.device("ann", { transport });
    await ann.open(ID, gCounter);
    await expect.poll(() => fences).toBeGreaterThan(0);
    site.notices.length = 0;
    await site.serve(EMPTY);
    held.mockRestore();
    await expect.poll(() => site.notices.map(({ message }) => message).join()).toContain("the server lacks");
    await site.serve(full);
    await expect.poll(stateOf(ann)).toEqual(SAVED);
    await expectCount(ann, 2);
  });

  test("gets the accepted part of a run whose rest was refused, and the rebased writes", async () => {
    await using site = new Site();
    const checks = [checkValue(ID, log, ({ after }) => (after?.includes("bad") ? "bad" : undefined))];
    await site.serve(undefined, { access: { ...site.access, checks } });
    const ann = await site.device("ann");
    using entries = await ann.open(ID, log);
    await Promise.allSettled(["a", "bad", "b"].map((entry) => entries.mutate((all) => all.append(entry), TAKEN)));
    await site.stop("ann");
    using there = await (await site.serve(EMPTY)).open(ID, log);
    await site.device("ann");
    await expect.poll(() => there.value()).toEqual(["a", "b"]);
  });

  test("that has the originals of a document's rebased edits again lets the client settle", async () => {
    await using site = new Site();
    const options = { types: [text] };
    const there = await (await site.serve(undefined, options)).open(ID, text);
    await there.mutate(({ doc }) => doc.getText("body").insert(0, "server"));
    const ann = await site.device("ann", options);
    const here = await ann.open(ID, text);
    await expect.poll(() => here.value()).toEqual({ body: "server" });
    await here.mutate(({ doc }) => doc.getText("title").insert(0, "ann"), TAKEN);
    await site.stop("ann");
    const full = site.serverDisk;
    for (const disk of [EMPTY, full]) {
      const restored = await (await site.serve(disk, options)).open(ID, text);
      const device = await site.device("ann", options);
      const edited = await device.open(ID, text);
      await expect.poll(() => restored.value()).toEqual({ body: "server" });
      await edited.mutate(({ doc }) => doc.getText("title").insert(0, "!"), TAKEN);
      await expect.poll(stateOf(device)).toEqual(SAVED);
      await site.stop("ann");
    }
  });

  test.each(["write", "read"])("gets one user's writes only after a user who may %s has left", async (level) => {
    await using site = new Site();
    site.users.set("bob", { id: "bob", rules: { [level]: [["notes"]] } });
    await site.serve();
    await add(await site.device("ann"), 1);
    await site.stop("ann");
    const server = await site.serve(EMPTY);
    await site.shared("ann", "bob");
    await expect.poll(() => site.notices.map(({ message }) => message).join()).toContain("another user wrote them");
    await expectCount(server, 0);
    await site.device("ann");
    await expectCount(server, 1);
  });

  test("gets a user's writes after that user was unable to read their group", async () => {
    const user = "ann";
    await using site = new Site();
    await site.serve();
    await add(await site.device("ann"), 1);
    await site.stop("ann");
    site.users.set(user, { id: user });
    const server = await site.serve(EMPTY);
    const device = await site.device("ann");
    await expect.poll(stateOf(device)).toEqual(SAVED);
    await expect(device.open(ID, gCounter)).rejects.toMatchObject({ code: "FORBIDDEN" });
    expect(await site.retained("ann")).toHaveLength(2);
    site.users.set(user, { id: user, rules: { write: [["notes"]] } });
    await site.device("ann");
    await expectCount(server, 1);
  });

  test("has the writes of closed groups before the client reports them as saved", async () => {
    await using site = new Site();
    await site.serve();
    const ids = Array.from({ length: 34 }, (_, index) => ["notes", index]);
    const first = await site.device("ann");
    for (const id of ids) await add(first, 1, id);
    await site.stop("ann");
    const server = await site.serve(EMPTY);
    const state = saveState(await site.device("ann"));
    const held = await new Promise((resolve) => {
      state.subscribe(
        () => state.getSnapshot().status === SAVED.status && resolve(ids.filter((id) => server.group(id))),
      );
    });
    expect(held).toEqual(ids);
  });
});

describe("closed groups with retained runs", () => {
  /** The client has no heartbeat, at which it would compare them. */
  const STILL = { heartbeatMs: 600_000 };

  test.each([
    ["count as unsent after a restart of the server", true, "accepted", true],
    ["are not compared again with the same server process", false, "accepted", false],
    ["do not count as unsent if the login is refused", true, "refused", false],
  ])("%s", async (_, restarts, login, hasUnsent) => {
    await using site = new Site();
    await site.serve();
    await add(await site.device("ann"), 1);
    await site.stop("ann");
    if (restarts) await site.serve();
    if (login === "refused") site.users.set("ann", undefined);
    const ann = await site.device("ann", STILL);
    await expect.poll(() => ann.login).toBe(login);
    expect(saveState(ann).getSnapshot().hasUnsent).toBe(hasUnsent);
  });

  test.each(["deleted", "created again", "of another type"])("settle if the group is %s", async (change) => {
    await using site = new Site();
    await site.serve();
    await add(await site.device("ann"), 1);
    await site.stop("ann");
    const server = await site.serve(change === "of another type" ? EMPTY : undefined);
    if (change !== "of another type") await server.delete(ID);
    if (change !== "deleted") await (await server.open(ID, log, { recreate: true })).mutate((all) => all.append("x"));
    const ann = await site.device("ann");
    await expect
      .poll(stateOf(ann))
      .toMatchObject({ status: change === "of another type" ? "set aside" : SAVED.status });
  });
});

describe("retained runs", () => {
  test("cost a write no further commit", async () => {
    await using site = new Site();
    await site.serve();
    const storage = createGroupStore(site.diskOf("ann").backend());
    const ann = await site.device("ann", { storage });
    using counter = await ann.open(ID, gCounter);
    const commit = vi.spyOn(storage, "commit");
    for (let count = 0; count < 5; count++) await counter.mutate((value) => value.increment(1), TAKEN);
    await ann.sync();
    // The first write stores its place in the order of the device.
    expect(commit.mock.calls.map(([{ notes = [] }]) => notes.map(({ name }) => name[0]))).toEqual([
      ["o"],
      [],
      [],
      [],
      [],
    ]);
    expect((await site.retained("ann")).reduce((sum, length) => sum + length)).toBeLessThan(300);
  });

  test("are limited to the newest MiB of a group", async () => {
    await using site = new Site();
    await site.serve();
    const ann = await site.device("ann");
    using entries = await ann.open(ID, log);
    for (let count = 0; count < 13; count++) await entries.mutate((all) => all.append("x".repeat(100_000)), TAKEN);
    expect((await site.retained("ann")).filter((length) => length > 100_000)).toHaveLength(10);
  });

  test.each<[string, number, (ann: Node, site: Site, server: Node) => unknown]>([
    ["the group is forgotten", 0, (ann) => ann.forget(ID)],
    ["the client deletes the group", 0, (ann) => ann.delete(ID)],
    [
      "the server deletes the group",
      0,
      async (ann, _, server) => {
        await ann.open(ID, gCounter);
        await server.delete(ID);
        await expect.poll(() => ann.group(ID)?.phase).toBe("deleted");
      },
    ],
    ["a week has passed", 8 * DAY, () => {}],
  ])("are removed when %s", async (when, laterMs, end) => {
    await using site = new Site();
    let aheadMs = 0;
    const server = await site.serve(undefined, { now: () => Date.now() + aheadMs });
    await add(await site.device("ann"), 1);
    expect(await site.retained("ann")).toHaveLength(2);
    aheadMs = laterMs;
    const storage = createGroupStore(site.diskOf("ann").backend());
    const commit = vi.spyOn(storage, "commit");
    await end(await site.device("ann", { storage }), site, server);
    await expect.poll(() => commit.mock.calls.some(([{ notes }]) => notes)).toBe(true);
    // An own deletion leaves an index and an empty batch, if the client has not stopped before.
    const lengths = await site.retained("ann");
    expect(when === "the client deletes the group" ? lengths.slice(1).filter(Boolean) : lengths).toEqual([]);
  });
});

test("a closed group whose last write exceeds the limit of retention is sent to a restored server", async () => {
  await using site = new Site();
  await site.serve();
  await (
    await (await site.device("ann")).open(ID, log)
  ).mutate((entries) => ["x", "y"].map((each) => entries.append(each.repeat(6e5))), TAKEN);
  await site.stop("ann");
  const there = await (await site.serve(EMPTY)).open(ID, log);
  await site.device("ann");
  await expect.poll(() => there.value().length).toBe(2);
});

describe("after a revocation", () => {
  test.each([false, true])(
    "a write whose acknowledgement was lost is confirmed; with an unsent one: %s",
    async (hasUnsent) => {
      await using site = new Site();
      const id = ["shared", "s"];
      site.grant("ann", id, "write");
      const server = await site.serve();
      const ann = await site.device("ann");
      const [counter, served] = [await ann.open(id, gCounter), await server.open(id, gCounter)];
      const write = (amount: number): Promise<unknown> =>
        Promise.resolve(
          counter.mutate((value) => value.increment(amount), { ...TAKEN, ack: { replicas: 1, durable: true } }),
        ).then(
          () => "counts",
          (error: { code: string }) => error.code,
        );
      await write(1);
      site.network.partition("server-clients", "ann", { oneWay: true });
      const outcomes = [write(10)];
      await expect.poll(() => served.value()).toBe(11);
      site.network.partition("server-clients", "ann");
      site.network.reset("server-clients", "ann");
      if (hasUnsent) outcomes.push(write(100));
      site.grant("ann", id, "none");
      site.network.heal();
      expect(await Promise.all(outcomes)).toEqual(hasUnsent ? ["counts", "FORBIDDEN"] : ["counts"]);
      await expect.poll(stateOf(ann)).toEqual({ ...SAVED, ...(hasUnsent && { status: "set aside", setAside: 1 }) });
      expect((await ann.listSetAside()).flatMap(({ writes }) => writes)).toHaveLength(Number(hasUnsent));
    },
  );
});

test.each([
  ["ann", "deleted"],
  ["bob", "kept"],
])("after a restore and a login of %s, a closed group that ann had deleted is %s", async (credential, outcome) => {
  await using site = new Site();
  await site.serve();
  await add(await site.device("ann"), 1);
  await site.serve();
  const backup = site.serverDisk.clone();
  const ann = await site.device("ann");
  await expect.poll(stateOf(ann)).toEqual(SAVED);
  await ann.delete(ID);
  await expect.poll(() => roleOf(ann).driver.core.groups.size).toBe(0);
  await site.stop("ann");
  const server = await site.serve(backup);
  await expect.poll(stateOf(await site.shared("ann", credential))).toEqual(SAVED);
  const opened = server.open(ID, gCounter).then(
    () => "kept",
    () => "deleted",
  );
  expect(await opened).toBe(outcome);
});
