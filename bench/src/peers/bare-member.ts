// A lower bound for Coppice's members: JSON over their transport, libp2p with TLS. No node, no CRDT and no storage.
import type { Link, Transport } from "@coppice/replication";
import { libp2pTransport } from "coppice/libp2p";
import { randomBytes } from "node:crypto";
import { type Entries, LoggedMap } from "./logged-map.ts";
import type { System } from "./system.ts";

const decoder = new TextDecoder();

/** A frame has new entries, or how many the sender knows, which asks for the others. */
async function start(transport: Transport): Promise<{ map: LoggedMap; links: ReadonlySet<Link> }> {
  const links = new Set<Link>();
  const publish = (bytes: Uint8Array, source?: Link): void => {
    for (const link of links) if (link !== source) transport.send(link, bytes);
  };
  const map = new LoggedMap((text) => publish(Buffer.from(text)));
  const frame = (link: Link, bytes: Uint8Array): void => {
    const message = JSON.parse(decoder.decode(bytes)) as Entries | number;
    if (typeof message === "number")
      return void transport.send(link, Buffer.from(JSON.stringify(map.log.slice(message))));
    publish(bytes, link);
    map.apply(message);
  };
  await transport.start({
    incarnation: randomBytes(8).toString("hex"),
    readSecret: async () => undefined,
    writeSecret: async () => {},
    events: {
      linkUp: (link) => links.add(link),
      linkDown: (link) => links.delete(link),
      frame,
      drained() {},
      notice() {},
    },
  });
  return { map, links };
}

export const system: System = {
  async host() {
    const transport = libp2pTransport({ listen: ["/ip4/127.0.0.1/tcp/0"], allow: "any" });
    const { map } = await start(transport);
    return {
      address: transport.addresses()[0] ?? "",
      open: async () => map,
      flush: async () => {},
      close: () => transport.stop(),
    };
  },
  async client(address) {
    const transport = libp2pTransport();
    const { map, links } = await start(transport);
    return {
      open: async () => map,
      connect: async () => void transport.send(await transport.connect(address), Buffer.from(String(map.log.length))),
      async disconnect() {
        for (const { peer } of links) await transport.disconnect(peer);
      },
    };
  },
};
