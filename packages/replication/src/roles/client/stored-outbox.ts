// A client's outbox record, kept beside its other small files: JSON, the record with the number of the start that wrote it.
import type { BaseGroupStorage } from "@coppice/storage";
import { decodeJson, encodeJson } from "../../basics/bytes.ts";
import { writeSecret } from "../../basics/secrets.ts";
import type { OutboxRecord } from "../../clients/protocol/writes/outbox.ts";

const FILE = "outbox";

/**
 * Release 0.2.0 ignores `pending`, and takes writes without a label for those of `user`. So the stored `user` is their owner, which
 * may be a claim, and that release labels them with it at its login. `last` is the user of the last accepted login, or null.
 */
type StoredRecord = OutboxRecord & { last?: string | null };

/** `starts`: how often a node has started on the storage before. */
export async function readOutbox(storage: BaseGroupStorage, starts: number): Promise<OutboxRecord | undefined> {
  const bytes = await storage.readSecret(FILE);
  if (bytes === undefined) return undefined;
  try {
    const { last, ...record } = decodeJson(bytes) as StoredRecord;
    if (last !== undefined && record.user === (record.pending ?? last ?? undefined)) record.user = last ?? undefined;
    // That release has had a login since, to which these do not belong.
    else if (last !== undefined) Object.assign(record, { pending: undefined, claim: undefined, expires: false });
    // A released version has used the store since, and sends events without updating the record.
    for (const notes of Object.values(record.groups)) if (record.start !== starts) delete notes.neverSentAfter;
    return record;
  } catch {
    return undefined;
  }
}

export function writeOutbox(storage: BaseGroupStorage, record: OutboxRecord, start: number): Promise<void> {
  const { pending, user } = record;
  return writeSecret(storage, FILE, encodeJson({ ...record, start, user: pending ?? user, last: user ?? null }));
}
