// A single large write on links that break.
import { lwwMap } from "@coppice/crdt";
import { expect, test } from "vitest";
import type { NodeOptions } from "../../node/node-options.ts";
import { Application } from "./clients.test-support.ts";
import { Line, NO_REDIALS } from "./line.test-support.ts";

const BYTES = 600_000;
const notes = lwwMap<string>();
const types = [notes];
const POLL = { interval: 5 };

/** Ann makes one large write in each group, and her link breaks after every 150 kB. */
async function setUp(app: Application, ids: readonly string[], options: NodeOptions = {}) {
  const line = new Line();
  line.cutAfter = 150_000;
  const server = await app.server({ types, ...options });
  const transport = line.wrap(app.network.transport("ann"));
  const client = await app.client("ann", { types, heartbeatMs: 10, transport }, []);
  for (const id of ids) {
    app.grant("ann", [id], "write");
    await (await client.open([id], notes)).mutate((map) => map.set("large", id.repeat(BYTES)));
  }
  const hasAll = () => ids.every((id) => server.group([id])?.events === 1);
  const dial = () => client.connect("memory:/server-clients");
  /** Resolves when the link has broken, or the server has the writes. */
  const tryOnce = async () => {
    const { cuts } = line;
    await dial();
    await expect.poll(() => (line.cuts > cuts && client.peers().length === 0) || hasAll(), POLL).toBe(true);
  };
  return { line, server, client, hasAll, dial, tryOnce };
}

test.for([[["a"]], [["a", "b"]]])(
  "the uploads of %j continue on each new link",
  { tags: "deep" },
  async ([ids = []]) => {
    await using app = new Application(NO_REDIALS);
    const { line, server, hasAll, tryOnce } = await setUp(app, ids);
    for (let links = 0; links < 5 * ids.length && !hasAll(); links++) await tryOnce();
    await expect.poll(hasAll, POLL).toBe(true);
    for (const id of ids) expect((await server.open([id], notes)).value()).toEqual({ large: id.repeat(BYTES) });
    expect(line.cuts).toBeGreaterThanOrEqual(3);
    // The link that completes the first write breaks before its acknowledgement.
    expect(line.bytes).toBeLessThan(1.01 * BYTES * ids.length);
  },
);

test.for([
  ["new", "unchanged"],
  ["new", "edited"],
  ["older", "unchanged"],
  ["older", "edited"],
])("a write whose acknowledgement is lost is uploaded once, if its %s group is %s meanwhile", async ([age, change]) => {
  await using app = new Application(NO_REDIALS);
  const { line, server, client, dial } = await setUp(app, []);
  app.grant("ann", ["a"], "write");
  await dial();
  const own = await client.open(["a"], notes);
  const set = (key: string, bytes: number) =>
    own.mutate((map) => map.set(key, "a".repeat(bytes)), { ack: { replicas: 1 }, timeoutMs: 60_000 });
  if (age === "older") await set("first", 1);
  // With the last fragment.
  line.cutAfter = BYTES;
  const large = set("large", BYTES);
  await expect.poll(() => [line.cuts, client.peers().length], POLL).toEqual([1, 0]);
  const later = change === "edited" && set("later", 1);
  line.cutAfter = Infinity;
  await dial();
  await large;
  await later;
  await set("last", 1);
  expect((await server.open(["a"], notes)).value()).toEqual(own.value());
  expect(line.bytes).toBeLessThan(1.01 * BYTES);
});

test("an upload restarts if its part exceeds resumeBytesMax", async () => {
  await using app = new Application(NO_REDIALS);
  const { line, hasAll, dial, tryOnce } = await setUp(app, ["a"], { limits: { resumeBytesMax: BYTES / 2 } });
  await tryOnce();
  [line.bytes, line.cutAfter] = [0, Infinity];
  await dial();
  await expect.poll(hasAll, POLL).toBe(true);
  expect(line.bytes).toBeGreaterThan(BYTES);
});

test("an upload does not continue once the user has lost the permission to write", async () => {
  await using app = new Application(NO_REDIALS);
  const { line, server, client, dial, tryOnce } = await setUp(app, ["a"]);
  await tryOnce();
  app.grant("ann", ["a"], "read");
  line.cutAfter = Infinity;
  await dial();
  await expect.poll(() => client.listSetAside(), POLL).toHaveLength(1);
  expect(server.group(["a"])).toBeUndefined();
});

test("a write is uploaded once although the credential expires meanwhile", { tags: "deep" }, async () => {
  await using app = new Application();
  const line = new Line();
  const server = await app.server({ types });
  const expiresAt = Date.now() + 1000;
  const credential = () => {
    const token = `token ${app.users.size}`;
    app.users.set(token, { id: "ann", ...(app.users.size === 0 && { expiresAt }) });
    return token;
  };
  app.grant("ann", ["a"], "write");
  line.delayed = [];
  const client = await app.client("ann", { types, credential, transport: line.wrap(app.network.transport("ann")) });
  await (await client.open(["a"], notes)).mutate((map) => map.set("large", "a".repeat(BYTES)));
  // The next credential waits behind the fragments.
  await expect.poll(() => line.bytes > BYTES && app.users.size > 1 && Date.now() > expiresAt, POLL).toBe(true);
  line.release();
  await expect.poll(() => server.group(["a"])?.events, POLL).toBe(1);
  expect(line.bytes).toBeLessThan(1.01 * BYTES);
});
