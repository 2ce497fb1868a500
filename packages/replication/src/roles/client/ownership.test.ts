// Whose writes a client's storage holds: those from before a sign-up, and those of its one user.
// @module-tag deep
import { SimulatedDisk } from "@coppice/storage/testing";
import { describe, expect, test } from "vitest";
import type { Access } from "../../clients/access/access-options.ts";
import { type ClientOptions, createClient } from "../../create-client.ts";
import { createNode } from "../../create-node.ts";
import { loadIdentity } from "../../basics/identity.ts";
import type { BaseNode } from "../../node/base-node.ts";
import { notes } from "../../node/nodes.test-support.ts";
import { saveState } from "../../node/save-state.ts";
import { Application } from "./clients.test-support.ts";

const [ID, OTHER] = [
  ["notes", "n1"],
  ["notes", "n2"],
];
const TAKEN = { ack: { replicas: 1 }, timeoutMs: 60_000 } as const;
const SAVED = { status: "saved on the server", isOnline: true, hasUnsent: false, setAside: 0 };
const types = [notes];

/** A credential is a user's name with anything after `@`, or a token with that subject. With `@!`, it expires. */
function identify(credential: string) {
  if (credential === "typo" || credential.endsWith("revoked")) return undefined;
  if (credential.endsWith("throws")) throw new Error("unknown session");
  const payload = credential.split(".")[1];
  const id = payload === undefined ? credential.replace(/@.*/, "") : (JSON.parse(atob(payload)) as { sub: string }).sub;
  return { id, rules: { delete: [["notes"]] }, ...(credential.includes("@!") && { expiresAt: Date.now() + 1e7 }) };
}

const jwt = (sub: string, serial: number): string => `e30.${btoa(JSON.stringify({ sub, serial }))}.signature`;

class Site extends Application {
  readonly disk = new SimulatedDisk();
  #device: BaseNode | undefined;

  serve() {
    return this.server({ types, access: { identify } });
  }

  /** Starts the device again, offline. Without a credential it has no transport. */
  async visit(options: Partial<ClientOptions> = {}, name = "device"): Promise<BaseNode> {
    await this.#device?.close();
    const transport = options.credential === undefined ? {} : { transport: this.network.transport(name) };
    const quick = { heartbeatMs: 20, syncIntervalMs: 10 };
    return (this.#device = await createClient({
      types,
      storage: this.disk.backend(),
      ...quick,
      ...transport,
      ...(options.credential !== undefined && !Array.isArray(options.credential) && { user: "ann" }),
      ...options,
    }));
  }

  async signIn(options: Partial<ClientOptions>, name?: string): Promise<BaseNode> {
    const device = await this.visit(options, name);
    await device.connect("memory:/server-clients");
    await confirm(device);
    return device;
  }

  /** The id that the WebSocket and libp2p transports have on this storage. */
  async transportId(): Promise<string> {
    const transport = this.network.transport("probe");
    let id = "";
    const start = transport.start.bind(transport);
    transport.start = async (context) => {
      await start(context);
      return (id = (await loadIdentity(context)).id);
    };
    await this.visit({ credential: [], transport });
    return id;
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    await this.#device?.close();
    await super[Symbol.asyncDispose]();
  }
}

/** These writes are confirmed after all earlier ones that the client sends at once. */
async function confirm(device: BaseNode): Promise<void> {
  for (const value of ["a", "b", "c"])
    await (await device.open(OTHER, notes)).mutate((map) => map.set("visit", value), TAKEN);
}

async function write(device: BaseNode, recreate = false): Promise<void> {
  await (await device.open(ID, notes, { recreate })).mutate((map) => map.set("offline", "x"));
}

