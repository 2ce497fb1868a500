/**
 * A *patch* is a state that speaks only of the places that some events have touched. Its *scope* says which places those are. A join
 * leaves all other places alone, so the patch costs about as much as the events, and holds nothing that they have removed.
 *
 * | item  | bytes                                                                                              |
 * |-------|----------------------------------------------------------------------------------------------------|
 * | patch | 0x03, scope, and a state of version 1                                                              |
 * | scope | 0x00 for everything; or 0x01, uint count, (string key, scope) each, uint count, uint bucket each, |
 * |       | and uint mask if there is a bucket                                                                 |
 *
 * A patch is never stored.
 */
import { type Reader, type Writer, malformed } from "../codec.ts";
import { readKey } from "./delta-reader.ts";
import { hashOf } from "./hash.ts";
import { type MapStore, PATH_DEPTH_MAX } from "./store.ts";

export const VERSION_PATCH = 3;

/**
 * The part of the stores under one key that a patch speaks of. It has all of a register, and only the new rows and entries of a counter
 * or a log. Where a scope is expected, `undefined` stands for everything.
 */
export interface Scope {
  /** The keys of a map that the patch names. */
  readonly keys: ReadonlyMap<string, Scope | undefined>;
  /**
   * The patch names every key that is left in these buckets. A removed key is so given only by a few bits of its hash, because the
   * receiver may never have been allowed to read it.
   */
  readonly buckets: ReadonlySet<number>;
  readonly mask: number;
}

export function bucketOf(key: string, mask: number): number {
  // The low bits of a product are its weakest.
  return (hashOf(key) >>> 8) & mask;
}

/** The keys of a map that a scope covers. */
export function keysIn(map: MapStore, { keys, buckets, mask }: Scope): string[] {
  if (buckets.size === 0) return [...keys.keys()].filter((key) => map.children.has(key));
  return [...map.children.keys()].filter((key) => keys.has(key) || buckets.has(bucketOf(key, mask)));
}

export function writeScope(writer: Writer, scope: Scope | undefined): void {
  writer.byte(Number(scope !== undefined));
  if (scope === undefined) return;
  writer.uint(scope.keys.size);
  for (const [key, inner] of scope.keys) {
    writer.string(key);
    writeScope(writer, inner);
  }
  writer.uint(scope.buckets.size);
  for (const bucket of scope.buckets) writer.uint(bucket);
  if (scope.buckets.size > 0) writer.uint(scope.mask);
}

/** Throws `MALFORMED`. */
export function readScope(reader: Reader, depth = 0): Scope | undefined {
  if (depth > PATH_DEPTH_MAX) throw malformed("a path is too long");
  if (reader.byte() === 0) return undefined;
  const [keys, buckets] = [new Map<string, Scope | undefined>(), new Set<number>()];
  for (let left = reader.count(2); left > 0; left--) keys.set(readKey(reader), readScope(reader, depth + 1));
  for (let left = reader.count(1); left > 0; left--) buckets.add(reader.uint());
  return { keys, buckets, mask: buckets.size > 0 ? reader.uint() : 0 };
}
