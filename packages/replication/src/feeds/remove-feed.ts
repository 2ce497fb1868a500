// Starts a feed over, or removes its records.
import type { FleetServer } from "../fleet/fleet-server.ts";
import { type Node, servicesOf } from "../member/node.ts";
import { FleetSource } from "./fleet-source.ts";
import { writeAll } from "./ledger.ts";
import { NodeSource } from "./node-source.ts";
import { DELIVERED, DOUBT, STATE, USERS, doubtOf, removal } from "./records.ts";

/** See `removeFeed` in `coppice/feeds`. */
export async function forgetFeed(node: Node, name: string): Promise<void> {
  const { role, fleet, feedStatus } = servicesOf(node);
  const source = fleet === undefined ? new NodeSource(role.driver) : new FleetSource(role.driver, fleet as FleetServer);
  if (feedStatus?.().some((feed) => feed.name === name) === true)
    await writeAll(
      source,
      (await source.list(name, DELIVERED)).map(({ key }) => doubtOf(name, key)),
    );
  else
    for (const kind of [DELIVERED, USERS, DOUBT, STATE])
      await writeAll(source, (await source.list(name, kind)).map(removal));
  await source.sync();
}
