import { SEQ_MAX, VersionVector, createActor, gCounter, hybridTime } from "@coppice/crdt";
import { type GroupId, encodeGroupId } from "@coppice/storage";
import { describe, expect, test } from "vitest";
import { GroupTransaction } from "../../core/events/group-transaction.ts";
import { RunBuilder } from "../../core/events/run-builder.ts";
import { groupHash } from "../../core/group/digest.ts";
import { nodeBytes } from "../../core/node-name.ts";
import type { Level, Message } from "../../core/wire/messages.ts";
import { copyActor } from "../../clients/common/actor-numbering.ts";
import { encodeList } from "../../clients/common/selection-list.ts";
import type { NodeOptions } from "../../node/node-options.ts";
import type { Node } from "../member/node.ts";
import { Ghost, Grove, gate, gossip, increments } from "../../node/nodes.test-support.ts";
import { Application } from "./clients.test-support.ts";

const ID = ["notes", "secret"];
const key = encodeGroupId(ID);
const group = { key, type: gCounter.name, epoch: 1 };
const OWN = createActor(nodeBytes("mal"), new Uint8Array(8));
const FOREIGN = createActor(nodeBytes("ann"), new Uint8Array(8));
const vector = new VersionVector();
const bytes = Uint8Array.of(1);
const ask = { kind: "vector", group, intent: "ask", vector } as const;
const select = (selection: string): Message => ({ kind: "select", isSelected: true, selection });
const credential = (text: string, serial = 1): Message => ({
  kind: "credential",
  isReply: false,
  serial,
  credentials: [text],
});
const SOON = { interval: 2 };

function eventAt(time: number): { event: Message; body: Uint8Array } {
  const builder = new RunBuilder();
  const transaction = new GroupTransaction(builder);
  const state = gCounter.create();
  transaction.time = time;
  transaction.start(OWN, 1, undefined);
  gCounter.mutator(state, transaction).increment(1);
  transaction.commit();
  builder.add(transaction, []);
  return { event: gossip(ID, builder.take()), body: gCounter.encode(state) };
}

const EVERY_KIND = {
  hello: { kind: "hello", protocol: 1, heard: false, domains: ["notes"] },
  heartbeat: { kind: "heartbeat", now: 0, hash: 0, hears: ["server"] },
  links: { kind: "links", added: ["server"], removed: [] },
  events: gossip(ID, increments(OWN, 1, 1)),
  state: {
    kind: "state",
    group,
    vector: new VersionVector([[OWN, 1]]),
    frontier: [OWN],
    time: 1,
    whole: true,
    body: eventAt(1).body,
  },
  vector: ask,
  want: { kind: "want", hashes: [groupHash(key)] },
  sums: { kind: "sums", isReply: false, sums: [{ domain: "notes", groups: 1, digest: [0, 0] }] },
  list: { kind: "list", domain: "", from: 0, to: 2 ** 32 - 1, entries: [{ hash: groupHash(key), digest: [0, 0] }] },
  sketch: { kind: "sketch", domain: "", version: 0, from: 0, cells: new Uint32Array(32) },
  more: { kind: "more", domain: "", version: 0, from: 0, upto: 0 },
  ack: { kind: "ack", key, epoch: 1, actor: OWN, seq: 1, durable: true },
  remind: { kind: "remind", key, epoch: 1, actor: OWN, seq: 0, durable: false },
  conflict: { kind: "conflict", group },
  check: { kind: "check", key, epoch: 1, id: 1, isReply: false, digest: [0, 0], hash: "" },
  point: { kind: "point", key, epoch: 1, id: 1, isReply: false, vector },
  presence: { kind: "presence", key, origin: "mal", clock: 1, state: bytes },
  broadcast: { kind: "broadcast", key, origin: "mal", clock: 1, message: bytes },
  members: { kind: "members", members: [{ peer: "far", addresses: ["memory:/far"], domains: [] }] },
  fragment: { kind: "fragment", id: 1, index: 0, count: 2, bytes },
  selections: { kind: "selections", sum: { groups: 0, digest: [0, 0] }, list: encodeList([key]) },
  levels: { kind: "levels", levels: ["delete"] },
  select: select(key),
  access: { kind: "access", level: "delete", selection: key },
  credential: credential("mal"),
  recheck: { kind: "recheck", origin: "server", clock: 1, user: "", prefix: "" },
} satisfies Record<string, Message>;

const FORGERIES: Record<string, Message> = {
  "a foreign actor": gossip(ID, increments(FOREIGN, 1, 1)),
  "a state": EVERY_KIND.state,
  "an inflated vector": { ...ask, vector: new VersionVector([[FOREIGN, SEQ_MAX]]) },
  "events that follow invented ones": gossip(ID, increments(OWN, 1, 1, [{ actor: FOREIGN, seq: 9 }])),
  "the last epoch": { ...ask, group: { ...group, epoch: SEQ_MAX } },
  "the end of time": eventAt(hybridTime(Date.now() + 1e11)).event,
  "another type": {
    kind: "events",
    group: { ...group, type: "other" },
    repaired: false,
    wants: "applied",
    run: increments(OWN, 1, 1).bytes,
  },
  "a foreign origin": { ...EVERY_KIND.presence, origin: "ann/00000000" },
};

