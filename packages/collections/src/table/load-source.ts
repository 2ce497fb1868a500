// Identifies what `replaceAll` or an import reads, so that members can tell whether they have loaded the same.
import { type AnyNestableType, Writer, writeValue } from "@coppice/crdt";
import { internalsOf } from "@coppice/replication/internal";
import { hashText } from "@coppice/storage";
import type { TableStore } from "./store.ts";

/** Options of `replaceAll` and `importRows`. */
export interface LoadOptions {
  /**
   * Names the source. If members load a new row from one source concurrently, its merged fields get their initial values
   * once. With `false` they add up, as they always do on clients, where a name causes a `TypeError`. Default: a hash of
   * the content, or `false` for an import without `replace` that reads a stream or has the option `row`.
   */
  readonly sourceId?: string | false;
}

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

/** Whether loads are noted. Not on a client: a note makes members remove the writes of others, past the server's checks. */
export function notesLoads({ node, definition }: Pick<TableStore, "node" | "definition">): boolean {
  const { isClient, isJudged } = internalsOf(node);
  return definition.fieldNames.length > 0 && !isClient && !isJudged;
}

/** Undefined if the load adds up with all others. Throws `TypeError` for a bad option. */
export function sourceOf(store: TableStore, { sourceId }: LoadOptions): LoadSource | undefined {
  if (sourceId === false) return undefined;
  if (sourceId !== undefined && typeof sourceId !== "string")
    throw new TypeError(`sourceId must be a string or false, not ${typeof sourceId}`);
  if (sourceId !== undefined && internalsOf(store.node).isClient)
    throw new TypeError("the loads of clients add up, so they take no sourceId: load shared rows on a member");
  return notesLoads(store) && store.definition.hasInitialValues ? new LoadSource(sourceId) : undefined;
}

/** Whether later edits are stored inside what a load creates, so that removing a repeated load would lose them. */
export function enclosesEdits({ name, parts = {} }: AnyNestableType): boolean {
  if (name === "list") return parts.child?.name !== "lww";
  const inner = parts.child === undefined ? Object.values(parts.fields ?? {}) : [parts.child];
  return name === "tree" || name === "cappedcounter" || inner.some(enclosesEdits);
}
