import { createNode, gCounter, memoryStorage, parseShareLink } from "coppice";
import { levelStorage } from "coppice/level";
import { type Pairing, libp2pTransport, pairing } from "coppice/libp2p";
import { relays } from "coppice/relay";
import { type Spaces, openSpaces } from "coppice/spaces";
import { sharedTabs } from "coppice/tabs";

/** Starts a member that is reached through a relay, counts to 2, and returns an invite. */
async function invite(relay: string): Promise<string> {
  const devices = pairing();
  const transport = libp2pTransport({ admission: devices, relays: relays([relay]) });
  const node = await createNode({ types: [gCounter], storage: memoryStorage(), transport });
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

/** Opens the spaces whenever this tab leads. */
async function followSpaces(devices: Pairing): Promise<void> {
  for (;;) {
    const optionsOf = (id: string) => ({ types: [gCounter], storage: levelStorage(`app-${id}`), onNotice() {} });
    const spaces = await openSpaces(devices, optionsOf, { wait: true });
    Object.assign(globalThis, { spaces });
    await spaces.closed;
  }
}

async function countInSpace(): Promise<number | undefined> {
  const [space] = (globalThis as { spaces?: Spaces }).spaces?.list() ?? [];
  return (await space?.node.open("count", gCounter))?.value();
}

/** As in a frozen tab, no further request to IndexedDB gets an answer. A driver cannot freeze a tab in every browser. */
function freeze(): void {
  const silent: object = new Proxy(() => {}, { get: () => silent, apply: () => silent, set: () => true });
  Object.assign(IDBDatabase.prototype, { transaction: silent });
  document.dispatchEvent(new Event("freeze"));
}

/** Connects as the guest of a share link, and returns the id of the peer. */
async function visit(link: string, address: string): Promise<string> {
  const node = await createNode({
    storage: memoryStorage(),
    transport: libp2pTransport(),
    credential: parseShareLink(link).credential,
  });
  return await node.connect(address);
}

Object.assign(globalThis, { countInSpace, followSpaces, freeze, invite, startTab, visit });
