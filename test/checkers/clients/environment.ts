import { setTimeout as sleep } from "node:timers/promises";
import type { BaseNode, MemoryNetwork } from "coppice";
import type { Report } from "../../harness/report.ts";
import type { History } from "./history.ts";

/** What the servers and clients of a round share. */
export interface NodeEnvironment {
  /** Between clients and servers. */
  readonly network: MemoryNetwork;
  readonly history: History;
  readonly report: Report;
  /** Options of all nodes, which shorten their timers. */
  readonly timers: { readonly syncIntervalMs: number; readonly heartbeatMs: number };
  /** The names of the servers. */
  readonly servers: readonly string[];
}

export const CLOSE_MS_MAX = 120_000;

/**
 * Connects to a node that may be down, for as long as `isCurrent`. After one success the node redials by itself, except
 * that a tab which takes over from another has forgotten the address.
 */
export async function dial(node: BaseNode, name: string, isCurrent: () => boolean, mayForget: boolean): Promise<void> {
  for (let isKnown = false; isCurrent() && (!isKnown || mayForget); await sleep(100)) {
    if (isKnown && node.peers().length > 0) continue;
    isKnown = await node.connect(`memory:/${name}`).then(
      () => true,
      () => false,
    );
  }
}
