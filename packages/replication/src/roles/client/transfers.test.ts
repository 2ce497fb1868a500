// A large write in each direction that a link can have: it continues after a break, and holds nothing else up.
import { setTimeout as sleep } from "node:timers/promises";
import { lwwMap } from "@coppice/crdt";
import { describe, expect, test } from "vitest";
import { Application } from "./clients.test-support.ts";
import { Line, NO_REDIALS } from "./line.test-support.ts";

const BYTES = 900_000;
const map = lwwMap<string>();
const types = [map];
const POLL = { interval: 5 };

async function setUp(app: Application, way: string, credential?: () => string) {
  const line = new Line();
  const through = (name: string) => line.wrap(app.network.transport(name));
  for (const id of ["photos", "notes", "later"]) app.grant("ann", [id], "write");
  const server = await (way === "between members"
    ? app.start("server", [], { types, transport: through("server") })
    : app.server({ types, ...(way === "to a client" && { clients: through("server-clients") }) }));
  const own = { ...(way === "from a client" && { transport: through("ann") }), ...(credential && { credential }) };
  const ann = await (way === "between members"
    ? app.start("ann", [], { types })
    : app.client("ann", { types, ...own }, []));
  const dial = () => ann.connect(way === "between members" ? "memory:/server" : "memory:/server-clients");
  await dial();
  const [writer, reader] = way === "from a client" ? [ann, server] : [server, ann];
  const open = async (id: string) => {
    const [written, read] = [await writer.open([id], map), await reader.open([id], map)];
    const set = (key: string, bytes = 1) => written.mutate((it) => it.set(key, "x".repeat(bytes)));
    const has = (key: string) => read.read((it) => it.has(key));
    await set("first");
    await expect.poll(() => has("first"), POLL).toBe(true);
    return { set, has };
  };
  /** Lets one fragment after the other pass, until the condition holds. The last fragments pass only with `bytesMax`. */
  const carryUntil = (holds: () => boolean, bytesMax = BYTES - 70_000) =>
    expect.poll(() => holds() || (line.bytes < bytesMax && line.drain()), { interval: 10 }).toBe(true);
  return { line, server, ann, dial, carryUntil, photos: await open("photos"), notes: await open("notes") };
}

describe.for(["between members", "to a client", "from a client"])("a large write %s", (way) => {
  test("crosses the line once although the link breaks", { tags: "deep" }, async () => {
    await using app = new Application(NO_REDIALS);
    const { line, ann, dial, photos } = await setUp(app, way);
    line.cutAfter = 0.4 * BYTES;
    await photos.set("large", BYTES);
    for (let cuts = 1; cuts <= 2; cuts++) {
      await expect.poll(() => [line.cuts, ann.peers().length], POLL).toEqual([cuts, 0]);
      await photos.set(`edit ${cuts}`);
      await dial();
    }
    await expect.poll(() => photos.has("large") && photos.has("edit 2"), POLL).toBe(true);
    expect(line.bytes).toBeLessThan(1.01 * BYTES);
  });

  test("lets a write of another group pass", { tags: "deep" }, async () => {
    await using app = new Application();
    app.users.set("ann", { id: "ann", rules: { write: [["photos"]] } });
    const { line, photos, notes, carryUntil } = await setUp(app, way);
    line.isNarrow = true;
    await photos.set("large", BYTES);
    await carryUntil(() => line.bytes > 0);
    await notes.set("small");
    await carryUntil(() => line.bytes > 100_000);
    // A member lets it wait first.
    if (way === "between members") await sleep(600);
    await carryUntil(() => notes.has("small"));
    expect(photos.has("large")).toBe(false);
    await carryUntil(() => photos.has("large"), Infinity);
  });
});

test.for(["to a client", "from a client"])("a small group opens beside a large write %s", async (way) => {
  await using app = new Application();
  const { line, server, ann, photos, carryUntil } = await setUp(app, way);
  await (await server.open(["later"], map)).mutate((it) => it.set("key", "value"));
  line.isNarrow = true;
  await photos.set("large", BYTES);
  const opening = ann.open(["later"], map);
  await carryUntil(() => ann.group(["later"])?.events === 1);
  expect([(await opening).value(), photos.has("large")]).toEqual([{ key: "value" }, false]);
});

describe("a credential passes an upload", () => {
  async function renewDuringUpload(app: Application, user: string) {
    let token = "first";
    app.users.set("first", { id: "ann" }).set("second", { id: user, expiresAt: 2 ** 42 });
    for (const id of ["photos", "notes"]) app.grant(user, [id], "write");
    const stage = await setUp(app, "from a client", () => token);
    stage.line.isNarrow = true;
    await stage.photos.set("large", BYTES);
    await stage.carryUntil(() => stage.line.bytes > 0);
    token = "second";
    stage.ann.renewCredential();
    await stage.carryUntil(() => stage.server.clients()[0]?.expiresAt === 2 ** 42);
    stage.line.isNarrow = false;
    stage.line.drain();
    return stage;
  }

  test("which continues under the same user", async () => {
    await using app = new Application();
    const { line, photos } = await renewDuringUpload(app, "ann");
    await expect.poll(() => photos.has("large"), POLL).toBe(true);
    expect(line.bytes).toBeLessThan(1.01 * BYTES);
  });

  test("which does not continue under another user", async () => {
    await using app = new Application();
    const { line, photos, ann } = await renewDuringUpload(app, "bob");
    await expect.poll(() => ann.login, POLL).toBe("refused");
    expect([photos.has("large"), line.bytes < BYTES]).toEqual([false, true]);
  });
});

test(
  "a member does not request a large write from a second peer while the first is sending it",
  { tags: "deep" },
  async () => {
    await using app = new Application();
    const [slow, other] = [new Line(), new Line()];
    const often = { types, syncIntervalMs: 20 };
    const writer = await app.start("a", [], { types, transport: slow.wrap(app.network.transport("a")) });
    const second = await app.start("b", ["a"], { ...often, transport: other.wrap(app.network.transport("b")) });
    await (await writer.open("photos", map)).mutate((it) => it.set("first", "x"));
    const phone = await app.start("phone", ["a"], often);
    await app.converged();
    // A fragment leaves for the phone every third of a second.
    app.network.setFaults({ bytesPerSecond: 100_000 }, "a", "phone");
    await (await writer.open("photos", map)).mutate((it) => it.set("large", "x".repeat(150_000)));
    await expect.poll(() => second.group("photos")?.events, POLL).toBe(2);
    await expect.poll(() => phone.peers()[0]?.bytesIn, POLL).toBeGreaterThan(32_000);
    other.bytes = 0;
    await phone.connect("memory:/b");
    await app.converged();
    expect([slow.bytes > 300_000, other.bytes]).toEqual([true, 0]);
  },
);
