// Notices that a peer has the same events with other content. Such replicas never converge.
import { formatGroupId } from "@coppice/storage";
import type { Run } from "../events/run.ts";
import type { GroupEngine } from "../group/engine.ts";
import { contradicts } from "../group/recent-runs.ts";
import type { CoreEnvironment } from "../peers/core-environment.ts";
import type { Peer } from "../peers/peer.ts";

const NOTICES_MAX = 1000;

export class DotConflicts {
  readonly #core: CoreEnvironment;
  /** The groups and actors of which a notice was raised. */
  readonly #reported = new Set<string>();

  constructor(core: CoreEnvironment) {
    this.#core = core;
  }

  check(peer: Peer, engine: GroupEngine, run: Run): void {
    if (!contradicts(engine.recent, run)) return;
    const what = `${engine.key} ${run.actor}`;
    if (this.#reported.has(what) || this.#reported.size >= NOTICES_MAX) return;
    this.#reported.add(what);
    const message = `group ${formatGroupId(engine.id)}: event ${run.firstSeq} of ${run.actor} has other content at ${peer.id}; two processes write under one actor`;
    this.#core.notice("DOT_CONFLICT", message, { peer: peer.id, group: engine.id });
  }
}