/** A server, and a client of the user `mal` that says what the test wants. */
class Siege extends Application {
  readonly mal = new Ghost(this, "mal");
  #marks = 0;

  async begin(level: Level, options: NodeOptions = {}): Promise<Node> {
    this.grant("mal", ID, level);
    const server = await this.server(options);
    await this.mal.haunt("server-clients");
    await this.say(credential("mal"));
    return server;
  }

  /** Says something, and waits for a decision that is asked for after it. */
  async say(...messages: readonly Message[]): Promise<void> {
    const mark = `smark${++this.#marks}!`;
    this.mal.say(...messages, select(mark));
    // oxlint-disable-next-line vitest/no-standalone-expect -- called from tests only
    await expect.poll(() => this.mal.heard("access").some(({ selection }) => selection === mark), SOON).toBe(true);
  }

  /** All that it was told, but the time. */
  answers(): Message[] {
    const kinds = Object.values(EVERY_KIND).map(({ kind }) => kind);
    return kinds.flatMap((kind): Message[] => (kind === "heartbeat" ? [] : this.mal.heard(kind)));
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    await this.mal.leave();
    await super[Symbol.asyncDispose]();
  }
}

async function count(server: Node, id: GroupId = ID): Promise<void> {
  const counter = await server.open(id, gCounter);
  await counter.mutate((value) => value.increment(5));
}

test.each([
  ["nothing", []],
  ["the group", [select(key)]],
  ["a prefix of everything", [select("t")]],
])("a client that selects %s cannot tell a forbidden group from a deleted or a missing one", async (_, selections) => {
  const answers: Message[][] = [];
  for (const fate of ["missing", "there", "deleted"]) {
    await using siege = new Siege();
    const server = await siege.begin("none");
    await siege.say(...selections);
    if (fate !== "missing") await count(server);
    if (fate === "deleted") await server.delete(ID);
    const before = server.group(ID)?.digest;
    for (const message of [...Object.values(FORGERIES), ...Object.values(EVERY_KIND)]) await siege.say(message);
    expect([server.group(ID)?.digest, siege.codes(), server.peers()]).toEqual([before, [], []]);
    answers.push(siege.answers());
  }
  expect(answers[0]).toContainEqual({ kind: "access", level: "none", selection: key });
  expect(answers).toEqual([answers[0], answers[0], answers[0]]);
});

test.each(Object.entries(FORGERIES))("with every right, %s changes nothing", async (_, message) => {
  await using siege = new Siege();
  const server = await siege.begin("delete");
  await count(server);
  const counter = await server.open(ID, gCounter);
  const digest = counter.digest();
  await siege.say(select(key), message);
  expect([counter.digest(), counter.presence.states().size, server.lags()]).toEqual([digest, 0, []]);
  expect(siege.mal.heard("vector").filter(({ intent }) => intent === "ask")).toEqual([]);
  await siege.say(EVERY_KIND.events);
  expect(counter.value()).toBe(6);
});

test("a confirmation at the level none covers no write that was not named", async () => {
  await using siege = new Siege();
  const server = await siege.begin("write");
  await siege.say(select(key), gossip(ID, increments(OWN, 1, 3)));
  await expect.poll(() => server.group(ID)?.events, SOON).toBe(3);
  siege.grant("mal", ID, "none", server);
  await expect
    .poll(() => siege.mal.heard("access"), SOON)
    .toContainEqual({ kind: "access", level: "none", selection: key });
  // Names the first write, and then only the third, each under the actor of a copy.
  for (const id of [1, 3]) {
    const copy = copyActor(createActor(nodeBytes("mal"), new Uint8Array(8).fill(1)), id);
    await siege.say({ ...EVERY_KIND.point, id, vector: new VersionVector([[copy, 1]]) });
  }
  const confirmed = () =>
    Object.fromEntries(siege.mal.heard("point").map((reply) => [reply.id, reply.vector.get(OWN)]));
  await expect.poll(() => siege.mal.heard("point"), SOON).toHaveLength(2);
  expect(confirmed()).toEqual({ 1: 1, 3: 0 });
});

test("a writer cannot delete, nor write on after its revocation", async () => {
  await using siege = new Siege();
  const server = await siege.begin("write");
  await siege.say(select(key), EVERY_KIND.events, { ...ask, group: { ...group, epoch: 2 } });
  siege.grant("mal", ID, "read", server);
  await siege.say(gossip(ID, increments(OWN, 2, 1)));
  expect((await server.open(ID, gCounter)).value()).toBe(1);
});

test("a client's clock and acknowledgements count for nothing", async () => {
  await using siege = new Siege();
  const counter = await (await siege.begin("delete")).open(ID, gCounter);
  await siege.say(select(key), EVERY_KIND.heartbeat);
  const written = counter.mutate((value) => value.increment(1), { ack: { replicas: 1 }, timeoutMs: 250 });
  await siege.say({ ...EVERY_KIND.ack, actor: counter.actor });
  await expect(written).rejects.toMatchObject({ code: "TIMEOUT" });
  expect(siege.codes()).toEqual([]);
  expect(siege.mal.heard("heartbeat").flatMap(({ hears }) => hears ?? [])).toEqual([]);
});

