// Adds the bytes of a file to the identity of a load before its first row is written.
import { checkAborted } from "@coppice/storage/basics";
import type { LoadSource } from "../table/load-source.ts";
import type { OpenedFile } from "./opened-file.ts";
import { type FileSource, openSource } from "./text-source.ts";

export interface HashedFile extends OpenedFile {
  readonly load?: LoadSource | undefined;
}

interface Terms {
  readonly name?: string;
  readonly replace?: boolean;
  readonly row?: unknown;
  readonly signal?: AbortSignal;
}

/**
 * Opens a source. Without `replace`, rows are written before the rest of a stream or the later results of `row` are known,
 * so such a load has no identity unless it has a name.
 */
export async function openHashed(source: FileSource, load: LoadSource | undefined, terms: Terms): Promise<HashedFile> {
  const file = await openSource(source, terms.name, terms.signal);
  if (load?.needsContent !== true) return { ...file, load };
  const isStream = file.size === undefined;
  if ((isStream || terms.row !== undefined) && terms.replace !== true) return file;
  const chunks: Uint8Array[] = [];
  try {
    for await (const chunk of file.chunks) {
      checkAborted(terms.signal);
      load.addBytes(chunk);
      // `replace` holds all rows in memory anyway. A stream may reuse its buffer.
      if (isStream) chunks.push(new Uint8Array(chunk));
    }
  } finally {
    await file.close?.();
  }
  return isStream ? { ...file, chunks, load } : { ...(await openSource(source, terms.name, terms.signal)), load };
}
