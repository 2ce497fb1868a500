// Starts a feed over, or removes its records.
import type { FleetServer } from "../../roles/fleet/fleet-server.ts";
import { type Node, servicesOf } from "../../roles/member/node.ts";
import type { Consumer } from "./consumer.ts";
import { FleetSource } from "./fleet-source.ts";
import { writeAll } from "./ledger.ts";
import { NodeSource } from "./node-source.ts";
import { DELIVERED, DOUBT, STATE, USERS, removal } from "./records.ts";

/** The consumer of each feed that a node has, by name. */
export const consumersOf: WeakMap<Node, ReadonlyMap<string, Consumer>> = new WeakMap();

/** See `removeFeed` in `coppice/feeds`. */
export async function forgetFeed(node: Node, name: string): Promise<void> {
  const { role, fleet } = servicesOf(node);
  const source = fleet === undefined ? new NodeSource(role.driver) : new FleetSource(role.driver, fleet as FleetServer);
  const consumer = consumersOf.get(node)?.get(name);
  if (consumer !== undefined) await consumer.startOver();
  else
    for (const kind of [DELIVERED, USERS, DOUBT, STATE])
      await writeAll(source, (await source.list(name, kind)).map(removal));
  await source.sync();
}
