// Remembers the imports that have begun to write and have not ended, so that a part of a backup does not pass for the whole.
import type { GroupStorage } from "./storage-types.ts";

/** A JSON array of {@link ImportMark}. */
const SECRET = "imports";

/** @internal For the other packages of this project. */
export interface ImportMark {
  /** The key of the first group that the import has read. It tells a repeat from the import of another file. */
  readonly first: string;
  /** The encoded prefix that the import was limited to, or "". */
  readonly prefix: string;
  /** Whether the storage had no group with that prefix, so that all it has now is newer than the import. */
  readonly wasEmpty: boolean;
  /** The lowest epoch that the import may have begun. */
  readonly epoch: number;
}

/** @internal For the other packages of this project. */
export interface ImportMarks {
  list(): Promise<readonly ImportMark[]>;
  /** Durably replaces the mark with the same `first`. */
  put(mark: ImportMark): Promise<void>;
  remove(mark: ImportMark): Promise<void>;
}

/** @internal What a node and the commands say while a storage has a mark. */
export const UNFINISHED_IMPORT: string =
  "a restore or import has not finished, so groups may be missing: run it again, " +
  'or accept the result with "coppice recover --acknowledge-loss" on the running node';

/** Stands for a mark that cannot be read. Any complete import ends it. */
const DAMAGED: ImportMark = { first: "", prefix: "", wasEmpty: false, epoch: Number.MAX_SAFE_INTEGER };

type Secrets = Pick<GroupStorage, "readSecret" | "writeSecret" | "marks">;

/** The last change of each storage's marks, because concurrent imports share one secret. */
const changing = new WeakMap<Secrets, Promise<unknown>>();

/** @internal The marks of an open storage. */
export function importMarks(storage: Secrets): ImportMarks {
  if (storage.marks !== undefined) return storage.marks;
  const read = (): Promise<readonly ImportMark[] | undefined> =>
    storage.readSecret(SECRET).then(
      (bytes) => (bytes === undefined ? [] : decodeMarks(bytes)),
      (error: Error) => {
        // A backend need not keep secrets. But a failed read must not pass for a finished import.
        if ((error.cause as { syscall?: string } | undefined)?.syscall !== undefined) throw error;
        return undefined;
      },
    );
  const replace = (first: string, added: readonly ImportMark[]): Promise<void> => {
    const change = async (): Promise<void> => {
      const others = (await read())?.filter((mark) => mark.first !== first);
      if (others !== undefined) await storage.writeSecret(SECRET, encodeMarks([...others, ...added]));
    };
    const changed = (changing.get(storage) ?? Promise.resolve()).then(change, change);
    changing.set(storage, changed);
    return changed;
  };
  return {
    list: async () => (await read()) ?? [],
    put: (mark) => replace(mark.first, [mark]),
    remove: (mark) => replace(mark.first, []),
  };
}

export function encodeMarks(marks: readonly ImportMark[]): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(marks));
}

export function decodeMarks(bytes: Uint8Array): readonly ImportMark[] {
  try {
    const marks = JSON.parse(new TextDecoder().decode(bytes)) as ImportMark[];
    return marks.map(({ first, prefix, wasEmpty, epoch }) => ({
      first: `${first}`,
      prefix: `${prefix}`,
      wasEmpty,
      epoch,
    }));
  } catch {
    return [DAMAGED];
  }
}
