// Peers of versions before 0.6.0, imitated by what their transports announce.
import { expect, test } from "vitest";
import { packFrames, unpackFrame } from "../core/wire/frames.ts";
import { decodeAnyMessage, encodeAnyMessage } from "../core/wire/member-codec.ts";
import { Application } from "../roles/client/clients.test-support.ts";
import type { Node } from "../roles/member/node.ts";
import type { Transport } from "../transport.ts";
import { notes } from "./nodes.test-support.ts";
import { stoppedClock } from "./stopped-clock.test-support.ts";

const NOTE = ["notes", 0];
const ANN = { id: "ann", rules: { write: [[]] } };
const BITS_OF_0_4 = 0x3fbf;
const REMEDY = expect.stringMatching(/upgrade through 0.6.0, or stop all nodes/);
const ASKING_HELLO = encodeAnyMessage({ kind: "hello", protocol: 1, heard: false, domains: undefined });
const OLD = [
  ["0.4.0", BITS_OF_0_4],
  ["a version without features", undefined],
] as const;

/** Makes a transport announce `bits`, or nothing, until the returned function upgrades it. */
function age(transport: Transport, bits: number | undefined): () => void {
  const send = transport.send.bind(transport);
  const announcement = bits === undefined ? [] : [encodeAnyMessage({ kind: "features", bits })];
  let isOpening = true;
  transport.send = (link, frame) => {
    const messages = unpackFrame(frame).flatMap((bytes) =>
      decodeAnyMessage(bytes)?.kind === "features" ? announcement : [bytes],
    );
    // Clients without features did not assume the hello of their server.
    if (bits === undefined && isOpening) messages.unshift(ASKING_HELLO);
    isOpening = false;
    return packFrames(messages, () => 0)
      .map((each) => send(link, each))
      .every(Boolean);
  };
  return () => void (transport.send = send);
}

async function write(node: Pick<Node, "open">, key: string): Promise<void> {
  using note = await node.open(NOTE, notes);
  await note.mutate((map) => map.set(key, "text"));
}

const refusals = (app: Application): string[] =>
  app.notices.flatMap(({ code, message }) => (code === "VERSION_MISMATCH" ? message : []));

test.each(OLD)("a member of %s is refused once, and is dialled again after its upgrade", async (_, bits) => {
  using clock = stoppedClock();
  await using app = new Application();
  const transport = app.network.transport("old");
  const upgrade = age(transport, bits);
  const [old, current] = [await app.start("old", [], { transport }), await app.start("current")];
  await Promise.all([write(old, "old"), write(current, "current")]);
  const events: string[] = [];
  current.onPeer((event) => void events.push(event));
  await Promise.all([current.connect("memory:/old"), clock.advance(3000)]);
  expect([refusals(app), events, current.peers()]).toEqual([[REMEDY], ["join", "leave"], []]);
  expect([old, current].map((node) => node.group(NOTE)?.events)).toEqual([1, 1]);
  upgrade();
  app.network.reset("old", "current");
  await expect.poll(() => [old, current].map((node) => node.group(NOTE)?.events)).toEqual([2, 2]);
});

test("a member whose first frames were lost before a fence is not taken for an old one", async () => {
  await using app = new Application();
  const transport = app.network.transport("a");
  const send = transport.send.bind(transport);
  transport.send = (link) => {
    transport.send = send;
    return packFrames([ASKING_HELLO], () => 0).every((frame) => send(link, frame));
  };
  await write(await app.start("a", [], { transport, heartbeatMs: 50 }), "a");
  const b = await app.start("b", ["a"], { heartbeatMs: 50 });
  await expect.poll(() => b.group(NOTE)?.events).toBe(1);
  expect(refusals(app)).toEqual([]);
});

test.each(OLD)("a client of %s is refused, and its write arrives after its upgrade", async (_, bits) => {
  using clock = stoppedClock();
  await using app = new Application();
  app.users.set("ann", ANN);
  const transport = app.network.transport("ann");
  const upgrade = age(transport, bits);
  const server = await app.server();
  const ann = await app.client("ann", { transport }, []);
  await write(ann, "ann");
  await Promise.all([ann.connect("memory:/server-clients"), clock.advance(3000)]);
  expect([refusals(app), server.group(NOTE), await ann.listSetAside()]).toEqual([[REMEDY], undefined, []]);
  upgrade();
  app.network.reset("ann", "server-clients");
  await expect.poll(() => clock.advance(1000).then(() => server.group(NOTE)?.events)).toBe(1);
});

test("a client refuses a server of 0.4.0, and its write arrives after the upgrade", async () => {
  using clock = stoppedClock();
  await using app = new Application();
  app.users.set("ann", ANN);
  const clients = app.network.transport("server-clients");
  const upgrade = age(clients, BITS_OF_0_4);
  const server = await app.server({ clients });
  const ann = await app.client("ann");
  await Promise.all([write(ann, "ann"), clock.advance(3000)]);
  expect([refusals(app), server.group(NOTE)?.events ?? 0, ann.peers()]).toEqual([[REMEDY], 0, []]);
  upgrade();
  app.network.reset("ann", "server-clients");
  await expect.poll(() => clock.advance(1000).then(() => server.group(NOTE)?.events)).toBe(1);
});
