// Describes an Automerge document by some of its changes: uint count, then their hashes of 32 bytes each.
import { bytesToHex, hexToBytes } from "@noble/ciphers/utils.js";
import * as A from "@automerge/automerge";
import { Reader, Writer } from "../codec.ts";

const HASH_BYTES = 32;

/**
 * The heads, and older changes at doubling distances. The heads alone say nothing to a replica that lacks them, as a server
 * does after a client has written offline.
 */
export function summaryOf<T>(doc: A.Doc<T>): Uint8Array {
  const history = A.topoHistoryTraversal(doc);
  const hashes = new Set([...A.getHeads(doc), ...history.slice(0, 1)]);
  for (let back = 2; back < history.length; back *= 2) hashes.add(history[history.length - back] as string);
  const writer = new Writer();
  writeHashes(writer, [...hashes]);
  return writer.take();
}

/** The changes that a document with this summary may lack. Throws `MALFORMED`. */
export function changesFor<T>(doc: A.Doc<T>, summary: Uint8Array): Uint8Array[] {
  const common = [...new Set(readHashes(new Reader(summary)))].filter((hash) => A.hasHeads(doc, [hash]));
  return A.getChangesSince(doc, common);
}

export function writeHashes(writer: Writer, hashes: readonly string[]): void {
  writer.uint(hashes.length);
  for (const hash of hashes) writer.raw(hexToBytes(hash));
}

export function readHashes(reader: Reader): string[] {
  return Array.from({ length: reader.count(HASH_BYTES) }, () => bytesToHex(reader.raw(HASH_BYTES)));
}
