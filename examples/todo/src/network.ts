// How a device or the keeper reaches the others.
import { readFile, writeFile } from "node:fs/promises";
import type { Transport } from "coppice";
import { type NamedPairing, libp2pTransport, pairing } from "coppice/libp2p";
import { type Relay, relays, startRelay } from "coppice/relay";

export interface Network extends AsyncDisposable {
  readonly devices: NamedPairing;
  readonly transport: Transport;
}

/** Stands in for `coppice relay` on a public host. It keeps its port, because paired devices store its address. */
async function startLocalRelay(data: string): Promise<Relay> {
  const port = await readFile(`${data}/port`, "utf8").catch(() => "0");
  const relay = await startRelay({ data, listen: [`/ip4/127.0.0.1/tcp/${port}`], allow: "any" });
  await writeFile(`${data}/port`, relay.addresses()[0]?.split("/")[4] ?? port);
  return relay;
}

/** The node listens on no port, like one behind a router. It can be dialled, and so can invite, only through a relay. */
export async function startNetwork(data: string, relay: string | undefined): Promise<Network> {
  const local = relay === undefined ? await startLocalRelay(`${data}/relay`) : undefined;
  const devices = pairing();
  const addresses = relay === undefined ? (local?.addresses() ?? []) : [relay];
  const transport = libp2pTransport({ admission: devices, relays: relays(addresses) });
  return { devices, transport, [Symbol.asyncDispose]: async () => await local?.close() };
}
