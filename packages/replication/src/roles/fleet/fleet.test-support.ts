// Servers of a fleet in memory, with their clients.
import { type SharedJournal, memoryFleet } from "@coppice/storage/fleet";
import { Application } from "../client/clients.test-support.ts";
import type { Fleet } from "../member/fleet.ts";
import { NodeInternals } from "../member/node-internals.ts";
import type { Node } from "../member/node.ts";
import type { NodeOptions } from "../../node/node-options.ts";

export class FleetLab extends Application {
  /** Added to the journal's clock. */
  aheadMs = 0;
  readonly database = memoryFleet(() => Date.now() + this.aheadMs);

  /** Starts a server. `own` replaces methods of its journal. */
  fleetServer(
    name: string,
    options: NodeOptions = {},
    own?: (journal: SharedJournal) => Partial<SharedJournal>,
  ): Promise<Node> {
    const journal = this.database.journal();
    const fleet = own === undefined ? journal : wrapped(journal, own(journal));
    return this.server({ transport: undefined as never, fleet, fleetPollMs: 2, ...options }, name);
  }

  /** A server that polls only when somebody waits. */
  sleepyServer(name: string, options: NodeOptions = {}): Promise<Node> {
    return this.fleetServer(name, { fleetPollMs: 5000, ...options });
  }

  async journal(): Promise<SharedJournal> {
    const journal = this.database.journal();
    await journal.open();
    return journal;
  }
}

export function wrapped(journal: SharedJournal, own: Partial<SharedJournal>): SharedJournal {
  return new Proxy(journal, {
    get(target, name) {
      const value: unknown = Reflect.get(own, name) ?? Reflect.get(target, name);
      return typeof value === "function" ? (value.bind(target) as unknown) : value;
    },
  });
}

/** A poll that brings the tails of the changed groups, as that of PostgreSQL does. */
export function pollWithTails(journal: SharedJournal): SharedJournal["poll"] {
  return async (cursor) => {
    const changes = await journal.poll(cursor);
    const groups = await journal.read([...new Set(changes.keys)].map((key) => ({ key, after: -1 })));
    return { ...changes, tails: groups.map((group) => ({ ...group, snapshot: undefined })) };
  };
}

export function fleetOf(node: Node): Fleet {
  const { fleet } = new NodeInternals(node);
  if (fleet === undefined) throw new TypeError("the node is not in a fleet");
  return fleet;
}