describe("writes before the sign-up", () => {
  test("arrive after the first login, also from behind a snapshot", async () => {
    await using site = new Site();
    const there = await (await site.serve()).open(ID, notes);
    const guest = await site.visit();
    await write(guest);
    await guest.snapshot();
    await (await (await site.visit()).open(ID, notes)).mutate((map) => map.set("later", "y"));
    const ann = await site.signIn({ credential: "ann" }, await site.transportId());
    await expect.poll(() => saveState(ann).getSnapshot()).toEqual(SAVED);
    expect(there.value()).toEqual({ offline: "x", later: "y" });
  });

  test("count as unsent and are set aside if the transport has another id", async () => {
    await using site = new Site();
    await site.serve();
    await write(await site.visit());
    for (const _ of [1, 2])
      expect(saveState(await site.visit({ credential: "ann" })).getSnapshot().hasUnsent).toBe(true);
    const ann = await site.signIn({ credential: "ann" });
    await expect.poll(() => saveState(ann).getSnapshot()).toEqual({ ...SAVED, status: "set aside", setAside: 1 });
    expect((await ann.readSetAside(ID, 1))?.value).toEqual({ offline: "x" });
  });

  test("count as unsent and are set aside if a snapshot has replaced their events", async () => {
    await using site = new Site();
    await site.serve();
    const id = await site.transportId();
    await write(await site.visit({ durability: "snapshot" }));
    const ann = await site.signIn({ credential: "ann" }, id);
    await expect.poll(() => saveState(ann).getSnapshot()).toEqual({ ...SAVED, status: "set aside", setAside: 1 });
  });

  test("arrive from a store that has the random id of an earlier release, with the writes in its snapshot", async () => {
    await using site = new Site();
    const server = await site.serve();
    // A member without a transport gets such an id, and takes a snapshot, as those clients did.
    const earlier = await createNode({ types, storage: site.disk.backend() });
    await write(earlier);
    await earlier.snapshot();
    await earlier.close();
    const ids = [ID, ["notes", "new"]];
    for (const id of ids) {
      const guest = await site.visit();
      expect(guest.id).toBe(earlier.id);
      await (await guest.open(id, notes)).mutate((map) => map.set("later", "y"));
    }
    const ann = await site.signIn({ credential: "ann" }, await site.transportId());
    await expect.poll(() => saveState(ann).getSnapshot()).toEqual(SAVED);
    for (const id of ids)
      expect((await server.open(id, notes)).value()).toEqual({ later: "y", ...(id === ID && { offline: "x" }) });
  });

  test("under another id are set aside if the account's group is in a later epoch", async () => {
    await using site = new Site();
    const server = await site.serve();
    await write(server);
    await server.delete(ID);
    await write(server, true);
    await write(await site.visit());
    const ann = await site.signIn({ credential: "ann" });
    await expect.poll(() => saveState(ann).getSnapshot()).toEqual({ ...SAVED, status: "set aside", setAside: 1 });
  });

  // An even epoch is a deletion, and the account has no group in epoch 0.
  test.each([1, 2, 3].flatMap((ours) => [0, 1, 3, 5].map((theirs) => [ours, theirs] as const)))(
    "in epoch %i leave the account's group in its epoch %i, and join it",
    async (ours, theirs) => {
      await using site = new Site();
      const [server, guest] = [await site.serve(), await site.visit()];
      for (const [node, last, key] of [[server, theirs, "account"] as const, [guest, ours, "guest"] as const])
        for (let epoch = 1; epoch <= last; epoch++)
          if (epoch % 2 === 0) await node.delete(ID);
          else await (await node.open(ID, notes, { recreate: true })).mutate((map) => map.set(key, `${epoch}`));
      const ann = await site.signIn({ credential: "ann" }, await site.transportId());
      await expect.poll(() => saveState(ann).getSnapshot()).toEqual(SAVED);
      const expected = { ...(theirs > 0 && { account: `${theirs}` }), ...(ours !== 2 && { guest: `${ours}` }) };
      for (const node of [server, ann]) {
        const replica = await node.open(ID, notes);
        await expect.poll(() => [replica.status.epoch, replica.value()]).toEqual([theirs || 1, expected]);
      }
    },
  );
});

describe("a storage belongs to one user", () => {
  const REFUSED = { code: "INVALID_OPTIONS", message: expect.stringContaining("give each user a storage") as string };

  test("so a client with a credential must name it", async () => {
    await using site = new Site();
    await expect(site.visit({ user: undefined as never, credential: "ann" })).rejects.toMatchObject(REFUSED);
  });

  test.each([false, true])("and refuses another user and a guest (after a login: %s)", async (hasLogin) => {
    await using site = new Site();
    const there = await (await site.serve()).open(ID, notes);
    if (hasLogin) await site.signIn({ credential: "ann" });
    await write(await site.visit({ credential: "ann" }));
    for (const options of [
      { user: "bob", credential: "bob" },
      { user: "bob", credential: jwt("ann", 1) },
      { credential: [] },
      {},
    ])
      await expect(site.visit(options)).rejects.toMatchObject(REFUSED);
    await site.signIn({ credential: () => "ann@!2" });
    await expect.poll(() => there.value()).toEqual({ offline: "x" });
  });
});

test.each(["typo", () => "typo"])("writes with a refused credential wait for a login (%s)", async (credential) => {
  await using site = new Site();
  const there = await (await site.serve()).open(ID, notes);
  const device = await site.visit({ credential });
  await write(device);
  await device.connect("memory:/server-clients");
  await expect.poll(() => device.login).toBe("refused");
  await site.signIn({ credential: "ann" });
  await expect.poll(() => there.value()).toEqual({ offline: "x" });
});

test("the option user needs a name and a credential", async () => {
  await using site = new Site();
  for (const options of [{ user: "ann" }, { user: "", credential: "ann" }])
    await expect(site.visit(options)).rejects.toMatchObject({ code: "INVALID_OPTIONS" });
});

test.each(["renewal", "restart"])("the option user refuses another account after a %s", async (way) => {
  await using site = new Site();
  const [secret, authors, codes] = [["private", "bob"], new Set<string>(), [] as string[]];
  const access: Access = {
    identify: (id) => ({ id, rules: { write: [["notes"], ["private", id]] } }),
    onWrite: ({ user }) => void authors.add(user.id),
  };
  const server = await site.server({ types, access });
  await (await server.open(secret, notes)).mutate((map) => map.set("salary", "1"));
  let cookie = "ann";
  const options: Partial<ClientOptions> = {
    user: "Ann",
    credential: () => cookie,
    onNotice: ({ code }) => void codes.push(code),
  };
  let device = await site.signIn(options);
  await device.pin(["private"]);
  await device.pin(secret);
  cookie = "bob";
  if (way === "renewal") device.renewCredential();
  else await (device = await site.visit(options)).connect("memory:/server-clients");
  await write(device);
  await expect.poll(() => device.login).toBe("refused");
  const there = await server.open(ID, notes);
  await there.mutate((map) => map.set("meanwhile", "y"));
  cookie = "ann";
  for (const replica of [there, await device.open(ID, notes)])
    await expect.poll(() => replica.value()).toEqual({ offline: "x", meanwhile: "y" });
  expect([[...authors], codes, device.group(secret)]).toEqual([["ann"], ["CREDENTIAL_REFUSED"], undefined]);
});
