import { StorageError } from "../../error.ts";
import type { ObjectStore, StoredObject } from "./object-store.ts";

export const MANIFEST = "manifest";
const FORMAT = 1;

/** Segments of one owner's log, `from` included, `upto` not. The last range has no end while its owner writes. */
export interface LogRange {
  readonly epoch: number;
  readonly from: number;
  readonly upto?: number;
  /** The instance of its owner: epochs are used again in a bucket that was emptied or restored. */
  readonly writer?: string;
}

/** A process that writes, as others on its host can recognize it. */
export interface Holder {
  readonly host: string;
  readonly process: number;
  /** Drawn by each process: numbers of processes are used again. */
  readonly instance: string;
}

/** Which objects make up the data, and who writes. */
export interface Manifest {
  readonly format: number;
  /** One higher for each owner. */
  readonly epoch: number;
  readonly holder: Holder;
  /** Whether the owner has closed. */
  readonly isReleased: boolean;
  /** Parts of the checkpoint, and their length together. */
  readonly tables: readonly string[];
  readonly tableBytes: number;
  /** What was written since the checkpoint began, in order. */
  readonly logs: readonly LogRange[];
  /** Makes every content, and so every tag, another one. */
  readonly nonce: string;
}

export type ManifestContent = Omit<Manifest, "format" | "nonce">;

/** The one object that is written under a condition, as it was last seen. */
export class ManifestObject {
  readonly #store: ObjectStore;
  readonly #newNonce: () => string;
  #tag: string | undefined;
  #manifest: Manifest | undefined;

  constructor(store: ObjectStore, newNonce: () => string) {
    this.#store = store;
    this.#newNonce = newNonce;
  }

  get seen(): Manifest | undefined {
    return this.#manifest;
  }

  /** Throws `CORRUPT`, `UNSUPPORTED_FORMAT`. */
  async read(): Promise<(StoredObject & { readonly manifest: Manifest }) | undefined> {
    const object = await this.#store.get(MANIFEST);
    // Decoded first: the tag of an unreadable response must not be paired with the previous manifest.
    this.#manifest = object && decode(object.bytes);
    this.#tag = object?.tag;
    return object && this.#manifest && { ...object, manifest: this.#manifest };
  }

  /** Whether it still names the owner of this epoch. */
  async isOwnedBy(epoch: number): Promise<boolean> {
    const isSeen = this.#manifest?.epoch === epoch;
    if (isSeen && this.#tag !== undefined && (await this.#store.isUnchanged(MANIFEST, this.#tag))) return true;
    return (await this.read())?.manifest.epoch === epoch;
  }

  /** Puts other content in the place of what was last seen; false when somebody else has written meanwhile. */
  async replace(content: ManifestContent): Promise<boolean> {
    const manifest = { format: FORMAT, ...content, nonce: this.#newNonce() };
    const bytes = new TextEncoder().encode(JSON.stringify(manifest));
    const tag = await this.#store.replace(MANIFEST, bytes, this.#tag === undefined ? "absent" : { tag: this.#tag });
    if (tag === undefined) {
      // Refused, or not clear: a repeated request is refused for its own first try.
      await this.read();
      return this.#manifest?.nonce === manifest.nonce;
    }
    this.#tag = tag;
    this.#manifest = manifest;
    return true;
  }
}

function decode(bytes: Uint8Array): Manifest {
  let manifest: Manifest;
  try {
    manifest = JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(bytes)) as Manifest;
  } catch (cause) {
    throw new StorageError("CORRUPT", "the manifest cannot be read: restore it from a backup or an older version", {
      cause,
    });
  }
  if (manifest.format === FORMAT) return manifest;
  throw new StorageError("UNSUPPORTED_FORMAT", `the manifest has format ${manifest.format}: use a newer version`);
}
