// Identifies what a table's `replaceAll` or an import reads, so that members can tell whether they have loaded the same.
import { Writer, writeValue } from "@coppice/crdt";
import { hashText } from "@coppice/storage";

/** Where the initial values of one row come from. */
export interface LoadMark {
  /** Its id is final when the row is written. */
  readonly source: LoadSource;
  /** How many earlier lines of the source have given values to the same key. */
  readonly repeats: number;
}

const BYTES_PER_CALL = 4096;

/** A running hash of 64 bits. */
export class LoadSource {
  /** Whether the caller has to add the content. */
  readonly needsContent: boolean;
  readonly #writer = new Writer();
  readonly #repeats = new Map<string, number>();
  #hash: ReturnType<typeof hashText>;
  /** Less than a block, so that the hash does not depend on how a stream is divided. */
  #rest = "";
  #id: string | undefined;

  constructor(name: string | undefined) {
    this.needsContent = name === undefined;
    this.#hash = hashText(name ?? "");
  }

  get id(): string {
    return (this.#id ??= hashText(this.#rest, this.#hash)
      .map((half) => half.toString(36))
      .join("."));
  }

  mark(key: string, merged: object): LoadMark {
    const repeats = this.#repeats.get(key) ?? 0;
    if (Object.values(merged).some(Boolean)) this.#repeats.set(key, repeats + 1);
    return { source: this, repeats };
  }

  addBytes(bytes: Uint8Array): void {
    this.#id = undefined;
    for (let at = 0; at < bytes.length; at += BYTES_PER_CALL) {
      this.#rest += Reflect.apply(String.fromCharCode, undefined, bytes.subarray(at, at + BYTES_PER_CALL)) as string;
      if (this.#rest.length < BYTES_PER_CALL) continue;
      this.#hash = hashText(this.#rest.slice(0, BYTES_PER_CALL), this.#hash);
      this.#rest = this.#rest.slice(BYTES_PER_CALL);
    }
  }

  addValues(values: readonly unknown[]): void {
    if (!this.needsContent) return;
    this.#writer.reset(0);
    for (const value of values) {
      try {
        writeValue(this.#writer, value ?? null);
      } catch {
        // The schema may still convert it to plain data.
        this.#writer.string(textOf(value));
      }
    }
    this.addBytes(this.#writer.peek(0));
  }
}

/** The content of a value that is no plain data; empty for a cyclic one. */
function textOf(value: unknown): string {
  try {
    return JSON.stringify([value], (_key, part: unknown) => {
      if (part instanceof Map || part instanceof Set) return [...part];
      return typeof part === "bigint" ? String(part) : part;
    });
  } catch {
    return "";
  }
}
