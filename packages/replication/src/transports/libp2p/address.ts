import { multiaddr, type Multiaddr } from "@multiformats/multiaddr";
import { peerIdFromString } from "@libp2p/peer-id";
import { ReplicationError } from "../../error.ts";
import type { PeerId } from "../../transport.ts";
import { isRelayed } from "./reach.ts";

const DIAL_EXAMPLE = "/ip4/192.0.2.7/tcp/4001/p2p/12D3KooW… (the /p2p/ part is optional)";
const RELAYED_EXAMPLE = "/ip4/192.0.2.7/tcp/4001/p2p/RELAY/p2p-circuit/p2p/PEER";
const RELAYED = /^(?:(?!p2p).)*p2p\/p2p-circuit\/p2p$/;
const LISTEN_EXAMPLE = "/ip4/0.0.0.0/tcp/4001 or /ip4/0.0.0.0/tcp/4002/ws";

/** Throws `BAD_ADDRESS`. */
export function parseDialAddress(text: string): Multiaddr {
  return parse(text, DIAL_EXAMPLE);
}

/** For a lent node, which may have any transport. Throws `BAD_ADDRESS`. */
export function parseAnyAddress(text: string): Multiaddr {
  return parseSyntax(text, DIAL_EXAMPLE);
}

/** An address that another node has reported; undefined when it is malformed. The host decides whether it can dial it. */
export function parseHint(text: string): Multiaddr | undefined {
  try {
    return parseAnyAddress(text);
  } catch {
    return undefined;
  }
}

/** Throws `BAD_ADDRESS`. */
export function parseListenAddress(text: string): Multiaddr {
  const address = parse(text, LISTEN_EXAMPLE);
  if (peerOf(address) !== undefined) throw badAddress(text, "a listen address names no peer", LISTEN_EXAMPLE);
  return address;
}

/** Throws `BAD_ADDRESS`, also for what nobody can dial. */
export function parseAnnounceAddress(text: string): Multiaddr {
  const address = parse(text, DIAL_EXAMPLE);
  const isAnywhere = /^\/ip(?:4\/0\.0\.0\.0|6\/::)\//.test(address.toString());
  if (isAnywhere) throw badAddress(text, "nobody can dial it: announce the address that others reach", DIAL_EXAMPLE);
  if (address.toString().includes("/tcp/0")) throw badAddress(text, "port 0 cannot be dialled", DIAL_EXAMPLE);
  return address;
}

/** The peer that an address names with its last `/p2p/` part. */
export function peerOf(address: Multiaddr): PeerId | undefined {
  return address.getComponents().findLast(({ name }) => name === "p2p")?.value;
}

export function withoutPeer(address: Multiaddr): string {
  return address.toString().replace(/\/p2p\/[^/]+$/, "");
}

/** The same for a dialled address and its connection. All peers behind one relay differ only in their id. */
export function endpointOf(address: Multiaddr): string {
  return isRelayed(address.toString()) ? address.toString() : withoutPeer(address);
}

/** The error for a relay that cuts a connection after some bytes or seconds, over which a large write would never arrive. */
export function relayLimited(address: Multiaddr): ReplicationError {
  const message = `the relay in ${address.toString()} limits the bytes or the duration of a connection; use \`coppice relay\`, or turn its limits off`;
  return new ReplicationError("RELAY_LIMITED", message);
}

/** Throws `INVALID_OPTIONS` if it is no peer id. */
export function checkPeerId(text: string): PeerId {
  try {
    return peerIdFromString(text).toString();
  } catch (cause) {
    const message = `allow: ${JSON.stringify(text)} is not a peer id, such as 12D3KooW…`;
    throw new ReplicationError("INVALID_OPTIONS", message, { cause });
  }
}

function parseSyntax(text: string, example: string): Multiaddr {
  try {
    if (typeof text !== "string" || text.length > 480) throw new TypeError("not a string of at most 480 characters");
    const address = multiaddr(text);
    const peer = peerOf(address);
    // A multiaddr takes any base-58 text for a peer id.
    if (peer !== undefined) peerIdFromString(peer);
    return address;
  } catch (cause) {
    throw badAddress(text, "it does not parse", example, cause);
  }
}

function parse(text: string, example: string): Multiaddr {
  const address = parseSyntax(text, example);
  const names = address.getComponents().map(({ name }) => name);
  const supported = [
    "ip4",
    "ip6",
    "ip6zone",
    "dns",
    "dns4",
    "dns6",
    "tcp",
    "ws",
    "wss",
    "tls",
    "sni",
    "http-path",
    "p2p",
    "p2p-circuit",
  ];
  const foreign = names.find((name) => !supported.includes(name));
  if (foreign !== undefined) throw badAddress(text, `/${foreign} is not supported`, example);
  if (!names.includes("tcp")) throw badAddress(text, "it names no TCP port", example);
  if (names.includes("p2p-circuit") && !RELAYED.test(names.join("/"))) {
    throw badAddress(text, "it must name one relay and the peer, each with its id", RELAYED_EXAMPLE);
  }
  return address;
}

function badAddress(text: string, problem: string, example: string, cause?: unknown): ReplicationError {
  const message = `${JSON.stringify(text)} is not a usable address: ${problem}; an example is ${example}`;
  return new ReplicationError("BAD_ADDRESS", message, cause === undefined ? {} : { cause });
}
