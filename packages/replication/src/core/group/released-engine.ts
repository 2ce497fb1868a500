// The engine as `./testing` offers it, under the name `ReplicationServer`. Nodes never load this file.
import type { GcInfo, VersionVector } from "@coppice/crdt";
import type { Run } from "../events/run.ts";
import { collectGarbage } from "./collect-garbage.ts";
import { GroupEngine } from "./engine.ts";
import { contradicts } from "./recent-runs.ts";

/** Has the released methods that are free functions for a node, so that pages need not download them. */
export class ReleasedEngine extends GroupEngine {
  /** Frees what no replica needs, given that every one knows `stable`; returns how many items. Makes no event. */
  collect(stable: VersionVector, drop?: () => number): number {
    return collectGarbage(this, stable, drop);
  }

  /** What {@link collect} would free. */
  garbage(stable: VersionVector): GcInfo {
    return this.type.gcInfo?.(this.state, stable) ?? { collectable: 0, tombstones: 0 };
  }

  /** Whether a peer has the same events with other content. */
  contradicts(run: Run): boolean {
    // This ends the own run of the tick, which is not among the recent ones before.
    this.ownRuns();
    return contradicts(this.recent, run);
  }
}
