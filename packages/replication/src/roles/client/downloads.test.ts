// Large responses on links that are slow or break: they arrive once, and continue where they broke.
import { lwwMap } from "@coppice/crdt";
import { yjsDoc } from "@coppice/crdt/yjs";
import { SimulatedDisk } from "@coppice/storage/testing";
import { describe, expect, test } from "vitest";
import type { NodeOptions } from "../../node/node-options.ts";
import { Application } from "./clients.test-support.ts";
import { Line, NO_REDIALS } from "./line.test-support.ts";

const ID = ["notes", "large"];
const BYTES = 600_000;
const notes = lwwMap<string>();
const text = yjsDoc({ text: "text" });
const types = [notes, text];
const POLL = { timeout: 60_000, interval: 5 };

async function setUp(app: Application, options: NodeOptions = {}) {
  const line = new Line();
  const disk = new SimulatedDisk();
  const serve = () =>
    app.server({
      types,
      storage: disk.backend(),
      clients: line.wrap(app.network.transport("server-clients")),
      ...options,
    });
  const server = await serve();
  const own = await server.open(ID, notes);
  await own.mutate((map) => {
    for (let n = 0; n < 60; n++) map.set(`key ${n}`, String(n % 10).repeat(BYTES / 60));
  });
  app.grant("ann", ID, "write");
  const client = await app.client("ann", { types, heartbeatMs: 10 });
  const opening = () => client.open(ID, notes);
  /** Waits until the link has broken so many times, and the client has noticed. */
  const broken = (cuts: number) => expect.poll(() => [line.cuts, client.peers().length], POLL).toEqual([cuts, 0]);
  return { line, server, serve, own, client, opening, broken, dial: () => client.connect("memory:/server-clients") };
}

describe("a response that is requested again while it is in transit", () => {
  test.for(["client", "member"])("reaches a %s once", async (role) => {
    await using app = new Application();
    const line = new Line();
    const door = role === "client" ? { clients: line.wrap(app.network.transport("server-clients")) } : {};
    const server = await (role === "client"
      ? app.server({ types, ...door })
      : app.start("server", [], { types, transport: line.wrap(app.network.transport("server")) }));
    await (await server.open(ID, text)).mutate(({ doc }) => doc.getText("text").insert(0, "x".repeat(BYTES)));
    app.grant("ann", ID, "read");
    line.delayed = [];
    const node = await (role === "client"
      ? app.client("ann", { types, heartbeatMs: 10 }, [])
      : app.start("ann", ["server"], { types, heartbeatMs: 10 }));
    const opening = node.open(ID, text);
    // Without a link the group opens at once, and the client repeats its request from the start.
    if (role === "client") await opening.then(() => node.connect("memory:/server-clients"));
    await expect.poll(() => line.requests, POLL).toBeGreaterThan(1);
    line.release();
    const copy = await opening;
    await (await server.open(ID, text)).mutate(({ doc }) => doc.getText("text").insert(0, "y"));
    await expect.poll(() => copy.read(({ doc }) => doc.getText("text").length), POLL).toBe(BYTES + 1);
    expect(line.bytes).toBeLessThan(1.01 * BYTES);
  });
});

test.for(["client", "member"])("synced ends when a %s closes the replica during its download", async (role) => {
  await using app = new Application();
  const line = new Line();
  const server = await (role === "client"
    ? app.server({ types, clients: line.wrap(app.network.transport("server-clients")) })
    : app.start("server", [], { types, transport: line.wrap(app.network.transport("server")) }));
  await (await server.open(ID, notes)).mutate((map) => map.set("key", "x".repeat(BYTES)));
  app.grant("ann", ID, "read");
  line.delayed = [];
  const node = await (role === "client"
    ? app.client("ann", { types }, [])
    : app.start("ann", [], { types, replicate: "opened" }));
  const copy = await node.open(ID, notes);
  await node.connect(role === "client" ? "memory:/server-clients" : "memory:/server");
  await expect.poll(() => line.requests, POLL).toBeGreaterThan(0);
  const synced = copy.synced();
  expect(copy.status.isCompared).toBe(false);
  copy.close();
  await synced;
  expect(node.peers()).toHaveLength(1);
});

