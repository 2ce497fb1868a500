import { type Actor, actorNode } from "@coppice/crdt";
import { bytesToHex, sha256, utf8ToBytes } from "../basics/bytes.ts";
import type { PeerId } from "../transport.ts";

/** The 8 bytes that stand for a node in its actors. */
export function nodeBytes(id: PeerId): Uint8Array {
  return sha256(utf8ToBytes(id)).slice(0, 8);
}

/** The same as the digits of `actorNode`. */
export function nodeDigits(id: PeerId): string {
  return bytesToHex(nodeBytes(id));
}

/** Whether a node writes under an actor. */
export function isActorOf(actor: Actor, id: PeerId): boolean {
  return actorNode(actor) === nodeDigits(id);
}

/** Whether an id is the random one of a node that has never had a transport. */
export function isRandomId(id: string): boolean {
  return /^[\da-f]{32}$/.test(id);
}
