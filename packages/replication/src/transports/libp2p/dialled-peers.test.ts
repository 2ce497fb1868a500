import { memoryStorage } from "@coppice/storage";
import { afterEach, expect, test } from "vitest";
import { type Node, createNode } from "../../index.ts";
import { Lab, LOOPBACK } from "./lab.test-support.ts";
import { type Libp2pTransportOptions, libp2pTransport } from "./libp2p-transport.ts";

const lab = new Lab();
afterEach(() => lab.close());

/** A node with one storage, which `start` stops first if it runs. */
class Machine {
  readonly #storage = memoryStorage();
  node: Node | undefined;

  async start(options: Libp2pTransportOptions = {}): Promise<Node> {
    await this.node?.close();
    const transport = libp2pTransport({ listen: [LOOPBACK], ...options });
    const node = await createNode({ storage: this.#storage, transport, onNotice: () => {} });
    lab.alsoStop(() => node.close());
    return (this.node = node);
  }
}

const addressOf = (node: Node): string => node.addresses()[0] ?? "";
const peersOf = (node: Node): string[] => node.peers().map(({ id }) => id);

/** The peer must still listen at its stored address, and admit the node. A redial would then link them. */
async function expectRefused(peer: Node, node: Node): Promise<void> {
  await expect(peer.connect(addressOf(node))).rejects.toMatchObject({ code: "NOT_ADMITTED" });
  expect(peersOf(node)).not.toContain(peer.id);
}

test.for(["any", "a list"] as const)("a peer that %s has admitted is refused without it", async (kind) => {
  const server = new Machine();
  const visitor = await new Machine().start({ allow: "any" });
  const open = await server.start({ allow: kind === "any" ? kind : [visitor.id] });
  await visitor.connect(addressOf(open));
  await expect.poll(() => peersOf(open)).toEqual([visitor.id]);
  await expectRefused(visitor, await server.start());
  await expectRefused(visitor, await server.start());
});

test.for(["connect", "peers", "peers without an id"] as const)(
  "a peer of %s stays admitted in later runs, unlike one that was learnt from it",
  { tags: "deep" },
  async (way) => {
    const server = new Machine();
    const chosen = await new Machine().start({ allow: "any" });
    const learnt = await new Machine().start({ allow: "any", peers: [addressOf(chosen)] });
    await expect.poll(() => peersOf(chosen)).toEqual([learnt.id]);
    const address = way === "peers" ? addressOf(chosen) : addressOf(chosen).replace(/\/p2p\/.*/, "");
    const open = await server.start({ allow: "any", peers: way === "connect" ? [] : [address] });
    if (way === "connect") await open.connect(address);
    await expect.poll(() => peersOf(open)).toHaveLength(2);
    for (let run = 0; run < 2; run++) {
      const closed = await server.start();
      await expect.poll(() => peersOf(closed)).toEqual([chosen.id]);
      await expectRefused(learnt, closed);
    }
  },
);

test("a dialled peer that a list has omitted does not return when the list is dropped", async () => {
  const server = new Machine();
  const former = await new Machine().start({ allow: "any" });
  await (await server.start()).connect(addressOf(former));
  await server.start({ allow: [] });
  await expectRefused(former, await server.start());
});

test("a damaged list admits nobody, and the node starts", async () => {
  const other = await lab.start();
  const secrets = new Map([["dialled", Uint8Array.of(123)]]);
  const node = await lab.start({ allow: undefined } as never, secrets);
  node.transport.discovered([other.address], "record");
  await expect(other.transport.connect(node.address)).rejects.toMatchObject({ code: "NOT_ADMITTED" });
  expect(node.told[0]).toMatchObject({ code: "STORAGE_FAILED" });
});
