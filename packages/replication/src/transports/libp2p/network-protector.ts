import type { ConnectionProtector } from "@libp2p/interface";
import { swarmKey } from "./network-key.ts";

/** Encrypts every connection with the key before anything else is said (libp2p's private networks). */
export async function protectorOf(key: Uint8Array): Promise<() => ConnectionProtector> {
  const { preSharedKey } = await import("@libp2p/pnet");
  return preSharedKey({ psk: new TextEncoder().encode(swarmKey(key)) });
}