describe("a download whose link breaks", () => {
  test("continues on each new link while the group is edited on both sides", async () => {
    await using app = new Application(NO_REDIALS);
    const { line, own, opening, broken, dial } = await setUp(app, { limits: { stepBytesMax: 50_000 } });
    line.cutAfter = 150_000;
    const copy = await opening();
    for (let cuts = 1; cuts <= 3; cuts++) {
      await broken(cuts);
      await own.mutate((map) => map.set("key 0", `edit ${cuts}`));
      await copy.mutate((map) => map.set("mine", `edit ${cuts}`));
      await dial();
    }
    await expect.poll(() => copy.read((map) => map.get("key 0")), POLL).toBe("edit 3");
    await expect.poll(() => own.read((map) => map.get("mine")), POLL).toBe("edit 3");
    expect(copy.value()).toEqual(own.value());
    expect(line.bytes).toBeLessThan(1.01 * BYTES);
  });

  test("continues after the server's restart if the group is unchanged", async () => {
    await using app = new Application(NO_REDIALS);
    const { line, serve, opening, broken, dial } = await setUp(app);
    line.cutAfter = 400_000;
    const copy = await opening();
    await broken(1);
    await app.stop("server");
    await serve();
    await dial();
    await expect.poll(() => copy.read((map) => map.size), POLL).toBe(60);
    expect(line.bytes).toBeLessThan(1.01 * BYTES);
  });

  test("restarts if the group has changed and its message exceeds resumeBytesMax", async () => {
    await using app = new Application(NO_REDIALS);
    const { line, own, opening, broken, dial } = await setUp(app, { limits: { resumeBytesMax: BYTES / 2 } });
    line.cutAfter = 400_000;
    const copy = await opening();
    await broken(1);
    await own.mutate((map) => map.set("key 0", "1".repeat(BYTES / 60)));
    [line.bytes, line.cutAfter] = [0, Infinity];
    await dial();
    await expect.poll(() => copy.read((map) => map.size), POLL).toBe(60);
    expect(copy.value()).toEqual(own.value());
    expect(line.bytes).toBeGreaterThan(BYTES);
  });

  test("does not continue once the user has lost the permission to read", async () => {
    await using app = new Application(NO_REDIALS);
    const { line, opening, broken, dial } = await setUp(app);
    line.cutAfter = 400_000;
    const copy = await opening();
    await broken(1);
    app.grant("ann", ID, "none");
    line.bytes = 0;
    await dial();
    await expect.poll(() => copy.access, POLL).toBe("none");
    expect(line.bytes).toBe(0);
  });

  test("does not deliver the content of a group that was deleted meanwhile", async () => {
    await using app = new Application(NO_REDIALS);
    const { line, server, client, opening, broken, dial } = await setUp(app);
    line.cutAfter = 400_000;
    await opening();
    await broken(1);
    await server.delete(ID);
    line.bytes = 0;
    await dial();
    await expect.poll(() => client.group(ID)?.phase, POLL).toBe("deleted");
    expect(line.bytes).toBe(0);
  });
});

test.concurrent.for([
  ["client", 0],
  ["client", 1],
  ["member", 0],
  ["member", 1],
] as const)(
  "synced() of a %s waits for the next link if one breaks after %i fragments",
  { tags: "deep" },
  async ([role, fragments], { expect }) => {
    await using app = new Application(NO_REDIALS);
    const line = new Line();
    const door = role === "client" ? "server-clients" : "server";
    const transport = line.wrap(app.network.transport(door));
    const server = await (role === "client"
      ? app.server({ types, clients: transport })
      : app.start("server", [], { types, transport }));
    await (await server.open(ID, notes)).mutate((map) => map.set("large", "x".repeat(BYTES)));
    app.grant("ann", ID, "read");
    const node = await (role === "client" ? app.client("ann", { types }, []) : app.start("ann", [], { types }));
    const copy = await node.open(ID, notes);
    // A node waits for a first link in any case.
    const code = await copy.synced().catch((error: { code: string }) => error.code);
    expect(code).toBe(role === "client" ? "NOT_READY" : undefined);
    line.delayed = [];
    await node.connect(`memory:/${door}`);
    const size = copy.synced().then(() => copy.read((map) => map.size));
    await expect.poll(() => line.delayed?.length, POLL).toBeGreaterThan(0);
    for (const send of line.delayed.slice(0, fragments)) send();
    await expect.poll(() => node.peers()[0]?.bytesIn, POLL).toBeGreaterThan(fragments * 30_000);
    app.network.reset("ann", door);
    line.delayed = undefined;
    await expect.poll(() => node.peers(), POLL).toEqual([]);
    await node.connect(`memory:/${door}`);
    expect(await size).toBe(1);
  },
);
