// The options that apply to every libp2p node, whether created or lent.
import type { Multiaddr } from "@multiformats/multiaddr";
import { checkStrings, invalid } from "../../basics/option-checks.ts";
import type { PeerId } from "../../transport.ts";
import { checkPeerId, peerOf } from "./address.ts";
import type { Admission, Invitation, PeerOptions } from "./admission-types.ts";

/** {@link PeerOptions}, checked. */
export interface LinkOptions {
  readonly peers: readonly Multiaddr[];
  readonly allow: ReadonlySet<PeerId> | "any";
  readonly admission: Admission | undefined;
  readonly invitation: Invitation | undefined;
  /** Whether `allow` was given: then the peers that earlier runs have dialled need to be in it. */
  readonly isAllowGiven: boolean;
  readonly heartbeatMs: number;
  /** For `peers` and `connect`. Throws `BAD_ADDRESS`. */
  readonly parseAddress: (text: string) => Multiaddr;
}

export function checkPeerOptions(options: PeerOptions, parseAddress: LinkOptions["parseAddress"]): LinkOptions {
  const peers = checkStrings("peers", options.peers ?? []).map(parseAddress);
  const named = peers.map(peerOf).filter((peer) => peer !== undefined);
  return {
    peers,
    parseAddress,
    admission: options.admission,
    invitation: options.invitation,
    isAllowGiven: options.allow !== undefined,
    allow: checkAllow(options.allow ?? named),
    heartbeatMs: atLeast(10, "heartbeatMs", options.heartbeatMs ?? 5_000),
  };
}

export function checkAllow(allow: readonly string[] | "any"): ReadonlySet<PeerId> | "any" {
  if (allow === "any") return allow;
  if (typeof allow === "string")
    throw invalid(`allow: ${JSON.stringify(allow)} is neither "any" nor a list of peer ids`);
  return new Set(checkStrings("allow", allow).map(checkPeerId));
}

export function atLeast(min: number, name: string, value: number): number {
  if (Number.isSafeInteger(value) && value >= min) return value;
  throw invalid(`${name}: ${value} is not an integer of at least ${min}`);
}
