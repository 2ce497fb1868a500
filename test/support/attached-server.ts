// What the tests of the servers in docs/guides/frameworks.md share.
import { createNode, lwwMap, memoryStorage } from "coppice";
import { webSocketTransport } from "coppice/websocket";

/** The file `access.js` that the examples import. */
export const ACCESS = 'export const identify = (id) => ({ id, rules: { write: [["board"]] } });';

/** Writes a key as a new client, and resolves to the group's value once the server has confirmed that. */
export async function writeThrough(port: number, key: string): Promise<unknown> {
  const transport = webSocketTransport([`ws://localhost:${port}/v1/link`]);
  await using client = await createNode({ storage: memoryStorage(), credential: "ann", transport });
  const replica = await client.open(["board", "main"], lwwMap<boolean>());
  await replica.mutate((map) => map.set(key, true), { ack: { replicas: 1 }, timeoutMs: 60_000 });
  await replica.synced();
  return replica.value();
}