describe("floods", () => {
  const start = Date.now();
  const frozen = { now: () => start };

  test("of a million credentials end the link long before", { tags: "deep" }, async () => {
    await using siege = new Siege();
    let identified = 0;
    const access = { identify: () => (identified++, { id: "mal" }) };
    const server = await siege.begin("none", { ...frozen, access });
    let sent = 0;
    while (sent < 1_000_000 && server.clients().length > 0) {
      siege.mal.say(...Array.from({ length: 1000 }, () => credential("mal", 2 + sent++)));
      await new Promise(setImmediate);
    }
    expect(sent).toBeLessThan(200_000);
    expect(identified).toBeLessThanOrEqual(10);
  });

  test("of selections are read at the rate, and each is answered", async () => {
    await using siege = new Siege();
    let now = start;
    const limits = { clientSelectionsMax: 100, clientEventsPerSecondMax: 1 };
    const server = await siege.begin("none", { now: () => now, limits });
    const answers = (): number => siege.mal.heard("access").length;
    const before = answers();
    for (let sent = 0; sent < 12_000; await new Promise(setImmediate))
      siege.mal.say(...Array.from({ length: 1000 }, () => select(`s${sent++}!`)));
    await expect.poll(answers, SOON).toBeGreaterThan(9000);
    expect(answers()).toBeLessThan(11_000);
    now += 1000;
    await expect.poll(answers, SOON).toBe(before + 12_000);
    expect(server.clients()[0]?.selections).toBe(100);
  });

  test("of new groups and tombstones stop at the user's limit", async () => {
    await using siege = new Siege();
    siege.users.set("mal", { id: "mal", rules: { delete: [[]] } });
    const server = await siege.begin("none", { ...frozen, limits: { clientNewGroupsPerMinuteMax: 50 } });
    const messages = Array.from({ length: 1000 }, (_, index) => {
      const ref = { ...group, key: encodeGroupId([index]), epoch: 2 };
      return [select(ref.key), index % 2 === 0 ? gossip([index], increments(OWN, 1, 1)) : { ...ask, group: ref }];
    });
    await siege.say(...messages.flat());
    expect([...server.groups({ deleted: true })]).toHaveLength(50);
  });

  test("during a slow decision count for nothing before it, and are not lost", async () => {
    await using siege = new Siege();
    const server = await siege.begin("write");
    const database = gate();
    siege.beforeDecision = () => database.opened;
    siege.mal.say(
      select(key),
      ...Array.from({ length: 400 }, (_, index) => gossip(ID, increments(OWN, index + 1, 1))),
      credential("mal"),
    );
    await expect.poll(() => siege.mal.heard("credential"), SOON).toHaveLength(2);
    expect(server.group(ID)).toBeUndefined();
    database.open();
    await siege.say();
    expect((await server.open(ID, gCounter)).value()).toBe(400);
  });
});

describe("links", () => {
  test("a credential of 8 KiB is read, and one of a byte more ends the link", async () => {
    await using siege = new Siege();
    const server = await siege.begin("none");
    siege.users.set("x".repeat(8192), { id: "long" });
    siege.mal.say(credential("x".repeat(8192), 2));
    await expect.poll(() => server.clients()[0]?.users, SOON).toEqual(["long"]);
    siege.mal.say(credential("x".repeat(8193), 3));
    await expect.poll(() => siege.codes(), SOON).toEqual(["MALFORMED_FRAME"]);
  });

  test("without a credential are few and end after ten seconds; an expired one lasts a minute", async () => {
    await using siege = new Siege({ redialMs: [1e6, 1e6] });
    let now = Date.now();
    siege.users.set("mal", { id: "mal", expiresAt: now + 5000 });
    const server = await siege.begin("none", { now: () => now, limits: { clientsUnidentifiedMax: 2 } });
    const idle = ["a", "b", "c"].map((name) => new Ghost(siege, name));
    for (const ghost of idle) await ghost.haunt("server-clients");
    const linked = (): string[] => server.clients().map(({ id }) => id);
    expect(linked()).toEqual(["mal", "b", "c"]);
    now += 10_000;
    await expect.poll(linked).toEqual(["mal"]);
    now += 60_000;
    await expect.poll(linked).toEqual([]);
    for (const ghost of idle) await ghost.leave();
  });

  test("a member's peer id is no client's, whichever links first", async () => {
    await using siege = new Siege();
    await using members = new Grove();
    const server = await siege.begin("none", { transport: members.network.transport("server") });
    await members.start("mal", ["server"]);
    expect(server.clients()).toEqual([]);
    await siege.mal.leave();
    const again = new Ghost(siege, "mal");
    await again.haunt("server-clients").catch(() => {});
    expect([server.clients(), server.peers().length]).toEqual([[], 1]);
    await again.leave();
  });
});
