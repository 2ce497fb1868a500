import { isBytes } from "@coppice/crdt/realm";
import { bytesToHex, hexToBytes } from "../../basics/bytes.ts";
import { ReplicationError } from "../../error.ts";

const KEY_BYTES = 32;
/** The format of libp2p's swarm keys, which other implementations read, too. */
const SWARM_KEY_HEAD = "/key/swarm/psk/1.0.0/\n/base16/\n";
const HEX = /^[0-9a-f]{64}$/i;

/**
 * Returns a new network key, in the format of a swarm key file. Only nodes with the same key can connect to each other.
 */
export function createNetworkKey(): string {
  return `${swarmKey(crypto.getRandomValues(new Uint8Array(KEY_BYTES)))}\n`;
}

/** The key of a swarm key file, of 64 hexadecimal digits, or itself. Throws `INVALID_OPTIONS`, without naming it. */
export function parseNetworkKey(key: string | Uint8Array): Uint8Array {
  if (isBytes(key)) {
    if (key.length === KEY_BYTES) return key.slice();
    throw invalid(`a key of ${key.length} bytes`);
  }
  if (typeof key !== "string") throw invalid("neither text nor bytes");
  const text = key.replaceAll("\r", "").trim();
  const digits = text.startsWith(SWARM_KEY_HEAD) ? text.slice(SWARM_KEY_HEAD.length) : text;
  if (!HEX.test(digits)) throw invalid("neither a swarm key file nor 64 hexadecimal digits");
  return hexToBytes(digits.toLowerCase());
}

/** The text of a swarm key file. */
export function swarmKey(key: Uint8Array): string {
  return `${SWARM_KEY_HEAD}${bytesToHex(key)}`;
}

function invalid(what: string): ReplicationError {
  const advice = "create one with createNetworkKey() or `coppice network-key`, and give it to every node";
  return new ReplicationError("INVALID_OPTIONS", `networkKey: ${what}; it takes 32 bytes: ${advice}`);
}
