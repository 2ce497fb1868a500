import { gCounter } from "@coppice/crdt";
import { createGroupStore, memoryStorage } from "@coppice/storage";
import { expect, onTestFinished, test } from "vitest";
import { libp2pTransport } from "../../transports/libp2p/index.ts";
import { relays, startRelay } from "../../transports/libp2p/relay/index.ts";
import { createMemoryNetwork } from "../../transports/memory/memory-transport.ts";
import type { Node } from "../../roles/member/node.ts";
import type { NodeOptions } from "../../node/node-options.ts";
import { NodeInternals } from "../../internal.ts";
import { parseShareLink } from "./share-link.ts";
import { createNode } from "../../create-node.ts";

async function start(options: Partial<NodeOptions>): Promise<Node> {
  const node = await createNode({ types: [gCounter], storage: memoryStorage(), onNotice: () => {}, ...options });
  onTestFinished(() => node.close());
  return node;
}

test("a link gives one right over libp2p, until it is revoked", async () => {
  const listen = ["/ip4/127.0.0.1/tcp/0"];
  const owner = await start({
    transport: libp2pTransport({ listen }),
    clients: libp2pTransport({ listen, allow: "any" }),
  });
  const own = await owner.open(["notes", "a/b ü"], gCounter);
  await own.mutate((counter) => counter.increment(1));
  const { id, link } = await owner.share(own.id, "write");
  const { addresses, credential, group } = parseShareLink(link);
  const guest = await start({ transport: libp2pTransport({ peers: addresses }), credential });
  await expect.poll(() => guest.login).toBe("accepted");
  const shared = await guest.open(group, gCounter);
  await shared.mutate((counter) => counter.increment(2), { ack: { replicas: 1 }, timeoutMs: 60_000 });
  expect([own.value(), shared.access, owner.peers()]).toEqual([3, "write", []]);
  await expect(guest.open(["notes", "other"], gCounter).then((other) => other.synced())).rejects.toMatchObject({
    code: "FORBIDDEN",
  });
  expect([await owner.unshare(id), await owner.unshare(id)]).toEqual([true, false]);
  await expect.poll(() => guest.login).toBe("refused");
});

test.for(["gains", "loses"])("a direct address works after the node %s a relay", { tags: "deep" }, async (change) => {
  const listen = ["/ip4/127.0.0.1/tcp/0"];
  const relay = await startRelay({ listen, allow: "any" });
  onTestFinished(() => relay.close());
  const backend = memoryStorage();
  const startOwner = async (hasRelay: boolean, storage = backend) => {
    const transport = () =>
      libp2pTransport({ listen, allow: "any", ...(hasRelay && { relays: relays(relay.addresses()) }) });
    const node = await start({ storage: createGroupStore(storage), transport: transport(), clients: transport() });
    const { addresses, credential } = parseShareLink((await node.share("a", "write")).link);
    const [port, id] = addresses.at(-1)?.split("/p2p/") ?? [];
    return { node, credential, port, id };
  };
  const { node, credential, id } = await startOwner(change === "loses");
  await node.close();
  const [owner, stranger] = [await startOwner(change === "gains"), await startOwner(false, memoryStorage())];
  expect(owner.id).not.toBe(id);
  const guest = await start({ transport: libp2pTransport(), credential });
  await expect(guest.connect(`${stranger.port}/p2p/${id}`)).rejects.toThrow("another peer responds there");
  await guest.connect(`${owner.port}/p2p/${id}`);
  const shared = await guest.open("a", gCounter);
  await shared.mutate((counter) => counter.increment(2), { ack: { replicas: 1 }, timeoutMs: 60_000 });
  expect((await owner.node.open("a", gCounter)).value()).toBe(2);
  const member = await start({ transport: libp2pTransport() });
  await expect(member.connect(`${owner.port}/p2p/${id}`)).rejects.toThrow("another peer responds there");
});

test("shares and their revocations outlive a restart; secrets are not stored, and end in time", async () => {
  const backend = memoryStorage();
  const storage = createGroupStore(backend);
  let aheadMs = 0;
  const options = () => ({ clients: createMemoryNetwork().transport("owner"), now: () => Date.now() + aheadMs });
  const first = await start({ ...options(), storage });
  const expiresAt = Date.now() + 600_000;
  const [kept, revoked] = await Promise.all([first.share("a", "read", { expiresAt }), first.share("b", "delete")]);
  await first.unshare(revoked.id);
  const { credential } = parseShareLink(kept.link);
  expect(new TextDecoder().decode(await storage.readSecret("shares"))).not.toContain(credential.slice(-64));
  await first.close();
  const second = await start({ ...options(), storage: createGroupStore(backend) });
  expect(second.shares()).toEqual([{ id: kept.id, group: "a", level: "read", expiresAt }]);
  const access = new NodeInternals(second).access;
  expect(await access.identify(credential)).toEqual({ id: `share:${kept.id}`, rules: { read: ["a"] }, expiresAt });
  expect(await access.identify(credential.slice(0, -64) + "0".repeat(64))).toBeUndefined();
  expect(await access.identify(parseShareLink(revoked.link).credential)).toBeUndefined();
  aheadMs = 600_000;
  expect([await access.identify(credential), second.shares()]).toEqual([undefined, []]);
});

test("what cannot be shared, or is no link, is refused with the reason", async () => {
  await expect((await start({})).share("a", "read")).rejects.toThrow("option clients");
  const node = await start({ clients: createMemoryNetwork().transport("owner") });
  await expect(node.share([], "read")).rejects.toThrow("empty tuple");
  await expect(node.share("a", "admin" as "read")).rejects.toThrow("read, write or delete");
  await expect(node.share("a", "read", { expiresAt: 3600 })).rejects.toThrow("Unix milliseconds");
  const { link } = await node.share("a", "read");
  expect(() => parseShareLink(link.slice(0, -1))).toThrow("share link is incomplete");
});

test("a revoked link is refused without the application, which may be unable to answer", async () => {
  const access = { identify: () => Promise.reject(new Error("this is no JWT")) };
  const node = await start({ clients: createMemoryNetwork().transport("owner"), access });
  const { id, link } = await node.share("a", "read");
  await node.unshare(id);
  expect(await new NodeInternals(node).access.identify(parseShareLink(link).credential)).toBeUndefined();
});
