// @module-tag deep
// A client deletes a key, and then reaches only a member that has never seen its value.
import { createClient, createMemoryNetwork, createNode, lwwMap, memoryStorage } from "coppice";
import { expect, it } from "vitest";
import { sleep } from "../simulation/fleet/virtual-time.ts";
import { onSite } from "./site.ts";

const [ID, type] = [["values"], lwwMap<number>()];
const common = { types: [type], heartbeatMs: 500, syncIntervalMs: 100, onNotice() {} };
/** A client waits for 60 sync intervals before it rebases. */
const PATIENCE_MS = 6000;

/** Returns the outcome of the deletion, and the keys that both members and the client show in the end. */
function keysAfter(partitionMs: number, way: string) {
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
    if (way !== "deletes") await replica.mutate((map) => map.set("deleted", 2));
    const outcome = replica
      .mutate((map) => map.delete("deleted"), { ack: { replicas: 1 }, timeoutMs: 600_000 })
      .then(
        () => "acknowledged",
        (error) => (error as { code: string }).code,
      );
    await client.connect("memory:/near");
    await sleep(partitionMs);
    members.heal();
    await servers[0].connect("memory:/near");
    await sleep(20_000);
    const shown = [away, near, replica].map((each) => Object.keys(each.value()).toSorted().join(" "));
    await Promise.all([client, ...servers].map((node) => node.close()));
    return [await outcome, ...shown];
  });
}

const WAYS = ["deletes", "overwrites and deletes"] as const;

it.for(WAYS)("a client that %s a value keeps it deleted if the members meet while it waits", async (way) => {
  expect(await keysAfter(PATIENCE_MS / 3, way)).toEqual(["acknowledged", "kept", "kept", "kept"]);
});

it.for(WAYS)("a client that %s a value sets the deletion aside if the members meet later", async (way) => {
  expect(await keysAfter(5 * PATIENCE_MS, way)).toEqual([
    "WRITE_REFUSED",
    "deleted kept",
    "deleted kept",
    "deleted kept",
  ]);
});
