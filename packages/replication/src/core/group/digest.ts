/**
 * Digests: two unsigned 32-bit lanes, added up modulo 2^32, so that a sum follows each event in O(1).
 *
 * A group's digest is `H(group, type, epoch) + sum over its version vector of H(group, type, epoch, actor, seq)`; a
 * domain's is the sum of its groups'. Equal digests are taken for equal content until `verify` says otherwise: the
 * chance of a false match is 2^-64 for each comparison. `H` is part of the protocol. It is not cryptographic: members
 * are admitted, and a forged digest only hides the forger's own events.
 */
import type { Actor } from "@coppice/crdt";
import { type Digest, hashText } from "@coppice/storage";

export const ZERO_DIGEST: Digest = [0, 0];

/** `H(group, type, epoch)`: the seed of a group's digest, and the digest of an empty or deleted group. */
export function groupSeed(key: string, type: string, epoch: number): Digest {
  return hashText(`${key}\n${type}\n${epoch}`);
}

/** `H(group, type, epoch, actor, seq)`. */
export function entryHash(seed: Digest, actor: Actor, seq: number): Digest {
  const hash = hashText(actor, seed);
  return [mix(hash[0], seq), mix(hash[1], Math.imul(seq, 0x9e3779b1))];
}

/** murmur3's finaliser over lane and number. */
function mix(lane: number, seq: number): number {
  let hash = (lane ^ Math.imul(seq, 0xcc9e2d51)) | 0;
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}

export function addDigest(a: Digest, b: Digest): Digest {
  return [(a[0] + b[0]) >>> 0, (a[1] + b[1]) >>> 0];
}

export function subtractDigest(a: Digest, b: Digest): Digest {
  return [(a[0] - b[0]) >>> 0, (a[1] - b[1]) >>> 0];
}

export function equalDigest(a: Digest, b: Digest): boolean {
  return a[0] === b[0] && a[1] === b[1];
}

/** The digest of a whole version vector. */
export function vectorDigest(seed: Digest, vector: Iterable<readonly [Actor, number]>): Digest {
  let sum = seed;
  for (const [actor, seq] of vector) sum = addDigest(sum, entryHash(seed, actor, seq));
  return sum;
}

/** 16 hexadecimal digits. */
export function formatDigest(digest: Digest): string {
  return formatLane(digest[0]) + formatLane(digest[1]);
}

/** `toString(16)` calls into the runtime, and a list formats a digest for each group. */
const HEX_BYTES = /* @__PURE__ */ Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, "0"));

function formatLane(lane: number): string {
  return `${HEX_BYTES[lane >>> 24]}${HEX_BYTES[(lane >>> 16) & 255]}${HEX_BYTES[(lane >>> 8) & 255]}${HEX_BYTES[lane & 255]}`;
}

/** A new group is looked for several times in a row. */
let latest = { key: "", hash: /* @__PURE__ */ foldedHash("") };

/** A group's place in lists and sketches: 32 bits of its key's hash. Two groups may share one. */
export function groupHash(key: string): number {
  if (latest.key !== key) latest = { key, hash: foldedHash(key) };
  return latest.hash;
}

function foldedHash(key: string): number {
  const hash = hashText(key);
  return (hash[0] ^ hash[1]) >>> 0;
}
