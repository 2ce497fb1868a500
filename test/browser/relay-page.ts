import { createNode, gCounter, parseShareLink } from "coppice";
import { levelStorage } from "coppice/level";
import { libp2pTransport, pairing } from "coppice/libp2p";
import { relays } from "coppice/relay";
import { sharedTabs } from "coppice/tabs";

/** Starts a member that is reached through a relay, counts to 2, and returns an invite. */
async function invite(relay: string): Promise<string> {
  const devices = pairing();
  const transport = libp2pTransport({ admission: devices, relays: relays([relay]) });
  const node = await createNode({ types: [gCounter], transport });
  await (await node.open("count", gCounter)).mutate((counter) => counter.increment(2));
  return await devices.invite();
}

/** Starts a tab of a member. */
async function startTab(relay: string): Promise<void> {
  const devices = pairing();
  const tabs = sharedTabs({ transport: () => libp2pTransport({ admission: devices, relays: relays([relay]) }) });
  const node = await createNode({ types: [gCounter], storage: levelStorage("app"), tabs, onNotice() {} });
  Object.assign(globalThis, { devices, node, count: await node.open("count", gCounter) });
}

/** Connects as the guest of a share link, and returns the id of the peer. */
async function visit(link: string, address: string): Promise<string> {
  const node = await createNode({ transport: libp2pTransport(), credential: parseShareLink(link).credential });
  return await node.connect(address);
}

Object.assign(globalThis, { invite, startTab, visit });
