// Estimates the memory that an update of Yjs takes, without decoding it.
import { type Decoder, createDecoder, readUint8, readVarUint, readVarUint8Array } from "lib0/decoding";

export const TAG_BYTES = 48;
/** With its id and content, and the copies that are decoded to validate it. A deletion splits up to two. */
const ITEM_BYTES = 400;
const SHARED_TYPE_BYTES = 600;

export function jsonMemory(text: Uint8Array): number {
  let bytes = 0;
  for (const byte of text) if (byte === 0x7b || byte === 0x5b || byte === 0x2c) bytes += TAG_BYTES;
  return bytes;
}

/** For an update in the V1 format. Of a malformed one it counts the part that Yjs would read before it throws. */
export function yjsMemory(update: Uint8Array): number {
  const walk = new YjsWalk(update);
  try {
    walk.update();
  } catch {
    // See above.
  }
  return walk.bytes;
}

/** Yjs has no reader that skips values. Every step consumes a byte or throws, so the loops end. */
class YjsWalk {
  bytes: number;
  readonly #from: Decoder;

  constructor(update: Uint8Array) {
    this.#from = createDecoder(update);
    this.bytes = update.length;
  }

  update(): void {
    for (let clients = this.#uint(); clients > 0; clients--) {
      const structs = this.#uint();
      this.#uints(2);
      for (let left = structs; left > 0; left--) this.#struct();
    }
    for (let clients = this.#uint(); clients > 0; clients--) {
      this.#uint();
      for (let ranges = this.#uint(); ranges > 0; ranges--) {
        this.#uints(2);
        this.bytes += ITEM_BYTES;
      }
    }
  }

  #struct(): void {
    const info = this.#byte();
    const kind = info & 0x1f;
    this.bytes += ITEM_BYTES;
    // Collected content, and a gap.
    if (kind === 0 || info === 10) return this.#uints(1);
    const origins = (info >> 7) + ((info >> 6) & 1);
    this.#uints(2 * origins);
    if (origins === 0) {
      if (this.#uint() === 1) this.#skip();
      else this.#uints(2);
      if ((info & 0x20) !== 0) this.#skip();
    }
    this.#content(kind);
  }

  #content(kind: number): void {
    switch (kind) {
      case 1: // deleted
        return this.#uints(1);
      case 2: // JSON texts
        for (let left = this.#uint(); left > 0; left--) this.#json();
        return;
      case 5: // embed
        return this.#json();
      case 6: // format
        this.#skip();
        return this.#json();
      case 7: {
        // A shared type; XML elements and hooks have a name.
        const type = this.#uint();
        this.bytes += SHARED_TYPE_BYTES;
        return type === 3 || type === 5 ? void this.#skip() : undefined;
      }
      case 8: // values
        for (let left = this.#uint(); left > 0; left--) this.#value();
        return;
      case 9: // subdocument
        this.bytes += 4 * SHARED_TYPE_BYTES;
        this.#skip();
        return this.#value();
      default: // bytes or text
        this.#skip();
    }
  }

  #value(): void {
    const tag = this.#byte();
    this.bytes += tag <= 119 ? 2 * TAG_BYTES : 16;
    if (tag === 125) while (this.#byte() >= 0x80);
    else if (tag >= 122 && tag <= 124) this.#from.pos += tag === 124 ? 4 : 8;
    else if (tag === 119 || tag === 116) this.#skip();
    else if (tag === 118 || tag === 117) {
      for (let left = this.#uint(); left > 0; left--) {
        if (tag === 118) this.#skip();
        this.#value();
      }
    }
  }

  #json(): void {
    this.bytes += jsonMemory(this.#skip());
  }

  #byte(): number {
    if (this.#from.pos >= this.#from.arr.length) throw new RangeError("the update ends early");
    return readUint8(this.#from);
  }

  #uint(): number {
    return readVarUint(this.#from);
  }

  #uints(count: number): void {
    for (let left = count; left > 0; left--) this.#uint();
  }

  #skip(): Uint8Array {
    return readVarUint8Array(this.#from);
  }
}
