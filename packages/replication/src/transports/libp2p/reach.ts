/** From where an address, as text, can be reached. */
import type { Link } from "../../transport.ts";

const LOOPBACK = /^\/(?:ip4\/127\.|ip6\/(?:::1|::ffff:(?:127\.|7f)[^/]*)\/|dns[46]?\/(?:[^/]*\.)?localhost\/)/i;

/** Whether the data of a connection at this address passes through a relay. WebRTC uses a relay only to connect. */
export function isRelayed(address: string): boolean {
  return /\/p2p-circuit(?!\/webrtc)/.test(address);
}

/** The host in such an address is a relay's, and says nothing about where the peer is. */
function namesRelay(address: string): boolean {
  return address.includes("/p2p-circuit");
}

/** Whether only the machine itself can reach an address. */
export function isLoopback(address: string): boolean {
  return LOOPBACK.test(address) && !namesRelay(address);
}

/** Whether what is connected from or at an address runs on the machine that has the others. */
export function isOnThisMachine(address: string, own: readonly string[]): boolean {
  if (namesRelay(address)) return false;
  const host = hostOf(address);
  return isLoopback(address) || own.some((one) => hostOf(one) === host && !namesRelay(one));
}

/**
 * Returns the addresses for a peer that may be on another machine. It omits loopback addresses unless there are no
 * others.
 */
export function addressesForOthers(addresses: readonly string[]): readonly string[] {
  const reachable = addresses.filter((address) => !isLoopback(address));
  return reachable.length > 0 ? reachable : addresses;
}

/** Of the addresses that a peer has told, those that lead to it from here. */
export function addressesOfPeer(
  told: readonly string[],
  connectedAt: string,
  own: readonly string[],
): Pick<Link, "addresses" | "localAddresses"> {
  const others = told.filter((address) => !isLoopback(address));
  if (!isOnThisMachine(connectedAt, own)) return { addresses: others };
  const localAddresses = told.filter(isLoopback);
  // Behind a proxy or a tunnel a remote peer looks local: the first address is to say where it is.
  return { addresses: [...others, ...localAddresses], localAddresses };
}

/** `/ip4/192.0.2.7` of `/ip4/192.0.2.7/tcp/4001`. */
function hostOf(address: string): string {
  return address.split("/", 3).join("/");
}
