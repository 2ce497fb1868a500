// `synced()` on a client that has never reached its server.
import { createClient, createMemoryNetwork, createNode } from "@coppice/replication";
import { memoryStorage } from "@coppice/storage";
import { SimulatedDisk } from "@coppice/storage/testing";
import { expect, test } from "vitest";
import { defineTable, openTable, unchecked } from "../index.ts";

const schema = unchecked<{ list: string; id: string }>();
const TABLES = {
  "one group": defineTable({ name: "t", key: ["list", "id"], schema }),
  partitions: defineTable({ name: "t", key: ["list", "id"], partitionBy: "list", schema }),
};

test.concurrent.for(Object.entries(TABLES))(
  "a table of %s is not empty before its first copy",
  { tags: "deep" },
  async ([, definition]) => {
    const [network, disk, types] = [createMemoryNetwork(), new SimulatedDisk(), [definition.type]];
    const access = { identify: (id: string) => ({ id, rules: { write: [["t"]] } }) };
    await using _ = await createNode({ types, storage: memoryStorage(), clients: network.transport("server"), access });
    const outcomes: unknown[] = [];
    for (const isOnline of [false, false, true, false]) {
      const transport = network.transport("ann");
      await using client = await createClient({
        types,
        storage: disk.backend(),
        transport,
        user: "ann",
        credential: "ann",
      });
      if (isOnline) await client.connect("memory:/server");
      const table = await openTable(client, definition);
      outcomes.push(
        await table.synced().then(
          () => table.size,
          ({ code }) => code,
        ),
      );
      await table.put({ list: "a", id: "own" });
    }
    expect(outcomes).toEqual(["NOT_READY", "NOT_READY", 1, 1]);
  },
);
