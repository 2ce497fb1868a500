// The names of the devices, and what the program says about them.
import { basename } from "node:path";
import type { Node } from "coppice";
import type { NamedPairing } from "coppice/libp2p";
import { KEEPER } from "./handover.ts";

/** A device with the keeper's name would get no keys. */
export function checkName(name: string): string {
  if (name === "" || name === KEEPER) throw new Error(`Give a name other than "${KEEPER}".`);
  return name;
}

/** The first device has no invite that names it. */
export async function nameAfterFolder(node: Node, devices: NamedPairing, data: string): Promise<void> {
  if (devices.label() === "") await devices.rename(node.id, `device-${basename(data).slice(0, 50)}`);
}

export function nameOf(devices: NamedPairing, peer: string): string {
  // Unlike `list`, the roll also has removed devices, and can be read while the node closes.
  return devices.roll?.entries().find((entry) => entry.peer === peer)?.label || peer.slice(-6);
}

export function describeDevices(node: Node, devices: NamedPairing): string[] {
  const online = new Set(node.peers().map(({ id }) => id));
  const lines = devices.list().map(({ peer, refusesThisDevice, lastContactAt }, index) => {
    const contact = lastContactAt === undefined ? "" : `, last seen ${new Date(lastContactAt).toLocaleString()}`;
    const absence = refusesThisDevice ? "refuses this device" : `offline${contact}`;
    return `  ${index + 1}. ${nameOf(devices, peer)} (${online.has(peer) ? "online" : absence}, ${peer.slice(-6)})`;
  });
  return [`This is ${devices.label()}. It is paired with:`, ...lines];
}

export function adviceAfterRemoval(data: string): string[] {
  return [
    "This device was removed. Its list stays here, but its changes reach no other device.",
    "To pair it again, type /invite on another device, and /quit here.",
    `Then use the new code: npm run todo -- --data ${data} --join CODE`,
  ];
}
