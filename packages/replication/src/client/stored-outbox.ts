// A client's outbox record, kept beside its other small files: JSON, the record with the number of the start that wrote it.
import type { BaseGroupStorage } from "@coppice/storage";
import { decodeJson, encodeJson } from "../bytes.ts";
import type { OutboxRecord } from "../core/client/writes/outbox.ts";

const FILE = "outbox";

/** `starts`: how often a node has started on the storage before. */
export async function readOutbox(storage: BaseGroupStorage, starts: number): Promise<OutboxRecord | undefined> {
  const bytes = await storage.readSecret(FILE);
  if (bytes === undefined) return undefined;
  try {
    const record = decodeJson(bytes) as OutboxRecord;
    // A released version has used the store since, and sends events without updating the record.
    for (const notes of Object.values(record.groups)) if (record.start !== starts) delete notes.neverSentAfter;
    return record;
  } catch {
    return undefined;
  }
}

export function writeOutbox(storage: BaseGroupStorage, record: OutboxRecord, start: number): Promise<void> {
  return storage.writeSecret(FILE, encodeJson({ ...record, start }));
}
