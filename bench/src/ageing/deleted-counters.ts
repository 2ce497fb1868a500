// A job queue whose rows have a counter field: what a new client downloads after a million were deleted. No peer has counters.
import { type NodeOptions, createClient, createMemoryNetwork, createNode, memoryStorage, pnCounter } from "coppice";
import { defineTable, openTable, unchecked } from "coppice/collections";
import { levelStorage } from "coppice/level";
import { figures, forEachSystem, waitFor } from "./measure.ts";
import type { Row } from "./system.ts";

const [DELETED, ALIVE] = [1_000_000, 1000];
const JOBS = defineTable({
  name: "jobs",
  key: "id",
  schema: unchecked<{ id: string; state: string; n: number }>(),
  fields: { tries: pnCounter },
});

export const NAME: string = `open ${ALIVE} rows with a counter field after ${DELETED} were deleted, uncompressed`;

/** Returns the bytes that the new client exchanges. `options` say where the server stores. */
export async function openAfterDeletions(options: NodeOptions): Promise<number> {
  const network = createMemoryNetwork();
  const access = { identify: (id: string) => ({ id, rules: { write: [["jobs"]] } }) };
  await using node = await createNode({
    storage: memoryStorage(),
    ...options,
    clients: network.transport("server"),
    access,
  });
  const jobs = await openTable(node, JOBS);
  for (let n = 0; n < DELETED + ALIVE; n++) {
    const write = jobs.put({ id: `job-${n}`, state: "waiting", n });
    void jobs.change(`job-${n}`, ({ tries }) => tries.increment());
    if (n >= ALIVE) void jobs.delete(`job-${n - ALIVE}`);
    if (n % 1000 === 0) await write;
  }
  await node.sync();
  await using page = await createClient({
    storage: memoryStorage(),
    credential: "ann",
    transport: network.transport("page"),
  });
  await page.connect("memory:/server");
  const copy = await openTable(page, JOBS);
  await waitFor("the rows", () => copy.size === ALIVE);
  return page.peers().reduce((sum, { bytesIn, bytesOut }) => sum + bytesIn + bytesOut, 0);
}

export const deletedCounters: Row = async (select) => {
  const results = await forEachSystem(select("coppice-table"), ({ directory }) =>
    openAfterDeletions({ storage: levelStorage(directory) }),
  );
  return figures({ name: NAME, unit: "B", goal: { max: 200_000 } }, results, (bytes) => bytes);
};
