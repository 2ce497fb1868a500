// A node's Ed25519 key and peer id, stored and written as libp2p does it: a node keeps its id when it changes its
// transport. Web Crypto signs, so a page loads no code for that.
import { fromBase64 } from "@coppice/crdt";
import { bytesToHex, concatBytes, hexToBytes, urlToBase64 } from "./bytes.ts";
import { ReplicationError } from "../error.ts";
import { invalid } from "./option-checks.ts";
import { writeSecret } from "./secrets.ts";
import type { PeerId, TransportContext } from "../transport.ts";

export const KEY_BYTES = 32;
/** libp2p's `PrivateKey` message up to its data, which is the seed and the public key. */
const STORED_PREFIX = "08011240";
/** An identity multihash of libp2p's `PublicKey` message, up to the key. */
const PEER_ID_PREFIX = "002408011220";
/** PKCS #8 up to the seed (RFC 8410, section 7). */
const PKCS8_PREFIX = "302e020100300506032b657004220420";
const BASE58 = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";

export interface Identity {
  readonly id: PeerId;
  readonly publicKey: Uint8Array;
  sign(message: Uint8Array): Promise<Uint8Array>;
}

/** The node's key, made at the first start. Fails with `STORAGE_FAILED`, and with `INVALID_OPTIONS` without Web Crypto. */
export async function loadIdentity(context: Pick<TransportContext, "readSecret" | "writeSecret">): Promise<Identity> {
  const stored = await context.readSecret("identity");
  const seed = stored === undefined ? createSeed() : seedOf(stored);
  const identity = await identityOf(seed).catch((error: unknown) => {
    const needs = "a page from https: or localhost, in Chrome 137, Firefox 129, Safari 17 or later";
    throw invalid(`WebSocket links need Ed25519 of Web Crypto: ${needs} (${String(error)})`);
  });
  if (stored === undefined) {
    await writeSecret(context, "identity", concatBytes(hexToBytes(STORED_PREFIX), seed, identity.publicKey));
  }
  return identity;
}

function createSeed(): Uint8Array {
  const seed = crypto.getRandomValues(new Uint8Array(KEY_BYTES));
  // WebKitGTK cannot import a key whose first byte is zero.
  seed[0] ||= 1;
  return seed;
}

function seedOf(stored: Uint8Array): Uint8Array {
  const start = STORED_PREFIX.length / 2;
  if (stored.length === start + 2 * KEY_BYTES && bytesToHex(stored).startsWith(STORED_PREFIX)) {
    return stored.subarray(start, start + KEY_BYTES);
  }
  const message = "the stored identity is unreadable: restore it from a backup, or remove it to become a new peer";
  throw new ReplicationError("STORAGE_FAILED", message);
}

async function identityOf(seed: Uint8Array): Promise<Identity> {
  const { subtle } = crypto;
  const key = await subtle.importKey("pkcs8", concatBytes(hexToBytes(PKCS8_PREFIX), seed), "Ed25519", true, ["sign"]);
  const { x = "" } = await subtle.exportKey("jwk", key);
  const publicKey = fromBase64(urlToBase64(x));
  return {
    id: peerIdOf(publicKey),
    publicKey,
    sign: async (message) => new Uint8Array(await subtle.sign("Ed25519", key, message.slice())),
  };
}

/** `12D3KooW…` */
export function peerIdOf(publicKey: Uint8Array): PeerId {
  const digits: string[] = [];
  for (let rest = BigInt(`0x${PEER_ID_PREFIX}${bytesToHex(publicKey)}`); rest > 0n; rest /= 58n) {
    digits.push(BASE58.charAt(Number(rest % 58n)));
  }
  // Base58 writes the leading zero byte as a digit of its own.
  return ["1", ...digits.reverse()].join("");
}
