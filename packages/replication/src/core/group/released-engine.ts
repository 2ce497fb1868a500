// The engine as `./testing` offers it, under the name `ReplicationServer`. Nodes never load this file.
import type { GcInfo, VersionVector } from "@coppice/crdt";
import type { Run } from "../events/run.ts";
import { collectGarbage } from "./collect-garbage.ts";
import type { GroupEngine } from "./engine.ts";
import { contradicts } from "./recent-runs.ts";

/** Has the released methods that are free functions for a node. */
export interface ReleasedEngine extends GroupEngine {
  /** Frees what no replica needs, given that every one knows `stable`; returns how many items. Makes no event. */
  collect(stable: VersionVector, drop?: () => number): number;
  /** What {@link collect} would free. */
  garbage(stable: VersionVector): GcInfo;
  /** Whether a peer has the same events with other content. */
  contradicts(run: Run): boolean;
}

/** This is no subclass, because the role chooses the class of an engine. */
export function addReleasedMethods(engine: GroupEngine): void {
  Object.assign(engine, {
    collect: (stable, drop) => collectGarbage(engine, stable, drop),
    garbage: (stable) => engine.type.gcInfo?.(engine.state, stable) ?? { collectable: 0, tombstones: 0 },
    contradicts: (run) => {
      // This ends the own run of the tick, which is not among the recent ones before.
      engine.ownRuns();
      return contradicts(engine.recent, run);
    },
  } satisfies Omit<ReleasedEngine, keyof GroupEngine>);
}
