// @module-tag deep
// A client deletes a key, and then reaches only a member that has never seen its value.
import { createClient, createMemoryNetwork, createNode, lwwMap, memoryStorage } from "coppice";
import { expect, it } from "vitest";
import { expectKnownLimit } from "../harness/known-limit.ts";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { onSite } from "./site.ts";

const [ID, type] = [["values"], lwwMap<number>()];
const common = { types: [type], heartbeatMs: 500, syncIntervalMs: 100, onNotice() {} };
/** A client waits for 60 sync intervals before it rebases. */
const PATIENCE_MS = 6000;

/** Returns the keys that both members and the client show in the end. */
function keysAfter(partitionMs: number) {
  return onSite(async ({ network }) => {
    const members = createMemoryNetwork({ redialMs: [30, 100] });
    const serve = (name: string) =>
      createNode({
        ...common,
        storage: memoryStorage(),
        clients: network.transport(name),
        transport: members.transport(name),
        access: { identify: (id) => ({ id, rules: { write: [ID] } }) },
      });
    const servers = [await serve("away"), await serve("near")] as const;
    await servers[0].connect("memory:/near");
    const [away, near] = [await servers[0].open(ID, type), await servers[1].open(ID, type)];
    await away.mutate((map) => map.set("kept", 1), { ack: { replicas: 1 } });
    members.partition("away", "near");
    await away.mutate((map) => map.set("deleted", 1));
    const transport = network.transport("ann");
    const client = await createClient({ ...common, storage: memoryStorage(), transport, credential: "ann" });
    await client.connect("memory:/away");
    const replica = await client.open(ID, type);
    await replica.synced();
    network.partition("ann", "away");
    network.reset("ann", "away");
    await replica.mutate((map) => map.delete("deleted"));
    await client.connect("memory:/near");
    await sleep(partitionMs);
    members.heal();
    await servers[0].connect("memory:/near");
    await sleep(20_000);
    const shown = [away, near, replica].map((each) => Object.keys(each.value()).toSorted().join(" "));
    await Promise.all([client, ...servers].map((node) => node.close()));
    return shown;
  });
}

it("a deletion holds if the members meet while the client waits", async () => {
  expect(await keysAfter(PATIENCE_MS / 3)).toEqual(["kept", "kept", "kept"]);
});

// A removal leaves no tombstone, and to wait without a limit would stop the client whenever a member is lost for good.
// See "Guarantees that Coppice does not give".
it("known limit: a deleted value returns if the members meet after the client has rebased the deletion", async () => {
  expectKnownLimit(await keysAfter(5 * PATIENCE_MS), {
    right: ["kept", "kept", "kept"],
    today: ["deleted kept", "deleted kept", "deleted kept"],
  });
});
