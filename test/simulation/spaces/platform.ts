// Peer ids and signatures that depend only on the seed. Web Crypto would work in other threads, with randomness of its own.
import { createHash } from "node:crypto";
import { platform } from "../attachments/platform.ts";
import type { Replacement } from "../fleet/virtual-time.ts";

const BASE58 = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";

interface Key {
  readonly x: string;
  readonly y: string;
}

function randomText(encoding: "hex" | "base64url"): string {
  return Buffer.from(crypto.getRandomValues(new Uint8Array(32))).toString(encoding);
}

/** The multihash of an Ed25519 key. */
export function newPeerId(): string {
  let text = "";
  for (let rest = BigInt(`0x2408011220${randomText("hex")}`); rest > 0; rest /= 58n)
    text = BASE58.charAt(Number(rest % 58n)) + text;
  return `1${text}`;
}

function signatureOf({ x }: Key, data: Uint8Array): Buffer {
  return createHash("sha256").update(x).update(data).digest();
}

export function spacePlatform(): Replacement[] {
  const subtle = {
    generateKey: async () => ({ privateKey: { x: randomText("base64url"), y: "y" } }),
    exportKey: async (_format: string, key: Key) => key,
    importKey: async (_format: string, key: Key) => key,
    sign: async (_algorithm: object, key: Key, data: Uint8Array) => signatureOf(key, data),
    verify: async (_algorithm: object, key: Key, signature: Uint8Array, data: Uint8Array) =>
      signatureOf(key, data).equals(signature),
  };
  return [...platform(), ...Object.entries(subtle).map(([name, value]): Replacement => [crypto.subtle, name, value])];
}
