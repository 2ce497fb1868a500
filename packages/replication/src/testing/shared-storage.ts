// Makes a client's storage look like one that users have shared under release 0.6.0.
import { type StorageBackend, createGroupStore } from "@coppice/storage";
import { decodeJson, encodeJson } from "../basics/bytes.ts";
import { writeSecret } from "../basics/secrets.ts";
import type { OutboxRecord } from "../clients/protocol/writes/outbox.ts";
import { nameOf } from "../clients/protocol/writes/storage-user.ts";

/** Lists a user as the author of an unsent write, so that the storage opens for that user. */
export async function shareWith(backend: StorageBackend, user: string): Promise<void> {
  await using store = createGroupStore(backend);
  await store.open();
  const record = decodeJson((await store.readSecret("outbox")) as Uint8Array) as OutboxRecord;
  record.groups["gone"] = { epoch: 1, author: nameOf(user) };
  await writeSecret(store, "outbox", encodeJson(record));
}
