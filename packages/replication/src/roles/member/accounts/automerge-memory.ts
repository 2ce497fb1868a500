// Estimates the memory that changes of Automerge take. Their columns are run-length encoded, so 100 bytes can hold millions of objects.
import { inflateRawSync } from "node:zlib";
import { type Decoder, createDecoder, hasContent, readUint8Array, readVarUint } from "lib0/decoding";
import { heap } from "../../../node/heap/heap.ts";

/** With its patch, and the copies that the gateway keeps. */
const OPERATION_BYTES = 160;
const OBJECT_BYTES = 640;
/** A change, a hash or another entry of a list. */
const ENTRY_BYTES = 512;
const VALUE_FACTOR = 4;
const HASH_BYTES = 32;
const SYNC_VERSIONS: ReadonlySet<number | undefined> = new Set([0x42, 0x43]);
const [DOCUMENT, CHANGE, DEFLATED_CHANGE] = [0, 1, 2];
const [GROUP, BOOLEAN, STRING, RAW, DEFLATED] = [0, 4, 5, 7, 8];
const ACTIONS = 0x42;

type Columns = readonly (readonly [specification: number, length: number])[];

/** For a sync message, or for chunks of the binary format. Of malformed bytes it counts what precedes the fault. */
export function automergeMemory(bytes: Uint8Array): number {
  const walk = new AutomergeWalk();
  try {
    if (SYNC_VERSIONS.has(bytes[0])) walk.message(createDecoder(bytes));
    else walk.chunks(createDecoder(bytes));
  } catch {
    // Automerge refuses it.
  }
  return walk.bytes + VALUE_FACTOR * bytes.length;
}

/** Every step consumes a byte or throws, so the loops end. */
class AutomergeWalk {
  bytes = 0;
  #inflatable = Math.floor(heap.bytesMax / VALUE_FACTOR ** 2);

  message(from: Decoder): void {
    from.pos++;
    this.#hashes(from);
    this.#hashes(from);
    for (let left = this.#count(from); left > 0; left--) {
      this.#hashes(from);
      const filter = createDecoder(take(from));
      // The third number of a Bloom filter is its probes for each hash.
      if (!hasContent(filter)) continue;
      skipUints(filter, 2);
      this.bytes += ENTRY_BYTES * readVarUint(filter);
    }
    for (let left = this.#count(from); left > 0; left--) {
      const changes = createDecoder(take(from));
      try {
        this.chunks(changes);
      } catch {
        // Automerge goes on with the next ones.
      }
    }
  }

  chunks(from: Decoder): void {
    while (hasContent(from)) {
      // The magic bytes, the checksum and the type.
      const type = take(from, 9)[8];
      const content = take(from);
      this.bytes += ENTRY_BYTES;
      if (type === DOCUMENT) this.#document(createDecoder(content));
      else if (type === CHANGE) this.#change(createDecoder(content));
      else if (type === DEFLATED_CHANGE) this.#change(createDecoder(this.#inflate(content)));
      else this.#bundle(createDecoder(content));
    }
  }

  #change(from: Decoder): void {
    this.#hashes(from);
    take(from);
    // Its number, that of its first operation, and its time.
    skipUints(from, 3);
    take(from);
    this.#actors(from);
    this.#rows(from, this.#columns(from), OPERATION_BYTES);
  }

  #document(from: Decoder): void {
    this.#actors(from);
    this.#hashes(from);
    const [changes, operations] = [this.#columns(from), this.#columns(from)];
    this.#rows(from, changes, ENTRY_BYTES);
    this.#rows(from, operations, OPERATION_BYTES);
  }

  #bundle(from: Decoder): void {
    this.#hashes(from);
    this.#actors(from);
    this.#rows(from, this.#columns(from), ENTRY_BYTES);
    this.#rows(from, this.#columns(from), OPERATION_BYTES);
  }

  #columns(from: Decoder): Columns {
    const columns: [number, number][] = [];
    for (let left = readVarUint(from); left > 0; left--) {
      // No version has that many, and the list itself takes memory.
      if (columns.push([readVarUint(from), readVarUint(from)]) > 1000) this.bytes = Infinity;
      if (this.bytes === Infinity) throw new RangeError("too many columns");
    }
    return columns;
  }

  /** A table has as many rows as its longest column. */
  #rows(from: Decoder, columns: Columns, rowBytes: number): void {
    let most = 0;
    for (const [specification, length] of columns) {
      const [stored, kind] = [take(from, length), specification % DEFLATED];
      const data = (specification & DEFLATED) === 0 ? stored : this.#inflate(stored);
      if (kind === RAW || kind === BOOLEAN) continue;
      let rows = 0;
      for (const runs = createDecoder(data); hasContent(runs);) {
        rows += this.#run(runs, specification & ~DEFLATED, rowBytes === OPERATION_BYTES);
        this.bytes += rowBytes * Math.max(0, rows - most);
        most = Math.max(most, rows);
      }
    }
  }

  /** Reads a repeated value, some single ones, or some nulls. Returns their number. */
  #run(from: Decoder, specification: number, isOperation: boolean): number {
    const count = readSigned(from);
    if (count === 0) return readVarUint(from);
    const [kind, repeats] = [specification % DEFLATED, Math.max(1, count)];
    for (let left = Math.max(1, -count); left > 0; left--) {
      if (kind === STRING) this.bytes += repeats * VALUE_FACTOR * take(from).length;
      else if (kind === GROUP) this.bytes += repeats * HASH_BYTES * readVarUint(from);
      // The even actions make objects.
      else if (isOperation && specification === ACTIONS)
        this.bytes += readVarUint(from) % 2 === 0 ? repeats * OBJECT_BYTES : 0;
      else skipUints(from, 1);
    }
    return Math.abs(count);
  }

  #inflate(bytes: Uint8Array): Uint8Array {
    const before = this.bytes;
    if (!Number.isFinite(before)) throw new RangeError("too large already");
    // It stays so if zlib throws.
    this.bytes = Infinity;
    const inflated = inflateRawSync(bytes, { maxOutputLength: Math.max(1, this.#inflatable) });
    this.#inflatable -= inflated.length;
    this.bytes = before + VALUE_FACTOR * inflated.length;
    return inflated;
  }

  #count(from: Decoder): number {
    const count = Math.min(readVarUint(from), from.arr.length - from.pos);
    this.bytes += ENTRY_BYTES * count;
    return count;
  }

  #hashes(from: Decoder): void {
    take(from, HASH_BYTES * this.#count(from));
  }

  #actors(from: Decoder): void {
    for (let left = this.#count(from); left > 0; left--) take(from);
  }
}

function take(from: Decoder, length: number = readVarUint(from)): Uint8Array {
  if (length > from.arr.length - from.pos) throw new RangeError("the bytes end early");
  return readUint8Array(from, length);
}

/** They may have 64 bits, which lib0 refuses. */
function skipUints(from: Decoder, count: number): void {
  for (let left = count; left > 0;) if ((take(from, 1)[0] as number) < 0x80) left--;
}

/** Signed LEB128. */
function readSigned(from: Decoder): number {
  for (let [value, factor] = [0, 1]; ; factor *= 0x80) {
    const byte = take(from, 1)[0] as number;
    if (byte < 0x80) return value + (byte < 0x40 ? byte : byte - 0x80) * factor;
    value += (byte - 0x80) * factor;
  }
}
