// A member that hands its groups over while it lacks edits of them receives those edits once.
import { SimulatedDisk } from "@coppice/storage/testing";
import { expect, test } from "vitest";
import { ID, KINDS, UNTIMED, edit, keysOf } from "../../../node/large-group.test-support.ts";
import { Grove } from "../../../node/nodes.test-support.ts";
import { NodeInternals } from "../../../roles/member/node-internals.ts";
import type { Node } from "../../../roles/member/node.ts";

const EDITS = 30;
/** About what one of those edits takes in a response. */
const EDIT_BYTES = 150;
const OPTIONS = { types: [KINDS.map.type], ...UNTIMED };

function drain(node: Node) {
  return new NodeInternals(node).drain({
    signal: AbortSignal.timeout(60_000),
    missing: () => [],
    writesEnded: async () => {},
    onProgress: () => {},
  });
}

test.for([{ names: ["a"] }, { names: ["a", "b"] }])(
  "a drain to $names fetches missed edits once",
  { tags: "deep" },
  async ({ names }) => {
    await using grove = new Grove();
    const disk = new SimulatedDisk();
    const start = () => grove.start("returning", [], { ...OPTIONS, storage: disk.backend() });
    const writer = await grove.start("a", [], OPTIONS);
    if (names.includes("b")) await grove.start("b", ["a"], OPTIONS);
    await edit(writer, KINDS.map, "first", 1);
    await (await start()).connect("memory:/a");
    await grove.converged();
    await grove.stop("returning");
    await edit(writer, KINDS.map, "missed", EDITS);
    await grove.converged();

    const returning = await start();
    // The drain begins before the comparison has found the difference.
    grove.network.setFaults({ delayMs: [30, 30] });
    await Promise.all(names.map((name) => returning.connect(`memory:/${name}`)));
    await drain(returning);
    await grove.converged();
    // The answers to a second drain follow all responses to the first.
    await drain(returning);
    expect(await keysOf(returning, KINDS.map)).toHaveLength(1 + EDITS);
    const received = returning.peers().reduce((sum, { bytesIn }) => sum + bytesIn, 0);
    expect(received).toBeLessThan(1.5 * EDITS * EDIT_BYTES);
  },
);

test("a deleted group is handed to each peer without waiting for a timeout", async () => {
  await using grove = new Grove();
  const node = await grove.start("a", [], OPTIONS);
  for (const name of ["b", "c"]) await grove.start(name, ["a"], OPTIONS);
  await edit(node, KINDS.map, "first", 1);
  await grove.converged();
  await node.delete(ID);
  await grove.converged();
  expect(await drain(node)).toMatchObject({ peers: 2 });
});
