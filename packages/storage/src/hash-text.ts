import type { Digest } from "./store/storage-types.ts";

const NO_SEED: Digest = [0, 0];

/**
 * 64 bits of a text in two lanes (the mixing of cyrb53), continued from `seed`. The digests that nodes compare are made of
 * these: the result for a text must never change.
 *
 * @internal For the other packages of this project.
 */
export function hashText(text: string, seed: Digest = NO_SEED): Digest {
  let high = 0xdeadbeef ^ seed[0];
  let low = 0x41c6ce57 ^ seed[1];
  for (let index = 0; index < text.length; index++) {
    const code = text.charCodeAt(index);
    high = Math.imul(high ^ code, 2654435761);
    low = Math.imul(low ^ code, 1597334677);
  }
  high = Math.imul(high ^ (high >>> 16), 2246822507) ^ Math.imul(low ^ (low >>> 13), 3266489909);
  low = Math.imul(low ^ (low >>> 16), 2246822507) ^ Math.imul(high ^ (high >>> 13), 3266489909);
  return [high >>> 0, low >>> 0];
}
