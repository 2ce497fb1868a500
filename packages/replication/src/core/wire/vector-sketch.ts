/**
 * A version vector as an invertible Bloom lookup table (Eppstein et al.: "What's the Difference?", 2011). A node with a
 * similar vector recovers it exactly, from a table whose size depends on the number of differing entries only.
 *
 * Each entry is XORed into one cell in each quarter of the table. A cell is six words: the actor in four, the sequence
 * number, and a checksum of both.
 */
import { type Actor, SEQ_MAX, type VersionVector } from "@coppice/crdt";
import { ZERO_DIGEST, entryHash } from "../group/digest.ts";

export const VECTOR_CELL_WORDS = 6;
export const VECTOR_CELLS_MAX = 16_384;
/** The number of cells is a multiple of this. */
export const PARTS = 4;

/** The cells of a cached table. It serves every table whose cells divide this number. */
export const CACHED_CELLS = 512;

/** The tables of the entries that long vectors share. */
const cached = new WeakMap<object, Uint32Array>();

/** The entry that is being toggled. */
const words = new Int32Array(VECTOR_CELL_WORDS);

/** Adds an entry to the table, or removes it. `touched` collects the offsets of its cells. */
function toggle(table: Uint32Array, actor: Actor, seq: number, touched?: number[]): void {
  const [checksum, seed] = entryHash(ZERO_DIGEST, actor, seq);
  // Without slices and new arrays, which cost more than the rest: this runs for every actor of a group.
  for (let word = 0, at = 0; word < 4; word++) {
    let value = 0;
    for (const end = at + 8; at < end; at++) {
      const code = actor.charCodeAt(at);
      value = (value << 4) | ((code & 15) + 9 * (code >> 6));
    }
    words[word] = value;
  }
  words[4] = seq;
  words[5] = checksum;
  const cells = table.length / VECTOR_CELL_WORDS / PARTS;
  for (let part = 0, hash = seed; part < PARTS; part++) {
    hash = Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d) ^ checksum;
    const at = (part * cells + ((hash >>> 8) % cells)) * VECTOR_CELL_WORDS;
    for (let word = 0; word < VECTOR_CELL_WORDS; word++) (table[at + word] as number) ^= words[word] as number;
    touched?.push(at);
  }
}

function toggleAll(table: Uint32Array, vector: VersionVector): Uint32Array {
  // The cache pays on a server, which sketches one vector for many clients.
  const long = CACHED_CELLS % (table.length / VECTOR_CELL_WORDS) === 0 ? vector.shared() : undefined;
  if (long === undefined) {
    for (const [actor, seq] of vector) if (seq > 0) toggle(table, actor, seq);
    return table;
  }
  fold(table, tableOf(long.base));
  for (const [actor, before, after] of long.changes()) {
    if (before > 0) toggle(table, actor, before);
    if (after > 0) toggle(table, actor, after);
  }
  return table;
}

function tableOf(base: { readonly actors: readonly Actor[]; readonly seqs: readonly number[] }): Uint32Array {
  const known = cached.get(base);
  if (known !== undefined) return known;
  const table = new Uint32Array(CACHED_CELLS * VECTOR_CELL_WORDS);
  for (const [at, seq] of base.seqs.entries()) if (seq > 0) toggle(table, base.actors[at] as Actor, seq);
  cached.set(base, table);
  return table;
}

/** Toggles all entries of a larger table. An entry's cell is its hash modulo the size of a part, so parts fold. */
function fold(table: Uint32Array, larger: Uint32Array): void {
  const [part, largerPart] = [table.length / PARTS, larger.length / PARTS];
  for (let at = 0; at < larger.length; at++)
    (table[Math.floor(at / largerPart) * part + (at % part)] as number) ^= larger[at] as number;
}

export function sketchVector(vector: VersionVector, cells: number): Uint32Array {
  return toggleAll(new Uint32Array(cells * VECTOR_CELL_WORDS), vector);
}

/** Returns the vector of a sketch, or undefined if it differs from `similar` in too many entries. */
export function recoverVector(sketch: Uint32Array, similar: VersionVector): VersionVector | undefined {
  const table = toggleAll(sketch.slice(), similar);
  const differing = new Map<Actor, number>();
  const open = Array.from({ length: table.length / VECTOR_CELL_WORDS }, (_, cell) => cell * VECTOR_CELL_WORDS);
  // A forged table could yield entries forever. A real one has at most one for each cell.
  for (let left = open.length, at = open.pop(); left > 0 && at !== undefined; at = open.pop()) {
    const hex = Array.from(table.subarray(at, at + 4), (word) => word.toString(16).padStart(8, "0"));
    const [actor, seq] = [hex.join("") as Actor, table[at + 4] as number];
    if (seq === 0 || seq > SEQ_MAX || entryHash(ZERO_DIGEST, actor, seq)[0] !== table[at + 5]) continue;
    toggle(table, actor, seq, open);
    left--;
    differing.set(actor, similar.get(actor) === seq ? (differing.get(actor) ?? 0) : seq);
  }
  if (table.some((word) => word !== 0)) return undefined;
  return similar.with(differing);
}
