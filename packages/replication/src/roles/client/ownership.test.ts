// Whose writes a client's storage holds: those from before a sign-up, and those of users who share it.
// @module-tag deep
import { setTimeout } from "node:timers/promises";
import { SimulatedDisk } from "@coppice/storage/testing";
import { describe, expect, test, vi } from "vitest";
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
    await expect.poll(() => saveState(ann).getSnapshot()).toEqual({ ...SAVED, setAside: 1 });
    expect((await ann.readSetAside(ID, 1))?.value).toEqual({ offline: "x" });
  });

  test("count as unsent and are set aside if a snapshot has replaced their events", async () => {
    await using site = new Site();
    await site.serve();
    const id = await site.transportId();
    await write(await site.visit({ durability: "snapshot" }));
    const ann = await site.signIn({ credential: "ann" }, id);
    await expect.poll(() => saveState(ann).getSnapshot()).toEqual({ ...SAVED, setAside: 1 });
  });

  test("are set aside likewise if the guest has come between two logins", async () => {
    await using site = new Site();
    await site.serve();
    await site.signIn({ credential: "ann" });
    expect(saveState(await site.visit({ credential: "ann" })).getSnapshot().hasUnsent).toBe(false);
    await write(await site.visit({ durability: "snapshot" }));
    for (const _ of [1, 2])
      expect(saveState(await site.visit({ credential: "ann" })).getSnapshot().hasUnsent).toBe(true);
    const ann = await site.signIn({ credential: "ann" });
    await expect.poll(() => saveState(ann).getSnapshot()).toEqual({ ...SAVED, setAside: 1 });
    expect((await ann.readSetAside(ID, 1))?.value).toEqual({ offline: "x" });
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
    await expect.poll(() => saveState(ann).getSnapshot()).toEqual({ ...SAVED, setAside: 1 });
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

/** Without the option `user`, an unknown opaque credential can be a second person's only on a storage that has had two users. */
async function share(site: Site): Promise<void> {
  for (const credential of ["eve", "dan"]) await site.signIn({ credential });
}

const WAYS: Record<string, (user: string, serial: number) => Partial<ClientOptions>> = {
  "a constant credential": (user) => ({ credential: user }),
  "a function": (user) => ({ credential: () => Promise.resolve(user) }),
  "renewed JSON Web Tokens": (user, serial) => ({ credential: () => jwt(user, serial) }),
  "the option user": (user, serial) => ({ user: `${user}@example.org`, credential: () => `${user}@!${serial}` }),
};

describe.each(Object.entries(WAYS))("with %s", (way, as) => {
  const isOpaque = way.startsWith("a ");

  test.each(["nobody", "ann", "bob"])("offline writes wait for their user after a login of %s", async (earlier) => {
    await using site = new Site();
    const there = await (await site.serve()).open(ID, notes);
    if (isOpaque && earlier !== "ann") await share(site);
    if (earlier !== "nobody") await site.signIn(as(earlier, 1));
    await write(await site.visit(as("ann", 2)));
    const bob = await site.signIn(as("bob", 3));
    expect([there.value(), saveState(bob).getSnapshot().hasUnsent]).toEqual([{}, true]);
    await site.signIn(as("ann", 4));
    await expect.poll(() => there.value()).toEqual({ offline: "x" });
  });

  test("an offline deletion is not the last user's", async () => {
    await using site = new Site();
    const server = await site.serve();
    await write(server);
    if (isOpaque) await share(site);
    await (await (await site.signIn(as("bob", 1))).open(ID, notes)).synced();
    await (await site.visit(as("ann", 2))).delete(ID);
    const bob = await site.signIn(as("bob", 3));
    await expect.poll(() => saveState(bob).getSnapshot()).toEqual(SAVED);
    expect(server.group(ID)?.epoch).toBe(1);
  });
});

test.each(["slow", "failing"])("a deletion is not the last user's if the function is %s at first", async (kind) => {
  await using site = new Site();
  const server = await site.serve();
  await write(server);
  await share(site);
  await (await (await site.signIn({ credential: "bob" })).open(ID, notes)).synced();
  let calls = 0;
  const credential = async (): Promise<string> => {
    if (kind === "slow") await setTimeout(50);
    else if (calls++ === 0) throw new Error("offline");
    return "ann";
  };
  const ann = await site.visit({ credential });
  await ann.delete(ID);
  if (kind === "failing") {
    // The link makes the client call the function again, and no login follows.
    await site.server({ types, access: { identify: () => new Promise(() => {}) } }, "silent");
    await ann.connect("memory:/silent-clients");
    await vi.waitUntil(() => calls === 2, 60_000);
  }
  const bob = await site.signIn({ credential: "bob" });
  await expect.poll(() => saveState(bob).getSnapshot()).toEqual(SAVED);
  expect(server.group(ID)?.epoch).toBe(1);
});

test("a token of another subject does not take the writes of the same run", async () => {
  await using site = new Site();
  const there = await (await site.serve()).open(ID, notes);
  let calls = 0;
  const device = await site.visit({ credential: () => jwt(calls++ === 0 ? "ann" : "bob", 1) });
  await write(device);
  await expect.poll(() => calls).toBe(1);
  await device.connect("memory:/server-clients");
  await confirm(device);
  expect(there.value()).toEqual({});
  await site.signIn({ credential: jwt("ann", 2) });
  await expect.poll(() => there.value()).toEqual({ offline: "x" });
});

describe("an opaque credential that changes between an offline write and the connection", () => {
  /** Writes under the first credential, and connects under the second. Returns the states of the login, and the notices. */
  async function change(site: Site, first: string, second: string, user?: string): Promise<string[]> {
    let calls = 0;
    const told: string[] = [];
    const device = await site.visit({
      credential: () => (calls++ === 0 ? first : second),
      onNotice: ({ code }) => void told.push(code),
      ...(user && { user }),
    });
    device.onLogin((status) => told.push(status));
    await write(device);
    await expect.poll(() => calls).toBe(1);
    await device.connect("memory:/server-clients");
    await expect.poll(() => calls).toBe(2);
    await expect
      .poll(
        () =>
          told.includes(user ? "CREDENTIAL_REFUSED" : "NOT_REPLICATED") || !saveState(device).getSnapshot().hasUnsent,
      )
      .toBe(true);
    return told;
  }

  async function serve(
    site: Site,
    isRevoked = () => false,
    fails?: (credential: string) => boolean,
  ): Promise<string[]> {
    const authors: string[] = [];
    const access: Access = {
      identify: (credential) =>
        credential.startsWith("ann") && isRevoked() ? undefined : identify(fails?.(credential) ? "throws" : credential),
      onWrite: ({ user, group }) => void (group[1] === ID[1] && authors.push(user.id)),
    };
    await site.server({ types, access });
    return authors;
  }

  test.each([undefined, "ann@!0", "bob@!0"])("gives the write to its user (last login: %s)", async (last) => {
    await using site = new Site();
    const authors = await serve(site);
    if (last !== undefined) await site.signIn({ credential: () => last });
    await change(site, "ann@!1", "bob@!2");
    await site.signIn({ credential: () => "ann@!3" });
    await expect.poll(() => authors).toEqual(["ann"]);
  });

  test.each([
    ["ann@1", "ann@1", undefined],
    ["ann@!1", "ann@!1", undefined],
    ["ann@1", "ann@2", "Ann"],
  ])("does so after a login with %s, if %s is revoked (user: %s)", async (last, first, user) => {
    await using site = new Site();
    let isRevoked = false;
    const authors = await serve(site, () => isRevoked);
    await site.signIn({ credential: () => last, ...(user && { user }) });
    isRevoked = true;
    await change(site, first, "bob@3", user);
    isRevoked = false;
    await site.signIn({ credential: "ann" });
    await expect.poll(() => authors).toEqual(["ann"]);
  });

  // Only the server can tell a renewal from another user's credential, so the first one is presented before its successor.
  // If it is refused, the writes follow the second: holding them would strand the work of programs whose tokens expire.
  test.each(["ann@1", "ann@revoked", "ann@throws"])("sends the write if it only replaces %s", async (first) => {
    await using site = new Site();
    const authors = await serve(site);
    expect(await change(site, first, "ann@2")).toEqual(["pending", "accepted"]);
    await expect.poll(() => authors).toEqual(["ann"]);
  });

  /** After a login with `last`, writes offline under `between`, and renews to another credential of Ann. */
  async function renewTwice(site: Site, last: string, between: string): Promise<BaseNode> {
    await site.signIn({ credential: () => last });
    let [token, fetched] = [last, ""];
    const device = await site.visit({ credential: () => (fetched = token), heartbeatMs: 10 });
    for (token of [between, "ann@2"]) {
      device.renewCredential();
      await expect.poll(() => fetched).toBe(token);
      if (token === between) await write(device);
    }
    return device;
  }

  test.each(["ann", "bob"])("keeps a write of %s while identify fails for its credential", async (user) => {
    await using site = new Site();
    let isDown = true;
    const authors = await serve(site, undefined, (credential) => isDown && credential.endsWith("@1"));
    const device = await renewTwice(site, "ann@0", `${user}@1`);
    const server = await device.connect("memory:/server-clients");
    await confirm(device);
    expect([authors, saveState(device).getSnapshot().hasUnsent]).toEqual([[], true]);
    isDown = false;
    await device.disconnect(server);
    await device.connect("memory:/server-clients");
    await confirm(device);
    if (user === "bob") await site.signIn({ credential: "bob" });
    await expect.poll(() => authors).toEqual([user]);
  });

  test("asks for the user of a write again when an outage of identify ends", async () => {
    await using site = new Site();
    let isDown = false;
    const authors = await serve(site, undefined, (credential) => (isDown &&= credential !== "ann@2"));
    const device = await renewTwice(site, "ann@0", "bob@1");
    isDown = true;
    await device.connect("memory:/server-clients");
    await confirm(device);
    await site.signIn({ credential: "bob" });
    await expect.poll(() => authors).toEqual(["bob"]);
  });

  test("leaves a write between two expiring credentials with the last user after a restart", async () => {
    await using site = new Site();
    const authors = await serve(site);
    await renewTwice(site, "ann@!0", "ann@!1");
    await site.signIn({ credential: () => "ann@!3" });
    await expect.poll(() => authors).toEqual(["ann"]);
  });

  test.each([
    ["ann@1", "ann", "ann@0"],
    ["ann@revoked", "ann", "ann@0"],
    ["bob@1", "bob", "ann@0"],
    ["ann@!1", "ann", "ann@!0"],
    ["ann@revoked", "ann", "ann@!0"],
    ["bob@!1", "bob", "ann@!0"],
  ])("gives a write between two renewals under %s to %s (last login: %s)", async (between, author, last) => {
    await using site = new Site();
    const authors = await serve(site);
    const device = await renewTwice(site, last, between);
    await device.connect("memory:/server-clients");
    await confirm(device);
    if (author === "bob") await site.signIn({ credential: "bob" });
    await expect.poll(() => authors).toEqual([author]);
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

describe.each([
  ["a constant credential", () => "ann"],
  ["a function", (serial: number) => () => jwt("ann", serial)],
])("with %s, offline writes are sent", (_, credential) => {
  test.each(["added", "removed"])("after the option user was %s", async (change) => {
    await using site = new Site();
    const there = await (await site.serve()).open(ID, notes);
    await write(await site.visit({ credential: credential(1), ...(change === "removed" && { user: "Ann" }) }));
    await site.signIn({ credential: credential(2), ...(change === "added" && { user: "Ann" }) });
    await expect.poll(() => there.value()).toEqual({ offline: "x" });
  });
});

// Such credentials differ at every start, also for one user. Holding their writes back would stop most offline work.
test("a function with expiring opaque credentials leaves offline writes with the last user", async () => {
  await using site = new Site();
  const there = await (await site.serve()).open(ID, notes);
  await site.signIn({ credential: () => "ann@!1" });
  await write(await site.visit({ credential: () => "ann@!2" }));
  await site.signIn({ credential: () => "bob@!3" });
  expect(there.value()).toEqual({});
  await site.signIn({ credential: () => "ann@!4" });
  await expect.poll(() => there.value()).toEqual({ offline: "x" });
});

test.each([false, true])("a deletion that writes follow is not the next user's (snapshot: %s)", async (snapshots) => {
  await using site = new Site();
  const server = await site.serve();
  await (await server.open(ID, notes)).mutate((map) => map.set("kept", "x"));
  await (await (await site.signIn({ credential: "ann" })).open(ID, notes)).synced();
  const ann = await site.visit({ credential: "ann" });
  await ann.delete(ID);
  await write(ann, true);
  if (snapshots) await ann.snapshot();
  const bob = await site.signIn({ credential: "bob" });
  await expect.poll(() => saveState(bob).getSnapshot()).toEqual({ ...SAVED, setAside: 1 });
  expect([server.group(ID)?.epoch, (await bob.open(ID, notes)).value()]).toEqual([1, { kept: "x" }]);
});

test("the option user needs a name and a credential", async () => {
  await using site = new Site();
  for (const options of [{ user: "ann" }, { user: "", credential: "ann" }])
    await expect(site.visit(options)).rejects.toMatchObject({ code: "INVALID_OPTIONS" });
});

test.each([
  ["after a login", true, false],
  ["before the first login", false, false],
  ["although a second user comes in between", true, true],
])(
  "offline writes under tokens that never return reach the storage's only user %s",
  async (_, hasLogin, hasVisitor) => {
    await using site = new Site();
    const there = await (await site.serve()).open(ID, notes);
    if (hasLogin) await site.signIn({ credential: "ann@1" });
    await write(await site.visit({ credential: "ann@2" }));
    await (
      await (await site.visit({ credential: () => "ann@3" })).open(ID, notes)
    ).mutate((map) => map.set("later", "y"));
    if (hasVisitor) await site.signIn({ credential: "bob" });
    expect(there.value()).toEqual({});
    const ann = await site.signIn({ credential: "ann@4" });
    await expect
      .poll(() => [saveState(ann).getSnapshot(), there.value()])
      .toEqual([SAVED, { offline: "x", later: "y" }]);
  },
);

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
