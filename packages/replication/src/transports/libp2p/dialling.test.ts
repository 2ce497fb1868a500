import { once } from "node:events";
import { type AddressInfo, type Socket, connect, createServer } from "node:net";
import { memoryStorage } from "@coppice/storage";
import { afterEach, expect, test } from "vitest";
import { createNode } from "../../index.ts";
import { linked } from "../../testing/test-peer.ts";
import type { Admission } from "./admission-types.ts";
import { Lab, LOOPBACK } from "./lab.test-support.ts";
import { type Libp2pTransportOptions, libp2pTransport } from "./libp2p-transport.ts";

const lab = new Lab();
afterEach(() => lab.close());

/** A listener that never answers, or that forwards to the port of a multiaddr. */
async function listener(target?: () => string): Promise<{ address: string; sockets: Socket[] }> {
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    sockets.push(socket.on("error", () => {}));
    if (target === undefined) return;
    const onward = connect(Number(target().split("/")[4]), "127.0.0.1").on("error", () => socket.destroy());
    socket.on("close", () => onward.destroy());
    socket.pipe(onward).pipe(socket);
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  lab.alsoStop(() => [server.close(), ...sockets.map((socket) => socket.destroy())]);
  return { address: `/ip4/127.0.0.1/tcp/${(server.address() as AddressInfo).port}`, sockets };
}

/** Admits the first peer that presents an invite, and counts all presentations. */
function oneInvite(): Admission & { readonly presenters: string[] } {
  const presenters: string[] = [];
  return {
    presenters,
    admits: (peer) => presenters[0] === peer,
    isOpen: () => true,
    redeem: async (peer) => presenters.push(peer) === 1,
  };
}

test("a peer is linked while the dial of its first address is still pending", async () => {
  const [server, silent] = [await lab.start(), await listener()];
  const laptop = await lab.start({ peers: [`${silent.address}/p2p/${server.id}`, server.address] });
  await linked(laptop, server);
  expect(laptop.count("notice")).toBe(0);
  await expect.poll(() => silent.sockets.map(({ destroyed }) => destroyed)).toEqual([false]);
});

test("an invite is presented once, whichever of its addresses are silent or work", async () => {
  const admission = oneInvite();
  const host = await lab.start({ listen: [LOOPBACK, `${LOOPBACK}/ws`], allow: [], admission });
  const silent = await listener();
  const addresses = [`${silent.address}/p2p/${host.id}`, ...host.transport.addresses(), host.address];
  const newcomer = await lab.start({ invitation: { addresses, invite: Uint8Array.of(1) } });
  await newcomer.transport.connect(host.address);
  expect(admission.presenters).toEqual([newcomer.id]);
});

test("the host of an invite dials the paired peer after their link was reset", async () => {
  const host = await lab.start({ allow: [], admission: oneInvite() });
  const forwarded = await listener(() => host.address);
  const address = `${forwarded.address}/p2p/${host.id}`;
  const guest = await lab.start({ peers: [address], invitation: { addresses: [address], invite: Uint8Array.of(1) } });
  await linked(host, guest);
  // From here on, the guest's own dials fail.
  forwarded.sockets.push = (socket) => (socket.destroy(), 0);
  for (const socket of forwarded.sockets) socket.destroy();
  await host.until("a second link", () => host.count("up") === 2);
});

test("a forwarded port is dialled after a restart, also after a run in which the peer dialled", async () => {
  const storage = memoryStorage();
  const start = async (options: Libp2pTransportOptions = {}) => {
    const node = await createNode({ storage, transport: libp2pTransport(options) });
    lab.alsoStop(() => node.close());
    return node;
  };
  const [spare, silent] = [await lab.start(), await listener()];
  const port = spare.address.replace(/\/p2p\/.*/, "");
  await spare.transport.stop();
  const server = await lab.start({ listen: [port], announce: [silent.address] });
  let target = port;
  const forwarded = await listener(() => target);
  const first = await start();
  await first.connect(forwarded.address);
  await first.close();

  target = silent.address;
  const second = await start({ listen: [LOOPBACK] });
  await server.transport.connect(second.addresses()[0] ?? "");
  await expect.poll(() => second.peers().length).toBe(1);
  await second.close();
  await server.transport.disconnect(second.id);

  target = port;
  const third = await start();
  await expect.poll(() => third.peers().map(({ id }) => id)).toEqual([server.id]);
});
