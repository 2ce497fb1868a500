// Backups of a node in memory, and storages that are restored from them.
import {
  type GroupStorage,
  type Node,
  createGroupStore,
  digestOf,
  exportGroups,
  importGroups,
  memoryStorage,
} from "coppice";

export const newStorage = () => createGroupStore(memoryStorage());
export const SOON = { interval: 5 };
export const ACK = { ack: { replicas: 1 }, timeoutMs: 60_000 };

export async function backupOf(node: Node, storage: GroupStorage) {
  // Memory has no journal.
  await node.snapshot();
  const chunks: Uint8Array[] = [];
  for await (const chunk of exportGroups(storage)) chunks.push(chunk);
  return {
    async *[Symbol.asyncIterator]() {
      yield* chunks;
    },
  };
}

/** The options of a restore at a time, with a clock that runs fast enough that the import does not wait for it. */
export function renewal(atMs = Date.now() - 60_000) {
  let calls = 0;
  return { renew: { digest: digestOf }, overwrite: { digest: digestOf }, now: () => atMs + 10_000 * calls++ };
}

export async function restored(backup: AsyncIterable<Uint8Array>, atMs?: number) {
  const storage = newStorage();
  await storage.open();
  await importGroups(storage, backup, renewal(atMs));
  await storage.close();
  return storage;
}
